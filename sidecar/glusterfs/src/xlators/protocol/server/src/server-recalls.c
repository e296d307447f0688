/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Recalls the old name of a renamed folder from the clients that watch its
 * scope, and read grants from their holders. fuse-recalls.c and
 * fuse-lazy-opens.c have the other side.
 *
 * The brick prompts them to ask for news. Their next question acknowledges all
 * before its positions. A watch outlasts its connection, because the
 * kernel's cache outlasts a client. */

#include <glusterfs/sharing.h>
#include <glusterfs/timer.h>

#include "server.h"
#include "server-helpers.h"

/* For watches that end without an acknowledgement. */
#define TICK_NS (20 * GF_MS_IN_NS)

/* Times are in milliseconds. */
typedef struct {
    struct list_head list;
    uint64_t client;
    void *connection;         /* only to compare: it may be gone */
    gf_boolean_t is_prompted; /* since its last question */
    uint64_t position;        /* in server-names.c */
    gf_scopes_t expiring;
    uint64_t news_position;
    gf_boolean_t is_opening;
    uint64_t question_time;
    uint64_t scope_times[GF_SCOPES]; /* of the last question for each */
} watcher_t;

typedef struct {
    struct list_head list;
    call_frame_t *frame;
    fop_ipc_cbk_t answer;
    uint64_t client;
    uint32_t scope;
    /* For grants, in place of a scope. */
    gf_boolean_t (*holds)(call_frame_t *frame, uint64_t client);
    uint64_t position; /* that the watchers must reach */
    uint64_t start;
    gf_boolean_t is_watched;
} recall_t;

extern rpcsvc_cbk_program_t server_cbk_prog;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head watchers = {&watchers, &watchers};
static struct list_head recalls = {&recalls, &recalls};
static uint64_t rename_position; /* after the latest rename of a folder */
static gf_timer_t *timer;

/* Whether it may still rely on an answer from before the recall. */
static gf_boolean_t
server_concerns(recall_t *recall, watcher_t *watcher, uint64_t now)
{
    uint64_t time = recall->holds ? watcher->question_time
                                  : watcher->scope_times[recall->scope];

    return watcher->client != recall->client &&
           now <= min(time, recall->start) + GF_RECALL_MS &&
           (!recall->holds || recall->holds(recall->frame, watcher->client));
}

static gf_boolean_t
server_must_ask(recall_t *recall, watcher_t *watcher)
{
    if (recall->holds)
        return watcher->news_position < recall->position || watcher->is_opening;
    return watcher->position < recall->position;
}

/* Also frees those that have fallen silent. */
static watcher_t *
__server_find_watcher(uint64_t client)
{
    uint64_t now = server_now_ms();
    watcher_t *watcher = NULL;
    watcher_t *match = NULL;
    watcher_t *next = NULL;

    list_for_each_entry_safe(watcher, next, &watchers, list)
    {
        if (watcher->client == client) {
            match = watcher;
        } else if (now > watcher->question_time + GF_RECALL_MS) {
            list_del(&watcher->list);
            GF_FREE(watcher);
        }
    }
    return match;
}

static void
__server_prompt(xlator_t *this, watcher_t *watcher)
{
    server_conf_t *conf = this->private;
    rpc_transport_t *transport = NULL;

    if (watcher->is_prompted)
        return;
    watcher->is_prompted = _gf_true;
    pthread_mutex_lock(&conf->mutex);
    list_for_each_entry(transport, &conf->xprt_list, list)
    {
        if (transport->xl_private == watcher->connection)
            rpcsvc_callback_submit(conf->rpc, transport, &server_cbk_prog,
                                   GF_CBK_INO_FLUSH, NULL, 0, NULL);
    }
    pthread_mutex_unlock(&conf->mutex);
}

/* Prompts those who have yet to hear of it. Returns whether it must wait. */
static gf_boolean_t
__server_pursue(xlator_t *this, recall_t *recall)
{
    uint64_t now = server_now_ms();
    gf_boolean_t waits = _gf_false;
    watcher_t *watcher = NULL;

    list_for_each_entry(watcher, &watchers, list)
    {
        if (!server_concerns(recall, watcher, now))
            continue;
        recall->is_watched = _gf_true;
        if (server_must_ask(recall, watcher)) {
            __server_prompt(this, watcher);
            waits = _gf_true;
        }
        waits |= !recall->holds &&
                 gf_scopes_have(&watcher->expiring, recall->scope);
    }
    return waits;
}

static void
server_answer_recall(xlator_t *this, recall_t *recall)
{
    dict_t *reply = recall->is_watched ? dict_new() : NULL;

    if (reply && dict_set_int8(reply, GF_WATCHED, 1))
        gf_msg_debug(this->name, ENOMEM, "the client gets no hint");
    recall->answer(recall->frame, NULL, this, 0, 0, reply);
    if (reply)
        dict_unref(reply);
    GF_FREE(recall);
}

static void
server_recalls_tick(void *this);

static void
server_review_recalls(xlator_t *this)
{
    struct list_head finished = {&finished, &finished};
    recall_t *recall = NULL;
    recall_t *next = NULL;

    pthread_mutex_lock(&mutex);
    list_for_each_entry_safe(recall, next, &recalls, list)
    {
        if (!__server_pursue(this, recall))
            list_move_tail(&recall->list, &finished);
    }
    if (!timer && !list_empty(&recalls))
        timer = gf_timer_call_after(this->ctx, (struct timespec){0, TICK_NS},
                                    server_recalls_tick, this);
    pthread_mutex_unlock(&mutex);

    list_for_each_entry_safe(recall, next, &finished, list)
        server_answer_recall(this, recall);
}

static void
server_recalls_tick(void *this)
{
    pthread_mutex_lock(&mutex);
    timer = NULL;
    pthread_mutex_unlock(&mutex);
    server_review_recalls(this);
}

static void
server_begin_recall(recall_t wanted)
{
    recall_t *recall = gf_memdup(&wanted, sizeof(wanted));
    xlator_t *this = wanted.frame->this;

    if (!recall) {
        wanted.answer(wanted.frame, NULL, this, -1, ENOMEM, NULL);
        return;
    }
    recall->client = server_client_of(recall->frame);
    pthread_mutex_lock(&mutex);
    if (!recall->holds)
        recall->position = rename_position;
    recall->start = server_now_ms();
    list_add_tail(&recall->list, &recalls);
    pthread_mutex_unlock(&mutex);
    server_review_recalls(this);
}

/* Serves GF_IPC_RECALL. */
void
server_recall(call_frame_t *frame, fop_ipc_cbk_t answer)
{
    dict_t *request = CALL_STATE(frame)->xdata;
    recall_t recall = {.frame = frame, .answer = answer};

    if (!request || dict_get_uint32(request, GF_RECALL_SCOPE, &recall.scope) ||
        recall.scope >= GF_SCOPES)
        answer(frame, NULL, frame->this, -1, EINVAL, NULL);
    else
        server_begin_recall(recall);
}

/* Answers when those who hold a grant have the news up to that position. */
void
server_recall_files(call_frame_t *frame, uint64_t position,
                    gf_boolean_t (*holds)(call_frame_t *, uint64_t),
                    fop_ipc_cbk_t answer)
{
    server_begin_recall((recall_t){.frame = frame,
                                   .answer = answer,
                                   .holds = holds,
                                   .position = position});
}

void
server_folder_renamed(uint64_t position)
{
    pthread_mutex_lock(&mutex);
    rename_position = max(rename_position, position);
    pthread_mutex_unlock(&mutex);
}

static gf_scopes_t *
server_get_scopes(call_frame_t *frame, char *key)
{
    data_t *value = dict_get(CALL_STATE(frame)->xdata, key);

    return value && value->len == sizeof(gf_scopes_t) ? (void *)value->data
                                                      : NULL;
}

static void
__server_renew_watch(watcher_t *watcher, call_frame_t *frame)
{
    gf_scopes_t *scopes = server_get_scopes(frame, GF_WATCHED);
    gf_scopes_t *expiring = server_get_scopes(frame, GF_EXPIRING);
    dict_t *request = CALL_STATE(frame)->xdata;

    if (dict_get_uint64(request, GF_NEWS_POSITION, &watcher->news_position))
        watcher->news_position = 0;
    watcher->is_opening = dict_get_sizen(request, GF_OPENING) != NULL;
    watcher->connection = frame->root->client;
    watcher->is_prompted = _gf_false;
    watcher->question_time = server_now_ms();
    for (int scope = 0; scopes && scope < GF_SCOPES; scope++) {
        if (gf_scopes_have(scopes, scope))
            watcher->scope_times[scope] = watcher->question_time;
    }
    if (expiring)
        watcher->expiring = *expiring;
}

/* For GF_IPC_NEWS. Returns 0, or not 0 without memory. */
int
server_watch(call_frame_t *frame, uint64_t position)
{
    uint64_t client = server_client_of(frame);
    watcher_t *watcher = NULL;

    pthread_mutex_lock(&mutex);
    if (!(watcher = __server_find_watcher(client)) &&
        (watcher = GF_CALLOC(1, sizeof(*watcher), gf_common_mt_char)))
        list_add(&watcher->list, &watchers);
    if (watcher) {
        watcher->client = client;
        watcher->position = position;
        __server_renew_watch(watcher, frame);
    }
    pthread_mutex_unlock(&mutex);
    server_review_recalls(frame->this);
    return watcher ? 0 : -1;
}
