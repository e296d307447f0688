/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Passes a session from one client to the next. Both follow its phase:
 *
 *   WANTED   The successor has reached the bricks, and opened most files.
 *   OFFERED  The server has paused, sent all that it held back, and recorded
 *            its locks, its listings and the lengths that the kernel has.
 *   READY    The successor has opened all files, and holds the locks too.
 *   LEFT     The server has released its locks, and ends.
 *
 * Until READY, the server can go back to SERVING, and has lost nothing. So the
 * successor changes no record before it serves. If it finds the server dead, it
 * breaks the handles that had locks or unsent writes. */

#include <stdatomic.h>

#include "fuse-maintenance.h"

#define SECONDS(n) ((n) * (uint64_t)GF_SEC_IN_NS)
/* For running requests. It doubles with each refusal, or a machine that is
 * never quiet would never be upgraded. */
#define FIRST_PATIENCE SECONDS(2)
#define LAST_PATIENCE SECONDS(16)
#define OFFER_TIME SECONDS(20)
#define OFFER_TIME_PER_HANDLE (2 * MILLISECOND)
#define OFFER_TIME_PER_LOCK (MILLISECOND / 2)
#define LINGER_TIME SECONDS(10)

/* Returns false while another process that lives has it. */
static gf_boolean_t
fuse_acquire(pthread_mutex_t *role)
{
    int error = pthread_mutex_trylock(role);

    return !error || (error == EOWNERDEAD && !pthread_mutex_consistent(role));
}

static gf_boolean_t
fuse_advance(uint32_t from, uint32_t to)
{
    return __atomic_compare_exchange_n((uint32_t *)&fuse_session->phase, &from,
                                       to, 0, __ATOMIC_SEQ_CST,
                                       __ATOMIC_SEQ_CST);
}

/* -- the kernel's lengths of open files
 *
 * A successor that lacks one takes each length for a growth, and the kernel
 * ignores the answers that carry those. It would never learn a shorter one. */

#define LAST_LENGTH (FUSE_MOST_LISTED - sizeof(fuse_length_record_t))

static _Atomic uint64_t lengths_end;

static int
fuse_length_offer(xlator_t *this, fd_t *base)
{
    fuse_handle_record_t *record = fuse_handle_record(base);
    uint64_t at = 0;

    if (!IA_ISREG(base->inode->ia_type))
        return 0;
    at = atomic_fetch_add(&lengths_end, sizeof(fuse_length_record_t));
    if (at > LAST_LENGTH)
        return -ENOMEM;
    WITH_NODE(node, this, base->inode)
    {
        *(fuse_length_record_t *)(fuse_session->listings +
                                  at) = (fuse_length_record_t){
            node->i_size, node->short_read_end, node->is_size_valid,
            node->has_shrunk};
        record->listing_start = FUSE_HAS_LENGTH | at;
    }
    return 0;
}

/* After the listings. */
static int
fuse_lengths_offer(xlator_t *this)
{
    fuse_handle_record_t *record = fuse_session->handles;

    lengths_end = 0;
    for (; record < fuse_session->handles + fuse_session->handle_end;
         record++) {
        if (record->node)
            lengths_end += record->listing_size;
    }
    return fuse_each_handle(this, fuse_length_offer);
}

static void
fuse_length_inherit(xlator_t *this, fd_t *base)
{
    uint32_t at = fuse_handle_record(base)->listing_start ^ FUSE_HAS_LENGTH;
    fuse_length_record_t length;

    if (at > LAST_LENGTH || !IA_ISREG(base->inode->ia_type))
        return;
    memcpy(&length, fuse_session->listings + at, sizeof(length));
    WITH_NODE(node, this, base->inode)
    {
        node->i_size = length.i_size;
        node->short_read_end = length.short_read_end;
        node->is_size_valid = length.is_size_valid != 0;
        node->has_shrunk = length.has_shrunk != 0;
    }
}

/* -- the server */

static gf_boolean_t
fuse_successor_lives(void)
{
    if (!fuse_acquire(&fuse_session->successor))
        return _gf_true;
    pthread_mutex_unlock(&fuse_session->successor);
    return _gf_false;
}

/* Returns NULL once the successor is ready, or else why not. */
static const char *
fuse_offer(xlator_t *this)
{
    static uint64_t patience = FIRST_PATIENCE;
    xlator_t *top = fuse_active_subvol(this);
    uint64_t until = 0;

    if (!fuse_successor_lives())
        return "the new client has ended";
    if (fuse_session->successor_bricks < fuse_reached_bricks(top))
        return "the new client reaches fewer bricks than the old one";
    if (!fuse_pause(this, patience)) {
        patience = min(2 * patience, LAST_PATIENCE);
        return "requests of applications are taking too long";
    }
    fuse_settle_handles(this);
    fuse_claims_flush(this);
    fuse_folder_locks_offer();
    if (fuse_locks_offer() || fuse_listings_offer(this) ||
        fuse_lengths_offer(this))
        return "too many locks or listings are open";

    until = gf_now_ns() + OFFER_TIME +
            fuse_session->handle_end * OFFER_TIME_PER_HANDLE +
            fuse_session->lock_end * OFFER_TIME_PER_LOCK;
    fuse_session->phase = FUSE_OFFERED;
    while (fuse_session->phase == FUSE_OFFERED && fuse_successor_lives() &&
           gf_now_ns() < until)
        gf_nanosleep(MILLISECOND);
    if (fuse_session->phase != FUSE_READY || !fuse_successor_lives())
        return "the new client has not opened the files in time";
    return NULL;
}

static int
fuse_leave_handle(xlator_t *this, fd_t *base)
{
    fd_t *fd = fuse_active_fd(base);

    if (fuse_handle_record(base)->has_locks && fuse_release_locks(base, fd))
        fuse_break_handle(this, base);
    fd_unref(fd);
    return 0;
}

/* Before an exit. AFR has yet to clear its marks, or they would cause heals. */
void
fuse_linger(xlator_t *this, uint64_t time)
{
    uint64_t until = gf_now_ns() + time;

    do {
        gf_nanosleep(20 * MILLISECOND);
    } while (this->ctx->pool->cnt && gf_now_ns() < until);
}

/* Returns only if this client goes on. */
void
fuse_hand_over(xlator_t *this)
{
    uint64_t since = gf_now_ns();
    const char *refusal = fuse_offer(this);

    if (refusal) {
        gf_log(this->name, GF_LOG_WARNING, "no hand-over: %s", refusal);
        snprintf(fuse_session->refusal, sizeof(fuse_session->refusal), "%s",
                 refusal);
        fuse_session->phase = FUSE_SERVING;
        fuse_resume(this);
        return;
    }
    fuse_each_handle(this, fuse_leave_handle);
    fuse_folder_locks_leave();
    gf_log(this->name, GF_LOG_INFO, "handed over after a pause of %.2f s",
           (double)(gf_now_ns() - since) / GF_SEC_IN_NS);
    gf_unsynced_attach(NULL, _gf_true);
    fuse_session_report("left");
    fuse_session->phase = FUSE_LEFT;
    pthread_mutex_unlock(&fuse_session->server);

    fuse_linger(this, LINGER_TIME);
    _exit(0);
}

/* -- the successor */

static void
fuse_give_up(xlator_t *this, const char *why, int error)
{
    gf_log(this->name, GF_LOG_ERROR, "cannot take the mount over: %s", why);
    fuse_session_report("failed %s%s%s", why, error ? ": " : "",
                        error ? strerror(error) : "");
    _exit(1);
}

/* Waits for the server's next step. Returns true if it has left or died. */
static gf_boolean_t
fuse_await_server(xlator_t *this)
{
    fuse_private_t *priv = this->private;

    while (!fuse_acquire(&fuse_session->server)) {
        /* The server, like all mounts, may be waiting for this graph to go. */
        if (fuse_session->phase == FUSE_WANTED && priv->next_graph)
            fuse_give_up(this, "the volume has changed meanwhile", 0);
        if (fuse_session->phase == FUSE_OFFERED)
            return _gf_false;
        if (fuse_session->phase == FUSE_SERVING)
            fuse_give_up(this, fuse_session->refusal, 0);
        gf_nanosleep(MILLISECOND);
    }
    return _gf_true;
}

/* Returns true if there is an offer, and false if there is no server. */
static gf_boolean_t
fuse_ask_for_offer(xlator_t *this)
{
    xlator_t *top = fuse_active_subvol(this);

    for (;; gf_nanosleep(MILLISECOND)) {
        /* First, or a server that leaves to another would seem to have died. */
        if (!fuse_acquire(&fuse_session->successor))
            continue;
        if (fuse_acquire(&fuse_session->server))
            return _gf_false;
        if (fuse_session->phase == FUSE_SERVING)
            break;
        /* The server has yet to notice that an earlier successor has ended. */
        pthread_mutex_unlock(&fuse_session->successor);
    }
    fuse_await_bricks(top);
    fuse_prepare_files(this);
    fuse_session->successor_bricks = fuse_reached_bricks(top);
    fuse_session->phase = FUSE_WANTED;
    return !fuse_await_server(this);
}

static int
fuse_inherit_nodes(xlator_t *this, inode_table_t *table)
{
    int ret = fuse_nodes_inherit(this, table);
    uint64_t id = FUSE_FIRST_RECORD;
    inode_t *inode = NULL;

    if (ret == -EEXIST)
        fuse_give_up(this, FUSE_DAMAGED "a file has two records", 0);
    for (; !ret && id < fuse_session->node_end; id++) {
        if (!(inode = fuse_ino_to_inode(id, this)))
            continue;
        WITH_NODE(node, this, inode)
        {
            fuse_claim_inherit(&node->member, &fuse_session->nodes[id]);
            fuse_lease_inherit(node, inode);
        }
        inode_unref(inode);
    }
    return ret;
}

static void
fuse_inherit(xlator_t *this)
{
    fuse_private_t *priv = this->private;
    inode_table_t *table = inode_table_new(0, priv->active_subvol, 0, 0);
    fuse_in_header_t *init = GF_CALLOC(1, sizeof(*init), gf_fuse_mt_iov_base);

    if (init)
        priv->fuse_ops[FUSE_INIT](this, init, &fuse_session->init, NULL);
    if (!init || !table || fuse_inherit_nodes(this, table) ||
        fuse_handles_inherit(this, table))
        fuse_give_up(this, "the mount's state cannot be read", ENOMEM);
}

/* A handle without locks is tried again at its next use. */
static int
fuse_accept_handle(xlator_t *this, fd_t *base)
{
    int ret = fuse_reopen_prepared(this, base);

    fuse_length_inherit(this, base);
    if (fuse_handle_record(base)->has_locks)
        return ret ?: fuse_retake_locks(base);
    return fuse_listing_inherit(this, base);
}

static void
fuse_accept_offer(xlator_t *this)
{
    int ret = fuse_locks_inherit(this) ?: fuse_folder_locks_inherit(this);

    ret = ret ?: fuse_each_handle(this, fuse_accept_handle);
    if (ret)
        fuse_give_up(this, "a lock cannot be taken again", -ret);
    fuse_advance(FUSE_OFFERED, FUSE_READY);
    fuse_await_server(this);
}

/* Breaks a handle that has lost anything on the way. */
static int
fuse_check_handle(xlator_t *this, fd_t *base)
{
    fuse_handle_record_t *record = fuse_handle_record(base);
    gf_boolean_t has_lost = record->is_broken ||
                            (record->has_locks &&
                             fuse_session->phase != FUSE_LEFT);
    fd_t *fd = NULL;

    if (record->is_dirty && !record->is_loss_counted) {
        fuse_write_lost(this, base->inode, EIO);
        has_lost = _gf_true;
    }
    if (has_lost) {
        fd = fuse_active_fd(base);
        fuse_release_locks(base, fd);
        fuse_break_handle(this, base);
        fuse_handle_drained(base, gf_now_ns());
        fd_unref(fd);
    }
    return 0;
}

/* Returns as the session's server, or ends the process. */
void
fuse_take_over(xlator_t *this)
{
    fuse_private_t *priv = this->private;
    gf_boolean_t has_offer = _gf_false;
    const char *damage = NULL;

    fuse_await_graph(this);
    has_offer = fuse_ask_for_offer(this);
    if ((damage = fuse_session_damage(has_offer)))
        fuse_give_up(this, damage, 0);
    if (has_offer) {
        fuse_is_taking_over = _gf_true;
        fuse_confirm_prepared(this);
        fuse_inherit(this);
        fuse_accept_offer(this);
        fuse_is_taking_over = _gf_false;
        fuse_requests_inherit(this);
    } else {
        fuse_session->phase = FUSE_SERVING;
        /* First: a thread of the dead client may wait for one of them in the
         * kernel, and keep its connections and their locks. */
        fuse_requests_inherit(this);
        fuse_confirm_prepared(this);
        if (fuse_session->agreed.major)
            fuse_inherit(this);
        fuse_each_handle(this, fuse_reopen_prepared);
    }
    fuse_end_prepared();
    fuse_errors_inherit();
    fuse_each_handle(this, fuse_check_handle);
    if (fuse_session->agreed.major)
        priv->switched_at = gf_now_ns();
    fuse_session->phase = FUSE_SERVING;
    pthread_mutex_unlock(&fuse_session->successor);
}
