/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Tells the mount's table of unsynced changes (unsynced.h) which copies have
 * taken each change, and each fsync. */

#include <glusterfs/sharing.h>
#include <glusterfs/unsynced.h>

#include "afr-transaction.h"

static gf_boolean_t
afr_has_done(afr_local_t *local, int child)
{
    return local->replies[child].valid && local->replies[child].op_ret >= 0;
}

static gf_answers_t
afr_answers(xlator_t *this, afr_local_t *local)
{
    afr_private_t *priv = this->private;
    gf_answers_t answers = {.began = local->began};

    for (int i = 0; i < min(priv->child_count, GF_MOST_COPIES); i++) {
        if (AFR_IS_ARBITER_BRICK(priv, i))
            continue;
        answers.bricks[i] = priv->brick_ids[i];
        answers.done |= afr_has_done(local, i) << i;
    }
    return answers;
}

/* After the last answer to a change of contents or attributes. */
void
afr_note_inode_change(xlator_t *this, afr_local_t *local)
{
    gf_answers_t change = afr_answers(this, local);

    if (!change.done || local->op == GF_FOP_XATTROP ||
        local->op == GF_FOP_FXATTROP)
        return;
    gf_unsynced_meet(local->inode->gfid,
                     local->cont.inode_wfop.prebuf.ia_ctime);
    if (local->op == GF_FOP_FSYNC ||
        (local->op == GF_FOP_WRITE && local->stable_write))
        return;
    gf_unsynced_add(local->inode->gfid,
                    local->transaction.type == AFR_DATA_TRANSACTION
                        ? GF_UNSYNCED_CONTENTS
                        : GF_UNSYNCED_METADATA,
                    &change);
}

/* Returns a file that has lost a name and keeps another, or NULL. */
static inode_t *
afr_file_with_fewer_links(afr_local_t *local)
{
    int8_t is_last = 1;

    if (!local->xdata_rsp ||
        dict_get_int8(local->xdata_rsp, GF_LAST_NAME, &is_last) || is_last)
        return NULL;
    return local->op == GF_FOP_RENAME ? local->newloc.inode : local->loc.inode;
}

/* The same for a change of names, which also raises the files' ctimes. */
void
afr_note_entry_change(xlator_t *this, afr_local_t *local)
{
    gf_answers_t change = afr_answers(this, local);
    unsigned char *gfid = local->cont.dir_fop.buf.ia_gfid;
    inode_t *unlinked = afr_file_with_fewer_links(local);

    if (!change.done)
        return;
    if (unlinked)
        gf_unsynced_meet(unlinked->gfid, 0);
    if (local->op == GF_FOP_CREATE || local->op == GF_FOP_MKDIR)
        gf_unsynced_meet(gfid, GF_UNSYNCED_NEW);
    else if (local->op == GF_FOP_RENAME || local->op == GF_FOP_LINK)
        gf_unsynced_meet(gfid, 0);
    if (local->parent) {
        gf_unsynced_meet(local->parent->gfid,
                         local->cont.dir_fop.preparent.ia_ctime);
        gf_unsynced_add(local->parent->gfid, GF_UNSYNCED_METADATA, &change);
    }
    if (local->parent2) {
        gf_unsynced_meet(local->parent2->gfid,
                         local->cont.dir_fop.prenewparent.ia_ctime);
        gf_unsynced_add(local->parent2->gfid, GF_UNSYNCED_METADATA, &change);
    }
}

/* After the last answer to an fsync. It counts as failed on a copy that may
 * have lost a change, so the others blame that copy before it returns. */
void
afr_check_fsync(xlator_t *this, afr_local_t *local)
{
    afr_private_t *priv = this->private;
    unsigned char *rest = alloca0(priv->child_count);
    unsigned char *good = alloca0(priv->child_count);
    gf_answers_t sync = afr_answers(this, local);
    unsigned char *gfid = local->inode->gfid;
    unsigned lacking = 0;
    int i = 0;

    if (!sync.done)
        return;
    if (!local->cont.fsync.datasync)
        gf_unsynced_check(gfid, GF_UNSYNCED_METADATA, &sync);
    if (!(lacking = gf_unsynced_check(gfid, GF_UNSYNCED_CONTENTS, &sync)))
        return;

    for (i = 0; i < priv->child_count; i++)
        rest[i] = afr_has_done(local, i) &&
                  !(i < GF_MOST_COPIES && lacking & 1 << i);
    afr_inode_read_subvol_get(local->inode, this, good, NULL, NULL);
    AFR_INTERSECT(good, good, rest, priv->child_count);
    if (!AFR_COUNT(good, priv->child_count) ||
        (priv->quorum_count && !afr_has_quorum(rest, priv, NULL))) {
        gf_unsynced_fail(gfid, EIO);
        return;
    }
    for (i = 0; i < priv->child_count; i++) {
        if (afr_has_done(local, i) && !rest[i]) {
            local->replies[i].op_ret = -1;
            local->replies[i].op_errno = EIO;
            afr_transaction_fop_failed(local, i);
        }
    }
}

/* Before an fsync returns. */
void
afr_end_fsync(xlator_t *this, afr_local_t *local)
{
    gf_answers_t sync = afr_answers(this, local);

    if (local->op_ret < 0)
        return;
    gf_unsynced_clear(local->inode->gfid, GF_UNSYNCED_CONTENTS, &sync);
    if (!local->cont.fsync.datasync)
        gf_unsynced_clear(local->inode->gfid, GF_UNSYNCED_METADATA, &sync);
}

/* After the last answer to the fsync of a folder. */
void
afr_check_fsyncdir(xlator_t *this, afr_local_t *local)
{
    gf_answers_t sync = afr_answers(this, local);

    if (!sync.done)
        return;
    gf_unsynced_meet(local->fd->inode->gfid, 0);
    gf_unsynced_check(local->fd->inode->gfid, GF_UNSYNCED_METADATA, &sync);
}
