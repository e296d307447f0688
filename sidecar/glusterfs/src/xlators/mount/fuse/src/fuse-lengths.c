/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* How the kernel learns that a file has grown while its pages are being read.
 *
 * Given a new length in an answer's attributes, it first takes that length,
 * then clears the last page from there on, and only then drops the pages.
 * Readers see zeros meanwhile. So attributes carry no growth: fuse_drop() drops
 * the pages first, and then raises the length. */

#include "fuse-coherence.h"

/* For the caller's thread to take an answer. Nothing tells when it has. */
#define PIN_TIME (250 * MILLISECOND)

/* The length that the kernel has, or is about to get. */
static uint64_t
fuse_due_length(fuse_node_t *node)
{
    return max(node->i_size, node->growth.length);
}

/* Whether this length must come by fuse_drop(). */
gf_boolean_t
fuse_node_exposes_zeros(fuse_node_t *node, struct iatt *attr)
{
    return node->readers && attr->ia_size > fuse_least_length(node);
}

/* Whether the kernel may lack them, and a drop for the file's readers could
 * make it ignore the answer that brings them. */
gf_boolean_t
fuse_permissions_are_new(fuse_node_t *node, struct iatt *attr)
{
    return node->readers && node->taken.mode &&
           (node->taken.mode != st_mode_from_ia(attr->ia_prot, IA_IFREG) ||
            node->taken.uid != attr->ia_uid || node->taken.gid != attr->ia_gid);
}

/* Whether only a check may give the kernel this length. A shorter one may be
 * that of an overtaken answer, and `tail -f` would start again. New permissions
 * need one too, or the readers' next check could overtake them. */
gf_boolean_t
fuse_length_needs_check(fuse_state_t *state, struct iatt *attr)
{
    gf_boolean_t needs = _gf_false;

    if (fuse_is_about_file(state)) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            needs = fuse_node_exposes_zeros(node, attr) ||
                    fuse_permissions_are_new(node, attr) ||
                    (node->opens && attr->ia_size < fuse_due_length(node));
        }
    }
    return needs;
}

/* Whether the kernel must ignore an answer with this length. Only a check that
 * began after the last growth proves that the file has shrunk. */
gf_boolean_t
fuse_length_is_unsafe(fuse_node_t *node, struct iatt *attr)
{
    gf_boolean_t is_proven = node->check_start > node->growth.time &&
                             attr->ia_size == node->attr.ia_size;

    return fuse_node_exposes_zeros(node, attr) ||
           (node->readers && attr->ia_size < fuse_due_length(node) &&
            !is_proven);
}

/* Whether this length is shorter, and not just that of an overtaken answer. */
static gf_boolean_t
fuse_is_shortened(fuse_state_t *state, fuse_node_t *node, struct iatt *attr)
{
    return attr->ia_size < node->i_size &&
           (node->has_shrunk || state->began > node->growth.time);
}

static void
fuse_start_pin(fuse_state_t *state, fuse_node_t *node)
{
    fuse_note_caller(state, node->index.id);
    node->pin.expiry = gf_now_ns() + PIN_TIME;
}

/* The kernel never ignores the answer to a SETATTR or a LINK. So these repeat
 * its length, which must then stay for a moment. Returns whether it does so. */
gf_boolean_t
fuse_pin_length(fuse_state_t *state, fuse_node_t *node, struct iatt *attr)
{
    if (!node->readers || !node->is_size_valid ||
        fuse_is_shortened(state, node, attr))
        return _gf_false;

    node->pin.length = attr->ia_size = fuse_due_length(node);
    node->pin.thread = state->finh->pid;
    if (attr->ia_size > node->i_size) {
        state->pinned.nodeid = node->index.id;
        state->pinned.length = attr->ia_size;
        node->pin.expiry = UINT64_MAX;
    } else {
        fuse_start_pin(state, node);
    }
    return _gf_true;
}

/* Completes the growth that a pinned answer would otherwise carry. Its pages
 * were dropped when it was announced. It blocks. */
void
fuse_raise_pinned_length(fuse_state_t *state)
{
    gf_boolean_t links = state->finh->opcode == FUSE_LINK;

    fuse_extend(state->this, state->pinned.nodeid, state->pinned.length);
    WITH_NODE(node, state->this,
              links ? state->loc.inode : fuse_kernel_inode(state))
    {
        fuse_start_pin(state, node);
    }
}

/* The kernel may ignore a shorter length, unless a SETATTR brings it. A later
 * answer that nothing has overtaken ends that doubt. */
static void
fuse_note_shrink(fuse_state_t *state, fuse_node_t *node, uint64_t length)
{
    if (length < node->i_size && node->readers) {
        node->former_size = max(node->former_size, node->i_size);
        node->shrink_time = gf_now_ns();
    }
    if (state->finh->opcode == FUSE_SETATTR ||
        state->began > max(node->shrink_time, node->touch_time))
        node->shrink_time = 0;
}

/* The request's answer has this length in its attributes. */
void
fuse_length_told(fuse_state_t *state, fuse_node_t *node, uint64_t length)
{
    /* The kernel ignores an answer that a write or a drop has overtaken. */
    if (!state->drop.length)
        node->is_size_valid = state->began > node->growth.time ||
                              length >= node->i_size;
    if (length > node->i_size)
        node->growth.time = gf_now_ns();
    fuse_note_shrink(state, node, length);
    node->i_size = length;
    node->growth.length = 0;
    fuse_node_save_size(node);
}

/* Returns whether state->drop.length must wait for a pin. The next pin raises
 * it, so it cannot starve. */
static gf_boolean_t
fuse_announce_length(fuse_state_t *state)
{
    fuse_in_header_t *finh = state->finh;
    /* Truncations and pinning calls need that lock too, so they are over. */
    gf_boolean_t holds_inode_lock = finh->opcode == FUSE_WRITE;
    gf_boolean_t waits = _gf_false;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        /* The kernel can forget the file during a reader's check. */
        if (node->index.id != finh->nodeid ||
            (!holds_inode_lock && node->truncate_time > state->check.began))
            state->drop.length = 0;
        node->touch_time = gf_now_ns();
        if (state->drop.length > fuse_due_length(node)) {
            node->growth.length = state->drop.length;
            node->growth.time = gf_now_ns();
        }
        if (holds_inode_lock || (finh->pid && finh->pid == node->pin.thread))
            node->pin.expiry = 0;
        waits = state->drop.length > node->pin.length &&
                gf_now_ns() < node->pin.expiry;
    }
    return waits;
}

/* read() takes a page, and then looks at the length. If it is preempted in
 * between, it keeps the dropped page, and would copy its zeros. The drop
 * provokes that, because the reader wakes it by unlocking the page. So growth
 * waits for the callers that have asked about the file. */
void
fuse_note_reading_thread(fuse_state_t *state, fuse_node_t *node)
{
    if (node->readers)
        fuse_note_caller(state, node->index.id);
}

/* Waits until the kernel has applied the earlier answers about the file. Nobody
 * knows when it did, so its attributes count as touched now. */
void
fuse_await_answers(fuse_state_t *state)
{
    uint64_t began = gf_now_ns();

    fuse_await_callers(state->finh->nodeid);
    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        if (node->tell_time && node->tell_time < began) {
            node->tell_time = 0;
            node->former_size = node->shrink_time ? node->former_size : 0;
            node->touch_time = gf_now_ns();
        }
    }
}

/* Gives the kernel state->drop.length, or clears that if a truncation has
 * overtaken it. It blocks. This leaves an empty last page, whose READ the
 * kernel will not repeat, so no earlier answer may make that fail. */
void
fuse_raise_length(fuse_state_t *state)
{
    fuse_await_answers(state);
    while (fuse_announce_length(state)) {
        gf_nanosleep(MILLISECOND);
        fuse_await_callers(state->finh->nodeid);
    }
    if (state->drop.length)
        fuse_extend(state->this, state->finh->nodeid, state->drop.length);
}

/* The request has changed the contents. The file reaches at least to end. */
void
fuse_contents_changed(fuse_state_t *state, off_t end)
{
    if (!fuse_is_about_file(state))
        return;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        if (end > node->i_size) {
            node->i_size = end;
            node->growth.time = gf_now_ns();
            fuse_node_save_size(node);
        }
        node->short_read_end = max(node->short_read_end, end);
        node->was_changed = _gf_true;
    }
}
