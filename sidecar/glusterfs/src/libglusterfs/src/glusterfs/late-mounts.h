/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _LATE_MOUNTS_H
#define _LATE_MOUNTS_H

/* The clients' side of server-late-mounts.c. */

#include <glusterfs/homes.h>
#include <glusterfs/syncop.h>

/* The operation of an ipc with which a client begins to use a graph. It returns
 * when no mount is left that has an older placement. */
#define GF_IPC_SWITCH 0x73777463
/* In the answer unless a client that ignores homes is connected. Its value says
 * whether the brick refuses those. */
#define GF_ADMITS_HOMES "admits-homes"
/* Among the options with which a mount connects: its number of replica sets. */
#define GF_KNOWN_SETS "known-sets"
/* The same for any client that respects homes: the number of their option. */
#define GF_KNOWN_HOMES "known-homes"

typedef struct {
    gf_boolean_t has_majority;   /* of the bricks have answered */
    gf_boolean_t respects_homes; /* all clients of those do, */
    gf_boolean_t admits_homes;   /* and no other can connect */
} gf_switch_result_t;

typedef struct {
    syncbarrier_t barrier;
    _Atomic int answers;
    _Atomic int respects;
    _Atomic int admissions;
} gf_switch_t;

static inline int
gf_switch_cbk(call_frame_t *frame, void *cookie, xlator_t *this, int32_t op_ret,
              int32_t op_errno, dict_t *reply)
{
    gf_switch_t *call = cookie;
    int8_t admits = 0;

    call->answers += op_ret >= 0;
    if (op_ret >= 0 && reply &&
        !dict_get_int8(reply, GF_ADMITS_HOMES, &admits)) {
        call->respects++;
        call->admissions += admits;
    }
    STACK_DESTROY(frame->root);
    syncbarrier_wake(&call->barrier);
    return 0;
}

/* Tells the bricks that this process is done with its former graphs, and waits
 * until no mount has an older placement. `set` is NULL for all bricks. */
static inline gf_switch_result_t
gf_await_late_mounts(xlator_t *this, glusterfs_graph_t *graph, xlator_t *set)
{
    call_frame_t *frame = NULL;
    gf_switch_t call = {0};
    int bricks = 0;
    int asked = 0;

    if (syncbarrier_init(&call.barrier))
        return (gf_switch_result_t){0};
    for (xlator_t *each = graph->first; each; each = each->next) {
        if (each->children || !gf_set_has(set, each))
            continue;
        bricks++;
        if (!each->is_connected ||
            !(frame = create_frame(this, this->ctx->pool)))
            continue;
        asked++;
        STACK_WIND_COOKIE(frame, gf_switch_cbk, &call, each, each->fops->ipc,
                          GF_IPC_SWITCH, NULL);
    }
    syncbarrier_wait(&call.barrier, asked);
    syncbarrier_destroy(&call.barrier);
    return (gf_switch_result_t){2 * call.answers > bricks,
                                call.respects == call.answers,
                                call.admissions == call.answers};
}

#endif /* _LATE_MOUNTS_H */
