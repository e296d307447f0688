/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Defers the first writes of a new file like its attributes, so that a small
 * file takes one request at its close.
 *
 * Only write-behind's writes are deferred. Their program has its answer, and
 * hears of a failure as it would from write-behind. */

#include "afr-cached-lock.h"

static gf_boolean_t
__afr_contents_may_wait(afr_cached_lock_t *cached, afr_local_t *local)
{
    return local->op == GF_FOP_WRITE &&
           dict_get_sizen(local->xdata_req, GF_WRITTEN_BEHIND) &&
           __afr_attr_may_defer(cached) && local->fd == cached->fd &&
           !((local->fd->flags | local->cont.writev.flags) &
             (O_APPEND | O_DIRECT)) &&
           local->cont.writev.offset == cached->attr.ia_size &&
           local->cont.writev.offset + local->transaction.len <
               GF_MOST_DEFERRED;
}

static gf_boolean_t
__afr_contents_have_buffer(afr_cached_lock_t *cached)
{
    struct iobuf *iobuf = NULL;
    struct iobref *buffer = NULL;

    if (cached->contents.buffer)
        return _gf_true;
    iobuf = iobuf_get2(cached->owner->this->ctx->iobuf_pool, GF_MOST_DEFERRED);
    if (iobuf && (buffer = iobref_new()) && !iobref_add(buffer, iobuf)) {
        cached->contents.buffer = buffer;
        cached->contents.bytes = (struct iovec){iobuf_ptr(iobuf), 0};
    } else if (buffer) {
        iobref_unref(buffer);
    }
    if (iobuf)
        iobuf_unref(iobuf);
    return cached->contents.buffer != NULL;
}

static void
afr_contents_free(afr_cached_lock_t *cached)
{
    iobref_unref(cached->contents.buffer);
    cached->contents.buffer = NULL;
}

/* Returns whether the transaction is a write that now has its answer. */
gf_boolean_t
__afr_contents_defer(afr_cached_lock_t *cached, call_frame_t *frame)
{
    afr_local_t *local = frame->local;
    struct iovec *bytes = &cached->contents.bytes;
    struct iatt after = cached->attr;

    if (!__afr_contents_may_wait(cached, local) ||
        !__afr_contents_have_buffer(cached))
        return _gf_false;

    after.ia_size += local->transaction.len;
    after.ia_blocks = (after.ia_size + 511) / 512;
    after.ia_mtime = frame->root->ctime.tv_sec;
    after.ia_mtime_nsec = frame->root->ctime.tv_nsec;
    if (!__afr_attr_answer_deferred(cached, frame, &after)) {
        if (!bytes->iov_len)
            afr_contents_free(cached);
        return _gf_false;
    }

    iov_unload(bytes->iov_base + bytes->iov_len, local->cont.writev.vector,
               local->cont.writev.count);
    bytes->iov_len += local->transaction.len;
    cached->contents.stamp = frame->root->ctime;
    cached->contents.stamp_flags = frame->root->flags;
    cached->valid &= ~GF_SET_ATTR_MTIME;
    return _gf_true;
}

/* -- sending */

/* The claim was charged for the missing bytes, and gets them back. */
static void
afr_contents_lost(afr_cached_lock_t *cached, size_t missing, int error)
{
    xlator_t *mount = cached->owner->this->ctx->root;
    struct iatt promised = cached->contents.attr;
    struct iatt stored = promised;

    stored.ia_size -= missing;
    xlator_notify(mount, GF_EVENT_WRITTEN,
                  &(gf_written_t){cached->loc.inode, 0, &promised, &stored});
    xlator_notify(mount, GF_EVENT_WRITE_LOST,
                  &(gf_write_error_t){cached->loc.inode, error});

    pthread_mutex_lock(&afr_cached_mutex);
    cached->must_go = _gf_true;
    pthread_mutex_unlock(&afr_cached_mutex);
}

static int
afr_contents_sent(call_frame_t *frame, void *cookie, xlator_t *this,
                  int32_t op_ret, int32_t op_errno, struct iatt *before,
                  struct iatt *after, dict_t *unused)
{
    afr_cached_lock_t *cached = cookie;
    size_t missing = cached->contents.bytes.iov_len - max(op_ret, 0);
    dict_t *xdata = cached->contents.xdata;

    if (missing)
        afr_contents_lost(cached, missing, op_ret < 0 ? op_errno : ENOSPC);
    afr_contents_free(cached);
    afr_attr_send(cached, &cached->contents.attr, xdata);
    if (xdata)
        dict_unref(xdata);
    return 0;
}

static dict_t *
afr_contents_waiting_fsync(afr_cached_lock_t *cached)
{
    call_stub_t *first = NULL;
    dict_t *xdata = NULL;

    pthread_mutex_lock(&afr_cached_mutex);
    if (!list_empty(&cached->waiters))
        first = list_first_entry(&cached->waiters, call_stub_t, list);
    if (first && first->fop == GF_FOP_FSYNC && first->args.fd == cached->fd)
        xdata = gf_follow_with_fsync(first);
    pthread_mutex_unlock(&afr_cached_mutex);
    return xdata;
}

/* Returns the xdata that lets the attributes or an fsync follow, or NULL. */
static dict_t *
afr_contents_follower(afr_cached_lock_t *cached)
{
    struct iatt *attr = &cached->contents.attr;

    if (!cached->valid)
        return afr_contents_waiting_fsync(cached);
    return gf_follower_xdata(
        &(gf_follower_t){.op = GF_FOP_FSETATTR,
                         .flags = cached->valid,
                         .attr = *attr,
                         .stamp = {attr->ia_ctime, attr->ia_ctime_nsec}});
}

/* Sends all that is deferred. */
void
afr_contents_send(afr_cached_lock_t *cached)
{
    call_frame_t *frame = cached->deferred;
    struct iovec *bytes = &cached->contents.bytes;
    xlator_t *this = frame->this;

    cached->contents.attr = cached->attr;
    if (!cached->contents.buffer) {
        afr_attr_send(cached, &cached->contents.attr, NULL);
        return;
    }
    frame->root->ctime = cached->contents.stamp;
    frame->root->flags = cached->contents.stamp_flags;
    cached->contents.xdata = afr_contents_follower(cached);
    STACK_WIND_COOKIE(frame, afr_contents_sent, cached, this,
                      this->fops->writev, cached->fd, bytes, 1,
                      cached->attr.ia_size - bytes->iov_len, 0,
                      cached->contents.buffer, cached->contents.xdata);
}
