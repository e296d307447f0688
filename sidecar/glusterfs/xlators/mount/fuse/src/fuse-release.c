/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The end of a handle. */

#include "fuse-handles.h"

void
fuse_handle_end(fd_t *base, fuse_fd_ctx_t *fdctx)
{
    if (!fdctx || !fdctx->handle)
        return;
    if (fdctx->was_locked)
        fuse_forget_locks(base);
    fuse_listing_free(fdctx->listing);
    fuse_handle_free(fdctx->handle);
}
