/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Extends the flock() on a folder to other machines.
 *
 * The kernel keeps that call to itself, so it cannot fail or wait. But a
 * program that has locked a folder goes on to open a file in it. Before such an
 * open, the client takes the lock on the bricks, or refuses the open.
 *
 * If the bricks lose an exclusive lock, another machine may have used the
 * folder. Its files then give EIO here, until the program has unlocked it.
 *
 * It looks for a lock only while the folder has a handle that was never listed.
 * On the bricks, the lock is a byte of the root on the first replica set: a
 * folder is on all sets, and its removal would wait for a lock of its own. */

#include <stdatomic.h>

#include "fuse-handles.h"

#define TICK (250 * MILLISECOND)
/* For the holder's RELEASEDIR, which follows its close(). */
#define PATIENCE ((uint64_t)GF_SEC_IN_NS)
#define POLL (20 * MILLISECOND)
/* After the first few, searches that find no lock take at most this part of the
 * time. A review makes up for those that are left out. */
#define FREE_SEARCHES 4
#define SEARCH_SHARE 32
#define BUCKETS 256

typedef struct fuse_folder {
    struct fuse_folder *next;
    uint64_t nodeid;
    uint64_t number; /* of its inode, as the bricks have it */
    int unlisted;    /* handles */
    int users;       /* threads */
    _Atomic uint64_t next_search;
    _Atomic uint64_t searches;            /* since its last new handle */
    _Atomic gf_boolean_t has_lost_handle; /* since the last look */
    _Atomic gf_boolean_t needs_review;
    _Atomic gf_boolean_t is_broken;

    pthread_mutex_t busy; /* guards the rest */
    fuse_locker_t locker; /* its process is 0 for none */
    fd_t *_Atomic root;   /* while the lock is held; set with the mutex */
    _Atomic int type;
    uint64_t taken;
} fuse_folder_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t woken;
static fuse_folder_t *folders[BUCKETS];
static _Atomic int count;
static _Atomic gf_boolean_t has_left; /* to a successor */

static fuse_folder_t **
__fuse_folder_link(uint64_t nodeid)
{
    fuse_folder_t **link = &folders[nodeid % BUCKETS];

    while (*link && (*link)->nodeid != nodeid)
        link = &(*link)->next;
    return link;
}

/* Returns NULL, or a folder that stays until fuse_put_folder(). */
static fuse_folder_t *
fuse_get_folder(uint64_t nodeid)
{
    fuse_folder_t *folder = NULL;

    pthread_mutex_lock(&mutex);
    if ((folder = *__fuse_folder_link(nodeid)))
        folder->users++;
    pthread_mutex_unlock(&mutex);
    return folder;
}

static void
fuse_put_folder(fuse_folder_t *folder)
{
    pthread_mutex_lock(&mutex);
    folder->users--;
    pthread_mutex_unlock(&mutex);
}

/* -- handles */

/* A successor also looks for the locks that its predecessor has held. After a
 * crash they are lost. */
void
fuse_folder_opened(fd_t *base, fuse_fd_ctx_t *fdctx, gf_boolean_t is_inherited)
{
    fuse_private_t *priv = ((xlator_t *)THIS->ctx->root)->private;
    uint64_t nodeid = fuse_session->handles[fdctx->handle].node;
    fuse_folder_t **link = NULL;

    if (!IA_ISDIR(base->inode->ia_type) || priv->claims == FUSE_CLAIMS_MANAGED)
        return;
    pthread_mutex_lock(&mutex);
    link = __fuse_folder_link(nodeid);
    if (!*link && (*link = GF_CALLOC(1, sizeof(**link), gf_fuse_mt_node_t))) {
        pthread_mutex_init(&(*link)->busy, NULL);
        (*link)->nodeid = nodeid;
        (*link)->number = gfid_to_ino(base->inode->gfid);
        if (!count++)
            pthread_cond_signal(&woken);
    }
    if ((fdctx->folder = *link)) {
        fdctx->folder->unlisted++;
        fdctx->folder->next_search = fdctx->folder->searches = 0;
        fdctx->folder->needs_review |= is_inherited;
    }
    if (fdctx->folder && is_inherited && !fuse_is_taking_over) {
        fdctx->folder->type = F_WRLCK;
        fdctx->folder->is_broken = _gf_true;
    }
    pthread_mutex_unlock(&mutex);
}

/* The handle is being listed or released. One that was listed before may still
 * have the lock that the search for another has found. */
void
fuse_folder_left(fuse_fd_ctx_t *fdctx, gf_boolean_t is_released)
{
    fuse_folder_t *folder = fdctx->folder;

    if (!count || (!is_released && (!folder || folder->needs_review)))
        return;
    fdctx->folder = NULL;
    pthread_mutex_lock(&mutex);
    /* The program may lock it again before the next review. */
    if (folder && !--folder->unlisted && is_released)
        folder->is_broken = _gf_false;
    if (!folder)
        folder = *__fuse_folder_link(fuse_session->handles[fdctx->handle].node);
    if (folder)
        folder->has_lost_handle = _gf_true;
    if (folder && folder->root)
        pthread_cond_signal(&woken);
    pthread_mutex_unlock(&mutex);
}

/* -- the lock on the bricks. The folder is busy. */

static off_t
fuse_byte_of(fuse_folder_t *folder)
{
    return folder->number % (1ULL << 62);
}

/* Each descriptor is an owner, so a new one can overlap the former. */
static int
fuse_send_folder_lock(fuse_folder_t *folder, fd_t *root, short type,
                      gf_lock_kind_t kind)
{
    struct gf_flock byte = {
        .l_type = type, .l_start = fuse_byte_of(folder), .l_len = 1};

    set_lk_owner_from_ptr(&byte.l_owner, root);
    syncopctx_setfslkowner(&byte.l_owner);
    return gf_lock_send(fuse_first_set(root->inode->table->xl), root, &byte,
                        kind);
}

/* Ends the descriptor. Returns whether it has had the lock all along. */
static gf_boolean_t
fuse_close_root(fuse_folder_t *folder, fd_t *root)
{
    gf_boolean_t has_had = fuse_send_folder_lock(folder, root, F_UNLCK,
                                                 GF_LOCK_PLAIN) >= 0 &&
                           !root->lk_ctx->is_lost;

    fd_unref(root);
    return has_had;
}

/* Returns the former one. */
static fd_t *
fuse_set_root(fuse_folder_t *folder, fd_t *root)
{
    pthread_mutex_lock(&mutex);
    root = atomic_exchange(&folder->root, root);
    pthread_mutex_unlock(&mutex);
    return root;
}

static void
fuse_unlock_folder(fuse_folder_t *folder)
{
    fuse_close_root(folder, fuse_set_root(folder, NULL));
}

/* With the mutex, or if the folder is busy. */
static gf_boolean_t
fuse_folder_is_broken(fuse_folder_t *folder)
{
    return folder->is_broken || (folder->root && folder->type == F_WRLCK &&
                                 folder->root->lk_ctx->is_lost);
}

/* Returns 0 or an errno. A pin that lasted would keep the graph from ever being
 * idle, as a hand-over needs it. */
static int
fuse_lock_folder(xlator_t *this, fuse_folder_t *folder, gf_lock_kind_t kind)
{
    xlator_t *top = fuse_pin_graph(this);
    uint64_t began = gf_now_ns();
    loc_t loc = {.path = "/"};
    fd_t *root = NULL;
    int ret = -ENOMEM;

    if (!top)
        return EAGAIN;
    loc.inode = top->itable->root;
    gf_uuid_copy(loc.gfid, loc.inode->gfid);
    if ((root = fd_create(loc.inode, 0)))
        ret = syncop_opendir(fuse_first_set(top), &loc, root, NULL, NULL);
    if (ret >= 0)
        ret = fuse_send_folder_lock(folder, root, folder->type, kind);
    if (ret >= 0) {
        fuse_set_root(folder, root);
        folder->taken = began;
    } else if (root) {
        fd_unref(root);
    }
    fuse_unpin_graph(this, top);
    return -min(ret, 0);
}

/* Brings the lock to a new graph, or to a copy that has come back and so counts
 * as a change. It is never free meanwhile: another mount may be trying for it.
 */
static void
fuse_renew_folder_lock(xlator_t *this, fuse_folder_t *folder)
{
    fd_t *former = folder->root;

    if ((former->inode->table->xl != fuse_active_subvol(this) ||
         fuse_last_change(former->inode->gfid) >= folder->taken) &&
        !fuse_lock_folder(this, folder, GF_LOCK_RETAKEN) &&
        !fuse_close_root(folder, former)) {
        folder->is_broken = folder->type == F_WRLCK;
        fuse_unlock_folder(folder);
    }
}

/* -- the lock in the kernel. The folder is busy. */

static gf_boolean_t
fuse_find_locker(fuse_folder_t *folder, uint64_t number, uint32_t caller)
{
    fuse_handle_record_t *handle = &fuse_session->handles[FUSE_FIRST_RECORD];
    uint64_t began = folder->next_search = gf_now_ns();

    if (caller && fuse_find_flock(caller, number, &folder->locker))
        return _gf_true;
    for (; handle < fuse_session->handles + fuse_session->handle_end;
         handle++) {
        if (handle->node == folder->nodeid && handle->pid != caller &&
            fuse_find_flock(handle->pid, number, &folder->locker))
            return _gf_true;
    }
    /* Unless a new handle has asked for the next one. A review may come between
     * a program's open of the folder and its lock, so it delays none. */
    if (caller && ++folder->searches > FREE_SEARCHES)
        atomic_compare_exchange_strong(
            &folder->next_search, &began,
            began + (gf_now_ns() - began) * SEARCH_SHARE);
    return _gf_false;
}

static int
fuse_local_lock(xlator_t *this, fuse_folder_t *folder, uint32_t caller)
{
    fuse_private_t *priv = this->private;
    gf_boolean_t has_lost_handle = atomic_exchange(&folder->has_lost_handle, 0);
    uint64_t number = priv->enable_ino32 ? GF_FUSE_SQUASH_INO(folder->number)
                                         : fuse_inode_number(folder->number);
    int type = folder->locker.process ? fuse_flock_type(folder->locker, number)
                                      : F_UNLCK;

    /* A child may have the descriptor, or its process may be closing files. */
    if (type < 0 && !has_lost_handle)
        return folder->type;
    if (type == F_RDLCK || type == F_WRLCK)
        return type;
    folder->locker.process = 0;
    if (!fuse_find_locker(folder, number, caller))
        return F_UNLCK;
    type = fuse_flock_type(folder->locker, number);
    return type < 0 ? F_UNLCK : type;
}

/* Gives the bricks the lock that the kernel has. Returns 0 or an errno. */
static int
fuse_copy_folder_lock(xlator_t *this, fuse_folder_t *folder, uint32_t caller)
{
    gf_boolean_t is_lost = _gf_false;
    fuse_locker_t locker;
    int error = 0;
    int type = 0;

    pthread_mutex_lock(&folder->busy);
    locker = folder->locker;
    type = has_left ? F_UNLCK : fuse_local_lock(this, folder, caller);
    folder->needs_review = type != F_UNLCK;
    is_lost = folder->root && folder->root->lk_ctx->is_lost;
    folder->is_broken = (is_lost || folder->is_broken) && type == F_WRLCK &&
                        folder->type == F_WRLCK &&
                        (!locker.process ||
                         !memcmp(&locker, &folder->locker, sizeof(locker)));
    if (folder->root && (type != folder->type || is_lost))
        fuse_unlock_folder(folder);
    folder->type = type;
    if (folder->root)
        fuse_renew_folder_lock(this, folder);
    if (folder->is_broken)
        error = EIO;
    else if (type != F_UNLCK && !folder->root)
        error = fuse_lock_folder(this, folder, GF_LOCK_PLAIN);
    pthread_mutex_unlock(&folder->busy);
    return error;
}

/* -- requests */

static void
fuse_report_folder(fuse_state_t *state, fuse_folder_t *folder)
{
    inode_t *inode = fuse_ino_to_inode(folder->nodeid, state->this);

    if (inode)
        fuse_report_holder(state, inode, state->itable->root,
                           fuse_byte_of(folder));
    inode_unref(inode);
}

static void
fuse_end_judgement(fuse_state_t *state, int error)
{
    fuse_put_folder(state->locked_folder);
    if (error) {
        send_fuse_err(state->this, state->finh, error);
        free_fuse_state(state);
    } else {
        fuse_fop_resume(state);
    }
}

static void
fuse_judge_request(fuse_state_t *state)
{
    fuse_folder_t *folder = state->locked_folder;
    uint64_t until = gf_now_ns() + PATIENCE;
    int error = 0;

    while ((error = fuse_copy_folder_lock(state->this, folder,
                                          state->finh->pid)) == EAGAIN &&
           gf_now_ns() < until)
        gf_nanosleep(POLL);
    if (error == EAGAIN)
        fuse_report_folder(state, folder);
    fuse_end_judgement(state, error);
}

/* Returns the folder in which the request opens or changes a file, or 0. */
static uint64_t
fuse_used_folder(fuse_state_t *state)
{
    switch (state->finh->opcode) {
        case FUSE_CREATE:
        case FUSE_RENAME:
        case FUSE_RENAME2:
        case FUSE_UNLINK:
            return state->finh->nodeid;
        case FUSE_FALLOCATE:
        case FUSE_OPEN:
        case FUSE_SETATTR:
        case FUSE_WRITE:
            return fuse_session->nodes[state->finh->nodeid].parent;
    }
    return 0;
}

/* Returns true if it has taken the request over, to refuse or resume it. */
gf_boolean_t
fuse_checks_folder_lock(fuse_state_t *state)
{
    uint32_t opcode = state->finh->opcode;
    gf_boolean_t opens = opcode == FUSE_OPEN || opcode == FUSE_CREATE;
    gf_boolean_t may_be_new = _gf_false; /* the kernel's lock */
    fuse_folder_t *folder = NULL;
    uint64_t nodeid = 0;

    if (!count || state->locked_folder || !(nodeid = fuse_used_folder(state)) ||
        !fuse_first_set(state->active_subvol))
        return _gf_false;

    pthread_mutex_lock(&mutex);
    folder = *__fuse_folder_link(nodeid);
    /* A shared lock may just have become an exclusive one. */
    may_be_new = folder && opens && folder->unlisted &&
                 (!folder->root || folder->type != F_WRLCK);
    if (folder && (fuse_folder_is_broken(folder) ||
                   (may_be_new && gf_now_ns() >= folder->next_search)))
        (state->locked_folder = folder)->users++;
    else if (may_be_new)
        folder->needs_review = _gf_true;
    pthread_mutex_unlock(&mutex);
    if (!state->locked_folder)
        return _gf_false;
    if (fuse_keep_payload(state))
        fuse_in_thread(state, fuse_judge_request);
    else
        fuse_end_judgement(state, ENOMEM);
    return _gf_true;
}

/* -- hand-overs. Both clients hold the locks for a moment. */

void
fuse_folder_locks_offer(void)
{
    fuse_handle_record_t *handle = &fuse_session->handles[FUSE_FIRST_RECORD];
    fuse_folder_t *folder = NULL;

    for (; handle < fuse_session->handles + fuse_session->handle_end;
         handle++) {
        handle->locks_folder = handle->has_lost_folder = 0;
        if (!(folder = fuse_get_folder(handle->node)))
            continue;
        pthread_mutex_lock(&folder->busy);
        handle->locks_folder = folder->root && !folder->root->lk_ctx->is_lost;
        handle->shares_folder = folder->type == F_RDLCK;
        handle->has_lost_folder = fuse_folder_is_broken(folder);
        pthread_mutex_unlock(&folder->busy);
        fuse_put_folder(folder);
    }
}

/* Returns 0 or a negative errno. Changes no record. */
int
fuse_folder_locks_inherit(xlator_t *this)
{
    fuse_handle_record_t *handle = &fuse_session->handles[FUSE_FIRST_RECORD];
    fuse_folder_t *folder = NULL;
    int error = 0;

    for (; !error && handle < fuse_session->handles + fuse_session->handle_end;
         handle++) {
        if (!(handle->locks_folder || handle->has_lost_folder) ||
            !(folder = fuse_get_folder(handle->node)))
            continue;
        pthread_mutex_lock(&folder->busy);
        if (handle->has_lost_folder) {
            folder->type = F_WRLCK;
            folder->is_broken = _gf_true;
        } else if (!folder->root) {
            folder->type = handle->shares_folder ? F_RDLCK : F_WRLCK;
            error = fuse_lock_folder(this, folder, GF_LOCK_RETAKEN);
        }
        pthread_mutex_unlock(&folder->busy);
        fuse_put_folder(folder);
    }
    return -error;
}

/* The process lingers, and its locks would stand in its successor's way. */
void
fuse_folder_locks_leave(void)
{
    pthread_mutex_lock(&mutex);
    has_left = _gf_true;
    if (count)
        pthread_cond_signal(&woken);
    pthread_mutex_unlock(&mutex);
}

/* -- reviews, which notice an unlock */

/* Unlocks the mutex meanwhile. Only this thread frees a folder. */
static void
__fuse_review_folders(xlator_t *this, fuse_folder_t **link)
{
    fuse_folder_t *folder = NULL;

    while ((folder = *link)) {
        if (folder->needs_review && !fuse_is_taking_over) {
            pthread_mutex_unlock(&mutex);
            if (gf_now_ns() > fuse_news().heard + TICK)
                fuse_news_ask(this);
            fuse_copy_folder_lock(this, folder, 0);
            pthread_mutex_lock(&mutex);
        }
        if (folder->unlisted || folder->users || folder->needs_review) {
            link = &folder->next;
            continue;
        }
        *link = folder->next;
        pthread_mutex_destroy(&folder->busy);
        GF_FREE(folder);
        count--;
    }
}

static void *
fuse_folder_lock_thread(void *this)
{
    struct timespec until;

    THIS = this;
    pthread_mutex_lock(&mutex);
    for (;;) {
        while (!count)
            pthread_cond_wait(&woken, &mutex);
        timespec_now(&until);
        timespec_adjust_delta(&until, (struct timespec){0, TICK});
        pthread_cond_timedwait(&woken, &mutex, &until);
        for (int bucket = 0; bucket < BUCKETS; bucket++)
            __fuse_review_folders(this, &folders[bucket]);
    }
    return NULL;
}

int
fuse_folder_locks_start(xlator_t *this)
{
    pthread_t thread;

    fuse_cond_init(&woken);
    return gf_thread_create_detached(&thread, fuse_folder_lock_thread, this,
                                     "fuseflock");
}
