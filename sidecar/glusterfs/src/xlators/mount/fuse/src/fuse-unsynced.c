/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Makes an fsync fail if a power cut may have undone what it is to sync.
 *
 * On a local disk the writer would not outlive that cut. Here it can, if all
 * full copies of a replica set restart before they have synced by themselves.
 * So an fsync tells AFR when the first change came that it is to sync.
 *
 * The changes are kept by GFID, because the kernel forgets closed files in such
 * an outage. A full table forgets the oldest, which the disks have by then. */

#include "fuse-handles.h"

#define PLACES 65536
#define PROBES 8

typedef struct {
    uuid_t gfid;
    uint64_t first; /* the times of its unsynced changes, or 0 */
    uint64_t last;
} fuse_change_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static fuse_change_t changes[PLACES + PROBES];

/* Returns the file's entry, or else the oldest that it may take. */
static fuse_change_t *
__fuse_find_change(unsigned char *gfid)
{
    fuse_change_t *first = &changes[(gfid[14] << 8 | gfid[15]) % PLACES];
    fuse_change_t *oldest = first;

    for (fuse_change_t *each = first; each < first + PROBES; each++) {
        if (!gf_uuid_compare(each->gfid, gfid))
            return each;
        if (each->last < oldest->last)
            oldest = each;
    }
    return oldest;
}

void
fuse_note_unsynced(unsigned char *gfid)
{
    fuse_change_t *change = NULL;

    pthread_mutex_lock(&mutex);
    change = __fuse_find_change(gfid);
    change->last = gf_now_ns();
    if (!change->first || gf_uuid_compare(change->gfid, gfid))
        change->first = change->last;
    gf_uuid_copy(change->gfid, gfid);
    pthread_mutex_unlock(&mutex);
}

/* Before the kernel learns that the request has succeeded. */
void
fuse_note_success(fuse_in_header_t *finh)
{
    static uuid_t root = {[15] = 1};

    switch (finh->opcode) {
        case FUSE_CREATE:
        case FUSE_FALLOCATE:
        case FUSE_LINK:
        case FUSE_MKDIR:
        case FUSE_MKNOD:
        case FUSE_REMOVEXATTR:
        case FUSE_RENAME:
        case FUSE_RENAME2:
        case FUSE_RMDIR:
        case FUSE_SETATTR:
        case FUSE_SETXATTR:
        case FUSE_SYMLINK:
        case FUSE_UNLINK:
        case FUSE_WRITE:
            fuse_note_unsynced(
                finh->nodeid == FUSE_ROOT_ID
                    ? root
                    : fuse_session->nodes[finh->nodeid % FUSE_MOST_NODES].gfid);
    }
}

/* Before an fsync goes to the bricks. Returns false without memory. */
gf_boolean_t
fuse_begin_sync(fuse_state_t *state)
{
    unsigned char *gfid = state->fd->inode->gfid;
    fuse_change_t *change = NULL;
    uint64_t first = 0;

    pthread_mutex_lock(&mutex);
    change = __fuse_find_change(gfid);
    if (!gf_uuid_compare(change->gfid, gfid))
        first = change->first;
    pthread_mutex_unlock(&mutex);
    return !first || ((state->xdata || (state->xdata = dict_new())) &&
                      !dict_set_uint64(state->xdata, GF_UNSYNCED_SINCE, first));
}

/* For the answer to that fsync, with its error or 0. Returns the one to show.
 */
int
fuse_end_sync(fuse_state_t *state, int error)
{
    inode_t *inode = state->fd->inode;
    fuse_change_t *change = NULL;

    if (error && error != GF_EUNDONE)
        return error;
    pthread_mutex_lock(&mutex);
    change = __fuse_find_change(inode->gfid);
    if (!gf_uuid_compare(change->gfid, inode->gfid) && change->first) {
        if (error)
            change->first = gf_now_ns();
        else if (change->last < state->began)
            change->first = change->last = 0;
        else
            change->first = max(change->first, state->began);
    }
    pthread_mutex_unlock(&mutex);
    if (error && IA_ISREG(inode->ia_type))
        fuse_write_lost(state->this, inode, EIO);
    return error ? EIO : 0;
}
