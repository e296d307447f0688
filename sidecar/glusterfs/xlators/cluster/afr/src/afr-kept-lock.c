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
 * goes, or when a brick reports that somebody waits for it.
 *
 * Only a transaction that needs no other lock uses it, and nobody waits to get
 * it. So it has no place in the order of locks. */

#include <glusterfs/timer.h>
#include <glusterfs/timespec.h>

#include "afr-kept-lock.h"

#define TICK (AFR_FILE_IDLE / 2)

pthread_mutex_t afr_kept_mutex = PTHREAD_MUTEX_INITIALIZER;

uint64_t
afr_now(void)
{
    struct timespec now;

    timespec_now(&now);
    return now.tv_sec * (uint64_t)GF_SEC_IN_NS + now.tv_nsec;
}

/* Returns with the mutex held, unless it returns NULL. */
afr_inode_ctx_t *
afr_kept_enter(xlator_t *this, inode_t *inode)
{
    afr_inode_ctx_t *ctx = NULL;

    if (!inode || !this->ctx->cmd_args.mount_point)
        return NULL;
    LOCK(&inode->lock);
    ctx = __afr_inode_ctx_get(this, inode);
    UNLOCK(&inode->lock);
    if (ctx)
        pthread_mutex_lock(&afr_kept_mutex);
    return ctx;
}

gf_boolean_t
__afr_kept_holds(afr_kept_t *kept)
{
    afr_private_t *priv = kept ? kept->owner->this->private : NULL;

    return kept && kept->state == AFR_HELD && !kept->must_go &&
           kept->event_generation == priv->event_generation;
}

/* -- releasing */

void
afr_resume_all(struct list_head *stubs)
{
    while (!list_empty(stubs))
        call_resume(list_first_entry(stubs, call_stub_t, list));
}

void
afr_kept_release_answered(afr_kept_t *kept)
{
    if (__atomic_sub_fetch(&kept->pending, 1, __ATOMIC_ACQ_REL))
        return;

    pthread_mutex_lock(&afr_kept_mutex);
    list_del(&kept->list);
    kept->ctx->kept.lock = NULL;
    __afr_names_unref(kept->names);
    pthread_mutex_unlock(&afr_kept_mutex);

    if (kept->taker)
        afr_lock(kept->taker, kept->taker->this);
    afr_resume_all(&kept->waiters);
    kept->owner->local = NULL;
    STACK_DESTROY(kept->owner->root);
    if (kept->fd)
        fd_unref(kept->fd);
    loc_wipe(&kept->loc);
    GF_FREE(kept);
}

/* Unlocks the mutex, and sends what is due. `kept` may be NULL. */
void
afr_kept_leave(afr_kept_t *kept)
{
    gf_boolean_t releases = _gf_false;
    gf_boolean_t is_lent = _gf_false;
    int32_t valid = 0;

    if (kept && (kept->must_go || !list_empty(&kept->waiters))) {
        valid = kept->valid;
        kept->valid = 0;
        releases = kept->state == AFR_HELD && kept->must_go &&
                   !kept->deferred && list_empty(&kept->users);
    }
    if (releases) {
        kept->state = AFR_RELEASING;
        kept->pending = __builtin_popcountll(kept->locked) + 1;
        is_lent = kept->ctx->kept.borrower != 0;
    }
    pthread_mutex_unlock(&afr_kept_mutex);

    if (valid)
        afr_attr_send(kept, valid);
    if (!releases)
        return;
    if (kept->fd)
        afr_file_release(kept, is_lent);
    else
        afr_folder_release(kept);
    afr_kept_release_answered(kept);
}

/* Ends afr_kept_enter(). Returns false without a stub. */
gf_boolean_t
afr_kept_wait(afr_kept_t *kept, call_stub_t *stub)
{
    if (stub)
        list_add_tail(&stub->list, &kept->waiters);
    afr_kept_leave(kept);
    return stub != NULL;
}

static afr_kept_t *
__afr_kept_expired(afr_private_t *priv)
{
    afr_kept_t *kept = NULL;
    uint64_t now = afr_now();

    list_for_each_entry(kept, &priv->kept.locks, list)
    {
        uint64_t idle = kept->fd ? AFR_FILE_IDLE : AFR_FOLDER_IDLE;

        if (!kept->must_go &&
            (!priv->kept.has_timer ||
             kept->event_generation != priv->event_generation ||
             (kept->state == AFR_HELD && list_empty(&kept->users) &&
              now >= kept->ctx->kept.used + idle)))
            return kept;
    }
    return NULL;
}

static void
afr_kept_tick(void *this);

static gf_boolean_t
afr_kept_set_timer(xlator_t *this)
{
    struct timespec delta = {.tv_nsec = TICK};

    return gf_timer_call_after(this->ctx, delta, afr_kept_tick, this) != NULL;
}

static void
afr_kept_tick(void *this)
{
    afr_private_t *priv = ((xlator_t *)this)->private;
    afr_kept_t *kept = NULL;

    pthread_mutex_lock(&afr_kept_mutex);
    priv->kept.has_timer = !list_empty(&priv->kept.locks) &&
                           afr_kept_set_timer(this);
    while ((kept = __afr_kept_expired(priv))) {
        kept->must_go = _gf_true;
        afr_kept_leave(kept);
        pthread_mutex_lock(&afr_kept_mutex);
    }
    pthread_mutex_unlock(&afr_kept_mutex);
}

void
afr_kept_yield(xlator_t *this, inode_t *inode)
{
    afr_inode_ctx_t *ctx = afr_kept_enter(this, inode);

    if (ctx && ctx->kept.lock)
        ctx->kept.lock->must_go = _gf_true;
    if (ctx)
        afr_kept_leave(ctx->kept.lock);
}

/* The report may overtake the answer that links a new inode. */
static afr_kept_t *
__afr_kept_find(afr_private_t *priv, uuid_t gfid, gf_boolean_t is_folder)
{
    afr_kept_t *kept = NULL;

    list_for_each_entry(kept, &priv->kept.locks, list)
    {
        if (!kept->must_go && is_folder == !kept->fd &&
            !gf_uuid_compare(kept->loc.gfid, gfid))
            return kept;
    }
    return NULL;
}

void
afr_kept_contended(xlator_t *this, uuid_t gfid, gf_boolean_t is_folder)
{
    inode_table_t *itable = ((xlator_t *)this->graph->top)->itable;
    inode_t *inode = itable ? inode_find(itable, gfid) : NULL;
    afr_inode_ctx_t *ctx = afr_kept_enter(this, inode);
    afr_kept_t *kept = NULL;

    /* If the lock is going anyway, the waiter may be this client. */
    if (!ctx)
        pthread_mutex_lock(&afr_kept_mutex);
    else if (is_folder && !ctx->kept.lock)
        ctx->kept.contended = afr_now();

    while ((kept = __afr_kept_find(this->private, gfid, is_folder))) {
        kept->ctx->kept.contended = afr_now();
        kept->must_go = _gf_true;
        afr_kept_leave(kept);
        pthread_mutex_lock(&afr_kept_mutex);
    }
    pthread_mutex_unlock(&afr_kept_mutex);
    if (inode)
        inode_unref(inode);
}

/* -- taking */

/* Only for mounts: other programs free their graph, which a timer may outlive. */
gf_boolean_t
afr_may_keep(call_frame_t *frame)
{
    afr_private_t *priv = frame->this->private;
    afr_local_t *local = frame->local;

    return priv->eager_lock && frame->this->ctx->cmd_args.mount_point &&
           !priv->thin_arbiter_count && priv->child_count <= 16 &&
           AFR_COUNT(local->child_up, priv->child_count) == priv->child_count;
}

afr_kept_t *
__afr_kept_new(call_frame_t *frame, afr_inode_ctx_t *ctx, inode_t *inode)
{
    afr_private_t *priv = frame->this->private;
    afr_local_t *local = frame->local;
    afr_kept_t *kept = GF_CALLOC(1, sizeof(*kept), gf_afr_mt_char);

    if (!priv->kept.has_timer)
        priv->kept.has_timer = afr_kept_set_timer(frame->this);
    if (!kept || !priv->kept.has_timer || !(kept->owner = copy_frame(frame))) {
        GF_FREE(kept);
        return NULL;
    }
    INIT_LIST_HEAD(&kept->users);
    INIT_LIST_HEAD(&kept->waiters);
    kept->owner->local = kept;
    kept->event_generation = local->event_generation;
    kept->ctx = ctx;
    kept->loc.inode = inode_ref(inode);
    gf_uuid_copy(kept->loc.gfid, inode->gfid);
    list_add_tail(&kept->list, &priv->kept.locks);
    return ctx->kept.lock = kept;
}

/* Without optimistic-change-log, a close syncs the file and clears its mark. */
static gf_boolean_t
afr_keeps_new_entry(call_frame_t *frame)
{
    afr_private_t *priv = frame->this->private;
    afr_local_t *local = frame->local;

    return afr_may_keep(frame) && frame->root->pid >= 0 &&
           priv->kept.new_entries_in == local->event_generation &&
           (local->op == GF_FOP_MKDIR ||
            (local->op == GF_FOP_CREATE && priv->optimistic_change_log &&
             local->pre_op_compat && (local->cont.create.flags & O_EXCL) &&
             (local->cont.create.flags & O_ACCMODE) != O_RDONLY));
}

/* Asks the bricks to lock what the transaction creates. */
static void
afr_keep_new_entry(call_frame_t *frame)
{
    xlator_t *this = frame->this;
    afr_local_t *local = frame->local;
    afr_inode_ctx_t *ctx = NULL;
    afr_kept_t *kept = NULL;
    uuid_t gfid;

    if (dict_get_gfuuid(local->xdata_req, "gfid-req", &gfid) ||
        inode_is_linked(local->inode) ||
        !(ctx = afr_kept_enter(this, local->inode)))
        return;

    if (!ctx->kept.lock && (kept = __afr_kept_new(frame, ctx, local->inode))) {
        gf_uuid_copy(kept->loc.gfid, gfid);
        gf_uuid_copy(kept->loc.pargfid, local->parent->gfid);
        gf_set_kept_owner(&kept->owner->root->lk_owner, gfid);
        if (local->op == GF_FOP_CREATE)
            kept->fd = fd_ref(local->cont.create.fd);
        kept->must_go = dict_set_str(local->xdata_req, GF_LOCK_NEW, this->name);
        local->transaction.new_entry = kept;
    }
    afr_kept_leave(kept);
}

static void
afr_new_entry_answered(afr_local_t *local, afr_private_t *priv)
{
    afr_kept_t *kept = local->transaction.new_entry;
    int i = 0;

    local->transaction.new_entry = NULL;
    for (i = 0; i < priv->child_count; i++) {
        if (local->replies[i].valid && local->replies[i].xdata &&
            dict_get_sizen(local->replies[i].xdata, GF_LOCK_NEW))
            kept->locked |= 1ULL << i;
    }

    pthread_mutex_lock(&afr_kept_mutex);
    kept->state = AFR_HELD;
    kept->must_go |= local->op_ret < 0 || kept->locked != AFR_ALL_CHILDREN(priv);
    kept->ctx->kept.used = kept->ctx->kept.created = afr_now();
    if (kept->fd)
        __afr_file_created(kept, local);
    else
        kept->names = __afr_names_new(kept, 0);
    afr_kept_leave(kept);
}

/* -- transactions */

void
__afr_kept_add_user(afr_kept_t *kept, afr_local_t *local)
{
    local->transaction.kept = kept;
    list_add(&local->transaction.kept_user, &kept->users);
}

void
afr_kept_use(call_frame_t *frame)
{
    afr_private_t *priv = frame->this->private;
    afr_local_t *local = frame->local;

    /* Its count stays 0, so afr_unlock() sends nothing. */
    memcpy(local->internal_lock.lockee[0].locked_nodes, local->child_up,
           priv->child_count);
    afr_changelog_pre_op(frame, frame->this);
}

/* Returns whether it has taken the transaction over. Otherwise the transaction
 * takes its own locks, and those that are in its way are going. */
gf_boolean_t
afr_kept_lock(call_frame_t *frame)
{
    afr_local_t *local = frame->local;

    local->transaction.began = afr_now();
    afr_set_lk_owner(frame, frame->this, frame->root);
    if (local->transaction.type == AFR_DATA_TRANSACTION ||
        local->transaction.type == AFR_METADATA_TRANSACTION)
        return afr_file_lock(frame);

    if (afr_file_delays_names(frame))
        return _gf_true;
    if (afr_keeps_new_entry(frame))
        afr_keep_new_entry(frame);
    return afr_folder_lock(frame);
}

/* Call it before a transaction's answer, which the next request may follow. */
void
afr_kept_answered(afr_local_t *local, xlator_t *this)
{
    afr_private_t *priv = this->private;
    afr_kept_t *kept = local->transaction.kept;

    if (local->transaction.is_answered ||
        (!kept && !local->transaction.new_entry))
        return;

    pthread_mutex_lock(&afr_kept_mutex);
    local->transaction.is_answered = _gf_true;
    if (local->op_ret >= 0 && !AFR_TXN_MISSED_A_COPY(local, priv))
        priv->kept.answered = max(priv->kept.answered, local->transaction.began);
    if (kept)
        kept->ctx->kept.used = afr_now();
    if (kept && kept->fd)
        __afr_attr_changed(kept, local);
    pthread_mutex_unlock(&afr_kept_mutex);

    if (local->transaction.new_entry)
        afr_new_entry_answered(local, priv);
}

/* Call it when a transaction ends. */
void
afr_kept_unlock(afr_local_t *local, xlator_t *this)
{
    afr_private_t *priv = this->private;
    afr_kept_t *kept = local->transaction.kept;
    int i = 0;

    if (!kept)
        return;

    /* After a failure, nothing but the marks says that the copies may differ. */
    pthread_mutex_lock(&afr_kept_mutex);
    for (i = 0; kept->fd && i < priv->child_count; i++) {
        if (local->transaction.failed_subvols[i])
            kept->failed |= local->op_ret < 0 ? kept->locked : 1ULL << i;
    }
    kept->must_go |= kept->failed != 0;
    pthread_mutex_unlock(&afr_kept_mutex);

    afr_kept_answered(local, this);

    pthread_mutex_lock(&afr_kept_mutex);
    list_del(&local->transaction.kept_user);
    local->transaction.kept = NULL;
    afr_kept_leave(kept);
}
