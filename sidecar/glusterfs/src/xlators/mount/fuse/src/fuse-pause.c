/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The steps that a graph switch and a hand-over have in common. */

#include "fuse-maintenance.h"

/* For a brick that the old graph reaches. Its glusterd may be restarting. */
#define LONG_PATIENCE (120 * (uint64_t)GF_SEC_IN_NS)

static gf_boolean_t
fuse_graph_is_idle(fuse_private_t *priv)
{
    gf_boolean_t is_idle = _gf_false;

    pthread_mutex_lock(&priv->sync_mutex);
    is_idle = !priv->active_subvol->winds;
    pthread_mutex_unlock(&priv->sync_mutex);
    return is_idle;
}

/* Stops reading requests. Says whether all were answered or parked in time. */
gf_boolean_t
fuse_pause(xlator_t *this, uint64_t patience)
{
    uint64_t until = gf_now_ns() + patience;

    do {
        /* A request may wait for an invalidation, and that for a request. */
        fuse_admit_requests(fuse_invalidation_is_stuck() &&
                            !fuse_graph_is_idle(this->private));
        fuse_end_lock_waits(_gf_true);
        if (fuse_requests_rest(this) && fuse_graph_is_idle(this->private))
            return _gf_true;
        gf_nanosleep(MILLISECOND);
    } while (gf_now_ns() < until);
    fuse_admit_requests(_gf_false);
    return _gf_false;
}

void
fuse_resume(xlator_t *this)
{
    fuse_admit_requests(_gf_true);
    fuse_unpark(this);
}

static int
fuse_drain_handle(xlator_t *this, fd_t *base)
{
    fuse_handle_record_t *record = fuse_handle_record(base);
    fd_t *fd = fuse_active_fd(base);
    uint64_t start = gf_now_ns();

    if (record->is_dirty && fuse_flush_writes(fd))
        fuse_break_handle(this, base);
    fuse_handle_drained(base, start);
    fd_unref(fd);
    return 0;
}

static int
fuse_break_if_lost(xlator_t *this, fd_t *base)
{
    fd_t *fd = fuse_active_fd(base);

    if (fd->lk_ctx->is_lost)
        fuse_break_handle(this, base);
    fd_unref(fd);
    return 0;
}

/* Sends the writes that are held back. */
void
fuse_drain_handles(xlator_t *this)
{
    fuse_each_handle(this, fuse_drain_handle);
}

/* Leaves nothing of the handles in their graph but the locks. */
void
fuse_settle_handles(xlator_t *this)
{
    fuse_drain_handles(this);
    fuse_follow_locks(this);
    fuse_each_handle(this, fuse_break_if_lost);
}

/* -- bricks */

int
fuse_reached_bricks(xlator_t *top)
{
    int count = 0;

    for (xlator_t *each = top->graph->first; each; each = each->next)
        count += each->is_connected;
    return count;
}

/* Whether a graph from that time should still wait for a brick. It waits for
 * none that the former graph, if any, cannot reach either. */
gf_boolean_t
fuse_misses_brick(xlator_t *top, xlator_t *former, uint64_t since)
{
    uint64_t waited = gf_now_ns() - since;
    xlator_t *same = NULL;

    for (xlator_t *each = top->graph->first; each; each = each->next) {
        if (each->is_connected || strcmp(each->type, "protocol/client"))
            continue;
        same = former ? xlator_search_by_name(former, each->name) : NULL;
        if (same ? same->is_connected && waited < LONG_PATIENCE
                 : waited < PATIENCE)
            return _gf_true;
    }
    return _gf_false;
}

void
fuse_await_bricks(xlator_t *top)
{
    uint64_t since = gf_now_ns();

    while (fuse_misses_brick(top, NULL, since))
        gf_nanosleep(5 * MILLISECOND);
}
