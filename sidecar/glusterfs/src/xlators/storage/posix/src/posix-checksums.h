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

#define POSIX_CHECKSUM_BLOCK (16 << 10)

/* Of one block of a large file, and big-endian. */
typedef struct {
    uint64_t digest;
    uint64_t complement;
} posix_checksum_t;

static inline gf_boolean_t
posix_is_checksum(const posix_checksum_t *sum)
{
    return sum->digest == ~sum->complement;
}

/* Gives the checksums of whole blocks, and zeros for the others. Returns false
 * if a read of these blocks would verify more than that, or if the file is
 * known to be damaged. */
gf_boolean_t
posix_get_checksums(xlator_t *this, int fd, off_t start, int count,
                    posix_checksum_t *sums);

/* For blocks that have just got their bytes, under the lock of posix_unseal().
 * Returns 0 or -1. */
int
posix_put_checksums(xlator_t *this, int fd, uuid_t gfid, off_t start, int count,
                    posix_checksum_t *sums);

/* As pread(), but fails with EIO rather than return damaged bytes. */
ssize_t
posix_verified_pread(xlator_t *this, int fd, void *out, size_t size,
                     off_t offset);

/* Call it before a change of the file's length, or of its bytes from `start`
 * on. A negative `length` has no end. Returns 0, or the error with which the
 * change must fail. In both cases, pass `*lock` to posix_unlock_file()
 * afterwards, and send no reply before that. `lock` may be NULL only if the
 * daemon will not seal the file meanwhile.
 *
 * It finds the file by its handle. So call it for all bytes, without a frame,
 * before the handle goes, because the GFID may return. */
int
posix_unseal(call_frame_t *frame, xlator_t *this, uuid_t gfid, off_t start,
             off_t length, int *lock);

/* Returns a descriptor that holds the lock of a regular file, or -1. */
int
posix_lock_file(xlator_t *this, uuid_t gfid, struct stat *file);

/* Keeps errno. */
void
posix_unlock_file(int lock);

/* Makes the system call that changes these bytes, and gives its result. */
#define POSIX_UNSEALED(frame, this, gfid, start, length, call)               \
    ({                                                                       \
        int _lock = -1;                                                      \
        int _error = posix_unseal(frame, this, gfid, start, length, &_lock); \
        ssize_t _result = _error ? (errno = _error, -1) : (call);            \
                                                                             \
        posix_unlock_file(_lock);                                            \
        _result;                                                             \
    })

/* As open(), with which a file loses its checksums if O_TRUNC is set. */
int
posix_open_unsealed(call_frame_t *frame, xlator_t *this, uuid_t gfid,
                    const char *path, int flags, mode_t mode);

#endif /* _POSIX_CHECKSUMS_H */
