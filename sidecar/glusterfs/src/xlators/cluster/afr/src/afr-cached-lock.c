/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps a lock between transactions, while only this client needs it.
 *
 * A new file or folder comes with its lock, and a busy folder gets one. Its
 * holder sends no lock and no mark for a change, and does not ask what nobody
 * else can have changed. The lock goes when it is idle, when a copy comes or
 * goes, or when a brick reports that somebody waits for it. Idle ones go
 * together, in a chain.
 *
 * Only a transaction that waits for no other lock uses it, and nobody waits to
 * get it. So it has no place in the order of locks. */

#include <glusterfs/timer.h>
#include <glusterfs/timespec.h>

#include "afr-cached-lock.h"

#define TICK (AFR_FILE_IDLE / 2)
/* An idle lock waits at most this long for others to go with. */
#define GATHERING (2 * AFR_FILE_IDLE)

pthread_mutex_t afr_cached_mutex = PTHREAD_MUTEX_INITIALIZER;

/* Returns with the mutex held, unless it returns NULL. */
afr_inode_ctx_t *
afr_cached_enter(xlator_t *this, inode_t *inode)
{
    afr_inode_ctx_t *ctx = NULL;

    if (!inode || !this->ctx->cmd_args.mount_point)
        return NULL;
    LOCK(&inode->lock);
    ctx = __afr_inode_ctx_get(this, inode);
    UNLOCK(&inode->lock);
    if (ctx)
        pthread_mutex_lock(&afr_cached_mutex);
    return ctx;
}

gf_boolean_t
__afr_cached_holds(afr_cached_lock_t *cached)
{
    afr_private_t *priv = cached ? cached->owner->this->private : NULL;

    return cached && cached->state == AFR_HELD && !cached->must_go &&
           cached->event_generation == priv->event_generation;
}

/* -- releasing */

void
afr_resume_all(struct list_head *stubs)
{
    while (!list_empty(stubs))
        call_resume(list_first_entry(stubs, call_stub_t, list));
}

void
afr_cached_release_answered(afr_cached_lock_t *cached)
{
    if (__atomic_sub_fetch(&cached->pending, 1, __ATOMIC_ACQ_REL))
        return;

    pthread_mutex_lock(&afr_cached_mutex);
    list_del(&cached->list);
    cached->ctx->cached.lock = NULL;
    pthread_mutex_unlock(&afr_cached_mutex);

    if (cached->kind->released)
        cached->kind->released(cached);
    afr_resume_all(&cached->waiters);
    cached->owner->local = NULL;
    STACK_DESTROY(cached->owner->root);
    if (cached->fd)
        fd_unref(cached->fd);
    loc_wipe(&cached->loc);
    GF_FREE(cached);
}

/* Returns whether the caller must now release it, and then count one answer. */
static gf_boolean_t
__afr_cached_ends(afr_cached_lock_t *cached)
{
    if (cached->state != AFR_HELD || !cached->must_go || cached->deferred ||
        cached->remover || !list_empty(&cached->users))
        return _gf_false;
    cached->state = AFR_RELEASING;
    cached->pending = __builtin_popcountll(cached->locked) + 1;
    cached->is_lent = cached->ctx->cached.borrower != 0;
    return _gf_true;
}

/* Unlocks the mutex, and sends what is due. `cached` may be NULL. */
void
afr_cached_leave(afr_cached_lock_t *cached)
{
    gf_boolean_t releases = _gf_false;
    gf_boolean_t sends = _gf_false;

    if (cached && (cached->must_go || !list_empty(&cached->waiters))) {
        sends = cached->deferred && !cached->is_sending;
        cached->is_sending |= sends;
        releases = __afr_cached_ends(cached);
    }
    pthread_mutex_unlock(&afr_cached_mutex);

    if (sends)
        cached->kind->send(cached);
    if (!releases)
        return;
    cached->kind->release(cached);
    afr_cached_release_answered(cached);
}

/* Closes the file now, unless somebody else has its descriptor. Their close
 * would be no step of the chain, and could overtake the unlock. */
static void
afr_cached_close_in_chain(afr_cached_lock_t *cached)
{
    struct list_head hidden = {&hidden, &hidden}; /* from fd_lookup() */
    gf_boolean_t is_last = _gf_false;
    fd_t *fd = cached->fd;

    LOCK(&fd->inode->lock);
    is_last = GF_ATOMIC_GET(fd->refcount) == 1;
    if (is_last && !list_empty(&fd->inode_list))
        list_move(&fd->inode_list, &hidden);
    UNLOCK(&fd->inode->lock);
    if (is_last)
        fd_unref(__atomic_exchange_n(&cached->fd, NULL, __ATOMIC_RELAXED));
}

/* Releases these locks, and closes their files, with one request to each brick.
 * Outside a chain, the close could overtake the unlock. */
static void
afr_cached_release_all(afr_private_t *priv, afr_cached_lock_t *first)
{
    afr_cached_lock_t *cached = NULL;
    gf_boolean_t are_chained = _gf_true;
    int i = 0;

    for (i = 0; i < priv->child_count; i++)
        are_chained &= gf_chain_begin(priv->children[i]);
    for (cached = first; cached; cached = cached->next_idle) {
        cached->kind->release(cached);
        if (are_chained && cached->fd)
            afr_cached_close_in_chain(cached);
    }
    for (i = 0; i < priv->child_count; i++)
        gf_chain_end(priv->children[i]);

    while ((cached = first)) {
        first = cached->next_idle;
        afr_cached_release_answered(cached);
    }
}

/* Ends afr_cached_enter(). Returns false without a stub. */
gf_boolean_t
afr_cached_wait(afr_cached_lock_t *cached, call_stub_t *stub)
{
    if (stub)
        list_add_tail(&stub->list, &cached->waiters);
    afr_cached_leave(cached);
    return stub != NULL;
}

/* Whether it has been idle for that much longer than it may. */
static gf_boolean_t
__afr_cached_is_idle(afr_cached_lock_t *cached, uint64_t now, uint64_t extra)
{
    uint64_t idle = cached->fd ? AFR_FILE_IDLE : AFR_FOLDER_IDLE;

    return cached->state == AFR_HELD && list_empty(&cached->users) &&
           now >= cached->ctx->cached.used + idle + extra;
}

/* Whether idle locks stay for now, because those of more files will follow. */
static gf_boolean_t
__afr_cached_gather(afr_private_t *priv, uint64_t now)
{
    afr_cached_lock_t *cached = NULL;
    gf_boolean_t gathers = _gf_false;

    list_for_each_entry(cached, &priv->cached.locks, list)
    {
        if (!cached->must_go && __afr_cached_is_idle(cached, now, GATHERING))
            return _gf_false;
        gathers |= cached->fd && !__afr_cached_is_idle(cached, now, 0);
    }
    return gathers;
}

static afr_cached_lock_t *
__afr_cached_expired(afr_private_t *priv, uint64_t now, gf_boolean_t gathers)
{
    afr_cached_lock_t *cached = NULL;

    list_for_each_entry(cached, &priv->cached.locks, list)
    {
        if (!cached->must_go &&
            (!priv->cached.has_timer ||
             cached->event_generation != priv->event_generation ||
             (__afr_cached_is_idle(cached, now, 0) &&
              (!gathers || cached->deferred))))
            return cached;
    }
    return NULL;
}

static void
afr_cached_tick(void *this);

static gf_boolean_t
afr_cached_set_timer(xlator_t *this)
{
    struct timespec delta = {.tv_nsec = TICK};

    return gf_timer_call_after(this->ctx, delta, afr_cached_tick, this) != NULL;
}

/* Ends the expired locks that fit into one chain. Returns whether it was full.
 */
static gf_boolean_t
afr_cached_expire(afr_private_t *priv, uint64_t now, gf_boolean_t gathers)
{
    afr_cached_lock_t *cached = NULL;
    afr_cached_lock_t *idle = NULL;
    int room = GF_MOST_STEPS / 2;

    pthread_mutex_lock(&afr_cached_mutex);
    while (room && (cached = __afr_cached_expired(priv, now, gathers))) {
        cached->must_go = _gf_true;
        if (__afr_cached_ends(cached)) {
            cached->next_idle = idle;
            idle = cached;
            room--;
        } else {
            afr_cached_leave(cached);
            pthread_mutex_lock(&afr_cached_mutex);
        }
    }
    pthread_mutex_unlock(&afr_cached_mutex);
    if (idle)
        afr_cached_release_all(priv, idle);
    return !room;
}

static void
afr_cached_tick(void *this)
{
    afr_private_t *priv = ((xlator_t *)this)->private;
    gf_boolean_t gathers = _gf_false;
    uint64_t now = gf_now_ns();

    pthread_mutex_lock(&afr_cached_mutex);
    priv->cached.has_timer = !list_empty(&priv->cached.locks) &&
                             afr_cached_set_timer(this);
    gathers = __afr_cached_gather(priv, now);
    pthread_mutex_unlock(&afr_cached_mutex);
    while (afr_cached_expire(priv, now, gathers))
        ;
}

void
afr_cached_yield(xlator_t *this, inode_t *inode)
{
    afr_inode_ctx_t *ctx = afr_cached_enter(this, inode);

    if (ctx && ctx->cached.lock)
        ctx->cached.lock->must_go = _gf_true;
    if (ctx)
        afr_cached_leave(ctx->cached.lock);
}

/* The report may overtake the answer that links a new inode. */
static afr_cached_lock_t *
__afr_cached_find(afr_private_t *priv, uuid_t gfid, gf_boolean_t is_folder)
{
    afr_cached_lock_t *cached = NULL;

    list_for_each_entry(cached, &priv->cached.locks, list)
    {
        if (!cached->must_go && is_folder == !cached->fd &&
            !gf_uuid_compare(cached->loc.gfid, gfid))
            return cached;
    }
    return NULL;
}

void
afr_cached_contended(xlator_t *this, uuid_t gfid, gf_boolean_t is_folder)
{
    inode_table_t *itable = ((xlator_t *)this->graph->top)->itable;
    inode_t *inode = itable ? inode_find(itable, gfid) : NULL;
    afr_inode_ctx_t *ctx = afr_cached_enter(this, inode);
    afr_cached_lock_t *cached = NULL;

    /* If the lock is going anyway, the waiter may be this client. */
    if (!ctx)
        pthread_mutex_lock(&afr_cached_mutex);
    else if (is_folder && !ctx->cached.lock)
        ctx->cached.contended = gf_now_ns();

    while ((cached = __afr_cached_find(this->private, gfid, is_folder))) {
        cached->ctx->cached.contended = gf_now_ns();
        cached->must_go = _gf_true;
        afr_cached_leave(cached);
        pthread_mutex_lock(&afr_cached_mutex);
    }
    pthread_mutex_unlock(&afr_cached_mutex);
    if (inode)
        inode_unref(inode);
}

/* -- taking */

/* Only for mounts: other programs free their graph, which a timer
 * may outlive. */
gf_boolean_t
afr_may_cache(call_frame_t *frame)
{
    afr_private_t *priv = frame->this->private;
    afr_local_t *local = frame->local;

    return priv->eager_lock && frame->this->ctx->cmd_args.mount_point &&
           !priv->thin_arbiter_count && priv->child_count <= 16 &&
           AFR_COUNT(local->child_up, priv->child_count) == priv->child_count;
}

afr_cached_lock_t *
__afr_cached_new(call_frame_t *frame, afr_inode_ctx_t *ctx, inode_t *inode,
                 const afr_cached_kind_t *kind)
{
    afr_private_t *priv = frame->this->private;
    afr_local_t *local = frame->local;
    afr_cached_lock_t *cached = GF_CALLOC(1, sizeof(*cached), gf_afr_mt_char);

    if (!priv->cached.has_timer)
        priv->cached.has_timer = afr_cached_set_timer(frame->this);
    if (!cached || !priv->cached.has_timer ||
        !(cached->owner = copy_frame(frame))) {
        GF_FREE(cached);
        return NULL;
    }
    INIT_LIST_HEAD(&cached->users);
    INIT_LIST_HEAD(&cached->waiters);
    cached->owner->local = cached;
    cached->event_generation = local->event_generation;
    cached->since = gf_now_ns();
    cached->kind = kind;
    cached->ctx = ctx;
    cached->loc.inode = inode_ref(inode);
    gf_uuid_copy(cached->loc.gfid, inode->gfid);
    list_add_tail(&cached->list, &priv->cached.locks);
    return ctx->cached.lock = cached;
}

/* -- using */

void
__afr_cached_add_user(afr_cached_lock_t *cached, afr_local_t *local)
{
    local->transaction.cached = cached;
    list_add(&local->transaction.cached_user, &cached->users);
}

void
afr_cached_use(call_frame_t *frame)
{
    afr_private_t *priv = frame->this->private;
    afr_local_t *local = frame->local;

    /* Its count stays 0, so afr_unlock() sends nothing. */
    memcpy(local->internal_lock.lockee[0].locked_nodes, local->child_up,
           priv->child_count);
    afr_changelog_pre_op(frame, frame->this);
}
