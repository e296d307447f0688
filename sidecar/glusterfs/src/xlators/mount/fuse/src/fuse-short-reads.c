/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* READs that find the file shorter than the kernel believes.
 *
 * Nothing tells the kernel a shorter length unasked. It takes it from a READ
 * that ends early, and fills the rest of the pages with zeros. But it keeps its
 * length if anything else has touched the attributes since it made the READ,
 * and then serves those zeros. Such a READ gets EIO instead. Most are a
 * readahead, and the kernel repeats these without telling the program. */

#include "fuse-coherence.h"

/* For a lower READ that the kernel is about to repeat, and that would fail. */
#define READ_DELAY (10 * MILLISECOND)

static uint64_t
fuse_most_length(fuse_node_t *node)
{
    return max(fuse_least_length(node), node->former_size);
}

/* For a READ, or a SETATTR that sets the length. */
void
fuse_list_read(fuse_state_t *state)
{
    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        list_add(&state->reads, &node->reads);
        state->known_length = fuse_most_length(node);
        /* Only direct I/O names its owner. */
        node->was_read |= state->finh->opcode == FUSE_READ && !state->lk_owner;
    }
}

void
fuse_unlist_read(fuse_state_t *state)
{
    if (state->reads.next) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            list_del(&state->reads);
        }
    }
}

/* The lowest READ finds the nearest end, and this machine's own truncation
 * brings the length by itself. A stream of later ones must not starve it. */
static gf_boolean_t
fuse_read_has_turn(fuse_state_t *state)
{
    gf_boolean_t has_turn = state->found.iov_len ||
                            gf_now_ns() > state->wait.since + READ_DELAY;
    fuse_state_t *other = NULL;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        list_for_each_entry(other, &node->reads, reads)
            has_turn &= (other->finh->opcode == FUSE_READ &&
                         other->off >= state->off) ||
                        other->began > state->wait.since + SLACK;
    }
    return has_turn;
}

/* Whether the kernel must take this end. A READ that a write has overtaken has
 * found a hole. */
static gf_boolean_t
fuse_shortens(fuse_state_t *state, fuse_node_t *node)
{
    uint64_t length = node->shrink_time ? fuse_most_length(node)
                                        : fuse_least_length(node);

    return state->off + state->found.iov_len < min(state->known_length, length);
}

static void
fuse_send_found(fuse_state_t *state)
{
    send_fuse_data(state->this, state->finh, state->found.iov_base,
                   state->found.iov_len);
}

/* It blocks. */
static void
fuse_answer_short_read(fuse_state_t *state)
{
    uint64_t id = state->finh->nodeid;
    gf_boolean_t is_refused = _gf_false;
    gf_boolean_t is_sent = _gf_false;

    fuse_await_answers(state);
    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        if (!fuse_shortens(state, node)) {
            fuse_note_reading_thread(state, node);
            continue;
        }
        if (node->tell_time || node->touch_time >= state->began) {
            is_refused = _gf_true;
            continue;
        }
        /* The lock keeps all else from touching them until it is applied. */
        fuse_note_caller(state, id);
        fuse_send_found(state);
        fuse_await_callers(id);
        node->touch_time = gf_now_ns();
        node->has_shrunk = _gf_true;
        node->short_read_end = state->off + state->found.iov_len;
        node->former_size = min(node->former_size, node->short_read_end);
        is_sent = _gf_true;
    }
    if (is_refused)
        send_fuse_err(state->this, state->finh, EIO);
    else if (!is_sent)
        fuse_send_found(state);
    GF_FREE(state->found.iov_base);
    free_fuse_state(state);
}

static void
fuse_short_read_has_turn(fuse_state_t *state)
{
    fuse_in_thread(state, fuse_answer_short_read);
}

/* For a READ that has found these bytes. Returns true if it will answer it, and
 * free the state. */
gf_boolean_t
fuse_delays_read(fuse_state_t *state, struct iovec *found, int count)
{
    size_t bytes = iov_length(found, count);
    gf_boolean_t is_early = _gf_false;

    if (bytes == state->size)
        return _gf_false;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        is_early = !state->lk_owner &&
                   (state->off + bytes < state->known_length ||
                    (!bytes && !node->is_size_valid));
        if (!is_early)
            fuse_note_reading_thread(state, node);
    }
    if (!is_early)
        return _gf_false;

    state->found.iov_len = bytes;
    if (!(state->found.iov_base = GF_MALLOC(bytes + 1, gf_fuse_mt_iov_base))) {
        send_fuse_err(state->this, state->finh, ENOMEM);
        free_fuse_state(state);
        return _gf_true;
    }
    iov_unload(state->found.iov_base, found, count);
    state->wait.since = gf_now_ns();
    fuse_wait(state, fuse_read_has_turn, fuse_short_read_has_turn);
    return _gf_true;
}
