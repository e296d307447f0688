/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps a request from reaching a file by a name that another machine has taken
 * away. Unlike the old name of a renamed folder, such a name is not recalled.
 *
 * The kernel sends only the file that its walk has reached. If that has lately
 * lost its name, the request gets ESTALE, and the kernel walks again past its
 * cache. It may have come by another name, so the thread's second try is let
 * through. */

#include <glusterfs/hashfn.h>

#include "fuse-coherence.h"

typedef struct {
    struct list_head list;
    uint32_t thread;
    uint64_t time;
} fuse_refusal_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head refusals = {&refusals, &refusals};

/* -- refusals */

/* The thread is about to get ESTALE. */
void
fuse_note_refusal(uint32_t thread)
{
    fuse_refusal_t *refusal = NULL;
    fuse_refusal_t *next = NULL;
    uint64_t now = gf_now_ns();

    pthread_mutex_lock(&mutex);
    list_for_each_entry_safe(refusal, next, &refusals, list)
    {
        if (refusal->thread == thread || refusal->time + WALK_TIME < now) {
            list_del(&refusal->list);
            GF_FREE(refusal);
        }
    }
    if ((refusal = GF_MALLOC(sizeof(*refusal), gf_fuse_mt_retry_t))) {
        *refusal = (fuse_refusal_t){.thread = thread, .time = now};
        list_add(&refusal->list, &refusals);
    }
    pthread_mutex_unlock(&mutex);
}

/* Whether this may be a second try. `is_final` if it answers for later ones
 * too. */
static gf_boolean_t
fuse_was_refused(uint32_t thread, uint64_t since, gf_boolean_t is_final)
{
    fuse_refusal_t *refusal = NULL;
    gf_boolean_t was_refused = _gf_false;

    pthread_mutex_lock(&mutex);
    list_for_each_entry(refusal, &refusals, list)
    {
        if ((was_refused = refusal->thread == thread &&
                           refusal->time >= since)) {
            refusal->time = is_final ? refusal->time : 0;
            break;
        }
    }
    pthread_mutex_unlock(&mutex);
    return was_refused;
}

static void
fuse_send_stale(fuse_state_t *state)
{
    fuse_expect_retry(state->this, state->finh);
    send_fuse_err(state->this, state->finh, ESTALE);
    free_fuse_state(state);
}

/* -- the path of a request */

static gf_boolean_t
fuse_truncates_by_path(fuse_state_t *state)
{
    return state->finh->opcode == FUSE_SETATTR && !state->fd &&
           (state->valid & (FATTR_SIZE | FATTR_FH)) == FATTR_SIZE;
}

/* The kernel sends O_TRUNC after the open, without its descriptor. Only that
 * reaches a deleted file, such as one that is mounted by itself. */
static void
fuse_find_truncating_open(fuse_state_t *state)
{
    uint32_t thread = state->finh->pid;
    fuse_fd_ctx_t *fdctx = NULL;
    fd_t *fd = NULL;

    if (!fuse_truncates_by_path(state) || state->off || !state->loc.inode ||
        !thread || !(fd = fd_lookup(state->loc.inode, thread)))
        return;
    if ((fdctx = fd_ctx_get_ptr(fd, state->this)) && fdctx->writes_unlinked)
        state->fd = fd;
    else
        fd_unref(fd);
}

/* Returns the file that the request changes, if a path has led to it. Only such
 * a call is tried again after ESTALE. An open checks the name by itself. */
static inode_t *
fuse_changed_by_path(fuse_state_t *state)
{
    inode_t *inode = state->loc.inode;

    switch (state->finh->opcode) {
        case FUSE_LINK:
            return state->resolve2.hint;
        case FUSE_REMOVEXATTR:
        case FUSE_SETATTR:
        case FUSE_SETXATTR:
            /* fchmod() looks like chmod(). The kernel opens a FIFO itself. */
            if (inode &&
                (fuse_truncates_by_path(state) ||
                 (!IA_ISDIR(inode->ia_type) && !IA_ISFIFO(inode->ia_type) &&
                  !fuse_is_open(state) && fd_list_empty(inode))))
                return inode;
    }
    return NULL;
}

static gf_boolean_t
fuse_may_use_stale_dentry(fuse_state_t *state)
{
    inode_t *inode = fuse_changed_by_path(state);
    uint64_t stale_time = 0;

    if (inode) {
        WITH_NODE(node, state->this, inode)
        {
            stale_time = node->stale_entry_time;
        }
    }
    return stale_time && gf_now_ns() < stale_time + WALK_TIME &&
           !fuse_was_refused(
               state->finh->pid, stale_time,
               fuse_names_are_expired(fuse_scope(state), stale_time,
                                      inode_to_fuse_nodeid(inode)));
}

static gf_boolean_t
fuse_takes_folder_away(fuse_state_t *state)
{
    uint32_t opcode = state->finh->opcode;

    return (opcode == FUSE_RMDIR || opcode == FUSE_RENAME ||
            opcode == FUSE_RENAME2) &&
           state->loc.parent && state->loc.inode &&
           IA_ISDIR(state->loc.inode->ia_type);
}

/* Whether it would remove or rename a folder by a name that this has lost. */
static gf_boolean_t
fuse_means_other_folder(fuse_state_t *state)
{
    loc_t *loc = &state->loc;
    gf_boolean_t is_lost = _gf_false;

    if (fuse_takes_folder_away(state)) {
        WITH_NODE(node, state->this, loc->inode)
        {
            is_lost = node->is_loss_reported &&
                      fuse_node_has_name(node, loc->parent, loc->name);
        }
    }
    return is_lost;
}

/* The kernel marks the folder that it takes for removed as dead. If that has
 * only been renamed meanwhile, it would stay empty on this machine. */
static int
fuse_name_victim(fuse_state_t *state)
{
    loc_t *loc = state->finh->opcode == FUSE_RMDIR ? &state->loc : &state->loc2;

    if (!fuse_takes_folder_away(state) || !loc->inode)
        return 0;
    if (!state->xdata && !(state->xdata = dict_new()))
        return -ENOMEM;
    return dict_set_gfuuid(state->xdata, GF_VICTIM, loc->inode->gfid, true);
}

/* -- names that this machine takes away
 *
 * Other machines see a rename or an unlink once the bricks have it, but walks
 * here pass the old name until its caller has run again. An open's check would
 * not notice: it goes by the new name, or by none. */

static uint32_t
fuse_hash_name(const char *name)
{
    return SuperFastHash(name, strlen(name));
}

static void
fuse_note_taken_name(fuse_state_t *state, loc_t *loc, uint64_t until)
{
    if (loc->inode && IA_ISREG(loc->inode->ia_type)) {
        WITH_NODE(node, state->this, loc->inode)
        {
            node->taking.name = fuse_hash_name(loc->name);
            node->taking.began = state->began;
            node->taking.until = until;
            node->taking.thread = state->finh->pid;
        }
    }
}

/* Before a rename or an unlink goes to the bricks. */
void
fuse_begin_taking(fuse_state_t *state)
{
    fuse_note_taken_name(state, &state->loc, UINT64_MAX);
    fuse_note_taken_name(state, &state->loc2, UINT64_MAX);
}

void
fuse_end_taking(fuse_state_t *state, gf_boolean_t is_taken)
{
    uint64_t until = is_taken ? gf_now_ns() + SLACK : 0;

    fuse_note_taken_name(state, &state->loc, until);
    fuse_note_taken_name(state, &state->loc2, until);
}

/* For a lookup. DHT asks for a known file only on its own set, where it keeps
 * a name that a rename has already given away on the set of that name. */
void
fuse_forget_taken_file(fuse_state_t *state)
{
    gf_boolean_t is_taken = _gf_false;

    if (!state->loc.parent || !state->loc.inode)
        return;
    WITH_NODE(node, state->this, state->loc.inode)
    {
        is_taken = node->taking.until == UINT64_MAX;
    }
    if (is_taken) {
        inode_unref(state->loc.inode);
        state->loc.inode = NULL;
        gf_uuid_clear(state->loc.gfid);
    }
}

static void
fuse_judge_open(fuse_state_t *state)
{
    char path[PATH_MAX + 1];
    char *name = fuse_caller_opened_name(state, path);

    if (!name || fuse_hash_name(name) != state->open.taken_name) {
        ((fuse_resume_fn_t)state->resume_fn)(state);
        return;
    }
    fuse_note_refusal(state->finh->pid);
    fuse_send_stale(state);
}

/* For an open. Returns true if it has taken the request over, to refuse or
 * resume it. Only the caller of the change has surely walked after it. */
gf_boolean_t
fuse_checks_taken_name(fuse_state_t *state)
{
    uint64_t began = 0;

    if (state->open.taken_name || !fuse_is_about_file(state))
        return _gf_false;

    WITH_NODE(node, state->this, state->loc.inode)
    {
        if (state->began < node->taking.until &&
            state->finh->pid != node->taking.thread)
            state->open.taken_name = node->taking.name;
        began = node->taking.began;
    }
    /* A slow change can outlast the record of a second try. */
    if (!state->open.taken_name ||
        fuse_was_refused(state->finh->pid, began, _gf_false) ||
        fuse_retry_opens(state))
        return _gf_false;
    fuse_in_thread(state, fuse_judge_open);
    return _gf_true;
}

/* -- requests by path */

/* For fuse_wait(): since state->wait.since. */
gf_boolean_t
fuse_has_news(fuse_state_t *state)
{
    return fuse_news_are_from(state->this, fuse_home(state), state->wait.since);
}

static void
fuse_judge_path(fuse_state_t *state)
{
    uint32_t opcode = state->finh->opcode;

    if (fuse_may_use_stale_dentry(state)) {
        fuse_note_refusal(state->finh->pid);
        fuse_send_stale(state);
    } else if (fuse_means_other_folder(state)) {
        fuse_send_stale(state);
    } else if (fuse_name_victim(state)) {
        fuse_fail_entry(state, ENOMEM);
    } else {
        if (opcode != FUSE_CREATE)
            fuse_retry_done(state);
        fuse_fop_resume(state);
    }
}

/* Nothing undoes a truncate, and the rename of a file waits for nobody. */
static gf_boolean_t
fuse_needs_news(fuse_state_t *state)
{
    gf_boolean_t needs = _gf_false;

    if (fuse_truncates_by_path(state) && state->loc.inode) {
        WITH_NODE(node, state->this, state->loc.inode)
        {
            needs = fuse_dentry_is_cached(node, state->began);
        }
    }
    return needs;
}

/* Returns true if it has taken the request over, to refuse or resume it. */
gf_boolean_t
fuse_checks_path(fuse_state_t *state)
{
    uint32_t opcode = state->finh->opcode;

    fuse_find_truncating_open(state);
    if (state->wait.since || fuse_is_uncached(state->this, IA_IFDIR) ||
        !(state->resolve.bname || opcode == FUSE_OPENDIR ||
          fuse_changed_by_path(state)))
        return _gf_false;

    /* The watch then holds by the time of the answer, which may be a folder. */
    fuse_news_watch(state);
    if (opcode == FUSE_LOOKUP)
        return _gf_false;

    state->wait.since = state->began;
    if (fuse_needs_news(state))
        fuse_wait(state, fuse_has_news, fuse_judge_path);
    else
        fuse_judge_path(state);
    return _gf_true;
}

/* -- locks */

static gf_boolean_t
fuse_names_are_current(fuse_state_t *state)
{
    return gf_now_ns() > state->wait.since + NAME_TIME ||
           fuse_names_are_expired(fuse_scope(state), state->wait.since, 0);
}

static void
fuse_lock_has_news(fuse_state_t *state)
{
    state->wait.since = gf_now_ns();
    fuse_wait(state, fuse_names_are_current, fuse_send_success);
}

static void
fuse_lock_settled(fuse_state_t *state)
{
    fuse_wait(state, fuse_has_news, fuse_lock_has_news);
}

static void
fuse_lock_checked(fuse_state_t *state)
{
    fuse_settle_lock(state, fuse_lock_settled);
}

/* Answers a lock that was granted, once its file and all names are current.
 * Frees the state. */
void
fuse_finish_lock(fuse_state_t *state)
{
    state->wait.since = gf_now_ns();
    fuse_news_ask(state->this, fuse_home(state));
    fuse_check(state, fuse_lock_checked);
}
