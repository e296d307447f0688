/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Lets claims take turns, so that a busy one builds no queue before the others.
 *
 * Queues form anywhere: in the client, the sockets, a brick's threads or the
 * processors. None of these knows claims, so the requests wait here instead. A
 * claim's window is the number that may run at once. It shrinks while the
 * rounds of news take longer than usual, and grows again while they do not,
 * like TCP's. The busy claim pays for that: see docs/performance.md.
 *
 * A claim has no window while no other one is active, on any machine. The news
 * say that, too. Claims with one scope share their turns.
 *
 * All times here decide only the order of requests, and no result. */

#include <glusterfs/turns.h>

#include "fuse-coherence.h"

#define TICK (100 * MILLISECOND)
/* A window shrinks by the load of a round, up to this many percent. */
#define MOST_LOAD 400
/* A window grows after so many rounds without a queue. */
#define CALM_ROUNDS 8
/* It also grows if it has made its claim this many times slower. The queue is
 * then that of others, or the node's processors are busy. */
#define MOST_LOSS 4
/* A sync waits for all that the disk has to write. So a claim that has written
 * this much also has a queue while one of its requests takes this long. */
#define MANY_BYTES (8 * GF_UNIT_MB)
#define DISK_DELAY (50 * MILLISECOND)
#define DISK_LOAD 200
/* A request may wait for one that has no turn yet, or for a dead brick. So its
 * turn ends after this time. */
#define TURN_TIME (250 * MILLISECOND)
/* A window that has not been filled for this time is lifted. */
#define WINDOW_TIME (2000 * MILLISECOND)
/* write-behind answers at once. It may keep this much for each turn, */
#define TURN_BYTES (128 * GF_UNIT_KB)
/* and this much for a claim without a window. */
#define MOST_BEHIND (64 * GF_UNIT_MB)

typedef struct fuse_turns {
    struct list_head list; /* in `active`, unless active_at is 0 */
    struct list_head waiting;
    struct list_head running; /* the oldest first */
    int count;                /* of those */
    int peak;                 /* since the last round, with write-behind's */
    int window;               /* 0 for none */
    uint64_t ended;           /* since the last round */
    uint64_t rate;            /* of those, for a second */
    uint64_t free_rate;       /* before the window */
    uint64_t written;         /* bytes; each round forgets a part */
    uint64_t calm_rounds;
    uint64_t active_at;
    uint64_t filled_at;
    xlator_t *home;      /* of its latest request */
    uint64_t last_round; /* when it began */
    uint64_t steered_at;
} fuse_turns_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t woken;
static fuse_turns_t scopes[GF_SCOPES];
static struct list_head active = {&active, &active};

/* -- requests */

static gf_boolean_t
fuse_takes_turns(fuse_state_t *state)
{
    fuse_private_t *priv = state->this->private;

    switch (state->finh->opcode) {
        case FUSE_GETLK:
        case FUSE_SETLK:
        case FUSE_SETLKW: /* waits for as long as the holder likes */
        case FUSE_STATFS: /* the kubelet asks for idle claims, too */
            return _gf_false;
        case FUSE_RENAME:
        case FUSE_RENAME2:
            /* Between folders, it has a mutex that all claims share. */
            if (gf_uuid_compare(state->resolve.pargfid,
                                state->resolve2.pargfid))
                return _gf_false;
    }
    /* A walk to a claim passes the root, which is nobody's activity. */
    if (priv->claims == FUSE_CLAIMS_LIMITED)
        return fuse_claim_budget(state->this, fuse_kernel_inode(state)) != NULL;
    return priv->claims != FUSE_CLAIMS_MANAGED;
}

/* A pause stops all claims until these requests have ended. */
static gf_boolean_t
__fuse_has_room(fuse_turns_t *turns)
{
    return !turns->window || turns->count < turns->window || fuse_is_pausing();
}

static void
__fuse_begin_turn(fuse_turns_t *turns, fuse_state_t *state, uint64_t now)
{
    list_add_tail(&state->turn.list, &turns->running);
    state->turn.began = now;
    turns->count++;
    turns->peak = max(turns->peak, turns->count);
}

static void
__fuse_end_turn(fuse_turns_t *turns, fuse_state_t *state)
{
    list_del(&state->turn.list);
    state->turn.began = 0;
    turns->count--;
    turns->ended++;
}

gf_boolean_t
fuse_has_window(fuse_state_t *state)
{
    gf_boolean_t has = _gf_false;

    pthread_mutex_lock(&mutex);
    has = state->turn.of && state->turn.of->window;
    pthread_mutex_unlock(&mutex);
    return has;
}

/* Calls `resume` when it is the request's turn. */
void
fuse_take_turn(fuse_state_t *state, fuse_resume_fn_t resume)
{
    uint64_t now = gf_now_ns();
    xlator_t *home = fuse_home(state);
    fuse_turns_t *turns = NULL;
    gf_boolean_t waits = _gf_false;

    if (!fuse_takes_turns(state)) {
        resume(state);
        return;
    }
    turns = state->turn.of = &scopes[fuse_scope(state)];
    state->wait.done = resume;

    pthread_mutex_lock(&mutex);
    if (!turns->active_at) {
        INIT_LIST_HEAD(&turns->waiting);
        INIT_LIST_HEAD(&turns->running);
        list_add(&turns->list, &active);
        pthread_cond_signal(&woken);
    }
    turns->home = home;
    turns->active_at = now;
    waits = (!__fuse_has_room(turns) || !list_empty(&turns->waiting)) &&
            fuse_keep_payload(state);
    if (waits) {
        list_add_tail(&state->wait.list, &turns->waiting);
        turns->filled_at = now;
    } else {
        __fuse_begin_turn(turns, state, now);
    }
    pthread_mutex_unlock(&mutex);
    if (!waits)
        resume(state);
}

void
fuse_end_turn(fuse_state_t *state)
{
    fuse_turns_t *turns = state->turn.of;

    if (!turns)
        return;
    pthread_mutex_lock(&mutex);
    if (state->turn.began) {
        __fuse_end_turn(turns, state);
        if (!list_empty(&turns->waiting))
            pthread_cond_signal(&woken);
    }
    pthread_mutex_unlock(&mutex);
}

/* Makes a write wait for the bricks if write-behind has enough of its claim.
 * With a window it waits for their disks, too, or the next sync of another
 * claim would have to. */
void
fuse_limit_write_behind(fuse_state_t *state)
{
    fuse_turns_t *turns = state->turn.of;
    uint64_t behind = fuse_claim_unanswered(state);
    gf_boolean_t waits = behind > MOST_BEHIND;

    if (turns) {
        pthread_mutex_lock(&mutex);
        turns->written += state->size;
        turns->peak = max(turns->peak,
                          (int)(min(behind, MOST_BEHIND) / TURN_BYTES));
        if (turns->window && behind > turns->window * TURN_BYTES) {
            turns->filled_at = gf_now_ns();
            state->io_flags |= O_DSYNC;
            waits = _gf_true;
        }
        pthread_mutex_unlock(&mutex);
    }
    if (waits && (state->xdata || (state->xdata = dict_new())) &&
        dict_set_int8(state->xdata, GF_WRITE_THROUGH, 1))
        gf_log(state->this->name, GF_LOG_DEBUG, "a write stays behind");
}

/* -- windows */

static gf_boolean_t
__fuse_fills_disk(fuse_turns_t *turns, uint64_t now)
{
    fuse_state_t *oldest = list_first_entry(&turns->running, fuse_state_t,
                                            turn.list);

    return turns->written > MANY_BYTES && turns->count &&
           now > oldest->turn.began + DISK_DELAY;
}

static void
__fuse_steer(fuse_turns_t *turns, fuse_news_t *news, uint64_t now)
{
    uint64_t load = max(news->load,
                        __fuse_fills_disk(turns, now) ? DISK_LOAD : 0);
    gf_boolean_t has_queue = load > 100;
    uint64_t rate = turns->ended * GF_SEC_IN_NS / (now - turns->steered_at + 1);
    gf_boolean_t is_starved = _gf_false;

    turns->rate = (3 * turns->rate + rate) / 4;
    if (!turns->window)
        turns->free_rate = turns->rate = max(turns->rate, rate);
    is_starved = MOST_LOSS * turns->rate < turns->free_rate;

    turns->calm_rounds = has_queue ? 0 : turns->calm_rounds + 1;
    if (has_queue && !is_starved && turns->peak > 1) {
        turns->window = min(turns->window ?: INT_MAX, turns->peak);
        turns->window = max(turns->window * 100 / min(load, MOST_LOAD), 1);
        turns->filled_at = now;
    } else if (turns->window && turns->peak >= turns->window &&
               (is_starved || turns->calm_rounds >= CALM_ROUNDS)) {
        turns->window += 1 + turns->window / 4;
    }
    turns->peak = turns->count;
    turns->ended = 0;
    turns->written -= turns->written / 8;
}

/* Returns whether another round is needed soon. */
static gf_boolean_t
__fuse_review_window(fuse_turns_t *turns, fuse_news_t *news, uint64_t now)
{
    gf_boolean_t is_shared = news->active_scopes > 1 ||
                             active.next != active.prev;
    gf_boolean_t is_busy = turns->window || turns->peak > 1;

    if (news->heard != turns->last_round) {
        if (turns->last_round)
            __fuse_steer(turns, news, now);
        turns->last_round = news->heard;
        turns->steered_at = now;
    }
    /* A brick that hangs is no queue. */
    if (!is_shared || now > news->heard + WINDOW_TIME || news->are_unknown ||
        now > turns->filled_at + WINDOW_TIME)
        turns->window = 0;
    return is_busy && is_shared;
}

/* Moves the requests whose turn has come to `ready`. */
static void
__fuse_give_turns(fuse_turns_t *turns, struct list_head *ready, uint64_t now)
{
    fuse_state_t *state = NULL;

    while (turns->count) {
        state = list_first_entry(&turns->running, fuse_state_t, turn.list);
        if (now < state->turn.began + TURN_TIME)
            break;
        __fuse_end_turn(turns, state);
    }
    while (!list_empty(&turns->waiting) && __fuse_has_room(turns)) {
        state = list_first_entry(&turns->waiting, fuse_state_t, wait.list);
        list_move_tail(&state->wait.list, ready);
        __fuse_begin_turn(turns, state, now);
        turns->active_at = turns->filled_at = now;
    }
    if (!turns->count && now > turns->active_at + GF_ACTIVE_MS * MILLISECOND) {
        list_del(&turns->list);
        *turns = (fuse_turns_t){0};
    }
}

/* Tells the bricks which claims are active, and times their answers. */
static void
fuse_turns_tick(xlator_t *this)
{
    uint64_t now = gf_now_ns();
    fuse_turns_t *turns = NULL;
    xlator_t *due[GF_SCOPES];
    fuse_news_t news;
    int count = 0;
    int i = 0;

    pthread_mutex_lock(&mutex);
    list_for_each_entry(turns, &active, list)
    {
        news = fuse_news(turns->home);
        if (turns->active_at + 2 * TICK >= now)
            fuse_news_note_active(turns - scopes, turns->home);
        if (!__fuse_review_window(turns, &news, now) &&
            (turns->active_at < news.heard ||
             now <= news.heard + GF_ACTIVE_MS * MILLISECOND / 3))
            continue;
        for (i = 0; i < count && due[i] != turns->home; i++)
            continue;
        if (i == count)
            due[count++] = turns->home;
    }
    pthread_mutex_unlock(&mutex);
    while (count)
        fuse_news_ask(this, due[--count]);
}

static void *
fuse_turns_thread(void *this)
{
    struct list_head ready = {&ready, &ready};
    fuse_turns_t *turns = NULL;
    fuse_turns_t *next = NULL;
    fuse_state_t *state = NULL;
    struct timespec until;
    uint64_t tick = 0;

    THIS = this;
    for (;;) {
        if (gf_now_ns() >= tick) {
            fuse_turns_tick(this);
            tick = gf_now_ns() + TICK;
        }
        pthread_mutex_lock(&mutex);
        list_for_each_entry_safe(turns, next, &active, list)
            __fuse_give_turns(turns, &ready, gf_now_ns());
        until = (struct timespec){tick / GF_SEC_IN_NS, tick % GF_SEC_IN_NS};
        if (list_empty(&active))
            pthread_cond_wait(&woken, &mutex);
        else if (list_empty(&ready))
            pthread_cond_timedwait(&woken, &mutex, &until);
        pthread_mutex_unlock(&mutex);

        while (!list_empty(&ready)) {
            state = list_first_entry(&ready, fuse_state_t, wait.list);
            list_del(&state->wait.list);
            state->wait.done(state);
        }
    }
    return NULL;
}

int
fuse_turns_start(xlator_t *this)
{
    pthread_t thread;

    fuse_cond_init(&woken);
    return gf_thread_create_detached(&thread, fuse_turns_thread, this,
                                     "fuseturn");
}
