/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* When other clients have last changed each file, as the bricks report it.
 *
 * The answer is never too early. Files share its places, and whatever may hide
 * a change counts as one of all files: a gap in a brick's news, a brick that
 * comes or goes, another graph. */

#include "fuse-node.h"

#define MILLISECOND (GF_SEC_IN_NS / 1000ULL)
#define LATE (500 * MILLISECOND)
#define PLACES 65536
/* A place has a time in units of about a quarter of a second. */
#define UNIT_BITS 28

typedef struct {
    xlator_t *client;
    uint64_t position;
    gf_boolean_t is_down;
} fuse_brick_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static uint32_t changed[PLACES];
static uint64_t all_changed;
static fuse_news_t news;

/* The bricks are asked in rounds, one round at a time. */
static xlator_t *top;
static fuse_brick_t *bricks;
static int brick_count;
static int pending;
static uint64_t asked;
static gf_boolean_t all_answer;

static uint32_t *
fuse_place_of(unsigned char *gfid)
{
    return &changed[(gfid[14] << 8 | gfid[15]) % PLACES];
}

static void
__fuse_news_note(unsigned char *gfid, uint64_t time)
{
    uint32_t *place = fuse_place_of(gfid);

    *place = max(*place, (time >> UNIT_BITS) + 1);
}

void
fuse_news_note(uuid_t gfid, uint64_t time)
{
    pthread_mutex_lock(&mutex);
    __fuse_news_note(gfid, time);
    pthread_mutex_unlock(&mutex);
}

/* Call fuse_news() first, to know up to when this is complete. */
uint64_t
fuse_last_change(uuid_t gfid)
{
    uint64_t unit = __atomic_load_n(fuse_place_of(gfid), __ATOMIC_RELAXED);

    return max(unit << UNIT_BITS,
               __atomic_load_n(&all_changed, __ATOMIC_RELAXED));
}

fuse_news_t
fuse_news(void)
{
    fuse_news_t copy;

    pthread_mutex_lock(&mutex);
    copy = news;
    copy.are_late = pending && fuse_now() > asked + LATE;
    pthread_mutex_unlock(&mutex);
    return copy;
}

static uint64_t
fuse_ago(uint64_t now, uint32_t milliseconds)
{
    return now - min(now, milliseconds * MILLISECOND);
}

static void
__fuse_news_read(fuse_brick_t *brick, int error, dict_t *reply)
{
    uint64_t now = fuse_now();
    data_t *data = reply ? dict_get_sizen(reply, GF_NEWS) : NULL;
    gf_news_t one;
    uint32_t gap = 0;
    size_t at = 0;

    if (!error &&
        (!reply || dict_get_uint64(reply, GF_NEWS_POSITION, &brick->position)))
        error = EOPNOTSUPP;
    if (error)
        all_answer = _gf_false;

    /* An older brick logs each such question as an error. */
    if (error == EOPNOTSUPP)
        all_changed = now + LEASE_SECONDS * (uint64_t)GF_SEC_IN_NS;
    if (brick->is_down != (error == ENOTCONN) || (error && error != ENOTCONN))
        all_changed = max(all_changed, now);
    brick->is_down = error == ENOTCONN;
    if (error)
        return;

    if (!dict_get_uint32(reply, GF_NEWS_GAP, &gap))
        all_changed = max(all_changed, fuse_ago(now, gap));
    for (at = 0; data && at + sizeof(one) <= data->len; at += sizeof(one)) {
        memcpy(&one, data->data + at, sizeof(one));
        __fuse_news_note(one.gfid, fuse_ago(now, be32toh(one.age)));
    }
}

static void
fuse_news_answered(fuse_brick_t *brick, int error, dict_t *reply)
{
    pthread_mutex_lock(&mutex);
    __fuse_news_read(brick, error, reply);
    if (!--pending) {
        news.heard = asked;
        news.from_all = all_answer;
    }
    pthread_mutex_unlock(&mutex);
}

static int
fuse_news_cbk(call_frame_t *frame, void *brick, xlator_t *this, int32_t op_ret,
              int32_t op_errno, dict_t *reply)
{
    fuse_news_answered(brick, op_ret < 0 ? (op_errno ?: EIO) : 0, reply);
    STACK_DESTROY(frame->root);
    return 0;
}

static void
fuse_news_wind(xlator_t *this, fuse_brick_t *brick)
{
    fuse_private_t *priv = this->private;
    call_frame_t *frame = create_frame(this, this->ctx->pool);
    dict_t *xdata = dict_new();

    if (frame && xdata &&
        !dict_set_uint64(xdata, GF_NEWS_POSITION, brick->position)) {
        frame->root->op = frame->op = GF_FOP_IPC;
        frame->root->type = GF_OP_TYPE_FOP;
        frame->root->pid = priv->client_pid_set ? priv->client_pid : 0;
        STACK_WIND_COOKIE(frame, fuse_news_cbk, brick, brick->client,
                          brick->client->fops->ipc, GF_IPC_NEWS, xdata);
    } else {
        if (frame)
            STACK_DESTROY(frame->root);
        fuse_news_answered(brick, ENOMEM, NULL);
    }
    if (xdata)
        dict_unref(xdata);
}

/* Finds no brick in a graph that has storage of its own, so nothing is heard. */
static void
__fuse_news_find_bricks(xlator_t *active)
{
    xlator_t *each = NULL;

    if (top)
        all_changed = max(all_changed, fuse_now());
    GF_FREE(bricks);
    bricks = GF_CALLOC(active->graph->xl_count, sizeof(*bricks),
                       gf_fuse_mt_node_t);
    top = bricks ? active : NULL;
    brick_count = 0;
    for (each = active->graph->first; bricks && each; each = each->next) {
        if (!strcmp(each->type, "protocol/client") &&
            brick_count < active->graph->xl_count)
            bricks[brick_count++].client = each;
    }
}

/* Starts a round, unless one is under way. For one thread only. */
void
fuse_news_ask(xlator_t *this)
{
    xlator_t *active = fuse_active_subvol(this);
    int count = 0;
    int i = 0;

    pthread_mutex_lock(&mutex);
    if (!pending && active) {
        if (active != top)
            __fuse_news_find_bricks(active);
        count = pending = brick_count;
        asked = fuse_now();
        all_answer = _gf_true;
    }
    pthread_mutex_unlock(&mutex);

    for (i = 0; i < count; i++)
        fuse_news_wind(this, &bricks[i]);
}
