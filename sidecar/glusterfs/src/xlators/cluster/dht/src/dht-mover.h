/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _DHT_MOVER_H
#define _DHT_MOVER_H

#include <glusterfs/moves.h>

#include "dht-common.h"

/* dht-batch.c */

gf_boolean_t
dht_set_takes_batches(xlator_t *set);

void
dht_move_batch(xlator_t *this, xlator_t *from, xlator_t *to,
               dht_container_t **files, int count, gf_boolean_t *moved);

/* dht-mover.c */

gf_boolean_t
dht_mover_takes(xlator_t *this, dht_container_t *file);

void
dht_mover_flush(xlator_t *this);

gf_boolean_t
dht_claim_is_removed(xlator_t *this, fd_t *claim);

gf_boolean_t
dht_crawler_enters(xlator_t *this, loc_t *folder, fd_t *fd);

void
dht_crawler_leaves(xlator_t *this, fd_t *fd);

void
dht_crawler_rests(xlator_t *this);

void
dht_worker_rests(xlator_t *this, uint64_t began_ms);

/* dht-rebalance.c */

void
gf_defrag_free_container(dht_container_t *container);

gf_boolean_t
gf_defrag_should_i_migrate(xlator_t *this, int local_subvol_index, uuid_t gfid);

int
__dht_check_free_space(xlator_t *this, xlator_t *to, xlator_t *from, loc_t *loc,
                       struct iatt *stbuf, int flag, dht_conf_t *conf,
                       gf_boolean_t *target_changed, xlator_t **new_subvol,
                       int *fop_errno);

#endif /* _DHT_MOVER_H */
