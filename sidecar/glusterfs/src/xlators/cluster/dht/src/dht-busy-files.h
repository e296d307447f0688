/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _DHT_BUSY_FILES_H
#define _DHT_BUSY_FILES_H

#include <glusterfs/file-locks.h>

#include "dht-common.h"

/* All zeros if the file's users are not paused. */
typedef struct {
    xlator_t *source;
    fd_t *fd;
    gf_boolean_t writers_wait;
    xlator_t *target; /* once it has a guard */
    fd_t *target_fd;
} dht_pause_t;

void
dht_pause_users(xlator_t *this, dht_pause_t *pause, xlator_t *source,
                loc_t *loc);
int
dht_sync_paused(dht_pause_t *pause);
int
dht_guard_target(dht_pause_t *pause, xlator_t *target, fd_t *fd);
void
dht_resume_writers(dht_pause_t *pause);
void
dht_end_pause(dht_pause_t *pause, gf_boolean_t has_moved);

#endif /* _DHT_BUSY_FILES_H */
