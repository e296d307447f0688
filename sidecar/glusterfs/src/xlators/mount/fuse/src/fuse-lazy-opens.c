/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Opens that the bricks may not know of, by a read grant or a cached lock.
 *
 * open-behind keeps such an open until a request needs it. The bricks must have
 * it before another client deletes the file, so a recall waits for that.
 * Without a grant, the creator's descriptor keeps the file on the bricks until
 * then. */

#include <glusterfs/cached-locks.h>

#include "fuse-coherence.h"

/* Most files are closed by then. The others no longer depend on a recall. */
#define LAZY_TIME (100 * MILLISECOND)

typedef struct {
    struct list_head list;
    fd_t *fd;      /* with a reference */
    fd_t *creator; /* likewise, or NULL */
    uint64_t time;
    gf_boolean_t is_recalled;
    gf_boolean_t is_sent;
} fuse_lazy_open_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head opens = {&opens, &opens}; /* the latest first */

/* Call it before the last look at the grant. Returns false without memory. */
gf_boolean_t
fuse_lazy_open_begin(fd_t *fd, fd_t *creator)
{
    fuse_lazy_open_t *open = GF_MALLOC(sizeof(*open), gf_common_mt_char);

    if (!open)
        return _gf_false;
    *open = (fuse_lazy_open_t){.fd = fd_ref(fd),
                               .creator = creator ? fd_ref(creator) : NULL,
                               .time = gf_now_ns()};
    pthread_mutex_lock(&mutex);
    list_add(&open->list, &opens);
    pthread_mutex_unlock(&mutex);
    return _gf_true;
}

/* The file is closed, or open on the bricks. */
void
fuse_lazy_open_end(fd_t *fd)
{
    fuse_lazy_open_t *match = NULL;
    fuse_lazy_open_t *open = NULL;

    pthread_mutex_lock(&mutex);
    list_for_each_entry(open, &opens, list)
    {
        if (open->fd == fd) {
            list_del(&open->list);
            match = open;
            break;
        }
    }
    pthread_mutex_unlock(&mutex);
    if (match) {
        if (match->creator)
            fd_unref(match->creator);
        fd_unref(fd);
        GF_FREE(match);
    }
}

/* The news name this file. NULL stands for all. */
void
fuse_lazy_opens_recall(unsigned char *gfid)
{
    fuse_lazy_open_t *open = NULL;

    pthread_mutex_lock(&mutex);
    list_for_each_entry(open, &opens, list)
        open->is_recalled |= !gfid ||
                             !gf_uuid_compare(open->fd->inode->gfid, gfid);
    pthread_mutex_unlock(&mutex);
}

gf_boolean_t
fuse_has_recalled_opens(void)
{
    fuse_lazy_open_t *open = NULL;
    gf_boolean_t has = _gf_false;

    pthread_mutex_lock(&mutex);
    list_for_each_entry(open, &opens, list) has |= open->is_recalled;
    pthread_mutex_unlock(&mutex);
    return has;
}

/* open-behind reports a failure to the program's next request. */
static int
fuse_lazy_open_cbk(call_frame_t *frame, void *fd, xlator_t *this,
                   int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    fuse_lazy_open_end(fd);
    fd_unref(fd);
    STACK_DESTROY(frame->root);
    return 0;
}

/* Returns a reference to the fd of an open that is due, or NULL. */
static fd_t *
fuse_take_due_open(uint64_t now)
{
    fuse_lazy_open_t *open = NULL;
    fd_t *fd = NULL;

    pthread_mutex_lock(&mutex);
    list_for_each_entry_reverse(open, &opens, list)
    {
        if (!open->is_sent &&
            (open->is_recalled || now > open->time + LAZY_TIME)) {
            open->is_sent = _gf_true;
            fd = fd_ref(open->fd);
            break;
        }
    }
    pthread_mutex_unlock(&mutex);
    return fd;
}

/* Sends those that are recalled or old to the bricks, and does not wait. */
void
fuse_lazy_opens_send(xlator_t *this)
{
    uint64_t now = gf_now_ns();
    dict_t *xdata = fuse_keys(GF_OPEN_NOW, GF_ONLY_WRITES);
    call_frame_t *frame = NULL;
    fd_t *fd = NULL;

    while (xdata && (frame = create_frame(this, this->ctx->pool)) &&
           (fd = fuse_take_due_open(now))) {
        xlator_t *top = fd->inode->table->xl;

        frame->root->op = frame->op = GF_FOP_FLUSH;
        frame->root->type = GF_OP_TYPE_FOP;
        STACK_WIND_COOKIE(frame, fuse_lazy_open_cbk, fd, top, top->fops->flush,
                          fd, xdata);
    }
    if (frame)
        STACK_DESTROY(frame->root);
    if (xdata)
        dict_unref(xdata);
}

gf_boolean_t
fuse_opens_own_file(fuse_state_t *state)
{
    return state->xdata && dict_get_sizen(state->xdata, GF_OWN_FILE);
}
