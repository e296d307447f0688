/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The kept lock of a folder is the entry lock of all its names.
 *
 * A change takes it if this client has just changed or listed the folder, or has
 * made it lately. After contention, the folder counts as shared for a while. */

#include "afr-kept-lock.h"

#define SHARED (10 * (uint64_t)GF_SEC_IN_NS)
/* rsync makes its folders long before it fills them. */
#define NEW (60 * (uint64_t)GF_SEC_IN_NS)
/* The lock and the names cost as much as three lookups. */
#define MANY_SEARCHES 4

static gf_boolean_t
afr_is_within(uint64_t time, uint64_t age)
{
    return time && afr_now() < time + age;
}

static void
afr_folder_wind(afr_kept_t *kept, uint64_t children, entrylk_cmd cmd,
                fop_entrylk_cbk_t cbk, dict_t *xdata)
{
    xlator_t *this = kept->owner->this;
    afr_private_t *priv = this->private;
    call_frame_t *owner = kept->owner;
    long i = 0;

    for (i = 0; children; i++, children >>= 1) {
        if (children & 1)
            STACK_WIND_COOKIE(owner, cbk, (void *)i, priv->children[i],
                              priv->children[i]->fops->entrylk, this->name,
                              &kept->loc, NULL, cmd, ENTRYLK_WRLCK, xdata);
    }
}

static int
afr_folder_unlock_cbk(call_frame_t *owner, void *cookie, xlator_t *this,
                      int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    afr_kept_release_answered(owner->local);
    return 0;
}

void
afr_folder_release(afr_kept_t *kept)
{
    afr_folder_wind(kept, kept->locked, ENTRYLK_UNLOCK, afr_folder_unlock_cbk,
                    NULL);
}

static int
afr_folder_lock_cbk(call_frame_t *owner, void *child, xlator_t *this,
                    int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    afr_private_t *priv = this->private;
    afr_kept_t *kept = owner->local;
    call_frame_t *user = NULL;
    struct afr_names *names = NULL;
    inode_t *folder = NULL;
    int8_t promise = 0;

    if (op_ret < 0 || !xdata || dict_get_int8(xdata, GF_KEEPS_LOCK, &promise))
        promise = 0;

    pthread_mutex_lock(&afr_kept_mutex);
    if (op_ret == 0)
        kept->locked |= 1ULL << (long)child;
    kept->promise = min(kept->promise, promise);
    if (--kept->pending) {
        pthread_mutex_unlock(&afr_kept_mutex);
        return 0;
    }

    kept->state = AFR_HELD;
    if (kept->promise == GF_LOCKS_NEW_ENTRIES)
        priv->kept.new_entries_in = kept->event_generation;
    if (kept->promise) {
        priv->kept.answered = max(priv->kept.answered, kept->asked);
        user = kept->taker;
        kept->taker = NULL;
        if (user)
            __afr_kept_add_user(kept, user->local);
        if (!user || ((afr_local_t *)user->local)->transaction.new_entry)
            names = kept->names = __afr_names_new(kept, priv->child_count);
    } else {
        /* The taker goes on by itself after the release. */
        kept->ctx->kept.contended = afr_now();
        kept->must_go = _gf_true;
    }
    folder = inode_ref(kept->loc.inode);
    afr_kept_leave(kept);

    if (names)
        afr_names_ask(this, names, folder);
    inode_unref(folder);
    if (user)
        afr_kept_use(user);
    return 0;
}

/* The transaction `taker` goes on after the answers. It may be NULL. */
void
afr_folder_take(afr_kept_t *kept, call_frame_t *taker)
{
    xlator_t *this = kept->owner->this;
    afr_private_t *priv = this->private;
    dict_t *xdata = dict_new();

    if (!xdata || dict_set_int8(xdata, GF_KEEPS_LOCK, 1))
        gf_msg_debug(this->name, ENOMEM, "the lock will not be kept");
    kept->taker = taker;
    kept->asked = afr_now();
    kept->promise = GF_LOCKS_NEW_ENTRIES;
    kept->pending = priv->child_count;
    afr_set_lk_owner(kept->owner, this, kept);
    afr_folder_wind(kept, AFR_ALL_CHILDREN(priv), ENTRYLK_LOCK_NB,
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
            if (!strcmp(one->lockee[i].basename, other->lockee[j].basename))
                return _gf_true;
        }
    }
    return _gf_false;
}

static gf_boolean_t
__afr_folder_admits(afr_kept_t *kept, afr_local_t *local)
{
    afr_private_t *priv = kept->owner->this->private;
    afr_local_t *user = NULL;

    /* Without optimistic-change-log, a mark is cleared after the answer. */
    list_for_each_entry(user, &kept->users, transaction.kept_user)
    {
        if (!(user->transaction.is_answered && priv->optimistic_change_log) &&
            afr_share_a_name(&user->internal_lock, &local->internal_lock))
            return _gf_false;
    }
    return __afr_kept_holds(kept);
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
    return !local->fd && afr_may_keep(frame);
}

static gf_boolean_t
__afr_folder_is_busy(afr_inode_ctx_t *ctx)
{
    return !afr_is_within(ctx->kept.contended, SHARED) &&
           (afr_is_within(ctx->kept.used, AFR_FOLDER_IDLE) ||
            afr_is_within(ctx->kept.created, NEW));
}

/* For the lookup of an unknown name. Returns a lock to take beside it, if this
 * client has made the folder. Mere readers keep nobody out. */
afr_kept_t *
__afr_folder_searched(call_frame_t *frame, afr_inode_ctx_t *ctx, inode_t *folder)
{
    if (!afr_is_within(ctx->kept.created, NEW) || ctx->kept.contended)
        return NULL;
    if (!afr_is_within(ctx->kept.used, AFR_FOLDER_IDLE))
        ctx->kept.searches = 0;
    ctx->kept.used = afr_now();
    if (++ctx->kept.searches < MANY_SEARCHES || !afr_may_keep(frame))
        return NULL;
    return __afr_kept_new(frame, ctx, folder);
}

gf_boolean_t
afr_folder_lock(call_frame_t *frame)
{
    afr_local_t *local = frame->local;
    afr_internal_lock_t *wanted = &local->internal_lock;
    gf_boolean_t suffices = afr_folder_suffices(frame);
    afr_inode_ctx_t *ctx = NULL;
    afr_kept_t *taken = NULL;
    afr_kept_t *kept = NULL;
    inode_t *inode = NULL;
    int i = 0;

    for (i = 0; i < (suffices ? 1 : wanted->lockee_count); i++) {
        inode = wanted->lockee[i].loc.inode;
        if (!(ctx = afr_kept_enter(frame->this, inode)))
            continue;

        kept = ctx->kept.lock;
        if (kept && suffices && __afr_folder_admits(kept, local)) {
            __afr_names_add_user(kept->names, local);
            __afr_kept_add_user(kept, local);
        } else if (kept) {
            kept->must_go = _gf_true;
        } else if (suffices && __afr_folder_is_busy(ctx)) {
            taken = __afr_kept_new(frame, ctx, inode);
        }
        ctx->kept.used = afr_now();
        if (!suffices)
            ctx->kept.used = ctx->kept.created = 0;
        afr_kept_leave(kept);
    }

    if (taken)
        afr_folder_take(taken, frame);
    else if (local->transaction.kept)
        afr_kept_use(frame);
    else
        return _gf_false;
    return _gf_true;
}
