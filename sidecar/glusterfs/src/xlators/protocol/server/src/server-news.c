/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The latest changes of files, for clients that cache names and attributes.
 *
 * A change is noted after it is made, and before it is answered. Clients ask
 * for these news. A recall notes the change beforehand, too. */

#include <glusterfs/sharing.h>
#include <glusterfs/turns.h>

#include "server.h"
#include "server-helpers.h"

#define RING 4096

typedef struct {
    uuid_t gfid;
    uint64_t client;
    uint64_t time; /* in milliseconds, never before that of an earlier change */
} change_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static change_t ring[RING];
static uint64_t origin;     /* the position at the start */
static uint64_t first;      /* the position of the oldest change in the ring */
static uint64_t next;       /* and that after the latest */
static uint64_t known_from; /* no change after this time is missing */
static uint64_t active_until[GF_SCOPES];

/* A position from another run of the brick must not pass for one of this. */
void
server_news_init(void)
{
    uuid_t random;

    gf_uuid_generate(random);
    pthread_mutex_lock(&mutex);
    if (!known_from) {
        memcpy(&next, random, sizeof(next));
        origin = first = next = next / 2 + 1;
        known_from = server_now_ms();
    }
    pthread_mutex_unlock(&mutex);
}

static gf_boolean_t
server_is_foreign(change_t *change, uint64_t client)
{
    return change->client != client || client == SERVER_NOBODY;
}

static void
__server_note(inode_t *inode, uint64_t client)
{
    change_t *change = &ring[next++ % RING];

    if (next - first > RING) {
        known_from = change->time;
        first++;
    }
    gf_uuid_copy(change->gfid, inode->gfid);
    change->client = client;
    change->time = server_now_ms();
}

/* Fills in the regular files that the request names, and counts them. */
int
server_files_of(call_frame_t *frame, inode_t *files[2])
{
    server_state_t *state = CALL_STATE(frame);
    inode_t *one = state->fd ? state->fd->inode : state->loc.inode;
    inode_t *other = state->fd_out ? state->fd_out->inode : state->loc2.inode;
    int count = 0;

    if (one && IA_ISREG(one->ia_type))
        files[count++] = one;
    if (other && other != one && IA_ISREG(other->ia_type))
        files[count++] = other;
    return count;
}

gf_boolean_t
server_is_change(call_frame_t *frame)
{
    switch (frame->root->op) {
        case GF_FOP_OPEN:
            return (CALL_STATE(frame)->flags & O_TRUNC) != 0;
        case GF_FOP_INODELK: /* a batch moves files by other requests */
            return frame->root->pid == GF_CLIENT_PID_DEFRAG;
        case GF_FOP_ACCESS:
        case GF_FOP_ENTRYLK:
        case GF_FOP_FENTRYLK:
        case GF_FOP_FGETXATTR:
        case GF_FOP_FINODELK:
        case GF_FOP_FLUSH:
        case GF_FOP_FSTAT:
        case GF_FOP_FSYNC:
        case GF_FOP_GETXATTR:
        case GF_FOP_IPC:
        case GF_FOP_LK:
        case GF_FOP_LOOKUP:
        case GF_FOP_RCHECKSUM:
        case GF_FOP_READ:
        case GF_FOP_SEEK:
        case GF_FOP_STAT:
        case GF_FOP_STATFS:
            return _gf_false;
        default:
            return _gf_true;
    }
}

/* Lists the request's files as changed. Returns the position after them. */
uint64_t
server_news_add(call_frame_t *frame)
{
    uint64_t client = server_client_of(frame);
    inode_t *files[2];
    int count = server_files_of(frame, files);
    uint64_t position = 0;

    pthread_mutex_lock(&mutex);
    for (int i = 0; i < count; i++)
        __server_note(files[i], client);
    position = next;
    pthread_mutex_unlock(&mutex);
    return position;
}

/* Call it before each reply. A request that failed may have changed a part. */
void
server_news_note(call_frame_t *frame)
{
    if (server_is_change(frame))
        server_news_add(frame);
}

/* Notes the scopes that a client names, and counts all. See GF_ACTIVE. */
static uint32_t
server_active_scopes(dict_t *request)
{
    data_t *named = request ? dict_get_sizen(request, GF_ACTIVE) : NULL;
    uint64_t now = server_now_ms();
    uint32_t count = 0;

    if (named && named->len != sizeof(gf_scopes_t))
        named = NULL;
    pthread_mutex_lock(&mutex);
    for (int scope = 0; scope < GF_SCOPES; scope++) {
        if (named && gf_scopes_have((gf_scopes_t *)named->data, scope))
            active_until[scope] = now + GF_ACTIVE_MS;
        count += now < active_until[scope];
    }
    pthread_mutex_unlock(&mutex);
    return count;
}

/* Returns the reply to GF_IPC_NEWS, or NULL without memory. */
dict_t *
server_news_reply(call_frame_t *frame)
{
    server_state_t *state = CALL_STATE(frame);
    uint64_t client = server_client_of(frame);
    gf_news_t *news = GF_MALLOC(RING * sizeof(*news), gf_common_mt_char);
    dict_t *reply = dict_new();
    change_t *change = NULL;
    uint64_t position = 0;
    uint64_t now = 0;
    int64_t gap = -1;
    int count = 0;

    if (!news || !reply || server_names_reply(frame, origin, reply) ||
        dict_set_uint64(reply, GF_GRANTEE, client) ||
        dict_set_uint32(reply, GF_ACTIVE, server_active_scopes(state->xdata)))
        goto failed;
    if (!state->xdata ||
        dict_get_uint64(state->xdata, GF_NEWS_POSITION, &position))
        position = 0;

    pthread_mutex_lock(&mutex);
    now = server_now_ms();
    if (position < first || position > next) {
        position = first;
        gap = min(now - known_from, GF_NEWS_MOST_MS);
    }
    for (; position < next; position++) {
        change = &ring[position % RING];
        if (!server_is_foreign(change, client))
            continue;
        if (now - change->time > GF_NEWS_MOST_MS) {
            gap = GF_NEWS_MOST_MS;
        } else if (count &&
                   !gf_uuid_compare(news[count - 1].gfid, change->gfid)) {
            news[count - 1].age = htobe32(now - change->time);
        } else {
            gf_uuid_copy(news[count].gfid, change->gfid);
            news[count++].age = htobe32(now - change->time);
        }
    }
    pthread_mutex_unlock(&mutex);

    if (dict_set_uint64(reply, GF_NEWS_POSITION, position) ||
        (gap >= 0 && dict_set_uint32(reply, GF_NEWS_GAP, gap)) ||
        (count && dict_set_bin(reply, GF_NEWS, news, count * sizeof(*news))))
        goto failed;
    if (!count)
        GF_FREE(news);
    return reply;

failed:
    GF_FREE(news);
    if (reply)
        dict_unref(reply);
    return NULL;
}

/* Whether no other client has changed the file in this open's GF_UNCHANGED. */
gf_boolean_t
server_news_has_none(call_frame_t *frame)
{
    server_state_t *state = CALL_STATE(frame);
    gf_boolean_t none = _gf_false;
    change_t *change = NULL;
    uint64_t position = 0;
    uint64_t client = 0;
    uint64_t now = 0;
    uint32_t age = 0;

    if (!state->xdata || dict_get_uint32(state->xdata, GF_UNCHANGED, &age))
        return _gf_false;

    client = server_client_of(frame);
    pthread_mutex_lock(&mutex);
    now = server_now_ms();
    none = now - known_from > age;
    for (position = next; none && position > first; position--) {
        change = &ring[(position - 1) % RING];
        if (now - change->time > age)
            break;
        none = !server_is_foreign(change, client) ||
               memcmp(change->gfid, state->loc.inode->gfid, sizeof(uuid_t));
    }
    pthread_mutex_unlock(&mutex);
    return none;
}
