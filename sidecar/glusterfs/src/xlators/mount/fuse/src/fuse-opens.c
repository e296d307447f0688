/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Counts the opens of a file, and decides which of them use the page cache. */

#include <glusterfs/cached-locks.h>

#include "fuse-coherence.h"

void
fuse_count_open(xlator_t *this, fd_t *fd, inode_t *inode, gf_boolean_t created)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(fd, this);

    if (!IA_ISREG(inode->ia_type))
        return;

    WITH_NODE(node, this, inode)
    {
        fdctx->opened = inode_ref(inode);
        fdctx->reads_pages = (fd->flags & O_ACCMODE) != O_WRONLY;
        node->readers += fdctx->reads_pages;
        node->followers += fdctx->reads_pages && fdctx->is_direct;
        if (fdctx->reads_pages)
            fuse_watch_reader(node, inode);
        fdctx->may_map = (fd->flags & O_ACCMODE) == O_RDWR;
        node->mappers += fdctx->may_map;
        node->opens++;
        fuse_claim_count_open(this, &node->member, 1);
        if (created && !node->check_start)
            node->create_time = node->refresh_time = node->check_start =
                gf_now_ns();
        if (created && !node->has_pages)
            node->pages_version = fuse_version_base(node, fd->inode) +
                                  GF_CREATORS_VERSION;
        node->has_pages |= created;
    }
}

void
fuse_count_release(xlator_t *this, fuse_fd_ctx_t *fdctx)
{
    if (!fdctx->opened)
        return;

    WITH_NODE(node, this, fdctx->opened)
    {
        node->readers -= fdctx->reads_pages;
        node->followers -= fdctx->reads_pages && fdctx->is_direct;
        node->mappers -= fdctx->may_map;
        if (--node->opens == 0)
            node->has_broken_handle = _gf_false;
        fuse_claim_count_open(this, &node->member, -1);
    }
    inode_unref(fdctx->opened);
}

/* The kernel drops the pages after the answer to an open. Only a request with
 * that descriptor shows that it has done so. */
void
fuse_open_has_returned(xlator_t *this, fd_t *fd)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(fd, this);

    if (!fdctx || !fdctx->dropped_at)
        return;

    WITH_NODE(node, this, fdctx->opened)
    {
        fuse_pages_dropped(node, fdctx->dropped_at, fdctx->dropped_version);
        fdctx->dropped_at = 0;
    }
}

gf_boolean_t
fuse_is_open(fuse_state_t *state)
{
    gf_boolean_t is_open = _gf_false;

    if (fuse_is_about_file(state)) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            is_open = node->opens > 0;
        }
    }
    return is_open;
}

gf_boolean_t
fuse_has_writer(fuse_state_t *state)
{
    gf_boolean_t has = _gf_false;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        has = node->opens > node->readers || node->mappers;
    }
    return has;
}

/* Whether a mapping may have filled a hole. The kernel tells of neither the
 * mapping nor its dirty pages, but it must read a page before it maps it. */
gf_boolean_t
fuse_may_have_filled_holes(fuse_state_t *state)
{
    gf_boolean_t may_have = _gf_true;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        may_have = node->mappers && node->was_read;
    }
    return may_have;
}

void
fuse_note_lock(fuse_state_t *state)
{
    if (fuse_is_about_file(state)) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            node->was_locked = _gf_true;
        }
    }
}

gf_boolean_t
fuse_was_locked(fuse_state_t *state)
{
    gf_boolean_t was_locked = _gf_true;

    if (fuse_is_about_file(state)) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            was_locked = node->was_locked;
        }
    }
    return was_locked;
}

/* Through the page cache, the kernel cuts an append at the end of a page, and
 * keeps it where the file ended as far as it knows. A reader can see the zeros
 * after that end while the kernel learns of a new one, or after a truncation.
 */
gf_boolean_t
fuse_needs_direct_io(fuse_state_t *state, fd_t *fd, struct iatt *attr)
{
    fuse_private_t *priv = state->this->private;
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(fd, state->this);
    int access = fd->flags & O_ACCMODE;

    if (!fdctx->opened || priv->kernel_writeback_cache ||
        (access != O_WRONLY && !priv->maps_direct_files))
        return _gf_false;

    /* A direct write would leave these bits set. */
    if (access == O_RDONLY ? !state->check.foreign_appends
                           : !(fd->flags & O_APPEND) || attr->ia_prot.suid ||
                                 attr->ia_prot.sgid)
        return _gf_false;

    fdctx->is_direct = 1;
    /* sendfile() reads pages even through a direct descriptor. Only a lone
     * appender is not counted, or each of its writes would drop pages. */
    WITH_NODE(node, state->this, fdctx->opened)
    {
        if (state->check.foreign_appends) {
            node->followers += fdctx->reads_pages;
        } else {
            node->readers -= fdctx->reads_pages;
            fdctx->reads_pages = 0;
        }
    }
    return _gf_true;
}

/* -- files that this client has just made */

typedef struct {
    fuse_state_t *state;
    fuse_resume_fn_t open;
    fd_t *creator;
} fuse_own_file_t;

static int
fuse_own_file_cbk(call_frame_t *frame, void *cookie, xlator_t *this,
                  int32_t op_ret, int32_t op_errno, struct iatt *attr,
                  dict_t *xdata)
{
    fuse_own_file_t *file = cookie;
    fuse_state_t *state = file->state;

    if (file->creator && (state->xdata = state->xdata ?: dict_new()) &&
        fuse_lazy_open_begin(state->fd, file->creator) &&
        dict_set_int8(state->xdata, GF_OWN_FILE, 1))
        fuse_lazy_open_end(state->fd);
    if (file->creator)
        fd_unref(file->creator);
    file->open(state);
    GF_FREE(file);
    STACK_DESTROY(frame->root);
    return 0;
}

/* Asks AFR whether cached locks let this open be lazy, as a grant would, and
 * then calls `open`. Returns false at once if they cannot. */
gf_boolean_t
fuse_asks_for_own_file(fuse_state_t *state, fuse_resume_fn_t open)
{
    xlator_t *top = state->active_subvol;
    fuse_own_file_t *file = NULL;
    call_frame_t *frame = NULL;
    dict_t *xdata = NULL;

    state->is_retry = fuse_retry_opens(state);
    if (!fuse_open_needs_quiet(state) || !fuse_open_follows_create(state))
        return _gf_false;

    if ((file = GF_CALLOC(1, sizeof(*file), gf_common_mt_char)) &&
        (xdata = dict_new()) && !dict_set_int8(xdata, GF_CONTENT_VERSION, 0) &&
        !dict_set_static_ptr(xdata, GF_OWN_FILE, &file->creator) &&
        (frame = create_frame(state->this, state->pool))) {
        *file = (fuse_own_file_t){state, open};
        frame->root->op = frame->op = GF_FOP_STAT;
        frame->root->type = GF_OP_TYPE_FOP;
        STACK_WIND_COOKIE(frame, fuse_own_file_cbk, file, top, top->fops->stat,
                          &state->loc, xdata);
    } else {
        GF_FREE(file);
    }
    if (xdata)
        dict_unref(xdata);
    return frame != NULL;
}
