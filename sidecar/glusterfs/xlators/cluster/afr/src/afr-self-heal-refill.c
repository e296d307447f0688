/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Copies the small files that a copy of a folder lacks, in batches.
 *
 * By itself, each would take a hundred requests and six syncs. A batch needs no
 * lock or mark on its files, because it has only those that no copy has marked,
 * and the sink gets each of them whole or not at all. A change that comes in
 * between cannot lock the file on the sink, and so blames it as usual. The
 * folder's lock keeps the names in place. What is left out is healed
 * by name. */

#include <glusterfs/refill.h>

#include "afr.h"
#include "afr-self-heal.h"

typedef struct {
    call_frame_t *frame;
    loc_t loc;
    int source;
    int sink;
    int files;
    size_t bytes; /* of their contents */
    size_t length;
    char batch[GF_REFILL_MOST_FILES * (sizeof(gf_refill_t) + NAME_MAX + 1)];
} afr_refill_t;

/* Replaces the batch with what that child returns for it, or with NULL. */
static void
afr_refill_filter(xlator_t *child, loc_t *loc, dict_t **batch,
                  gf_boolean_t whole)
{
    dict_t *asked = *batch;

    *batch = NULL;
    if (asked && !(whole && dict_set_int8(asked, GF_REFILL_WHOLE, 1)) &&
        syncop_getxattr(child, loc, batch, GF_REFILL, asked, NULL) < 0 &&
        *batch) {
        dict_unref(*batch);
        *batch = NULL;
    }
    if (asked)
        dict_unref(asked);
}

static int
afr_refill_copy(xlator_t *this, afr_refill_t *refill)
{
    afr_private_t *priv = this->private;
    dict_t *batch = dict_new();
    int ret = 0;
    int i = 0;

    if (!batch)
        return -ENOMEM;
    if (dict_set_static_bin(batch, GF_REFILL, refill->batch, refill->length)) {
        dict_unref(batch);
        return -ENOMEM;
    }

    /* Backwards, because an arbiter's files are too short for any but the
     * first. */
    for (i = priv->child_count - 1; i >= 0; i--) {
        if (i != refill->source && i != refill->sink)
            afr_refill_filter(priv->children[i], &refill->loc, &batch,
                              _gf_false);
    }
    afr_refill_filter(priv->children[refill->source], &refill->loc, &batch,
                      _gf_true);
    if (batch) {
        ret = syncop_setxattr(priv->children[refill->sink], &refill->loc, batch,
                              0, NULL, NULL);
        dict_unref(batch);
    }
    return ret;
}

/* Whether the sink is still the only copy that lacks names. */
static gf_boolean_t
afr_refill_is_due(xlator_t *this, afr_refill_t *refill, unsigned char *locked)
{
    afr_private_t *priv = this->private;
    int count = priv->child_count;
    unsigned char *sources = alloca0(count);
    unsigned char *sinks = alloca0(count);
    unsigned char *healed = alloca0(count);
    struct afr_reply *replies = alloca0(count * sizeof(*replies));
    int source = -1;
    int ret = __afr_selfheal_entry_prepare(
        refill->frame, this, refill->loc.inode, locked, sources, sinks, healed,
        replies, &source, NULL);

    afr_replies_wipe(replies, count);
    return ret >= 0 && source >= 0 && healed[refill->sink] &&
           !sources[refill->sink] && AFR_COUNT(sources, count) == count - 1;
}

static int
afr_refill_flush(xlator_t *this, afr_refill_t *refill)
{
    afr_private_t *priv = this->private;
    unsigned char *locked = alloca0(priv->child_count);
    call_frame_t *frame = refill->frame;
    inode_t *folder = refill->loc.inode;
    int ret = -ENOTCONN;

    if (afr_selfheal_entrylk(frame, this, folder, this->name, NULL, locked) ==
            priv->child_count &&
        afr_refill_is_due(this, refill, locked))
        ret = afr_refill_copy(this, refill);
    afr_selfheal_unentrylk(frame, this, folder, this->name, NULL, locked, NULL);

    refill->files = refill->bytes = refill->length = 0;
    AFR_STACK_RESET(frame);
    return frame->local ? ret : -ENOTCONN;
}

/* Returns whether the batch is full. Half of it is for attributes, and for the
 * last file. */
static gf_boolean_t
afr_refill_add(afr_refill_t *refill, char *name, size_t size)
{
    size_t length = strlen(name) + 1;
    gf_refill_t head = {.name_length = htobe32(length)};

    memcpy(refill->batch + refill->length, &head, sizeof(head));
    memcpy(refill->batch + refill->length + sizeof(head), name, length);
    refill->length += sizeof(head) + length;
    refill->bytes += size;
    return ++refill->files == GF_REFILL_MOST_FILES ||
           refill->bytes >= GF_REFILL_BATCH_BYTES / 2;
}

/* Returns whether the folder had such files. */
static gf_boolean_t
afr_refill_all(xlator_t *this, afr_refill_t *refill, fd_t *fd,
               afr_listing_t *of_sink)
{
    afr_private_t *priv = this->private;
    gf_boolean_t any = _gf_false;
    gf_dirent_t entries;
    gf_dirent_t *entry = NULL;
    off_t offset = 0;
    int error = 0;

    INIT_LIST_HEAD(&entries.list);
    while (!error && syncop_readdirp(priv->children[refill->source], fd, 131072,
                                     offset, &entries, NULL, NULL) > 0) {
        list_for_each_entry(entry, &entries.list, list)
        {
            offset = entry->d_off;
            if (error || !IA_ISREG(entry->d_stat.ia_type) ||
                entry->d_stat.ia_size > GF_REFILL_FILE_BYTES ||
                strlen(entry->d_name) > NAME_MAX ||
                afr_listing_has(of_sink, entry->d_name))
                continue;
            any = _gf_true;
            if (afr_refill_add(refill, entry->d_name, entry->d_stat.ia_size))
                error = afr_refill_flush(this, refill);
        }
        gf_dirent_free(&entries);
    }
    if (!error && refill->files)
        afr_refill_flush(this, refill);
    return any;
}

/* Call it after the sink has lost its stale names. Brings the listing, whose
 * first copy is the sink, up to date. */
void
afr_selfheal_refill(call_frame_t *frame, xlator_t *this, fd_t *fd, int source,
                    unsigned char *sinks, afr_listing_t *listing)
{
    afr_private_t *priv = this->private;
    afr_refill_t *refill = NULL;
    int sink = 0;

    if (!priv->shd.iamshd || AFR_COUNT(sinks, priv->child_count) != 1)
        return;
    while (!sinks[sink])
        sink++;
    if (AFR_IS_ARBITER_BRICK(priv, source))
        source = !sink;
    if (AFR_IS_ARBITER_BRICK(priv, sink) ||
        !(refill = GF_CALLOC(1, sizeof(*refill), gf_afr_mt_char)))
        return;

    refill->source = source;
    refill->sink = sink;
    refill->loc.inode = fd->inode;
    gf_uuid_copy(refill->loc.gfid, fd->inode->gfid);
    refill->frame = afr_copy_frame(frame);
    if (refill->frame && afr_refill_all(this, refill, fd, listing)) {
        afr_listing_wipe(listing);
        afr_listing_compare(this, fd, sinks, listing);
    }
    if (refill->frame)
        AFR_STACK_DESTROY(refill->frame);
    GF_FREE(refill);
}
