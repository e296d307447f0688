/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Locks that a client takes again, and the guards of files that move to another
 * replica set. file-locks.h has the kinds, and dht-busy-files.c the steps. */

#include <glusterfs/call-stub.h>
#include <glusterfs/file-locks.h>

#include "locks.h"
#include "common.h"

#define LINK_KEY "trusted.glusterfs.dht.linkto"

static gf_boolean_t
__pl_is_guarded(pl_inode_t *pl_inode)
{
    posix_lock_t *lock = NULL;

    list_for_each_entry(lock, &pl_inode->ext_list, list)
    {
        if (gf_lock_is_guard(lock->kind))
            return _gf_true;
    }
    return _gf_false;
}

static gf_boolean_t
__pl_all_can_follow(pl_inode_t *pl_inode)
{
    posix_lock_t *lock = NULL;

    list_for_each_entry(lock, &pl_inode->ext_list, list)
    {
        if (lock->kind == GF_LOCK_PLAIN || gf_lock_is_guard(lock->kind))
            return _gf_false;
    }
    return _gf_true;
}

/* Returns 1 if the lock is granted despite conflicts, 0 if they decide, or a
 * negative errno. */
int
__pl_admit(pl_inode_t *pl_inode, posix_lock_t *lock)
{
    if (lock->fl_type == F_UNLCK)
        return 0;
    switch (lock->kind) {
        case GF_LOCK_ASKED:
            return __pl_is_guarded(pl_inode) ? -EXDEV : 0;
        case GF_LOCK_RETAKEN:
            return 1;
        case GF_LOCK_MOVED:
            return __pl_is_guarded(pl_inode) ? 1 : -ENOLCK;
        case GF_LOCK_GUARD_HELD:
            return __pl_all_can_follow(pl_inode);
    }
    return 0;
}

/* After a guard: those who wait must ask where the file will be. */
void
pl_dismiss_waiters(pl_inode_t *pl_inode)
{
    struct list_head dismissed = {&dismissed, &dismissed};
    posix_lock_t *lock = NULL;
    posix_lock_t *next = NULL;
    pl_local_t *local = NULL;

    pthread_mutex_lock(&pl_inode->mutex);
    list_for_each_entry_safe(lock, next, &pl_inode->ext_list, list)
    {
        if (lock->blocked && lock->kind == GF_LOCK_ASKED)
            list_move_tail(&lock->list, &dismissed);
    }
    pthread_mutex_unlock(&pl_inode->mutex);

    list_for_each_entry_safe(lock, next, &dismissed, list)
    {
        local = lock->frame->local;
        PL_STACK_UNWIND_AND_FREE(local, lk, lock->frame, -1, EXDEV,
                                 &lock->user_flock, NULL);
        __destroy_lock(lock);
    }
}

static int
pl_lk_stat_cbk(call_frame_t *frame, void *cookie, xlator_t *this,
               int32_t op_ret, int32_t op_errno, struct iatt *attr,
               dict_t *xattrs)
{
    call_stub_t *stub = cookie;
    pl_inode_t *pl_inode = pl_inode_get(this, stub->args.fd->inode, NULL);
    gf_boolean_t is_elsewhere = op_ret >= 0 && IS_DHT_LINKFILE_MODE(attr) &&
                                xattrs && dict_get_sizen(xattrs, LINK_KEY);

    if (pl_inode) {
        pthread_mutex_lock(&pl_inode->mutex);
        is_elsewhere |= __pl_is_guarded(pl_inode);
        pthread_mutex_unlock(&pl_inode->mutex);
    }
    if (is_elsewhere)
        call_unwind_error(stub, -1, EXDEV);
    else
        call_resume(stub);
    return 0;
}

/* A descriptor from before a move leads to what is left of the file here. */
int
pl_lk_unless_moved(call_frame_t *frame, xlator_t *this, fd_t *fd, int32_t cmd,
                   struct gf_flock *flock, dict_t *xdata)
{
    call_stub_t *stub = NULL;
    dict_t *wanted = NULL;

    if (flock->l_type == F_UNLCK || gf_lock_kind(xdata) != GF_LOCK_ASKED)
        return pl_lk_after_releases(frame, this, fd, cmd, flock, xdata);

    if ((wanted = dict_new()) && !dict_set_int8(wanted, LINK_KEY, 0))
        stub = fop_lk_stub(frame, pl_lk_after_releases, fd, cmd, flock, xdata);
    if (stub)
        STACK_WIND_COOKIE(frame, pl_lk_stat_cbk, stub, FIRST_CHILD(this),
                          FIRST_CHILD(this)->fops->fstat, fd, wanted);
    else
        STACK_UNWIND_STRICT(lk, frame, -1, ENOMEM, NULL, NULL);
    if (wanted)
        dict_unref(wanted);
    return 0;
}
