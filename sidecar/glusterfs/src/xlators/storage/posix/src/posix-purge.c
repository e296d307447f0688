/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Counts and removes the files of a deleted claim on this brick: see bulk.h.
 * Nothing is locked, marked or synced, so the copies differ until all are
 * empty. removal.py in gluster_sidecar/claims says when that is safe.
 *
 * Each step is relative to an open folder, and follows no link. */

#include <glusterfs/bulk.h>
#include <glusterfs/monotonic.h>
#include <glusterfs/syscall.h>

#include "posix.h"
#include "posix-handle.h"

#define TURN (GF_SEC_IN_NS / 5)
#define MOST_LEVELS 512 /* for the stack */
/* A position must fit into the name of an attribute, so a count pauses only in
 * the upper levels. */
#define PAUSE_LEVELS 12
#define AFR_PREFIX "trusted.afr."

typedef struct {
    xlator_t *this;
    gf_boolean_t removes;
    uint64_t until;
    char *start; /* what is left of the request's position */

    uint64_t files; /* without DHT's link files */
    gf_boolean_t is_marked;
    gf_boolean_t is_cut;
    int levels;
    long position[PAUSE_LEVELS];
    char scratch[4096];
} posix_purge_t;

/* Whether a copy may have missed a change of this folder's names. */
static gf_boolean_t
posix_purge_is_marked(posix_purge_t *purge, int folder)
{
    char *keys = purge->scratch;
    ssize_t length = sys_flistxattr(folder, keys, sizeof(purge->scratch));
    uint32_t counts[3]; /* data, metadata, entries */

    for (char *key = keys; key < keys + length; key += strlen(key) + 1) {
        if (!strncmp(key, AFR_PREFIX, SLEN(AFR_PREFIX)) &&
            (sys_fgetxattr(folder, key, counts, sizeof(counts)) !=
                 sizeof(counts) ||
             counts[2]))
            return _gf_true;
    }
    return length < 0;
}

/* Whether the handle of that GFID leads to this entry, and not to another. */
static gf_boolean_t
posix_purge_owns_handle(posix_purge_t *purge, uuid_t parent, const char *name,
                        uuid_t gfid, struct stat *attr)
{
    int handles = ((struct posix_private *)purge->this->private)->arrdfd[*gfid];
    char handle[POSIX_GFID_HASH2_LEN];
    char here[POSIX_GFID_HASH2_LEN + NAME_MAX + 16];
    char link[sizeof(here)];
    struct stat target;
    int length = 0;

    snprintf(handle, sizeof(handle), "%02x/%s", gfid[1], uuid_utoa(gfid));
    if (!S_ISDIR(attr->st_mode))
        return !sys_fstatat(handles, handle, &target, AT_SYMLINK_NOFOLLOW) &&
               target.st_ino == attr->st_ino;
    length = snprintf(here, sizeof(here), "../../%02x/%02x/%s/%s", parent[0],
                      parent[1], uuid_utoa(parent), name);
    return readlinkat(handles, handle, link, sizeof(link)) == length &&
           !memcmp(link, here, length);
}

static gf_boolean_t
posix_purge_is_nameless(posix_purge_t *purge, uuid_t gfid)
{
    int handles = ((struct posix_private *)purge->this->private)->arrdfd[*gfid];
    char handle[POSIX_GFID_HASH2_LEN];
    struct stat file;

    snprintf(handle, sizeof(handle), "%02x/%s", gfid[1], uuid_utoa(gfid));
    return !sys_fstatat(handles, handle, &file, AT_SYMLINK_NOFOLLOW) &&
           file.st_nlink == 1;
}

/* This and the next functions return 0 or an errno. A file loses its handle
 * first, or a crash would leave its blocks where no removal finds them. */
static int __attribute__((noinline))
posix_purge_remove(posix_purge_t *purge, int folder, uuid_t parent,
                   const char *name, struct stat *attr)
{
    char *path = purge->scratch;
    gf_boolean_t owns_handle = _gf_false;
    uuid_t gfid;

    snprintf(path, sizeof(purge->scratch), "/proc/self/fd/%d/%s", folder, name);
    if (sys_lgetxattr(path, GFID_XATTR_KEY, gfid, sizeof(gfid)) == sizeof(gfid))
        owns_handle = posix_purge_owns_handle(purge, parent, name, gfid, attr);

    if (S_ISDIR(attr->st_mode)) {
        if (unlinkat(folder, name, AT_REMOVEDIR))
            return errno;
        if (owns_handle)
            posix_handle_unset_gfid(purge->this, gfid);
        return 0;
    }
    if (attr->st_nlink > 1 + owns_handle)
        posix_remove_gfid2path_xattr(purge->this, path, parent, name);
    else if (owns_handle && posix_handle_unset_gfid(purge->this, gfid))
        return errno;
    if (unlinkat(folder, name, 0))
        return errno;
    /* Another snapshot may have lost its name of the file meanwhile. */
    if (owns_handle && attr->st_nlink > 2 &&
        posix_purge_is_nameless(purge, gfid))
        posix_handle_unset_gfid(purge->this, gfid);
    return 0;
}

static int
posix_purge_folder(posix_purge_t *purge, int folder, int level);

/* The top folder keeps its own names, which the controller removes last. */
static int
posix_purge_entry(posix_purge_t *purge, int folder, uuid_t parent,
                  const char *name, int level)
{
    struct stat attr;
    int below = -1;
    int error = 0;

    if (sys_fstatat(folder, name, &attr, AT_SYMLINK_NOFOLLOW))
        return errno;
    if (S_ISDIR(attr.st_mode)) {
        below = openat(folder, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
        error = below < 0 ? errno : posix_purge_folder(purge, below, level + 1);
    } else if (level && attr.st_mode != (S_IFREG | DHT_LINKFILE_MODE)) {
        purge->files++;
    }
    if (error || purge->is_cut || !purge->removes || !level)
        return error;
    return posix_purge_remove(purge, folder, parent, name, &attr);
}

/* Closes the folder. */
static int
posix_purge_folder(posix_purge_t *purge, int folder, int level)
{
    DIR *listing = level < MOST_LEVELS ? fdopendir(folder) : NULL;
    struct dirent *entry = NULL;
    uuid_t gfid = {0};
    long at = 0;
    int error = 0;

    if (!listing) {
        sys_close(folder);
        return level < MOST_LEVELS ? ENOMEM : ENAMETOOLONG;
    }
    if (purge->removes)
        sys_fgetxattr(folder, GFID_XATTR_KEY, gfid, sizeof(gfid));
    else
        purge->is_marked |= posix_purge_is_marked(purge, folder);
    if (purge->start && *purge->start)
        seekdir(listing, strtoull(strsep(&purge->start, "."), NULL, 16));

    while (!error && !purge->is_cut) {
        at = telldir(listing);
        errno = 0;
        if (!(entry = readdir(listing))) {
            error = errno;
            break;
        }
        if (!strcmp(entry->d_name, ".") || !strcmp(entry->d_name, ".."))
            continue;
        error = posix_purge_entry(purge, folder, gfid, entry->d_name, level);
        purge->start = NULL;
        /* A heal or a rebalance has removed or added a name meanwhile. */
        purge->is_cut |= error == ENOTEMPTY;
        if (error == ENOENT || error == ENOTEMPTY)
            error = 0;
        if (!purge->is_cut && gf_now_ns() > purge->until &&
            (purge->removes ? level > 0 : level < PAUSE_LEVELS)) {
            purge->is_cut = _gf_true;
            purge->levels = purge->removes ? 0 : level + 1;
            at = telldir(listing);
        }
    }
    if (level < purge->levels)
        purge->position[level] = at;
    sys_closedir(listing);
    return error;
}

/* Whether a rebalance works in the claim: see dht-mover.c. */
static gf_boolean_t
posix_purge_meets_rebalance(inode_t *claim)
{
    fd_t *fd = fd_lookup(claim, GF_CLIENT_PID_DEFRAG);

    if (fd)
        fd_unref(fd);
    return fd != NULL;
}

/* `key` is GF_BULK_COUNT or GF_BULK_REMOVE. */
int
posix_purge(xlator_t *this, const char *path, loc_t *loc, const char *key,
            dict_t *xdata, dict_t *reply)
{
    posix_purge_t purge = {.this = this,
                           .removes = !strcmp(key, GF_BULK_REMOVE),
                           .until = gf_now_ns() + TURN};
    char *text = purge.scratch;
    char start[NAME_MAX + 1] = "";
    data_t *position = dict_get_sizen(xdata, GF_BULK_POSITION);
    int folder = -1;
    int error = 0;

    if (__is_root_gfid(loc->gfid))
        return EPERM;
    if (!purge.removes && loc->inode && posix_purge_meets_rebalance(loc->inode))
        return EBUSY;
    if (position && !purge.removes)
        purge.start = memcpy(start, position->data,
                             min(position->len, NAME_MAX));
    if ((folder = posix_open_folder(path, loc->gfid)) < 0)
        return ESTALE;
    if ((error = posix_purge_folder(&purge, folder, 0)))
        return error;

    text += sprintf(text, "%" PRIu64 " %d %d ", purge.files, purge.is_marked,
                    purge.is_cut);
    for (int level = 0; level < purge.levels; level++)
        text += sprintf(text, "%lx.", purge.position[level]);
    return dict_set_dynstr_with_alloc(reply, (char *)key, purge.scratch)
               ? ENOMEM
               : 0;
}
