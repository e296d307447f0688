/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Finds the files of a folder that all copies have under the same name.
 *
 * The heal of a name takes a lock and a dozen requests; a listing has a
 * thousand names in one. No lock is needed: a change that comes between the
 * listings has the same effect on all copies, or marks the folder anew. */

#include "afr.h"
#include "afr-self-heal.h"

struct afr_listed {
    char *name;
    uuid_t gfid;
    uint32_t links; /* one less if the file lacks its handle */
    int copies;     /* that have it so */
    /* Only a lookup shows whether a folder's handle leads to it. */
    gf_boolean_t needs_lookup;
};

static int
afr_listed_cmp(const void *one, const void *other)
{
    return strcmp(((struct afr_listed *)one)->name,
                  ((struct afr_listed *)other)->name);
}

static struct afr_listed *
afr_listing_find(afr_listing_t *listing, char *name)
{
    struct afr_listed key = {.name = name};

    return listing->count ? bsearch(&key, listing->files, listing->count,
                                    sizeof(key), afr_listed_cmp)
                          : NULL;
}

static int
afr_listing_add(afr_listing_t *listing, gf_dirent_t *entry)
{
    struct afr_listed *file = listing->files;

    if (listing->count == listing->room) {
        listing->room = 2 * listing->room + 64;
        file = file ? GF_REALLOC(file, listing->room * sizeof(*file))
                    : GF_MALLOC(listing->room * sizeof(*file), gf_afr_mt_char);
        if (!file)
            return -ENOMEM;
        listing->files = file;
    }

    file += listing->count;
    if (!(file->name = gf_strdup(entry->d_name)))
        return -ENOMEM;
    gf_uuid_copy(file->gfid, entry->d_stat.ia_gfid);
    file->links = entry->d_stat.ia_nlink;
    file->copies = 1;
    file->needs_lookup = IA_ISDIR(entry->d_stat.ia_type);
    listing->count++;
    return 0;
}

static int
afr_listing_see(afr_listing_t *listing, gf_dirent_t *entry)
{
    struct iatt *attr = &entry->d_stat;
    struct afr_listed *file = NULL;

    if (inode_dir_or_parentdir(entry) || gf_uuid_is_null(attr->ia_gfid) ||
        !attr->ia_nlink)
        return 0;
    if (!listing->copies)
        return afr_listing_add(listing, entry);

    file = afr_listing_find(listing, entry->d_name);
    if (file && file->copies == listing->copies &&
        file->links == attr->ia_nlink &&
        !gf_uuid_compare(file->gfid, attr->ia_gfid))
        file->copies++;
    return 0;
}

static int
afr_listing_read(afr_listing_t *listing, xlator_t *child, fd_t *fd)
{
    gf_dirent_t entries;
    gf_dirent_t *entry = NULL;
    off_t offset = 0;
    int error = 0;
    int ret = 0;

    INIT_LIST_HEAD(&entries.list);
    while (!error && (ret = syncop_readdirp(child, fd, 131072, offset, &entries,
                                            NULL, NULL)) > 0) {
        list_for_each_entry(entry, &entries.list, list)
        {
            offset = entry->d_off;
            error = error ?: afr_listing_see(listing, entry);
        }
        gf_dirent_free(&entries);
    }
    if (!listing->copies++ && listing->count)
        qsort(listing->files, listing->count, sizeof(*listing->files),
              afr_listed_cmp);
    return error ?: ret;
}

/* Leaves the listing empty if a copy cannot be read. */
void
afr_listing_compare(xlator_t *this, fd_t *fd, unsigned char *sinks,
                    afr_listing_t *listing)
{
    afr_private_t *priv = this->private;
    int first = 0;
    int i = 0;

    /* A new disk has nothing, and the others need not be read. */
    while (first < priv->child_count - 1 && !sinks[first])
        first++;

    for (i = 0; i < priv->child_count && (!i || listing->count); i++) {
        if (afr_listing_read(
                listing, priv->children[(first + i) % priv->child_count], fd))
            afr_listing_wipe(listing);
    }
}

/* Reads the copies again. A folder that is new on the first has just got its
 * handle. */
void
afr_listing_update(xlator_t *this, fd_t *fd, unsigned char *sinks,
                   afr_listing_t *listing)
{
    afr_listing_t before = *listing;
    size_t i = 0;

    *listing = (afr_listing_t){0};
    afr_listing_compare(this, fd, sinks, listing);
    for (i = 0; before.copies && i < listing->count; i++) {
        if (!afr_listing_has(&before, listing->files[i].name))
            listing->files[i].needs_lookup = _gf_false;
    }
    afr_listing_wipe(&before);
}

/* Whether the first copy has that name. */
gf_boolean_t
afr_listing_has(afr_listing_t *listing, char *name)
{
    return afr_listing_find(listing, name) != NULL;
}

gf_boolean_t
afr_listing_is_equal(afr_listing_t *listing, char *name)
{
    struct afr_listed *file = afr_listing_find(listing, name);

    return file && !file->needs_lookup && file->copies == listing->copies;
}

void
afr_listing_wipe(afr_listing_t *listing)
{
    while (listing->count)
        GF_FREE(listing->files[--listing->count].name);
    GF_FREE(listing->files);
    *listing = (afr_listing_t){0};
}
