/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Read grants. Their holder opens a file without a request, so another client's
 * change waits until the holder has heard of it: see server-recalls.c. */

#include <glusterfs/sharing.h>

#include "server.h"
#include "server-helpers.h"

#define BUCKETS 65536
/* Beyond this number, opens get no grant. */
#define MOST_GRANTS 262144

typedef struct {
    struct list_head in_bucket;
    struct list_head by_age;
    uuid_t gfid;
    uint64_t client;
    uint64_t time; /* in milliseconds */
} grant_t;

typedef struct {
    struct list_head grants; /* NULL until its first use */
    int changes;             /* under way */
} bucket_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static bucket_t buckets[BUCKETS];
static struct list_head oldest = {&oldest, &oldest};
static int count;

static bucket_t *
__server_bucket_of(unsigned char *gfid)
{
    bucket_t *bucket = &buckets[(gfid[14] << 8 | gfid[15]) % BUCKETS];

    if (!bucket->grants.next)
        INIT_LIST_HEAD(&bucket->grants);
    return bucket;
}

/* Finds that client's grant, or else that of any other client. */
static grant_t *
__server_find_grant(unsigned char *gfid, uint64_t client, gf_boolean_t is_own)
{
    grant_t *grant = NULL;

    list_for_each_entry(grant, &__server_bucket_of(gfid)->grants, in_bucket)
    {
        if ((grant->client == client) == is_own &&
            !gf_uuid_compare(grant->gfid, gfid))
            return grant;
    }
    return NULL;
}

static void
__server_end_grant(grant_t *grant)
{
    list_del(&grant->in_bucket);
    list_del(&grant->by_age);
    GF_FREE(grant);
    count--;
}

static gf_boolean_t
__server_add_grant(unsigned char *gfid, uint64_t client)
{
    grant_t *grant = __server_find_grant(gfid, client, _gf_true);
    uint64_t now = server_now_ms();

    if (grant) {
        list_del(&grant->by_age);
    } else if (count < MOST_GRANTS &&
               (grant = GF_MALLOC(sizeof(*grant), gf_common_mt_char))) {
        gf_uuid_copy(grant->gfid, gfid);
        grant->client = client;
        list_add(&grant->in_bucket, &__server_bucket_of(gfid)->grants);
        count++;
    } else {
        return _gf_false;
    }
    grant->time = now;
    list_add_tail(&grant->by_age, &oldest);
    return _gf_true;
}

static void
__server_expire_grants(void)
{
    uint64_t now = server_now_ms();
    grant_t *grant = NULL;
    grant_t *next = NULL;

    list_for_each_entry_safe(grant, next, &oldest, by_age)
    {
        if (now <= grant->time + GF_GRANT_MS)
            break;
        __server_end_grant(grant);
    }
}

/* Whether the reply to this open or lookup may have GF_UNCHANGED. */
gf_boolean_t
server_grant_read(call_frame_t *frame)
{
    server_state_t *state = CALL_STATE(frame);
    uint64_t client = server_client_of(frame);
    gf_boolean_t is_added = _gf_false;

    if (!state->xdata || !dict_get_sizen(state->xdata, GF_UNCHANGED) ||
        client == SERVER_NOBODY)
        return _gf_false;

    pthread_mutex_lock(&mutex);
    __server_expire_grants();
    is_added = !__server_bucket_of(state->loc.inode->gfid)->changes &&
               __server_add_grant(state->loc.inode->gfid, client);
    pthread_mutex_unlock(&mutex);
    /* Last, because a change is in the news before it ends. */
    return is_added && server_news_has_none(frame);
}

static gf_boolean_t
server_holds_grant(call_frame_t *frame, uint64_t client)
{
    server_state_t *state = CALL_STATE(frame);
    gf_boolean_t holds = _gf_false;

    pthread_mutex_lock(&mutex);
    for (int i = 0; i < state->changed.count; i++)
        holds |= !!__server_find_grant(state->changed.gfids[i], client,
                                       _gf_true);
    pthread_mutex_unlock(&mutex);
    return holds;
}

static int
server_grants_recalled(call_frame_t *frame, void *cookie, xlator_t *this,
                       int32_t op_ret, int32_t op_errno, dict_t *reply)
{
    server_state_t *state = CALL_STATE(frame);
    uint64_t client = server_client_of(frame);
    grant_t *grant = NULL;

    pthread_mutex_lock(&mutex);
    for (int i = 0; op_ret >= 0 && i < state->changed.count; i++) {
        while ((grant = __server_find_grant(state->changed.gfids[i], client,
                                            _gf_false)))
            __server_end_grant(grant);
    }
    pthread_mutex_unlock(&mutex);

    /* A client that has gone meanwhile has lost its locks. */
    if (op_ret < 0 || !GF_ATOMIC_GET(frame->root->client->bind)) {
        state->resolve.op_ret = -1;
        state->resolve.op_errno = op_errno ?: ENOTCONN;
    }
    server_resume(frame);
    return 0;
}

static gf_boolean_t
server_ends_grants(call_frame_t *frame)
{
    return server_is_change(frame) ||
           (frame->root->op == GF_FOP_OPEN &&
            (CALL_STATE(frame)->flags & O_ACCMODE) != O_RDONLY);
}

/* Resumes a request that is resolved, as soon as no grant is in its way. */
void
server_recall_grants(call_frame_t *frame)
{
    server_state_t *state = CALL_STATE(frame);
    inode_t *files[2];
    int changed = server_ends_grants(frame) ? server_files_of(frame, files) : 0;
    uint64_t client = changed ? server_client_of(frame) : 0;
    gf_boolean_t is_granted = _gf_false;

    for (int i = 0; i < changed; i++) {
        gf_uuid_copy(state->changed.gfids[i], files[i]->gfid);
        pthread_mutex_lock(&mutex);
        __server_bucket_of(files[i]->gfid)->changes++;
        is_granted |= !!__server_find_grant(files[i]->gfid, client, _gf_false);
        pthread_mutex_unlock(&mutex);
    }
    state->changed.count = changed;

    if (is_granted)
        server_recall_files(frame, server_news_add(frame), server_holds_grant,
                            server_grants_recalled);
    else
        server_resume(frame);
}

/* The request has ended, so its files can get grants again. */
void
server_change_ended(server_state_t *state)
{
    for (int i = 0; i < state->changed.count; i++) {
        pthread_mutex_lock(&mutex);
        __server_bucket_of(state->changed.gfids[i])->changes--;
        pthread_mutex_unlock(&mutex);
    }
}
