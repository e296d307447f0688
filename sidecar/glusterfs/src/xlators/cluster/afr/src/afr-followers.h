/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _AFR_FOLLOWERS_H
#define _AFR_FOLLOWERS_H

#include "afr.h"

void
afr_follower_take(afr_local_t *local);

/* For a write's transaction. */
void
afr_wind_write(call_frame_t *frame, int child, struct iovec *vector, int count,
               fop_writev_cbk_t cbk);
void
afr_follower_settle(call_frame_t *frame);

/* For the follower's. */
gf_boolean_t
afr_follower_replay(call_frame_t *frame, int child, fop_fsync_cbk_t cbk);

#endif /* _AFR_FOLLOWERS_H */
