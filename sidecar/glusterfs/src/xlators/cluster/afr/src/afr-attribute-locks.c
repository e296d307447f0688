/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The lock of a file's attributes stays after a change, until its own timer or
 * another client ends it. A program like chmod -R leaves many such locks, so
 * they go earlier, in one chain. */

#include "afr-cached-lock.h"

/* Before the timer of the first one. */
#define GATHERING (AFR_FILE_IDLE * 2 / 3)

static void
afr_release_attribute_locks(xlator_t *this, uuid_t *gfids, int count)
{
    afr_private_t *priv = this->private;
    int i = 0;

    for (i = 0; i < priv->child_count; i++)
        gf_chain_begin(priv->children[i]);
    for (i = 0; i < count; i++)
        afr_yield_eager_lock(this, gfids[i], AFR_METADATA_TRANSACTION);
    for (i = 0; i < priv->child_count; i++)
        gf_chain_end(priv->children[i]);
}

/* That file's lock has just got its timer. It stays, for the next change. */
void
afr_gather_attribute_lock(xlator_t *this, uuid_t gfid)
{
    afr_private_t *priv = this->private;
    typeof(priv->cached.changed) due;
    int *count = &priv->cached.changed_count;
    uint64_t now = gf_now_ns();
    int due_count = 0;

    pthread_mutex_lock(&afr_cached_mutex);
    if (*count && !gf_uuid_compare(priv->cached.changed[*count - 1], gfid))
        --*count;
    if (*count == sizeof(due) / sizeof(*due) ||
        now >= priv->cached.changed_since + GATHERING) {
        memcpy(due, priv->cached.changed, sizeof(due));
        due_count = *count;
        *count = 0;
    }
    if (!*count)
        priv->cached.changed_since = now;
    gf_uuid_copy(priv->cached.changed[(*count)++], gfid);
    pthread_mutex_unlock(&afr_cached_mutex);

    if (due_count)
        afr_release_attribute_locks(this, due, due_count);
}
