/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps the files of a batch closed while they move. So no application has a
 * descriptor or a lock on the end that goes away. */

#include <glusterfs/call-stub.h>
#include <glusterfs/syscall.h>
#include <glusterfs/timer.h>

#include "posix-move.h"

/* A mover that sends no further step for this long is taken for dead. */
#define HOLD_MS 10000
#define NEVER UINT64_MAX

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head holds = {&holds, &holds};
static gf_boolean_t has_timer;
/* The opens that run, which no inode counts yet, by a byte of the GFID. */
static int opening[256];

static posix_hold_t *
__posix_hold_of(inode_t *inode)
{
    posix_hold_t *hold = NULL;

    list_for_each_entry(hold, &holds, list)
    {
        if (hold->inode == inode)
            return hold;
    }
    return NULL;
}

static void
posix_retry_opens(struct list_head *opens)
{
    call_stub_t *stub = NULL;
    call_stub_t *later = NULL;

    list_for_each_entry_safe(stub, later, opens, list)
    {
        call_resume(stub);
    }
}

void
posix_hold_end(posix_hold_t *hold)
{
    pthread_mutex_lock(&mutex);
    list_del(&hold->list);
    pthread_mutex_unlock(&mutex);

    posix_retry_opens(&hold->opens);
    if (hold->fd >= 0)
        sys_close(hold->fd);
    if (hold->guard)
        fd_unref(hold->guard);
    if (hold->xattrs)
        dict_unref(hold->xattrs);
    inode_unref(hold->inode);
    GF_FREE(hold->mover);
    GF_FREE(hold);
}

static void
posix_holds_expire(void *ctx);

static gf_boolean_t
__posix_holds_watch(glusterfs_ctx_t *ctx)
{
    struct timespec second = {1, 0};

    if (!has_timer)
        has_timer = !!gf_timer_call_after(ctx, second, posix_holds_expire, ctx);
    return has_timer;
}

static void
posix_holds_expire(void *ctx)
{
    struct list_head expired = {&expired, &expired};
    uint64_t now = gf_moves_now_ms();
    posix_hold_t *hold = NULL;
    posix_hold_t *later = NULL;

    pthread_mutex_lock(&mutex);
    list_for_each_entry_safe(hold, later, &holds, list)
    {
        if (hold->expires <= now)
            list_move(&hold->list, &expired);
    }
    has_timer = _gf_false;
    if (!list_empty(&holds))
        __posix_holds_watch(ctx);
    pthread_mutex_unlock(&mutex);

    list_for_each_entry_safe(hold, later, &expired, list)
    {
        posix_hold_end(hold);
    }
}

/* Returns NULL if the file is open or held. Pause or end the hold afterwards. */
posix_hold_t *
posix_hold_new(call_frame_t *frame, inode_t *inode)
{
    posix_hold_t *hold = GF_CALLOC(1, sizeof(*hold), gf_posix_mt_char);
    gf_boolean_t is_free = _gf_false;

    if (!hold)
        return NULL;
    INIT_LIST_HEAD(&hold->list);
    INIT_LIST_HEAD(&hold->opens);
    hold->mover = gf_strdup(frame->root->client->client_uid);
    hold->xattrs = dict_new();
    hold->inode = inode_ref(inode);
    hold->expires = NEVER;
    hold->fd = -1;

    pthread_mutex_lock(&mutex);
    is_free = hold->mover && hold->xattrs && !opening[inode->gfid[15]] &&
              !__posix_hold_of(inode) && __posix_holds_watch(frame->this->ctx);
    if (is_free)
        list_add(&hold->list, &holds);
    pthread_mutex_unlock(&mutex);

    LOCK(&inode->lock);
    is_free = is_free && !inode->fd_count;
    UNLOCK(&inode->lock);
    if (is_free)
        return hold;
    posix_hold_end(hold);
    return NULL;
}

/* Returns NULL if the hold has expired, or if the mover has lost its connection
 * and so its locks: a step may have been queued until after a client has undone
 * the move. Pause or end the hold afterwards. */
posix_hold_t *
posix_hold_resume(call_frame_t *frame, inode_t *inode)
{
    posix_hold_t *hold = NULL;

    pthread_mutex_lock(&mutex);
    hold = __posix_hold_of(inode);
    if (hold && hold->expires != NEVER &&
        GF_ATOMIC_GET(frame->root->client->bind) &&
        !strcmp(hold->mover, frame->root->client->client_uid))
        hold->expires = NEVER;
    else
        hold = NULL;
    pthread_mutex_unlock(&mutex);
    return hold;
}

void
posix_hold_pause(posix_hold_t *hold)
{
    struct list_head opens = {&opens, &opens};

    pthread_mutex_lock(&mutex);
    hold->expires = gf_moves_now_ms() + HOLD_MS;
    list_splice_init(&hold->opens, &opens);
    pthread_mutex_unlock(&mutex);
    posix_retry_opens(&opens);
}

/* An open that has waited at the source finds no file, and DHT follows it. */
int32_t
posix_open_unless_held(call_frame_t *frame, xlator_t *this, loc_t *loc,
                       int32_t flags, fd_t *fd, dict_t *xdata)
{
    int *running = &opening[fd->inode->gfid[15]];
    posix_hold_t *hold = NULL;
    call_stub_t *stub = NULL;

    pthread_mutex_lock(&mutex);
    /* Whoever heals the file or settles its move waits only for a step. */
    hold = __posix_hold_of(fd->inode);
    if (hold && frame->root->pid < 0 && hold->expires != NEVER)
        hold = NULL;
    if (!hold)
        ++*running;
    else if ((stub = fop_open_stub(frame, posix_open_unless_held, loc, flags,
                                   fd, xdata)))
        list_add_tail(&stub->list, &hold->opens);
    pthread_mutex_unlock(&mutex);

    if (!hold) {
        posix_open(frame, this, loc, flags, fd, xdata);
        pthread_mutex_lock(&mutex);
        --*running;
        pthread_mutex_unlock(&mutex);
    } else if (!stub) {
        STACK_UNWIND_STRICT(open, frame, -1, ENOMEM, NULL, NULL);
    }
    return 0;
}
