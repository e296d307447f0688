/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* When other clients have last changed each file, as the bricks report it.
 *
 * That time is an upper bound. Files share hash buckets, and whatever may hide
 * a change counts as one of all files: a gap in a brick's news, a brick that
 * comes or goes, another graph.
 *
 * The same rounds of questions bring the lost names for fuse-names.c. */

#include <glusterfs/timer.h>

#include "fuse-coherence.h"

#define LATE (500 * MILLISECOND)
/* Leaves time for a round, and for the expiry of its names. */
#define POLL (WATCH * 2 / 3)
#define PLACES 65536
/* A place has a time in units of about a quarter of a second. */
#define UNIT_BITS 28

typedef struct {
    xlator_t *client;
    uint64_t position;
    uint64_t names_position;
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

/* See fuse-paths.c. */
static uint64_t watch_until[GF_SCOPES];
static uint64_t poll_until;
static gf_timer_t *poll_timer;
static gf_scopes_t watching;        /* in this round */
static uint64_t watched[GF_SCOPES]; /* when its last finished round began */
static gf_scopes_t others_so_far;   /* in this round */
static gf_scopes_t others;          /* in the last finished round */
static uint64_t names_known_at;     /* names lost in a gap have expired by then */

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
    copy.are_unknown = all_changed > fuse_now();
    copy.are_late = pending && fuse_now() > asked + LATE;
    pthread_mutex_unlock(&mutex);
    return copy;
}

static void
__fuse_news_read_names(fuse_brick_t *brick, dict_t *reply)
{
    data_t *scopes = dict_get_sizen(reply, GF_WATCHED);
    uint32_t gap = 0;
    int i = 0;

    if (!scopes || scopes->len != sizeof(others) ||
        dict_get_uint64(reply, GF_NAMES_POSITION, &brick->names_position))
        return; /* a brick before 0.3.0 */

    for (i = 0; i < sizeof(others); i++)
        others_so_far.bits[i] |= scopes->data[i];
    if (!dict_get_uint32(reply, GF_NAMES_GAP, &gap))
        names_known_at = max(names_known_at,
                             fuse_ago(fuse_now(), gap) + NAME_TIME);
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

    __fuse_news_read_names(brick, reply);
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
    gf_boolean_t is_last = _gf_false;
    int scope = 0;

    pthread_mutex_lock(&mutex);
    __fuse_news_read(brick, error, reply);
    if ((is_last = !--pending)) {
        news.heard = asked;
        news.from_all = all_answer;
        others = others_so_far;
        for (scope = 0; scope < GF_SCOPES; scope++) {
            if (gf_scopes_have(&watching, scope))
                watched[scope] = asked;
        }
    }
    pthread_mutex_unlock(&mutex);
    if (is_last)
        fuse_wake();
}

static int
fuse_news_cbk(call_frame_t *frame, void *brick, xlator_t *this, int32_t op_ret,
              int32_t op_errno, dict_t *reply)
{
    data_t *names = op_ret >= 0 && reply ? dict_get_sizen(reply, GF_NAMES) : NULL;

    if (names)
        fuse_names_reported(this, names);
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
        !dict_set_static_bin(xdata, GF_WATCHED, &watching, sizeof(watching)) &&
        !dict_set_uint64(xdata, GF_NAMES_POSITION, brick->names_position) &&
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

/* Starts a round, unless one is under way or the bricks do not know news. */
void
fuse_news_ask(xlator_t *this)
{
    xlator_t *active = fuse_active_subvol(this);
    int count = 0;
    int i = 0;

    pthread_mutex_lock(&mutex);
    if (!pending && active && all_changed <= fuse_now()) {
        if (active != top)
            __fuse_news_find_bricks(active);
        count = pending = brick_count;
        asked = fuse_now();
        all_answer = _gf_true;
        watching = others_so_far = (gf_scopes_t){0};
        for (i = 0; i < GF_SCOPES; i++) {
            if (asked < watch_until[i])
                gf_scopes_add(&watching, i);
        }
    }
    pthread_mutex_unlock(&mutex);

    for (i = 0; i < count; i++)
        fuse_news_wind(this, &bricks[i]);
}

/* Whether a request may go on. It does not wait for news that cannot come: the
 * names from a silent brick have expired by themselves. */
static gf_boolean_t
__fuse_news_suffice(gf_boolean_t are_fresh, uint64_t since)
{
    uint64_t now = fuse_now();

    if (are_fresh)
        return now >= min(names_known_at, since + NAME_TIME);
    return pending ? now > asked + NAME_TIME
                   : all_changed > now || (top && !brick_count);
}

/* Whether all names are known that were lost before that time. Asks if not. */
gf_boolean_t
fuse_news_are_from(xlator_t *this, uint64_t time)
{
    gf_boolean_t are_fresh = _gf_false;
    gf_boolean_t suffice = _gf_false;

    pthread_mutex_lock(&mutex);
    are_fresh = news.heard >= time;
    suffice = __fuse_news_suffice(are_fresh, time);
    pthread_mutex_unlock(&mutex);
    if (!are_fresh)
        fuse_news_ask(this);
    return suffice;
}

/* The same for the folders of a scope whose rename had returned by then. */
gf_boolean_t
fuse_news_cover(xlator_t *this, int scope, uint64_t time)
{
    gf_boolean_t are_fresh = _gf_false;
    gf_boolean_t suffice = _gf_false;

    pthread_mutex_lock(&mutex);
    watch_until[scope] = max(watch_until[scope], fuse_now() + WATCH);
    are_fresh = time < watched[scope] + WATCH;
    suffice = __fuse_news_suffice(are_fresh, time);
    pthread_mutex_unlock(&mutex);
    if (!are_fresh)
        fuse_news_ask(this);
    return suffice;
}

static void
fuse_news_poll(void *this);

static void
__fuse_news_poll_later(xlator_t *this)
{
    if (!poll_timer && fuse_now() < poll_until)
        poll_timer = gf_timer_call_after(this->ctx, (struct timespec){0, POLL},
                                         fuse_news_poll, this);
}

static void
fuse_news_poll(void *this)
{
    pthread_mutex_lock(&mutex);
    poll_timer = NULL;
    __fuse_news_poll_later(this);
    pthread_mutex_unlock(&mutex);
    fuse_news_ask(this);
}

/* Keeps asking for a scope while the kernel caches a name that it gets now. */
void
fuse_news_watch(xlator_t *this, int scope)
{
    fuse_private_t *priv = this->private;
    uint64_t now = fuse_now();
    gf_boolean_t is_new = _gf_false;

    pthread_mutex_lock(&mutex);
    is_new = watch_until[scope] <= now || !poll_timer;
    poll_until = watch_until[scope] = now + fuse_nanoseconds(priv->entry_timeout);
    __fuse_news_poll_later(this);
    pthread_mutex_unlock(&mutex);
    if (is_new)
        fuse_news_ask(this);
}

/* No rename of a folder that the news have yet to report returns before this. */
uint64_t
fuse_news_hold_until(int scope)
{
    return __atomic_load_n(&watched[scope], __ATOMIC_RELAXED) + WATCH;
}

/* Whether another client may rely on news of a scope from before that time. */
gf_boolean_t
fuse_others_watch(int scope, uint64_t time)
{
    gf_boolean_t may_rely = _gf_true;

    pthread_mutex_lock(&mutex);
    may_rely = news.heard < time ? pending : gf_scopes_have(&others, scope);
    pthread_mutex_unlock(&mutex);
    return may_rely;
}
