/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Hides the folder of the claims from a mount that is not meant for them, so
 * that rm -rf or rsync --delete in the volume's root cannot reach it. */

#include "fuse-claims.h"

/* Reads --xlator-option=fuse.claims=VALUE, which reaches only the translators
 * of a graph by itself. */
int
fuse_claims_configure(xlator_t *this)
{
    fuse_private_t *priv = this->private;
    xlator_cmdline_option_t *option = NULL;

    list_for_each_entry(option, &this->ctx->cmd_args.xlator_options, cmd_args)
    {
        if (strcmp(option->volume, "fuse") || strcmp(option->key, "claims"))
            continue;
        if (!strcmp(option->value, "limited")) {
            priv->claims = FUSE_CLAIMS_LIMITED;
        } else if (!strcmp(option->value, "managed")) {
            priv->claims = FUSE_CLAIMS_MANAGED;
        } else {
            gf_log(this->name, GF_LOG_ERROR,
                   "fuse.claims is %s, not limited or managed", option->value);
            return -1;
        }
    }
    return 0;
}

static gf_boolean_t
fuse_names_claims_folder(fuse_resolve_t *resolve)
{
    return resolve->bname && __is_root_gfid(resolve->pargfid) &&
           !strcmp(resolve->bname, FUSE_CLAIMS_FOLDER);
}

/* Returns the error for a request that names the hidden folder, else 0. */
int
fuse_claims_folder_error(fuse_state_t *state)
{
    fuse_private_t *priv = state->this->private;

    if (priv->claims != FUSE_CLAIMS_HIDDEN ||
        !(fuse_names_claims_folder(&state->resolve) ||
          fuse_names_claims_folder(&state->resolve2)))
        return 0;
    return state->finh->opcode == FUSE_LOOKUP ? ENOENT : EPERM;
}

/* Takes the folder out of a listing. Returns true if it has asked for more
 * entries instead, because the kernel takes an empty answer for the end. */
gf_boolean_t
fuse_hide_claims_folder(call_frame_t *frame, gf_dirent_t *entries)
{
    fuse_state_t *state = frame->root->state;
    fuse_private_t *priv = state->this->private;
    gf_dirent_t *entry = NULL;
    gf_dirent_t *next = NULL;
    gf_boolean_t found = _gf_false;

    if (priv->claims != FUSE_CLAIMS_HIDDEN || state->finh->nodeid != 1)
        return _gf_false;

    list_for_each_entry_safe(entry, next, &entries->list, list)
    {
        if (!strcmp(entry->d_name, FUSE_CLAIMS_FOLDER)) {
            found = _gf_true;
            state->off = entry->d_off;
            gf_dirent_entry_free(entry);
        }
    }
    if (!found || !list_empty(&entries->list))
        return _gf_false;

    STACK_DESTROY(frame->root);
    fuse_fop_resume(state);
    return _gf_true;
}
