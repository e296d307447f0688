/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _AFR_FILE_LOCKS_H
#define _AFR_FILE_LOCKS_H

#include <glusterfs/file-locks.h>

#include "afr.h"

/* Calls that change locks */
void
afr_ask(call_frame_t *frame, struct gf_flock *flock, synctask_cbk_t wind);
gf_boolean_t
afr_asks_again(call_frame_t *frame, synctask_cbk_t wind);
void
afr_asked_granted(call_frame_t *frame);
gf_boolean_t
afr_restores_locks(call_frame_t *frame, synctask_cbk_t done);
void
afr_asked_end(afr_local_t *local);

gf_boolean_t
afr_holds_locks(inode_t *inode);
gf_boolean_t
afr_fetches_locks(call_frame_t *frame, synctask_cbk_t done);
void
afr_forget_locks(fd_t *fd);
void
afr_tend_locks(xlator_t *this);
void
afr_copy_lost_locks(xlator_t *this, int child);

#endif /* _AFR_FILE_LOCKS_H */
