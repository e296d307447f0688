/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Decides a rename or an unlink by what its names lead to now. */

#include <stdatomic.h>

#include "fuse-coherence.h"

/* DHT_FILE_MIGRATE_DOMAIN */
#define RENAME_DOMAIN "dht.file.migrate"
#define MOST_TRIES 64
#define THREADS 1021

/* By thread ID: whether the kernel may be repeating its call. A wrong guess
 * costs only a second try of the kernel's, or of ours. */
static _Atomic gf_boolean_t is_repeating[THREADS];

/* The thread is about to get ESTALE, for any request. */
void
fuse_expect_repetition(uint32_t thread)
{
    is_repeating[thread % THREADS] = _gf_true;
}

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

/* Returns 0 if the loc leads to the file, and that has a link for each name. */
static int
fuse_verify_link(fuse_state_t *state, loc_t *loc, inode_t *file)
{
    uint32_t names = 1 + (state->loc.parent != state->loc2.parent ||
                          strcmp(state->loc.name, state->loc2.name));
    struct iatt attr;

    return fuse_look_again(state, loc, &attr)
               ?: (loc->inode == file && attr.ia_nlink >= names ? 0 : ESTALE);
}

/* The old name comes last, because the same rename may just be taking it. */
static int
fuse_verify_links(void *data)
{
    fuse_state_t *state = data;
    inode_t *file = inode_ref(state->loc.inode);
    gf_boolean_t has_new_name = _gf_false;
    int error = 0;

    fuse_await_rename(state);
    has_new_name = !fuse_verify_link(state, &state->loc2, file);
    fuse_await_rename(state);
    error = fuse_verify_link(state, &state->loc, file)
                ?: (has_new_name ? 0 : ESTALE);
    if (!error && state->xdata &&
        dict_get_sizen(state->xdata, GF_RENAME_NOREPLACE))
        error = EEXIST;
    if (error == ESTALE && !state->meant &&
        is_repeating[state->finh->pid % THREADS])
        state->meant = inode_ref(file);
    inode_unref(file);
    return error;
}

static int
fuse_links_verified(int error, call_frame_t *frame, void *data)
{
    fuse_state_t *state = data;

    if (fuse_repeats_call(state, error))
        return 0;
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

/* -- names that change hands all the time
 *
 * The bricks answer ESTALE if a name has lost its file. The kernel then repeats
 * the call, but only once. So further tries are ours. */

/* The kernel has checked the type and the owner of another file. */
static gf_boolean_t
fuse_needs_kernel(fuse_state_t *state, loc_t *loc)
{
    gf_boolean_t needs = loc->inode && IA_ISDIR(loc->inode->ia_type);

    WITH_NODE(node, state->this, loc->parent)
    {
        needs |= state->finh->uid &&
                 (node->attr.ia_prot.sticky || !node->attr.ia_ctime);
    }
    return needs;
}

static int
fuse_find_names(void *data)
{
    fuse_state_t *state = data;
    struct iatt attr;
    int error = fuse_look_again(state, &state->loc, &attr);

    if (error)
        return error;
    fuse_claim_entry(state, state->loc.inode, state->loc.name, &attr);
    if (fuse_needs_kernel(state, &state->loc))
        return ESTALE;
    if (!state->loc2.parent)
        return 0;
    if ((error = fuse_look_again(state, &state->loc2, &attr)))
        return error == ENOENT ? 0 : error;
    fuse_claim_entry(state, state->loc2.inode, state->loc2.name, &attr);
    return fuse_needs_kernel(state, &state->loc2) ? ESTALE : 0;
}

/* Asks with the known inode, so DHT restores a folder that some set lacks. It
 * links nothing: the kernel would not learn of another folder. */
static gf_boolean_t
fuse_keeps_folder(fuse_state_t *state, loc_t *loc)
{
    dict_t *xdata = dict_new();
    gf_boolean_t keeps = _gf_false;
    struct iatt attr;

    if (xdata) {
        keeps = !dict_set_int8(xdata, GF_CONTENT_VERSION, 0) &&
                !syncop_lookup(state->active_subvol, loc, &attr, NULL, xdata,
                               NULL) &&
                !gf_uuid_compare(attr.ia_gfid, loc->inode->gfid);
        dict_unref(xdata);
    }
    return keeps;
}

/* DHT also answers ESTALE if the target got a file during the rename. Folders
 * that still have their names need no new check by the kernel. */
static int
fuse_find_folders(void *data)
{
    fuse_state_t *state = data;

    if (fuse_keeps_folder(state, &state->loc2) &&
        fuse_keeps_folder(state, &state->loc))
        return 0;
    fuse_expect_retry(state->this, state->finh);
    return ESTALE;
}

static int
fuse_names_found(int error, call_frame_t *frame, void *data)
{
    fuse_state_t *state = data;

    if (error) {
        send_fuse_err(state->this, state->finh, error);
        free_fuse_state(state);
    } else {
        fuse_fop_resume(state);
    }
    return 0;
}

/* The kernel will give the new name to the file that it has meant. */
static void
fuse_correct_kernel(fuse_state_t *state)
{
    loc_t meant = state->loc;

    meant.inode = state->meant;
    fuse_drop_attr(state->this, inode_to_fuse_nodeid(meant.inode));
    fuse_name_changed(state, &meant, state->loc2.parent ? &state->loc2 : NULL);
    if (!state->loc2.parent)
        return;
    WITH_NODE(node, state->this, meant.inode)
    {
        if (fuse_node_has_name(node, state->loc2.parent, state->loc2.name))
            fuse_mark_dentry_stale(state->this, meant.inode, node,
                                   state->began);
    }
    fuse_serve_queues();
    fuse_guard_lost_names(state->this, fuse_scope(state));
}

/* Returns false after too many tries. */
static gf_boolean_t
fuse_try_again(fuse_state_t *state, synctask_fn_t find)
{
    if (state->tries++ == MOST_TRIES)
        return _gf_false;

    state->meant = state->meant ?: inode_ref(state->loc.inode);
    fuse_claim_settle(state, _gf_false);
    if (synctask_new(state->this->ctx->env, find, fuse_names_found, NULL,
                     state))
        fuse_names_found(ENOMEM, NULL, state);
    return _gf_true;
}

/* Returns the error for a rename whose old name is missing. */
int
fuse_missing_name_error(fuse_state_t *state)
{
    return state->loc.parent &&
                   atomic_exchange(&is_repeating[state->finh->pid % THREADS],
                                   _gf_false)
               ? ENOENT
               : ESTALE;
}

/* For the result of a rename or an unlink. Returns true if it has taken the
 * request over, to fail or resume it. */
gf_boolean_t
fuse_repeats_call(fuse_state_t *state, int error)
{
    _Atomic gf_boolean_t *repeats = &is_repeating[state->finh->pid % THREADS];

    if (!state->loc.inode)
        return _gf_false;
    if (IA_ISDIR(state->loc.inode->ia_type))
        return error == ESTALE && state->loc2.inode &&
               fuse_try_again(state, fuse_find_folders);
    if (!error && state->meant && state->meant != state->loc.inode)
        fuse_correct_kernel(state);
    if (error != ESTALE) {
        *repeats = _gf_false;
        return _gf_false;
    }
    if (!state->meant && !*repeats)
        return _gf_false;
    return fuse_try_again(state, fuse_find_names);
}
