/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* One clock for all clients of a volume. Clients stamp the changes, so that all
 * copies get the same times, but they take the time from the bricks.
 *
 * The volume's time is the later of two, and a lookup's reply updates both:
 * - the median of the bricks' clocks;
 * - the floor: the latest stamp of any client, running on a tenth too slowly.
 * So the volume's time slows down when the median steps back. */

#include <stdlib.h>

#include "glusterfs/list.h"
#include "glusterfs/volume-clock.h"

#define KEY_CLOCK "glusterfs.clock"
#define KEY_FLOOR "glusterfs.clock-floor"
#define REFRESH GF_NANOSECONDS(30, 0)
/* A brick that only restarts keeps its vote. */
#define VOTES_FOR GF_NANOSECONDS(600, 0)
/* The year 2200. Sums of later times could overflow, so those are ignored. */
#define MAX_SECONDS 7258118400

struct gf_brick_clock {
    struct list_head list;
    int64_t offset;      /* from our uptime */
    int64_t heard, gone; /* uptimes; gone is 0 while it is connected */
    char name[];         /* the same in each graph */
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head bricks = {&bricks, &bricks};
static int brick_count;
static int64_t median_offset, floor_offset, next_refresh;

static int64_t
read_clock(clockid_t clock)
{
    struct timespec now;

    clock_gettime(clock, &now);
    return GF_NANOSECONDS(now.tv_sec, now.tv_nsec);
}

int64_t
gf_clock_uptime(void)
{
    return read_clock(CLOCK_BOOTTIME);
}

static int64_t
own_offset(void)
{
    int64_t now = read_clock(CLOCK_REALTIME);

    return now - gf_clock_uptime();
}

static int64_t offset_at_start;

__attribute__((constructor)) static void
note_start(void)
{
    offset_at_start = own_offset();
}

time_t
gf_clock_steady(void)
{
    return (gf_clock_uptime() + offset_at_start) / GF_NANOSECONDS(1, 0);
}

/* -- the floor */

static int64_t
slowed(int64_t uptime)
{
    return uptime - uptime / 10;
}

/* Raises it to that time, and returns it. */
static int64_t
__floor_update(int64_t time, int64_t uptime)
{
    int64_t ahead = floor_offset + slowed(uptime) - time;

    if (ahead < 0 || ahead > GF_CLOCK_MOST_AHEAD)
        floor_offset = time - slowed(uptime);
    return floor_offset + slowed(uptime);
}

void
gf_clock_note_request(const struct timespec *stamp)
{
    if (stamp->tv_sec <= 0 || stamp->tv_sec > MAX_SECONDS ||
        stamp->tv_nsec < 0 || stamp->tv_nsec > GF_NANOSECONDS(1, 0))
        return;
    pthread_mutex_lock(&mutex);
    __floor_update(GF_NANOSECONDS(stamp->tv_sec, stamp->tv_nsec),
                   gf_clock_uptime());
    pthread_mutex_unlock(&mutex);
}

dict_t *
gf_clock_add_to_reply(dict_t *xdata)
{
    int64_t floor = 0;

    pthread_mutex_lock(&mutex);
    floor = floor_offset + slowed(gf_clock_uptime());
    pthread_mutex_unlock(&mutex);

    xdata = xdata ? dict_ref(xdata) : dict_new();
    if (xdata && (dict_set_int64(xdata, KEY_FLOOR, floor) ||
                  dict_set_int64(xdata, KEY_CLOCK, read_clock(CLOCK_REALTIME))))
        dict_del_sizen(xdata, KEY_FLOOR);
    return xdata;
}

/* -- the median */

static gf_boolean_t
has_vote(gf_brick_clock_t *brick, int64_t uptime)
{
    return !brick->gone || uptime < brick->gone + VOTES_FOR;
}

static int
compare_offsets(const void *left, const void *right)
{
    const int64_t *a = left, *b = right;

    return (*a > *b) - (*a < *b);
}

static void
__median_update(int64_t uptime)
{
    int64_t offsets[brick_count + 1];
    int64_t own = own_offset(), lower = 0, upper = 0;
    gf_brick_clock_t *brick = NULL;
    int count = 0;

    list_for_each_entry(brick, &bricks, list)
    {
        if (has_vote(brick, uptime))
            offsets[count++] = brick->offset;
    }
    if (!count)
        return;
    qsort(offsets, count, sizeof(*offsets), compare_offsets);
    lower = offsets[(count - 1) / 2];
    upper = offsets[count / 2];
    /* One of two bricks must not date all files a year ahead. */
    if (upper - lower > GF_CLOCK_MOST_AHEAD && own - lower < upper - own)
        median_offset = lower;
    else
        median_offset = upper;
}

/* Bricks of earlier releases do not tell their time. */
static int64_t
__median(int64_t uptime)
{
    return uptime + (brick_count ? median_offset : own_offset());
}

static gf_brick_clock_t *
__brick_named(const char *name)
{
    gf_brick_clock_t *brick = NULL;

    list_for_each_entry(brick, &bricks, list)
    {
        if (!strcmp(brick->name, name))
            return brick;
    }
    if ((brick = calloc(1, sizeof(*brick) + strlen(name) + 1))) {
        strcpy(brick->name, name);
        brick->offset = own_offset();
        list_add(&brick->list, &bricks);
        brick_count++;
    }
    return brick;
}

/* The brick read its clock between the request and now. An offset that fits
 * stays, so a slow reply does no harm. */
static void
__brick_update(gf_brick_clock_t *brick, int64_t time, int64_t asked)
{
    int64_t uptime = gf_clock_uptime();
    gf_boolean_t is_new = !brick->heard || brick->gone;
    gf_boolean_t fits = asked + brick->offset <= time &&
                        time <= uptime + brick->offset;

    brick->heard = uptime;
    brick->gone = 0;
    if (!fits)
        brick->offset = time - uptime;
    if (!fits || is_new)
        __median_update(uptime);
}

void
gf_clock_read_reply(gf_brick_clock_t **clock, const char *brick, int64_t asked,
                    dict_t *xdata)
{
    int64_t time = 0, floor = 0;

    if (!xdata || dict_get_int64(xdata, KEY_CLOCK, &time) ||
        dict_get_int64(xdata, KEY_FLOOR, &floor))
        return;
    dict_del_sizen(xdata, KEY_CLOCK);
    dict_del_sizen(xdata, KEY_FLOOR);
    if (time < 0 || time > GF_NANOSECONDS(MAX_SECONDS, 0))
        return;

    pthread_mutex_lock(&mutex);
    if (*clock || (*clock = __brick_named(brick)))
        __brick_update(*clock, time, asked);
    pthread_mutex_unlock(&mutex);
    gf_clock_advance(floor);
}

void
gf_clock_disconnected(gf_brick_clock_t *clock)
{
    pthread_mutex_lock(&mutex);
    if (clock && !clock->gone)
        clock->gone = gf_clock_uptime();
    pthread_mutex_unlock(&mutex);
}

gf_boolean_t
gf_clock_needs_lookup(void)
{
    int64_t uptime = gf_clock_uptime();
    gf_brick_clock_t *brick = NULL;
    gf_boolean_t is_stale = _gf_false;

    pthread_mutex_lock(&mutex);
    if (uptime >= next_refresh) {
        next_refresh = uptime + REFRESH;
        __median_update(uptime);
        list_for_each_entry(brick, &bricks, list)
        {
            is_stale |= has_vote(brick, uptime) &&
                        uptime > brick->heard + REFRESH;
        }
    }
    pthread_mutex_unlock(&mutex);
    return is_stale;
}

/* -- the volume's time */

int64_t
gf_clock_now(void)
{
    int64_t uptime = 0, now = 0;

    pthread_mutex_lock(&mutex);
    uptime = gf_clock_uptime();
    now = __floor_update(__median(uptime), uptime);
    pthread_mutex_unlock(&mutex);
    return now;
}

void
gf_clock_advance(int64_t time)
{
    int64_t uptime = 0, median = 0;

    pthread_mutex_lock(&mutex);
    uptime = gf_clock_uptime();
    median = __median(uptime);
    if (time > median && time <= median + GF_CLOCK_MOST_AHEAD)
        __floor_update(time, uptime);
    pthread_mutex_unlock(&mutex);
}

gf_boolean_t
gf_clock_is_future(int64_t seconds)
{
    return seconds > gf_clock_now() / GF_NANOSECONDS(1, 0) + 1;
}
