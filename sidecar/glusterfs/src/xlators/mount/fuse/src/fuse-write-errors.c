/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Reports a lost write as Linux does with its errseq_t: to the next fsync of
 * each descriptor of the file, and of each new one until an fsync has seen it.
 * PostgreSQL's checkpointer syncs what other processes have written.
 *
 * The counts are in the session, so they outlive a client. */

#include "fuse-handles.h"

/* The kernel forgets a closed file when its lookup fails, which is likely in
 * the same outage. So the files of the latest errors keep their node IDs. */
#define MOST_PINS 4096

/* Guards the fields about errors in all records. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static uint64_t pins[MOST_PINS];
static size_t pin_count;

static void
fuse_add_pin(uint64_t nodeid)
{
    uint64_t oldest = 0;

    pthread_mutex_lock(&mutex);
    if ((oldest = pins[pin_count % MOST_PINS]))
        fuse_session->nodes[oldest].is_pinned = 0;
    pins[pin_count++ % MOST_PINS] = nodeid;
    pthread_mutex_unlock(&mutex);
    if (oldest)
        fuse_node_forgotten(oldest, 1);
}

/* A write to that file was acknowledged, and may never reach the bricks. */
void
fuse_write_lost(xlator_t *this, inode_t *inode, int error)
{
    uint64_t nodeid = fuse_node_hold(inode->gfid);
    fuse_node_record_t *record = &fuse_session->nodes[nodeid];
    gf_boolean_t was_pinned = _gf_false;

    if (!nodeid)
        return;
    pthread_mutex_lock(&mutex);
    record->write_errno = error;
    record->is_error_unseen = 1;
    record->write_errors++;
    was_pinned = record->is_pinned;
    record->is_pinned = 1;
    pthread_mutex_unlock(&mutex);

    /* They show what was never stored. */
    fuse_drop_pages_later(this, nodeid);
    if (was_pinned)
        fuse_node_forgotten(nodeid, 1);
    else
        fuse_add_pin(nodeid);
}

uint16_t
fuse_errors_count(uint64_t nodeid)
{
    return __atomic_load_n(&fuse_session->nodes[nodeid].write_errors,
                           __ATOMIC_RELAXED);
}

/* Returns how many errors a new handle need not report. */
uint16_t
fuse_errors_sample(uint64_t nodeid)
{
    fuse_node_record_t *record = &fuse_session->nodes[nodeid];
    uint16_t seen = 0;

    pthread_mutex_lock(&mutex);
    seen = record->write_errors - record->is_error_unseen;
    pthread_mutex_unlock(&mutex);
    return seen;
}

static int
__fuse_error_since(fuse_node_record_t *record, uint16_t *count)
{
    if (*count == record->write_errors)
        return 0;
    *count = record->write_errors;
    return record->write_errno ?: EIO;
}

/* Returns the latest error if the file has had one since that count, which it
 * updates. The error stays unseen: a process that exits ignores its close. */
int
fuse_error_since(uint64_t nodeid, uint16_t *count)
{
    int error = 0;

    pthread_mutex_lock(&mutex);
    error = __fuse_error_since(&fuse_session->nodes[nodeid], count);
    pthread_mutex_unlock(&mutex);
    return error;
}

/* For an fsync. Returns the error that this handle has yet to report, or 0. */
int
fuse_errors_check_and_advance(fuse_handle_record_t *handle)
{
    fuse_node_record_t *record = &fuse_session->nodes[handle->node];
    int error = 0;

    pthread_mutex_lock(&mutex);
    if ((error = __fuse_error_since(record, &handle->seen_errors)))
        record->is_error_unseen = 0;
    pthread_mutex_unlock(&mutex);
    return error;
}

/* For a successor that serves. */
void
fuse_errors_inherit(void)
{
    for (uint64_t id = FUSE_FIRST_RECORD; id < fuse_session->node_end; id++) {
        if (fuse_session->nodes[id].lookups &&
            fuse_session->nodes[id].is_pinned)
            fuse_add_pin(id);
    }
}
