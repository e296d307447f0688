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
 * by name.
 *
 * The same holds for a subfolder that has nothing but such files: the sink gets
 * it whole, and a change of its names cannot lock it there before that.
 *
 * An arbiter gets no contents, so every file is small for it. */

#include <glusterfs/refill.h>

#include "afr.h"
#include "afr-self-heal.h"

/* Applications wait for the folder's lock while these are copied. */
#define MOST_FOLDERS 16

typedef struct {
    int count;
    size_t bytes; /* of the files' contents */
    size_t length;
    char records[GF_REFILL_MOST_FILES * (sizeof(gf_refill_t) + NAME_MAX + 1)];
} afr_batch_t;

typedef struct {
    call_frame_t *frame;
    loc_t loc;
    int source;
    int sink;
    gf_boolean_t is_for_arbiter;
    gf_boolean_t has_sent;
    afr_batch_t files;
    afr_batch_t folders;
} afr_refill_t;

/* Replaces the batch with what that child returns for it, or with NULL. */
static void
afr_refill_filter(xlator_t *child, afr_refill_t *refill, dict_t **batch,
                  gf_boolean_t whole)
{
    char *key = refill->is_for_arbiter ? GF_REFILL_EMPTY
                : whole                ? GF_REFILL_WHOLE
                                       : NULL;
    loc_t *loc = &refill->loc;
    dict_t *asked = *batch;

    *batch = NULL;
    if (asked && !(key && dict_set_int8(asked, key, whole)) &&
        syncop_getxattr(child, loc, batch, GF_REFILL, asked, NULL) < 0 &&
        *batch) {
        dict_unref(*batch);
        *batch = NULL;
    }
    if (asked)
        dict_unref(asked);
}

/* Takes what the source had no room for out of its reply. Returns the request
 * for that, or NULL. */
static dict_t *
afr_refill_rest(dict_t *reply)
{
    data_t *rest = dict_get_sizen(reply, GF_REFILL_REST);
    dict_t *request = rest ? dict_new() : NULL;

    if (request && dict_set_sizen(request, GF_REFILL, rest)) {
        dict_unref(request);
        request = NULL;
    }
    dict_del_sizen(reply, GF_REFILL_REST);
    return request;
}

static int
afr_refill_copy(xlator_t *this, afr_refill_t *refill, afr_batch_t *names)
{
    afr_private_t *priv = this->private;
    dict_t *batch = dict_new();
    dict_t *rest = NULL;
    int ret = 0;
    int i = 0;

    if (!batch)
        return -ENOMEM;
    if (dict_set_static_bin(batch, GF_REFILL, names->records, names->length)) {
        dict_unref(batch);
        return -ENOMEM;
    }

    /* Backwards, because an arbiter's files are too short for any but the
     * first. */
    for (i = priv->child_count - 1; i >= 0; i--) {
        if (i != refill->source && i != refill->sink)
            afr_refill_filter(priv->children[i], refill, &batch, _gf_false);
    }
    while (batch && !ret) {
        afr_refill_filter(priv->children[refill->source], refill, &batch,
                          _gf_true);
        if (!batch)
            break;
        rest = afr_refill_rest(batch);
        refill->has_sent = _gf_true;
        ret = syncop_setxattr(priv->children[refill->sink], &refill->loc, batch,
                              0, NULL, NULL);
        dict_unref(batch);
        batch = rest;
    }
    if (batch)
        dict_unref(batch);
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
afr_refill_flush(xlator_t *this, afr_refill_t *refill, afr_batch_t *batch)
{
    afr_private_t *priv = this->private;
    unsigned char *locked = alloca0(priv->child_count);
    call_frame_t *frame = refill->frame;
    inode_t *folder = refill->loc.inode;
    int ret = -ENOTCONN;

    if (afr_selfheal_entrylk(frame, this, folder, this->name, NULL, locked) ==
            priv->child_count &&
        afr_refill_is_due(this, refill, locked))
        ret = afr_refill_copy(this, refill, batch);
    afr_selfheal_unentrylk(frame, this, folder, this->name, NULL, locked, NULL);

    batch->count = batch->bytes = batch->length = 0;
    AFR_STACK_RESET(frame);
    return frame->local ? ret : -ENOTCONN;
}

static void
afr_batch_add(afr_batch_t *batch, const char *name, const char *suffix)
{
    char *record = batch->records + batch->length;
    size_t length = 1 +
                    sprintf(record + sizeof(gf_refill_t), "%s%s", name, suffix);
    gf_refill_t head = {.name_length = htobe32(length)};

    memcpy(record, &head, sizeof(head));
    batch->length += sizeof(head) + length;
    batch->count++;
}

/* Adds a name that may be copied in a batch. Returns its batch if that is full
 * now. Half of it is for attributes, and for the last file. */
static afr_batch_t *
afr_refill_add(xlator_t *this, afr_refill_t *refill, gf_dirent_t *entry)
{
    struct iatt *attr = &entry->d_stat;
    afr_batch_t *files = &refill->files;
    size_t length = strlen(entry->d_name);
    uint64_t size = refill->is_for_arbiter ? 0 : attr->ia_size;

    if (IA_ISREG(attr->ia_type) && size <= GF_REFILL_FILE_BYTES &&
        length <= NAME_MAX) {
        afr_batch_add(files, entry->d_name, "");
        files->bytes += size;
        if (files->count == GF_REFILL_MOST_FILES ||
            files->bytes >= GF_REFILL_BATCH_BYTES / 2)
            return files;
    }
    /* A folder with more links has subfolders. */
    if (IA_ISDIR(attr->ia_type) && attr->ia_nlink <= 2 && length < NAME_MAX &&
        !inode_dir_or_parentdir(entry) &&
        !(__is_root_gfid(refill->loc.gfid) &&
          afr_is_private_directory(this->private, entry->d_name,
                                   GF_CLIENT_PID_SELF_HEALD))) {
        afr_batch_add(&refill->folders, entry->d_name, "/");
        if (refill->folders.count == MOST_FOLDERS)
            return &refill->folders;
    }
    return NULL;
}

/* Returns 0 or a negative error. */
static int
afr_refill_all(xlator_t *this, afr_refill_t *refill, fd_t *fd,
               afr_listing_t *of_sink)
{
    afr_private_t *priv = this->private;
    afr_batch_t *full = NULL;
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
            if (!error && !afr_listing_has(of_sink, entry->d_name) &&
                (full = afr_refill_add(this, refill, entry)))
                error = afr_refill_flush(this, refill, full);
        }
        gf_dirent_free(&entries);
    }
    if (!error && refill->files.count)
        error = afr_refill_flush(this, refill, &refill->files);
    if (!error && refill->folders.count)
        error = afr_refill_flush(this, refill, &refill->folders);
    return error;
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
    if (!(refill = GF_CALLOC(1, sizeof(*refill), gf_afr_mt_char)))
        return;

    refill->source = source;
    refill->sink = sink;
    refill->is_for_arbiter = AFR_IS_ARBITER_BRICK(priv, sink);
    refill->loc.inode = fd->inode;
    gf_uuid_copy(refill->loc.gfid, fd->inode->gfid);
    refill->frame = afr_copy_frame(frame);
    /* After an error, the sink may have died between a name and its handle. */
    if (refill->frame && afr_refill_all(this, refill, fd, listing))
        afr_listing_wipe(listing);
    if (refill->has_sent || !listing->copies)
        afr_listing_update(this, fd, sinks, listing);
    if (refill->frame)
        AFR_STACK_DESTROY(refill->frame);
    GF_FREE(refill);
}
