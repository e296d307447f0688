/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Both ends of a batch of small files: see refill.h. */

#include <glusterfs/refill.h>
#include <glusterfs/syscall.h>

#include "posix-move.h"
#include "posix-handle.h"

/* A file with more is healed by itself. */
#define MOST_XATTR_BYTES 4096
#define MOST_RECORD_BYTES                                    \
    (sizeof(gf_refill_t) + NAME_MAX + 1 + MOST_XATTR_BYTES + \
     GF_REFILL_FILE_BYTES)

typedef struct {
    gf_refill_t *head;
    char *name;
    char *xattrs;
    char *contents;
} record_t;

/* Returns false at the end of the batch, or where it makes no sense. */
static gf_boolean_t
posix_next_record(data_t *batch, size_t *at, record_t *record)
{
    gf_refill_t *head = (gf_refill_t *)(batch->data + *at);
    size_t name = 0;
    size_t xattrs = 0;

    if (*at + sizeof(*head) > batch->len)
        return _gf_false;
    name = be32toh(head->name_length);
    xattrs = be32toh(head->xattrs_length);
    *at += sizeof(*head) + name + xattrs + (xattrs ? be32toh(head->size) : 0);
    if (*at > batch->len || name < 2 || name > NAME_MAX + 1)
        return _gf_false;

    record->head = head;
    record->name = (char *)(head + 1);
    record->xattrs = record->name + name;
    record->contents = record->xattrs + xattrs;
    return strnlen(record->name, name) == name - 1 &&
           !strchr(record->name, '/');
}

/* Returns -1 unless the path still leads to that folder. */
int
posix_open_folder(const char *path, uuid_t gfid)
{
    int fd = path ? sys_open(path, O_RDONLY | O_DIRECTORY, 0) : -1;
    uuid_t found = {0};

    if (fd >= 0 &&
        (sys_fgetxattr(fd, GFID_XATTR_KEY, found, sizeof(found)) < 0 ||
         gf_uuid_compare(found, gfid))) {
        sys_close(fd);
        fd = -1;
    }
    return fd;
}

/* -- the source */

#define HAS_PREFIX(key, prefix) (!strncmp(key, prefix, SLEN(prefix)))

/* Translators keep state in other trusted attributes. */
static gf_boolean_t
posix_is_plain_xattr(const char *key)
{
    return !HAS_PREFIX(key, "trusted.") || !strcmp(key, GFID_XATTR_KEY) ||
           !strcmp(key, GF_XATTR_MDATA_KEY) ||
           HAS_PREFIX(key, GFID2PATH_XATTR_KEY_PREFIX);
}

/* Returns false if the file has a mark, or needs a heal of its own. */
gf_boolean_t
posix_read_xattrs(int fd, dict_t *xattrs)
{
    char keys[MOST_XATTR_BYTES];
    char value[MOST_XATTR_BYTES];
    ssize_t length = sys_flistxattr(fd, keys, sizeof(keys));
    ssize_t size = 0;
    char *copy = NULL;
    char *key = NULL;

    for (key = keys; key < keys + length; key += strlen(key) + 1) {
        /* A label belongs to its machine, and another may refuse to set it. */
        if (!strcmp(key, "security.selinux"))
            continue;
        size = sys_fgetxattr(fd, key, value, sizeof(value));
        if (size > 0 && HAS_PREFIX(key, "trusted.afr.") &&
            !mem_0filled(value, size))
            continue;
        if (size <= 0 || !posix_is_plain_xattr(key) ||
            !(copy = gf_memdup(value, size)))
            return _gf_false;
        if (dict_set_bin(xattrs, key, copy, size)) {
            GF_FREE(copy);
            return _gf_false;
        }
    }
    return length > 0;
}

/* It has one name and its handle, and is neither a link file nor moving. */
gf_boolean_t
posix_is_plain_file(struct stat *seen)
{
    return S_ISREG(seen->st_mode) && !(seen->st_mode & S_ISVTX) &&
           seen->st_nlink == 2 && seen->st_size <= GF_REFILL_FILE_BYTES;
}

/* Returns the length of the record, or 0 to leave the file out. */
static size_t
posix_write_record(int fd, record_t *asked, dict_t *xattrs, gf_boolean_t whole,
                   char *out)
{
    gf_refill_t *head = (gf_refill_t *)out;
    size_t name = strlen(asked->name) + 1;
    char *rest = out + sizeof(*head) + name;
    char *packed = NULL;
    data_t *gfid = NULL;
    u_int length = 0;
    struct stat seen;

    if (!posix_read_xattrs(fd, xattrs) || sys_fstat(fd, &seen) ||
        !posix_is_plain_file(&seen) ||
        seen.st_size < be32toh(asked->head->size))
        return 0;
    gfid = dict_get_sizen(xattrs, GFID_XATTR_KEY);
    if (!gfid || gfid->len != sizeof(uuid_t) ||
        (!gf_uuid_is_null(asked->head->gfid) &&
         memcmp(gfid->data, asked->head->gfid, gfid->len)))
        return 0;

    if (whole) {
        if (dict_allocate_and_serialize(xattrs, &packed, &length))
            return 0;
        if (length <= MOST_XATTR_BYTES)
            memcpy(rest, packed, length);
        GF_FREE(packed);
        if (length > MOST_XATTR_BYTES ||
            sys_pread(fd, rest + length, seen.st_size, 0) != seen.st_size)
            return 0;
    }

    memcpy(head->gfid, gfid->data, gfid->len);
    head->mode = htobe32(seen.st_mode & ~S_IFMT);
    head->uid = htobe32(seen.st_uid);
    head->gid = htobe32(seen.st_gid);
    head->size = htobe32(seen.st_size);
    head->name_length = htobe32(name);
    head->xattrs_length = htobe32(length);
    memcpy(head + 1, asked->name, name);
    return rest - out + (whole ? length + seen.st_size : 0);
}

static size_t
posix_describe(int folder, record_t *asked, gf_boolean_t whole, char *out)
{
    dict_t *xattrs = NULL;
    size_t length = 0;
    struct stat seen;
    int fd = -1;

    /* To open a device would have effects. */
    if (sys_fstatat(folder, asked->name, &seen, AT_SYMLINK_NOFOLLOW) ||
        !posix_is_plain_file(&seen))
        return 0;

    fd = sys_openat(folder, asked->name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK, 0);
    if (fd >= 0 && (xattrs = dict_new())) {
        length = posix_write_record(fd, asked, xattrs, whole, out);
        dict_unref(xattrs);
    }
    if (fd >= 0)
        sys_close(fd);
    return length;
}

/* Returns 0 or an error; ENODATA if no file is left. */
int
posix_refill_get(const char *path, uuid_t gfid, dict_t *xdata, dict_t *reply)
{
    data_t *batch = xdata ? dict_get_sizen(xdata, GF_REFILL) : NULL;
    gf_boolean_t whole = batch && dict_get_sizen(xdata, GF_REFILL_WHOLE);
    int folder = batch ? posix_open_folder(path, gfid) : -1;
    char *out = NULL;
    record_t asked;
    size_t length = 0;
    size_t at = 0;

    if (folder < 0)
        return ENODATA;
    out = GF_MALLOC(GF_REFILL_BATCH_BYTES, gf_posix_mt_char);
    while (out && length + MOST_RECORD_BYTES <= GF_REFILL_BATCH_BYTES &&
           posix_next_record(batch, &at, &asked))
        length += posix_describe(folder, &asked, whole, out + length);
    sys_close(folder);

    if (length && !dict_set_bin(reply, GF_REFILL, out, length))
        return 0;
    GF_FREE(out);
    return ENODATA;
}

/* -- the sink */

/* Returns 0 or -1. dict_unserialize() takes a key without its NUL, and reports
 * no error after the first pair. */
int
posix_unserialize_xattrs(char *packed, size_t length, dict_t **xattrs)
{
    uint32_t count = 0;
    uint32_t sizes[2]; /* of a key without its NUL, and of its value */
    size_t at = sizeof(count);

    if (length < at)
        return -1;
    memcpy(&count, packed, sizeof(count));
    for (count = be32toh(count); count && at + sizeof(sizes) < length;
         count--) {
        memcpy(sizes, packed + at, sizeof(sizes));
        at += sizeof(sizes) + be32toh(sizes[0]);
        if (at >= length || packed[at++])
            return -1;
        at += be32toh(sizes[1]);
    }
    return count || at != length ? -1
                                 : dict_unserialize(packed, length, xattrs);
}

static int
posix_set_one_xattr(dict_t *xattrs, char *key, data_t *value, void *fd)
{
    return sys_fsetxattr(*(int *)fd, key, value->data, value->len, 0);
}

/* Returns the whole file without a name, or -1. It is not made in its folder,
 * whose default ACL it would get. A change of owner would clear the rest. */
static int
posix_draft(xlator_t *this, record_t *record)
{
    struct posix_private *priv = this->private;
    gf_refill_t *head = record->head;
    ssize_t size = be32toh(head->size);
    dict_t *xattrs = dict_new();
    int fd = openat(priv->dirfd, ".", O_TMPFILE | O_WRONLY, 0600);

    if (fd >= 0 &&
        (!xattrs || !head->xattrs_length ||
         posix_unserialize_xattrs(record->xattrs, be32toh(head->xattrs_length),
                                  &xattrs) ||
         sys_pwrite(fd, record->contents, size, 0) != size ||
         sys_fchown(fd, be32toh(head->uid), be32toh(head->gid)) ||
         dict_foreach(xattrs, posix_set_one_xattr, &fd) < 0 ||
         sys_fchmod(fd, be32toh(head->mode)))) {
        sys_close(fd);
        fd = -1;
    }
    if (xattrs)
        dict_unref(xattrs);
    return fd;
}

/* In the order of a create: the name, then the handle. Returns 0 or -1. */
int
posix_publish(xlator_t *this, int folder, const char *name, uuid_t gfid, int fd)
{
    char path[NAME_MAX + 32];
    char *handle = NULL;
    struct stat seen;
    int handles = -1;

    MAKE_HANDLE_ABSPATH_FD(handle, this, gfid, handles);
    if (!sys_fstatat(handles, handle, &seen, AT_SYMLINK_NOFOLLOW) ||
        errno != ENOENT || sys_fstat(fd, &seen))
        return -1;

    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    if (linkat(AT_FDCWD, path, folder, name, AT_SYMLINK_FOLLOW))
        return -1;
    snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", folder, name);
    if (!posix_handle_hard(this, path, gfid, &seen))
        return 0;
    sys_unlinkat(folder, name);
    return -1;
}

/* Returns 0 or an error, and leaves out the files that it cannot create. No
 * mark says that a file is incomplete, so it is on the disk before it has a
 * name. */
int
posix_refill_set(xlator_t *this, const char *path, uuid_t gfid, data_t *batch)
{
    record_t records[GF_REFILL_MOST_FILES];
    int drafts[GF_REFILL_MOST_FILES];
    int folder = posix_open_folder(path, gfid);
    size_t at = 0;
    int count = 0;
    int error = 0;
    int i = 0;

    if (folder < 0)
        return ESTALE;

    while (count < GF_REFILL_MOST_FILES &&
           posix_next_record(batch, &at, &records[count])) {
        drafts[count] = posix_draft(this, &records[count]);
        count += drafts[count] >= 0;
    }
    error = syncfs(folder) ? errno : 0;
    for (i = 0; i < count; i++) {
        posix_record(this, records[i].head->gfid);
        if (!error)
            posix_publish(this, folder, records[i].name, records[i].head->gfid,
                          drafts[i]);
        sys_close(drafts[i]);
    }
    sys_close(folder);
    return error;
}
