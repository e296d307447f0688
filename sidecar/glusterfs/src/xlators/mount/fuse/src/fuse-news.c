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
 * The same rounds of questions bring the lost names for fuse-names.c, renew
 * this client's watch for fuse-recalls.c, and are timed for fuse-turns.c. */

#include <glusterfs/turns.h>

#include "fuse-coherence.h"

#define LATE (500 * MILLISECOND)
/* A brick's term, less the time in which the kernel applies an answer. */
#define WATCH_TERM (GF_RECALL_MS * MILLISECOND - SLACK / 2)
/* A brick has a queue if two answers in a row take this much longer than 1.5
 * times its calmest mean. A mean includes the network's jitter. It is slowly
 * forgotten, since the network can change. */
#define QUEUE_DELAY (3 * MILLISECOND / 10)
#define DRIFT (MILLISECOND / 100)
#define PLACES 65536
/* A place has a time in units of about a quarter of a second. */
#define UNIT_BITS 28

typedef struct {
    xlator_t *client;
    uint64_t position;
    uint64_t names_position;
    uint64_t grantee;
    gf_boolean_t is_down;
    /* The times of its answers, and 0 before the first: */
    uint64_t latest;
    uint64_t usual;   /* a moving mean */
    uint64_t calmest; /* the least of those */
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
static gf_boolean_t asks_again;
static gf_scopes_t watching;
static gf_scopes_t expiring;
static gf_boolean_t is_opening;
static gf_scopes_t active_now;
static fuse_news_t so_far;    /* of this round */
static uint64_t granted_term; /* for the watch, by the answers so far */

static gf_scopes_t active_next;          /* for the next round */
static uint64_t use_time[GF_SCOPES];     /* of the last request for a name */
static uint64_t renewal_time[GF_SCOPES]; /* when the watch is due for it */
static uint64_t watch_expiry[GF_SCOPES];
static uint64_t names_known_at; /* names lost in a gap have expired by then */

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
    fuse_lazy_opens_recall(gfid);
}

static void
__fuse_news_note_all(uint64_t time)
{
    all_changed = max(all_changed, time);
    fuse_lazy_opens_recall(NULL);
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
    copy.are_unknown = all_changed > gf_now_ns();
    copy.are_late = pending && gf_now_ns() > asked + LATE;
    pthread_mutex_unlock(&mutex);
    return copy;
}

static void
__fuse_news_read_names(fuse_brick_t *brick, dict_t *reply)
{
    uint32_t gap = 0;

    granted_term = WATCH_TERM;
    if (dict_get_uint64(reply, GF_NAMES_POSITION, &brick->names_position))
        return;
    if (!dict_get_uint32(reply, GF_NAMES_GAP, &gap))
        names_known_at = max(names_known_at,
                             fuse_ago(gf_now_ns(), gap) + NAME_TIME);
}

static void
__fuse_news_read_load(fuse_brick_t *brick, dict_t *reply, uint64_t duration)
{
    uint64_t sustained = min(duration, brick->latest);
    uint64_t tolerated = 0;
    uint32_t count = 0;

    brick->latest = duration;
    brick->usual = brick->usual ? (3 * brick->usual + duration) / 4 : duration;
    brick->calmest = min((brick->calmest ?: duration) + DRIFT, brick->usual);
    tolerated = brick->calmest * 3 / 2 + QUEUE_DELAY;
    so_far.load = max(so_far.load, 100 * sustained / tolerated);
    if (!dict_get_uint32(reply, GF_ACTIVE, &count))
        so_far.active_scopes = max(so_far.active_scopes, count);
}

static void
__fuse_news_read(fuse_brick_t *brick, int error, dict_t *reply)
{
    uint64_t now = gf_now_ns();
    data_t *data = reply ? dict_get_sizen(reply, GF_NEWS) : NULL;
    gf_news_t one;
    uint64_t grantee = 0;
    uint32_t gap = 0;
    size_t at = 0;

    if (!error &&
        (!reply || dict_get_uint64(reply, GF_NEWS_POSITION, &brick->position)))
        error = EOPNOTSUPP;
    if (error)
        all_answer = _gf_false;

    /* A stock brick logs each such question as an error. */
    if (error == EOPNOTSUPP)
        all_changed = now + LEASE_SECONDS * (uint64_t)GF_SEC_IN_NS;
    if (brick->is_down != (error == ENOTCONN) || (error && error != ENOTCONN))
        __fuse_news_note_all(now);
    brick->is_down = error == ENOTCONN;
    if (error)
        return;

    __fuse_news_read_load(brick, reply, now - asked);
    __fuse_news_read_names(brick, reply);
    if (!dict_get_uint32(reply, GF_NEWS_GAP, &gap))
        __fuse_news_note_all(fuse_ago(now, gap));
    if (!dict_get_uint64(reply, GF_GRANTEE, &grantee) && brick->grantee &&
        grantee != brick->grantee)
        __fuse_news_note_all(now);
    brick->grantee = grantee;
    for (at = 0; data && at + sizeof(one) <= data->len; at += sizeof(one)) {
        memcpy(&one, data->data + at, sizeof(one));
        __fuse_news_note(one.gfid, fuse_ago(now, be32toh(one.age)));
    }
}

static void
__fuse_news_end_round(void)
{
    news = so_far;
    news.heard = asked;
    news.from_all = all_answer;
    for (int scope = 0; scope < GF_SCOPES; scope++) {
        if (gf_scopes_have(&watching, scope)) {
            watch_expiry[scope] = asked + granted_term;
            renewal_time[scope] = asked + granted_term / 3;
        }
    }
}

static void
fuse_news_answered(xlator_t *this, fuse_brick_t *brick, int error,
                   dict_t *reply)
{
    gf_boolean_t is_last = _gf_false;
    gf_boolean_t repeats = _gf_false;

    pthread_mutex_lock(&mutex);
    __fuse_news_read(brick, error, reply);
    if ((is_last = !--pending))
        __fuse_news_end_round();
    repeats = is_last && asks_again;
    pthread_mutex_unlock(&mutex);
    if (fuse_has_recalled_opens())
        fuse_lazy_opens_send(this);
    if (is_last)
        fuse_wake();
    if (repeats)
        fuse_news_ask(this);
}

/* A recall lets its change through after the next round. From then on, a stat
 * must ask the bricks. An open file is spared, or each read would ask too. */
static void
fuse_end_grants(xlator_t *this, data_t *changes)
{
    uint64_t now = gf_now_ns();
    inode_t *inode = NULL;
    gf_news_t one;

    for (size_t at = 0; at + sizeof(one) <= changes->len; at += sizeof(one)) {
        memcpy(&one, changes->data + at, sizeof(one));
        if (!(inode = fuse_known_inode(one.gfid)))
            continue;
        WITH_NODE(node, this, inode)
        {
            if (node->opens || now >= node->lease.read_grant_end)
                continue;
            node->lease.read_grant_end = 0;
            node->is_attr_unstable = _gf_true;
            node->stable_time = node->recall_end = now + QUIET_TIME;
            fuse_drop_attr(this, inode_to_fuse_nodeid(inode));
            node->touch_time = gf_now_ns();
        }
        inode_unref(inode);
    }
}

static int
fuse_news_cbk(call_frame_t *frame, void *brick, xlator_t *this, int32_t op_ret,
              int32_t op_errno, dict_t *reply)
{
    data_t *names = op_ret >= 0 && reply ? dict_get_sizen(reply, GF_NAMES)
                                         : NULL;
    data_t *changes = op_ret >= 0 && reply ? dict_get_sizen(reply, GF_NEWS)
                                           : NULL;

    if (changes)
        fuse_end_grants(this, changes);
    if (names)
        fuse_names_reported(this, names);
    fuse_news_answered(this, brick, op_ret < 0 ? (op_errno ?: EIO) : 0, reply);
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
        !dict_set_static_bin(xdata, GF_EXPIRING, &expiring, sizeof(expiring)) &&
        !dict_set_static_bin(xdata, GF_ACTIVE, &active_now,
                             sizeof(active_now)) &&
        !(is_opening && dict_set_int8(xdata, GF_OPENING, 1)) &&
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
        fuse_news_answered(this, brick, ENOMEM, NULL);
    }
    if (xdata)
        dict_unref(xdata);
}

/* Finds no brick in a graph with its own storage, so nothing is heard. */
static void
__fuse_news_find_bricks(xlator_t *active)
{
    xlator_t *each = NULL;

    if (top)
        __fuse_news_note_all(gf_now_ns());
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

static void
__fuse_news_begin_round(void)
{
    asked = gf_now_ns();
    all_answer = _gf_true;
    asks_again = _gf_false;
    granted_term = 0;
    so_far = (fuse_news_t){0};
    active_now = active_next;
    watching = active_next = (gf_scopes_t){0};
    expiring = fuse_expiring_scopes();
    is_opening = fuse_has_recalled_opens();
    for (int scope = 0; scope < GF_SCOPES; scope++) {
        if (asked < use_time[scope] + WATCH_TERM)
            gf_scopes_add(&watching, scope);
        if (asked < names_known_at)
            gf_scopes_add(&expiring, scope);
    }
}

/* The next round tells the bricks that these have had requests. */
void
fuse_news_note_active(gf_scopes_t *scopes)
{
    pthread_mutex_lock(&mutex);
    for (size_t i = 0; i < sizeof(scopes->bits); i++)
        active_next.bits[i] |= scopes->bits[i];
    pthread_mutex_unlock(&mutex);
}

/* Starts a round, unless one is under way or the bricks do not know news. */
void
fuse_news_ask(xlator_t *this)
{
    xlator_t *active = fuse_active_subvol(this);
    int count = 0;
    int i = 0;

    pthread_mutex_lock(&mutex);
    if (!pending && active && all_changed <= gf_now_ns()) {
        if (active != top)
            __fuse_news_find_bricks(active);
        count = pending = brick_count;
        __fuse_news_begin_round();
    }
    pthread_mutex_unlock(&mutex);

    for (i = 0; i < count; i++)
        fuse_news_wind(this, &bricks[i]);
}

/* The same, but a round that is under way is followed by another. */
void
fuse_news_ask_again(xlator_t *this)
{
    pthread_mutex_lock(&mutex);
    asks_again = _gf_true;
    pthread_mutex_unlock(&mutex);
    fuse_news_ask(this);
}

static gf_boolean_t
__fuse_news_never_come(uint64_t now)
{
    return all_changed > now || (top && !brick_count);
}

/* Whether a request may go on. It does not wait for news that cannot come: the
 * names from a silent brick have expired by themselves. */
static gf_boolean_t
__fuse_news_suffice(gf_boolean_t are_fresh, uint64_t since)
{
    uint64_t now = gf_now_ns();

    if (are_fresh)
        return now >= min(names_known_at, since + NAME_TIME);
    return pending ? now > asked + NAME_TIME : __fuse_news_never_come(now);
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

/* Begins or renews the watch of a scope, and does not wait for that. Returns
 * the time until which other clients' renames surely recall this
 * one's folders. */
uint64_t
fuse_news_watch(xlator_t *this, int scope)
{
    uint64_t now = gf_now_ns();
    gf_boolean_t is_due = _gf_false;
    uint64_t expiry = 0;

    pthread_mutex_lock(&mutex);
    use_time[scope] = now;
    is_due = now >= renewal_time[scope] &&
             !(pending && gf_scopes_have(&watching, scope));
    if (now >= names_known_at)
        expiry = __fuse_news_never_come(now) ? UINT64_MAX : watch_expiry[scope];
    pthread_mutex_unlock(&mutex);
    if (is_due)
        fuse_news_ask_again(this);
    return expiry;
}
