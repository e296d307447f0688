/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The names and byte ranges that have changed, while somebody asks: see bulk.h.
 *
 * A change is noted before it is answered, and at each question while it runs.
 * So a file without a record between two questions was still all that time. */

#include <glusterfs/bulk.h>
#include <glusterfs/sharing.h>

#include "server.h"
#include "server-helpers.h"

#define RING (32 << 20)
#define KEEP_MS (15 * 60 * 1000)
#define MARK_PREFIX "trusted.afr."
#define EVERYTHING ((uint64_t)INT64_MAX)

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head running = {&running, &running};
static char *ring;
static uint64_t run;
static uint64_t first; /* the position at which the ring was made */
static uint64_t next;
static uint64_t asked_at;

static void
__server_append(const void *bytes, size_t length)
{
    for (size_t i = 0; i < length; i++)
        ring[next++ % RING] = ((const char *)bytes)[i];
}

static void
__server_record(gf_journal_kind_t kind, unsigned char *gfid, uint64_t offset,
                uint64_t length, const char *name)
{
    gf_journal_record_t record = {htobe64(gfid_to_ino(gfid)), htobe64(offset),
                                  htobe64(length), kind,
                                  strnlen(name, NAME_MAX)};

    __server_append(&record, sizeof(record));
    __server_append(name, record.name_length);
}

static void
__server_record_request(server_state_t *state)
{
    server_resolve_t *resolves[] = {&state->resolve, &state->resolve2};

    for (int i = 0; i < 2; i++) {
        if (resolves[i]->bname)
            __server_record(GF_JOURNAL_NAME, resolves[i]->pargfid, 0, 0,
                            resolves[i]->bname);
    }
    if (state->change.kind != GF_JOURNAL_NAME)
        __server_record(state->change.kind, state->change.gfid,
                        state->change.offset, state->change.length,
                        state->change.blamed ?: "");
}

/* If several bricks are blamed, the name is empty. */
static int
server_find_blame(dict_t *marks, char *key, data_t *value, void *data)
{
    server_state_t *state = data;
    gf_boolean_t is_raised = _gf_false;
    uint32_t count = 0;

    if (strncmp(key, MARK_PREFIX, SLEN(MARK_PREFIX)) ||
        !strcmp(key, GF_AFR_DIRTY))
        return 0;
    for (size_t at = 0; at + sizeof(count) <= value->len; at += sizeof(count)) {
        memcpy(&count, value->data + at, sizeof(count));
        is_raised |= (int32_t)be32toh(count) > 0;
    }
    if (is_raised && state->change.blamed)
        state->change.blamed[0] = '\0';
    else if (is_raised)
        state->change.blamed = gf_strdup(key + SLEN(MARK_PREFIX));
    return 0;
}

static gf_boolean_t
server_changes(server_state_t *state, gf_journal_kind_t kind, uint64_t offset,
               uint64_t length)
{
    fd_t *fd = state->fd_out ?: state->fd;
    inode_t *inode = fd ? fd->inode : state->loc.inode;

    if (inode)
        gf_uuid_copy(state->change.gfid, inode->gfid);
    state->change.kind = kind;
    state->change.offset = offset;
    state->change.length = length;
    return _gf_true;
}

/* Returns false if the request changes nothing. */
static gf_boolean_t
server_describe_change(server_state_t *state, glusterfs_fop_t op)
{
    switch (op) {
        case GF_FOP_WRITE:
            return server_changes(
                state, GF_JOURNAL_WRITTEN, state->offset,
                iov_length(state->payload_vector, state->payload_count));
        case GF_FOP_COPY_FILE_RANGE:
            return server_changes(state, GF_JOURNAL_WRITTEN, state->off_out,
                                  state->size);
        case GF_FOP_DISCARD:
        case GF_FOP_ZEROFILL:
            return server_changes(state, GF_JOURNAL_ERASED, state->offset,
                                  state->size);
        case GF_FOP_OPEN:
            return (state->flags & O_TRUNC) &&
                   server_changes(state, GF_JOURNAL_ERASED, 0, EVERYTHING);
        case GF_FOP_FTRUNCATE:
        case GF_FOP_TRUNCATE:
            return server_changes(state, GF_JOURNAL_ERASED, state->offset,
                                  EVERYTHING);
        case GF_FOP_FALLOCATE:
        case GF_FOP_FREMOVEXATTR:
        case GF_FOP_FSETATTR:
        case GF_FOP_FSETXATTR:
        case GF_FOP_REMOVEXATTR:
        case GF_FOP_SETATTR:
        case GF_FOP_SETXATTR:
            return server_changes(state, GF_JOURNAL_ATTRIBUTES, 0, 0);
        case GF_FOP_CREATE:
        case GF_FOP_LINK:
        case GF_FOP_MKDIR:
        case GF_FOP_MKNOD:
        case GF_FOP_PUT:
        case GF_FOP_RENAME:
        case GF_FOP_RMDIR:
        case GF_FOP_SYMLINK:
        case GF_FOP_UNLINK:
            return server_changes(state, GF_JOURNAL_NAME, 0, 0);
        case GF_FOP_FXATTROP:
        case GF_FOP_XATTROP:
            return state->dict &&
                   dict_foreach(state->dict, server_find_blame, state) >= 0 &&
                   state->change.blamed &&
                   server_changes(state, GF_JOURNAL_MISSED, 0, 0);
        default:
            return _gf_false;
    }
}

/* A heal or a move changes nothing that a client reads. */
void
server_journal_begin(call_frame_t *frame)
{
    server_state_t *state = CALL_STATE(frame);

    if (frame->root->pid == GF_CLIENT_PID_SELF_HEALD ||
        frame->root->pid == GF_CLIENT_PID_DEFRAG || state->change.list.next ||
        !server_describe_change(state, frame->root->op))
        return;
    pthread_mutex_lock(&mutex);
    list_add(&state->change.list, &running);
    pthread_mutex_unlock(&mutex);
}

/* An append lands at the end, whatever its offset. */
void
server_journal_written(call_frame_t *frame, struct iatt *before,
                       struct iatt *after)
{
    server_state_t *state = CALL_STATE(frame);
    gf_boolean_t appends = ((state->fd->flags | state->flags) & O_APPEND) ||
                           (state->xdata &&
                            dict_get_sizen(state->xdata, GF_APPEND));

    if (!state->change.list.next || !appends ||
        after->ia_size <= before->ia_size)
        return;
    pthread_mutex_lock(&mutex);
    if (ring)
        __server_record(GF_JOURNAL_WRITTEN, state->change.gfid, before->ia_size,
                        after->ia_size - before->ia_size, "");
    pthread_mutex_unlock(&mutex);
}

/* A request that failed may have changed a part. */
void
server_journal_end(server_state_t *state)
{
    if (!state->change.list.next)
        return;
    pthread_mutex_lock(&mutex);
    list_del(&state->change.list);
    state->change.list.next = NULL;
    if (ring && server_now_ms() > asked_at + KEEP_MS) {
        free(ring);
        ring = NULL;
    }
    if (ring)
        __server_record_request(state);
    pthread_mutex_unlock(&mutex);
    GF_FREE(state->change.blamed);
}

/* Returns the length of the reply, or 0 without memory. */
static size_t
__server_journal_read(uint64_t position, gf_journal_t *reply)
{
    server_state_t *state = NULL;
    size_t length = sizeof(*reply);
    uuid_t random;

    if (!run) {
        gf_uuid_generate(random);
        run = first = next = gfid_to_ino(random) / 4;
    }
    if (position) {
        if (!ring)
            first = ++next;
        if (!ring && !(ring = malloc(RING)))
            return 0;
        asked_at = server_now_ms();
        list_for_each_entry(state, &running, change.list)
            __server_record_request(state);
    }
    if (position < first || position > next || next - position > RING)
        position = next;
    *reply = (gf_journal_t){htobe64(run), htobe64(position), htobe64(next)};
    while (position < next && length < GF_BULK_BYTES)
        ((char *)reply)[length++] = ring[position++ % RING];
    return length;
}

/* Returns the reply to GF_IPC_JOURNAL, or NULL without memory. */
dict_t *
server_journal_reply(call_frame_t *frame)
{
    server_state_t *state = CALL_STATE(frame);
    gf_journal_t *bytes = GF_MALLOC(GF_BULK_BYTES, gf_common_mt_char);
    dict_t *reply = dict_new();
    uint64_t position = 0;
    size_t length = 0;

    if (bytes && reply && state->xdata &&
        !dict_get_uint64(state->xdata, GF_JOURNAL, &position)) {
        pthread_mutex_lock(&mutex);
        length = __server_journal_read(position, bytes);
        pthread_mutex_unlock(&mutex);
    }
    if (length && !dict_set_int8(reply, GF_BULK_SHARED, 1) &&
        !dict_set_bin(reply, GF_JOURNAL, bytes, length))
        return reply;
    GF_FREE(bytes);
    if (reply)
        dict_unref(reply);
    return NULL;
}
