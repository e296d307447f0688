/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Chains a write and its follower: see chains.h.
 *
 * Each remains a transaction of its own, with its own locks and marks. The
 * second one only gets the answers that came with the first. */

#include <glusterfs/chains.h>

#include "afr-followers.h"
#include "afr-transaction.h"

/* A chain travels as one value of a dict, and that has a limit. */
#define MOST_CHAINED (DICT_KEY_VALUE_MAX_SIZE / 2)

/* The two steps on one copy. */
typedef struct {
    call_frame_t *frame; /* of the write's transaction */
    call_frame_t *second;
    fop_writev_cbk_t cbk;
    long child;
    int length;
    int pending; /* the two answers, and the end of the chain */

    int op_ret;
    int op_errno;
    struct iatt before;
    struct iatt after;
    dict_t *xdata;
    int second_error;
} afr_pair_t;

static gf_follower_t *
afr_follower_of(afr_local_t *local)
{
    return local->follower ? (gf_follower_t *)local->follower->data : NULL;
}

/* Moves it from the request's xdata, which goes to the bricks, to `local`. */
void
afr_follower_take(afr_local_t *local)
{
    data_t *data = dict_get_sizen(local->xdata_req, GF_FOLLOWER);

    if (data && data->len == sizeof(gf_follower_t))
        local->follower = data_ref(data);
    if (data)
        dict_del_sizen(local->xdata_req, GF_FOLLOWER);
}

/* -- the write */

static void
afr_pair_answered(afr_pair_t *pair)
{
    afr_local_t *local = pair->frame->local;

    if (__atomic_sub_fetch(&pair->pending, 1, __ATOMIC_ACQ_REL))
        return;

    if (pair->op_ret == pair->length && !pair->second_error)
        __atomic_add_fetch(&local->followed, 1, __ATOMIC_RELAXED);
    /* A disk reports a lost write once, so a second sync would succeed. */
    if (pair->op_ret >= 0 && pair->second_error &&
        afr_follower_of(local)->op == GF_FOP_FSYNC) {
        pair->op_ret = -1;
        pair->op_errno = pair->second_error;
    }
    STACK_DESTROY(pair->second->root);
    pair->cbk(pair->frame, (void *)pair->child, pair->frame->this, pair->op_ret,
              pair->op_errno, &pair->before, &pair->after, pair->xdata);
    if (pair->xdata)
        dict_unref(pair->xdata);
    GF_FREE(pair);
}

static int
afr_pair_written(call_frame_t *frame, void *cookie, xlator_t *this,
                 int32_t op_ret, int32_t op_errno, struct iatt *before,
                 struct iatt *after, dict_t *xdata)
{
    afr_pair_t *pair = cookie;

    pair->op_ret = op_ret;
    pair->op_errno = op_errno;
    pair->xdata = xdata ? dict_ref(xdata) : NULL;
    if (op_ret >= 0) {
        pair->before = *before;
        pair->after = *after;
    }
    afr_pair_answered(pair);
    return 0;
}

static int
afr_pair_followed(call_frame_t *second, void *cookie, xlator_t *this,
                  int32_t op_ret, int32_t op_errno, struct iatt *before,
                  struct iatt *after, dict_t *xdata)
{
    afr_pair_t *pair = cookie;

    if (op_ret < 0)
        pair->second_error = op_errno ?: EIO;
    else
        afr_follower_of(pair->frame->local)->after[pair->child] = *after;
    afr_pair_answered(pair);
    return 0;
}

static void
afr_pair_wind_second(afr_pair_t *pair, xlator_t *brick)
{
    afr_local_t *local = pair->frame->local;
    gf_follower_t *follower = afr_follower_of(local);
    call_frame_t *second = pair->second;

    second->root->ctime = follower->stamp;
    second->root->flags = follower->op == GF_FOP_FSYNC ? 0 : MDATA_CTIME;
    if (follower->op == GF_FOP_FSYNC)
        STACK_WIND_COOKIE(second, afr_pair_followed, pair, brick,
                          brick->fops->fsync, local->fd, follower->flags, NULL);
    else
        STACK_WIND_COOKIE(second, afr_pair_followed, pair, brick,
                          brick->fops->fsetattr, local->fd, &follower->attr,
                          follower->flags, NULL);
}

/* Begins a chain for the write and its follower, or returns NULL. */
static afr_pair_t *
afr_pair_begin(call_frame_t *frame, xlator_t *brick)
{
    afr_private_t *priv = frame->this->private;
    afr_local_t *local = frame->local;
    afr_pair_t *pair = NULL;

    if (!local->follower || priv->child_count > GF_FOLLOWER_COPIES ||
        AFR_COUNT(local->child_up, priv->child_count) < priv->child_count ||
        iov_length(local->cont.writev.vector, local->cont.writev.count) >
            MOST_CHAINED ||
        !(pair = GF_CALLOC(1, sizeof(*pair), gf_afr_mt_char)))
        return NULL;
    if ((pair->second = copy_frame(frame)) && gf_chain_begin(brick))
        return pair;
    if (pair->second)
        STACK_DESTROY(pair->second->root);
    GF_FREE(pair);
    return NULL;
}

/* Sends these bytes of the write to one copy, with the follower if it can. */
void
afr_wind_write(call_frame_t *frame, int child, struct iovec *vector, int count,
               fop_writev_cbk_t cbk)
{
    afr_private_t *priv = frame->this->private;
    afr_local_t *local = frame->local;
    xlator_t *brick = priv->children[child];
    afr_pair_t *pair = afr_pair_begin(frame, brick);

    if (pair) {
        pair->frame = frame;
        pair->cbk = cbk;
        pair->child = child;
        pair->length = iov_length(vector, count);
        pair->pending = 3;
    }
    STACK_WIND_COOKIE(frame, (pair ? afr_pair_written : cbk),
                      (pair ? pair : (void *)(long)child), brick,
                      brick->fops->writev, local->fd, vector, count,
                      local->cont.writev.offset, local->cont.writev.flags,
                      local->cont.writev.iobref, local->xdata_req);
    if (pair) {
        afr_pair_wind_second(pair, brick);
        gf_chain_end(brick);
        afr_pair_answered(pair);
    }
}

/* After the last answer to the write. */
void
afr_follower_settle(call_frame_t *frame)
{
    afr_private_t *priv = frame->this->private;
    afr_local_t *local = frame->local;
    gf_follower_t *follower = afr_follower_of(local);

    if (!follower)
        return;
    follower->done_by = local->followed == priv->child_count ? frame->this
                                                             : NULL;
    follower->event_generation = local->event_generation;
    follower->began = local->began;
    local->stable_write |= follower->done_by && follower->op == GF_FOP_FSYNC;
}

/* -- the follower */

/* Returns whether it has given `cbk` the answer that came with the write. */
gf_boolean_t
afr_follower_replay(call_frame_t *frame, int child, fop_fsync_cbk_t cbk)
{
    afr_local_t *local = frame->local;
    gf_follower_t *follower = afr_follower_of(local);
    struct iatt after;

    if (!follower || follower->done_by != frame->this ||
        follower->event_generation != local->event_generation)
        return _gf_false;
    local->began = follower->began; /* it covers no later change */
    after = follower->after[child];
    cbk(frame, (void *)(long)child, frame->this, 0, 0, &after, &after, NULL);
    return _gf_true;
}
