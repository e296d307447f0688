/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _GF_FUSE_MAINTENANCE_H_
#define _GF_FUSE_MAINTENANCE_H_

/* Layer 6: changes what serves the mount. */

#include "fuse-handles.h"

/* For a brick that may be down, and for requests that may hang on one. */
#define PATIENCE (10 * (uint64_t)GF_SEC_IN_NS)

/* fuse-pause.c */
gf_boolean_t
fuse_pause(xlator_t *this, uint64_t patience);
void
fuse_resume(xlator_t *this);
void
fuse_drain_handles(xlator_t *this);
void
fuse_settle_handles(xlator_t *this);
int
fuse_reached_bricks(xlator_t *top);
gf_boolean_t
fuse_misses_brick(xlator_t *top, xlator_t *former, uint64_t since);
void
fuse_await_bricks(xlator_t *top);

/* fuse-prepare.c */
void
fuse_prepare_files(xlator_t *this);
void
fuse_confirm_prepared(xlator_t *this);
int
fuse_reopen_prepared(xlator_t *this, fd_t *base);
void
fuse_end_prepared(void);

/* fuse-handover.c */
void
fuse_linger(xlator_t *this, uint64_t time);
void
fuse_hand_over(xlator_t *this);
void
fuse_take_over(xlator_t *this);

/* fuse-maintenance.c */
int
fuse_maintenance_start(xlator_t *this);

/* fuse-bridge.c */
void
fuse_await_graph(xlator_t *this);
int
fuse_first_lookup(xlator_t *this);

#endif /* _GF_FUSE_MAINTENANCE_H_ */
