/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Serves a chain whose steps the client has spelled out: see chains.h. Each
 * goes to the handler of its procedure, so it is resolved, recalls grants and
 * enters the news and the journal like any request. */

#include <glusterfs/chains.h>

#include "server.h"
#include "server-helpers.h"

typedef struct {
    call_frame_t *frame;
    fop_ipc_cbk_t answer;
    struct iovec steps; /* that have yet to begin */
    struct iovec replies;
    gf_boolean_t has_all_replies;
    int pending; /* of the running step: its handler's return, and its reply */
    rpcsvc_request_t request; /* of that step */
} server_steps_t;

/* Its address marks a request as a step. */
static char no_transport;

/* Their replies have no payload, and they give the client nothing that a lost
 * reply would leave behind. A lock is only ever released. */
static gf_boolean_t
server_may_chain(uint32_t procedure)
{
    switch (procedure) {
        case GFS3_OP_ENTRYLK:
        case GFS3_OP_FSETATTR:
        case GFS3_OP_FSYNC:
        case GFS3_OP_FXATTROP:
        case GFS3_OP_INODELK:
        case GFS3_OP_LOOKUP:
        case GFS3_OP_RELEASE:
        case GFS3_OP_WRITE:
            return _gf_true;
        default:
            return _gf_false;
    }
}

/* Returns whether a reply will come. */
static gf_boolean_t
server_step_begin(server_steps_t *chain, gf_step_t *step)
{
    rpcsvc_request_t *request = &chain->request;
    uint32_t procedure = be32toh(step->procedure);

    /* A client that has gone meanwhile has lost its locks. */
    if (!server_may_chain(procedure) ||
        !GF_ATOMIC_GET(chain->frame->root->client->bind))
        return _gf_false;

    request->procnum = procedure;
    request->pid = be32toh(step->pid);
    request->uid = be32toh(step->uid);
    request->gid = be32toh(step->gid);
    request->flags = be32toh(step->flags);
    request->ctime.tv_sec = be64toh(step->seconds);
    request->ctime.tv_nsec = be32toh(step->nanoseconds);
    request->lk_owner.len = be32toh(step->owner_length);
    memcpy(request->lk_owner.data, step->owner, request->lk_owner.len);
    request->msg[0] = (struct iovec){step + 1, be32toh(step->length)};
    return !request->prog->actors[procedure].actor(request);
}

static void
server_step_note(server_steps_t *chain, struct iovec *reply)
{
    gf_step_t *step = gf_step_add(&chain->replies, reply->iov_len);

    chain->has_all_replies &= step != NULL;
    if (step && reply->iov_len)
        memcpy(step + 1, reply->iov_base, reply->iov_len);
}

static void
server_steps_end(server_steps_t *chain)
{
    dict_t *reply = dict_new();
    void *copy = NULL;
    int error = 0;

    if (!chain->replies.iov_len)
        error = EINVAL;
    /* Lookups with contents exceed the limit of dict_set_static_bin(). */
    else if (!reply || !chain->has_all_replies ||
             !(copy = gf_memdup(chain->replies.iov_base,
                                chain->replies.iov_len)) ||
             dict_set_dynptr(reply, GF_STEPS, copy, chain->replies.iov_len))
        error = ENOMEM;
    chain->answer(chain->frame, NULL, chain->frame->this, error ? -1 : 0, error,
                  reply);
    if (reply)
        dict_unref(reply);
    free(chain->replies.iov_base);
    GF_FREE(chain);
}

static void
server_steps_go_on(server_steps_t *chain)
{
    gf_step_t *step = NULL;

    while ((step = gf_step_next(&chain->steps))) {
        chain->pending = 2;
        if (!server_step_begin(chain, step))
            server_step_note(chain, &(struct iovec){0});
        else if (__atomic_sub_fetch(&chain->pending, 1, __ATOMIC_ACQ_REL))
            return;
    }
    server_steps_end(chain);
}

/* Takes the reply if the request is a step, and returns whether it is. */
gf_boolean_t
server_step_answered(rpcsvc_request_t *request, struct iovec *reply)
{
    server_steps_t *chain = NULL;

    if (request->trans_private != &no_transport)
        return _gf_false;
    chain = caa_container_of(request, server_steps_t, request);
    server_step_note(chain, reply);
    if (!__atomic_sub_fetch(&chain->pending, 1, __ATOMIC_ACQ_REL))
        server_steps_go_on(chain);
    return _gf_true;
}

void
server_serve_steps(call_frame_t *frame, fop_ipc_cbk_t answer)
{
    server_state_t *state = CALL_STATE(frame);
    rpcsvc_request_t *whole = frame->local;
    data_t *steps = state->xdata ? dict_get_sizen(state->xdata, GF_STEPS)
                                 : NULL;
    server_steps_t *chain = NULL;

    if (!steps || !(chain = GF_MALLOC(sizeof(*chain), gf_common_mt_char))) {
        answer(frame, NULL, frame->this, -1, steps ? ENOMEM : EINVAL, NULL);
        return;
    }
    *chain = (server_steps_t){.frame = frame,
                              .answer = answer,
                              .steps = {steps->data, steps->len},
                              .has_all_replies = _gf_true,
                              .request = {.trans = whole->trans,
                                          .svc = whole->svc,
                                          .prog = whole->prog,
                                          .iobref = whole->iobref,
                                          .count = 1,
                                          .trans_private = &no_transport}};
    server_steps_go_on(chain);
}

/* Whether this ipc may wait for the disk before it reaches io-threads. */
gf_boolean_t
server_is_slow_chain(rpcsvc_request_t *request)
{
    uint32_t operation = htobe32(GF_IPC_SLOW_CHAIN);

    return request->msg[0].iov_len >= sizeof(operation) &&
           !memcmp(request->msg[0].iov_base, &operation, sizeof(operation));
}
