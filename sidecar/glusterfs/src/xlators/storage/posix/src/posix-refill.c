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
#include "posix-checksums.h"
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
    gf_boolean_t is_folder;
} record_t;

typedef struct {
    gf_boolean_t whole;
    gf_boolean_t empty;
} wish_t;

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
    record->is_folder = name > 2 && record->name[name - 2] == '/';
    return strnlen(record->name, name) == name - 1 &&
           strcspn(record->name, "/") == name - 1 - record->is_folder;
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

static gf_boolean_t
posix_is_folder_xattr(const char *key)
{
    return posix_is_plain_xattr(key) || !strcmp(key, "trusted.glusterfs.dht") ||
           !strcmp(key, "trusted.glusterfs.dht.mds");
}

static gf_boolean_t
posix_read_known_xattrs(int fd, dict_t *xattrs,
                        gf_boolean_t (*is_known)(const char *))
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
        if (size <= 0 || !is_known(key) || !(copy = gf_memdup(value, size)))
            return _gf_false;
        if (dict_set_bin(xattrs, key, copy, size)) {
            GF_FREE(copy);
            return _gf_false;
        }
    }
    return length > 0;
}

/* Returns false if the file has a mark, or needs a heal of its own. */
gf_boolean_t
posix_read_xattrs(int fd, dict_t *xattrs)
{
    return posix_read_known_xattrs(fd, xattrs, posix_is_plain_xattr);
}

/* It has one name and its handle, and is neither a link file nor moving. */
gf_boolean_t
posix_is_plain_file(struct stat *seen)
{
    return S_ISREG(seen->st_mode) && !(seen->st_mode & S_ISVTX) &&
           seen->st_nlink == 2 && seen->st_size <= GF_REFILL_FILE_BYTES;
}

/* Like posix_is_plain_file(), and sets the size that the sink gets. */
static gf_boolean_t
posix_may_copy(struct stat *seen, wish_t wish)
{
    if (wish.empty)
        seen->st_size = 0;
    return posix_is_plain_file(seen);
}

/* Writes a record up to its contents. Returns that length, or 0 to leave the
 * file out. */
static size_t
posix_write_head(record_t *asked, struct stat *seen, dict_t *xattrs,
                 gf_boolean_t whole, char *out)
{
    gf_refill_t *head = (gf_refill_t *)out;
    data_t *gfid = dict_get_sizen(xattrs, GFID_XATTR_KEY);
    size_t name = strlen(asked->name) + 1;
    char *packed = NULL;
    u_int length = 0;

    if (!gfid || gfid->len != sizeof(uuid_t) ||
        (!gf_uuid_is_null(asked->head->gfid) &&
         memcmp(gfid->data, asked->head->gfid, gfid->len)))
        return 0;

    if (whole) {
        if (dict_allocate_and_serialize(xattrs, &packed, &length))
            return 0;
        if (length <= MOST_XATTR_BYTES)
            memcpy(out + sizeof(*head) + name, packed, length);
        GF_FREE(packed);
        if (length > MOST_XATTR_BYTES)
            return 0;
    }

    memcpy(head->gfid, gfid->data, gfid->len);
    head->mode = htobe32(seen->st_mode & ~S_IFMT);
    head->uid = htobe32(seen->st_uid);
    head->gid = htobe32(seen->st_gid);
    head->size = htobe32(seen->st_size);
    head->name_length = htobe32(name);
    head->xattrs_length = htobe32(length);
    memcpy(head + 1, asked->name, name);
    return sizeof(*head) + name + length;
}

/* Returns the length of the record, or 0 to leave the file out. */
static size_t
posix_write_record(int fd, record_t *asked, dict_t *xattrs, wish_t wish,
                   char *out)
{
    size_t length = 0;
    struct stat seen;

    if (!posix_read_xattrs(fd, xattrs) || sys_fstat(fd, &seen) ||
        !posix_may_copy(&seen, wish) ||
        seen.st_size < be32toh(asked->head->size))
        return 0;
    length = posix_write_head(asked, &seen, xattrs, wish.whole, out);
    if (!length || !wish.whole || wish.empty)
        return length;
    return posix_verified_pread(THIS, fd, out + length, seen.st_size, 0) ==
                   seen.st_size
               ? length + seen.st_size
               : 0;
}

static size_t
posix_describe(int folder, record_t *asked, wish_t wish, char *out)
{
    dict_t *xattrs = NULL;
    size_t length = 0;
    struct stat seen;
    int fd = -1;

    /* To open a device would have effects. */
    if (sys_fstatat(folder, asked->name, &seen, AT_SYMLINK_NOFOLLOW) ||
        !posix_may_copy(&seen, wish))
        return 0;

    fd = sys_openat(folder, asked->name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK, 0);
    if (fd >= 0 && (xattrs = dict_new())) {
        length = posix_write_record(fd, asked, xattrs, wish, out);
        dict_unref(xattrs);
    }
    if (fd >= 0)
        sys_close(fd);
    return length;
}

/* Returns how many names the folder has; -1 if too many, or on an error. */
static int
posix_list_few(DIR *folder, char names[][NAME_MAX + 1])
{
    struct dirent scratch[2];
    struct dirent *entry = NULL;
    int count = 0;

    for (errno = 0; (entry = sys_readdir(folder, scratch)); errno = 0) {
        if (gf_irrelevant_entry(entry))
            continue;
        if (count == GF_REFILL_MOST_FILES ||
            (entry->d_type != DT_REG && entry->d_type != DT_UNKNOWN))
            return -1;
        snprintf(names[count++], NAME_MAX + 1, "%s", entry->d_name);
    }
    return errno ? -1 : count;
}

/* Like posix_write_record(), and returns -1 if it lacks the room. A folder is
 * left out with any of its files. */
static ssize_t
posix_write_folder(DIR *folder, record_t *asked, dict_t *xattrs, wish_t wish,
                   char *out, size_t room)
{
    char names[GF_REFILL_MOST_FILES][NAME_MAX + 1];
    gf_refill_t any = {0};
    record_t file = {.head = &any};
    int count = posix_list_few(folder, names);
    size_t start = 0;
    size_t length = 0;
    size_t size = 0;
    struct stat seen;

    /* Without that attribute, only a heal by name gives it its times. */
    if (count < 0 || sys_fstat(dirfd(folder), &seen) ||
        !posix_read_known_xattrs(dirfd(folder), xattrs,
                                 posix_is_folder_xattr) ||
        !dict_get_sizen(xattrs, GF_XATTR_MDATA_KEY) ||
        !(start = posix_write_head(asked, &seen, xattrs, wish.whole, out)))
        return 0;

    length = start;
    while (count--) {
        size_t added = 0;

        if (length + MOST_RECORD_BYTES > room)
            return -1;
        file.name = names[count];
        if (!(added = posix_describe(dirfd(folder), &file, wish, out + length)))
            return 0;
        size += 1 + be32toh(((gf_refill_t *)(out + length))->size);
        length += wish.whole ? added : 0;
    }
    if (size < be32toh(asked->head->size) || size > GF_REFILL_BATCH_BYTES)
        return 0;
    ((gf_refill_t *)out)->size = htobe32(wish.whole ? length - start : size);
    return length;
}

/* Copies a subfolder's name without its slash, which would follow a link. */
static char *
posix_folder_name(record_t *record, char name[NAME_MAX + 1])
{
    snprintf(name, strlen(record->name), "%s", record->name);
    return name;
}

static ssize_t
posix_describe_folder(int parent, record_t *asked, wish_t wish, char *out,
                      size_t room)
{
    char name[NAME_MAX + 1];
    int fd = sys_openat(parent, posix_folder_name(asked, name),
                        O_RDONLY | O_NOFOLLOW | O_DIRECTORY, 0);
    DIR *folder = fd < 0 ? NULL : fdopendir(fd);
    dict_t *xattrs = folder ? dict_new() : NULL;
    ssize_t length = 0;

    if (xattrs) {
        length = posix_write_folder(folder, asked, xattrs, wish, out, room);
        dict_unref(xattrs);
    }
    if (folder)
        sys_closedir(folder);
    else if (fd >= 0)
        sys_close(fd);
    return length;
}

/* Returns 0 or an error; ENODATA if no file is left. */
int
posix_refill_get(const char *path, uuid_t gfid, dict_t *xdata, dict_t *reply)
{
    data_t *batch = xdata ? dict_get_sizen(xdata, GF_REFILL) : NULL;
    int8_t whole = batch && dict_get_sizen(xdata, GF_REFILL_WHOLE);
    gf_boolean_t empty = batch &&
                         !dict_get_int8(xdata, GF_REFILL_EMPTY, &whole);
    wish_t wish = {.whole = whole, .empty = empty};
    int folder = batch ? posix_open_folder(path, gfid) : -1;
    char *out = NULL;
    char *rest = NULL;
    record_t asked;
    size_t length = 0;
    size_t at = 0;

    if (folder < 0)
        return ENODATA;
    out = GF_MALLOC(GF_REFILL_BATCH_BYTES, gf_posix_mt_char);
    while (out && posix_next_record(batch, &at, &asked)) {
        size_t room = GF_REFILL_BATCH_BYTES - length;
        size_t left = batch->data + batch->len - (char *)asked.head;
        ssize_t added = -1;

        if (room >= MOST_RECORD_BYTES && asked.is_folder)
            added = posix_describe_folder(folder, &asked, wish, out + length,
                                          room);
        else if (room >= MOST_RECORD_BYTES)
            added = posix_describe(folder, &asked, wish, out + length);
        if (added < 0 && length) {
            rest = gf_memdup(asked.head, left);
            if (rest && dict_set_bin(reply, GF_REFILL_REST, rest, left))
                GF_FREE(rest);
            break;
        }
        length += max(added, 0);
    }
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

/* Returns 0 or -1. A change of owner would clear the rest. */
static int
posix_set_attributes(int fd, record_t *record)
{
    gf_refill_t *head = record->head;
    dict_t *xattrs = dict_new();
    gf_boolean_t failed = !xattrs || !head->xattrs_length ||
                          posix_unserialize_xattrs(record->xattrs,
                                                   be32toh(head->xattrs_length),
                                                   &xattrs) ||
                          sys_fchown(fd, be32toh(head->uid),
                                     be32toh(head->gid)) ||
                          dict_foreach(xattrs, posix_set_one_xattr, &fd) < 0 ||
                          sys_fchmod(fd, be32toh(head->mode));

    if (xattrs)
        dict_unref(xattrs);
    return failed ? -1 : 0;
}

/* Returns the whole file, or -1. */
static int
posix_draft(int folder, const char *name, int flags, record_t *record)
{
    ssize_t size = be32toh(record->head->size);
    int fd = record->head->xattrs_length
                 ? openat(folder, name, flags | O_WRONLY, 0600)
                 : -1;

    if (fd >= 0 && (sys_pwrite(fd, record->contents, size, 0) != size ||
                    posix_set_attributes(fd, record))) {
        sys_close(fd);
        fd = -1;
    }
    return fd;
}

static gf_boolean_t
posix_lacks_handle(xlator_t *this, uuid_t gfid)
{
    char *handle = NULL;
    struct stat seen;
    int handles = -1;

    MAKE_HANDLE_ABSPATH_FD(handle, this, gfid, handles);
    return sys_fstatat(handles, handle, &seen, AT_SYMLINK_NOFOLLOW) &&
           errno == ENOENT;
}

/* In the order of a create: the name, then the handle. Returns 0 or -1. */
int
posix_publish(xlator_t *this, int folder, const char *name, uuid_t gfid, int fd)
{
    char path[NAME_MAX + 32];
    struct stat seen;

    if (!posix_lacks_handle(this, gfid) || sys_fstat(fd, &seen))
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

/* A brick empties that folder when it starts. A handle that is left then has no
 * name, and so counts as deleted. */
static char *
posix_draft_path(xlator_t *this, record_t *record, char path[PATH_MAX])
{
    struct posix_private *priv = this->private;

    snprintf(path, PATH_MAX, "%s/" GF_UNLINK_PATH "/refill-%s", priv->base_path,
             uuid_utoa(record->head->gfid));
    return path;
}

static data_t
posix_files_of(record_t *folder)
{
    gf_refill_t *head = folder->head;

    return (data_t){.data = folder->contents,
                    .len = head->xattrs_length ? be32toh(head->size) : 0};
}

/* Returns the whole folder with its files, or -1. */
static int
posix_draft_folder(xlator_t *this, record_t *record)
{
    data_t files = posix_files_of(record);
    char path[PATH_MAX];
    record_t file;
    size_t at = 0;
    int folder = -1;
    int fd = -1;

    if (sys_mkdir(posix_draft_path(this, record, path), 0700))
        return -1;
    if ((folder = sys_open(path, O_RDONLY | O_DIRECTORY, 0)) < 0)
        goto discard;
    while (at < files.len) {
        if (!posix_next_record(&files, &at, &file) || file.is_folder ||
            !posix_lacks_handle(this, file.head->gfid) ||
            (fd = posix_draft(folder, file.name, O_CREAT | O_EXCL, &file)) < 0)
            goto discard;
        sys_close(fd);
    }
    /* Last, or the files would get its default ACL. */
    if (!posix_set_attributes(folder, record))
        return folder;
discard:
    if (folder >= 0)
        sys_close(folder);
    recursive_rmdir(path);
    return -1;
}

/* No mark says that the folder needs a heal, so its files have their handles
 * before it has a name. The heal of the parent repairs its own handle. Returns
 * 0 or -1. */
static int
posix_publish_folder(xlator_t *this, int parent, uuid_t parent_gfid,
                     record_t *record, int draft)
{
    data_t files = posix_files_of(record);
    char name[NAME_MAX + 1];
    char path[PATH_MAX];
    loc_t loc = {.name = posix_folder_name(record, name)};
    struct stat seen;
    record_t file;
    size_t at = 0;

    if (!posix_lacks_handle(this, record->head->gfid))
        return -1;
    while (posix_next_record(&files, &at, &file)) {
        posix_record(this, file.head->gfid);
        snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", draft, file.name);
        if (sys_lstat(path, &seen) ||
            posix_handle_hard(this, path, file.head->gfid, &seen))
            return -1;
    }

    gf_uuid_copy(loc.pargfid, parent_gfid);
    if (renameat2(AT_FDCWD, posix_draft_path(this, record, path), parent, name,
                  RENAME_NOREPLACE))
        return -1;
    if (!posix_handle_soft(this, NULL, &loc, record->head->gfid, NULL))
        return 0;
    renameat(parent, name, AT_FDCWD, path);
    return -1;
}

/* Returns 0 or an error, and leaves out the files that it cannot create. No
 * mark says that a file is incomplete, so it is on the disk before it has a
 * name. It is not made in its folder, whose default ACL it would get. */
int
posix_refill_set(xlator_t *this, const char *path, uuid_t gfid, data_t *batch)
{
    struct posix_private *priv = this->private;
    record_t records[GF_REFILL_MOST_FILES];
    int drafts[GF_REFILL_MOST_FILES];
    int folder = posix_open_folder(path, gfid);
    char draft_path[PATH_MAX];
    record_t *record = records;
    size_t at = 0;
    int count = 0;
    int error = 0;
    int i = 0;

    if (folder < 0)
        return ESTALE;

    while (count < GF_REFILL_MOST_FILES &&
           posix_next_record(batch, &at, record = &records[count])) {
        drafts[count] = record->is_folder
                            ? posix_draft_folder(this, record)
                            : posix_draft(priv->dirfd, ".", O_TMPFILE, record);
        count += drafts[count] >= 0;
    }
    error = syncfs(folder) ? errno : 0;
    for (i = 0, record = records; i < count; i++, record++) {
        posix_record(this, record->head->gfid);
        if (!record->is_folder && !error)
            posix_publish(this, folder, record->name, record->head->gfid,
                          drafts[i]);
        if (record->is_folder &&
            (error ||
             posix_publish_folder(this, folder, gfid, record, drafts[i])))
            recursive_rmdir(posix_draft_path(this, record, draft_path));
        sys_close(drafts[i]);
    }
    sys_close(folder);
    return error;
}
