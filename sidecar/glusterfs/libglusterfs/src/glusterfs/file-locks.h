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

#include "glusterfs/syncop.h"

/* A key of xdata in an lk, with one of the kinds below. */
#define GF_LOCK_KIND "glusterfs.lock-kind"

typedef enum {
    GF_LOCK_PLAIN, /* no key: a client before 0.3.0, or libgfapi */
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
    gf_lkowner_t owner;
    pid_t pid;
    short type;
    off_t start;
    off_t end;
    /* For AFR: */
    xlator_t *set;
    uint64_t lacks; /* the copies that do not have it, a bit each */
} gf_file_lock_t;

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

/* Leaves of a listed lock what the range does not cover. That may free it. */
static inline void
gf_file_lock_cut(gf_file_lock_t *lock, gf_file_lock_t *range)
{
    gf_file_lock_t *rest = NULL;

    if (lock->end > range->end) {
        if ((rest = gf_memdup(lock, sizeof(*lock)))) {
            rest->start = range->end + 1;
            list_add(&rest->list, &lock->list);
        } else {
            lock->fd->lk_ctx->is_lost = _gf_true;
        }
    }
    if (lock->start < range->start) {
        lock->end = range->start - 1;
    } else {
        list_del(&lock->list);
        GF_FREE(lock);
    }
}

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
