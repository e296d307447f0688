/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Brings each rename of a file to the client.
 *
 * If both names lead to one inode, the kernel reports success by itself. But
 * another machine may just have made the same rename, so that the old name is
 * gone. A lookup does not say which name of which call it resolves.
 *
 * So if a file has lately been seen under two names, a thread in rename() gets
 * a twin: a second node ID for it, which the kernel takes for another inode.
 * Its name is not cached, so no other call ever finds it. */

#include <glusterfs/call-stub.h>

#include "fuse-coherence.h"

/* For a lookup that has found these attributes. */
gf_boolean_t
fuse_may_need_twin(fuse_state_t *state, struct iatt *attr)
{
    fuse_private_t *priv = state->this->private;
    loc_t *loc = &state->loc;
    gf_boolean_t may_need = _gf_false;
    inode_t *inode = NULL;

    /* With that cache, the kernel would send the twin's times back. */
    if (state->held_reply || IA_ISDIR(attr->ia_type) || !loc->parent ||
        !loc->name || priv->kernel_writeback_cache ||
        !(inode = fuse_known_inode(attr->ia_gfid)))
        return _gf_false;
    WITH_NODE(node, state->this, inode)
    {
        if (fuse_node_has_name(node, loc->parent, loc->name))
            may_need = state->began < node->second_name_time + WALK_TIME;
        else
            may_need = state->began < node->name_time + WALK_TIME ||
                       fuse_dentry_is_cached(node, state->began);
    }
    inode_unref(inode);
    return may_need;
}

/* The kernel drops the dentry that a twin replaces, with the mounts on it. */
static void
fuse_judge_twin(fuse_state_t *state)
{
    state->needs_twin = fuse_caller_renames(state) &&
                        !fuse_name_is_mounted(state->finh->nodeid,
                                              state->loc.name,
                                              gf_now_ns() - SLACK);
    call_resume(state->held_reply);
}

/* Sets state->needs_twin, and resumes the stub of the lookup's callback.
 * Returns false if there is no stub. */
gf_boolean_t
fuse_consider_twin(fuse_state_t *state, call_stub_t *reply)
{
    if ((state->held_reply = reply))
        fuse_in_thread(state, fuse_judge_twin);
    return reply != NULL;
}

/* The kernel is about to be told of it. It counts as a lookup of the file. */
uint64_t
fuse_twin_looked_up(fuse_state_t *state, inode_t *inode, struct iatt *attr)
{
    uint64_t id = fuse_node_looked_up(state->this, inode);

    fuse_claim_entry(state, inode, state->loc.name, attr);
    WITH_NODE(node, state->this, inode)
    {
        node->had_twin = _gf_true;
        fuse_node_save(node);
    }
    /* Requests are numbered in steps of two. */
    return id | (state->finh->unique | 1) << FUSE_TWIN_SHIFT;
}
