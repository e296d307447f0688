/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Collects requests into chains (chains.h), and gives each step its reply. */

#include <glusterfs/chains.h>

#include "client.h"
#include "glusterfs3.h"

typedef struct client_chain {
    struct client_chain *next; /* of those that this thread collects */
    xlator_t *this;
    uint64_t connection; /* on which its descriptors have their numbers */
    struct iovec steps;
    gf_boolean_t writes;
    gf_boolean_t takes_only_lookups;
    int count;
    struct {
        call_frame_t *frame;
        fop_cbk_fn_t cbk;
    } callers[GF_MOST_STEPS];
} client_chain_t;

static __thread client_chain_t *collected;

/* -- sending */

/* A step without a reply fails as if the connection had ended. */
static void
client_chain_answer(client_chain_t *chain, struct iovec replies)
{
    for (int i = 0; i < chain->count; i++) {
        gf_step_t *step = gf_step_next(&replies);
        struct iovec reply = {0};
        struct rpc_req req = {.rpc_status = -1};

        if (step && step->length) {
            reply = (struct iovec){step + 1, be32toh(step->length)};
            req.rpc_status = 0;
        }
        chain->callers[i].cbk(&req, &reply, 1, chain->callers[i].frame);
    }
    free(chain->steps.iov_base);
    GF_FREE(chain);
}

static int
client_chain_cbk(struct rpc_req *req, struct iovec *iov, int count, void *data)
{
    call_frame_t *frame = data;
    gfx_common_rsp rsp = {0};
    data_t *replies = NULL;
    dict_t *xdata = NULL;

    if (req->rpc_status != -1 &&
        xdr_to_generic(*iov, &rsp, (xdrproc_t)xdr_gfx_common_rsp) >= 0 &&
        !xdr_to_dict(&rsp.xdata, &xdata) && xdata && rsp.op_ret >= 0)
        replies = dict_get_sizen(xdata, GF_STEPS);
    client_chain_answer(frame->cookie,
                        replies ? (struct iovec){replies->data, replies->len}
                                : (struct iovec){0});
    if (xdata)
        dict_unref(xdata);
    STACK_DESTROY(frame->root);
    return 0;
}

static void
client_chain_send(client_chain_t *chain)
{
    xlator_t *this = chain->this;
    clnt_conf_t *conf = this->private;
    gfx_ipc_req req = {.op = chain->writes ? GF_IPC_CHAIN : GF_IPC_SLOW_CHAIN};
    dict_t *xdata = chain->count ? dict_new() : NULL;
    call_frame_t *frame = NULL;

    if (xdata && chain->connection == conf->setvol_count &&
        !dict_set_static_bin(xdata, GF_STEPS, chain->steps.iov_base,
                             chain->steps.iov_len) &&
        !dict_to_xdr(xdata, &req.xdata) &&
        (frame = create_frame(this, this->ctx->pool))) {
        frame->cookie = chain;
        client_submit_request(this, &req, frame, conf->fops, GFS3_OP_IPC,
                              client_chain_cbk, NULL,
                              (xdrproc_t)xdr_gfx_ipc_req);
    } else {
        client_chain_answer(chain, (struct iovec){0});
    }
    GF_FREE(req.xdata.pairs.pairs_val);
    if (xdata)
        dict_unref(xdata);
}

static gf_boolean_t
client_chain_add(client_chain_t *chain, client_request_t *request)
{
    call_stack_t *caller = request->frame->root;
    client_payload_t *payload = request->payload;
    size_t head = xdr_sizeof(request->xdrproc, request->args);
    size_t rest = payload ? iov_length(payload->payload, payload->payload_cnt)
                          : 0;
    size_t before = chain->steps.iov_len;
    gf_step_t *step = NULL;

    if (chain->count == GF_MOST_STEPS ||
        caller->lk_owner.len > sizeof(step->owner) ||
        !(step = gf_step_add(&chain->steps, head + rest)))
        return _gf_false;
    if (xdr_serialize_generic((struct iovec){step + 1, head}, request->args,
                              request->xdrproc) != head) {
        chain->steps.iov_len = before;
        return _gf_false;
    }
    if (rest)
        iov_unload((char *)(step + 1) + head, payload->payload,
                   payload->payload_cnt);

    step->procedure = htobe32(request->procedure);
    step->pid = htobe32(caller->pid);
    step->uid = htobe32(caller->uid);
    step->gid = htobe32(caller->gid);
    step->flags = htobe32(caller->flags);
    step->seconds = htobe64(caller->ctime.tv_sec);
    step->nanoseconds = htobe32(caller->ctime.tv_nsec);
    step->owner_length = htobe32(caller->lk_owner.len);
    memcpy(step->owner, caller->lk_owner.data, caller->lk_owner.len);

    chain->writes |= request->procedure == GFS3_OP_WRITE;
    chain->callers[chain->count].frame = request->frame;
    chain->callers[chain->count++].cbk = request->cbk;
    return _gf_true;
}

/* -- collecting */

/* Returns the place of this thread's latest chain for that brick, which may
 * hold NULL. */
static client_chain_t **
client_collected(xlator_t *this)
{
    client_chain_t **place = &collected;

    while (*place && (*place)->this != this)
        place = &(*place)->next;
    return place;
}

gf_boolean_t
client_chain_begin(xlator_t *this, gf_boolean_t takes_only_lookups)
{
    clnt_conf_t *conf = this->private;
    client_chain_t *chain = NULL;

    if (!conf->connected || !conf->takes_chains ||
        !(chain = GF_CALLOC(1, sizeof(*chain), gf_common_mt_char)))
        return _gf_false;
    chain->this = this;
    chain->connection = conf->setvol_count;
    chain->takes_only_lookups = takes_only_lookups;
    chain->next = collected;
    collected = chain;
    return _gf_true;
}

/* Returns whether the request has become a step, or has failed as one. */
gf_boolean_t
client_chain_takes(xlator_t *this, client_request_t *request)
{
    client_chain_t *chain = *client_collected(this);

    if (chain && chain->takes_only_lookups &&
        request->procedure != GFS3_OP_LOOKUP)
        return _gf_false;
    if (chain && !client_chain_add(chain, request))
        request->cbk(&(struct rpc_req){.rpc_status = -1}, NULL, 0,
                     request->frame);
    return chain != NULL;
}

void
client_chain_end(xlator_t *this)
{
    client_chain_t **place = client_collected(this);
    client_chain_t *chain = *place;

    if (chain) {
        *place = chain->next;
        client_chain_send(chain);
    }
}
