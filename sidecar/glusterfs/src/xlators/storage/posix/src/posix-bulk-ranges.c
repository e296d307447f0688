/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Copies a range from one file of the brick to another, and gives the digest
 * of a range: see bulk.h. Neither reads a block that has a checksum, unless the
 * file system cannot share blocks between files. */

#include <linux/fs.h>
#include <sys/ioctl.h>

#include <glusterfs/bulk.h>
#include <glusterfs/syscall.h>

#include "posix.h"
#include "posix-handle.h"

#define XXH_PRIVATE_API
#include "xxhash.h"

#define BLOCK POSIX_CHECKSUM_BLOCK
#define BLOCKS 64
#define PIECE (BLOCKS * BLOCK)
#define MARK_PREFIX "trusted.afr."

typedef struct {
    call_frame_t *frame;
    xlator_t *this;
    unsigned char *source_gfid;
    unsigned char *target_gfid;
    int source;
    int target;
    gf_boolean_t cannot_clone;
    uint64_t bytes_read;
    char *buffer; /* of one piece */
} posix_ranges_t;

/* This and the next functions return -1 and set errno if they fail. */
static int
posix_ranges_read(posix_ranges_t *job, int fd, off_t start, off_t end)
{
    ssize_t length = posix_verified_pread(job->this, fd, job->buffer,
                                          end - start, start);

    job->bytes_read += end - start;
    if (length >= 0 && length < end - start)
        errno = ENXIO; /* the file has shrunk */
    return length == end - start ? 0 : -1;
}

/* -- digests */

/* Gives these blocks, which follow each other, the digests of their bytes. */
static int
posix_ranges_hash(posix_ranges_t *job, int fd, off_t start, off_t end,
                  posix_checksum_t *sums)
{
    off_t data = sys_lseek(fd, start, SEEK_DATA);
    gf_boolean_t is_hole = data >= end || (data < 0 && errno == ENXIO);

    if (is_hole)
        memset(job->buffer, 0, BLOCK);
    else if (posix_ranges_read(job, fd, start, end))
        return -1;
    for (off_t at = start; at < end; at += BLOCK, sums++) {
        sums->digest = is_hole && at > start && at + BLOCK <= end
                           ? sums[-1].digest
                           : htobe64(
                                 XXH64(job->buffer + (at - start) * !is_hole,
                                       min(BLOCK, end - at), 0));
    }
    return 0;
}

/* The digest depends only on the range and its bytes. */
static int
posix_ranges_digest(posix_ranges_t *job, int fd, off_t start, off_t end,
                    uint64_t *digest)
{
    posix_checksum_t sums[BLOCKS];
    int count = 0;
    int next = 0;

    *digest = 0;
    for (off_t at = start / BLOCK * BLOCK; at < end; at += PIECE) {
        count = (min(PIECE, end - at) + BLOCK - 1) / BLOCK;
        posix_get_checksums(job->this, fd, at, count, sums);
        if (at + count * BLOCK > end)
            sums[count - 1] = (posix_checksum_t){0};
        for (int first = 0; first < count; first = next + 1) {
            for (next = first; next < count && !posix_is_checksum(&sums[next]);)
                next++;
            if (first < next &&
                posix_ranges_hash(job, fd, at + first * BLOCK,
                                  min(at + next * BLOCK, end), &sums[first]))
                return -1;
        }
        for (int i = 0; i < count; i++)
            *digest = XXH64(&sums[i].digest, sizeof(sums[i].digest), *digest);
    }
    return 0;
}

/* -- copies */

/* The source stays locked, so that its checksums are those of the blocks. */
static int
posix_ranges_clone(posix_ranges_t *job, off_t start, off_t end)
{
    struct file_clone_range range = {job->source, start, end - start, start};
    int count = (end - start) / BLOCK;
    posix_checksum_t sums[BLOCKS];
    struct stat source;
    int source_lock = posix_lock_file(job->this, job->source_gfid, &source);
    int target_lock = -1;
    int ret = -1;

    if (source_lock >= 0 &&
        posix_get_checksums(job->this, job->source, start, count, sums) &&
        !posix_unseal(job->frame, job->this, job->target_gfid, start,
                      end - start, &target_lock) &&
        !(job->cannot_clone = !!ioctl(job->target, FICLONERANGE, &range)))
        ret = posix_put_checksums(job->this, job->target, job->target_gfid,
                                  start, count, sums);
    posix_unlock_file(target_lock);
    posix_unlock_file(source_lock);
    return ret;
}

/* Zeros become a hole. */
static int
posix_ranges_write(posix_ranges_t *job, off_t start, off_t end)
{
    const int punch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    ssize_t length = end - start;

    if (posix_ranges_read(job, job->source, start, end))
        return -1;
    return POSIX_UNSEALED(
        job->frame, job->this, job->target_gfid, start, length,
        length >= PIECE / 8 && !mem_0filled(job->buffer, length)
            ? sys_fallocate(job->target, punch, start, length)
            : -(sys_pwrite(job->target, job->buffer, length, start) != length));
}

static int
posix_ranges_copy(posix_ranges_t *job, off_t start, off_t end)
{
    struct posix_private *priv = job->this->private;
    gf_boolean_t has_whole_blocks = _gf_false;
    off_t next = 0;

    for (off_t at = start; at < end; at = next) {
        has_whole_blocks = !(at % BLOCK) && end - at >= BLOCK;
        next = has_whole_blocks ? at + min(PIECE, (end - at) / BLOCK * BLOCK)
                                : min(end, (at / BLOCK + 1) * BLOCK);
        if (priv->disk_space_full || ((!has_whole_blocks || job->cannot_clone ||
                                       posix_ranges_clone(job, at, next)) &&
                                      posix_ranges_write(job, at, next)))
            return -1;
    }
    return 0;
}

/* The sticky bit marks a link file, and both ends of a move. */
static gf_boolean_t
posix_ranges_has_contents(int fd, off_t end)
{
    struct stat file;

    return !sys_fstat(fd, &file) && S_ISREG(file.st_mode) &&
           !(file.st_mode & S_ISVTX) && file.st_size >= end;
}

/* Whether the file's copies may differ. */
static gf_boolean_t
posix_ranges_is_marked(posix_ranges_t *job)
{
    char *keys = job->buffer;
    ssize_t length = sys_flistxattr(job->source, keys, XATTR_LIST_MAX);
    uint32_t counts[3]; /* data, metadata, entries */

    for (char *key = keys; key < keys + length; key += strlen(key) + 1) {
        if (!strncmp(key, MARK_PREFIX, SLEN(MARK_PREFIX)) &&
            (sys_fgetxattr(job->source, key, counts, sizeof(counts)) !=
                 sizeof(counts) ||
             counts[0]))
            return _gf_true;
    }
    return length < 0;
}

static int
posix_ranges_open_source(posix_ranges_t *job)
{
    struct posix_private *priv = job->this->private;
    unsigned char *gfid = job->source_gfid;
    char handle[POSIX_GFID_HASH2_LEN];
    struct stat file;

    snprintf(handle, sizeof(handle), "%02x/%s", gfid[1], uuid_utoa(gfid));
    /* To open a device would have effects. */
    if (!gf_uuid_compare(gfid, job->target_gfid) ||
        sys_fstatat(priv->arrdfd[*gfid], handle, &file, AT_SYMLINK_NOFOLLOW) ||
        !S_ISREG(file.st_mode))
        return -1;
    return sys_openat(priv->arrdfd[*gfid], handle, O_RDONLY | O_NOATIME, 0);
}

static int
posix_ranges_copy_checked(posix_ranges_t *job, off_t start, off_t end,
                          uint64_t *digest)
{
    gf_boolean_t was_marked = posix_ranges_is_marked(job);
    uint64_t copied = 0;

    if (!posix_ranges_has_contents(job->source, end) ||
        !posix_ranges_has_contents(job->target, end) ||
        posix_ranges_copy(job, start, end) ||
        !posix_ranges_has_contents(job->source, end) ||
        !posix_ranges_has_contents(job->target, end))
        return -1;
    copied = job->bytes_read;
    if ((was_marked || posix_ranges_is_marked(job)) &&
        posix_ranges_digest(job, job->target, start, end, digest))
        return -1;
    job->bytes_read = copied;
    return 0;
}

/* -- requests */

/* Returns NULL unless the request has a good range under that key. */
static gf_bulk_range_t *
posix_ranges_asked(call_frame_t *frame, dict_t *xdata, char *key, off_t start,
                   off_t *end)
{
    data_t *value = xdata && !frame->root->uid ? dict_get(xdata, key) : NULL;
    gf_bulk_range_t *range = value && value->len == sizeof(*range)
                                 ? (gf_bulk_range_t *)value->data
                                 : NULL;

    if (!range || start < 0 || start > INT64_MAX - 2 * GF_BULK_MOST_RANGE ||
        be64toh(range->length) > GF_BULK_MOST_RANGE)
        return NULL;
    *end = start + be64toh(range->length);
    return range;
}

static void
posix_ranges_reply(posix_ranges_t *job, uint64_t digest, dict_t **reply)
{
    gf_bulk_outcome_t outcome = {htobe64(digest), htobe64(job->bytes_read)};
    void *value = gf_memdup(&outcome, sizeof(outcome));

    if (value &&
        (!(*reply || (*reply = dict_new())) ||
         dict_set_bin(*reply, GF_BULK_OUTCOME, value, sizeof(outcome))))
        GF_FREE(value);
}

/* For a read. Returns 0 or an errno. */
int
posix_bulk_digest(call_frame_t *frame, xlator_t *this, int fd, off_t start,
                  dict_t *xdata, dict_t **reply)
{
    posix_ranges_t job = {.this = this};
    uint64_t digest = 0;
    off_t end = 0;
    int error = 0;

    if (!posix_ranges_asked(frame, xdata, GF_BULK_DIGEST, start, &end) ||
        !posix_ranges_has_contents(fd, end))
        return 0;
    if (!(job.buffer = malloc(PIECE)) ||
        posix_ranges_digest(&job, fd, start, end, &digest))
        error = errno;
    else if (posix_ranges_has_contents(fd, end))
        posix_ranges_reply(&job, digest, reply);
    free(job.buffer);
    return error;
}

/* For a write. It has no error, because AFR would blame this copy, and might
 * then heal it from one that has copied stale bytes. */
void
posix_bulk_copy(call_frame_t *frame, xlator_t *this, inode_t *inode, int fd,
                off_t start, dict_t *xdata, dict_t **reply)
{
    posix_ranges_t job = {frame, this, .target_gfid = inode->gfid,
                          .target = fd};
    off_t end = 0;
    gf_bulk_range_t *range = posix_ranges_asked(frame, xdata, GF_BULK_COPY,
                                                start, &end);
    uint64_t digest = 0;

    if (!range)
        return;
    job.source_gfid = range->source;
    if ((job.source = posix_ranges_open_source(&job)) < 0)
        return;
    if ((job.buffer = malloc(PIECE)) &&
        !posix_ranges_copy_checked(&job, start, end, &digest))
        posix_ranges_reply(&job, digest, reply);
    /* The caller's own caches have not seen these bytes. */
    posix_contents_changed(NULL, this, inode);
    free(job.buffer);
    sys_close(job.source);
}
