/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The locks that the applications of this mount hold. They are taken again on
 * new connections, and a handle that has lost one is broken until it is closed.
 * Within one graph, afr-file-locks.c keeps them on the copies. */

#include "fuse-handles.h"

#define REVIEW_TIME ((uint64_t)GF_SEC_IN_NS)
#define MOST_TASKS 32
/* A review takes so many handles, or more if ten would not cover all. */
#define REVIEW_STEPS 1024
#define MOST_CLAIM_LOCKS 65536

/* How many locks a claim has. One without any serves the next claim. */
typedef struct {
    struct list_head list;
    struct fuse_claim *claim; /* NULL for all that is in none */
    size_t locks;
} fuse_tally_t;

/* Also keeps a listed handle from being released. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static gf_lock_table_t locks = GF_LOCK_TABLE_INIT(locks);
static struct list_head tallies = {&tallies, &tallies};
static _Atomic int tasks;

static fuse_member_t *
fuse_file_of(fd_t *base)
{
    return fuse_member(THIS->ctx->root, base->inode);
}

static void
fuse_lock_init(gf_file_lock_t *lock, fd_t *base, uint64_t owner, pid_t pid)
{
    *lock = (gf_file_lock_t){
        .file = fuse_file_of(base), .fd = base, .pid = pid};
    set_lk_owner_from_uint64(&lock->owner, owner);
}

/* Returns NULL without memory. */
static size_t *
__fuse_tally_of(fuse_member_t *file)
{
    struct fuse_claim *claim = file ? file->claim : NULL;
    fuse_tally_t *unused = NULL;
    fuse_tally_t *tally = NULL;

    list_for_each_entry(tally, &tallies, list)
    {
        if (tally->claim == claim)
            return &tally->locks;
        if (!tally->locks)
            unused = tally;
    }
    if (!unused) {
        if (!(unused = GF_CALLOC(1, sizeof(*unused), gf_fuse_mt_node_t)))
            return NULL;
        list_add(&unused->list, &tallies);
    }
    unused->claim = claim;
    return &unused->locks;
}

static gf_boolean_t
__fuse_add_lock(gf_file_lock_t *lock)
{
    lock->tally = __fuse_tally_of(lock->file);
    return gf_lock_table_add(&locks, gf_file_lock_dup(lock));
}

/* That of a flush is the whole file. */
static void
fuse_range_of(fuse_state_t *state, gf_file_lock_t *range)
{
    fuse_lock_init(range, state->resolve.fd, state->lk_owner, state->finh->pid);
    gf_file_lock_set_range(range, &state->lk_lock);
}

/* Returns the handle's lock after that one, its first after NULL, or NULL. */
static gf_file_lock_t *
__fuse_next_lock(fd_t *base, gf_file_lock_t *lock)
{
    lock = lock ? gf_lock_table_next(&locks, lock)
                : gf_lock_table_from(&locks, fuse_file_of(base), NULL, base);
    return lock && lock->fd == base ? lock : NULL;
}

static gf_file_lock_t *
fuse_next_lock(fd_t *base, gf_file_lock_t *lock)
{
    pthread_mutex_lock(&mutex);
    lock = __fuse_next_lock(base, lock);
    pthread_mutex_unlock(&mutex);
    return lock;
}

/* protocol/client only asks whether the fd's own list of locks is empty. Each
 * change scans that list, so one entry stands for all. */
static void
fuse_mark_fd(fd_t *fd, gf_boolean_t has_locks)
{
    struct gf_flock whole = {.l_type = has_locks ? F_WRLCK : F_UNLCK};

    if (fd->lk_ctx->is_held != has_locks)
        fd_lk_insert_and_merge(fd, F_SETLK, &whole);
    fd->lk_ctx->is_held = has_locks;
}

static void
__fuse_mark_handle(fd_t *base, gf_boolean_t has_lost_one)
{
    gf_boolean_t has_locks = has_lost_one || __fuse_next_lock(base, NULL);
    fd_t *fd = fuse_active_fd(base);

    fuse_handle_record(base)->has_locks = has_locks;
    fuse_mark_fd(fd, has_locks);
    if (has_lost_one)
        fd->lk_ctx->is_lost = _gf_true;
    fd_unref(fd);
}

gf_boolean_t
fuse_holds_range(fuse_state_t *state)
{
    gf_boolean_t holds = _gf_false;
    gf_file_lock_t range;

    fuse_range_of(state, &range);
    pthread_mutex_lock(&mutex);
    holds = gf_lock_table_find(&locks, &range) != NULL;
    pthread_mutex_unlock(&mutex);
    return holds;
}

/* The same for any owner, without the locks that are lost. */
gf_boolean_t
fuse_mount_holds_range(fuse_state_t *state)
{
    gf_boolean_t holds = _gf_false;
    gf_file_lock_t *lock = NULL;
    gf_file_lock_t range;
    fd_t *fd = NULL;

    fuse_range_of(state, &range);
    pthread_mutex_lock(&mutex);
    for (lock = gf_lock_table_from(&locks, range.file, NULL, NULL);
         !holds && lock && lock->file == range.file;
         lock = gf_lock_table_next(&locks, lock)) {
        if (lock->start > range.end || lock->end < range.start)
            continue;
        fd = fuse_active_fd(lock->fd);
        holds = !fd->lk_ctx->is_lost;
        fd_unref(fd);
    }
    pthread_mutex_unlock(&mutex);
    return holds;
}

/* Whether the call would add a lock to a claim that has too many. */
gf_boolean_t
fuse_exceeds_lock_limit(fuse_state_t *state)
{
    gf_boolean_t exceeds = _gf_false;
    gf_file_lock_t *lock = NULL;
    size_t *tally = NULL;
    gf_file_lock_t range;

    if (state->finh->opcode == FUSE_GETLK)
        return _gf_false;
    fuse_range_of(state, &range);
    pthread_mutex_lock(&mutex);
    tally = __fuse_tally_of(range.file);
    lock = gf_lock_table_find(&locks, &range);
    /* Few programs expect an unlock to fail, so one that splits a range has
     * twice the limit. */
    if (state->lk_lock.l_type == F_UNLCK)
        exceeds = lock && lock->start < range.start && lock->end > range.end &&
                  tally && *tally >= 2 * MOST_CLAIM_LOCKS;
    else if (!lock || lock->start < range.start || lock->end > range.end)
        exceeds = !tally || *tally >= MOST_CLAIM_LOCKS;
    pthread_mutex_unlock(&mutex);
    return exceeds;
}

/* The range of the request now has that type for its owner. */
void
fuse_record_lock(fuse_state_t *state, short type)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(state->resolve.fd, state->this);
    gf_file_lock_t *lock = NULL;
    gf_file_lock_t range;
    gf_boolean_t is_lost = _gf_false;
    fd_t *base = NULL;

    fuse_range_of(state, &range);
    pthread_mutex_lock(&mutex);
    while ((lock = gf_lock_table_find(&locks, &range))) {
        base = lock->fd;
        is_lost = !gf_lock_table_cut(&locks, lock, &range);
        if (type == F_UNLCK || base != range.fd || is_lost)
            __fuse_mark_handle(base, is_lost);
    }
    if (type != F_UNLCK) {
        fdctx->was_locked = 1;
        fdctx->followed = state->began;
        __fuse_mark_handle(range.fd, !__fuse_add_lock(&range));
    }
    pthread_mutex_unlock(&mutex);
}

static void
__fuse_forget_locks(fd_t *base)
{
    gf_file_lock_t *lock = NULL;

    while ((lock = __fuse_next_lock(base, NULL)))
        gf_lock_table_remove(&locks, lock);
}

void
fuse_forget_locks(fd_t *base)
{
    pthread_mutex_lock(&mutex);
    __fuse_forget_locks(base);
    pthread_mutex_unlock(&mutex);
}

/* -- losses */

static void
__fuse_break_handle(xlator_t *this, fd_t *base)
{
    fuse_handle_record_t *record = fuse_handle_record(base);
    const char *loss = record->has_locks ? "lock" : "writes";

    __fuse_forget_locks(base);
    WITH_NODE(node, this, base->inode)
    {
        node->has_broken_handle = node->opens > 0;
    }
    if (record->is_broken)
        return;
    record->is_broken = 1;
    record->has_locks = 0;
    WITH_NODE(node, this, base->inode)
    {
        gf_log(this->name, GF_LOG_ERROR, "process %d has lost its %s on %s",
               record->pid, loss, uuid_utoa(base->inode->gfid));
        fuse_session_report("lost %s/%d/%s/%s", loss, record->pid,
                            fuse_claim_name(&node->member), node->name ?: "");
    }
    /* The kernel reads from its pages without asking. */
    fuse_drop_pages_later(this, record->node);
}

void
fuse_break_handle(xlator_t *this, fd_t *base)
{
    pthread_mutex_lock(&mutex);
    __fuse_break_handle(this, base);
    pthread_mutex_unlock(&mutex);
}

/* Returns EIO for what a broken handle must not do, else 0. */
int
fuse_handle_error(fuse_state_t *state)
{
    fd_t *base = state->resolve.fd;
    uint32_t opcode = state->finh->opcode;

    if (!base)
        return 0;
    if (state->fd->lk_ctx->is_lost)
        fuse_break_handle(state->this, base);
    /* fstat names no handle. A GETATTR that does is part of a read or seek. */
    if (opcode == FUSE_FLUSH || state->lk_lock.l_type == F_UNLCK)
        return 0;
    if (!fuse_handle_record(base)->is_broken)
        return 0;
    return opcode == FUSE_FSYNC ? fuse_handle_synced(state, EIO) : EIO;
}

/* -- holders that make no request */

static int
fuse_follow_task(void *fd)
{
    fuse_follow_file(fd);
    return 0;
}

static int
fuse_followed(int ret, call_frame_t *frame, void *fd)
{
    xlator_t *top = ((fd_t *)fd)->inode->table->xl;

    fd_unref(fd);
    fuse_unpin_graph(top->ctx->root, top);
    tasks--;
    return 0;
}

/* Returns false if the handle has lost its locks. */
static gf_boolean_t
__fuse_review_handle(xlator_t *this, fd_t *base)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(base, this);
    fd_t *fd = fuse_active_fd(base);
    gf_boolean_t is_lost = fd->lk_ctx->is_lost;

    /* The news name a file that a rebalance has touched. */
    if (!is_lost && tasks < MOST_TASKS &&
        gf_now_ns() > fdctx->followed + REVIEW_TIME &&
        fuse_last_change(fd->inode->gfid, gf_home_of(fd->inode)) >=
            fdctx->followed &&
        fuse_pin_graph(this)) {
        fdctx->followed = gf_now_ns();
        tasks++;
        if (synctask_new(this->ctx->env, fuse_follow_task, fuse_followed, NULL,
                         fd_ref(fd)))
            fuse_followed(0, NULL, fd);
    }
    fd_unref(fd);
    return !is_lost;
}

/* Goes on where the last review has ended. */
void
fuse_review_locks(xlator_t *this)
{
    static void *file;
    static fd_t *next;
    gf_file_lock_t *lock = NULL;
    size_t count = 0;
    fd_t *base = NULL;

    pthread_mutex_lock(&mutex);
    count = locks.count;
    for (size_t steps = max(REVIEW_STEPS, count / 10); steps; steps--) {
        lock = gf_lock_table_from(&locks, file, NULL, next);
        file = lock ? lock->file : NULL;
        next = lock ? lock->fd + 1 : NULL;
        if (!lock)
            break;
        if (!__fuse_review_handle(this, base = lock->fd))
            __fuse_break_handle(this, base);
    }
    pthread_mutex_unlock(&mutex);
    if (count)
        fuse_news_renew(this, REVIEW_TIME);
}

/* -- new connections, while no request runs */

static int
fuse_follow_handle(xlator_t *this, fd_t *base)
{
    fd_t *fd = fuse_active_fd(base);

    if (fuse_handle_record(base)->has_locks)
        fuse_follow_file(fd);
    fd_unref(fd);
    return 0;
}

static int
fuse_follow_if_changed(xlator_t *this, fd_t *base)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(base, this);

    if (fuse_last_change(base->inode->gfid, NULL) < fdctx->followed)
        return 0;
    return fuse_follow_handle(this, base);
}

/* A lock on what a move has left proves nothing. Only news from after this call
 * began can show that a file has not moved. */
void
fuse_follow_locks(xlator_t *this)
{
    uint64_t since = gf_now_ns();
    fuse_news_t news = fuse_news(NULL);

    if (!locks.count)
        return;
    while (news.heard < since && !news.are_unknown && !news.are_late &&
           gf_now_ns() < since + REVIEW_TIME) {
        fuse_news_ask(this, NULL);
        gf_nanosleep(MILLISECOND);
        news = fuse_news(NULL);
    }
    fuse_each_handle(
        this, news.heard < since ? fuse_follow_handle : fuse_follow_if_changed);
}

/* Another fd or process still has them. For synctasks. Changes no record. */
int
fuse_retake_locks(fd_t *base)
{
    fd_t *fd = fuse_active_fd(base);
    xlator_t *top = fd->inode->table->xl;
    gf_file_lock_t *lock = NULL;
    int ret = 0;

    fuse_mark_fd(fd, _gf_true);
    while (!ret && (lock = fuse_next_lock(base, lock)))
        ret = gf_file_lock_send(top, fd, lock, lock->type, GF_LOCK_RETAKEN);
    fd_unref(fd);
    return ret;
}

/* Succeeds only if `former` has had them all along. For synctasks. */
int
fuse_release_locks(fd_t *base, fd_t *former)
{
    gf_file_lock_t *lock = NULL;
    int ret = 0;

    while (!ret && (lock = fuse_next_lock(base, lock)))
        ret = gf_file_lock_send(former->inode->table->xl, former, lock, F_UNLCK,
                                GF_LOCK_PLAIN);
    return former->lk_ctx->is_lost ? -ENOLCK : ret;
}

int
fuse_locks_offer(void)
{
    fuse_lock_record_t *record = fuse_session->locks;
    gf_file_lock_t *lock = NULL;

    list_for_each_entry(lock, &locks.all, list)
    {
        if (record == fuse_session->locks + FUSE_MOST_LOCKS)
            return -ENOLCK;
        *record = (fuse_lock_record_t){
            .handle = fuse_handle_record(lock->fd) - fuse_session->handles,
            .start = lock->start,
            .end = lock->end,
            .pid = lock->pid,
            .type = lock->type};
        memcpy(&record++->owner, lock->owner.data, sizeof(record->owner));
    }
    fuse_session->lock_end = record - fuse_session->locks;
    return 0;
}

int
fuse_locks_inherit(xlator_t *this)
{
    fuse_lock_record_t *record = fuse_session->locks;
    gf_boolean_t is_added = _gf_true;
    gf_file_lock_t lock;
    fd_t *base = NULL;

    for (; is_added && record < fuse_session->locks + fuse_session->lock_end;
         record++) {
        if (!(base = fuse_handle_fd(record->handle)))
            return -ENOMEM;
        fuse_lock_init(&lock, base, le64toh(record->owner), record->pid);
        lock.type = record->type;
        lock.start = record->start;
        lock.end = record->end;
        pthread_mutex_lock(&mutex);
        is_added = __fuse_add_lock(&lock);
        pthread_mutex_unlock(&mutex);
        fd_unref(base);
    }
    return is_added ? 0 : -ENOLCK;
}
