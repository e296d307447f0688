/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _REFILL_H
#define _REFILL_H

/* How a heal copies small files of a folder in batches.
 *
 * A batch is a sequence of records. A getxattr of GF_REFILL has one in xdata
 * under that key, and returns those files of it that can be copied as they are.
 * A setxattr creates the files. Only the heal daemon may send either.
 *
 * A name that ends with a slash is a subfolder that has only such files. Its
 * contents are their records. Without contents, its size is the sum of their
 * sizes and their number. A brick of release 0.3.0 stops at such a name. */

#include <stdint.h>

#define GF_REFILL "glusterfs.refill"
/* In that xdata: return attributes and contents, too. */
#define GF_REFILL_WHOLE "glusterfs.refill-whole"
/* In that xdata, for an arbiter: take each file for empty. Its value stands for
 * GF_REFILL_WHOLE, to which a brick of release 0.4.0 would send contents. */
#define GF_REFILL_EMPTY "glusterfs.refill-empty"
/* In a reply: the end of the request, for which it had no room. */
#define GF_REFILL_REST "glusterfs.refill-rest"

/* In a batch, and in each of its subfolders. */
#define GF_REFILL_MOST_FILES 128
#define GF_REFILL_FILE_BYTES (128 * 1024)
#define GF_REFILL_BATCH_BYTES (1024 * 1024) /* the limit of a dict's value */

/* Followed by the name with its NUL, a serialized dict of the extended
 * attributes, and the contents. Numbers are big-endian. */
typedef struct __attribute__((packed)) {
    unsigned char gfid[16]; /* in a request, null stands for any */
    uint32_t mode;
    uint32_t uid;
    uint32_t gid;
    uint32_t size; /* in a request, the least that will do */
    uint32_t name_length;
    uint32_t xattrs_length; /* 0 if the contents are left out as well */
} gf_refill_t;

#endif /* _REFILL_H */
