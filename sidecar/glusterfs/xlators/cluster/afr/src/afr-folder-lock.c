/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps the entry lock of a folder while only this client changes its names.
 *
 * A change of a name costs a lock and an unlock on each copy. The second change
 * in quick succession locks the whole folder instead, and later ones use that
 * lock. It goes when the folder is idle, or when a brick reports that somebody
 * waits for it. The folder then counts as shared for a while.
 *
 * Only a transaction that needs no other lock uses it, and nobody waits to get
 * it. So it has no place in the order of locks. */

#include <glusterfs/sharing.h>
#include <glusterfs/timer.h>
#include <glusterfs/timespec.h>

#include "afr-transaction.h"

#define IDLE (GF_SEC_IN_NS / 10)
#define SHARED (10 * (uint64_t)GF_SEC_IN_NS)

/* The local of the frame that owns the lock. */
typedef struct {
    afr_folder_lock_t *folder;
    loc_t loc;
    call_frame_t *waiter; /* a transaction that goes on after the answers */
    uint64_t locked;      /* the children, a bit each */
    int promises;         /* to report contention */
    int pending;
} afr_keeper_t;

/* A Bloom filter of the names that any copy has, or that a user may create. */
#define NAME_BITS 65536

typedef struct afr_names {
    uint64_t bits[NAME_BITS / 64];
    inode_t *inode;
    int references; /* under the inode's lock, like the rest */
    int unanswered; /* children whose names are not in it */
} afr_names_t;

static uint64_t
afr_now(void)
{
    struct timespec now;

    timespec_now(&now);
    return now.tv_sec * (uint64_t)GF_SEC_IN_NS + now.tv_nsec;
}

/* Returns with the inode's lock held, unless it returns NULL. */
static afr_folder_lock_t *
afr_folder_enter(xlator_t *this, inode_t *inode)
{
    afr_inode_ctx_t *ctx = NULL;

    LOCK(&inode->lock);
    if (!(ctx = __afr_inode_ctx_get(this, inode)))
        UNLOCK(&inode->lock);
    return ctx ? &ctx->folder : NULL;
}

static void
afr_folder_wind(call_frame_t *owner, uint64_t children, entrylk_cmd cmd,
                fop_entrylk_cbk_t cbk, dict_t *xdata)
{
    xlator_t *this = owner->this;
    afr_private_t *priv = this->private;
    afr_keeper_t *keeper = owner->local;
    long i = 0;

    keeper->pending = __builtin_popcountll(children);
    for (i = 0; children; i++, children >>= 1) {
        if (children & 1)
            STACK_WIND_COOKIE(owner, cbk, (void *)i, priv->children[i],
                              priv->children[i]->fops->entrylk, this->name,
                              &keeper->loc, NULL, cmd, ENTRYLK_WRLCK, xdata);
    }
}

/* -- names
 *
 * Nobody else can create a name under the lock. So the lookup that comes before
 * each new name needs no request, once the existing names are known. */

static void
afr_names_add(afr_names_t *names, uint32_t hash)
{
    names->bits[(hash & 0xffff) / 64] |= 1ULL << (hash % 64);
    names->bits[(hash >> 16) / 64] |= 1ULL << ((hash >> 16) % 64);
}

static gf_boolean_t
afr_names_may_have(afr_names_t *names, uint32_t hash)
{
    return names->unanswered ||
           (names->bits[(hash & 0xffff) / 64] >> (hash % 64) &
            names->bits[(hash >> 16) / 64] >> ((hash >> 16) % 64) & 1);
}

static void
__afr_names_add_user(afr_names_t *names, afr_local_t *user)
{
    int i = 0;

    for (i = 0; names && i < user->internal_lock.lockee_count; i++)
        afr_names_add(names,
                      gf_name_hash(user->internal_lock.lockee[i].basename));
}

static void
__afr_names_unref(afr_names_t *names)
{
    if (names && !--names->references)
        GF_FREE(names);
}

static int
afr_names_cbk(call_frame_t *frame, void *cookie, xlator_t *this, int32_t op_ret,
              int32_t op_errno, dict_t *dict, dict_t *xdata)
{
    afr_names_t *names = cookie;
    inode_t *inode = names->inode;
    data_t *data = op_ret >= 0 && dict ? dict_get_sizen(dict, GF_NAME_HASHES)
                                       : NULL;
    uint32_t hash = 0;
    size_t at = 0;

    LOCK(&inode->lock);
    for (at = 0; data && at + sizeof(hash) <= data->len; at += sizeof(hash)) {
        memcpy(&hash, data->data + at, sizeof(hash));
        afr_names_add(names, be32toh(hash));
    }
    names->unanswered -= !!data;
    __afr_names_unref(names);
    UNLOCK(&inode->lock);

    inode_unref(inode);
    STACK_DESTROY(frame->root);
    return 0;
}

static void
afr_names_ask(xlator_t *this, xlator_t *child, afr_names_t *names)
{
    call_frame_t *frame = create_frame(this, this->ctx->pool);
    loc_t loc = {.inode = names->inode};

    if (!frame) {
        LOCK(&loc.inode->lock);
        __afr_names_unref(names);
        UNLOCK(&loc.inode->lock);
        return;
    }
    inode_ref(loc.inode);
    gf_uuid_copy(loc.gfid, loc.inode->gfid);
    STACK_WIND_COOKIE(frame, afr_names_cbk, names, child, child->fops->getxattr,
                      &loc, GF_NAME_HASHES, NULL);
}

/* Whether no copy has the name that this lookup asks for.
 *
 * A brick takes the lock from a client that it has not heard from for seconds,
 * and cannot tell it so. Hence all must have answered a moment ago. */
gf_boolean_t
afr_folder_lacks(afr_local_t *local, xlator_t *this)
{
    afr_private_t *priv = this->private;
    inode_t *inode = local->loc.parent;
    afr_folder_lock_t *folder = afr_folder_enter(this, inode);
    afr_names_t *fresh = NULL;
    afr_local_t *user = NULL;
    gf_boolean_t is_held = _gf_false;
    gf_boolean_t lacks = _gf_false;
    int i = 0;

    if (!folder)
        return _gf_false;

    is_held = folder->state == AFR_FOLDER_HELD && !folder->must_go &&
              folder->event_generation == local->event_generation;
    if (is_held && folder->names) {
        /* A brick has another error for a name that is too long. */
        lacks = afr_now() < folder->answered + 4 * IDLE &&
                strlen(local->loc.name) <= NAME_MAX &&
                !afr_names_may_have(folder->names,
                                    gf_name_hash(local->loc.name));
    } else if (is_held && gf_uuid_is_null(local->inode->gfid) &&
               (fresh = GF_CALLOC(1, sizeof(*fresh), gf_afr_mt_char))) {
        fresh->inode = inode;
        fresh->unanswered = priv->child_count;
        fresh->references = priv->child_count + 1;
        list_for_each_entry(user, &folder->users, transaction.folder_user)
            __afr_names_add_user(fresh, user);
        folder->names = fresh;
    }
    UNLOCK(&inode->lock);

    for (i = 0; fresh && i < priv->child_count; i++)
        afr_names_ask(this, priv->children[i], fresh);
    return lacks;
}

/* -- releasing */

static void
afr_folder_released(call_frame_t *owner)
{
    afr_keeper_t *keeper = owner->local;

    LOCK(&keeper->loc.inode->lock);
    keeper->folder->state = AFR_FOLDER_FREE;
    keeper->folder->owner = NULL;
    __afr_names_unref(keeper->folder->names);
    keeper->folder->names = NULL;
    UNLOCK(&keeper->loc.inode->lock);

    if (keeper->waiter)
        afr_lock(keeper->waiter, owner->this);
    owner->local = NULL;
    STACK_DESTROY(owner->root);
    loc_wipe(&keeper->loc);
    GF_FREE(keeper);
}

static int
afr_folder_unlock_cbk(call_frame_t *owner, void *cookie, xlator_t *this,
                      int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    afr_keeper_t *keeper = owner->local;

    if (!__atomic_sub_fetch(&keeper->pending, 1, __ATOMIC_ACQ_REL))
        afr_folder_released(owner);
    return 0;
}

/* Ends afr_folder_enter(), and releases the lock if its time has come. */
static void
afr_folder_leave(afr_folder_lock_t *folder, inode_t *inode)
{
    call_frame_t *owner = NULL;
    afr_keeper_t *keeper = NULL;

    if (folder->state == AFR_FOLDER_HELD && folder->must_go &&
        list_empty(&folder->users)) {
        folder->state = AFR_FOLDER_RELEASING;
        owner = folder->owner;
        keeper = owner->local;
    }
    UNLOCK(&inode->lock);

    if (keeper && keeper->locked)
        afr_folder_wind(owner, keeper->locked, ENTRYLK_UNLOCK,
                        afr_folder_unlock_cbk, NULL);
    else if (keeper)
        afr_folder_released(owner);
}

static void
afr_folder_tick(void *data);

/* The timer takes over a reference to the inode, which the caller provides. */
static gf_boolean_t
__afr_folder_watch(xlator_t *this, afr_folder_lock_t *folder, inode_t *inode)
{
    struct timespec delta = {.tv_nsec = IDLE};

    folder->has_timer = !!gf_timer_call_after(this->ctx, delta, afr_folder_tick,
                                              inode);
    folder->must_go |= !folder->has_timer;
    return folder->has_timer;
}

static void
afr_folder_tick(void *data)
{
    inode_t *inode = data;
    afr_folder_lock_t *folder = afr_folder_enter(THIS, inode);
    gf_boolean_t again = _gf_false;

    if (folder) {
        folder->has_timer = _gf_false;
        if (folder->state == AFR_FOLDER_HELD) {
            folder->must_go |= afr_now() >= folder->used + IDLE;
            again = !folder->must_go && __afr_folder_watch(THIS, folder, inode);
        }
        afr_folder_leave(folder, inode);
    }
    if (!again)
        inode_unref(inode);
}

void
afr_folder_contended(xlator_t *this, uuid_t gfid)
{
    inode_table_t *itable = ((xlator_t *)this->graph->top)->itable;
    inode_t *inode = itable ? inode_find(itable, gfid) : NULL;
    afr_folder_lock_t *folder = inode ? afr_folder_enter(this, inode) : NULL;

    if (folder) {
        /* If it is going anyway, the waiter may be this client. */
        if (folder->state == AFR_FOLDER_FREE || !folder->must_go)
            folder->shared_until = afr_now() + SHARED;
        folder->must_go = _gf_true;
        afr_folder_leave(folder, inode);
    }
    if (inode)
        inode_unref(inode);
}

/* -- using */

static void
afr_folder_use(call_frame_t *frame, xlator_t *this)
{
    afr_private_t *priv = this->private;
    afr_local_t *local = frame->local;

    /* Its count stays 0, so afr_unlock() sends nothing. */
    memset(local->internal_lock.lockee[0].locked_nodes, 1, priv->child_count);
    afr_changelog_pre_op(frame, this);
}

static void
__afr_folder_remove_user(afr_local_t *local)
{
    list_del(&local->transaction.folder_user);
    local->transaction.folder->used = afr_now();
    local->transaction.folder = NULL;
}

/* Call it when a transaction ends. */
void
afr_folder_unlock(afr_local_t *local, xlator_t *this)
{
    afr_private_t *priv = this->private;
    afr_folder_lock_t *folder = local->transaction.folder;
    inode_t *inode = local->internal_lock.lockee[0].loc.inode;

    if (!folder)
        return;
    LOCK(&inode->lock);
    if (local->op_ret >= 0 && !AFR_TXN_MISSED_A_COPY(local, priv))
        folder->answered = max(folder->answered, local->transaction.folder_since);
    __afr_folder_remove_user(local);
    afr_folder_leave(folder, inode);
}

static gf_boolean_t
afr_share_a_name(afr_internal_lock_t *one, afr_internal_lock_t *other)
{
    int i = 0;
    int j = 0;

    for (i = 0; i < one->lockee_count; i++) {
        for (j = 0; j < other->lockee_count; j++) {
            if (!strcmp(one->lockee[i].basename, other->lockee[j].basename))
                return _gf_true;
        }
    }
    return _gf_false;
}

static gf_boolean_t
__afr_folder_admits(afr_folder_lock_t *folder, afr_local_t *local)
{
    afr_local_t *user = NULL;

    if (folder->state != AFR_FOLDER_HELD || folder->must_go ||
        folder->event_generation != local->event_generation)
        return _gf_false;

    list_for_each_entry(user, &folder->users, transaction.folder_user)
    {
        if (afr_share_a_name(&user->internal_lock, &local->internal_lock))
            return _gf_false;
    }
    return _gf_true;
}

/* -- taking */

static void
afr_folder_answered(call_frame_t *owner, xlator_t *this)
{
    afr_private_t *priv = this->private;
    afr_keeper_t *keeper = owner->local;
    afr_folder_lock_t *folder = keeper->folder;
    call_frame_t *frame = keeper->waiter;
    inode_t *inode = inode_ref(keeper->loc.inode);
    gf_boolean_t is_ours = keeper->promises == priv->child_count;
    gf_boolean_t watched = _gf_false;

    LOCK(&inode->lock);
    folder->state = AFR_FOLDER_HELD;
    if (is_ours) {
        keeper->waiter = NULL;
        watched = !folder->has_timer && __afr_folder_watch(this, folder, inode);
    } else {
        __afr_folder_remove_user(frame->local);
        folder->shared_until = afr_now() + SHARED;
        folder->must_go = _gf_true;
    }
    afr_folder_leave(folder, inode);

    if (!watched)
        inode_unref(inode);
    if (is_ours)
        afr_folder_use(frame, this);
}

static int
afr_folder_lock_cbk(call_frame_t *owner, void *cookie, xlator_t *this,
                    int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    afr_keeper_t *keeper = owner->local;

    if (op_ret == 0) {
        __sync_or_and_fetch(&keeper->locked, 1ULL << (long)cookie);
        if (xdata && dict_get_sizen(xdata, GF_KEEPS_LOCK))
            __sync_add_and_fetch(&keeper->promises, 1);
    }
    if (!__atomic_sub_fetch(&keeper->pending, 1, __ATOMIC_ACQ_REL))
        afr_folder_answered(owner, this);
    return 0;
}

static void
afr_folder_take(call_frame_t *frame, xlator_t *this, afr_folder_lock_t *folder,
                inode_t *inode)
{
    afr_private_t *priv = this->private;
    afr_keeper_t *keeper = GF_CALLOC(1, sizeof(*keeper), gf_afr_mt_char);
    call_frame_t *owner = keeper ? copy_frame(frame) : NULL;
    dict_t *xdata = dict_new();

    if (owner && xdata && !dict_set_int8(xdata, GF_KEEPS_LOCK, 1)) {
        keeper->folder = folder;
        keeper->waiter = frame;
        keeper->loc.inode = inode_ref(inode);
        gf_uuid_copy(keeper->loc.gfid, inode->gfid);
        afr_set_lk_owner(owner, this, keeper);
        owner->local = keeper;
        folder->owner = owner;
        afr_folder_wind(owner, (1ULL << priv->child_count) - 1, ENTRYLK_LOCK_NB,
                        afr_folder_lock_cbk, xdata);
    } else {
        if (owner)
            STACK_DESTROY(owner->root);
        GF_FREE(keeper);
        LOCK(&inode->lock);
        __afr_folder_remove_user(frame->local);
        folder->state = AFR_FOLDER_FREE;
        UNLOCK(&inode->lock);
        afr_lock(frame, this);
    }
    if (xdata)
        dict_unref(xdata);
}

/* Only for mounts: other programs free their graph, which a timer may outlive. */
static gf_boolean_t
afr_folder_suffices(call_frame_t *frame, xlator_t *this)
{
    afr_private_t *priv = this->private;
    afr_local_t *local = frame->local;
    afr_lockee_t *lockees = local->internal_lock.lockee;
    int i = 0;

    for (i = 0; i < local->internal_lock.lockee_count; i++) {
        if (!lockees[i].basename || lockees[i].loc.inode != lockees->loc.inode)
            return _gf_false;
    }
    return priv->eager_lock && this->ctx->cmd_args.mount_point && !local->fd &&
           !priv->thin_arbiter_count && priv->child_count < 64 &&
           AFR_COUNT(local->child_up, priv->child_count) == priv->child_count;
}

/* Returns whether it has taken the entry transaction over. Otherwise the
 * transaction takes its own locks, and those that are in its way are going. */
gf_boolean_t
afr_folder_lock(call_frame_t *frame, xlator_t *this)
{
    afr_local_t *local = frame->local;
    afr_internal_lock_t *wanted = &local->internal_lock;
    gf_boolean_t suffices = afr_folder_suffices(frame, this);
    gf_boolean_t takes = _gf_false;
    afr_folder_lock_t *folder = NULL;
    inode_t *inode = NULL;
    uint64_t now = afr_now();
    int i = 0;

    for (i = 0; i < (suffices ? 1 : wanted->lockee_count); i++) {
        inode = wanted->lockee[i].loc.inode;
        if (!inode || !(folder = afr_folder_enter(this, inode)))
            continue;

        takes = suffices && folder->state == AFR_FOLDER_FREE &&
                now < folder->used + IDLE && now >= folder->shared_until;
        if (takes) {
            folder->state = AFR_FOLDER_TAKING;
            folder->event_generation = local->event_generation;
            folder->must_go = _gf_false;
        }
        if (takes || (suffices && __afr_folder_admits(folder, local))) {
            local->transaction.folder = folder;
            local->transaction.folder_since = now;
            __afr_names_add_user(folder->names, local);
            list_add(&local->transaction.folder_user, &folder->users);
        } else {
            folder->must_go = _gf_true;
        }
        folder->used = suffices ? now : 0;
        afr_folder_leave(folder, inode);
    }

    if (takes)
        afr_folder_take(frame, this, folder, inode);
    else if (local->transaction.folder)
        afr_folder_use(frame, this);
    else
        return _gf_false;
    return _gf_true;
}
