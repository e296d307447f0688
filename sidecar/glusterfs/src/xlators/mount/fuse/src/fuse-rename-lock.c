/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Lets one folder of a scope move to another parent at a time, as
 * s_vfs_rename_mutex does within one kernel.
 *
 * `mv a b/` and `mv b a/` lock no name in common, and a brick refuses the one
 * that comes second. So all bricks must get them in the same order.
 *
 * The lock is the scope's byte of the root, on the folder's home. A spread
 * folder has it on the first replica set: its rename needs all sets anyway. */

#include "fuse-coherence.h"

#define DOMAIN "fuse.rename"

static void
fuse_wind_rename_lock(fuse_state_t *state, call_frame_t *frame, short type,
                      fop_inodelk_cbk_t done)
{
    xlator_t *set = gf_home_of(state->loc.parent)
                        ?: fuse_first_set(state->active_subvol);
    struct gf_flock range = {
        .l_type = type, .l_start = state->rename_lock.scope, .l_len = 1};
    loc_t root = {.path = "/", .inode = state->loc.parent->table->root};

    gf_uuid_copy(root.gfid, root.inode->gfid);
    STACK_WIND_COOKIE(frame, done, state, set, set->fops->inodelk, DOMAIN,
                      &root, type == F_UNLCK ? F_SETLK : F_SETLKW, &range,
                      NULL);
}

static int
fuse_lock_rename_cbk(call_frame_t *frame, void *cookie, xlator_t *this,
                     int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    fuse_state_t *state = cookie;

    if (op_ret < 0) {
        STACK_DESTROY(frame->root);
        send_fuse_err(this, state->finh, op_errno);
        free_fuse_state(state);
    } else {
        state->rename_lock.owner = frame;
        ((fuse_resume_fn_t)state->resume_fn)(state);
    }
    return 0;
}

/* Returns true if it has taken the request over, to fail or resume it. */
gf_boolean_t
fuse_locks_rename(fuse_state_t *state)
{
    call_frame_t *frame = NULL;

    if (state->rename_lock.owner || !IA_ISDIR(state->loc.inode->ia_type) ||
        state->loc.parent == state->loc2.parent ||
        !fuse_first_set(state->active_subvol))
        return _gf_false;

    if ((frame = get_call_frame_for_req(state, GF_FOP_INODELK))) {
        set_lk_owner_from_ptr(&frame->root->lk_owner, frame->root);
        state->rename_lock.scope = fuse_scope(state);
        fuse_wind_rename_lock(state, frame, F_WRLCK, fuse_lock_rename_cbk);
    } else {
        send_fuse_err(state->this, state->finh, ENOMEM);
        free_fuse_state(state);
    }
    return _gf_true;
}

static int
fuse_unlock_rename_cbk(call_frame_t *frame, void *cookie, xlator_t *this,
                       int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    STACK_DESTROY(frame->root);
    return 0;
}

/* It does not wait. A brick that loses the connection unlocks by itself. */
void
fuse_unlock_rename(fuse_state_t *state)
{
    call_frame_t *frame = state->rename_lock.owner;

    state->rename_lock.owner = NULL;
    if (frame)
        fuse_wind_rename_lock(state, frame, F_UNLCK, fuse_unlock_rename_cbk);
}
