/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps a mount with an older placement from working beside one with a newer.
 * If it has missed a growth or the release of a home, it would remove or rename
 * folders on too few sets, and miss the files on the others.
 *
 * A mount names its placement when it connects, and sends GF_IPC_SWITCH before
 * it uses a graph, as a rebalance does. The answer waits for each mount with an
 * older one to do the same. One that has not done so after a term is
 * disconnected, and refused until it has the new volume file. */

#include <glusterfs/late-mounts.h>
#include <glusterfs/timer.h>

#include "server.h"
#include "server-helpers.h"

/* Longer than a mount waits for a new brick and for its own requests. */
#define TERM_SECONDS 30
/* Among a connection's options: its mount has gone on to a later graph. */
#define RETIRED "retired"

typedef struct {
    int32_t sets;
    int32_t homes; /* the number of their option */
} placement_t;

/* Its timer frees it. */
typedef struct {
    struct list_head list; /* in `waits` until it is answered */
    xlator_t *server;
    call_frame_t *frame;
    fop_ipc_cbk_t answer;
    placement_t placement;
    gf_boolean_t is_overdue;
} switch_t;

/* The server's mutex guards it. */
static struct list_head waits = {&waits, &waits};

/* Returns false for a client that is no mount. */
static gf_boolean_t
server_placement_of(dict_t *options, placement_t *known)
{
    if (!options || dict_get_int32_sizen(options, GF_KNOWN_SETS, &known->sets))
        return _gf_false;
    if (dict_get_int32_sizen(options, GF_KNOWN_HOMES, &known->homes))
        known->homes = 0;
    return _gf_true;
}

static gf_boolean_t
server_knows_less(dict_t *options, placement_t placement)
{
    placement_t known;

    return server_placement_of(options, &known) &&
           (known.sets < placement.sets || known.homes < placement.homes);
}

static placement_t
server_placement(server_conf_t *conf)
{
    return (placement_t){conf->staying_sets,
                         max(conf->homes_option, conf->homes_in_use)};
}

/* Returns why a client with these options may not connect, or NULL. */
char *
server_placement_refusal(server_conf_t *conf, dict_t *options)
{
    if (conf->homes_option >= 0 && !dict_get_sizen(options, GF_KNOWN_HOMES))
        return "this volume keeps each PVC on one replica set, which the "
               "client cannot do: use the client of the storage's own image";
    if (server_knows_less(options, server_placement(conf)))
        return "the volume has a new replica set, or has released a home: the "
               "client needs the new volume file";
    return NULL;
}

/* The number falls only if an operator has reset the option. */
void
server_configure_homes(server_conf_t *conf, dict_t *options)
{
    if (gf_homes_number(options) < conf->homes_option)
        conf->homes_in_use = 0;
    conf->homes_option = gf_homes_number(options);
}

/* Returns whether the switch must still wait. */
static gf_boolean_t
__server_pursue_late_mounts(switch_t *wait)
{
    server_conf_t *conf = wait->server->private;
    rpc_transport_t *transport = NULL;
    client_t *client = NULL;

    list_for_each_entry(transport, &conf->xprt_list, list)
    {
        if (!(client = transport->xl_private) ||
            !server_knows_less(transport->clnt_options, wait->placement) ||
            dict_get_sizen(transport->clnt_options, RETIRED))
            continue;
        if (!wait->is_overdue)
            return _gf_true;
        /* Otherwise the mount that waits has missed a shrink. */
        if (server_placement_refusal(conf, transport->clnt_options)) {
            gf_log(wait->server->name, GF_LOG_WARNING,
                   "disconnecting %s, which has missed a growth or a release",
                   client->client_uid);
            rpc_transport_disconnect(transport, _gf_false);
        }
    }
    return _gf_false;
}

static gf_boolean_t
__server_clients_respect_homes(server_conf_t *conf)
{
    rpc_transport_t *transport = NULL;

    list_for_each_entry(transport, &conf->xprt_list, list)
    {
        if (transport->clnt_options &&
            !dict_get_sizen(transport->clnt_options, GF_KNOWN_HOMES))
            return _gf_false;
    }
    return _gf_true;
}

/* Answers one switch that need not wait any longer. Returns false for none. */
static gf_boolean_t
server_answer_switch(xlator_t *this)
{
    server_conf_t *conf = this->private;
    gf_boolean_t are_respected = _gf_false;
    switch_t *wait = NULL;
    switch_t due = {0};
    dict_t *reply = NULL;

    pthread_mutex_lock(&conf->mutex);
    list_for_each_entry(wait, &waits, list)
    {
        if (!__server_pursue_late_mounts(wait)) {
            list_del_init(&wait->list);
            due = *wait;
            are_respected = __server_clients_respect_homes(conf);
            break;
        }
    }
    pthread_mutex_unlock(&conf->mutex);
    if (!due.frame)
        return _gf_false;

    if (are_respected && (reply = dict_new()) &&
        dict_set_int8(reply, GF_ADMITS_HOMES, conf->homes_option >= 0))
        gf_msg_debug(this->name, ENOMEM, "the client will ask again");
    due.answer(due.frame, NULL, this, 0, 0, reply);
    if (reply)
        dict_unref(reply);
    return _gf_true;
}

/* A connection has retired or ended. */
void
server_review_switches(xlator_t *this)
{
    while (server_answer_switch(this))
        continue;
}

static void
server_end_term(void *data)
{
    switch_t *wait = data;
    server_conf_t *conf = wait->server->private;

    pthread_mutex_lock(&conf->mutex);
    wait->is_overdue = _gf_true;
    pthread_mutex_unlock(&conf->mutex);
    server_review_switches(wait->server);
    GF_FREE(wait);
}

/* A connection's ID begins with that of its process. server_client_of() tells
 * the graphs of a process apart. */
static gf_boolean_t
server_is_same_mount(client_t *one, client_t *other)
{
    char *end = strstr(one->client_uid, "-GRAPH_ID:");

    return end &&
           !strncmp(one->client_uid, other->client_uid, end - one->client_uid);
}

/* Serves GF_IPC_SWITCH. */
void
server_switch(call_frame_t *frame, fop_ipc_cbk_t answer)
{
    switch_t *wait = GF_MALLOC(sizeof(*wait), gf_common_mt_char);
    xlator_t *this = frame->this;
    server_conf_t *conf = this->private;
    dict_t *options = CALL_STATE(frame)->xprt->clnt_options;
    rpc_transport_t *transport = NULL;
    placement_t known;

    if (!server_placement_of(options, &known))
        known = server_placement(conf); /* for a rebalance */
    if (wait)
        *wait = (switch_t){{0}, this, frame, answer, known};

    pthread_mutex_lock(&conf->mutex);
    if (!wait ||
        !gf_timer_call_after(this->ctx, (struct timespec){TERM_SECONDS, 0},
                             server_end_term, wait)) {
        pthread_mutex_unlock(&conf->mutex);
        GF_FREE(wait);
        answer(frame, NULL, this, -1, ENOMEM, NULL);
        return;
    }
    list_add_tail(&wait->list, &waits);
    /* This brick's glusterd may be later than the mount's. */
    conf->homes_in_use = max(conf->homes_in_use, known.homes);
    list_for_each_entry(transport, &conf->xprt_list, list)
    {
        if (transport->xl_private &&
            server_knows_less(transport->clnt_options, known) &&
            server_is_same_mount(frame->root->client, transport->xl_private) &&
            dict_set_int32_sizen(transport->clnt_options, RETIRED, 1))
            gf_msg_debug(this->name, ENOMEM, "the term will end it");
    }
    pthread_mutex_unlock(&conf->mutex);
    server_review_switches(this);
}
