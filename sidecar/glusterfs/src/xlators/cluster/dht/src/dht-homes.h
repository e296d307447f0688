/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _DHT_HOMES_H
#define _DHT_HOMES_H

#include <glusterfs/homes.h>

#include "dht-common.h"

/* dht.c has the first, for all that has no home. dht-homes.c chooses. */
extern struct xlator_fops dht_spread_fops;
extern struct xlator_fops dht_home_fops;

static inline gf_boolean_t
dht_is_shelf(xlator_t *this, inode_t *inode)
{
    uint64_t place = gf_place_of(this, inode);

    return place == GF_IS_CLAIMS_SHELF || place == GF_IS_SCRATCH_SHELF;
}

static inline void
dht_set_place(xlator_t *this, inode_t *inode, uint64_t place)
{
    inode_ctx_set1(inode, this, &place);
}

/* For what passes through: in a home, or on a volume of one set. */
static inline xlator_t *
dht_sole_set(xlator_t *this, inode_t *inode)
{
    return gf_home_in(this, inode) ?: FIRST_CHILD(this);
}

/* dht-home-search.c */
void
dht_search_home(call_stub_t *lookup);

#endif /* _DHT_HOMES_H */
