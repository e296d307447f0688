/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _POSIX_CHECKSUMS_H
#define _POSIX_CHECKSUMS_H

#include <glusterfs/xlator.h>

/* As pread(), but fails with EIO rather than return damaged bytes. */
ssize_t
posix_verified_pread(xlator_t *this, int fd, void *out, size_t size,
                     off_t offset);

/* Call it before a change of the file's length or mtime, or of its bytes from
 * `start` on. A negative `length` has no end. Returns 0, or the error with
 * which the change must fail.
 *
 * It finds the file by its handle. So call it for all bytes, without a frame,
 * before the handle goes: the file may stay open, or its GFID may return. */
int
posix_unseal(call_frame_t *frame, xlator_t *this, uuid_t gfid, off_t start,
             off_t length);

#endif /* _POSIX_CHECKSUMS_H */
