/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _UNSYNCED_H
#define _UNSYNCED_H

#include <glusterfs/brick-lives.h>

/* The changes of a mount that no fsync has covered, and the errors that none
 * has reported. The table is part of the mount's session, so its layout is a
 * format between releases. In a process without one, these calls do nothing. */

#define GF_MOST_COPIES 3
#define GF_UNSYNCED_PLACES 65536
#define GF_UNSYNCED_PROBES 16
#define GF_UNSYNCED_GROUPS (1 << 18)

typedef enum {
    GF_UNSYNCED_CONTENTS,
    GF_UNSYNCED_METADATA, /* attributes, and a folder's names */
    GF_UNSYNCED_ERROR,    /* of no replica set */
} gf_unsynced_kind_t;

typedef struct {
    uuid_t gfid;   /* null if the entry is free */
    uint64_t last; /* the gf_now_ns() of its latest change */
    uint32_t set;  /* the ID of the set's first brick */
    uint32_t met;  /* tells which blind losses it has met */
    uint8_t kind;
    uint8_t error; /* for the next fsync */
    gf_stamp_t copies[GF_MOST_COPIES];
} gf_unsynced_entry_t;

typedef struct {
    uint8_t is_kept;
    uint8_t has_unknown_past; /* a client without this table has served */
    uint8_t has_entries;
    uint8_t has_blind_losses;
    /* A blind loss is one that no entry tells. It may concern each file whose
     * ctime is up to this second: of all files, or of a group of GFIDs. */
    uint32_t blind_for_all;
    uint32_t blind[GF_UNSYNCED_GROUPS];
    /* For each brick, the latest change whose entry is gone. */
    gf_stamp_t forgotten[GF_MOST_BRICKS];
    gf_unsynced_entry_t entries[GF_UNSYNCED_PLACES + GF_UNSYNCED_PROBES];
} gf_unsynced_t;

/* A request to the full copies of a replica set, which they have answered. */
typedef struct {
    uint32_t bricks[GF_MOST_COPIES]; /* 0 after the last */
    unsigned done;                   /* a bit for each that has succeeded */
    uint64_t began;                  /* by gf_now_ns() */
} gf_answers_t;

/* -- for mount/fuse */

/* This process begins to serve the mount; with NULL, it ends. */
void
gf_unsynced_attach(gf_unsynced_t *table, gf_boolean_t was_served);

/* The file's next fsync must fail. */
void
gf_unsynced_fail(uuid_t gfid, int error);

/* After an fsync has succeeded on the bricks. Returns the error that it must
 * report, once. */
int
gf_unsynced_take_error(uuid_t gfid, gf_boolean_t only_contents, uint64_t began);

/* -- for protocol/client: a brick has a new life */

void
gf_unsynced_review(void);

/* -- for cluster/replicate */

#define GF_UNSYNCED_NEW INT64_MAX

/* For each change or fsync, with the seconds of the ctime before it, 0 if that
 * is unknown, or GF_UNSYNCED_NEW for a file that it has created. */
void
gf_unsynced_meet(uuid_t gfid, int64_t ctime);

void
gf_unsynced_add(uuid_t gfid, gf_unsynced_kind_t kind, gf_answers_t *change);

/* Returns the copies that the fsync must blame, because they may lack what the
 * others have. */
unsigned
gf_unsynced_check(uuid_t gfid, gf_unsynced_kind_t kind, gf_answers_t *sync);

/* The fsync has succeeded, and has blamed those. */
void
gf_unsynced_clear(uuid_t gfid, gf_unsynced_kind_t kind, gf_answers_t *sync);

#endif /* _UNSYNCED_H */
