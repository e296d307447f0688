/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps path walks from using the old name of a folder that another machine has
 * renamed. A walk through cached names sends no request, so those names must
 * go.
 *
 * A client caches the names of folders only while the bricks know that it
 * watches their scope. The rename of a folder returns when all other watchers
 * have taken the name out of their kernels, or their watch has ended: see
 * server-recalls.c. */

#include "fuse-coherence.h"

/* Decides only what is cached, and never a result. */
#define CONTENTION_TIME (10 * (uint64_t)GF_SEC_IN_NS)

/* Returns the time until which the kernel may cache the name of a folder. */
uint64_t
fuse_folder_entry_expiry(fuse_state_t *state, inode_t *parent, const char *name)
{
    uint64_t expiry = fuse_news_watch(state);

    /* The news do not reach back any further. A listing may be read ahead. */
    if (gf_now_ns() > state->began + NAME_TIME ||
        (state->finh->opcode == FUSE_READDIRPLUS &&
         state->began < fuse_name_last_lost(parent, name) + NAME_TIME))
        return 0;
    WITH_NODE(node, state->this, parent)
    {
        if (state->began < node->contention_expiry)
            expiry = 0;
    }
    return expiry;
}

/* A rename holds the kernel's lock of its parents, which an expiry needs. Two
 * machines that rename in one folder would wait for each other until their
 * watches end. So md-cache serves the names of its subfolders instead of the
 * kernel. */
static void
fuse_note_contention(xlator_t *this, inode_t *parent)
{
    WITH_NODE(node, this, parent)
    {
        node->contention_expiry = gf_now_ns() + CONTENTION_TIME;
    }
}

static void
fuse_recall_join(fuse_state_t *state)
{
    if (!--state->recall.pending)
        fuse_send_success(state);
}

static int
fuse_recall_cbk(call_frame_t *frame, void *cookie, xlator_t *this,
                int32_t op_ret, int32_t op_errno, dict_t *reply)
{
    fuse_state_t *state = cookie;

    if (reply && dict_get_sizen(reply, GF_WATCHED)) {
        fuse_note_contention(this, state->loc.parent);
        fuse_note_contention(this, state->loc2.parent);
    }
    STACK_DESTROY(frame->root);
    fuse_recall_join(state);
    return 0;
}

static void
fuse_recall_wind(fuse_state_t *state, xlator_t *brick)
{
    call_frame_t *frame = NULL;
    dict_t *xdata = dict_new();

    if (xdata && !dict_set_uint32(xdata, GF_RECALL_SCOPE, fuse_scope(state)) &&
        (frame = get_call_frame_for_req(state, GF_FOP_IPC))) {
        state->recall.pending++;
        STACK_WIND_COOKIE(frame, fuse_recall_cbk, state, brick,
                          brick->fops->ipc, GF_IPC_RECALL, xdata);
    }
    if (xdata)
        dict_unref(xdata);
}

/* Answers a rename that has succeeded, and frees the state. */
void
fuse_finish_rename(fuse_state_t *state)
{
    xlator_t *each = state->active_subvol->graph->first;
    xlator_t *home = fuse_home(state);

    if (!IA_ISDIR(state->loc.inode->ia_type) ||
        fuse_is_uncached(state->this, IA_IFDIR)) {
        fuse_send_success(state);
        return;
    }
    state->recall.pending = 1;
    for (; each; each = each->next) {
        if (!strcmp(each->type, "protocol/client") && gf_set_has(home, each))
            fuse_recall_wind(state, each);
    }
    fuse_recall_join(state);
}
