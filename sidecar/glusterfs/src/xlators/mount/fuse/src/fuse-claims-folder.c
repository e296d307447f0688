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

/* Reads --xlator-option=fuse.KEY=VALUE, which reaches only the translators of a
 * graph by itself. */
int
fuse_claims_configure(xlator_t *this)
{
    fuse_private_t *priv = this->private;
    xlator_cmdline_option_t *option = NULL;

    list_for_each_entry(option, &this->ctx->cmd_args.xlator_options, cmd_args)
    {
        if (strcmp(option->volume, "fuse"))
            continue;
        if (strcmp(option->key, "claims")) {
            if (fuse_budget_configure(this, option->key, option->value))
                return -1;
        } else if (!strcmp(option->value, "limited")) {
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

/* For a listing. */
gf_boolean_t
fuse_hides_name(fuse_state_t *state, const char *name)
{
    fuse_private_t *priv = state->this->private;

    return priv->claims == FUSE_CLAIMS_HIDDEN && state->finh->nodeid == 1 &&
           !strcmp(name, FUSE_CLAIMS_FOLDER);
}

/* -- the controller's mount */

#define BATCHING_TIME (5000 * MILLISECOND)

static _Atomic uint64_t read_at;

void
fuse_note_bulk_read(void)
{
    read_at = gf_now_ns();
}

/* A controller that copies a claim must see each change at once. Files are
 * checked when they are opened, so the kernel may cache them. It may cache
 * folders only while the controller looks names up in batches, past
 * that cache. */
gf_boolean_t
fuse_is_uncached(xlator_t *this, ia_type_t type)
{
    return ((fuse_private_t *)this->private)->claims == FUSE_CLAIMS_MANAGED &&
           !IA_ISREG(type) &&
           !(IA_ISDIR(type) && read_at &&
             gf_now_ns() < read_at + BATCHING_TIME);
}
