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
 * Each replica set is asked in rounds of its own, so a silent one holds up no
 * other. A function's `home` is the only set that matters, or NULL for all.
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

/* Sets that share one of these only cache less. */
#define SET_PLACES 256

typedef struct {
    struct fuse_set *set;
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

/* Its bricks are asked in rounds, one round at a time. */
typedef struct fuse_set {
    struct fuse_set *next;
    struct fuse_set *next_asked; /* by the thread that has begun the round */
    xlator_t *xl;
    gf_boolean_t is_retired; /* the end of its round frees it */
    fuse_news_t news;

    int pending;
    uint64_t asked;
    gf_boolean_t all_answer;
    gf_boolean_t asks_again;
    gf_scopes_t watching;
    gf_scopes_t expiring;
    gf_boolean_t is_opening;
    gf_scopes_t active_now;
    fuse_news_t so_far;    /* of this round */
    uint64_t granted_term; /* for the watch, by the answers so far */

    gf_scopes_t active_next;          /* for the next round */
    uint64_t use_time[GF_SCOPES];     /* of the last request for a name */
    uint64_t renewal_time[GF_SCOPES]; /* when the watch is due for it */
    uint64_t watch_expiry[GF_SCOPES];
    gf_boolean_t was_silent; /* in the last round, all bricks */
    uint64_t names_known_at; /* names lost in a gap have expired by then */

    int brick_count;
    fuse_brick_t bricks[];
} fuse_set_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static uint32_t changed[PLACES];
static _Atomic uint64_t set_changed[SET_PLACES]; /* all files of that set */
static _Atomic uint64_t any_set_changed;
static _Atomic uint64_t all_changed;

static glusterfs_graph_t *_Atomic graph;
static fuse_set_t *sets;

/* A home in another graph may have been released. */
static gf_boolean_t
fuse_is_current(xlator_t *home)
{
    return home && home->graph == graph;
}

#define FOR_SETS(set, home)                            \
    for (fuse_set_t *set = sets; set; set = set->next) \
        if (!fuse_is_current(home) || set->xl == (home))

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
__fuse_news_note_set(fuse_set_t *set, uint64_t time)
{
    _Atomic uint64_t *place = &set_changed[set->xl->xl_id % SET_PLACES];

    *place = max(*place, time);
    any_set_changed = max(any_set_changed, time);
    fuse_lazy_opens_recall(NULL);
}

/* Call fuse_news() first, to know up to when this is complete. */
uint64_t
fuse_last_change(uuid_t gfid, xlator_t *home)
{
    uint64_t unit = __atomic_load_n(fuse_place_of(gfid), __ATOMIC_RELAXED);
    uint64_t of_set = fuse_is_current(home)
                          ? set_changed[home->xl_id % SET_PLACES]
                          : any_set_changed;

    return max(max(unit << UNIT_BITS, of_set), all_changed);
}

fuse_news_t
fuse_news(xlator_t *home)
{
    fuse_news_t sum = {0};
    uint64_t now = gf_now_ns();

    pthread_mutex_lock(&mutex);
    sum.heard = sets ? UINT64_MAX : 0;
    sum.from_all = sets != NULL;
    sum.are_unknown = all_changed > now;
    FOR_SETS(set, home)
    {
        sum.heard = min(sum.heard, set->news.heard);
        sum.from_all &= set->news.from_all;
        sum.load = max(sum.load, set->news.load);
        sum.active_scopes = max(sum.active_scopes, set->news.active_scopes);
        sum.are_late |= set->pending && now > set->asked + LATE;
    }
    pthread_mutex_unlock(&mutex);
    return sum;
}

static void
__fuse_news_read_names(fuse_brick_t *brick, dict_t *reply)
{
    fuse_set_t *set = brick->set;
    uint32_t gap = 0;

    set->granted_term = WATCH_TERM;
    if (dict_get_uint64(reply, GF_NAMES_POSITION, &brick->names_position))
        return;
    if (!dict_get_uint32(reply, GF_NAMES_GAP, &gap))
        set->names_known_at = max(set->names_known_at,
                                  fuse_ago(gf_now_ns(), gap) + NAME_TIME);
}

static void
__fuse_news_read_load(fuse_brick_t *brick, dict_t *reply, uint64_t duration)
{
    fuse_news_t *so_far = &brick->set->so_far;
    uint64_t sustained = min(duration, brick->latest);
    uint64_t tolerated = 0;
    uint32_t count = 0;

    brick->latest = duration;
    brick->usual = brick->usual ? (3 * brick->usual + duration) / 4 : duration;
    brick->calmest = min((brick->calmest ?: duration) + DRIFT, brick->usual);
    tolerated = brick->calmest * 3 / 2 + QUEUE_DELAY;
    so_far->load = max(so_far->load, 100 * sustained / tolerated);
    if (!dict_get_uint32(reply, GF_ACTIVE, &count))
        so_far->active_scopes = max(so_far->active_scopes, count);
}

static void
__fuse_news_read(fuse_brick_t *brick, int error, dict_t *reply)
{
    fuse_set_t *set = brick->set;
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
        set->all_answer = _gf_false;

    /* A stock brick logs each such question as an error. */
    if (error == EOPNOTSUPP)
        all_changed = now + LEASE_SECONDS * (uint64_t)GF_SEC_IN_NS;
    if (brick->is_down != (error == ENOTCONN) || (error && error != ENOTCONN))
        __fuse_news_note_set(set, now);
    brick->is_down = error == ENOTCONN;
    if (error)
        return;

    __fuse_news_read_load(brick, reply, now - set->asked);
    __fuse_news_read_names(brick, reply);
    if (!dict_get_uint32(reply, GF_NEWS_GAP, &gap))
        __fuse_news_note_set(set, fuse_ago(now, gap));
    if (!dict_get_uint64(reply, GF_GRANTEE, &grantee) && brick->grantee &&
        grantee != brick->grantee)
        __fuse_news_note_set(set, now);
    brick->grantee = grantee;
    for (at = 0; data && at + sizeof(one) <= data->len; at += sizeof(one)) {
        memcpy(&one, data->data + at, sizeof(one));
        __fuse_news_note(one.gfid, fuse_ago(now, be32toh(one.age)));
    }
}

static void
__fuse_news_end_round(fuse_set_t *set)
{
    set->news = set->so_far;
    set->news.heard = set->asked;
    set->news.from_all = set->all_answer;
    set->was_silent = !set->granted_term;
    for (int scope = 0; scope < GF_SCOPES; scope++) {
        if (gf_scopes_have(&set->watching, scope)) {
            set->watch_expiry[scope] = set->asked + set->granted_term;
            set->renewal_time[scope] = set->asked + set->granted_term / 3;
        }
    }
}

static void
fuse_news_answered(xlator_t *this, fuse_brick_t *brick, int error,
                   dict_t *reply)
{
    fuse_set_t *set = brick->set;
    xlator_t *home = set->xl;
    gf_boolean_t is_last = _gf_false;
    gf_boolean_t repeats = _gf_false;

    pthread_mutex_lock(&mutex);
    __fuse_news_read(brick, error, reply);
    if ((is_last = !--set->pending))
        __fuse_news_end_round(set);
    repeats = is_last && set->asks_again;
    if (is_last && set->is_retired)
        GF_FREE(set);
    pthread_mutex_unlock(&mutex);
    if (fuse_has_recalled_opens())
        fuse_lazy_opens_send(this);
    if (is_last)
        fuse_wake();
    if (repeats)
        fuse_news_ask(this, home);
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
    fuse_set_t *set = brick->set;
    dict_t *xdata = dict_new();

    if (frame && xdata &&
        !dict_set_static_bin(xdata, GF_WATCHED, &set->watching,
                             sizeof(set->watching)) &&
        !dict_set_static_bin(xdata, GF_EXPIRING, &set->expiring,
                             sizeof(set->expiring)) &&
        !dict_set_static_bin(xdata, GF_ACTIVE, &set->active_now,
                             sizeof(set->active_now)) &&
        !(set->is_opening && dict_set_int8(xdata, GF_OPENING, 1)) &&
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

/* Returns false without memory. */
static gf_boolean_t
__fuse_news_add_set(xlator_t *xl)
{
    fuse_set_t *set = GF_CALLOC(
        1, sizeof(*set) + xl->graph->xl_count * sizeof(fuse_brick_t),
        gf_fuse_mt_node_t);

    if (!set)
        return _gf_false;
    for (xlator_t *each = xl->graph->first; each; each = each->next) {
        if (!strcmp(each->type, "protocol/client") && gf_set_has(xl, each))
            set->bricks[set->brick_count++] = (fuse_brick_t){set, each};
    }
    set->xl = xl;
    set->next = sets;
    if (set->brick_count)
        sets = set;
    else
        GF_FREE(set);
    return _gf_true;
}

static void
__fuse_news_retire_sets(void)
{
    for (fuse_set_t *set = NULL; (set = sets);) {
        sets = set->next;
        set->is_retired = _gf_true;
        if (!set->pending)
            GF_FREE(set);
    }
}

/* Finds no brick in a graph with its own storage, so nothing is heard. */
static void
__fuse_news_follow_graph(xlator_t *active)
{
    xlator_t *dht = NULL;
    xlator_list_t whole = {active};

    if (!active || (graph && active->graph->id <= graph->id))
        return;
    if (graph) {
        all_changed = max(all_changed, gf_now_ns());
        fuse_lazy_opens_recall(NULL);
    }
    __fuse_news_retire_sets();
    dht = gf_dht_below(active);
    for (xlator_list_t *set = dht ? dht->children : &whole; set;
         set = set->next) {
        if (!__fuse_news_add_set(set->xlator)) {
            __fuse_news_retire_sets();
            return;
        }
    }
    graph = active->graph;
}

static void
__fuse_news_begin_round(fuse_set_t *set)
{
    set->pending = set->brick_count;
    set->asked = gf_now_ns();
    set->all_answer = _gf_true;
    set->asks_again = _gf_false;
    set->granted_term = 0;
    set->so_far = (fuse_news_t){0};
    set->active_now = set->active_next;
    set->watching = set->active_next = (gf_scopes_t){0};
    set->expiring = fuse_expiring_scopes();
    set->is_opening = fuse_has_recalled_opens();
    for (int scope = 0; scope < GF_SCOPES; scope++) {
        if (set->asked < set->use_time[scope] + WATCH_TERM)
            gf_scopes_add(&set->watching, scope);
        if (set->asked < set->names_known_at)
            gf_scopes_add(&set->expiring, scope);
    }
}

/* The next round tells the bricks that this scope has had requests. */
void
fuse_news_note_active(int scope, xlator_t *home)
{
    pthread_mutex_lock(&mutex);
    FOR_SETS(set, home)
    {
        gf_scopes_add(&set->active_next, scope);
    }
    pthread_mutex_unlock(&mutex);
}

/* Asks the sets whose news are older than `heard`. */
static void
fuse_news_begin(xlator_t *this, xlator_t *home, uint64_t heard,
                gf_boolean_t repeats)
{
    xlator_t *active = fuse_active_subvol(this);
    fuse_set_t *asked = NULL;
    fuse_set_t *next = NULL;

    pthread_mutex_lock(&mutex);
    __fuse_news_follow_graph(active);
    FOR_SETS(set, home)
    {
        set->asks_again |= repeats;
        if (set->pending || set->news.heard >= heard ||
            all_changed > gf_now_ns())
            continue;
        __fuse_news_begin_round(set);
        set->next_asked = asked;
        asked = set;
    }
    pthread_mutex_unlock(&mutex);

    /* The last answer may free a set, or begin its next round. */
    for (; asked; asked = next) {
        next = asked->next_asked;
        for (int i = asked->brick_count - 1; i >= 0; i--)
            fuse_news_wind(this, &asked->bricks[i]);
    }
}

/* Starts a round, unless one is under way or the bricks do not know news. */
void
fuse_news_ask(xlator_t *this, xlator_t *home)
{
    fuse_news_begin(this, home, UINT64_MAX, _gf_false);
}

/* The same, but a round that is under way is followed by another. */
void
fuse_news_ask_again(xlator_t *this)
{
    fuse_news_begin(this, NULL, UINT64_MAX, _gf_true);
}

/* Asks each set whose news have that age. */
void
fuse_news_renew(xlator_t *this, uint64_t age)
{
    fuse_news_begin(this, NULL, gf_now_ns() - age, _gf_false);
}

static gf_boolean_t
__fuse_news_never_come(uint64_t now)
{
    return all_changed > now || (graph && !sets);
}

/* Whether a request may go on. It does not wait for news that cannot come: the
 * names from a silent brick have expired by themselves. */
static gf_boolean_t
__fuse_news_suffice(fuse_set_t *set, uint64_t since)
{
    uint64_t now = gf_now_ns();

    if (set->news.heard >= since)
        return now >= min(set->names_known_at, since + NAME_TIME);
    return set->pending ? now > set->asked + NAME_TIME
                        : __fuse_news_never_come(now);
}

/* Whether all names are known that were lost before that time. Asks if not. */
gf_boolean_t
fuse_news_are_from(xlator_t *this, xlator_t *home, uint64_t time)
{
    gf_boolean_t is_due = _gf_false;
    gf_boolean_t suffice = _gf_false;

    pthread_mutex_lock(&mutex);
    is_due = !sets;
    suffice = sets || __fuse_news_never_come(gf_now_ns());
    FOR_SETS(set, home)
    {
        is_due |= set->news.heard < time && !set->pending;
        suffice &= __fuse_news_suffice(set, time);
    }
    pthread_mutex_unlock(&mutex);
    if (is_due)
        fuse_news_begin(this, home, time, _gf_false);
    return suffice;
}

/* Begins or renews the watch of a request's scope, and does not wait for that.
 * Returns the time until which other clients' renames surely recall this one's
 * folders. A spread folder is renamed on all sets, so one may be silent. */
uint64_t
fuse_news_watch(fuse_state_t *state)
{
    xlator_t *home = fuse_home(state);
    int scope = fuse_scope(state);
    uint64_t now = gf_now_ns();
    gf_boolean_t is_due = _gf_false;
    gf_boolean_t is_heard = _gf_false;
    uint64_t expiry = UINT64_MAX;

    pthread_mutex_lock(&mutex);
    __fuse_news_follow_graph(state->active_subvol);
    FOR_SETS(set, home)
    {
        set->use_time[scope] = now;
        if (set->was_silent && now < set->asked + LATE)
            continue;
        is_due |= now >= set->renewal_time[scope] &&
                  !(set->pending && gf_scopes_have(&set->watching, scope));
        if (set->was_silent)
            continue;
        is_heard = _gf_true;
        expiry = min(expiry,
                     now >= set->names_known_at ? set->watch_expiry[scope] : 0);
    }
    if (__fuse_news_never_come(now))
        expiry = UINT64_MAX;
    else if (!is_heard)
        expiry = 0;
    pthread_mutex_unlock(&mutex);
    if (is_due)
        fuse_news_begin(state->this, home, UINT64_MAX, _gf_true);
    return expiry;
}
