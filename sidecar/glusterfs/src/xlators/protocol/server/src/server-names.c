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

/* Call it after an unlink, rmdir or rename, before the reply. */
void
server_names_note(call_frame_t *frame, loc_t *loc)
{
    loss_t *loss = NULL;
    uint64_t position = 0;

    /* A heal or a rebalance takes no name away that the volume shows. */
    if (frame->root->pid < 0 || !loc->inode || !loc->parent || !loc->name)
        return;

    pthread_mutex_lock(&mutex);
    loss = &ring[next++ % RING];
    overwritten = loss->by.time;
    gf_uuid_copy(loss->gfid, loc->inode->gfid);
    loss->name = gf_entry_hash(loc->parent->gfid, loc->name);
    loss->by = (stamp_t){server_client_of(frame), server_now_ms()};
    position = next;
    pthread_mutex_unlock(&mutex);

    if (frame->root->op == GF_FOP_RENAME && IA_ISDIR(loc->inode->ia_type))
        server_folder_renamed(frame, position);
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
    if (server_watch(frame, position, reply))
        return -1;

    pthread_mutex_lock(&mutex);
    asker.time = server_now_ms();
    ret = __server_list_losses(asker, position, reply) ||
          dict_set_uint64(reply, GF_NAMES_POSITION, origin + next);
    pthread_mutex_unlock(&mutex);
    return ret;
}
