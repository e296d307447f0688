/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Under a file's cached lock, the answer to the last change has its attributes.
 *
 * So a stat needs no request. Until the file is closed, changes of its times,
 * owner and mode are answered at once, and sent as one. They arrive before the
 * lock goes, and before any other request about the file. */

#include "afr-cached-lock.h"

#define TIMES (GF_SET_ATTR_ATIME | GF_SET_ATTR_MTIME)
#define OWNER (GF_SET_ATTR_UID | GF_SET_ATTR_GID)
#define DEFERRABLE (TIMES | OWNER | GF_SET_ATTR_MODE)
/* features/utime has put the time in. */
#define NOW (GF_ATTR_ATIME_NOW | GF_ATTR_MTIME_NOW)

/* -- what is known */

static afr_local_t *
__afr_running_change(afr_cached_lock_t *cached)
{
    afr_local_t *user = NULL;

    list_for_each_entry(user, &cached->users, transaction.cached_user)
    {
        if (!user->transaction.is_answered)
            return user;
    }
    return NULL;
}

void
__afr_attr_changes(afr_cached_lock_t *cached, afr_local_t *local)
{
    afr_local_t *other = __afr_running_change(cached);

    if (!other)
        cached->has_attr = cached->is_attr_unsure = _gf_false;
    else if (other->op != GF_FOP_WRITE || local->op != GF_FOP_WRITE)
        cached->is_attr_unsure = _gf_true;
}

/* Writes that run together only advance the length and the times. */
void
__afr_attr_changed(afr_cached_lock_t *cached, afr_local_t *local)
{
    struct iatt *after = &local->cont.inode_wfop.postbuf;
    struct iatt before = cached->has_attr ? cached->attr : *after;

    if (local->op_ret < 0 || !after->ia_ctime) {
        cached->is_attr_unsure = _gf_true;
        return;
    }
    cached->attr = afr_has_changed_later(&before, after) ? before : *after;
    cached->attr.ia_size = max(before.ia_size, after->ia_size);
    cached->attr.ia_blocks = max(before.ia_blocks, after->ia_blocks);
    cached->has_attr = _gf_true;
}

static gf_boolean_t
__afr_attr_is_known(afr_cached_lock_t *cached)
{
    return __afr_cached_holds(cached) && cached->has_attr &&
           !cached->is_sending && !cached->is_attr_unsure &&
           !cached->has_new_names && !__afr_running_change(cached) &&
           gf_now_ns() < cached->ctx->cached.used + AFR_FILE_IDLE;
}

gf_boolean_t
afr_attr_known(xlator_t *this, inode_t *inode, dict_t *xdata, struct iatt *attr)
{
    afr_inode_ctx_t *ctx = NULL;
    gf_boolean_t is_known = _gf_false;

    if ((xdata && dict_get_sizen(xdata, GF_CONTENT_VERSION)) ||
        !(ctx = afr_cached_enter(this, inode)))
        return _gf_false;
    if ((is_known = __afr_attr_is_known(ctx->cached.lock)))
        *attr = ctx->cached.lock->attr;
    afr_cached_leave(NULL);
    return is_known;
}

/* Another client's rename needs only the folder's lock. */
static gf_boolean_t
__afr_has_kept_folder(afr_private_t *priv, afr_cached_lock_t *file)
{
    afr_cached_lock_t *folder = NULL;

    list_for_each_entry(folder, &priv->cached.locks, list)
    {
        if (folder->since == file->folder_since &&
            !gf_uuid_compare(folder->loc.gfid, file->loc.pargfid))
            return __afr_cached_holds(folder);
    }
    return _gf_false;
}

/* Returns whether the stat has GF_OWN_FILE, and thus its answer. */
gf_boolean_t
afr_attr_answers_owner(call_frame_t *frame, inode_t *inode, dict_t *xdata)
{
    afr_inode_ctx_t *ctx = NULL;
    afr_cached_lock_t *cached = NULL;
    fd_t **creator = NULL;
    struct iatt attr = {0};

    if (!xdata || dict_get_ptr(xdata, GF_OWN_FILE, (void **)&creator))
        return _gf_false;
    if ((ctx = afr_cached_enter(frame->this, inode))) {
        cached = ctx->cached.lock;
        if (__afr_attr_is_known(cached) && !cached->deferred &&
            __afr_has_kept_folder(frame->this->private, cached)) {
            *creator = fd_ref(cached->fd);
            attr = cached->attr;
        }
        afr_cached_leave(NULL);
    }
    STACK_UNWIND_STRICT(stat, frame, *creator ? 0 : -1, *creator ? 0 : EAGAIN,
                        &attr, NULL);
    return _gf_true;
}

/* A lookup may show another client's rename, or a link on a brick without
 * GF_LINKS_WAIT. They need no such lock. */
void
afr_attr_distrust(xlator_t *this, inode_t *inode)
{
    afr_inode_ctx_t *ctx = IA_ISREG(inode->ia_type)
                               ? afr_cached_enter(this, inode)
                               : NULL;

    if (ctx && ctx->cached.lock)
        ctx->cached.lock->is_attr_unsure = _gf_true;
    if (ctx)
        afr_cached_leave(NULL);
}

/* -- deferring */

static void
afr_attr_apply(struct iatt *attr, struct iatt *wanted, int32_t valid)
{
    if (valid & GF_SET_ATTR_MODE)
        attr->ia_prot = wanted->ia_prot;
    if (valid & GF_SET_ATTR_UID)
        attr->ia_uid = wanted->ia_uid;
    if (valid & GF_SET_ATTR_GID)
        attr->ia_gid = wanted->ia_gid;
    if (valid & GF_SET_ATTR_ATIME) {
        attr->ia_atime = wanted->ia_atime;
        attr->ia_atime_nsec = wanted->ia_atime_nsec;
    }
    if (valid & GF_SET_ATTR_MTIME) {
        attr->ia_mtime = wanted->ia_mtime;
        attr->ia_mtime_nsec = wanted->ia_mtime_nsec;
    }
}

/* Whether the change takes no access from anybody, and has no side effect. */
static gf_boolean_t
afr_attr_only_widens(struct iatt *before, struct iatt *after)
{
    mode_t old = st_mode_from_ia(before->ia_prot, IA_IFREG);
    mode_t new = st_mode_from_ia(after->ia_prot, IA_IFREG);
    gf_boolean_t is_private = !before->ia_uid && !(old & (S_IRWXG | S_IRWXO));

    return !(old & ~new) && !(new & (S_ISUID | S_ISGID | S_ISVTX)) &&
           (is_private || (before->ia_uid == after->ia_uid &&
                           before->ia_gid == after->ia_gid));
}

gf_boolean_t
__afr_attr_may_defer(afr_cached_lock_t *cached)
{
    afr_private_t *priv = cached->owner->this->private;

    return __afr_attr_is_known(cached) && !cached->was_awaited &&
           !priv->cached.waiting_listings &&
           !(cached->fd->flags & (O_SYNC | O_DSYNC));
}

/* Prepares the answer to a change that is deferred. Returns false, and changes
 * nothing, if its stamp is not the latest or memory is short. */
gf_boolean_t
__afr_attr_answer_deferred(afr_cached_lock_t *cached, call_frame_t *frame,
                           struct iatt *after)
{
    afr_local_t *local = frame->local;
    dict_t *xdata = NULL;

    after->ia_ctime = frame->root->ctime.tv_sec;
    after->ia_ctime_nsec = frame->root->ctime.tv_nsec;
    if (!afr_has_changed_later(after, &cached->attr) || !(xdata = dict_new()))
        return _gf_false;
    if (dict_set_static_ptr(xdata, GF_DEFERRED, cached->fd) ||
        !(cached->deferred = cached->deferred ?: copy_frame(frame))) {
        dict_unref(xdata);
        return _gf_false;
    }
    if (local->xdata_rsp)
        dict_unref(local->xdata_rsp);
    local->xdata_rsp = xdata;
    local->fd = local->fd ?: fd_ref(cached->fd);
    local->cont.inode_wfop.prebuf = cached->attr;
    local->cont.inode_wfop.postbuf = cached->attr = *after;
    return _gf_true;
}

/* Only for the file's creator, whose close will report an error. */
static gf_boolean_t
__afr_attr_may_wait(afr_cached_lock_t *cached, call_frame_t *frame,
                    int32_t valid)
{
    afr_local_t *local = frame->local;
    call_stack_t *caller = frame->root;

    return valid && !(valid & ~DEFERRABLE) && !local->xdata_req->count &&
           __afr_attr_may_defer(cached) && caller->pid == cached->fd->pid &&
           caller->uid == cached->owner->root->uid &&
           (!caller->uid ||
            (caller->uid == cached->attr.ia_uid && !(valid & OWNER)));
}

/* Returns whether the transaction is a setattr that now has its answer. */
gf_boolean_t
__afr_attr_defer(afr_cached_lock_t *cached, call_frame_t *frame)
{
    afr_local_t *local = frame->local;
    int32_t valid = local->cont.setattr.valid & ~NOW;
    struct iatt after = cached->attr;
    gf_boolean_t is_only_ctime = _gf_false;

    /* rsync sets the file's present mode. The write sets the ctime anyway. */
    if (local->op == GF_FOP_WRITE && cached->valid && cached->is_only_ctime &&
        !cached->is_sending && !cached->contents.buffer) {
        STACK_DESTROY(cached->deferred->root);
        cached->deferred = NULL;
        cached->valid = 0;
    }
    if (local->op != GF_FOP_SETATTR ||
        !__afr_attr_may_wait(cached, frame, valid))
        return _gf_false;

    afr_attr_apply(&after, &local->cont.setattr.in_buf, valid);
    is_only_ctime = !cached->valid && valid == GF_SET_ATTR_MODE &&
                    afr_attr_only_widens(&after, &cached->attr);
    if (!afr_attr_only_widens(&cached->attr, &after) ||
        !__afr_attr_answer_deferred(cached, frame, &after))
        return _gf_false;

    /* write-behind's frames are root's. */
    cached->deferred->root->uid = frame->root->uid;
    cached->deferred->root->gid = frame->root->gid;
    cached->is_only_ctime = is_only_ctime;
    cached->valid |= valid;
    return _gf_true;
}

static int
afr_attr_sent(call_frame_t *frame, void *cookie, xlator_t *this, int32_t op_ret,
              int32_t op_errno, struct iatt *before, struct iatt *after,
              dict_t *xdata)
{
    struct list_head waiters = {&waiters, &waiters};
    afr_cached_lock_t *cached = cookie;

    pthread_mutex_lock(&afr_cached_mutex);
    if (op_ret < 0) {
        /* DHT would take other errors for a move, and repeat the flush. */
        cached->ctx->cached.error = op_errno == ENOTCONN ? ENOTCONN : EIO;
        cached->must_go = _gf_true;
    }
    cached->deferred = NULL;
    cached->is_sending = _gf_false;
    cached->valid = 0;
    list_splice_init(&cached->waiters, &waiters);
    afr_cached_leave(cached);

    afr_resume_all(&waiters);
    STACK_DESTROY(frame->root);
    return 0;
}

/* Sends the deferred parts of `attr`, if any, and resumes those who wait. */
void
afr_attr_send(afr_cached_lock_t *cached, struct iatt *attr, dict_t *xdata)
{
    call_frame_t *frame = cached->deferred;
    xlator_t *this = frame->this;

    frame->root->ctime = (struct timespec){attr->ia_ctime, attr->ia_ctime_nsec};
    frame->root->flags = MDATA_CTIME;
    if (cached->valid)
        STACK_WIND_COOKIE(frame, afr_attr_sent, cached, this,
                          this->fops->fsetattr, cached->fd, attr, cached->valid,
                          xdata);
    else
        afr_attr_sent(frame, cached, this, 0, 0, NULL, NULL, NULL);
}

/* -- requests that wait for them */

/* Returns with the mutex held, unless it returns NULL. */
afr_cached_lock_t *
afr_attr_deferred(xlator_t *this, inode_t *inode)
{
    afr_inode_ctx_t *ctx = NULL;

    if (!inode || !IA_ISREG(inode->ia_type) ||
        !(ctx = afr_cached_enter(this, inode)))
        return NULL;
    if (ctx->cached.lock)
        ctx->cached.lock->was_awaited = _gf_true;
    if (ctx->cached.lock && ctx->cached.lock->deferred)
        return ctx->cached.lock;
    afr_cached_leave(NULL);
    return NULL;
}

static int32_t
afr_attr_resume_listing(call_frame_t *frame, xlator_t *this, fd_t *fd,
                        size_t size, off_t offset, dict_t *xdata)
{
    afr_private_t *priv = this->private;

    this->fops->readdirp(frame, this, fd, size, offset, xdata);
    pthread_mutex_lock(&afr_cached_mutex);
    priv->cached.waiting_listings--;
    pthread_mutex_unlock(&afr_cached_mutex);
    return 0;
}

/* Returns whether the readdirp is called again later. */
gf_boolean_t
afr_attr_delay_listing(call_frame_t *frame, fd_t *fd, size_t size, off_t offset,
                       dict_t *xdata)
{
    afr_private_t *priv = frame->this->private;
    afr_inode_ctx_t *ctx = afr_cached_enter(frame->this, fd->inode);
    afr_cached_lock_t *cached = NULL;
    call_stub_t *stub = NULL;

    if (!ctx)
        return _gf_false;
    if (!ctx->cached.lock)
        ctx->cached.used = gf_now_ns(); /* the next change takes the lock */
    list_for_each_entry(cached, &priv->cached.locks, list)
    {
        if (!cached->deferred ||
            gf_uuid_compare(cached->loc.pargfid, fd->inode->gfid))
            continue;
        stub = fop_readdirp_stub(frame, afr_attr_resume_listing, fd, size,
                                 offset, xdata);
        priv->cached.waiting_listings += stub != NULL;
        return afr_cached_wait(cached, stub);
    }
    afr_cached_leave(NULL);
    return _gf_false;
}

/* For a flush or an fsync. Returns once why deferred attributes were lost. */
int
afr_attr_error(xlator_t *this, fd_t *fd)
{
    afr_inode_ctx_t *ctx = NULL;
    int error = 0;

    if ((fd->flags & O_ACCMODE) == O_RDONLY ||
        !(ctx = afr_cached_enter(this, fd->inode)))
        return 0;
    error = ctx->cached.error;
    ctx->cached.error = 0;
    afr_cached_leave(NULL);
    return error;
}

static int
afr_attr_failed_flush_cbk(call_frame_t *frame, void *error, xlator_t *this,
                          int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    return default_flush_failure_cbk(frame, (long)error);
}

/* Returns whether it has taken the flush over. One that fails releases locks
 * too. */
gf_boolean_t
afr_attr_end_flush(call_frame_t *frame, fd_t *fd, dict_t *xdata)
{
    xlator_t *this = frame->this;
    long error = afr_attr_error(this, fd);

    if (error)
        STACK_WIND_COOKIE(frame, afr_attr_failed_flush_cbk, (void *)error, this,
                          this->fops->flush, fd, xdata);
    else if (xdata && dict_get_sizen(xdata, GF_ONLY_WRITES))
        STACK_UNWIND_STRICT(flush, frame, 0, 0, NULL);
    else
        return _gf_false;
    return _gf_true;
}
