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
#define GATE_MS 10000
#define NEVER UINT64_MAX

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head gates = {&gates, &gates};
static gf_boolean_t has_timer;
/* The opens that run, which no inode counts yet, by a byte of the GFID. */
static int opening[256];

static posix_gate_t *
__posix_gate_of(inode_t *inode)
{
    posix_gate_t *gate = NULL;

    list_for_each_entry(gate, &gates, list)
    {
        if (gate->inode == inode)
            return gate;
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
posix_gate_end(posix_gate_t *gate)
{
    pthread_mutex_lock(&mutex);
    list_del(&gate->list);
    pthread_mutex_unlock(&mutex);

    posix_retry_opens(&gate->opens);
    if (gate->fd >= 0)
        sys_close(gate->fd);
    if (gate->guard)
        fd_unref(gate->guard);
    if (gate->xattrs)
        dict_unref(gate->xattrs);
    inode_unref(gate->inode);
    GF_FREE(gate->mover);
    GF_FREE(gate);
}

static void
posix_gates_expire(void *ctx);

static gf_boolean_t
__posix_gates_watch(glusterfs_ctx_t *ctx)
{
    struct timespec second = {1, 0};

    if (!has_timer)
        has_timer = !!gf_timer_call_after(ctx, second, posix_gates_expire, ctx);
    return has_timer;
}

static void
posix_gates_expire(void *ctx)
{
    struct list_head expired = {&expired, &expired};
    uint64_t now = gf_moves_now_ms();
    posix_gate_t *gate = NULL;
    posix_gate_t *later = NULL;

    pthread_mutex_lock(&mutex);
    list_for_each_entry_safe(gate, later, &gates, list)
    {
        if (gate->expires <= now)
            list_move(&gate->list, &expired);
    }
    has_timer = _gf_false;
    if (!list_empty(&gates))
        __posix_gates_watch(ctx);
    pthread_mutex_unlock(&mutex);

    list_for_each_entry_safe(gate, later, &expired, list)
    {
        posix_gate_end(gate);
    }
}

/* Returns NULL if the file is open or has a gate. Pause or end the gate
 * afterwards. */
posix_gate_t *
posix_gate_new(call_frame_t *frame, inode_t *inode)
{
    posix_gate_t *gate = GF_CALLOC(1, sizeof(*gate), gf_posix_mt_char);
    gf_boolean_t is_free = _gf_false;

    if (!gate)
        return NULL;
    INIT_LIST_HEAD(&gate->list);
    INIT_LIST_HEAD(&gate->opens);
    gate->mover = gf_strdup(frame->root->client->client_uid);
    gate->xattrs = dict_new();
    gate->inode = inode_ref(inode);
    gate->expires = NEVER;
    gate->fd = -1;

    pthread_mutex_lock(&mutex);
    is_free = gate->mover && gate->xattrs && !opening[inode->gfid[15]] &&
              !__posix_gate_of(inode) && __posix_gates_watch(frame->this->ctx);
    if (is_free)
        list_add(&gate->list, &gates);
    pthread_mutex_unlock(&mutex);

    LOCK(&inode->lock);
    is_free = is_free && !inode->fd_count;
    UNLOCK(&inode->lock);
    if (is_free)
        return gate;
    posix_gate_end(gate);
    return NULL;
}

/* Returns NULL if the gate has expired, or if the mover has lost its connection
 * and so its locks: a step may have been queued until after a client has undone
 * the move. Pause or end the gate afterwards. */
posix_gate_t *
posix_gate_resume(call_frame_t *frame, inode_t *inode)
{
    posix_gate_t *gate = NULL;

    pthread_mutex_lock(&mutex);
    gate = __posix_gate_of(inode);
    if (gate && gate->expires != NEVER &&
        GF_ATOMIC_GET(frame->root->client->bind) &&
        !strcmp(gate->mover, frame->root->client->client_uid))
        gate->expires = NEVER;
    else
        gate = NULL;
    pthread_mutex_unlock(&mutex);
    return gate;
}

void
posix_gate_pause(posix_gate_t *gate)
{
    struct list_head opens = {&opens, &opens};

    pthread_mutex_lock(&mutex);
    gate->expires = gf_moves_now_ms() + GATE_MS;
    list_splice_init(&gate->opens, &opens);
    pthread_mutex_unlock(&mutex);
    posix_retry_opens(&opens);
}

/* An open that has waited at the source finds no file, and DHT follows it. */
int32_t
posix_open_at_gate(call_frame_t *frame, xlator_t *this, loc_t *loc,
                   int32_t flags, fd_t *fd, dict_t *xdata)
{
    int *running = &opening[fd->inode->gfid[15]];
    posix_gate_t *gate = NULL;
    call_stub_t *stub = NULL;

    pthread_mutex_lock(&mutex);
    /* Whoever heals the file or settles its move waits only for a step. */
    gate = __posix_gate_of(fd->inode);
    if (gate && frame->root->pid < 0 && gate->expires != NEVER)
        gate = NULL;
    if (!gate)
        ++*running;
    else if ((stub = fop_open_stub(frame, posix_open_at_gate, loc, flags, fd,
                                   xdata)))
        list_add_tail(&stub->list, &gate->opens);
    pthread_mutex_unlock(&mutex);

    if (!gate) {
        posix_open(frame, this, loc, flags, fd, xdata);
        pthread_mutex_lock(&mutex);
        --*running;
        pthread_mutex_unlock(&mutex);
    } else if (!stub) {
        STACK_UNWIND_STRICT(open, frame, -1, ENOMEM, NULL, NULL);
    }
    return 0;
}
