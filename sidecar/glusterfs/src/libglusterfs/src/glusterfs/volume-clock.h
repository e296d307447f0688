/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _VOLUME_CLOCK_H
#define _VOLUME_CLOCK_H

#include <glusterfs/dict.h>

/* The clock by which all clients stamp their changes. Times are nanoseconds
 * since the epoch. */

#define GF_NANOSECONDS(seconds, fraction) \
    ((int64_t)(seconds) * 1000000000 + (fraction))

/* A time that is further ahead came from a wrong clock, and is not waited for.
 * posix_time_replaces() has the same limit. */
#define GF_CLOCK_MOST_AHEAD GF_NANOSECONDS(60, 0)

typedef struct gf_brick_clock gf_brick_clock_t;

/* For timeouts: gf_time() without the steps since this process started. */
time_t
gf_clock_steady(void);

/* -- on a brick */

void
gf_clock_note_request(const struct timespec *stamp);

/* Returns a new reference to the xdata of a lookup's reply, or NULL. */
dict_t *
gf_clock_add_to_reply(dict_t *xdata);

/* -- in protocol/client */

/* Nanoseconds that no step of this machine's clock changes. */
int64_t
gf_clock_uptime(void);

/* *clock is NULL at first. `asked` is the uptime before the lookup. */
void
gf_clock_read_reply(gf_brick_clock_t **clock, const char *brick, int64_t asked,
                    dict_t *xdata);

void
gf_clock_disconnected(gf_brick_clock_t *clock);

/* -- above it */

int64_t
gf_clock_now(void);

/* Goes on from that time, unless it is past or too far ahead. */
void
gf_clock_advance(int64_t time);

gf_boolean_t
gf_clock_is_future(int64_t seconds);

/* Whether the caller should send a lookup to all bricks. */
gf_boolean_t
gf_clock_needs_lookup(void);

#endif
