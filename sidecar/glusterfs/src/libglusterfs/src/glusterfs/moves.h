/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _MOVES_H
#define _MOVES_H

/* What DHT and the bricks tell each other about files that move between sets.
 * Numbers in records are big-endian. */

#include <limits.h>
#include <stdint.h>
#include <time.h>

/* -- listings */

/* In a readdirp, a number of milliseconds. In the reply that ends the folder,
 * the names whose files have left the brick in that time, if any: for each, its
 * age in milliseconds as 32 bits, and the name with its NUL. */
#define GF_DEPARTED "glusterfs.departed"
/* In that reply: no name younger than this many milliseconds is left out. */
#define GF_DEPARTED_REACH "glusterfs.departed-reach"
/* In that reply: how many sets the volume has, without those that leave. */
#define GF_STAYING_SETS "glusterfs.staying-sets"
/* In an unlink: the name departs, because a file on another set has got it. */
#define GF_NAME_DEPARTS "glusterfs.name-departs"

/* -- names that a file on another set may take */

/* In an unlink, rmdir or rename: the next entry of the old name may be made on
 * another set. So its removal must be on the disk before the reply. */
#define GF_SYNC_REMOVAL "glusterfs.sync-removal"

/* -- modes */

/* In ia_attributes. Sticky and setgid together mark a file as moving; these
 * say which of them is its own. */
#define GF_OWN_SETGID (1ULL << 50)
#define GF_OWN_STICKY (1ULL << 51)

/* -- the lock against a move */

/* In an inodelk, with the attribute that marks a moving file as the value. The
 * reply has the key if, under the lock, all copies are the file itself and lack
 * that mark. */
#define GF_UNMOVED "glusterfs.unmoved"

/* -- batches of small files */

/* A getxattr of this name runs one step. Only a rebalance may send it. Its
 * xdata has the step under the same key, and a record under the GFID of each
 * file. The reply has the GFIDs for which the step has succeeded. */
#define GF_MOVE "glusterfs.move"
/* In that xdata: the name of the set at the other end. */
#define GF_MOVE_OTHER "glusterfs.move-other"
/* In that xdata: do not read or write contents. */
#define GF_MOVE_NO_CONTENTS "glusterfs.move-no-contents"
/* In each reply: the applications' requests a second. */
#define GF_MOVE_DEMAND "glusterfs.move-demand"

/* In the xdata of a setxattr of CTIME_MDATA_XDATA_KEY: these times replace all
 * three, unless the stored ctime is later. */
#define GF_MOVE_TIMES "glusterfs.move-times"

#define GF_MOVE_MOST_FILES 32

/* FILL to RETIRE are on the disk before the reply. */
typedef enum {
    GF_MOVE_READ, /* source: hold the file, and return its record */
    GF_MOVE_FILL, /* copy: hold the link file, and give it all but the mode */
    GF_MOVE_MARK, /* source: mark it as moving */
    GF_MOVE_PUBLISH, /* copy: give it the mode. The file has moved. */
    GF_MOVE_RETIRE,  /* source: make it a link file */
    GF_MOVE_UNMARK,  /* copy: remove its marks */
    GF_MOVE_RELEASE, /* both: end the hold */
} gf_move_step_t;

/* From READ and for FILL, it is followed by a serialized dict of the extended
 * attributes, and by the contents. */
typedef struct __attribute__((packed)) {
    unsigned char folder[16];
    char name[NAME_MAX + 1];
    uint32_t mode;
    uint32_t uid;
    uint32_t gid;
    uint32_t size;
    uint32_t xattrs_length;
    uint64_t seconds[2]; /* of the last access and the last write */
    uint32_t nanoseconds[2];
} gf_move_t;

static inline uint64_t
gf_moves_now_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_BOOTTIME, &now);
    return now.tv_sec * 1000ULL + now.tv_nsec / 1000000;
}

#endif /* _MOVES_H */
