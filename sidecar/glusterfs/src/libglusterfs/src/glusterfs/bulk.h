/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _BULK_H
#define _BULK_H

/* What the copier of claims needs: a journal of changes, many small files in
 * one request, and contents that stay on the bricks. Numbers are big-endian.
 * gluster_sidecar/claims/copies/engine has the other side. */

#include <endian.h>
#include <limits.h>
#include <stdint.h>
#include <string.h>

#define GF_BULK_BYTES 65536 /* the limit of an extended attribute */

/* -- the journal */

/* The operation of an ipc. Under GF_JOURNAL, the request has a position, and
 * the reply a gf_journal_t and the bytes from there on. The last record may be
 * cut. Any position but 0 makes the brick keep a journal for a while. */
#define GF_IPC_JOURNAL 0x6a726e6c
#define GF_JOURNAL "journal"

typedef struct {
    uint64_t run;      /* differs after a restart of the brick */
    uint64_t position; /* the end, if the brick lacks the one that was asked */
    uint64_t end;
} gf_journal_t;

typedef enum {
    GF_JOURNAL_ATTRIBUTES,
    GF_JOURNAL_WRITTEN,
    GF_JOURNAL_ERASED,
    GF_JOURNAL_NAME,   /* in that folder */
    GF_JOURNAL_MISSED, /* the brick of that name has missed a change */
} gf_journal_kind_t;

/* Followed by the name. */
typedef struct __attribute__((packed)) {
    uint64_t inode;
    uint64_t offset;
    uint64_t length;
    uint8_t kind;
    uint8_t name_length;
} gf_journal_record_t;

/* -- contents */

/* With a gf_bulk_range_t, in the xdata of a write without bytes: copy that many
 * from the source, at the write's offset in both files. Without an outcome in
 * the reply, the range is undefined on each copy until it is written again. */
#define GF_BULK_COPY "glusterfs.bulk-copy"
/* The same in a read: tell the digest of that many bytes. */
#define GF_BULK_DIGEST "glusterfs.bulk-digest"
#define GF_BULK_OUTCOME "glusterfs.bulk-outcome"
#define GF_BULK_MOST_RANGE (1LL << 30)

typedef struct __attribute__((packed)) {
    unsigned char source[16];
    uint64_t length;
} gf_bulk_range_t;

typedef struct __attribute__((packed)) {
    uint64_t digest; /* after a copy, 0 unless the source has a mark of AFR */
    uint64_t bytes_read;
} gf_bulk_outcome_t;

/* -- files */

/* An attribute of a file that several snapshots share: "NAMES GENERATION". It
 * has so many names in each of them, and the first had that generation. Its
 * times stay as they are, and ia_rdev has NAMES, which mounts show as its link
 * count. In a batch, a record that begins with it adds a name to that GFID.
 * A brick that knows all this has the key in its replies to GF_IPC_JOURNAL. */
#define GF_BULK_SHARED "trusted.glusterfs.shared"
#define GF_BULK_SHOWN_LINKS(attr) \
    (IA_ISREG((attr)->ia_type) ? (attr)->ia_rdev : 0)

/* In the xdata of a folder's setxattr, where no application can put it: create
 * the files in GF_BULK_CREATE, or without that key, sync the brick's disk. */
#define GF_BULK "glusterfs.bulk"
#define GF_BULK_CREATE "glusterfs.bulk-create"

/* Attributes of a folder, with GF_BULK in the xdata: count or remove what is in
 * its subfolders, for a moment. The value is "FILES IS_MARKED IS_CUT POSITION".
 * A count that is cut goes on with that GF_BULK_POSITION in the xdata. */
#define GF_BULK_COUNT "glusterfs.bulk-count"
#define GF_BULK_REMOVE "glusterfs.bulk-remove"
#define GF_BULK_POSITION "position"

typedef struct __attribute__((packed)) {
    uint64_t seconds;
    uint32_t nanoseconds;
} gf_bulk_time_t;

/* Followed by the name with its NUL, the extended attributes, and the contents.
 * Each attribute is a name with its NUL, a length of 32 bits, and the value. */
typedef struct __attribute__((packed)) {
    unsigned char gfid[16];
    uint32_t mode; /* 0 if the folder has no such name */
    uint32_t uid;
    uint32_t gid;
    uint64_t size;
    gf_bulk_time_t accessed;
    gf_bulk_time_t modified;
    gf_bulk_time_t changed;
    uint32_t name_length;
    uint32_t xattrs_length;
    uint32_t contents_length; /* the size, or 0 if they are left out */
} gf_bulk_file_t;

static inline size_t
gf_bulk_length(gf_bulk_file_t *file)
{
    return sizeof(*file) + be32toh(file->name_length) +
           be32toh(file->xattrs_length) + be32toh(file->contents_length);
}

/* Returns the record at *at and steps over it, or NULL if none is there. */
static inline gf_bulk_file_t *
gf_bulk_next(char **at, char *end)
{
    gf_bulk_file_t *file = (gf_bulk_file_t *)*at;
    char *name = (char *)(file + 1);

    if (name > end || gf_bulk_length(file) > (size_t)(end - *at) ||
        strnlen(name, end - name) + 1 != be32toh(file->name_length) ||
        strlen(name) > NAME_MAX || strchr(name, '/'))
        return NULL;
    *at += gf_bulk_length(file);
    return file;
}

static inline int
gf_bulk_keeps_xattr(const char *key)
{
    return !strncmp(key, "user.", 5) || !strcmp(key, "system.posix_acl_access");
}

#endif /* _BULK_H */
