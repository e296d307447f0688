/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _TURNS_H
#define _TURNS_H

/* Keys of xdata with which claims take turns: see fuse-turns.c. */

/* In a request for news, a gf_scopes_t: those that have had requests since the
 * last. In the reply: how many any client has named within GF_ACTIVE_MS. */
#define GF_ACTIVE "active"
#define GF_ACTIVE_MS 3000

/* In a write: write-behind may not answer it by itself. */
#define GF_WRITE_THROUGH "glusterfs.write-through"

#endif /* _TURNS_H */
