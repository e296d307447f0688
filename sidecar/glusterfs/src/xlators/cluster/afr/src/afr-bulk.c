/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Each brick copies a range from its own copy of the source: see bulk.h. That
 * counts only if all have copied the same, current bytes. */

#include <glusterfs/bulk.h>

#include "afr.h"

static gf_bulk_outcome_t *
afr_bulk_outcome(struct afr_reply *reply)
{
    data_t *value = reply->op_ret >= 0 && reply->xdata
                        ? dict_get_sizen(reply->xdata, GF_BULK_OUTCOME)
                        : NULL;

    return value && value->len == sizeof(gf_bulk_outcome_t)
               ? (gf_bulk_outcome_t *)value->data
               : NULL;
}

/* A copy that has not taken part is blamed, and so gets healed. */
static gf_boolean_t
afr_bulk_agrees(xlator_t *this, afr_local_t *local, inode_t *source,
                gf_bulk_outcome_t *agreed)
{
    afr_private_t *priv = this->private;
    unsigned char *is_current = alloca0(priv->child_count);
    gf_bulk_outcome_t *outcome = NULL;
    int generation = 0;
    int copies = 0;

    if (afr_inode_read_subvol_get(source, this, is_current, NULL,
                                  &generation) ||
        generation != priv->event_generation)
        return _gf_false;
    for (int i = 0; i < priv->child_count; i++) {
        if (!local->replies[i].valid || AFR_IS_ARBITER_BRICK(priv, i))
            continue;
        if (!is_current[i] ||
            !(outcome = afr_bulk_outcome(&local->replies[i])) ||
            (copies && outcome->digest != agreed->digest))
            return _gf_false;
        if (!copies++ ||
            be64toh(outcome->bytes_read) > be64toh(agreed->bytes_read))
            *agreed = *outcome;
    }
    return copies > 0;
}

/* Call it once a write has all its replies. */
void
afr_bulk_judge_copy(xlator_t *this, afr_local_t *local)
{
    data_t *range = dict_get_sizen(local->xdata_req, GF_BULK_COPY);
    gf_bulk_outcome_t agreed = {0};
    gf_boolean_t agrees = _gf_false;
    inode_t *source = NULL;
    void *value = NULL;

    if (!range || !local->xdata_rsp)
        return;
    if ((source = inode_find(local->inode->table,
                             ((gf_bulk_range_t *)range->data)->source))) {
        agrees = afr_bulk_agrees(this, local, source, &agreed);
        inode_unref(source);
    }
    dict_del_sizen(local->xdata_rsp, GF_BULK_OUTCOME);
    if (agrees && (value = gf_memdup(&agreed, sizeof(agreed))) &&
        dict_set_bin(local->xdata_rsp, GF_BULK_OUTCOME, value, sizeof(agreed)))
        GF_FREE(value);
}
