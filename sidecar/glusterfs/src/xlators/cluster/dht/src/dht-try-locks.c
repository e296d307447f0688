/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Tries all locks of an operation in one round.
 *
 * Locks that are waited for must be taken one by one, in their order. A try
 * waits for nobody. If any fails, all are released before that way is taken. */

#include "dht-lock.h"

/* Two files, and the layout and the name of two parents. */
#define MOST_LOCKS 6

typedef struct {
    call_frame_t *asker;
    dht_tried_t done;
    dht_lock_t *locks[MOST_LOCKS];
    int count;
    int pending;
    gf_boolean_t has_all;
} dht_try_t;

static void
dht_try_round(call_frame_t *frame);

static void
dht_try_answered(call_frame_t *frame)
{
    dht_try_t *try = frame->local;
    int i = 0;

    if (__atomic_sub_fetch(&try->pending, 1, __ATOMIC_ACQ_REL))
        return;

    for (i = 0; !try->has_all && i < try->count; i++) {
        if (try->locks[i]->locked)
            return dht_try_round(frame);
    }
    try->done(try->asker, try->has_all);
    frame->local = NULL;
    GF_FREE(try);
    STACK_DESTROY(frame->root);
}

static int
dht_try_cbk(call_frame_t *frame, void *cookie, xlator_t *this, int32_t op_ret,
            int32_t op_errno, dict_t *xdata)
{
    dht_try_t *try = frame->local;
    dht_lock_t *lock = cookie;

    /* It was an unlock if the lock was held. */
    lock->locked = !lock->locked && op_ret == 0;
    if (!lock->locked)
        try->has_all = _gf_false;
    dht_try_answered(frame);
    return 0;
}

/* The first round locks. A second one releases what that has got. */
static void
dht_try_round(call_frame_t *frame)
{
    dht_try_t *try = frame->local;
    gf_boolean_t takes = try->has_all;
    struct gf_flock flock = {0};
    dht_lock_t *lock = NULL;
    int i = 0;

    try->pending = 1;
    for (i = 0; i < try->count; i++) {
        lock = try->locks[i];
        if (!takes && !lock->locked)
            continue;
        __atomic_add_fetch(&try->pending, 1, __ATOMIC_ACQ_REL);
        flock.l_type = takes ? lock->type : F_UNLCK;
        if (lock->basename)
            STACK_WIND_COOKIE(
                frame, dht_try_cbk, lock, lock->xl, lock->xl->fops->entrylk,
                lock->domain, &lock->loc, lock->basename,
                takes ? ENTRYLK_LOCK_NB : ENTRYLK_UNLOCK, ENTRYLK_WRLCK, NULL);
        else
            STACK_WIND_COOKIE(frame, dht_try_cbk, lock, lock->xl,
                              lock->xl->fops->inodelk, lock->domain, &lock->loc,
                              F_SETLK, &flock, NULL);
    }
    dht_try_answered(frame);
}

/* Both names of a rename may have one parent on one subvolume. */
static gf_boolean_t
dht_try_has(dht_try_t *try, dht_lock_t *lock)
{
    dht_lock_t *other = NULL;
    int i = 0;

    for (i = 0; i < try->count && lock->type == F_RDLCK; i++) {
        other = try->locks[i];
        if (other->type == F_RDLCK && other->xl == lock->xl &&
            other->loc.inode == lock->loc.inode &&
            !strcmp(other->domain, lock->domain))
            return _gf_true;
    }
    return _gf_false;
}

/* Calls done with all locks, which are released as usual, or with none. */
void
dht_try_locks(call_frame_t *asker, dht_lock_wrap_t **wraps, int count,
              dht_tried_t done)
{
    dht_try_t *try = GF_CALLOC(1, sizeof(*try), gf_common_mt_char);
    call_frame_t *frame = try ? copy_frame(asker) : NULL;
    dht_lock_t *lock = NULL;
    int i = 0;
    int j = 0;

    if (!frame) {
        GF_FREE(try);
        return done(asker, _gf_false);
    }

    *try = (dht_try_t){.asker = asker, .done = done, .has_all = _gf_true};
    set_lk_owner_from_ptr(&frame->root->lk_owner, asker->root);
    for (i = 0; i < count; i++) {
        for (j = 0; j < wraps[i]->lk_count; j++) {
            lock = wraps[i]->locks[j];
            lk_owner_copy(&lock->lk_owner, &frame->root->lk_owner);
            if (try->count == MOST_LOCKS)
                try->has_all = _gf_false;
            else if (!dht_try_has(try, lock))
                try->locks[try->count++] = lock;
        }
    }
    frame->local = try;
    dht_try_round(frame);
}
