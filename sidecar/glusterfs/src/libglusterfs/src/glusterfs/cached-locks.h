/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _CACHED_LOCKS_H
#define _CACHED_LOCKS_H

/* Keys of xdata for the locks that a client keeps: see afr-cached-lock.c. */

#include <glusterfs/dict.h>
#include <glusterfs/lkowner.h>

/* In an entrylk: the client will keep the lock until the brick reports that
 * another one wants it. In the reply: the brick will. */
#define GF_CACHES_LOCK "glusterfs.keeps-lock"
/* Its value there if the brick knows GF_LOCK_NEW. Others would try to store
 * that key as an attribute. */
#define GF_LOCKS_NEW_ENTRIES 2
/* Its values in a finodelk, or beside GF_UNLOCK_LAST: the locks of the contents
 * and the attributes, or those and the one of GF_MOVE_DOMAIN. */
#define GF_LOCKS_OF_AFR 2
#define GF_LOCKS_OF_FILE 3
#define GF_MOVE_DOMAIN "dht.file.migrate"

/* In a create or mkdir, with a domain as the value: take the cached lock of the
 * new entry, and give a file the dirty mark. In the reply: that was done before
 * any other request could use the entry. In the reply to an inodelk: the client
 * has had the lock ever since, so the file has not moved. */
#define GF_LOCK_NEW "glusterfs.lock-new"
/* Its value in the first reply if another client's link waits for that lock. */
#define GF_LINKS_WAIT 2

/* In a stat, within a client, with the address of a pointer as the value. It
 * succeeds only if this client has had the locks of the file and its folder
 * since it made the file. It then stores a reference to the creator's fd_t.
 * In an open: that was so, and no change of permissions can make it fail. */
#define GF_OWN_FILE "glusterfs.own-file"

/* In the reply to a setattr or a write, within a client: a flush of this fd_t
 * will send it. */
#define GF_DEFERRED "glusterfs.deferred"

static inline void
gf_set_cached_owner(gf_lkowner_t *owner, uuid_t gfid)
{
    owner->len = sizeof(uuid_t);
    memcpy(owner->data, gfid, sizeof(uuid_t));
}

/* The argument of an xattrop that adds to a file's dirty mark for data. */
static inline dict_t *
gf_dirty_mark(int change)
{
    int32_t counters[3] = {htobe32(change)};
    void *value = gf_memdup(counters, sizeof(counters));
    dict_t *mark = value ? dict_new() : NULL;

    if (mark && !dict_set_bin(mark, GF_AFR_DIRTY, value, sizeof(counters)))
        return mark;
    if (mark)
        dict_unref(mark);
    GF_FREE(value);
    return NULL;
}

#endif /* _CACHED_LOCKS_H */
