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
 * program that has locked a folder goes on to use a name in it. Before such a
 * request, the client takes the lock on the bricks, and parks the request while
 * another mount has it. The requests of other programs always pass.
 *
 * The order in which a program has locked several folders is unknown. So its
 * first request takes all their locks or none, and two mounts cannot deadlock.
 *
 * If the bricks lose an exclusive lock, another machine may have used the
 * folder. Its holder then gets EIO there, until it has unlocked the folder.
 *
 * It looks for a lock only while the folder has a handle that was never listed.
 * On the bricks, the lock is a byte of the root, on the folder's home or else
 * on the first replica set. A folder's removal would wait for a lock of its
 * own. */

#include <stdatomic.h>

#include "fuse-handles.h"

#define TICK (250 * MILLISECOND)
#define PATIENCE (60 * (uint64_t)GF_SEC_IN_NS)
/* A rename between folders holds up all others of the mount while it waits. */
#define MOVE_PATIENCE ((uint64_t)GF_SEC_IN_NS)
/* Each folder has a byte below this offset, and its turnstile above. */
#define TURNSTILES (1LL << 62)
#define MOST_LEVELS 2048
#define BUCKETS 256

/* A byte that is locked. */
typedef struct {
    fd_t *root;
    xlator_t *set;
    off_t offset;
} fuse_byte_t;

typedef struct fuse_folder {
    struct fuse_folder *next;
    uint64_t nodeid;
    uuid_t gfid;
    off_t byte;
    int unlisted; /* handles */
    int users;    /* threads */
    _Atomic gf_boolean_t needs_review;
    _Atomic gf_boolean_t is_broken;

    pthread_mutex_t busy; /* guards the rest */
    fuse_descriptors_t descriptors;
    uint64_t seen;             /* the kernel's lock, for the last time */
    int unfound;               /* handles without a descriptor, at that time */
    fuse_byte_t *_Atomic held; /* set with the mutex */
    fuse_byte_t *turnstile;    /* while this mount is the next to get it */
    fuse_byte_t *spare; /* on the first set, until `held` is in the new graph */
    _Atomic int type;
    uint64_t taken;
    gf_boolean_t is_used;     /* a holder's request has passed under the lock */
    gf_boolean_t has_yielded; /* so only such a request takes it again */
} fuse_folder_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t woken;
static fuse_folder_t *folders[BUCKETS];
static _Atomic int count;
static _Atomic gf_boolean_t is_switching;
static _Atomic gf_boolean_t has_left;      /* to a successor */
static uint64_t opened[FUSE_MOST_HANDLES]; /* by handle; 0 if inherited */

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
    uint64_t number = gfid_to_ino(base->inode->gfid);
    fuse_folder_t **link = NULL;

    if (!IA_ISDIR(base->inode->ia_type) || priv->claims == FUSE_CLAIMS_MANAGED)
        return;
    opened[fdctx->handle] = is_inherited ? 0 : gf_now_ns();
    pthread_mutex_lock(&mutex);
    link = __fuse_folder_link(nodeid);
    if (!*link && (*link = GF_CALLOC(1, sizeof(**link), gf_fuse_mt_node_t))) {
        pthread_mutex_init(&(*link)->busy, NULL);
        (*link)->nodeid = nodeid;
        gf_uuid_copy((*link)->gfid, base->inode->gfid);
        (*link)->byte = number % TURNSTILES;
        (*link)->type = F_UNLCK;
        (*link)->descriptors.inode_number = priv->enable_ino32
                                                ? GF_FUSE_SQUASH_INO(number)
                                                : fuse_inode_number(number);
        if (!count++)
            pthread_cond_signal(&woken);
    }
    if ((fdctx->folder = *link)) {
        fdctx->folder->unlisted++;
        fdctx->folder->needs_review |= is_inherited;
    }
    if (fdctx->folder && is_inherited && !fuse_is_taking_over) {
        fdctx->folder->type = F_WRLCK;
        fdctx->folder->is_broken = _gf_true;
    }
    pthread_mutex_unlock(&mutex);
}

/* The handle is being listed, or has been released. */
void
fuse_folder_left(fuse_fd_ctx_t *fdctx, gf_boolean_t is_released)
{
    fuse_folder_t *folder = fdctx->folder;

    if (!folder || (!is_released && folder->needs_review))
        return;
    fdctx->folder = NULL;
    pthread_mutex_lock(&mutex);
    /* The program may lock it again before the next review. */
    if (!--folder->unlisted && is_released)
        folder->is_broken = _gf_false;
    if (folder->held)
        pthread_cond_signal(&woken);
    pthread_mutex_unlock(&mutex);
}

/* -- bytes of the root */

/* Each descriptor is an owner, so a new one can overlap the former. */
static int
fuse_send_byte_lock(fuse_byte_t *byte, short type, gf_lock_kind_t kind)
{
    struct gf_flock range = {
        .l_type = type, .l_start = byte->offset, .l_len = 1};

    set_lk_owner_from_ptr(&range.l_owner, byte->root);
    syncopctx_setfslkowner(&range.l_owner);
    return gf_lock_send(byte->set, byte->root, &range, kind);
}

static void
fuse_free_byte(fuse_byte_t *byte)
{
    if (byte && byte->root)
        fd_unref(byte->root);
    GF_FREE(byte);
}

/* Returns 0 and sets *locked, or returns an errno. */
static int
fuse_lock_byte_on(xlator_t *top, xlator_t *set, off_t offset, short type,
                  gf_lock_kind_t kind, fuse_byte_t **locked)
{
    fuse_byte_t *byte = GF_MALLOC(sizeof(*byte), gf_fuse_mt_node_t);
    loc_t loc = {.path = "/", .inode = top->itable->root, .gfid[15] = 1};
    int ret = -ENOMEM;

    if (byte)
        *byte = (fuse_byte_t){fd_create(loc.inode, 0), set, offset};
    if (byte && byte->root)
        ret = syncop_opendir(set, &loc, byte->root, NULL, NULL);
    if (ret >= 0)
        ret = fuse_send_byte_lock(byte, type, kind);
    if (ret >= 0)
        *locked = byte;
    else
        fuse_free_byte(byte);
    return -min(ret, 0);
}

/* Finds the set that has the folder's bytes. Returns 0 or an errno. */
static int
fuse_find_lock_set(xlator_t *top, fuse_folder_t *folder, xlator_t **set)
{
    loc_t loc = {.inode = inode_find(top->itable, folder->gfid)};
    struct iatt attr;
    int ret = 0;

    if (gf_dht_below(top)->children->next &&
        (!loc.inode || inode_needs_lookup(loc.inode, THIS))) {
        loc_wipe(&loc);
        ret = fuse_find_file(top, folder->gfid, &loc, &attr);
    }
    *set = gf_home_of(loc.inode) ?: fuse_first_set(top);
    loc_wipe(&loc);
    return ret == -ENOENT || ret == -ESTALE ? 0 : -ret;
}

/* A pin that lasted would keep the graph from ever being idle, as a hand-over
 * needs it. */
static int
fuse_lock_byte(xlator_t *this, fuse_folder_t *folder, off_t offset, short type,
               gf_lock_kind_t kind, fuse_byte_t **locked)
{
    xlator_t *top = is_switching ? NULL : fuse_pin_graph(this);
    xlator_t *set = NULL;
    int error = 0;

    if (!top)
        return EAGAIN;
    error = fuse_find_lock_set(top, folder, &set)
                ?: fuse_lock_byte_on(top, set, offset, type, kind, locked);
    fuse_unpin_graph(this, top);
    return error;
}

/* Frees it. Returns whether it has had the lock all along. */
static gf_boolean_t
fuse_unlock_byte(fuse_byte_t *byte)
{
    gf_boolean_t has_had = byte &&
                           fuse_send_byte_lock(byte, F_UNLCK, GF_LOCK_PLAIN) >=
                               0 &&
                           !byte->root->lk_ctx->is_lost;

    fuse_free_byte(byte);
    return has_had;
}

static gf_boolean_t
fuse_is_of_former_graph(xlator_t *this, fuse_byte_t *byte)
{
    return byte->set->graph != fuse_active_subvol(this)->graph;
}

/* -- the lock on the bricks. The folder is busy. */

/* Returns the former one. */
static fuse_byte_t *
fuse_set_held(fuse_folder_t *folder, fuse_byte_t *byte)
{
    pthread_mutex_lock(&mutex);
    byte = atomic_exchange(&folder->held, byte);
    pthread_mutex_unlock(&mutex);
    return byte;
}

/* Returns whether there was one all along. */
static gf_boolean_t
fuse_drop_spare(fuse_folder_t *folder)
{
    fuse_byte_t *spare = folder->spare;

    folder->spare = NULL;
    return fuse_unlock_byte(spare);
}

static void
fuse_unlock_folder(fuse_folder_t *folder)
{
    fuse_unlock_byte(fuse_set_held(folder, NULL));
    fuse_drop_spare(folder);
    folder->is_used = _gf_false;
}

/* With the mutex, or if the folder is busy. */
static gf_boolean_t
fuse_folder_is_broken(fuse_folder_t *folder)
{
    return folder->is_broken || (folder->held && folder->type == F_WRLCK &&
                                 folder->held->root->lk_ctx->is_lost);
}

/* Returns 0 or an errno. */
static int
fuse_lock_folder(xlator_t *this, fuse_folder_t *folder, gf_lock_kind_t kind)
{
    uint64_t began = gf_now_ns();
    fuse_byte_t *byte = NULL;
    int error = fuse_lock_byte(this, folder, folder->byte, folder->type, kind,
                               &byte);

    if (!error) {
        fuse_set_held(folder, byte);
        folder->taken = began;
    }
    return error;
}

static void
fuse_leave_turnstile(fuse_folder_t *folder)
{
    fuse_unlock_byte(folder->turnstile);
    folder->turnstile = NULL;
}

/* The same, in turn. A mount keeps the turnstile while it waits, so that one
 * whose programs lock the folder again and again cannot starve it. As on a
 * local disk, a shared lock passes those that wait. */
static int
fuse_lock_folder_in_turn(xlator_t *this, fuse_folder_t *folder)
{
    int error = 0;

    folder->has_yielded = _gf_false;
    if (!folder->turnstile)
        error = fuse_lock_byte(this, folder, TURNSTILES + folder->byte, F_WRLCK,
                               GF_LOCK_PLAIN, &folder->turnstile);
    if (!error || folder->type == F_RDLCK)
        error = fuse_lock_folder(this, folder, GF_LOCK_PLAIN);
    if (error != EAGAIN)
        fuse_leave_turnstile(folder);
    return error;
}

/* Brings the lock to a new graph, or to a copy that has come back and so counts
 * as a change. It is never free meanwhile: another mount may be trying for it.
 */
static void
fuse_renew_folder_lock(xlator_t *this, fuse_folder_t *folder)
{
    fuse_byte_t *former = folder->held;
    gf_boolean_t has_moved = _gf_false;
    gf_boolean_t had_former = _gf_false;
    gf_boolean_t had_spare = _gf_false;

    if ((!fuse_is_of_former_graph(this, former) &&
         fuse_last_change(former->root->inode->gfid, former->set) <
             folder->taken) ||
        fuse_lock_folder(this, folder, GF_LOCK_RETAKEN))
        return;
    has_moved = strcmp(fuse_set_name(former->set),
                       fuse_set_name(folder->held->set));
    had_former = fuse_unlock_byte(former);
    had_spare = fuse_drop_spare(folder);
    if (!had_former || (has_moved && !had_spare)) {
        folder->is_broken = folder->type == F_WRLCK;
        fuse_unlock_folder(folder);
    }
}

/* -- the lock in the kernel. The folder is busy. */

static fuse_descriptor_t *
fuse_mirrored_descriptor(fuse_descriptors_t *known)
{
    for (int i = 0; i < known->count; i++) {
        if (known->all[i].is_mirrored)
            return &known->all[i];
    }
    return NULL;
}

/* Counts the handles without a descriptor, among those that were open when the
 * lock was last seen. No later one can have inherited it. */
static int
fuse_count_old_unfound(fuse_folder_t *folder)
{
    fuse_descriptors_t *known = &folder->descriptors;
    int unfound = 0;

    for (uint32_t i = FUSE_FIRST_RECORD; i < fuse_session->handle_end; i++)
        unfound += fuse_session->handles[i].node == folder->nodeid &&
                   opened[i] <= folder->seen;
    for (int i = 0; i < known->count; i++)
        unfound -= known->all[i].found <= folder->seen;
    return max(unfound, 0);
}

/* Returns its type. Sets *has_moved if another open file surely has it now. */
static int
fuse_local_lock(fuse_folder_t *folder, uint32_t caller, gf_boolean_t *has_moved)
{
    fuse_descriptors_t *known = &folder->descriptors;
    int unfound = fuse_find_descriptors(known, folder->nodeid, caller);
    fuse_descriptor_t *former = fuse_mirrored_descriptor(known);
    fuse_descriptor_t *locked = former && former->lock != F_UNLCK
                                    ? former
                                    : fuse_locked_descriptor(known, 0);

    /* Until its handle is released, a child may have the former descriptor. */
    if (!locked && !former && unfound > folder->unfound &&
        fuse_count_old_unfound(folder) > folder->unfound)
        return folder->type;
    if (former)
        former->is_mirrored = _gf_false;
    if (!locked)
        return F_UNLCK;
    *has_moved = locked != former &&
                 (former || !(locked->is_new || known->is_count_unsure));
    locked->is_mirrored = _gf_true;
    folder->seen = gf_now_ns();
    folder->unfound = fuse_count_old_unfound(folder);
    return locked->lock;
}

/* Gives the bricks the lock that the kernel has. Returns an errno if that fails
 * and the calling thread is under the lock, else 0. A review has no caller. */
static int
fuse_copy_folder_lock(xlator_t *this, fuse_folder_t *folder, uint32_t caller)
{
    gf_boolean_t has_moved = _gf_false;
    gf_boolean_t is_lost = _gf_false;
    gf_boolean_t is_same = _gf_false;
    int error = 0;
    int type = 0;

    pthread_mutex_lock(&folder->busy);
    type = has_left ? F_UNLCK : fuse_local_lock(folder, caller, &has_moved);
    folder->needs_review = type != F_UNLCK;
    is_same = type == folder->type && !(has_moved && type == F_WRLCK);
    is_lost = folder->held && folder->held->root->lk_ctx->is_lost;
    folder->is_broken = (is_lost || folder->is_broken) && is_same &&
                        type == F_WRLCK;
    if (folder->held && (!is_same || is_lost))
        fuse_unlock_folder(folder);
    if (folder->turnstile &&
        (type == F_UNLCK || fuse_is_of_former_graph(this, folder->turnstile)))
        fuse_leave_turnstile(folder);
    folder->type = type;
    if (folder->held && !caller)
        fuse_renew_folder_lock(this, folder);
    if (type != F_UNLCK && !folder->held &&
        (caller ? fuse_is_under_flock(&folder->descriptors, caller)
                : !folder->has_yielded))
        error = folder->is_broken ? EIO
                                  : fuse_lock_folder_in_turn(this, folder);
    pthread_mutex_unlock(&folder->busy);
    return error;
}

/* -- requests */

/* Whether the request takes the lock. A change of a file that is already open
 * only heeds its loss. */
static gf_boolean_t
fuse_uses_name(uint32_t opcode)
{
    switch (opcode) {
        case FUSE_CREATE:
        case FUSE_LINK:
        case FUSE_LOOKUP:
        case FUSE_MKDIR:
        case FUSE_MKNOD:
        case FUSE_OPEN:
        case FUSE_OPENDIR:
        case FUSE_RENAME:
        case FUSE_RENAME2:
        case FUSE_RMDIR:
        case FUSE_SYMLINK:
        case FUSE_UNLINK:
            return _gf_true;
    }
    return _gf_false;
}

/* Returns the new folder of a rename that has one, else 0. */
static uint64_t
fuse_other_folder(fuse_in_header_t *finh)
{
    struct fuse_rename_in *rename = (struct fuse_rename_in *)(finh + 1);

    return (finh->opcode == FUSE_RENAME || finh->opcode == FUSE_RENAME2) &&
                   rename->newdir != finh->nodeid
               ? rename->newdir
               : 0;
}

/* Calls the function for the open folders at and above the request's nodes,
 * until it returns a result other than 0. */
static int
fuse_each_folder(fuse_state_t *state,
                 int (*function)(fuse_state_t *, fuse_folder_t *))
{
    uint64_t starts[] = {state->finh->nodeid, fuse_other_folder(state->finh)};
    fuse_folder_t *folder = NULL;
    uint64_t id = 0;
    int ret = 0;

    for (int i = 0; i < 2; i++) {
        id = starts[i];
        for (int level = 0; !ret && id && level < MOST_LEVELS; level++) {
            if ((folder = fuse_get_folder(id))) {
                ret = function(state, folder);
                fuse_put_folder(folder);
            }
            id = fuse_session->nodes[id % FUSE_MOST_NODES].parent;
        }
    }
    return ret;
}

/* Even a lock that the bricks have is no reason to skip the kernel's: a review
 * may be giving it up for the former holder. */
static int
fuse_folder_matters(fuse_state_t *state, fuse_folder_t *folder)
{
    gf_boolean_t matters = _gf_false;

    pthread_mutex_lock(&mutex);
    matters = fuse_folder_is_broken(folder) ||
              (fuse_uses_name(state->finh->opcode) &&
               (folder->unlisted || folder->needs_review));
    pthread_mutex_unlock(&mutex);
    return matters;
}

static gf_boolean_t
fuse_is_overdue(fuse_state_t *state)
{
    return fuse_time_parked(state) >
           (fuse_other_folder(state->finh) ? MOVE_PATIENCE : PATIENCE);
}

static int
fuse_folder_error(fuse_state_t *state, fuse_folder_t *folder)
{
    inode_t *inode = NULL;
    int error = 0;

    if (fuse_folder_matters(state, folder))
        error = fuse_copy_folder_lock(state->this, folder, state->finh->pid);
    if (!fuse_uses_name(state->finh->opcode))
        return error == EIO ? EIO : 0;
    state->folder.may_wait = error == EAGAIN && !fuse_is_overdue(state);
    if (error == EAGAIN && !state->folder.may_wait &&
        (inode = fuse_ino_to_inode(folder->nodeid, state->this))) {
        fuse_report_holder(state, inode, state->itable->root, folder->byte);
        inode_unref(inode);
    }
    return error;
}

/* -- several locks of one program */

/* As fuse_each_folder(), for all open folders. */
static int
fuse_all_folders(fuse_state_t *state,
                 int (*function)(fuse_state_t *, fuse_folder_t *))
{
    int ret = 0;

    pthread_mutex_lock(&mutex);
    for (int bucket = 0; bucket < BUCKETS; bucket++) {
        for (fuse_folder_t *each = folders[bucket]; each && !ret;
             each = each->next) {
            each->users++;
            pthread_mutex_unlock(&mutex);
            ret = function(state, each);
            pthread_mutex_lock(&mutex);
            each->users--;
        }
    }
    pthread_mutex_unlock(&mutex);
    return ret;
}

/* Whether the caller is under a lock that is not used yet. The folder is busy.
 */
static gf_boolean_t
fuse_is_first_user(fuse_state_t *state, fuse_folder_t *folder)
{
    return folder->type != F_UNLCK && !folder->is_used &&
           fuse_is_under_flock(&folder->descriptors, state->finh->pid);
}

static int
fuse_begins_to_use(fuse_state_t *state, fuse_folder_t *folder)
{
    gf_boolean_t begins = _gf_false;

    pthread_mutex_lock(&folder->busy);
    begins = fuse_is_first_user(state, folder);
    pthread_mutex_unlock(&folder->busy);
    return begins;
}

/* Other errors concern only the requests in that folder. */
static int
fuse_take_other_lock(fuse_state_t *state, fuse_folder_t *folder)
{
    return fuse_folder_error(state, folder) == EAGAIN ? EAGAIN : 0;
}

/* Fails if another thread has just given the lock up. */
static int
fuse_keep_lock(fuse_state_t *state, fuse_folder_t *folder)
{
    int error = 0;

    pthread_mutex_lock(&folder->busy);
    if (fuse_is_first_user(state, folder)) {
        folder->is_used = folder->held != NULL;
        error = folder->held || !folder->has_yielded ? 0 : EAGAIN;
    }
    pthread_mutex_unlock(&folder->busy);
    state->folder.may_wait = error && !fuse_is_overdue(state);
    return error;
}

static int
fuse_yield_lock(fuse_state_t *state, fuse_folder_t *folder)
{
    pthread_mutex_lock(&folder->busy);
    if (folder->held && fuse_is_first_user(state, folder)) {
        fuse_unlock_folder(folder);
        folder->has_yielded = _gf_true;
    }
    pthread_mutex_unlock(&folder->busy);
    return 0;
}

/* Returns 0 if the request may pass, or an errno. */
static int
fuse_take_folder_locks(fuse_state_t *state)
{
    int error = fuse_each_folder(state, fuse_folder_error);

    if (!fuse_uses_name(state->finh->opcode))
        return error;
    if (!error && fuse_each_folder(state, fuse_begins_to_use))
        error = fuse_all_folders(state, fuse_take_other_lock)
                    ?: fuse_all_folders(state, fuse_keep_lock);
    if (error == EAGAIN)
        fuse_all_folders(state, fuse_yield_lock);
    return error;
}

/* -- the verdict */

/* Parks or fails a request that lacks a folder's lock. Frees the state. */
void
fuse_deny_folder(fuse_state_t *state)
{
    if (state->folder.may_wait) {
        fuse_park(state);
    } else {
        send_fuse_err(state->this, state->finh, state->folder.error);
        free_fuse_state(state);
    }
}

/* A lookup that waits holds up all others of its name. So it is sent, and is
 * denied only if the name is missing, when no later request may follow. */
static void
fuse_judge_request(fuse_state_t *state)
{
    gf_boolean_t is_lookup = state->finh->opcode == FUSE_LOOKUP;
    int error = fuse_take_folder_locks(state);

    /* A second try would open the file as it was before the lock. */
    if (error)
        fuse_retry_done(state);
    if (error && !(is_lookup && fuse_caller_renames(state)))
        state->folder.error = error;
    if (error && !is_lookup)
        fuse_deny_folder(state);
    else
        fuse_fop_resume(state);
}

/* Returns true if it has taken the request over, to deny or resume it. */
gf_boolean_t
fuse_checks_folder_lock(fuse_state_t *state)
{
    if (!count || state->folder.is_judged ||
        !(fuse_uses_name(state->finh->opcode) || fuse_is_change(state->finh)) ||
        !fuse_first_set(state->active_subvol) ||
        !fuse_each_folder(state, fuse_folder_matters))
        return _gf_false;

    state->folder.is_judged = _gf_true;
    if (fuse_keep_payload(state)) {
        fuse_in_thread(state, fuse_judge_request);
    } else {
        state->folder.error = ENOMEM;
        fuse_deny_folder(state);
    }
    return _gf_true;
}

/* -- graph switches. A release takes a folder's lock to the first set. */

/* Holds each lock there too, before another mount can use the new graph. No
 * lock is taken from now on, until fuse_folder_locks_resume(). */
void
fuse_folder_locks_advance(xlator_t *top)
{
    xlator_t *first = fuse_first_set(top);
    fuse_folder_t *folder = NULL;

    is_switching = _gf_true;
    for (uint32_t i = FUSE_FIRST_RECORD; first && i < fuse_session->handle_end;
         i++) {
        if (!(folder = fuse_get_folder(fuse_session->handles[i].node)))
            continue;
        pthread_mutex_lock(&folder->busy);
        if (folder->held && !folder->spare &&
            strcmp(fuse_set_name(folder->held->set), fuse_set_name(first)))
            fuse_lock_byte_on(top, first, folder->byte, folder->type,
                              GF_LOCK_PLAIN, &folder->spare);
        pthread_mutex_unlock(&folder->busy);
        fuse_put_folder(folder);
    }
}

void
fuse_folder_locks_resume(void)
{
    is_switching = _gf_false;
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
        handle->locks_folder = folder->held &&
                               !folder->held->root->lk_ctx->is_lost;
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
        } else if (!folder->held) {
            folder->type = handle->shares_folder ? F_RDLCK : F_WRLCK;
            error = fuse_lock_folder(this, folder, GF_LOCK_RETAKEN);
            folder->is_used = !error;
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
            fuse_news_renew(this, TICK);
            fuse_copy_folder_lock(this, folder, 0);
            pthread_mutex_lock(&mutex);
        }
        if (folder->unlisted || folder->users || folder->needs_review) {
            link = &folder->next;
            continue;
        }
        *link = folder->next;
        pthread_mutex_destroy(&folder->busy);
        free(folder->descriptors.all);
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
