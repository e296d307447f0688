/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps the locks of applications on all copies, or declares them lost.
 *
 * A brick forgets a client's locks with its connection. The client takes them
 * again on a copy that returns, and on the set to which their file has moved.
 * A lock is lost once the copies that have it are no quorum, because another
 * client could then get it. protocol/client sends no data of that descriptor.
 *
 * A lock is taken from the first copy to the last, and released the other way.
 * So the first copy decides, and a request waits only there. If a later copy
 * refuses all the same, the earlier ones get the owner's former locks back. */

#include "afr-file-locks.h"
#include "afr-transaction.h"

#define BIT(child) (UINT64_C(1) << (child))
#define ALL_COPIES UINT64_MAX
#define EACH_CHILD(child, set) \
    for (int child = 0; child < afr_of(set)->child_count; child++)
#define PAUSE_SECONDS 1
#define BUSY_MICROSECONDS 10000

/* For all sets together, because locks move between them. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static gf_lock_table_t held = GF_LOCK_TABLE_INIT(held);
/* Under way. A call and a repair of the same range exclude each other. In both,
 * `lacks` has the copies that have gone down meanwhile. */
static struct list_head calls = {&calls, &calls};
static struct list_head repairs = {&repairs, &repairs};
/* Calls that may wait on a brick. Unlike the others, they let other threads of
 * their owner change the range. Any copy may lack it then. */
static struct list_head waits = {&waits, &waits};

static afr_private_t *
afr_of(xlator_t *set)
{
    return set->private;
}

static uint64_t
afr_bits(xlator_t *set, unsigned char *flags)
{
    uint64_t bits = 0;

    EACH_CHILD(child, set)
    {
        bits |= flags[child] ? BIT(child) : 0;
    }
    return bits;
}

static uint64_t
afr_up(xlator_t *set)
{
    return afr_bits(set, afr_of(set)->child_up);
}

/* Whether a lock on these copies keeps all other clients out. */
static gf_boolean_t
afr_suffice(xlator_t *set, uint64_t copies)
{
    afr_private_t *priv = afr_of(set);
    unsigned char *flags = alloca0(priv->child_count);

    EACH_CHILD(child, set)
    {
        flags[child] = !!(copies & BIT(child));
    }
    return priv->quorum_count ? afr_has_quorum(flags, priv, NULL)
                              : afr_bits(set, flags) != 0;
}

/* With client.strict-locks, a lock that a copy has lost is to stay lost. */
static gf_boolean_t
afr_is_strict(xlator_t *set)
{
    return dict_get_str_boolean(FIRST_CHILD(set)->options, "strict-locks",
                                _gf_false) > 0;
}

/* -- requests to the copies, for synctasks */

/* The file may have been opened while the copy was away. */
static gf_boolean_t
afr_open_on(xlator_t *set, fd_t *fd, int child)
{
    afr_fd_ctx_t *fd_ctx = afr_fd_ctx_get(fd, set);
    afr_fd_open_status_t state = AFR_FD_OPENING;
    loc_t loc = {0};
    int ret = -ENOMEM;

    while (fd_ctx && state == AFR_FD_OPENING && (afr_up(set) & BIT(child))) {
        LOCK(&fd->lock);
        state = fd_ctx->opened_on[child];
        if (state == AFR_FD_NOT_OPENED)
            fd_ctx->opened_on[child] = AFR_FD_OPENING;
        UNLOCK(&fd->lock);
        if (state == AFR_FD_OPENING)
            synctask_usleep(BUSY_MICROSECONDS);
    }
    if (state != AFR_FD_NOT_OPENED)
        return state == AFR_FD_OPENED;

    loc.inode = inode_ref(fd->inode);
    gf_uuid_copy(loc.gfid, fd->inode->gfid);
    if (loc_path(&loc, NULL) >= 0)
        ret = syncop_open(afr_of(set)->children[child], &loc,
                          fd->flags & ~(O_CREAT | O_EXCL | O_TRUNC), fd, NULL,
                          NULL);
    loc_wipe(&loc);

    LOCK(&fd->lock);
    fd_ctx->opened_on[child] = ret < 0 ? AFR_FD_NOT_OPENED : AFR_FD_OPENED;
    UNLOCK(&fd->lock);
    return ret >= 0;
}

/* Returns those of the copies that have done it. */
static uint64_t
afr_send(xlator_t *set, uint64_t copies, gf_file_lock_t *lock, short type,
         gf_lock_kind_t kind)
{
    uint64_t done = 0;

    for (int child = afr_of(set)->child_count - 1; child >= 0; child--) {
        if ((copies & BIT(child)) && afr_open_on(set, lock->fd, child) &&
            !gf_file_lock_send(afr_of(set)->children[child], lock->fd, lock,
                               type, kind))
            done |= BIT(child);
    }
    return done;
}

static uint64_t
afr_unlock_on(xlator_t *set, uint64_t copies, gf_file_lock_t *range)
{
    return afr_send(set, copies, range, F_UNLCK, GF_LOCK_PLAIN);
}

/* -- the locks that are held */

static void
__afr_hold(gf_file_lock_t *lock)
{
    lock->fd->lk_ctx->set = lock->set;
    if (!gf_lock_table_add(&held, gf_file_lock_dup(lock)))
        lock->fd->lk_ctx->is_lost = _gf_true;
}

/* Returns a set that had a part of the range, or NULL. */
static xlator_t *
__afr_cut(gf_file_lock_t *range)
{
    gf_file_lock_t *lock = NULL;
    xlator_t *set = NULL;
    fd_t *fd = NULL;

    while ((lock = gf_lock_table_find(&held, range))) {
        if (!set || lock->set != range->set)
            set = lock->set;
        fd = lock->fd;
        if (!gf_lock_table_cut(&held, lock, range))
            fd->lk_ctx->is_lost = _gf_true;
    }
    return set;
}

/* -- repairs */

/* Returns a copy that references the fd, or NULL if that is being closed. */
static gf_file_lock_t *
__afr_copy_lock(gf_file_lock_t *lock)
{
    gf_file_lock_t *copy = NULL;

    /* fd_unref() counts under this lock. */
    LOCK(&lock->fd->inode->lock);
    if (GF_ATOMIC_GET(lock->fd->refcount) && (copy = gf_file_lock_dup(lock)))
        fd_ref(lock->fd);
    UNLOCK(&lock->fd->inode->lock);
    return copy;
}

static void
afr_free_copy(gf_file_lock_t *copy)
{
    fd_unref(copy->fd);
    GF_FREE(copy);
}

static gf_file_lock_t *
__afr_original(gf_file_lock_t *copy)
{
    gf_file_lock_t *lock = gf_lock_table_find(&held, copy);

    return lock && lock->fd == copy->fd && lock->set == copy->set &&
                   lock->type == copy->type && lock->start == copy->start &&
                   lock->end == copy->end
               ? lock
               : NULL;
}

/* Returns false if the lock has changed, or is changing. Otherwise gives the
 * copies that have it, and begins its repair on that set. */
static gf_boolean_t
afr_begin_repair(gf_file_lock_t *copy, xlator_t *set, uint64_t *holders)
{
    gf_file_lock_t *lock = NULL;

    pthread_mutex_lock(&mutex);
    if (!gf_file_lock_find(&calls, copy) && !gf_file_lock_find(&waits, copy) &&
        !gf_file_lock_find(&repairs, copy) && (lock = __afr_original(copy))) {
        *holders = ~lock->lacks & afr_up(lock->set);
        copy->set = set;
        copy->lacks = 0;
        list_add(&copy->list, &repairs);
    }
    pthread_mutex_unlock(&mutex);
    return lock != NULL;
}

/* Without holders, the lock is lost and forgotten. */
static void
afr_end_repair(gf_file_lock_t *copy, uint64_t holders)
{
    pthread_mutex_lock(&mutex);
    list_del(&copy->list);
    if (__afr_cut(copy)) {
        if (!holders ||
            (copy->lacks && !afr_suffice(copy->set, holders & ~copy->lacks)))
            copy->fd->lk_ctx->is_lost = _gf_true;
        copy->lacks |= ~holders;
        if (holders)
            __afr_hold(copy);
    }
    pthread_mutex_unlock(&mutex);
}

/* Returns the copies that have gained the lock. */
static uint64_t
afr_repair_lock(gf_file_lock_t *copy)
{
    xlator_t *set = copy->set;
    uint64_t holders = 0;
    uint64_t gained = 0;

    if (!afr_begin_repair(copy, set, &holders))
        return 0;
    if (copy->fd->lk_ctx->is_lost || !holders) {
        afr_unlock_on(set, holders, copy);
        afr_end_repair(copy, 0);
        return 0;
    }
    gained = afr_send(set, ~holders, copy, copy->type, GF_LOCK_RETAKEN);
    /* The others may have dropped this client without its knowing. */
    if (gained &&
        afr_send(set, holders, copy, copy->type, GF_LOCK_RETAKEN) != holders) {
        afr_unlock_on(set, gained, copy);
        gained = 0;
    }
    afr_end_repair(copy, holders | gained);
    return gained;
}

static gf_boolean_t
__afr_needs_repair(xlator_t *set, gf_file_lock_t *lock)
{
    return lock->set == set && afr_up(set) &&
           !((xlator_t *)set->graph->top)->switched &&
           (lock->fd->lk_ctx->is_lost ||
            ((lock->lacks & afr_up(set)) && !afr_is_strict(set)));
}

/* Ends the task if there are none. */
static gf_boolean_t
afr_list_repairs(xlator_t *set, struct list_head *copies)
{
    gf_file_lock_t *lock = NULL;
    gf_file_lock_t *copy = NULL;

    pthread_mutex_lock(&mutex);
    list_for_each_entry(lock, &held.all, list)
    {
        if (__afr_needs_repair(set, lock) && (copy = __afr_copy_lock(lock)))
            list_add_tail(&copy->list, copies);
    }
    afr_of(set)->tends_locks = !list_empty(copies);
    pthread_mutex_unlock(&mutex);
    return !list_empty(copies);
}

static int
afr_repair_locks(void *data)
{
    struct list_head copies = {&copies, &copies};
    xlator_t *set = data;
    gf_file_lock_t *copy = NULL;
    gf_file_lock_t *next = NULL;
    int count = 0;

    while (afr_list_repairs(set, &copies)) {
        count = 0;
        list_for_each_entry_safe(copy, next, &copies, list)
        {
            list_del(&copy->list);
            count += afr_repair_lock(copy) != 0;
            afr_free_copy(copy);
        }
        if (count)
            gf_log(set->name, GF_LOG_INFO,
                   "a copy has %d locks of applications again", count);
        else /* the file may have yet to be healed there */
            synctask_sleep(PAUSE_SECONDS);
    }
    return 0;
}

static int
afr_locks_repaired(int ret, call_frame_t *frame, void *data)
{
    return 0;
}

/* Starts the repairs that are needed. */
void
afr_tend_locks(xlator_t *this)
{
    afr_private_t *priv = this->private;
    gf_file_lock_t *lock = NULL;

    pthread_mutex_lock(&mutex);
    list_for_each_entry(lock, &held.all, list)
    {
        if (priv->tends_locks)
            break;
        if (__afr_needs_repair(this, lock))
            priv->tends_locks = !synctask_new(this->ctx->env, afr_repair_locks,
                                              afr_locks_repaired, NULL, this);
    }
    pthread_mutex_unlock(&mutex);
}

void
afr_copy_lost_locks(xlator_t *this, int child)
{
    struct list_head *lists[] = {&held.all, &calls, &waits, &repairs};
    gf_file_lock_t *lock = NULL;

    pthread_mutex_lock(&mutex);
    for (int i = 0; i < sizeof(lists) / sizeof(*lists); i++) {
        list_for_each_entry(lock, lists[i], list)
        {
            if (lock->set != this)
                continue;
            lock->lacks |= BIT(child);
            if (lists[i] == &held.all && !afr_suffice(this, ~lock->lacks))
                lock->fd->lk_ctx->is_lost = _gf_true;
        }
    }
    pthread_mutex_unlock(&mutex);
    afr_tend_locks(this);
}

void
afr_forget_locks(fd_t *fd)
{
    gf_file_lock_t *lock = NULL;
    xlator_t *set = NULL;

    if (!fd->lk_ctx->set)
        return;
    pthread_mutex_lock(&mutex);
    /* During a move, they are on two sets. */
    while ((lock = gf_lock_table_from(&held, fd->inode, set, fd)) &&
           lock->file == fd->inode) {
        if (lock->fd == fd)
            gf_lock_table_remove(&held, lock);
        else
            set = lock->set == set ? set + 1 : lock->set;
    }
    pthread_mutex_unlock(&mutex);
}

/* -- files that have moved here */

/* Whether a set but this one has a lock of the file. Gives a copy if asked. */
static gf_boolean_t
afr_is_locked_elsewhere(xlator_t *set, inode_t *inode, gf_file_lock_t **copy)
{
    gf_file_lock_t *lock = NULL;
    gf_boolean_t is_locked = _gf_false;

    pthread_mutex_lock(&mutex);
    lock = gf_lock_table_from(&held, inode, NULL, NULL);
    while (!is_locked && lock && lock->file == inode) {
        if (lock->set == set) {
            lock = gf_lock_table_from(&held, inode, set + 1, NULL);
        } else {
            is_locked = !copy || (*copy = __afr_copy_lock(lock));
            lock = gf_lock_table_next(&held, lock);
        }
    }
    pthread_mutex_unlock(&mutex);
    return is_locked;
}

gf_boolean_t
afr_holds_locks(inode_t *inode)
{
    return afr_is_locked_elsewhere(NULL, inode, NULL);
}

/* During a move, DHT writes to both sets, and both files have its marks. */
static gf_boolean_t
afr_has_file(xlator_t *set, inode_t *inode)
{
    loc_t loc = {.inode = inode_ref(inode)};
    struct iatt attr = {0};
    int ret = -ENOMEM;

    gf_uuid_copy(loc.gfid, inode->gfid);
    if (loc_path(&loc, NULL) >= 0)
        ret = syncop_stat(set, &loc, &attr, NULL, NULL);
    loc_wipe(&loc);
    return !ret && !IS_DHT_LINKFILE_MODE(&attr) &&
           !(attr.ia_prot.sticky && attr.ia_prot.sgid);
}

static void
afr_fetch_lock(xlator_t *set, gf_file_lock_t *copy)
{
    xlator_t *source = copy->set;
    uint64_t holders = 0;
    uint64_t gained = 0;

    if (!afr_begin_repair(copy, set, &holders)) {
        synctask_usleep(BUSY_MICROSECONDS);
        return;
    }
    if (!copy->fd->lk_ctx->is_lost)
        gained = afr_send(set, afr_up(set), copy, copy->type, GF_LOCK_MOVED);
    /* The mover waits for this, and it proves that the lock was still there. */
    holders = afr_unlock_on(source, holders, copy);
    if (!afr_suffice(source, holders) || !afr_suffice(set, gained))
        copy->fd->lk_ctx->is_lost = _gf_true;
    afr_end_repair(copy, gained);
}

static int
afr_fetch_locks(void *data)
{
    call_frame_t *frame = data;
    xlator_t *set = frame->this;
    inode_t *inode = ((afr_local_t *)frame->local)->fd->inode;
    gf_file_lock_t *copy = NULL;

    if (!afr_is_locked_elsewhere(set, inode, NULL) || !afr_has_file(set, inode))
        return 0;
    while (afr_is_locked_elsewhere(set, inode, &copy)) {
        afr_fetch_lock(set, copy);
        afr_free_copy(copy);
    }
    afr_tend_locks(set);
    return 0;
}

/* Returns true if the descriptor's locks are fetched first. It then calls done
 * with the frame as its data. */
gf_boolean_t
afr_fetches_locks(call_frame_t *frame, synctask_cbk_t done)
{
    xlator_t *set = frame->this;
    fd_t *fd = ((afr_local_t *)frame->local)->fd;

    return fd && fd->lk_ctx->set && fd->lk_ctx->set != set &&
           afr_is_locked_elsewhere(set, fd->inode, NULL) &&
           !synctask_new(set->ctx->env, afr_fetch_locks, done, NULL, frame);
}

/* -- calls */

/* Whether the call asks for nothing that its owner does not hold yet. */
static gf_boolean_t
__afr_only_releases(gf_file_lock_t *call)
{
    gf_file_lock_t rest = *call;
    gf_file_lock_t *lock = NULL;

    if (call->type != F_RDLCK)
        return call->type == F_UNLCK;
    while ((lock = gf_lock_table_find(&held, &rest)) &&
           lock->start <= rest.start) {
        if (lock->end >= rest.end)
            return _gf_true;
        rest.start = lock->end + 1;
    }
    return _gf_false;
}

/* Two calls of one owner could reach the copies in different orders. */
static gf_boolean_t
__afr_range_is_busy(gf_file_lock_t *call)
{
    gf_file_lock_t *other = gf_file_lock_find(&repairs, call);

    if (other)
        return _gf_true;
    list_for_each_entry(other, &calls, list)
    {
        if (gf_file_lock_overlap(other, call) &&
            (other->type != F_UNLCK || call->type != F_UNLCK))
            return _gf_true;
    }
    return _gf_false;
}

static void
__afr_list_call(afr_local_t *local)
{
    gf_file_lock_t *call = local->asked.lock;
    gf_file_lock_t *other = NULL;
    gf_boolean_t may_wait = call->type != F_UNLCK &&
                            local->cont.lk.cmd == F_SETLKW;

    /* A brick may drop what a call replaces before it lets it wait. */
    if (may_wait && gf_lock_kind(local->xdata_req) == GF_LOCK_ASKED &&
        gf_lock_table_find(&held, call)) {
        local->cont.lk.cmd = F_SETLK;
        may_wait = _gf_false;
    }
    if (call->type == F_UNLCK || may_wait)
        local->asked.frees_on = __afr_cut(call);
    local->asked.only_releases = __afr_only_releases(call);

    list_for_each_entry(other, &waits, list)
    {
        if (gf_file_lock_overlap(other, call)) {
            other->lacks = ALL_COPIES;
            call->lacks |= may_wait ? ALL_COPIES : 0;
        }
    }
    list_add(&call->list, may_wait ? &waits : &calls);
}

/* Returns false while its range is being changed. */
static gf_boolean_t
afr_begin_call(afr_local_t *local)
{
    gf_file_lock_t *call = local->asked.lock;
    gf_boolean_t has_begun = _gf_false;

    pthread_mutex_lock(&mutex);
    if (list_empty(&call->list) && !__afr_range_is_busy(call))
        __afr_list_call(local);
    has_begun = !list_empty(&call->list);
    pthread_mutex_unlock(&mutex);
    return has_begun;
}

/* The call has its range to itself from now on, or must begin again. */
static void
__afr_end_wait(afr_local_t *local)
{
    gf_file_lock_t *call = local->asked.lock;

    local->cont.lk.cmd = F_SETLK;
    if (call->lacks == ALL_COPIES)
        list_del_init(&call->list);
    else
        list_move(&call->list, &calls);
}

/* A flush goes to all copies at once. Returns those to unlock before it. */
static uint64_t
afr_copies_before_flush(xlator_t *set, afr_local_t *local)
{
    uint64_t up = afr_up(set);

    if (local->op != GF_FOP_FLUSH || local->asked.frees_on != set ||
        afr_is_strict(set))
        return 0;
    return up & (up - 1); /* all but the first */
}

/* A copy that does not have the file open would answer EBADFD. */
static gf_boolean_t
afr_call_needs_open(xlator_t *set, afr_local_t *local)
{
    afr_fd_ctx_t *fd_ctx = afr_fd_ctx_get(local->fd, set);
    uint64_t closed = 0;

    if (!fd_ctx || fd_is_anonymous(local->fd) ||
        (local->asked.lock->type == F_UNLCK && !local->asked.frees_on))
        return _gf_false;
    EACH_CHILD(child, set)
    {
        closed |= fd_ctx->opened_on[child] == AFR_FD_OPENED ? 0 : BIT(child);
    }
    return (closed & afr_up(set)) && !afr_is_strict(set);
}

static int
afr_prepare_call(void *data)
{
    call_frame_t *frame = data;
    afr_local_t *local = frame->local;
    xlator_t *set = frame->this;
    xlator_t *other = NULL;

    if (list_empty(&local->asked.lock->list))
        afr_fetch_locks(frame);
    while (!afr_begin_call(local))
        synctask_usleep(BUSY_MICROSECONDS);
    /* DHT has sent it to where the file was. */
    if ((other = local->asked.frees_on) && other != set)
        afr_unlock_on(other, afr_up(other), local->asked.lock);
    if (afr_call_needs_open(set, local)) {
        EACH_CHILD(child, set)
        {
            afr_open_on(set, local->fd, child);
        }
    }
    afr_unlock_on(set, afr_copies_before_flush(set, local), local->asked.lock);
    return 0;
}

static void
afr_send_call(call_frame_t *frame, synctask_cbk_t wind)
{
    afr_local_t *local = frame->local;
    xlator_t *set = frame->this;
    gf_boolean_t is_ready = !afr_is_locked_elsewhere(set, local->fd->inode,
                                                     NULL) &&
                            afr_begin_call(local) &&
                            (local->asked.frees_on ?: set) == set &&
                            !afr_copies_before_flush(set, local) &&
                            !afr_call_needs_open(set, local);

    if (is_ready ||
        synctask_new(set->ctx->env, afr_prepare_call, wind, NULL, frame))
        wind(0, NULL, frame);
}

/* Sends a call that changes locks by `wind`, once it may be sent. */
void
afr_ask(call_frame_t *frame, struct gf_flock *flock, synctask_cbk_t wind)
{
    afr_local_t *local = frame->local;
    gf_file_lock_t *call = GF_CALLOC(1, sizeof(*call),
                                     gf_afr_mt_lk_heal_info_t);

    if (!(local->asked.lock = call)) {
        local->fd->lk_ctx->is_lost = _gf_true;
        wind(0, NULL, frame);
        return;
    }
    INIT_LIST_HEAD(&call->list);
    call->file = local->fd->inode;
    call->fd = local->fd;
    call->set = frame->this;
    call->pid = frame->root->pid;
    lk_owner_copy(&call->owner, &frame->root->lk_owner);
    gf_file_lock_set_range(call, flock);
    afr_send_call(frame, wind);
}

/* After all copies have answered. One that went down meanwhile may have been
 * the only one to refuse, and the holder has returned to another since. So all
 * are asked again, without waiting, as they are if another thread has changed
 * the range. Returns whether that is under way. */
gf_boolean_t
afr_asks_again(call_frame_t *frame, synctask_cbk_t wind)
{
    afr_local_t *local = frame->local;
    gf_file_lock_t *call = local->asked.lock;
    uint64_t gone = 0;

    if (!call || call->type == F_UNLCK ||
        gf_lock_kind(local->xdata_req) == GF_LOCK_PLAIN)
        return _gf_false;
    /* The error comes before the event. */
    EACH_CHILD(child, call->set)
    {
        if (!local->asked.is_repeated && local->child_up[child] &&
            !local->cont.lk.locked_nodes[child])
            gone |= BIT(child);
    }
    pthread_mutex_lock(&mutex);
    __afr_end_wait(local);
    gone |= call->lacks;
    call->lacks = 0;
    pthread_mutex_unlock(&mutex);
    if (!local->asked.is_repeated)
        gone |= afr_up(call->set) & ~afr_bits(call->set, local->child_up);
    if (!gone)
        return _gf_false;

    local->asked.is_repeated = _gf_true;
    local->op_ret = -1;
    afr_local_replies_wipe(local, call->set->private);
    afr_send_call(frame, wind);
    return _gf_true;
}

void
afr_asked_granted(call_frame_t *frame)
{
    afr_local_t *local = frame->local;
    xlator_t *set = frame->this;
    gf_file_lock_t *call = local->asked.lock;
    uint64_t locked = afr_bits(set, local->cont.lk.locked_nodes);

    if (!call || call->type == F_UNLCK)
        return;
    pthread_mutex_lock(&mutex);
    __afr_cut(call);
    /* A plain call is not repeated if another thread has changed its range. */
    call->lacks = (call->lacks == ALL_COPIES ? 0 : call->lacks) | ~locked;
    if (!afr_suffice(set, ~call->lacks))
        call->fd->lk_ctx->is_lost = _gf_true;
    __afr_hold(call);
    list_del(&call->list);
    local->asked.lock = NULL;
    pthread_mutex_unlock(&mutex);
    GF_FREE(call);
    if (locked != afr_up(set))
        afr_tend_locks(set);
}

/* Call it before the answer, so that the owner's next call need not wait. */
void
afr_asked_end(afr_local_t *local)
{
    if (!local->asked.lock)
        return;
    pthread_mutex_lock(&mutex);
    list_del(&local->asked.lock->list);
    pthread_mutex_unlock(&mutex);
    GF_FREE(local->asked.lock);
    local->asked.lock = NULL;
}

/* -- calls that only some copies have granted */

/* Narrows the range to its first part that is one held lock, or one gap. */
static void
afr_find_former_lock(gf_file_lock_t *part)
{
    gf_file_lock_t *lock = NULL;

    part->type = F_UNLCK;
    part->lacks = ALL_COPIES;
    pthread_mutex_lock(&mutex);
    lock = gf_lock_table_find(&held, part);
    if (lock && lock->start > part->start) {
        part->end = lock->start - 1;
    } else if (lock) {
        part->end = min(part->end, lock->end);
        if (lock->set == part->set) {
            part->type = lock->type;
            part->lacks = lock->lacks;
        }
    }
    pthread_mutex_unlock(&mutex);
}

/* Gives the copies that have granted the call what they had in that part. */
static void
afr_restore_part(gf_file_lock_t *call, gf_file_lock_t *part, uint64_t granted)
{
    xlator_t *set = call->set;
    uint64_t holders = granted & ~part->lacks;
    uint64_t restored = holders;
    gf_file_lock_t *lock = NULL;

    afr_unlock_on(set, granted & ~holders, part);
    if (!holders || part->type == call->type)
        return;
    /* If no copy has kept the write lock, a reader may rightly be in. */
    if (part->type == F_WRLCK && !(afr_up(set) & ~part->lacks & ~granted) &&
        afr_send(set, holders, part, F_WRLCK, GF_LOCK_PLAIN) != holders)
        restored = 0;
    restored = afr_send(set, restored, part, part->type, GF_LOCK_RETAKEN);
    afr_unlock_on(set, holders & ~restored, part);

    pthread_mutex_lock(&mutex);
    if ((lock = gf_lock_table_find(&held, part))) {
        lock->lacks |= holders & ~restored;
        if (!afr_suffice(set, ~lock->lacks))
            lock->fd->lk_ctx->is_lost = _gf_true;
    }
    pthread_mutex_unlock(&mutex);
}

static int
afr_restore_locks(void *data)
{
    call_frame_t *frame = data;
    afr_local_t *local = frame->local;
    gf_file_lock_t *call = local->asked.lock;
    uint64_t granted = afr_bits(call->set, local->cont.lk.locked_nodes);
    gf_file_lock_t part;

    pthread_mutex_lock(&mutex);
    __afr_end_wait(local);
    part = *call;
    pthread_mutex_unlock(&mutex);
    while (!afr_begin_call(local))
        synctask_usleep(BUSY_MICROSECONDS);

    for (;; part.start = part.end + 1, part.end = call->end) {
        afr_find_former_lock(&part);
        afr_restore_part(call, &part, granted);
        if (part.end == call->end)
            break;
    }
    afr_tend_locks(call->set);
    return 0;
}

/* Returns true if it undoes the call. It then calls done with the frame as its
 * data. An unlock would also take what the owner had in the range before. */
gf_boolean_t
afr_restores_locks(call_frame_t *frame, synctask_cbk_t done)
{
    afr_local_t *local = frame->local;
    gf_file_lock_t *call = local->asked.lock;

    if (!call || call->type == F_UNLCK)
        return _gf_false;
    if (!synctask_new(call->set->ctx->env, afr_restore_locks, done, NULL,
                      frame))
        return _gf_true;
    local->fd->lk_ctx->is_lost = _gf_true;
    return _gf_false;
}
