/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Creates many small files with their contents and attributes, or links those
 * of another snapshot: see bulk.h. Nothing is synced. The copier discards them
 * if the brick restarts too early. */

#include <glusterfs/bulk.h>
#include <glusterfs/syscall.h>

#include "posix-move.h"
#include "posix-gfid-path.h"
#include "posix-handle.h"
#include "posix-metadata-disk.h"

#include <glusterfs/glusterfs-acl.h> /* needs the others */

static gf_timespec_disk_t
posix_bulk_disk_time(gf_bulk_time_t time)
{
    return (gf_timespec_disk_t){time.seconds,
                                htobe64(be32toh(time.nanoseconds))};
}

static struct timespec
posix_bulk_time(gf_bulk_time_t time)
{
    return (struct timespec){be64toh(time.seconds), be32toh(time.nanoseconds)};
}

/* This and the next functions return -1 and set errno if they fail. */
static int
posix_bulk_set_times(xlator_t *this, int fd, gf_bulk_file_t *file)
{
    struct timespec times[] = {posix_bulk_time(file->accessed),
                               posix_bulk_time(file->modified)};
    posix_mdata_disk_t stored = {.version = 1,
                                 .ctime = posix_bulk_disk_time(file->changed),
                                 .mtime = posix_bulk_disk_time(file->modified),
                                 .atime = posix_bulk_disk_time(file->accessed)};

    if (((struct posix_private *)this->private)->ctime &&
        sys_fsetxattr(fd, GF_XATTR_MDATA_KEY, &stored, sizeof(stored), 0))
        return -1;
    return futimens(fd, times);
}

static int
posix_bulk_set_xattrs(int fd, char *key, char *end)
{
    uint32_t length = 0;
    char *value = NULL;

    sys_fremovexattr(fd, POSIX_ACL_ACCESS_XATTR); /* the folder's default */
    for (; key < end; key = value + be32toh(length)) {
        errno = EINVAL;
        value = key + strnlen(key, end - key) + 1 + sizeof(length);
        if (value > end || !gf_bulk_keeps_xattr(key))
            return -1;
        memcpy(&length, value - sizeof(length), sizeof(length));
        if (be32toh(length) > end - value ||
            sys_fsetxattr(fd, key, value, be32toh(length), 0))
            return -1;
    }
    return 0;
}

/* A change of the owner would clear the mode's set-ID bits. */
static int
posix_bulk_fill(xlator_t *this, int fd, gf_bulk_file_t *file, ssize_t size)
{
    char *xattrs = (char *)(file + 1) + be32toh(file->name_length);
    char *contents = xattrs + be32toh(file->xattrs_length);

    errno = ENOSPC; /* for a short write */
    if (sys_pwrite(fd, contents, size, 0) != size ||
        sys_fchown(fd, be32toh(file->uid), be32toh(file->gid)) ||
        sys_fsetxattr(fd, GFID_XATTR_KEY, file->gfid, sizeof(uuid_t), 0) ||
        posix_bulk_set_times(this, fd, file) ||
        posix_bulk_set_xattrs(fd, xattrs, contents))
        return -1;
    return sys_fchmod(fd, be32toh(file->mode) & ~S_IFMT);
}

static int
posix_bulk_create(xlator_t *this, int folder, uuid_t pargfid,
                  gf_bulk_file_t *file, ssize_t size)
{
    char *name = (char *)(file + 1);
    char path[NAME_MAX + 32];
    int fd = openat(folder, ".", O_TMPFILE | O_WRONLY, 0600);
    int ret = -1;

    if (fd < 0)
        return -1;
    snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", folder, name);
    ret = posix_bulk_fill(this, fd, file, size)
              ?: posix_publish(this, folder, name, file->gfid, fd)
              ?: posix_set_gfid2path_xattr(this, path, pargfid, name, _gf_true);
    sys_close(fd);
    return ret;
}

/* Returns the value of GF_BULK_SHARED in the record of a link, or NULL. */
static char *
posix_bulk_mark(gf_bulk_file_t *file, size_t *length)
{
    const size_t head = sizeof(GF_BULK_SHARED) + sizeof(uint32_t);
    char *xattrs = (char *)(file + 1) + be32toh(file->name_length);

    if (be32toh(file->xattrs_length) < head ||
        memcmp(xattrs, GF_BULK_SHARED, sizeof(GF_BULK_SHARED)))
        return NULL;
    *length = be32toh(file->xattrs_length) - head;
    return xattrs + head;
}

/* The sticky bit marks a link file, and both ends of a move. */
static int
posix_bulk_link(xlator_t *this, int folder, uuid_t pargfid,
                gf_bulk_file_t *file, char *mark, size_t length)
{
    struct posix_private *priv = this->private;
    char *name = (char *)(file + 1);
    char handle[POSIX_GFID_HASH2_LEN + 32];
    struct stat seen;

    snprintf(handle, sizeof(handle), "/proc/self/fd/%d/%02x/%s",
             priv->arrdfd[file->gfid[0]], file->gfid[1], uuid_utoa(file->gfid));
    errno = ESTALE;
    if (sys_lstat(handle, &seen) || !S_ISREG(seen.st_mode) ||
        seen.st_mode & S_ISVTX || seen.st_nlink < 2)
        return -1;
    errno = EMLINK;
    if (priv->max_hardlinks && seen.st_nlink > priv->max_hardlinks)
        return -1;
    if ((sys_lsetxattr(handle, GF_BULK_SHARED, mark, length, XATTR_CREATE) &&
         errno != EEXIST) ||
        linkat(AT_FDCWD, handle, folder, name, 0))
        return -1;
    return seen.st_nlink > MAX_GFID2PATH_LINK_SUP
               ? 0
               : posix_set_gfid2path_xattr(this, handle, pargfid, name,
                                           _gf_false);
}

/* Call it with the attributes from the disk. It takes `path` or `fd`. */
void
posix_add_shown_links(struct iatt *attr, const char *path, int fd)
{
    char mark[32] = "";

    if (IA_ISREG(attr->ia_type) && attr->ia_nlink > 1 &&
        (path ? sys_lgetxattr(path, GF_BULK_SHARED, mark, sizeof(mark) - 1)
              : sys_fgetxattr(fd, GF_BULK_SHARED, mark, sizeof(mark) - 1)) > 0)
        attr->ia_rdev = strtoul(mark, NULL, 10);
}

static gf_boolean_t
posix_is_arbiter(xlator_t *above)
{
    while (above->parents && strcmp(above->type, "features/arbiter"))
        above = above->parents->xlator;
    return above->parents != NULL;
}

/* Returns 0, or the error of the first file that fails. */
int
posix_bulk_set(xlator_t *this, const char *path, uuid_t gfid, dict_t *request)
{
    data_t *batch = dict_get_sizen(request, GF_BULK_CREATE);
    gf_boolean_t has_contents = !posix_is_arbiter(this);
    int folder = posix_open_folder(path, gfid);
    char *at = batch ? batch->data : NULL;
    gf_bulk_file_t *file = NULL;
    char *mark = NULL;
    size_t length = 0;
    int error = 0;

    if (folder < 0)
        return ESTALE;
    if (batch)
        posix_record(this, gfid);
    else if (syncfs(folder))
        error = errno;
    if (batch && posix_lacks_inodes(this))
        error = ENOSPC;
    while (batch && !error && at < batch->data + batch->len) {
        if (!(file = gf_bulk_next(&at, batch->data + batch->len)))
            error = EINVAL;
        else if ((mark = posix_bulk_mark(file, &length))
                     ? posix_bulk_link(this, folder, gfid, file, mark, length)
                     : posix_bulk_create(
                           this, folder, gfid, file,
                           has_contents * be32toh(file->contents_length)))
            error = errno ?: EIO;
    }
    sys_close(folder);
    return error;
}
