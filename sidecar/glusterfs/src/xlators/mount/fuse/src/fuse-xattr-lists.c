/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Answers LISTXATTR for a file that a listing has found without attributes. The
 * answer is as fresh as that of a stat. An open file is always asked for. */

#include "fuse-coherence.h"

static _Atomic uint64_t set_at; /* any attribute, by this machine */

void
fuse_xattrs_set(void)
{
    set_at = gf_now_ns();
}

/* AFR drops the write time if that copy may be stale. */
void
fuse_xattrs_listed(fuse_state_t *state, inode_t *inode, struct iatt *attr)
{
    gf_boolean_t is_bare = IA_ISREG(attr->ia_type) && GF_HAS_WRITE_TIME(attr) &&
                           (attr->ia_attributes & GF_HAS_NO_XATTRS);

    WITH_NODE(node, state->this, inode)
    {
        node->no_xattrs_time = is_bare ? state->began : 0;
    }
}

gf_boolean_t
fuse_has_no_xattrs(fuse_state_t *state)
{
    fuse_private_t *priv = state->this->private;
    uint64_t timeout = fuse_nanoseconds(priv->attribute_timeout);
    xlator_t *home = fuse_home(state);
    uint64_t heard = fuse_news(home).heard;
    uint64_t no_xattrs_time = 0;

    WITH_NODE(node, state->this, state->loc.inode)
    {
        if (!node->opens && node->refresh_time < node->no_xattrs_time)
            no_xattrs_time = node->no_xattrs_time;
    }
    if (no_xattrs_time <= set_at || priv->selinux)
        return _gf_false;
    if (state->began < no_xattrs_time + timeout)
        return _gf_true;
    if (state->began > heard + timeout / 2)
        fuse_news_ask(state->this, home);
    return state->began < heard + timeout &&
           fuse_last_change(state->loc.inode->gfid, home) < no_xattrs_time;
}
