/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Makes the kernel drop what a check has found stale, before the request that
 * caused the check is answered. */

#include "fuse-coherence.h"

static void
fuse_drop_now(fuse_state_t *state)
{
    fuse_drop_t *drop = &state->drop;

    if (drop->name)
        fuse_expire_dentry(state->this, drop->parent, drop->name);
    if (drop->pages_from >= 0) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            node->touch_time = gf_now_ns();
        }
        fuse_drop_inode(state->this, state->finh->nodeid, drop->pages_from);
    }
    /* After the pages: the old last one ends in zeros. */
    if (drop->length)
        fuse_raise_length(state);
    drop->done(state);
}

/* Expires state->drop.name, drops the pages from that offset, sets
 * state->drop.length, then calls done. */
static void
fuse_drop(fuse_state_t *state, off_t pages_from, fuse_resume_fn_t done)
{
    state->drop.pages_from = pages_from;
    state->drop.done = done;
    if (pages_from < 0 && !state->drop.name && !state->drop.length)
        done(state);
    else
        fuse_in_thread(state, fuse_drop_now);
}

void
fuse_pages_dropped(fuse_node_t *node, uint64_t at, uint64_t version)
{
    if (at > node->pages_drop_time) {
        node->pages_drop_time = at;
        node->pages_version = version;
        node->pages_valid_time = version ? at : 0;
    }
}

static void
fuse_record_check(fuse_node_t *node, fuse_check_t *check)
{
    if (!check->error && check->began > node->check_start) {
        node->attr = check->attr;
        if (check->began > node->setattr_time)
            node->mode = check->attr.ia_prot;
        node->lookup_time = node->check_start = check->began;
        node->check_end = gf_now_ns();
    }
}

static gf_boolean_t
fuse_pages_are_stale(fuse_node_t *node, fuse_check_t *check)
{
    return !check->version || (check->began > node->pages_drop_time &&
                               check->version != node->pages_version);
}

/* Makes the kernel ask for the attributes again if they have changed. */
static void
fuse_settle_attr(fuse_state_t *state, fuse_node_t *node)
{
    fuse_record_check(node, &state->check);
    if (!state->check.error && node->attr_digest == fuse_digest(&node->attr))
        return;

    if (fuse_attr_is_cached(node, gf_now_ns())) {
        fuse_drop_attr(state->this, state->finh->nodeid);
        node->touch_time = gf_now_ns();
    }
    node->attr_expiry = 0;
    node->lease.attr = _gf_false;
    node->is_attr_unstable = _gf_true;
    node->stable_time = 0;
}

/* A kernel before protocol 7.41 (Linux 6.12) may leave foreign memory in the
 * rest of the last page: CVE-2024-44947. */
gf_boolean_t
fuse_may_store(xlator_t *this)
{
    return ((fuse_private_t *)this->private)->proto_minor >= 41;
}

/* Whether the kernel can take the contents that came with the check of a file's
 * first open, or before it. That spares a READ, and the GETATTR for the access
 * time. With no page and no other descriptor, nothing can hold it up. */
static gf_boolean_t
fuse_can_store(fuse_state_t *state, fuse_node_t *node)
{
    fuse_check_t *check = &state->check;

    return fuse_may_store(state->this) && check->contents &&
           check->contents->len && check->version &&
           check->contents->len == node->i_size &&
           node->check_start == check->began && !node->is_attr_unstable &&
           !node->has_pages && node->opens == (state->fd != NULL) &&
           !node->was_changed && !check->foreign_appends &&
           (state->flags & (O_ACCMODE | O_TRUNC | O_DIRECT)) == O_RDONLY;
}

/* After the check of an open. Returns whether the kernel may keep the pages. */
gf_boolean_t
fuse_settle_open(fuse_state_t *state)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(state->fd, state->this);
    fuse_check_t *check = &state->check;
    gf_boolean_t keep = _gf_false;

    if (!fdctx->opened)
        return _gf_false;

    fdctx->writes_unlinked = !check->error && !check->attr.ia_nlink &&
                             (state->flags & O_ACCMODE) != O_RDONLY;
    WITH_NODE(node, state->this, fdctx->opened)
    {
        fuse_settle_attr(state, node);
        if (fuse_can_store(state, node)) {
            fuse_store(state->this, state->finh->nodeid, check->contents);
            node->was_read = _gf_true;
        }
        if (!node->has_pages)
            fuse_pages_dropped(node, check->began, check->version);
        node->has_pages = _gf_true;

        keep = !fuse_pages_are_stale(node, check);
        if (keep) {
            node->pages_valid_time = max(node->pages_valid_time, check->began);
        } else {
            fdctx->dropped_at = check->began;
            fdctx->dropped_version = check->version;
        }
    }
    return keep;
}

/* After the check of a file that a program is likely to open. */
void
fuse_settle_ahead(fuse_state_t *state)
{
    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        if (node->has_pages || node->opens || node->was_changed)
            continue;
        fuse_settle_attr(state, node);
        if (!fuse_can_store(state, node))
            continue;
        fuse_store(state->this, state->finh->nodeid, state->check.contents);
        fuse_pages_dropped(node, state->check.began, state->check.version);
        node->has_pages = node->was_read = node->is_unread = _gf_true;
    }
}

/* Sets the length to give the kernel, if it may know a shorter one. read()
 * would ask, but sendfile() and a mapping go by what it has. */
static void
fuse_plan_length(fuse_state_t *state, fuse_node_t *node)
{
    fuse_check_t *check = &state->check;
    /* It may have ignored what it was told, or have learned otherwise. */
    uint64_t least = fuse_least_length(node);
    gf_boolean_t is_unsure = check->attr.ia_size >= least && node->has_pages &&
                             check->version &&
                             (node->lacks_length ||
                              fuse_pages_are_stale(node, check));

    if (!check->error && check->began > node->truncate_time &&
        (check->attr.ia_size > least || is_unsure))
        state->drop.length = check->attr.ia_size;
}

static void
fuse_settle_dropped(fuse_state_t *state)
{
    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        if (state->check.began > node->truncate_time) {
            node->i_size = max(node->i_size, state->drop.length);
            node->short_read_end = max(node->short_read_end,
                                       state->drop.length);
            fuse_node_save_size(node);
        }
        if (state->drop.pages_from != 0)
            continue;
        if (state->check.began > node->pages_drop_time)
            node->lacks_length = !state->drop.length;
        fuse_pages_dropped(node, state->check.began, state->check.version);
    }
    state->check.done(state);
}

static void
fuse_settle_pages(fuse_state_t *state, gf_boolean_t stale,
                  fuse_resume_fn_t done)
{
    state->check.done = done;
    fuse_drop(state, stale ? 0 : -1, fuse_settle_dropped);
}

/* After the check of an open, and before fuse_settle_open(). */
void
fuse_settle_size(fuse_state_t *state, fuse_resume_fn_t done)
{
    gf_boolean_t stale = _gf_false;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        fuse_plan_length(state, node);
        stale = state->drop.length && node->has_pages;
    }
    fuse_settle_pages(state, stale, done);
}

/* After the check of a lock. The holder of a lock file compares it with the
 * file that has its name, so a lost name goes too. */
void
fuse_settle_lock(fuse_state_t *state, fuse_resume_fn_t done)
{
    gf_boolean_t stale = _gf_true;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        fuse_settle_attr(state, node);
        fuse_plan_length(state, node);
        stale = state->drop.length || fuse_pages_are_stale(node, &state->check);
        if (node->name && node->entry_loss_time &&
            fuse_dentry_is_cached(node, gf_now_ns())) {
            state->drop.parent = node->parent;
            state->drop.name = gf_strdup(node->name);
        }
    }
    fuse_settle_pages(state, stale, done);
}

static void
fuse_refresh_settled(fuse_state_t *state)
{
    syncbarrier_wake(state->check.barrier);
}

static void
fuse_refresh_checked(fuse_state_t *state)
{
    fuse_settle_lock(state, fuse_refresh_settled);
}

/* Makes an open file current, as a lock on it would. It blocks. */
void
fuse_refresh_file(xlator_t *this, inode_t *inode)
{
    fuse_state_t *state = fuse_own_request(this, inode);
    syncbarrier_t barrier;

    if (state && state->loc.inode && !syncbarrier_init(&barrier)) {
        state->check.barrier = &barrier;
        fuse_check(state, fuse_refresh_checked);
        syncbarrier_wait(&barrier, 1);
        syncbarrier_destroy(&barrier);
    } else {
        fuse_drop_inode(this, inode_to_fuse_nodeid(inode), 0);
    }
    if (state)
        fuse_free_own_request(state);
}

/* After a check that no request waits for. A file that cannot be reached keeps
 * its pages: a program that has mapped them would die. */
void
fuse_settle_reader(fuse_state_t *state, fuse_resume_fn_t done)
{
    gf_boolean_t stale = _gf_false;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        /* A later check settles by itself. */
        if (node->check_start > state->check.began)
            continue;
        fuse_settle_attr(state, node);
        /* A successor does not know the kernel's length. Unless it sets one, it
         * takes a later truncation for a growth. */
        if (!node->is_size_valid && state->check.attr.ia_size > node->i_size)
            fuse_plan_length(state, node);
        stale = state->drop.length ||
                (state->check.version &&
                 fuse_pages_are_stale(node, &state->check));
    }
    fuse_settle_pages(state, stale, done);
}

/* The kernel drops the pages itself if the size has changed. If we do, it
 * ignores the answer, and needs the length from us. */
static void
fuse_settle_answer(fuse_state_t *state, fuse_resume_fn_t done)
{
    fuse_check_t *check = &state->check;
    gf_boolean_t stale = _gf_false;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        fuse_record_check(node, check);
        stale = node->opens && check->version &&
                fuse_pages_are_stale(node, check) &&
                check->attr.ia_size == node->i_size;
        if (fuse_node_exposes_zeros(node, &check->attr)) {
            fuse_plan_length(state, node);
            stale = state->drop.length > 0;
        }
        /* The answer is this check's own. */
        if (node->check_start == check->began)
            state->began = node->check_end;
    }
    fuse_settle_pages(state, stale, done);
}

static void
fuse_ask_for_second_try(fuse_state_t *state)
{
    send_fuse_err(state->this, state->finh, ESTALE);
    free_fuse_state(state);
}

/* The kernel asks only once before it refuses a call, and judges by the old
 * permissions if it ignores the answer. A second try finds nothing to drop. */
static void
fuse_settle_permissions(fuse_state_t *state)
{
    fuse_settle_answer(state, fuse_caller_asks_for_access(state)
                                  ? fuse_ask_for_second_try
                                  : state->check.done);
}

/* After the check of a GETATTR. It may answer by itself instead of `done`. */
void
fuse_settle_getattr(fuse_state_t *state, fuse_resume_fn_t done)
{
    gf_boolean_t are_new = _gf_false;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        are_new = fuse_permissions_are_new(node, &state->check.attr);
    }
    state->check.done = done;
    if (are_new && !state->resolve.fd && !fuse_is_retry(state))
        fuse_in_thread(state, fuse_settle_permissions);
    else
        fuse_settle_answer(state, done);
}

/* After a direct append. With readers, the file grows as in fuse-lengths.c. */
void
fuse_settle_append(fuse_state_t *state, fuse_resume_fn_t done)
{
    gf_boolean_t is_read = _gf_true;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        is_read = node->readers > 0;
        fuse_pages_dropped(node, gf_now_ns(), 0);
    }
    state->drop.length = is_read ? state->off + state->size : 0;
    fuse_drop(state, is_read ? state->off : -1, done);
}
