/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Finds out in one round that no subvolume has a name.
 *
 * A lookup asks the hashed subvolume first, and all others only if that lacks
 * the name. Where names are being created most lookups end that way, so after a
 * miss the next one in that folder asks all at once. */

#include "dht-common.h"

#include <glusterfs/defaults.h>
#include <glusterfs/default-args.h>

typedef struct {
    default_args_cbk_t hashed; /* its reply */
    gf_boolean_t all_lack_it;
} dht_search_t;

static gf_boolean_t *
dht_last_missed(xlator_t *this, inode_t *folder)
{
    dht_inode_ctx_t *ctx = NULL;

    if (!folder || dht_inode_ctx_get(folder, this, &ctx) || !ctx)
        return NULL;
    return &ctx->last_missed;
}

void
dht_note_lookup(xlator_t *this, loc_t *loc, gf_boolean_t missed)
{
    gf_boolean_t *last = dht_last_missed(this, loc->parent);

    if (last)
        __atomic_store_n(last, missed, __ATOMIC_RELAXED);
}

static int
dht_search_cbk(call_frame_t *frame, void *cookie, xlator_t *this, int op_ret,
               int op_errno, inode_t *inode, struct iatt *stbuf, dict_t *xattr,
               struct iatt *postparent)
{
    dht_local_t *local = frame->local;
    dht_search_t *search = local->search;
    default_args_cbk_t *hashed = &search->hashed;

    LOCK(&frame->lock);
    search->all_lack_it &= op_ret < 0 && op_errno == ENOENT;
    UNLOCK(&frame->lock);
    if (cookie == local->hashed_subvol)
        args_lookup_cbk_store(hashed, op_ret, op_errno, inode, stbuf, xattr,
                              postparent);
    if (!is_last_call(dht_frame_return(frame)))
        return 0;

    if (search->all_lack_it) {
        DHT_STACK_UNWIND(lookup, frame, -1, ENOENT, NULL, NULL, NULL, NULL);
    } else {
        /* As if only the hashed subvolume had been asked. */
        dht_note_lookup(this, &local->loc, _gf_false);
        dht_lookup_cbk(frame, local->hashed_subvol, this, hashed->op_ret,
                       hashed->op_errno, hashed->inode, &hashed->stat,
                       hashed->xdata, &hashed->postparent);
    }
    if (hashed->inode)
        inode_unref(hashed->inode);
    if (hashed->xdata)
        dict_unref(hashed->xdata);
    GF_FREE(search);
    return 0;
}

/* Returns false if the caller must ask the hashed subvolume itself. */
gf_boolean_t
dht_search_at_once(call_frame_t *frame, xlator_t *this)
{
    dht_conf_t *conf = this->private;
    dht_local_t *local = frame->local;
    gf_boolean_t *missed = dht_last_missed(this, local->loc.parent);
    dht_search_t *search = NULL;
    int count = conf->subvolume_cnt;
    int i = 0;

    if (!missed || !__atomic_load_n(missed, __ATOMIC_RELAXED) ||
        !(search = GF_CALLOC(1, sizeof(*search), gf_common_mt_char)))
        return _gf_false;

    search->all_lack_it = _gf_true;
    local->search = search;
    local->call_cnt = count;
    for (i = 0; i < count; i++)
        STACK_WIND_COOKIE(
            frame, dht_search_cbk, conf->subvolumes[i], conf->subvolumes[i],
            conf->subvolumes[i]->fops->lookup, &local->loc, local->xattr_req);
    return _gf_true;
}
