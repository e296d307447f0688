/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Lets a request that must not block wait for a lock that is about to go.
 *
 * A flock or an OFD lock ends with the release of its file, which the kernel
 * sends only after close() has returned. The flush comes in time, but does not
 * say whether another descriptor of that file remains. So a lock whose file has
 * just been flushed refuses nobody until its release has had time to come. */

#include <glusterfs/call-stub.h>
#include <glusterfs/timer.h>
#include <glusterfs/monotonic.h>

#include "locks.h"
#include "common.h"

#define RELEASE_TIME ((uint64_t)GF_SEC_IN_NS)
#define POLL (2 * GF_MS_IN_NS)

typedef struct {
    call_stub_t *stub;
    uint64_t until;
} pl_attempt_t;

void
__pl_note_flush(pl_inode_t *pl_inode, fd_t *fd)
{
    posix_lock_t *lock = NULL;

    list_for_each_entry(lock, &pl_inode->ext_list, list)
    {
        if (!lock->blocked && lock->fd_num == fd_to_fdnum(fd))
            lock->release_due = gf_now_ns() + RELEASE_TIME;
    }
}

/* Returns until when all conflicting locks may still be released, or 0. */
static uint64_t
pl_release_due(call_frame_t *frame, fd_t *fd, struct gf_flock *flock)
{
    pl_inode_t *pl_inode = pl_inode_get(frame->this, fd->inode, NULL);
    posix_lock_t wanted = {
        .fl_start = flock->l_start,
        .fl_end = flock->l_len ? flock->l_start + flock->l_len - 1 : LLONG_MAX,
        .client = frame->root->client};
    posix_lock_t *lock = NULL;
    uint64_t due = UINT64_MAX;

    if (!pl_inode)
        return 0;
    lk_owner_copy(&wanted.owner, &frame->root->lk_owner);

    pthread_mutex_lock(&pl_inode->mutex);
    list_for_each_entry(lock, &pl_inode->ext_list, list)
    {
        if (!lock->blocked && locks_overlap(lock, &wanted) &&
            !same_owner(lock, &wanted) &&
            (lock->fl_type == F_WRLCK || flock->l_type == F_WRLCK))
            due = min(due, lock->release_due);
    }
    pthread_mutex_unlock(&pl_inode->mutex);
    return due == UINT64_MAX ? 0 : due;
}

static void
pl_poll(void *data)
{
    pl_attempt_t *attempt = data;
    call_stub_t *stub = attempt->stub;
    uint64_t due = pl_release_due(stub->frame, stub->args.fd, &stub->args.lock);

    if (gf_now_ns() < min(due, attempt->until) &&
        gf_timer_call_after(stub->frame->this->ctx, (struct timespec){0, POLL},
                            pl_poll, attempt))
        return;
    GF_FREE(attempt);
    call_resume(stub);
}

int
pl_lk_after_releases(call_frame_t *frame, xlator_t *this, fd_t *fd, int32_t cmd,
                     struct gf_flock *flock, dict_t *xdata)
{
    pl_attempt_t *attempt = NULL;
    uint64_t due = 0;

    if ((cmd == F_SETLK || cmd == F_GETLK) && flock->l_type != F_UNLCK)
        due = pl_release_due(frame, fd, flock);

    if (due > gf_now_ns() &&
        (attempt = GF_MALLOC(sizeof(*attempt), gf_common_mt_char)) &&
        (attempt->stub = fop_lk_stub(frame, pl_lk, fd, cmd, flock, xdata))) {
        attempt->until = due;
        pl_poll(attempt);
        return 0;
    }
    GF_FREE(attempt);
    return pl_lk(frame, this, fd, cmd, flock, xdata);
}
