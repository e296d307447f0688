/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Requests that wait for a condition. One thread tests the conditions, when it
 * is woken and at each tick, and resumes the requests. */

#include "fuse-session.h"

#define TICK (10 * MILLISECOND)

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t woken;
static gf_boolean_t is_woken;
static struct list_head arrived = {&arrived, &arrived};
static int count;

/* A condition may have come true. */
void
fuse_wake(void)
{
    pthread_mutex_lock(&mutex);
    if (count) {
        is_woken = _gf_true;
        pthread_cond_signal(&woken);
    }
    pthread_mutex_unlock(&mutex);
}

/* Calls done once is_ready returns true. Neither may block. */
void
fuse_wait(fuse_state_t *state, gf_boolean_t (*is_ready)(fuse_state_t *),
          fuse_resume_fn_t done)
{
    if (is_ready(state)) {
        done(state);
        return;
    }

    state->wait.is_ready = is_ready;
    state->wait.done = done;
    pthread_mutex_lock(&mutex);
    list_add_tail(&state->wait.list, &arrived);
    count++;
    pthread_mutex_unlock(&mutex);
    fuse_wake();
}

static void *
fuse_wait_thread(void *this)
{
    struct list_head waiting = {&waiting, &waiting};
    fuse_state_t *state = NULL;
    fuse_state_t *next = NULL;
    struct timespec until;
    int resumed = 0;

    THIS = this;
    for (;;) {
        pthread_mutex_lock(&mutex);
        count -= resumed;
        while (!count)
            pthread_cond_wait(&woken, &mutex);
        if (!is_woken) {
            timespec_now(&until);
            timespec_adjust_delta(&until, (struct timespec){0, TICK});
            pthread_cond_timedwait(&woken, &mutex, &until);
        }
        is_woken = _gf_false;
        list_append_init(&arrived, &waiting);
        pthread_mutex_unlock(&mutex);

        resumed = 0;
        list_for_each_entry_safe(state, next, &waiting, wait.list)
        {
            if (state->wait.is_ready(state)) {
                list_del(&state->wait.list);
                state->wait.done(state);
                resumed++;
            }
        }
    }
    return NULL;
}

int
fuse_waits_start(xlator_t *this)
{
    pthread_t thread;

    fuse_cond_init(&woken);
    return gf_thread_create_detached(&thread, fuse_wait_thread, this,
                                     "fusewait");
}
