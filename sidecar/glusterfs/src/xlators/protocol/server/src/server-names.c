/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The part of the news that is about names: which ones were removed or renamed
 * lately. fuse-names.c has the other side. */

#include <glusterfs/sharing.h>

#include "server.h"
#include "server-helpers.h"

#define RING 8192
#define PLACES 4096

typedef struct {
    uint64_t client;
    uint64_t time; /* in milliseconds */
} stamp_t;

typedef struct {
    uuid_t gfid;
    uint32_t name;
    stamp_t by;
} loss_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static loss_t ring[RING];
static uint64_t next;
static uint64_t overwritten; /* the time of the last loss to leave the ring */
/* By folder: its latest loss, and the latest by another client than that. */
static stamp_t folders[PLACES][2];
static dict_t *only_contended; /* for replies without xdata */

static stamp_t *
server_losses_in(inode_t *folder)
{
    return folders[gf_entry_hash(folder->gfid, "") % PLACES];
}

/* Call it after an unlink, rmdir or rename, before the reply. */
void
server_names_note(call_frame_t *frame, loc_t *loc)
{
    uint64_t client = server_client_of(frame);
    stamp_t *latest = NULL;
    loss_t *loss = NULL;
    uint64_t position = 0;

    /* A heal or a rebalance takes no name away that the volume shows. */
    if (client == SERVER_NOBODY || !loc->inode || !loc->parent || !loc->name)
        return;

    pthread_mutex_lock(&mutex);
    loss = &ring[next++ % RING];
    overwritten = loss->by.time;
    gf_uuid_copy(loss->gfid, loc->inode->gfid);
    loss->name = gf_entry_hash(loc->parent->gfid, loc->name);
    loss->by = (stamp_t){client, server_now_ms()};
    latest = server_losses_in(loc->parent);
    if (latest[0].client != loss->by.client)
        latest[1] = latest[0];
    latest[0] = loss->by;
    position = next;
    pthread_mutex_unlock(&mutex);

    if (frame->root->op == GF_FOP_RENAME && IA_ISDIR(loc->inode->ia_type))
        server_folder_renamed(position);
}

static gf_boolean_t
__server_is_contended(inode_t *folder, stamp_t asker)
{
    stamp_t *latest = folder ? server_losses_in(folder) : NULL;

    return latest && asker.time < latest[latest->client == asker.client].time +
                                      GF_NAMES_MOST_MS;
}

/* Returns the xdata for the reply to a request that makes a name, with
 * GF_CONTENDED if that applies. The caller gets no reference. */
dict_t *
server_names_hint(call_frame_t *frame, dict_t *xdata)
{
    server_state_t *state = CALL_STATE(frame);
    stamp_t asker = {server_client_of(frame), server_now_ms()};

    pthread_mutex_lock(&mutex);
    if (__server_is_contended(state->loc.parent, asker) ||
        __server_is_contended(state->loc2.parent, asker)) {
        if (!xdata)
            xdata = only_contended = only_contended ?: dict_new();
        if (!xdata || (!dict_get_sizen(xdata, GF_CONTENDED) &&
                       dict_set_int8(xdata, GF_CONTENDED, 1)))
            gf_log(frame->this->name, GF_LOG_WARNING,
                   "no memory to tell a client that its names may be stale");
    }
    pthread_mutex_unlock(&mutex);
    return xdata;
}

/* Adds the losses from `position` on. Returns 0, or not 0 without memory. */
static int
__server_list_losses(stamp_t asker, uint64_t position, dict_t *reply)
{
    uint64_t oldest = next - min(next, RING);
    uint64_t from = next;
    gf_lost_name_t *names = NULL;
    loss_t *loss = NULL;
    int count = 0;

    if (position < oldest && asker.time < overwritten + GF_NAMES_MOST_MS &&
        dict_set_uint32(reply, GF_NAMES_GAP, asker.time - overwritten))
        return -1;

    while (from > max(position, oldest) &&
           asker.time < ring[(from - 1) % RING].by.time + GF_NAMES_MOST_MS)
        from--;
    if (from == next)
        return 0;
    if (!(names = GF_MALLOC((next - from) * sizeof(*names), gf_common_mt_char)))
        return -1;

    for (; from < next; from++) {
        loss = &ring[from % RING];
        if (loss->by.client == asker.client)
            continue;
        gf_uuid_copy(names[count].gfid, loss->gfid);
        names[count].name = htobe32(loss->name);
        names[count++].age = htobe32(asker.time - loss->by.time);
    }
    if (count && !dict_set_bin(reply, GF_NAMES, names, count * sizeof(*names)))
        return 0;
    GF_FREE(names);
    return count;
}

/* Completes the reply to GF_IPC_NEWS. Positions count from `origin`, which
 * differs for each run of the brick. Returns 0, or not 0 without memory. */
int
server_names_reply(call_frame_t *frame, uint64_t origin, dict_t *reply)
{
    dict_t *request = CALL_STATE(frame)->xdata;
    stamp_t asker = {server_client_of(frame)};
    uint64_t position = 0;
    int ret = 0;

    if (!request || dict_get_uint64(request, GF_NAMES_POSITION, &position))
        return 0;
    pthread_mutex_lock(&mutex);
    position = position - origin <= next ? position - origin : 0;
    pthread_mutex_unlock(&mutex);

    /* First, so that each rename is either listed or recalled. */
    if (server_watch(frame, position))
        return -1;

    pthread_mutex_lock(&mutex);
    asker.time = server_now_ms();
    ret = __server_list_losses(asker, position, reply) ||
          dict_set_uint64(reply, GF_NAMES_POSITION, origin + next);
    pthread_mutex_unlock(&mutex);
    return ret;
}
