/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The cached lock of a folder is the entry lock of all its names.
 *
 * A change takes it if this client has just changed or listed the folder, or
 * has made it lately. After contention, the folder counts as shared for a
 * while. */

#include "afr-cached-lock.h"

#define SHARED (10 * (uint64_t)GF_SEC_IN_NS)
/* rsync makes its folders long before it fills them. */
#define NEW (60 * (uint64_t)GF_SEC_IN_NS)
/* The lock and the names cost as much as three lookups. */
#define MANY_SEARCHES 4
/* A brick takes the lock from a client that it has not heard from for seconds,
 * and cannot tell it so. Hence all must have answered in this time. */
#define RECENTLY (4 * (uint64_t)GF_SEC_IN_NS / 10)

static gf_boolean_t
afr_is_within(uint64_t time, uint64_t age)
{
    return time && gf_now_ns() < time + age;
}

static void
afr_folder_wind(afr_cached_lock_t *cached, uint64_t children, entrylk_cmd cmd,
                fop_entrylk_cbk_t cbk, dict_t *xdata)
{
    xlator_t *this = cached->owner->this;
    afr_private_t *priv = this->private;
    call_frame_t *owner = cached->owner;
    long i = 0;

    for (i = 0; children; i++, children >>= 1) {
        if (children & 1)
            STACK_WIND_COOKIE(owner, cbk, (void *)i, priv->children[i],
                              priv->children[i]->fops->entrylk, this->name,
                              &cached->loc, NULL, cmd, ENTRYLK_WRLCK, xdata);
    }
}

static int
afr_folder_unlock_cbk(call_frame_t *owner, void *cookie, xlator_t *this,
                      int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    afr_cached_release_answered(owner->local);
    return 0;
}

static void
afr_folder_release(afr_cached_lock_t *cached)
{
    afr_folder_wind(cached, cached->locked, ENTRYLK_UNLOCK,
                    afr_folder_unlock_cbk, NULL);
}

static void
afr_folder_released(afr_cached_lock_t *cached)
{
    pthread_mutex_lock(&afr_cached_mutex);
    __afr_names_unref(cached->names);
    pthread_mutex_unlock(&afr_cached_mutex);

    if (cached->taker) {
        afr_folder_unreserve(cached->taker->local, cached->taker->this);
        afr_lock(cached->taker, cached->taker->this);
    }
}

const afr_cached_kind_t afr_cached_folder = {
    .release = afr_folder_release,
    .released = afr_folder_released,
};

static int
afr_folder_lock_cbk(call_frame_t *owner, void *child, xlator_t *this,
                    int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    afr_private_t *priv = this->private;
    afr_cached_lock_t *cached = owner->local;
    call_frame_t *user = NULL;
    struct afr_names *names = NULL;
    inode_t *folder = NULL;
    int8_t promise = 0;

    if (op_ret < 0 || !xdata || dict_get_int8(xdata, GF_CACHES_LOCK, &promise))
        promise = 0;

    pthread_mutex_lock(&afr_cached_mutex);
    if (op_ret == 0)
        cached->locked |= 1ULL << (long)child;
    cached->promise = min(cached->promise, promise);
    if (--cached->pending) {
        pthread_mutex_unlock(&afr_cached_mutex);
        return 0;
    }

    cached->state = AFR_HELD;
    if (cached->promise == GF_LOCKS_NEW_ENTRIES)
        priv->cached.new_entries_in = cached->event_generation;
    if (cached->promise) {
        priv->cached.answered = max(priv->cached.answered, cached->asked);
        user = cached->taker;
        cached->taker = NULL;
        if (user)
            __afr_cached_add_user(cached, user->local);
        if (!user || ((afr_local_t *)user->local)->transaction.new_entry)
            names = cached->names = __afr_names_new(cached, priv->child_count);
    } else {
        /* The taker goes on by itself after the release. */
        cached->ctx->cached.contended = gf_now_ns();
        cached->must_go = _gf_true;
    }
    folder = inode_ref(cached->loc.inode);
    afr_cached_leave(cached);

    if (names)
        afr_names_ask(this, names, folder);
    inode_unref(folder);
    if (user)
        afr_cached_use(user);
    return 0;
}

/* The transaction `taker` goes on after the answers. It may be NULL. */
static void
afr_folder_take(afr_cached_lock_t *cached, call_frame_t *taker)
{
    xlator_t *this = cached->owner->this;
    afr_private_t *priv = this->private;
    dict_t *xdata = dict_new();

    if (!xdata || dict_set_int8(xdata, GF_CACHES_LOCK, 1))
        gf_msg_debug(this->name, ENOMEM, "the lock will not be cached");
    cached->taker = taker;
    cached->asked = gf_now_ns();
    cached->promise = GF_LOCKS_NEW_ENTRIES;
    cached->pending = priv->child_count;
    afr_set_lk_owner(cached->owner, this, cached);
    afr_folder_wind(cached, AFR_ALL_CHILDREN(priv), ENTRYLK_LOCK_NB,
                    afr_folder_lock_cbk, xdata);
    if (xdata)
        dict_unref(xdata);
}

static gf_boolean_t
afr_share_a_name(afr_internal_lock_t *one, afr_internal_lock_t *other)
{
    int i = 0;
    int j = 0;

    for (i = 0; i < one->lockee_count; i++) {
        for (j = 0; j < other->lockee_count; j++) {
            if (one->lockee[i].basename && other->lockee[j].basename &&
                !strcmp(one->lockee[i].basename, other->lockee[j].basename))
                return _gf_true;
        }
    }
    return _gf_false;
}

/* Whether the `wanted` names are free, or all names if that is NULL. The next
 * request can arrive before a transaction that has answered ends. */
static gf_boolean_t
__afr_folder_admits(afr_cached_lock_t *cached, afr_internal_lock_t *wanted)
{
    afr_private_t *priv = cached->owner->this->private;
    afr_local_t *user = NULL;

    /* Without optimistic-change-log, a mark is cleared after the answer. */
    list_for_each_entry(user, &cached->users, transaction.cached_user)
    {
        if (!(user->transaction.is_answered && priv->optimistic_change_log) &&
            (!wanted || afr_share_a_name(&user->internal_lock, wanted)))
            return _gf_false;
    }
    return __afr_cached_holds(cached);
}

static gf_boolean_t
afr_folder_suffices(call_frame_t *frame)
{
    afr_local_t *local = frame->local;
    afr_lockee_t *lockees = local->internal_lock.lockee;
    int i = 0;

    for (i = 0; i < local->internal_lock.lockee_count; i++) {
        if (!lockees[i].basename || lockees[i].loc.inode != lockees->loc.inode)
            return _gf_false;
    }
    return !local->fd && afr_may_cache(frame);
}

/* An rmdir needs the whole lock of its folder, and that of the name. Returns
 * whether it has the first: the cached one, which admits nobody else now. */
static gf_boolean_t
afr_folder_reserve(call_frame_t *frame)
{
    afr_local_t *local = frame->local;
    afr_inode_ctx_t *ctx = NULL;
    afr_cached_lock_t *cached = NULL;
    gf_boolean_t is_free = _gf_false;

    if (local->op != GF_FOP_RMDIR || !afr_may_cache(frame) ||
        !(ctx = afr_cached_enter(frame->this, local->loc.inode)))
        return _gf_false;

    cached = ctx->cached.lock;
    is_free = cached && __afr_folder_admits(cached, NULL);
    if (is_free) {
        cached->remover = local;
        cached->must_go = _gf_true;
    }
    afr_cached_leave(NULL);
    return is_free;
}

/* Call it when a transaction ends, and before it takes locks of its own. */
void
afr_folder_unreserve(afr_local_t *local, xlator_t *this)
{
    afr_inode_ctx_t *ctx = NULL;

    if (local->op != GF_FOP_RMDIR ||
        !(ctx = afr_cached_enter(this, local->loc.inode)))
        return;
    if (ctx->cached.lock && ctx->cached.lock->remover == local)
        ctx->cached.lock->remover = NULL;
    afr_cached_leave(ctx->cached.lock);
}

/* `is_subfolder_busy` if this client keeps the lock of one. */
static gf_boolean_t
__afr_folder_is_busy(afr_inode_ctx_t *ctx, gf_boolean_t is_subfolder_busy)
{
    return !afr_is_within(ctx->cached.contended, SHARED) &&
           (is_subfolder_busy ||
            afr_is_within(ctx->cached.used, AFR_FOLDER_IDLE) ||
            afr_is_within(ctx->cached.created, NEW));
}

/* For the lookup of an unknown name. Returns a lock to take beside it, if this
 * client has made the folder. Mere readers keep nobody out. */
static afr_cached_lock_t *
__afr_folder_searched(call_frame_t *frame, afr_inode_ctx_t *ctx,
                      inode_t *folder)
{
    if (!afr_is_within(ctx->cached.created, NEW) || ctx->cached.contended)
        return NULL;
    if (!afr_is_within(ctx->cached.used, AFR_FOLDER_IDLE))
        ctx->cached.searches = 0;
    ctx->cached.used = gf_now_ns();
    if (++ctx->cached.searches < MANY_SEARCHES || !afr_may_cache(frame))
        return NULL;
    return __afr_cached_new(frame, ctx, folder, &afr_cached_folder);
}

gf_boolean_t
afr_folder_lock(call_frame_t *frame)
{
    afr_local_t *local = frame->local;
    afr_internal_lock_t *wanted = &local->internal_lock;
    gf_boolean_t has_reserved = afr_folder_reserve(frame);
    gf_boolean_t suffices = has_reserved || afr_folder_suffices(frame);
    afr_inode_ctx_t *ctx = NULL;
    afr_cached_lock_t *taken = NULL;
    afr_cached_lock_t *cached = NULL;
    inode_t *inode = NULL;
    int i = 0;

    for (i = 0; i < (suffices ? 1 : wanted->lockee_count); i++) {
        inode = has_reserved ? local->transaction.parent_loc.inode
                             : wanted->lockee[i].loc.inode;
        if (!(ctx = afr_cached_enter(frame->this, inode)))
            continue;

        cached = ctx->cached.lock;
        if (cached && suffices && __afr_folder_admits(cached, wanted)) {
            __afr_names_add_user(cached->names, local);
            __afr_cached_add_user(cached, local);
        } else if (cached) {
            cached->must_go = _gf_true;
        } else if (suffices && __afr_folder_is_busy(ctx, has_reserved)) {
            taken = __afr_cached_new(frame, ctx, inode, &afr_cached_folder);
        }
        ctx->cached.used = gf_now_ns();
        if (!suffices)
            ctx->cached.used = ctx->cached.created = 0;
        afr_cached_leave(cached);
    }

    if (!taken && !local->transaction.cached) {
        afr_folder_unreserve(local, frame->this);
        return _gf_false;
    }
    if (taken)
        afr_folder_take(taken, frame);
    else
        afr_cached_use(frame);
    return _gf_true;
}

/* Whether no copy has the name that this lookup asks for. */
gf_boolean_t
afr_folder_lacks(call_frame_t *frame, xlator_t *this)
{
    afr_private_t *priv = this->private;
    afr_local_t *local = frame->local;
    afr_inode_ctx_t *ctx = afr_cached_enter(this, local->loc.parent);
    afr_cached_lock_t *cached = NULL;
    afr_cached_lock_t *taken = NULL;
    struct afr_names *fresh = NULL;
    gf_boolean_t lacks = _gf_false;

    if (!ctx)
        return _gf_false;

    cached = __afr_cached_holds(ctx->cached.lock) ? ctx->cached.lock : NULL;
    if (cached && cached->names) {
        /* A brick has another error for a name that is too long. */
        lacks = gf_now_ns() < priv->cached.answered + RECENTLY &&
                strlen(local->loc.name) <= NAME_MAX &&
                !__afr_names_may_have(cached->names,
                                      gf_name_hash(local->loc.name));
    } else if (cached && gf_uuid_is_null(local->inode->gfid)) {
        fresh = cached->names = __afr_names_new(cached, priv->child_count);
    } else if (!ctx->cached.lock && gf_uuid_is_null(local->inode->gfid)) {
        taken = __afr_folder_searched(frame, ctx, local->loc.parent);
    }
    afr_cached_leave(NULL);

    if (taken)
        afr_folder_take(taken, NULL);
    if (fresh)
        afr_names_ask(this, fresh, local->loc.parent);
    return lacks;
}
