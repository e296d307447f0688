/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _GF_FUSE_COMMON_H_
#define _GF_FUSE_COMMON_H_

/* What all layers use. design/client.md has the map of the layers. */

#include <glusterfs/homes.h>
#include <glusterfs/sharing.h>
#include <glusterfs/monotonic.h>

#include "fuse-bridge.h"

/* The kernel starts a timeout when the application's thread runs again. */
#define SLACK ((uint64_t)GF_SEC_IN_NS)

/* By default, a name without a lease has left all caches after this time. */
#define NAME_TIME (2 * (uint64_t)GF_SEC_IN_NS + SLACK)

#define MILLISECOND ((uint64_t)GF_MS_IN_NS)

static inline uint64_t
fuse_ago(uint64_t now, uint32_t milliseconds)
{
    return now - min(now, milliseconds * MILLISECOND);
}

static inline uint64_t
fuse_nanoseconds(double seconds)
{
    return seconds * GF_SEC_IN_NS;
}

/* For timeouts by that clock. */
static inline void
fuse_cond_init(pthread_cond_t *cond)
{
    pthread_condattr_t attr;

    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(cond, &attr);
    pthread_condattr_destroy(&attr);
}

/* An inode of the file that a request is about. It may be of an older graph
 * than state->fd and state->loc. */
static inline inode_t *
fuse_kernel_inode(fuse_state_t *state)
{
    return state->inode;
}

static inline gf_boolean_t
fuse_is_about_file(fuse_state_t *state)
{
    return state->finh->nodeid != 1 &&
           IA_ISREG(fuse_kernel_inode(state)->ia_type);
}

/* Returns the first replica set below the top of a graph, or NULL. */
static inline xlator_t *
fuse_first_set(xlator_t *top)
{
    xlator_t *dht = gf_dht_below(top);

    return dht ? FIRST_CHILD(dht) : NULL;
}

/* That of its first brick. The set's own name changes when another leaves. */
static inline const char *
fuse_set_name(xlator_t *set)
{
    while (set->children)
        set = FIRST_CHILD(set);
    return set->name;
}

/* Returns the only set that a resolved request concerns, or NULL. */
static inline xlator_t *
fuse_home(fuse_state_t *state)
{
    return gf_home_of(state->fd ? state->fd->inode : state->loc.inode)
               ?: gf_home_of(state->loc.parent);
}

static inline void
fuse_send_success(fuse_state_t *state)
{
    send_fuse_err(state->this, state->finh, 0);
    free_fuse_state(state);
}

#endif /* _GF_FUSE_COMMON_H_ */
