/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Where a transaction meets the cached locks: it uses that of its file or
 * folder, and gets one for what it creates. */

#include "afr-cached-lock.h"

/* -- new files and folders */

/* Without optimistic-change-log, a close syncs the file and clears its mark. */
static gf_boolean_t
afr_keeps_new_entry(call_frame_t *frame)
{
    afr_private_t *priv = frame->this->private;
    afr_local_t *local = frame->local;

    return afr_may_cache(frame) && frame->root->pid >= 0 &&
           priv->cached.new_entries_in == local->event_generation &&
           (local->op == GF_FOP_MKDIR ||
            (local->op == GF_FOP_CREATE && priv->optimistic_change_log &&
             local->pre_op_compat && (local->cont.create.flags & O_EXCL) &&
             (local->cont.create.flags & O_ACCMODE) != O_RDONLY));
}

/* Asks the bricks to lock what the transaction creates. */
static void
afr_keep_new_entry(call_frame_t *frame)
{
    xlator_t *this = frame->this;
    afr_local_t *local = frame->local;
    const afr_cached_kind_t *kind = local->op == GF_FOP_CREATE
                                        ? &afr_cached_file
                                        : &afr_cached_folder;
    afr_inode_ctx_t *ctx = NULL;
    afr_cached_lock_t *cached = NULL;
    uuid_t gfid;

    if (dict_get_gfuuid(local->xdata_req, "gfid-req", &gfid) ||
        inode_is_linked(local->inode) ||
        !(ctx = afr_cached_enter(this, local->inode)))
        return;

    if (!ctx->cached.lock &&
        (cached = __afr_cached_new(frame, ctx, local->inode, kind))) {
        gf_uuid_copy(cached->loc.gfid, gfid);
        gf_uuid_copy(cached->loc.pargfid, local->parent->gfid);
        gf_set_cached_owner(&cached->owner->root->lk_owner, gfid);
        if (local->op == GF_FOP_CREATE)
            cached->fd = fd_ref(local->cont.create.fd);
        cached->must_go = dict_set_str(local->xdata_req, GF_LOCK_NEW,
                                       this->name);
        local->transaction.new_entry = cached;
    }
    afr_cached_leave(cached);
}

static void
afr_new_entry_answered(afr_local_t *local, afr_private_t *priv)
{
    afr_cached_lock_t *cached = local->transaction.new_entry;
    afr_cached_lock_t *folder = local->transaction.cached;
    int8_t promise = 0;
    int i = 0;

    local->transaction.new_entry = NULL;
    for (i = 0; i < priv->child_count; i++) {
        if (!local->replies[i].valid || !local->replies[i].xdata ||
            dict_get_int8(local->replies[i].xdata, GF_LOCK_NEW, &promise))
            continue;
        cached->locked |= 1ULL << i;
        if (promise < GF_LINKS_WAIT)
            folder = NULL;
    }

    pthread_mutex_lock(&afr_cached_mutex);
    cached->state = AFR_HELD;
    cached->folder_since = folder ? folder->since : 0;
    cached->must_go |= local->op_ret < 0 ||
                       cached->locked != AFR_ALL_CHILDREN(priv);
    cached->ctx->cached.used = cached->ctx->cached.created = gf_now_ns();
    if (cached->fd)
        __afr_file_created(cached, local);
    else
        cached->names = __afr_names_new(cached, 0);
    afr_cached_leave(cached);
}

/* -- the steps of a transaction */

/* Returns whether it has taken the transaction over. Otherwise the transaction
 * takes its own locks, and those that are in its way are going. */
gf_boolean_t
afr_cached_lock(call_frame_t *frame)
{
    afr_local_t *local = frame->local;

    local->transaction.began = gf_now_ns();
    afr_set_lk_owner(frame, frame->this, frame->root);
    if (local->transaction.type == AFR_DATA_TRANSACTION ||
        local->transaction.type == AFR_METADATA_TRANSACTION)
        return afr_file_lock(frame);

    if (afr_file_delays_names(frame))
        return _gf_true;
    if (afr_keeps_new_entry(frame))
        afr_keep_new_entry(frame);
    return afr_folder_lock(frame);
}

/* Call it before a transaction's answer, which the next request may follow. */
void
afr_cached_answered(afr_local_t *local, xlator_t *this)
{
    afr_private_t *priv = this->private;
    afr_cached_lock_t *cached = local->transaction.cached;

    if (local->transaction.is_answered ||
        (!cached && !local->transaction.new_entry))
        return;

    pthread_mutex_lock(&afr_cached_mutex);
    local->transaction.is_answered = _gf_true;
    if (local->op_ret >= 0 && !AFR_TXN_MISSED_A_COPY(local, priv))
        priv->cached.answered = max(priv->cached.answered,
                                    local->transaction.began);
    if (cached)
        cached->ctx->cached.used = gf_now_ns();
    if (cached && cached->fd)
        __afr_attr_changed(cached, local);
    pthread_mutex_unlock(&afr_cached_mutex);

    if (local->transaction.new_entry)
        afr_new_entry_answered(local, priv);
}

/* Call it when a transaction ends. */
void
afr_cached_unlock(afr_local_t *local, xlator_t *this)
{
    afr_private_t *priv = this->private;
    afr_cached_lock_t *cached = local->transaction.cached;
    int i = 0;

    if (!cached)
        return;
    afr_folder_unreserve(local, this);

    /* After a failure, only the marks say that the copies may differ. */
    pthread_mutex_lock(&afr_cached_mutex);
    for (i = 0; cached->fd && i < priv->child_count; i++) {
        if (local->transaction.failed_subvols[i])
            cached->failed |= local->op_ret < 0 ? cached->locked : 1ULL << i;
    }
    cached->must_go |= cached->failed != 0;
    pthread_mutex_unlock(&afr_cached_mutex);

    afr_cached_answered(local, this);

    pthread_mutex_lock(&afr_cached_mutex);
    list_del(&local->transaction.cached_user);
    local->transaction.cached = NULL;
    afr_cached_leave(cached);
}
