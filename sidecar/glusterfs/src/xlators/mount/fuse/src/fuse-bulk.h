/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _GF_FUSE_BULK_H_
#define _GF_FUSE_BULK_H_

#include <glusterfs/bulk.h>

#include "fuse-claims.h"

typedef struct {
    fuse_state_t *state;
    call_frame_t *frame;
    xlator_t *dht;
    char *arguments;
    gf_boolean_t tells_sharing;
    size_t length; /* of the reply */
    char reply[GF_BULK_BYTES];
} fuse_bulk_t;

/* fuse-bulk.c */
gf_boolean_t
fuse_bulk_serves(fuse_state_t *state);

/* fuse-bulk-files.c. For synctasks. They return 0 or a negative errno. */
int __attribute__((format(printf, 2, 3)))
fuse_bulk_print(fuse_bulk_t *call, const char *format, ...);
int
fuse_bulk_read(fuse_bulk_t *call);
int
fuse_bulk_inspect(fuse_bulk_t *call);
int
fuse_bulk_create(fuse_bulk_t *call);
int
fuse_bulk_place(fuse_bulk_t *call);
int
fuse_bulk_find(fuse_bulk_t *call, const char *name);

/* fuse-bulk-contents.c. The same holds. */
int
fuse_bulk_digest(fuse_bulk_t *call);
int
fuse_bulk_copy(fuse_bulk_t *call);
int
fuse_bulk_share(fuse_bulk_t *call);

/* fuse-homes.c, likewise */
int
fuse_homes_sets(fuse_bulk_t *call);
int
fuse_homes_home(fuse_bulk_t *call);
int
fuse_homes_names(fuse_bulk_t *call);
int
fuse_homes_settle(fuse_bulk_t *call);
int
fuse_homes_mark(fuse_bulk_t *call);

/* fuse-bridge.c */
void
send_fuse_xattr(xlator_t *this, fuse_in_header_t *finh, const char *value,
                size_t size, size_t expected);

#endif /* _GF_FUSE_BULK_H_ */
