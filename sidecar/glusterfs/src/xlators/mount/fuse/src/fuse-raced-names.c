/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Decides a rename by what its names lead to now. */

#include "fuse-coherence.h"

/* DHT_FILE_MIGRATE_DOMAIN */
#define RENAME_DOMAIN "dht.file.migrate"

/* A file has both names during its rename across replica sets. */
static void
fuse_await_rename(fuse_state_t *state)
{
    xlator_t *top = state->active_subvol;
    struct gf_flock whole = {.l_type = F_RDLCK};

    if (syncop_inodelk(top, RENAME_DOMAIN, &state->loc, F_SETLKW, &whole, NULL,
                       NULL))
        return;
    whole.l_type = F_UNLCK;
    syncop_inodelk(top, RENAME_DOMAIN, &state->loc, F_SETLK, &whole, NULL,
                   NULL);
}

/* Gives the loc the file that has its name, or none. Returns 0 or an errno. */
static int
fuse_look_again(fuse_state_t *state, loc_t *loc, struct iatt *attr)
{
    uint64_t looked_up = LOOKUP_NOT_NEEDED;
    inode_t *former = loc->inode;
    inode_t *blank = inode_new(state->itable);
    dict_t *xdata = dict_new();
    int ret = -ENOMEM;

    loc->inode = blank;
    gf_uuid_clear(loc->gfid);
    if (blank && xdata && !dict_set_int8(xdata, GF_CONTENT_VERSION, 0))
        ret = syncop_lookup(state->active_subvol, loc, attr, NULL, xdata, NULL);
    if (ret == -ENOENT && former)
        inode_unlink(former, loc->parent, loc->name);
    loc->inode = ret ? NULL : inode_link(blank, loc->parent, loc->name, attr);
    if (loc->inode)
        gf_uuid_copy(loc->gfid, loc->inode->gfid);
    if (loc->inode && loc->inode == blank)
        inode_ctx_set(blank, state->this, &looked_up);
    if (xdata)
        dict_unref(xdata);
    inode_unref(blank);
    inode_unref(former);
    return ret || loc->inode ? -ret : ESTALE;
}

/* -- renames between two names of one file, which come by fuse-twins.c */

static int
fuse_verify_links(void *data)
{
    fuse_state_t *state = data;
    inode_t *file = inode_ref(state->loc.inode);
    struct iatt attr;
    int error = 0;

    fuse_await_rename(state);
    if (!(error = fuse_look_again(state, &state->loc, &attr)) &&
        (fuse_look_again(state, &state->loc2, &attr) ||
         state->loc.inode != file || state->loc2.inode != file))
        error = ESTALE;
    inode_unref(file);
    return error;
}

static int
fuse_links_verified(int error, call_frame_t *frame, void *data)
{
    fuse_state_t *state = data;

    /* Nothing has changed, but the kernel moves its dentry. */
    if (!error)
        fuse_name_changed(state, &state->loc, &state->loc2);
    send_fuse_err(state->this, state->finh, error);
    free_fuse_state(state);
    return 0;
}

/* No translator expects such a rename. Returns true if it will answer it. */
gf_boolean_t
fuse_renames_to_itself(fuse_state_t *state)
{
    if (state->loc.inode != state->loc2.inode)
        return _gf_false;
    if (synctask_new(state->this->ctx->env, fuse_verify_links,
                     fuse_links_verified, NULL, state))
        fuse_links_verified(ENOMEM, NULL, state);
    return _gf_true;
}
