/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Makes names current for a program that locks by making a name.
 *
 * Any exclusive create, link, mkdir or rename may take a lock. Its last holder
 * has then just removed a name in that folder, which the brick's reply says.
 * Only then does the call wait for news, so a lone writer pays nothing.
 *
 * It cannot wait until the kernel has forgotten the lost names: that takes the
 * lock of their folder, which the call itself may hold. So it drops the
 * folder's attributes instead. The next walk through it asks for them, and
 * waits. */

#include <glusterfs/call-stub.h>

#include "fuse-coherence.h"

static _Atomic uint64_t contended_at;

/* For GF_EVENT_CONTENDED. It does not say which request the reply was for. */
void
fuse_note_contended(void)
{
    contended_at = gf_now_ns();
}

/* For a request that has made a name. */
gf_boolean_t
fuse_may_follow_holder(fuse_state_t *state)
{
    return contended_at >= state->began && !state->held_reply &&
           (state->finh->opcode != FUSE_CREATE || state->flags & O_EXCL) &&
           !fuse_is_uncached(state->this, IA_IFDIR);
}

static void
fuse_send_held_reply(fuse_state_t *state)
{
    call_resume(state->held_reply);
}

static void
fuse_holder_has_news(fuse_state_t *state)
{
    fuse_guard_lost_names(state->this, fuse_scope(state));
    fuse_send_held_reply(state);
}

/* Resumes the stub of its callback when no walk can pass a lost name any more.
 * Returns false if there is no stub. */
gf_boolean_t
fuse_follow_holder(fuse_state_t *state, call_stub_t *reply)
{
    if (!(state->held_reply = reply))
        return _gf_false;
    state->wait.since = gf_now_ns();
    fuse_wait(state, fuse_has_news, fuse_holder_has_news);
    return _gf_true;
}

/* -- the next walk */

/* For a GETATTR. */
gf_boolean_t
fuse_meets_guard(fuse_state_t *state)
{
    return !state->held_reply && fuse_folder_is_guarded(state->finh->nodeid);
}

static gf_boolean_t
fuse_guard_has_ended(fuse_state_t *state)
{
    return gf_now_ns() > state->began + NAME_TIME ||
           !fuse_folder_is_guarded(state->finh->nodeid);
}

/* A call that changes something may hold the folder's lock. It need not wait:
 * the bricks check which file it means. */
static void
fuse_judge_walk(fuse_state_t *state)
{
    if (fuse_caller_only_looks(state))
        fuse_wait(state, fuse_guard_has_ended, fuse_send_held_reply);
    else
        fuse_send_held_reply(state);
}

/* As fuse_follow_holder(). */
gf_boolean_t
fuse_await_guard(fuse_state_t *state, call_stub_t *reply)
{
    if ((state->held_reply = reply))
        fuse_in_thread(state, fuse_judge_walk);
    return reply != NULL;
}
