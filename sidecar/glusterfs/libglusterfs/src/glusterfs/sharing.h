/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _SHARING_H
#define _SHARING_H

#include <stdint.h>

/* Keys of xdata with which clients that share a file keep their caches right.
 * A brick ignores those that it does not know. */

/* In a lookup: no cache may answer. The reply for a regular file has a number
 * that changes whenever another client changes the contents. The numbers of
 * two bricks have nothing to do with each other. */
#define GF_CONTENT_VERSION "glusterfs.content-version"

/* In that reply: another client appends to the file. */
#define GF_FOREIGN_APPENDS "glusterfs.foreign-appends"

/* In a write: append, even if the descriptor on the brick does not. */
#define GF_APPEND "glusterfs.append"

/* In an open, or a lookup by GFID: the file may have lost its last name, if
 * somebody still has it open. */
#define GF_EVEN_DELETED "glusterfs.even-deleted"

/* In a rename: fail with EEXIST if the new name exists. */
#define GF_RENAME_NOREPLACE "glusterfs.rename-noreplace"

/* In an open: the bricks must have the file open before the reply. */
#define GF_OPEN_NOW "glusterfs.open-now"

/* In the attributes of a listing, the unused birth time carries the time of the
 * last write by the brick's own clock. Its nanoseconds are 0 if it is unknown. */
#define GF_SET_WRITE_TIME(attr)                                                \
    ((attr)->ia_btime = (attr)->ia_mtime,                                      \
     (attr)->ia_btime_nsec = (attr)->ia_mtime_nsec + 1)
#define GF_DROP_WRITE_TIME(attr) ((attr)->ia_btime_nsec = 0)
#define GF_HAS_WRITE_TIME(attr) ((attr)->ia_btime_nsec != 0)

/* In an fxattrop, with a domain as the value: try to lock the whole file first,
 * or unlock it afterwards. */
#define GF_LOCK_FIRST "glusterfs.lock-first"
#define GF_UNLOCK_LAST "glusterfs.unlock-last"

/* In that reply: 1 if both were done, 0 if somebody else has the lock and
 * nothing was done. After an error, the client has no lock. */
#define GF_CHAINED "glusterfs.chained"

/* In a flush: this client has never locked the file. */
#define GF_NEVER_LOCKED "glusterfs.never-locked"

/* In an entrylk: the client will keep the lock until the brick reports that
 * another one wants it. In the reply: the brick will. */
#define GF_KEEPS_LOCK "glusterfs.keeps-lock"

/* The operation of an ipc that asks a brick which files other clients have
 * changed lately. The request has the position from the previous reply. */
#define GF_IPC_NEWS 0x6e657773
#define GF_NEWS_POSITION "position"
#define GF_NEWS "news" /* an array of gf_news_t */
/* If some may be missing: these are at least so many milliseconds old. */
#define GF_NEWS_GAP "gap"
/* Older changes are left out. */
#define GF_NEWS_MOST_MS 10000

typedef struct {
    unsigned char gfid[16];
    uint32_t age; /* in milliseconds, big-endian */
} gf_news_t;

/* In an open, with milliseconds as the value. The reply has the key if no other
 * client has changed the file in that time, and none appends to it.
 * In a stat: the client knows that already. */
#define GF_UNCHANGED "glusterfs.unchanged"

/* A virtual attribute of a folder that is not too large: gf_name_hash() of each
 * of its names, with . and .., as big-endian numbers. */
#define GF_NAME_HASHES "glusterfs.name-hashes"

static inline uint32_t
gf_name_hash(const char *name)
{
    uint32_t hash = 2166136261U; /* FNV-1a */

    while (*name)
        hash = (hash ^ (unsigned char)*name++) * 16777619U;
    return hash;
}

#endif /* _SHARING_H */
