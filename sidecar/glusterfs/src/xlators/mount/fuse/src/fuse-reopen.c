/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Takes a handle to new connections: those of a new graph, or of a successor.
 * All but the last function are for synctasks, and return a negative errno. */

#include "fuse-handles.h"

static xlator_t *
fuse_top_of(fd_t *fd)
{
    return fd->inode->table->xl;
}

/* Empties write-behind. The flush has no application's owner, so locks stay. */
int
fuse_flush_writes(fd_t *fd)
{
    dict_t *xdata = NULL;
    int ret = 0;

    /* An inherited fd that could not be opened again has no writes. */
    if (fd->inode->table != fuse_top_of(fd)->itable)
        return 0;
    xdata = fuse_keys(GF_NEVER_LOCKED, GF_ONLY_WRITES);
    ret = syncop_flush(fuse_top_of(fd), fd, xdata, NULL);
    if (xdata)
        dict_unref(xdata);
    return ret;
}

/* If the file has moved to another replica set: the lookup finds it, the probe
 * makes AFR fetch its locks, and the last request makes DHT open it there. */
void
fuse_follow_file(fd_t *fd)
{
    struct gf_flock probe = {.l_type = F_WRLCK};
    xlator_t *top = fuse_top_of(fd);
    dict_t *xattrs = NULL;
    struct iatt attr;
    loc_t loc = {0};

    if (!fuse_find_file(top, fd->inode->gfid, &loc, &attr) &&
        syncop_lk(top, fd, F_GETLK, &probe, NULL, NULL) == -EBADFD)
        syncop_fgetxattr(top, fd, &xattrs, GF_XATTR_LOCKINFO_KEY, NULL, NULL);
    if (xattrs)
        dict_unref(xattrs);
    loc_wipe(&loc);
}

static int
fuse_open_again(xlator_t *top, loc_t *loc, fd_t *fd)
{
    dict_t *xdata = fuse_keys(GF_EVEN_DELETED, GF_OPEN_NOW);
    int ret = 0;

    if (!xdata)
        return -ENOMEM;
    if (IA_ISDIR(loc->inode->ia_type))
        ret = syncop_opendir(top, loc, fd, NULL, NULL);
    else
        ret = syncop_open(top, loc, fd->flags, fd, xdata, NULL);
    dict_unref(xdata);
    return min(ret, 0);
}

/* Opens a file that is open elsewhere, with the flags that it was given there.
 */
int
fuse_open_file(xlator_t *top, uuid_t gfid, int flags, pid_t pid, fd_t **fd,
               struct iatt *attr)
{
    loc_t loc = {0};
    int ret = fuse_find_file(top, gfid, &loc, attr);

    if (!ret && !(*fd = fd_create(loc.inode, pid)))
        ret = -ENOMEM;
    if (!ret) {
        (*fd)->flags = flags & ~(O_CREAT | O_EXCL | O_TRUNC);
        if ((ret = fuse_open_again(top, &loc, *fd)))
            fd_unref(*fd);
        else
            fd_bind(*fd);
    }
    loc_wipe(&loc);
    return ret;
}

/* At that time, the file had those attributes, and was where the fd leads. */
void
fuse_give_fd(xlator_t *this, fd_t *base, fd_t *fd, struct iatt *attr,
             uint64_t time)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(base, this);
    fd_t *spare = fd_ref(fd);

    fuse_node_resolved(this, fd->inode);
    fuse_claim_reopened(this, fd->inode, attr);
    LOCK(&base->lock);
    /* Another request may have been faster. A folder's fd has no locks. */
    if (!fdctx->activefd ||
        fuse_top_of(fdctx->activefd)->graph->id <
            fuse_top_of(fd)->graph->id + IA_ISDIR(attr->ia_type)) {
        spare = fdctx->activefd;
        fdctx->activefd = fd;
        fdctx->followed = time;
    }
    UNLOCK(&base->lock);
    if (spare)
        fd_unref(spare);
}

/* Gives the handle an fd of the active graph. Changes no record. */
int
fuse_reopen(xlator_t *this, fd_t *base)
{
    uint64_t time = gf_now_ns();
    fd_t *fd = NULL;
    struct iatt attr;
    int ret = fuse_open_file(fuse_active_subvol(this), base->inode->gfid,
                             base->flags, base->pid, &fd, &attr);

    if (ret) {
        gf_log(this->name, GF_LOG_WARNING, "cannot open %s again: %s",
               uuid_utoa(base->inode->gfid), strerror(-ret));
        return ret;
    }
    fuse_give_fd(this, base, fd, &attr, time);
    fd_unref(fd);
    return 0;
}

static int
fuse_reopen_task(void *base)
{
    return fuse_reopen(THIS, base);
}

/* Sets state->fd, and returns 0 or an errno. A handle that could not be opened
 * again is tried at each use. */
int
fuse_resolve_handle(fuse_state_t *state, fd_t *base)
{
    fd_t *fd = fuse_active_fd(base);
    int ret = 0;

    if (fd->inode->table != state->itable) {
        fd_unref(fd);
        ret = synctask_new(state->this->ctx->env, fuse_reopen_task, NULL, NULL,
                           base);
        fd = fuse_active_fd(base);
    }
    fd_unref(state->fd);
    state->fd = fd;
    if (fd->inode->table == state->itable)
        return 0;
    return ret && ret != -ENOENT ? -ret : ESTALE;
}
