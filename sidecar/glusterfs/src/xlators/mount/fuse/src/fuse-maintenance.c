/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The thread that changes what serves the mount: it switches to a new graph, or
 * hands over to a new client. Both happen in a pause without requests. */

#include <glusterfs/late-mounts.h>
#include <glusterfs/timer.h>

#include "fuse-maintenance.h"

#define TICK (100 * MILLISECOND)
/* AFR clears its marks and frees its own locks a little later. */
#define LINGER_SECONDS 3

/* Both graphs hold the locks for a moment. */
static int
fuse_move_handle(xlator_t *this, fd_t *base)
{
    fd_t *former = fuse_active_fd(base);
    int ret = fuse_reopen(this, base);
    fd_t *fd = fuse_active_fd(base);

    if (fuse_handle_record(base)->has_locks) {
        ret = ret ?: fuse_retake_locks(base);
        if (fuse_release_locks(base, former) || ret) {
            fuse_release_locks(base, fd);
            fuse_break_handle(this, base);
        }
    }
    fd_unref(fd);
    fd_unref(former);
    return 0;
}

static void
fuse_retire_graph(void *top)
{
    fuse_unpin_graph(((xlator_t *)top)->ctx->root, top);
}

static void
fuse_skip_graph(xlator_t *top)
{
    if (top)
        xlator_notify(top, GF_EVENT_PARENT_DOWN, top, NULL);
}

/* Keeps all threads from beginning work on a graph. */
static void
fuse_set_switching(fuse_private_t *priv, gf_boolean_t is_switching)
{
    pthread_mutex_lock(&priv->sync_mutex);
    priv->handle_graph_switch = is_switching;
    pthread_cond_broadcast(&priv->migrate_cond);
    pthread_mutex_unlock(&priv->sync_mutex);
}

static void
fuse_switch_graph(xlator_t *this, xlator_t *top)
{
    fuse_private_t *priv = this->private;
    xlator_t *former = priv->active_subvol;

    if (!fuse_pause(this, PATIENCE))
        gf_log(this->name, GF_LOG_WARNING, "requests stay on the old graph");
    /* The others may use the new placement as soon as the bricks are told. */
    fuse_drain_handles(this);
    fuse_folder_locks_advance(top);
    /* The news still arrive meanwhile, so this mount keeps its grants. */
    gf_await_late_mounts(this, top->graph, NULL);
    fuse_pin_graph(this);
    fuse_set_switching(priv, _gf_true);
    while (!fuse_end_lock_waits(_gf_true))
        gf_nanosleep(MILLISECOND);
    fuse_settle_handles(this);

    priv->active_subvol = top;
    gf_log(this->name, GF_LOG_INFO, "switched to graph %d", top->graph->id);
    fuse_first_lookup(this);
    fuse_each_handle(this, fuse_move_handle);
    former->switched = 1;
    priv->switched_at = gf_now_ns();

    fuse_set_switching(priv, _gf_false);
    fuse_folder_locks_resume();
    fuse_news_ask(this, NULL);
    fuse_resume(this);
    if (!gf_timer_call_after(this->ctx, (struct timespec){LINGER_SECONDS, 0},
                             fuse_retire_graph, former))
        fuse_retire_graph(former);
}

/* Waits for a tick. Returns the top of a graph to switch to, or NULL. */
static xlator_t *
fuse_next_graph(fuse_private_t *priv)
{
    xlator_t *top = NULL;
    struct timespec until;

    timespec_now(&until);
    timespec_adjust_delta(&until, (struct timespec){0, TICK});
    pthread_mutex_lock(&priv->sync_mutex);
    pthread_cond_timedwait(&priv->sync_cond, &priv->sync_mutex, &until);
    if (priv->active_subvol && priv->next_graph && priv->event_recvd) {
        top = priv->next_graph->top;
        priv->next_graph = NULL;
    }
    pthread_mutex_unlock(&priv->sync_mutex);
    return top;
}

static void *
fuse_maintenance_thread(void *data)
{
    xlator_t *this = THIS = data;
    fuse_private_t *priv = this->private;
    xlator_t *pending = NULL; /* has yet to reach its bricks */
    xlator_t *top = NULL;
    uint64_t since = 0;

    if (fuse_session_is_kept())
        fuse_take_over(this);
    else
        gf_unsynced_attach(&fuse_session->unsynced, _gf_false);
    fuse_resume(this);
    fuse_session_report("serving");
    for (;;) {
        top = fuse_next_graph(priv);
        if (top &&
            top->graph->id > (pending ?: priv->active_subvol)->graph->id) {
            fuse_skip_graph(pending);
            pending = top;
            since = gf_now_ns();
        } else {
            fuse_skip_graph(top);
        }
        if (pending &&
            !fuse_misses_brick(pending, priv->active_subvol, since)) {
            fuse_switch_graph(this, pending);
            pending = NULL;
        } else if (fuse_session->phase == FUSE_WANTED) {
            fuse_hand_over(this);
        }
        fuse_end_lock_waits(_gf_false);
        fuse_review_locks(this);
        fuse_unpark(this);
    }
    return NULL;
}

int
fuse_maintenance_start(xlator_t *this)
{
    pthread_t thread;

    return gf_thread_create_detached(&thread, fuse_maintenance_thread, this,
                                     "fusemain");
}
