/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The calls that test, take and release locks.
 *
 * A call can wait on a brick for days, and must not hold up a graph switch or a
 * hand-over. So the brick is asked to end the wait, as for a signal, and the
 * call is parked. So is one whose file is moving to another replica set. */

#include <glusterfs/call-stub.h>

#include "fuse-handles.h"

/* The request to end a wait can overtake the call. */
#define CANCEL_AGAIN (50 * MILLISECOND)
#define MOST_PROBES 16

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head calls = {&calls, &calls};

static void
fuse_lock_send(fuse_state_t *state);

static struct fuse_lk_in *
fuse_asked_lock(fuse_state_t *state)
{
    return (struct fuse_lk_in *)(state->finh + 1);
}

static void
fuse_lock_unlist(fuse_state_t *state)
{
    pthread_mutex_lock(&mutex);
    list_del(&state->call.list);
    pthread_mutex_unlock(&mutex);
}

static void
fuse_lock_answer(fuse_state_t *state, int error)
{
    fuse_lock_unlist(state);
    send_fuse_err(state->this, state->finh, error);
    free_fuse_state(state);
}

static void
fuse_answer_test(fuse_state_t *state)
{
    call_frame_t *frame = get_call_frame_for_req(state, GF_FOP_LK);

    if (!frame) {
        fuse_lock_answer(state, ENOMEM);
        return;
    }
    frame->root->state = state;
    fuse_lock_unlist(state);
    fuse_getlk_cbk(frame, NULL, state->this, 0, 0, &state->call.found, NULL);
}

static void
fuse_lock_later(fuse_state_t *state)
{
    fuse_lock_unlist(state);
    if (state->call.is_interrupted) {
        send_fuse_err(state->this, state->finh, EINTR);
        free_fuse_state(state);
    } else {
        fuse_park(state);
    }
}

static int
fuse_lock_follow(void *state)
{
    fuse_follow_file(((fuse_state_t *)state)->fd);
    return 0;
}

static int
fuse_lock_followed(int ret, call_frame_t *frame, void *state)
{
    fuse_lock_send(state);
    return 0;
}

static void
fuse_lock_failed(fuse_state_t *state, int error)
{
    gf_boolean_t may_wait = state->finh->opcode == FUSE_SETLKW;

    /* As on a local disk, flock() gives its old lock up before it waits, and
     * fcntl() keeps it. A brick would drop it, so that call polls. */
    if (error == EAGAIN && may_wait && !state->call.is_waiting &&
        fuse_asked_lock(state)->lk_flags & FUSE_LK_FLOCK) {
        state->lk_lock.l_type = F_UNLCK;
        fuse_lock_send(state);
    } else if ((error == EXDEV || error == EBADFD) && !state->tries++) {
        if (synctask_new(state->this->ctx->env, fuse_lock_follow,
                         fuse_lock_followed, NULL, state))
            fuse_lock_answer(state, ENOMEM);
    } else if (error == EXDEV || error == EINTR ||
               (error == EAGAIN && may_wait)) {
        fuse_lock_later(state);
    } else {
        gf_log(state->this->name,
               error == EAGAIN ? GF_LOG_DEBUG : GF_LOG_WARNING,
               "a lock call on %s failed: %s",
               uuid_utoa(state->fd->inode->gfid), strerror(error));
        fuse_lock_answer(state, error);
    }
}

static void
fuse_first_user_done(fuse_state_t *state)
{
    fuse_refresh_database(state);
    fuse_finish_lock(state);
}

static void
fuse_lock_done(fuse_state_t *state)
{
    /* An unlock, too: it may have followed the lock of another thread. */
    fuse_record_lock(state, state->lk_lock.l_type);
    if (state->lk_lock.l_type == F_UNLCK) {
        if (fuse_asked_lock(state)->lk.type == F_UNLCK)
            fuse_lock_answer(state, fuse_handle_flushed(state));
        else
            fuse_lock_later(state);
        return;
    }
    fuse_lock_unlist(state);
    if (state->call.role == FUSE_PROBES)
        fuse_in_thread(state, fuse_first_user_done);
    else if (fuse_is_about_file(state))
        fuse_finish_lock(state);
    else
        fuse_send_success(state);
}

/* -- the byte of a database's users: see fuse-databases.c */

static fuse_role_t
fuse_role_of(fuse_state_t *state)
{
    if (!fuse_locks_database(state) || fuse_holds_range(state))
        return FUSE_PLAIN;
    if (state->lk_lock.l_type == F_WRLCK)
        return FUSE_PROBES;
    return state->lk_lock.l_type == F_RDLCK && fuse_probed_users(state) &&
                   state->finh->opcode != FUSE_GETLK
               ? FUSE_JOINS
               : FUSE_PLAIN;
}

/* If the user that it has met is gone, nobody can tell where that was. */
static void
fuse_probe_met_user(fuse_state_t *state)
{
    fuse_users_t users = fuse_database_users(state);

    if (!users && state->call.probes++ < MOST_PROBES) {
        fuse_lock_send(state);
        return;
    }
    fuse_note_probe(state, users ?: FUSE_USERS_ELSEWHERE);
    if (state->finh->opcode == FUSE_GETLK)
        fuse_answer_test(state);
    else
        fuse_lock_answer(state, EAGAIN);
}

static void
fuse_refuse_join(fuse_state_t *state)
{
    fuse_report_holder(state, state->fd->inode, state->fd->inode,
                       state->lk_lock.l_start);
    fuse_note_probe(state, FUSE_USERS_NONE);
    fuse_lock_answer(state, EAGAIN);
}

/* This mount's last user may have left since the probe, and another mount's may
 * have come. The call then gives its lock back, begins again and is refused. */
static void
fuse_join_granted(fuse_state_t *state)
{
    if (fuse_database_users(state) == FUSE_USERS_HERE) {
        fuse_note_probe(state, FUSE_USERS_NONE);
        fuse_lock_done(state);
    } else {
        fuse_note_probe(state, FUSE_USERS_ELSEWHERE);
        state->lk_lock.l_type = F_UNLCK;
        fuse_lock_send(state);
    }
}

/* -- requests to the bricks */

static int
fuse_lock_cbk(call_frame_t *frame, void *cookie, xlator_t *this, int32_t op_ret,
              int32_t op_errno, struct gf_flock *lock, dict_t *xdata)
{
    fuse_state_t *state = frame->root->state;
    gf_boolean_t is_tested = op_ret >= 0 && state->finh->opcode == FUSE_GETLK;
    gf_boolean_t is_taken = is_tested ? lock->l_type != F_UNLCK
                                      : op_ret < 0 && op_errno == EAGAIN &&
                                            state->finh->opcode == FUSE_SETLK;

    if (is_tested)
        gf_flock_copy(&state->call.found, lock);
    STACK_DESTROY(frame->root);
    if (state->call.role == FUSE_PROBES)
        fuse_note_probe(state, FUSE_USERS_NONE);

    if (state->call.role == FUSE_PROBES && is_taken)
        fuse_in_thread(state, fuse_probe_met_user);
    else if (is_tested)
        fuse_answer_test(state);
    else if (op_ret < 0)
        fuse_lock_failed(state, op_errno);
    else if (state->call.role == FUSE_JOINS && state->lk_lock.l_type != F_UNLCK)
        fuse_in_thread(state, fuse_join_granted);
    else
        fuse_lock_done(state);
    return 0;
}

static void
fuse_lock_send(fuse_state_t *state)
{
    call_frame_t *frame = get_call_frame_for_req(state, GF_FOP_LK);
    xlator_t *top = state->active_subvol;
    uint32_t opcode = state->finh->opcode;
    int command = opcode == FUSE_GETLK ? F_GETLK : F_SETLK;

    if (!frame) {
        fuse_lock_answer(state, ENOMEM);
        return;
    }
    if (opcode != FUSE_GETLK && state->lk_lock.l_type == F_UNLCK)
        fuse_record_lock(state, F_UNLCK);
    /* The change of a lock is tried first, so that it has no gap. */
    else if (opcode == FUSE_SETLKW && !fuse_holds_range(state))
        command = F_SETLKW;
    state->call.is_waiting = command == F_SETLKW;
    frame->root->state = state;
    STACK_WIND(frame, fuse_lock_cbk, top, top->fops->lk, state->fd, command,
               &state->lk_lock, state->xdata);
}

void
fuse_lock_resume(fuse_state_t *state)
{
    if (state->lk_lock.l_type == F_UNLCK && fuse_leaves_database(state))
        return;
    state->call.role = fuse_role_of(state);
    pthread_mutex_lock(&mutex);
    list_add(&state->call.list, &calls);
    pthread_mutex_unlock(&mutex);

    if (fuse_exceeds_lock_limit(state))
        fuse_lock_answer(state, ENOLCK);
    else if (!(state->xdata = dict_new()) ||
             dict_set_int32_sizen(state->xdata, GF_LOCK_KIND, GF_LOCK_ASKED))
        fuse_lock_answer(state, ENOMEM);
    else if (state->call.role == FUSE_JOINS &&
             fuse_probed_users(state) == FUSE_USERS_ELSEWHERE)
        fuse_in_thread(state, fuse_refuse_join);
    else
        fuse_lock_send(state);
}

/* -- the end of a wait */

/* Only the answer to the call says whether it has the lock. */
static int
fuse_cancel_cbk(call_frame_t *frame, void *fd, xlator_t *this, int32_t op_ret,
                int32_t op_errno, dict_t *dict, dict_t *xdata)
{
    STACK_DESTROY(frame->root);
    fd_unref(fd);
    return 0;
}

static int
fuse_cancel(call_frame_t *frame, xlator_t *this, fd_t *fd, const char *command,
            dict_t *xdata)
{
    xlator_t *top = fd->inode->table->xl;

    fd_ref(fd);
    STACK_WIND_COOKIE(frame, fuse_cancel_cbk, fd, top, top->fops->fgetxattr, fd,
                      command, xdata);
    return 0;
}

static void
__fuse_prepare_cancel(fuse_state_t *state, struct list_head *cancels)
{
    call_frame_t *frame = get_call_frame_for_req(state, GF_FOP_FGETXATTR);
    struct gf_flock *range = &state->lk_lock;
    call_stub_t *stub = NULL;
    char command[128];

    if (!frame)
        return;
    snprintf(command, sizeof(command),
             GF_XATTR_INTRLK_CMD ".tposix.kblocked.%hd,%jd-%jd",
             range->l_whence, range->l_start, range->l_len);
    stub = fop_fgetxattr_stub(frame, fuse_cancel, state->fd, command, NULL);
    if (stub)
        list_add(&stub->list, cancels);
    else
        STACK_DESTROY(frame->root);
    state->call.cancelled = gf_now_ns();
}

/* Ends all waits, or those that were interrupted. Call it again and again.
 * Returns whether no call is under way. */
gf_boolean_t
fuse_end_lock_waits(gf_boolean_t ends_all)
{
    struct list_head cancels = {&cancels, &cancels};
    fuse_state_t *state = NULL;
    gf_boolean_t are_over = _gf_false;

    pthread_mutex_lock(&mutex);
    are_over = list_empty(&calls);
    list_for_each_entry(state, &calls, call.list)
    {
        if (state->call.is_waiting &&
            (ends_all || state->call.is_interrupted) &&
            gf_now_ns() > state->call.cancelled + CANCEL_AGAIN)
            __fuse_prepare_cancel(state, &cancels);
    }
    pthread_mutex_unlock(&mutex);
    while (!list_empty(&cancels))
        call_resume(list_first_entry(&cancels, call_stub_t, list));
    return are_over;
}

/* Returns whether the request is a lock call, which will now end. */
gf_boolean_t
fuse_interrupt_lock(xlator_t *this, uint64_t unique)
{
    fuse_state_t *state = NULL;
    gf_boolean_t is_listed = _gf_false;

    pthread_mutex_lock(&mutex);
    list_for_each_entry(state, &calls, call.list)
    {
        if (state->finh->unique == unique)
            is_listed = state->call.is_interrupted = _gf_true;
    }
    pthread_mutex_unlock(&mutex);
    if (is_listed)
        fuse_end_lock_waits(_gf_false);
    return is_listed || fuse_interrupt_parked(this, unique);
}
