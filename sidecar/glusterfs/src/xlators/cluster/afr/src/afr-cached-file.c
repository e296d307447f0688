/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The cached lock of a new file stands for three: AFR's on the contents and on
 * the attributes, and DHT's against a move. The file has the dirty mark
 * meanwhile. It outlasts a close, because programs set times and modes after
 * that. */

#include "afr-cached-lock.h"

void
__afr_file_created(afr_cached_lock_t *cached, afr_local_t *local)
{
    /* As afr_write_subvol_set() would: all copies are good. */
    cached->ctx->write_subvol = cached->ctx->read_subvol;
    cached->attr = local->cont.dir_fop.buf;
    cached->has_attr = _gf_true;
}

static int
afr_file_unlock_cbk(call_frame_t *owner, void *cookie, xlator_t *this,
                    int32_t op_ret, int32_t op_errno, dict_t *xattr,
                    dict_t *xdata)
{
    afr_cached_release_answered(owner->local);
    return 0;
}

static void
afr_file_unlock(afr_cached_lock_t *cached, int child, int8_t locks)
{
    xlator_t *this = cached->owner->this;
    afr_private_t *priv = this->private;
    call_frame_t *owner = cached->owner;
    dict_t *mark = gf_dirty_mark(cached->failed >> child & 1 ? 0 : -1);
    dict_t *xdata = dict_new();

    if (mark && xdata && !dict_set_str(xdata, GF_UNLOCK_LAST, this->name) &&
        !dict_set_int8(xdata, GF_CACHES_LOCK, locks))
        STACK_WIND(owner, afr_file_unlock_cbk, priv->children[child],
                   priv->children[child]->fops->fxattrop, cached->fd,
                   GF_XATTROP_ADD_ARRAY, mark, xdata);
    else
        afr_cached_release_answered(cached);
    if (mark)
        dict_unref(mark);
    if (xdata)
        dict_unref(xdata);
}

static void
afr_file_release(afr_cached_lock_t *cached)
{
    int i = 0;

    cached->ctx->write_subvol = 0;
    for (i = 0; cached->locked >> i; i++) {
        if (cached->locked >> i & 1)
            afr_file_unlock(
                cached, i,
                cached->is_lent ? GF_LOCKS_OF_AFR : GF_LOCKS_OF_FILE);
    }
}

const afr_cached_kind_t afr_cached_file = {
    .send = afr_contents_send,
    .release = afr_file_release,
};

/* -- transactions */

static void
afr_file_answer(call_frame_t *frame, int error)
{
    afr_local_t *local = frame->local;

    local->op_ret = local->op == GF_FOP_WRITE ? local->transaction.len : 0;
    if (error)
        local->op_ret = -1;
    local->op_errno = error;
    local->transaction.unwind(frame, frame->this);
    AFR_STACK_DESTROY(frame);
}

static int32_t
afr_file_restart(call_frame_t *frame, xlator_t *this, int32_t op, dict_t *xdata)
{
    afr_transaction_start(frame->local, this);
    return 0;
}

static void
afr_file_wait(afr_cached_lock_t *cached, call_frame_t *frame)
{
    if (!afr_cached_wait(cached,
                         fop_ipc_stub(frame, afr_file_restart, 0, NULL)))
        afr_file_answer(frame, ENOMEM);
}

/* Changes that overlap could reach the copies in different orders. */
static gf_boolean_t
__afr_file_admits(afr_cached_lock_t *cached, afr_local_t *local)
{
    afr_local_t *user = NULL;

    list_for_each_entry(user, &cached->users, transaction.cached_user)
    {
        if (!user->transaction.is_answered && afr_locals_overlap(user, local))
            return _gf_false;
    }
    return __afr_cached_holds(cached) &&
           afr_may_cache(local->transaction.frame);
}

gf_boolean_t
afr_file_lock(call_frame_t *frame)
{
    afr_local_t *local = frame->local;
    afr_inode_ctx_t *ctx = afr_cached_enter(frame->this, local->inode);
    afr_cached_lock_t *cached = ctx ? ctx->cached.lock : NULL;

    if (!cached || cached->kind != &afr_cached_file) {
        if (ctx)
            afr_cached_leave(NULL);
        return _gf_false;
    }

    if (__afr_attr_defer(cached, frame) ||
        __afr_contents_defer(cached, frame)) {
        afr_cached_leave(NULL);
        afr_file_answer(frame, 0);
    } else if (cached->deferred ? cached->deferred->root ==
                                      local->transaction.main_frame->root
                                : __afr_file_admits(cached, local)) {
        __afr_attr_changes(cached, local);
        __afr_cached_add_user(cached, local);
        afr_cached_leave(NULL);
        afr_cached_use(frame);
    } else {
        cached->must_go |= !cached->deferred;
        afr_file_wait(cached, frame);
    }
    return _gf_true;
}

static gf_boolean_t
afr_file_delays(call_frame_t *frame, inode_t *inode, gf_boolean_t is_removed)
{
    afr_inode_ctx_t *ctx = NULL;
    afr_cached_lock_t *cached = NULL;

    if (!inode || !IA_ISREG(inode->ia_type) ||
        !(ctx = afr_cached_enter(frame->this, inode)))
        return _gf_false;

    if ((cached = ctx->cached.lock)) {
        cached->has_new_names = _gf_true;
        cached
            ->must_go |= is_removed; /* or its descriptor would keep the room */
    }
    if (cached && cached->deferred) {
        afr_file_wait(cached, frame);
        return _gf_true;
    }
    afr_cached_leave(cached);
    return _gf_false;
}

/* Returns whether this change of names waits for its files' attributes. */
gf_boolean_t
afr_file_delays_names(call_frame_t *frame)
{
    afr_local_t *local = frame->local;

    return afr_file_delays(frame, local->loc.inode,
                           local->op == GF_FOP_UNLINK) ||
           (local->op == GF_FOP_RENAME &&
            afr_file_delays(frame, local->newloc.inode, _gf_true));
}

/* -- the lock against a move
 *
 * DHT borrows it without a request. DHT may then wait for other locks, so AFR's
 * two go without it if they must. */

static int
afr_file_returned_cbk(call_frame_t *frame, void *cookie, xlator_t *this,
                      int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    STACK_DESTROY(frame->root);
    return 0;
}

static void
afr_file_lent(call_frame_t *frame)
{
    dict_t *xdata = dict_new();

    if (xdata && dict_set_int8(xdata, GF_LOCK_NEW, 1))
        gf_msg_debug(frame->this->name, ENOMEM, "DHT will look for the file");
    STACK_UNWIND_STRICT(inodelk, frame, 0, 0, xdata);
    if (xdata)
        dict_unref(xdata);
}

/* Returns whether it has answered the inodelk. */
gf_boolean_t
afr_file_lends_lock(call_frame_t *frame, const char *domain, loc_t *loc,
                    struct gf_flock *flock)
{
    xlator_t *this = frame->this;
    afr_inode_ctx_t *ctx = NULL;
    afr_cached_lock_t *cached = NULL;
    call_frame_t *owner = NULL;
    gf_boolean_t is_done = _gf_false;
    uint64_t asker = 0;

    if (frame->root->lk_owner.len == sizeof(asker))
        memcpy(&asker, frame->root->lk_owner.data, sizeof(asker));
    if (!asker || strcmp(domain, GF_MOVE_DOMAIN) ||
        !(ctx = afr_cached_enter(this, loc->inode)))
        return _gf_false;

    cached = ctx->cached.lock;
    if (flock->l_type != F_UNLCK) {
        is_done = __afr_cached_holds(cached) && cached->fd &&
                  !ctx->cached.borrower;
        if (is_done)
            ctx->cached.borrower = asker;
    } else if ((is_done = ctx->cached.borrower == asker)) {
        ctx->cached.borrower = 0;
        if (!cached || cached->state == AFR_RELEASING)
            owner = copy_frame(frame);
    }
    afr_cached_leave(NULL);

    if (owner) {
        gf_set_cached_owner(&owner->root->lk_owner, loc->inode->gfid);
        STACK_WIND(owner, afr_file_returned_cbk, this, this->fops->inodelk,
                   domain, loc, F_SETLK, flock, NULL);
    }
    if (is_done)
        afr_file_lent(frame);
    return is_done;
}
