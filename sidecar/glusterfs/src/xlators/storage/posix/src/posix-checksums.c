/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Verifies reads by the checksums that the daemon makes of resting blocks.
 * storage_node/daemon/checksums/store.py describes their format.
 *
 * The brick makes none, but a block that it clones keeps its own. It drops
 * those of a range before it changes that range, and holds the file's flock()
 * until the change is done. The daemon writes checksums under the same lock,
 * and a read that fails is repeated under it. So a write never looks like
 * damage. */

#include <sys/file.h>

#include <glusterfs/syscall.h>

#include "posix.h"
#include "posix-checksums.h"
#include "posix-handle.h"

#define XXH_PRIVATE_API
#include "xxhash.h"

#define FOLDER "checksums"
#define SUSPECTS FOLDER "/suspects"
#define NAME_BYTES 64
#define BLOCK POSIX_CHECKSUM_BLOCK
#define SMALL (128 << 10)
#define AT_ONCE 256

#define DOWN(number, unit) ((number) / (unit) * (unit))
#define UP(number, unit) DOWN((number) + (unit) - 1, unit)

/* Both are big-endian. */
typedef struct {
    uuid_t gfid;
    uint64_t size;
    union {
        uint64_t digest; /* of a small file */
        uint64_t minute; /* of a large one: see posix_commit_record() */
    };
    uint64_t mtime;
    uint64_t ctime;
    uint64_t disk_ctime; /* 0 once the brick has changed the contents */
    uint32_t epoch;
    uint32_t check;
} seal_t;

typedef posix_checksum_t entry_t;

static const entry_t no_entries[AT_ONCE];

static off_t
posix_sealed_size(const seal_t *seal)
{
    return be64toh(seal->size);
}

static off_t
posix_sealed_block(const seal_t *seal)
{
    return posix_sealed_size(seal) <= SMALL ? SMALL : BLOCK;
}

static uint32_t
posix_seal_check(const seal_t *seal)
{
    return htobe32(XXH64(seal, offsetof(seal_t, check), 0));
}

static int
posix_open_inside(xlator_t *this, const char *name, int flags)
{
    struct posix_private *priv = this->private;

    return sys_openat(priv->dirfd, name, flags | O_CLOEXEC, 0600);
}

static char *
posix_name_entries(seal_t *seal, char name[NAME_BYTES])
{
    snprintf(name, NAME_BYTES, FOLDER "/%02x/%s", seal->gfid[0],
             uuid_utoa(seal->gfid));
    return name;
}

static int
posix_open_entries(xlator_t *this, seal_t *seal, int flags)
{
    char name[NAME_BYTES];

    return posix_open_inside(this, posix_name_entries(seal, name), flags);
}

static gf_boolean_t
posix_read_seal(int table, struct stat *file, seal_t *seal)
{
    return sys_pread(table, seal, sizeof(*seal),
                     file->st_ino * sizeof(*seal)) == sizeof(*seal) &&
           seal->check == posix_seal_check(seal);
}

static gf_boolean_t
posix_is_own_seal(int fd, seal_t *seal)
{
    uuid_t gfid;

    return sys_fgetxattr(fd, GFID_XATTR_KEY, gfid, sizeof(gfid)) ==
               sizeof(gfid) &&
           !gf_uuid_compare(gfid, seal->gfid);
}

/* Whether the seal is this file's, and no write can have passed it by. The
 * times play no part, because heals and moves change them in many ways. */
static gf_boolean_t
posix_is_trusted(int table, int fd, seal_t *seal)
{
    uint32_t epoch = 0;

    return sys_pread(table, &epoch, sizeof(epoch), 0) == sizeof(epoch) &&
           epoch == seal->epoch && posix_is_own_seal(fd, seal);
}

static gf_boolean_t
posix_has_sealed_size(struct stat *file, seal_t *seal)
{
    return !seal->disk_ctime || file->st_size == posix_sealed_size(seal);
}

/* A complete seal lacks only the entries of holes. A hole has no bytes that
 * could rot, so it gets data only through the kernel, which leaves a ctime. */
static gf_boolean_t
posix_may_have_filled_holes(struct stat *file, seal_t *seal)
{
    return seal->disk_ctime &&
           be64toh(seal->disk_ctime) !=
               file->st_ctim.tv_sec * (uint64_t)GF_SEC_IN_NS +
                   file->st_ctim.tv_nsec;
}

/* The handle of a deleted file that is open lies elsewhere, and a heal can
 * bring it back. */
int
posix_lock_file(xlator_t *this, uuid_t gfid, struct stat *file)
{
    struct posix_private *priv = this->private;
    char deleted[NAME_BYTES];
    char handle[NAME_BYTES];
    const char *names[] = {handle, deleted, handle};
    int fd = -1;
    int i = 0;

    snprintf(handle, sizeof(handle), "%02x/%02x/%s", gfid[0], gfid[1],
             uuid_utoa(gfid));
    snprintf(deleted, sizeof(deleted), "unlink/%s", uuid_utoa(gfid));
    errno = ENOENT;
    for (i = 0; i < 3 && fd < 0 && errno == ENOENT; i++) {
        if (sys_fstatat(priv->dirfd, names[i], file, AT_SYMLINK_NOFOLLOW))
            continue;
        errno = ENOENT;
        if (!S_ISREG(file->st_mode))
            return -1;
        fd = posix_open_inside(this, names[i], O_RDONLY | O_NOATIME);
    }
    if (fd >= 0 &&
        (TEMP_FAILURE_RETRY(flock(fd, LOCK_EX)) || sys_fstat(fd, file))) {
        posix_unlock_file(fd);
        return -1;
    }
    return fd;
}

void
posix_unlock_file(int lock)
{
    int error = errno;

    if (lock >= 0) {
        flock(lock, LOCK_UN); /* a child may share it until its exec */
        sys_close(lock);
    }
    errno = error;
}

static gf_boolean_t
posix_load_seal(xlator_t *this, int fd, struct stat *file, seal_t *seal)
{
    int table = posix_open_inside(this, FOLDER "/seals", O_RDONLY);
    gf_boolean_t is_found = table >= 0 && !sys_fstat(fd, file) &&
                            posix_read_seal(table, file, seal) &&
                            posix_is_trusted(table, fd, seal);

    if (table >= 0)
        sys_close(table);
    return is_found;
}

/* `data` has `length` bytes of the file from `start` on, and should reach to
 * `end`. Both are the bounds of blocks. */
static gf_boolean_t
posix_matches(xlator_t *this, struct stat *file, seal_t *seal, const char *data,
              off_t length, off_t start, off_t end)
{
    gf_boolean_t checks_holes = posix_may_have_filled_holes(file, seal);
    gf_boolean_t matches = _gf_true;
    entry_t entries[AT_ONCE];
    ssize_t count = 0;
    off_t at = start;
    off_t next = 0;
    int fd = -1;
    int i = 0;

    if (posix_sealed_block(seal) == SMALL)
        return length >= end && XXH64(data, end, 0) == be64toh(seal->digest);

    fd = posix_open_entries(this, seal, O_RDONLY);
    while (fd >= 0 && matches && at < end) {
        count = min(UP(end - at, BLOCK) / BLOCK, AT_ONCE) * sizeof(entry_t);
        memset(entries, 0, count);
        if (sys_pread(fd, entries, count, at / BLOCK * sizeof(entry_t)) < 0)
            break;
        for (i = 0; matches && i < count / sizeof(entry_t); i++, at = next) {
            next = min(at + BLOCK, end);
            if (entries[i].digest == ~entries[i].complement)
                matches = next <= start + length &&
                          XXH64(data + (at - start), next - at, 0) ==
                              be64toh(entries[i].digest);
            else if (checks_holes && !entries[i].digest &&
                     !entries[i].complement)
                matches = next <= start + length &&
                          !mem_0filled(data + (at - start), next - at);
        }
    }
    if (fd >= 0)
        sys_close(fd);
    return matches;
}

/* Reads whole blocks, into aligned memory because `fd` may be direct. */
static ssize_t
posix_read_blocks(xlator_t *this, struct stat *file, seal_t *seal, int fd,
                  char *out, size_t size, off_t offset)
{
    off_t block = posix_sealed_block(seal);
    off_t start = DOWN(offset, block);
    off_t asked = offset + size;
    off_t end = min(UP(asked, block), posix_sealed_size(seal));
    gf_boolean_t is_whole = start == offset && end <= asked;
    size_t span = is_whole ? size : UP(max(end, asked) - start, BLOCK);
    char *data = is_whole ? out : aligned_alloc(BLOCK, span);
    ssize_t length = data ? sys_pread(fd, data, span, start) : -1;

    if (length >= 0 &&
        !posix_matches(this, file, seal, data, length, start, end)) {
        length = -1;
        errno = EIO;
    }
    if (is_whole)
        return length;
    if (length >= 0) {
        length = max(0, min(start + length, asked) - offset);
        memcpy(out, data + (offset - start), length);
    }
    free(data);
    return length;
}

static ssize_t
posix_read_sealed(xlator_t *this, struct stat *file, seal_t *seal, int fd,
                  char *out, size_t size, off_t offset)
{
    if (!posix_has_sealed_size(file, seal)) {
        errno = EIO;
        return -1;
    }
    if (offset < 0 || offset >= posix_sealed_size(seal))
        return sys_pread(fd, out, size, offset);
    return posix_read_blocks(this, file, seal, fd, out, size, offset);
}

/* Asks the daemon for a repair, and sets errno to EIO. */
static void
posix_suspect(xlator_t *this, seal_t *seal)
{
    char name[NAME_BYTES];
    int fd = -1;

    sys_mkdirat(((struct posix_private *)this->private)->dirfd, SUSPECTS, 0700);
    snprintf(name, sizeof(name), SUSPECTS "/%s", uuid_utoa(seal->gfid));
    if ((fd = posix_open_inside(this, name, O_CREAT | O_EXCL | O_WRONLY)) >=
        0) {
        gf_log(this->name, GF_LOG_WARNING, "%s fails its checksums",
               uuid_utoa(seal->gfid));
        sys_close(fd);
    }
    errno = EIO;
}

ssize_t
posix_verified_pread(xlator_t *this, int fd, void *out, size_t size,
                     off_t offset)
{
    struct stat locked;
    ssize_t length = 0;
    struct stat file;
    int lock = -1;
    seal_t seal;

    if (!posix_load_seal(this, fd, &file, &seal))
        return sys_pread(fd, out, size, offset);
    length = posix_read_sealed(this, &file, &seal, fd, out, size, offset);
    if (length >= 0 || errno != EIO)
        return length;

    /* A write may explain it. Writes follow only the seal of the file to which
     * the GFID leads. */
    if ((lock = posix_lock_file(this, seal.gfid, &locked)) < 0 &&
        errno != ENOENT)
        return -1;
    if (lock < 0 || locked.st_ino != file.st_ino ||
        !posix_load_seal(this, fd, &file, &seal))
        length = sys_pread(fd, out, size, offset);
    else if ((length = posix_read_sealed(this, &file, &seal, fd, out, size,
                                         offset)) < 0 &&
             errno == EIO)
        posix_suspect(this, &seal);
    posix_unlock_file(lock);
    return length;
}

gf_boolean_t
posix_get_checksums(xlator_t *this, int fd, off_t start, int count,
                    posix_checksum_t *sums)
{
    struct posix_private *priv = this->private;
    gf_boolean_t has_all = _gf_true;
    char suspect[NAME_BYTES];
    struct stat file;
    struct stat seen;
    int entries = -1;
    seal_t seal;

    memset(sums, 0, count * sizeof(*sums));
    if (!posix_load_seal(this, fd, &file, &seal))
        return _gf_true;
    snprintf(suspect, sizeof(suspect), SUSPECTS "/%s", uuid_utoa(seal.gfid));
    if (posix_sealed_block(&seal) == SMALL ||
        !posix_has_sealed_size(&file, &seal) ||
        !sys_fstatat(priv->dirfd, suspect, &seen, 0) ||
        (entries = posix_open_entries(this, &seal, O_RDONLY)) < 0)
        return _gf_false;
    if (sys_pread(entries, sums, count * sizeof(*sums),
                  start / BLOCK * sizeof(*sums)) < 0)
        has_all = _gf_false;
    sys_close(entries);

    for (off_t at = start; count--; at += BLOCK, sums++) {
        if (posix_is_checksum(sums) &&
            at + BLOCK <= min(posix_sealed_size(&seal), file.st_size))
            continue;
        has_all &= !posix_is_checksum(sums) && !seal.disk_ctime;
        *sums = (entry_t){0};
    }
    return has_all;
}

/* A new seal is partial, and the daemon completes it. */
int
posix_put_checksums(xlator_t *this, int fd, uuid_t gfid, off_t start, int count,
                    posix_checksum_t *sums)
{
    struct posix_private *priv = this->private;
    ssize_t length = count * sizeof(*sums);
    char folder[NAME_BYTES];
    gf_boolean_t is_new = _gf_false;
    struct stat file;
    seal_t seal;
    int entries = -1;
    int table = -1;
    int ret = -1;

    if (!mem_0filled((char *)sums, length))
        return 0;
    if (sys_fstat(fd, &file) ||
        (table = posix_open_inside(this, FOLDER "/seals", O_RDWR)) < 0)
        return -1;
    if (!posix_read_seal(table, &file, &seal) ||
        !posix_is_trusted(table, fd, &seal)) {
        is_new = _gf_true;
        seal = (seal_t){.size = htobe64(file.st_size)};
        gf_uuid_copy(seal.gfid, gfid);
        sys_pread(table, &seal.epoch, sizeof(seal.epoch), 0);
        seal.check = posix_seal_check(&seal);
        snprintf(folder, sizeof(folder), FOLDER "/%02x", gfid[0]);
        sys_mkdirat(priv->dirfd, folder, 0700);
    }
    if (posix_sealed_block(&seal) == BLOCK &&
        start + count * BLOCK <= posix_sealed_size(&seal))
        entries = posix_open_entries(
            this, &seal, O_WRONLY | O_CREAT | (is_new ? O_TRUNC : 0));
    if (entries >= 0 &&
        sys_pwrite(entries, sums, length, start / BLOCK * sizeof(*sums)) ==
            length &&
        (!is_new || sys_pwrite(table, &seal, sizeof(seal),
                               file.st_ino * sizeof(seal)) == sizeof(seal)))
        ret = 0;
    if (entries >= 0)
        sys_close(entries);
    sys_close(table);
    return ret;
}

/* A block loses its checksum even if a change covers only a part of it. The
 * rest must be right, or its damage would pass for new contents. */
static int
posix_verify_edge(xlator_t *this, struct stat *file, seal_t *seal, int fd,
                  off_t edge)
{
    entry_t entry = {0};
    int entries = -1;
    char byte = 0;

    if (edge >= posix_sealed_size(seal) || !(edge % posix_sealed_block(seal)))
        return 0;
    if (posix_sealed_block(seal) == BLOCK) { /* spare the disk a useless read */
        if ((entries = posix_open_entries(this, seal, O_RDONLY)) < 0)
            return 0;
        sys_pread(entries, &entry, sizeof(entry), edge / BLOCK * sizeof(entry));
        sys_close(entries);
        if (entry.digest != ~entry.complement)
            return 0;
    }
    return posix_read_blocks(this, file, seal, fd, &byte, 1, edge) < 0 ? -1 : 0;
}

/* Fails if the change would make damage pass for new contents. */
static int
posix_verify_rest(xlator_t *this, struct stat *file, seal_t *seal, int fd,
                  off_t start, off_t end)
{
    errno = EIO;
    if ((!start && end >= file->st_size) || posix_has_sealed_size(file, seal)) {
        if (start == end || (!posix_verify_edge(this, file, seal, fd, start) &&
                             !posix_verify_edge(this, file, seal, fd, end)))
            return 0;
    }
    if (errno == EIO)
        posix_suspect(this, seal);
    return -1;
}

/* After a power cut, the daemon distrusts the seals of the files in the record
 * of changes. The journal keeps a change of the length behind that record, but
 * overwritten bytes can reach the disk first. So this commits the record, once
 * for each of its minutes. */
static int
posix_commit_record(xlator_t *this, seal_t *seal)
{
    struct posix_private *priv = this->private;
    uint64_t minute = htobe64(gf_time() / 60);

    if (posix_sealed_block(seal) == BLOCK && seal->minute == minute)
        return 0;
    seal->minute = minute; /* a small file loses its seal anyway */
    return futimens(priv->dirfd, NULL) || sys_fsync(priv->dirfd) ? -1 : 0;
}

/* Leaves holes alone, because the disk may be full. */
static int
posix_drop_entries(xlator_t *this, seal_t *seal, off_t start, off_t end)
{
    int fd = posix_open_entries(this, seal, O_RDWR);
    off_t last = UP(end, BLOCK) / BLOCK * sizeof(entry_t);
    off_t at = start / BLOCK * sizeof(entry_t);
    entry_t entries[AT_ONCE];
    ssize_t size = 0;

    if (fd < 0)
        return errno == ENOENT ? 0 : -1;
    if (end == posix_sealed_size(seal)) { /* this is quick for any length */
        size = sys_ftruncate(fd, at);
        last = at;
    }
    for (; at < last; at += size) {
        size = min(last, UP(at + 1, (off_t)sizeof(entries))) - at;
        if ((size = sys_pread(fd, entries, size, at)) > 0 &&
            memcmp(entries, no_entries, size))
            size = sys_pwrite(fd, no_entries, size, at);
        if (size <= 0)
            break;
    }
    sys_close(fd);
    return size < 0 ? -1 : 0;
}

/* `fd` holds the file's lock. */
static int
posix_drop_range(call_frame_t *frame, xlator_t *this, int table, int fd,
                 struct stat *file, off_t start, off_t end)
{
    struct posix_private *priv = this->private;
    gf_boolean_t is_emptied = !start && end == INT64_MAX;
    gf_boolean_t is_trusted = _gf_false;
    gf_boolean_t is_covered = _gf_false;
    char name[NAME_BYTES];
    seal_t before;
    seal_t seal;

    if (!posix_read_seal(table, file, &seal))
        return 0;
    before = seal;
    is_trusted = posix_is_trusted(table, fd, &seal);
    /* A heal must be able to overwrite damage. */
    if (is_trusted && frame && frame->root->pid >= 0 &&
        posix_verify_rest(this, file, &seal, fd, start, end))
        return -1;

    end = min(end, posix_sealed_size(&seal));
    is_covered = start < end;
    if (is_trusted && is_covered && !is_emptied &&
        posix_commit_record(this, &seal))
        return -1;
    if (!is_trusted ||
        (is_covered && (posix_sealed_block(&seal) == SMALL ||
                        end - start == posix_sealed_size(&seal) ||
                        posix_drop_entries(this, &seal, start, end)))) {
        if (posix_is_own_seal(fd, &seal))
            sys_unlinkat(priv->dirfd, posix_name_entries(&seal, name));
        memset(&seal, 0, sizeof(seal));
    } else {
        seal.disk_ctime = 0;
        seal.check = posix_seal_check(&seal);
    }
    if (memcmp(&seal, &before, sizeof(seal)) &&
        sys_pwrite(table, &seal, sizeof(seal), file->st_ino * sizeof(seal)) < 0)
        return -1;
    return 0;
}

int
posix_unseal(call_frame_t *frame, xlator_t *this, uuid_t gfid, off_t start,
             off_t length, int *lock)
{
    off_t end = length < 0 || start < 0 || length > INT64_MAX - start
                    ? INT64_MAX
                    : start + length;
    struct stat file;
    int fd = posix_lock_file(this, gfid, &file);
    int table = fd < 0 ? -1 : posix_open_inside(this, FOLDER "/seals", O_RDWR);
    int error = table < 0 && errno != ENOENT ? errno : 0;

    if (table >= 0) {
        if (start >= 0 &&
            posix_drop_range(frame, this, table, fd, &file, start, end))
            error = errno;
        sys_close(table);
    }
    if (lock)
        *lock = fd;
    else
        posix_unlock_file(fd);
    return error;
}

int
posix_open_unsealed(call_frame_t *frame, xlator_t *this, uuid_t gfid,
                    const char *path, int flags, mode_t mode)
{
    if (!(flags & O_TRUNC))
        return sys_open(path, flags, mode);
    return POSIX_UNSEALED(frame, this, gfid, 0, -1,
                          sys_open(path, flags, mode));
}
