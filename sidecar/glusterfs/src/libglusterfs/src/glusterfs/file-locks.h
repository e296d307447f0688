/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _FILE_LOCKS_H
#define _FILE_LOCKS_H

/* The fcntl and flock locks of applications, as a client remembers them. */

#include <search.h>

#include "glusterfs/syncop.h"

/* A key of xdata in an lk, with one of the kinds below. */
#define GF_LOCK_KIND "glusterfs.lock-kind"

typedef enum {
    GF_LOCK_PLAIN, /* no key: a stock client, or libgfapi */
    /* An application's call. It gets EXDEV while the file moves to another
     * replica set, and after that. */
    GF_LOCK_ASKED,
    /* The client holds it on another copy or connection. So whatever conflicts
     * here is its own, or part of a request that cannot succeed. */
    GF_LOCK_RETAKEN,
    /* The client holds it where the file was. ENOLCK without a guard. */
    GF_LOCK_MOVED,
    /* Keeps new locks off a file that moves. */
    GF_LOCK_GUARD,
    /* The same, even if the file has locks, provided that none is plain. */
    GF_LOCK_GUARD_HELD,
} gf_lock_kind_t;

typedef struct gf_file_lock {
    struct list_head list;
    void *file; /* the same for all descriptors of a file */
    fd_t *fd;   /* without a reference: the entry ends first */
    pid_t pid;
    short type;
    off_t start;
    off_t end;
    /* For AFR: */
    xlator_t *set;
    uint64_t lacks; /* the copies that do not have it, a bit each */
    /* For mount/fuse: counts it while it is in a table. */
    size_t *tally;
    gf_lkowner_t owner; /* last: see gf_file_lock_dup() */
} gf_file_lock_t;

/* Locks that are held. Those of one owner do not overlap. A search takes
 * logarithmic time, so that many locks slow nobody else down. */
typedef struct {
    struct list_head all;
    size_t count;
    void *by_range; /* file, owner, range */
    void *by_place; /* file, set, descriptor, owner, range */
} gf_lock_table_t;

#define GF_LOCK_TABLE_INIT(table)           \
    {                                       \
        .all = {&(table).all, &(table).all} \
    }

static inline gf_lock_kind_t
gf_lock_kind(dict_t *xdata)
{
    int32_t kind = GF_LOCK_PLAIN;

    if (!xdata || dict_get_int32_sizen(xdata, GF_LOCK_KIND, &kind))
        return GF_LOCK_PLAIN;
    return kind;
}

static inline gf_boolean_t
gf_lock_is_guard(gf_lock_kind_t kind)
{
    return kind == GF_LOCK_GUARD || kind == GF_LOCK_GUARD_HELD;
}

static inline void
gf_file_lock_set_range(gf_file_lock_t *lock, struct gf_flock *flock)
{
    lock->type = flock->l_type;
    lock->start = flock->l_start;
    lock->end = flock->l_len ? flock->l_start + flock->l_len - 1 : LLONG_MAX;
}

static inline void
gf_file_lock_to_flock(gf_file_lock_t *lock, struct gf_flock *flock)
{
    flock->l_type = lock->type;
    flock->l_whence = SEEK_SET;
    flock->l_start = lock->start;
    flock->l_len = lock->end == LLONG_MAX ? 0 : lock->end - lock->start + 1;
    flock->l_pid = lock->pid;
    lk_owner_copy(&flock->l_owner, &lock->owner);
}

/* Whether one would replace a part of the other. */
static inline gf_boolean_t
gf_file_lock_overlap(gf_file_lock_t *first, gf_file_lock_t *second)
{
    return first->file == second->file && first->end >= second->start &&
           second->end >= first->start &&
           is_same_lkowner(&first->owner, &second->owner);
}

/* Returns the first of the locks that overlaps the range, or NULL. */
static inline gf_file_lock_t *
gf_file_lock_find(struct list_head *locks, gf_file_lock_t *range)
{
    gf_file_lock_t *lock = NULL;

    list_for_each_entry(lock, locks, list)
    {
        if (gf_file_lock_overlap(lock, range))
            return lock;
    }
    return NULL;
}

/* The copy lacks the unused part of the owner, which is most of a lock. */
static inline gf_file_lock_t *
gf_file_lock_dup(gf_file_lock_t *lock)
{
    return gf_memdup(lock,
                     offsetof(gf_file_lock_t, owner.data) + lock->owner.len);
}

/* -- tables */

static inline int
gf_pointer_order(const void *first, const void *second)
{
    return ((uintptr_t)first > (uintptr_t)second) -
           ((uintptr_t)first < (uintptr_t)second);
}

/* Locks that overlap are equal. */
static inline int
gf_lock_range_order(const void *one, const void *other)
{
    const gf_file_lock_t *first = one;
    const gf_file_lock_t *second = other;
    int order = gf_pointer_order(first->file, second->file);

    order = order ?: first->owner.len - second->owner.len;
    if (!order)
        order = memcmp(first->owner.data, second->owner.data, first->owner.len);
    return order ?: (first->start > second->end) - (first->end < second->start);
}

static inline int
gf_lock_place_order(const void *one, const void *other)
{
    const gf_file_lock_t *first = one;
    const gf_file_lock_t *second = other;
    int order = gf_pointer_order(first->file, second->file);

    order = order ?: gf_pointer_order(first->set, second->set);
    order = order ?: gf_pointer_order(first->fd, second->fd);
    return order ?: gf_lock_range_order(first, second);
}

/* Lets tfind() give the first lock from a key on, or the first after it. */
typedef struct {
    const gf_file_lock_t *key;
    int (*order)(const void *, const void *);
    gf_boolean_t skips_key;
    gf_file_lock_t *first;
} gf_lock_search_t;

static inline int
gf_lock_search_step(const void *data, const void *lock)
{
    gf_lock_search_t *search = (gf_lock_search_t *)data;
    int order = search->order(search->key, lock);

    if (order > 0 || (!order && search->skips_key))
        return 1;
    search->first = (gf_file_lock_t *)lock;
    return -1;
}

/* Returns the lowest lock that overlaps the range, or NULL. */
static inline gf_file_lock_t *
gf_lock_table_find(gf_lock_table_t *table, gf_file_lock_t *range)
{
    gf_lock_search_t search = {range, gf_lock_range_order};

    tfind(&search, &table->by_range, gf_lock_search_step);
    return search.first && gf_file_lock_overlap(search.first, range)
               ? search.first
               : NULL;
}

/* Returns the first lock at that place or at a later one, or NULL. Places are
 * ordered by address: NULL is before all, and `fd + 1` just after `fd`. */
static inline gf_file_lock_t *
gf_lock_table_from(gf_lock_table_t *table, void *file, xlator_t *set, fd_t *fd)
{
    gf_file_lock_t key = {.file = file, .set = set, .fd = fd};
    gf_lock_search_t search = {&key, gf_lock_place_order};

    tfind(&search, &table->by_place, gf_lock_search_step);
    return search.first;
}

/* Returns the next lock in the order of places, or NULL. */
static inline gf_file_lock_t *
gf_lock_table_next(gf_lock_table_t *table, gf_file_lock_t *lock)
{
    gf_lock_search_t search = {lock, gf_lock_place_order, _gf_true};

    tfind(&search, &table->by_place, gf_lock_search_step);
    return search.first;
}

/* Frees the lock. */
static inline void
gf_lock_table_remove(gf_lock_table_t *table, gf_file_lock_t *lock)
{
    tdelete(lock, &table->by_range, gf_lock_range_order);
    tdelete(lock, &table->by_place, gf_lock_place_order);
    list_del(&lock->list);
    table->count--;
    if (lock->tally)
        --*lock->tally;
    GF_FREE(lock);
}

/* Takes a copy from gf_file_lock_dup(), or NULL. Returns false without memory,
 * and if it overlaps another lock. */
static inline gf_boolean_t
gf_lock_table_add(gf_lock_table_t *table, gf_file_lock_t *lock)
{
    if (!lock || gf_lock_table_find(table, lock)) {
        GF_FREE(lock);
        return _gf_false;
    }
    list_add(&lock->list, &table->all);
    table->count++;
    if (lock->tally)
        ++*lock->tally;
    if (tsearch(lock, &table->by_range, gf_lock_range_order) &&
        tsearch(lock, &table->by_place, gf_lock_place_order))
        return _gf_true;
    gf_lock_table_remove(table, lock);
    return _gf_false;
}

/* Leaves of a lock what the range does not cover. That may free it. Returns
 * false if a part is lost for lack of memory. */
static inline gf_boolean_t
gf_lock_table_cut(gf_lock_table_t *table, gf_file_lock_t *lock,
                  gf_file_lock_t *range)
{
    gf_boolean_t has_rest = lock->end > range->end;
    gf_file_lock_t *rest = has_rest ? gf_file_lock_dup(lock) : NULL;

    if (rest)
        rest->start = range->end + 1;
    if (lock->start < range->start)
        lock->end = range->start - 1;
    else
        gf_lock_table_remove(table, lock);
    return !has_rest || gf_lock_table_add(table, rest);
}

/* -- requests */

/* Returns 0 or a negative errno. */
static inline int
gf_lock_send(xlator_t *to, fd_t *fd, struct gf_flock *flock,
             gf_lock_kind_t kind)
{
    dict_t *xdata = dict_new();
    int ret = -ENOMEM;

    if (xdata && !dict_set_int32_sizen(xdata, GF_LOCK_KIND, kind))
        ret = syncop_lk(to, fd, F_SETLK, flock, xdata, NULL);
    if (xdata)
        dict_unref(xdata);
    return ret;
}

/* Sends the lock's range with that type, in its owner's name. For synctasks. */
static inline int
gf_file_lock_send(xlator_t *to, fd_t *fd, gf_file_lock_t *lock, short type,
                  gf_lock_kind_t kind)
{
    call_stack_t *root = ((struct synctask *)synctask_get())->opframe->root;
    struct gf_flock flock;
    int ret = 0;

    gf_file_lock_to_flock(lock, &flock);
    flock.l_type = type;
    lk_owner_copy(&root->lk_owner, &lock->owner);
    root->pid = lock->pid;
    ret = gf_lock_send(to, fd, &flock, kind);
    /* Or the task's next flush would free that owner's locks. */
    set_lk_owner_from_ptr(&root->lk_owner, root);
    return ret;
}

#endif /* _FILE_LOCKS_H */
