/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* After ESTALE the kernel walks a path once more, and no third time. So the
 * second try must not fail, even if the name changes hands all the time.
 *
 * Its lookups go past all caches, and open the file that they find. That pin
 * keeps the file alive until the kernel opens it, and the open is as of the
 * lookup. Requests belong to a second try if they come from the same thread.
 *
 * A call such as stat() ends without an open, and the thread's next one could
 * reach the pinned file by a stale name. So the kernel may not cache the
 * attributes of that name's folder meanwhile: a new walk then asks for them. */

#include <glusterfs/timer.h>

#include "fuse-session.h"

#define RETRY_SECONDS 5
/* The kernel looks the last name up again if its first answer was news. With
 * O_CREAT it first awaits the folder's lock, and checks what others have cached
 * meanwhile. */
#define LAST_LOOKUPS 4

typedef struct {
    struct list_head list;
    uint32_t thread;
    uint64_t refused;      /* a node ID */
    gf_boolean_t was_open; /* the refused request; else it was a GETATTR */
    uint64_t until;
    int lookups;
    fd_t *pin;
    uint64_t folder; /* a node ID: where the kernel may know the pinned file */
} fuse_retry_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head retries = {&retries, &retries};
static gf_timer_t *timer;

static fuse_retry_t *
__fuse_retry_of(uint32_t thread)
{
    fuse_retry_t *retry = NULL;

    list_for_each_entry(retry, &retries, list)
    {
        if (retry->thread == thread)
            return retry;
    }
    return NULL;
}

static void
fuse_unpin(fd_t *pin)
{
    if (pin) {
        fd_close(pin);
        fd_unref(pin);
    }
}

static void
fuse_retries_expire(void *this);

static void
__fuse_retries_expire_later(xlator_t *this)
{
    struct timespec delay = {.tv_sec = 1};

    if (!timer && !list_empty(&retries))
        timer = gf_timer_call_after(this->ctx, delay, fuse_retries_expire,
                                    this);
}

/* A second try that opens nothing ends in silence. */
static void
fuse_retries_expire(void *this)
{
    fuse_retry_t *retry = NULL;
    fuse_retry_t *next = NULL;
    uint64_t now = gf_now_ns();
    struct list_head expired;

    INIT_LIST_HEAD(&expired);
    pthread_mutex_lock(&mutex);
    list_for_each_entry_safe(retry, next, &retries, list)
    {
        if (retry->until < now)
            list_move(&retry->list, &expired);
    }
    timer = NULL;
    __fuse_retries_expire_later(this);
    pthread_mutex_unlock(&mutex);

    list_for_each_entry_safe(retry, next, &expired, list)
    {
        fuse_unpin(retry->pin);
        GF_FREE(retry);
    }
}

static void
__fuse_retry_extend(fuse_retry_t *retry)
{
    retry->until = gf_now_ns() + RETRY_SECONDS * (uint64_t)GF_SEC_IN_NS;
}

/* The request is about to be answered with ESTALE. */
void
fuse_expect_retry(xlator_t *this, fuse_in_header_t *finh)
{
    fuse_retry_t *retry = NULL;

    pthread_mutex_lock(&mutex);
    retry = __fuse_retry_of(finh->pid);
    if (!retry && (retry = GF_CALLOC(1, sizeof(*retry), gf_fuse_mt_retry_t)))
        list_add(&retry->list, &retries);
    if (retry) {
        retry->thread = finh->pid;
        retry->was_open = finh->opcode == FUSE_OPEN;
        /* A mounted file is reached without a lookup that could pin it. */
        retry->refused = retry->was_open || finh->opcode == FUSE_GETATTR
                             ? finh->nodeid
                             : 0;
        retry->lookups = 0;
        __fuse_retry_extend(retry);
        __fuse_retries_expire_later(this);
    }
    pthread_mutex_unlock(&mutex);
}

/* For a lookup. */
gf_boolean_t
fuse_is_retry(fuse_state_t *state)
{
    fuse_retry_t *retry = NULL;
    gf_boolean_t is_retry = _gf_false;

    pthread_mutex_lock(&mutex);
    retry = __fuse_retry_of(state->finh->pid);
    is_retry = retry && retry->lookups < LAST_LOOKUPS;
    if (is_retry)
        __fuse_retry_extend(retry);
    pthread_mutex_unlock(&mutex);
    return is_retry;
}

/* A lookup has reached the end of the path: a file, or nothing. Takes over the
 * reference to the pin. */
void
fuse_retry_found(fuse_state_t *state, uint64_t nodeid, fd_t *pin)
{
    fuse_retry_t *retry = NULL;
    fd_t *spare = pin;

    pthread_mutex_lock(&mutex);
    if ((retry = __fuse_retry_of(state->finh->pid))) {
        spare = retry->pin;
        retry->pin = pin;
        /* A file that cannot be pinned must get to its open's own error. */
        if (!retry->was_open || (!pin && retry->refused != nodeid))
            retry->refused = 0;
        retry->lookups++;
        __fuse_retry_extend(retry);
    }
    pthread_mutex_unlock(&mutex);
    fuse_unpin(spare);
}

void
fuse_retry_watch(fuse_state_t *state, uint64_t folder)
{
    fuse_retry_t *retry = NULL;

    pthread_mutex_lock(&mutex);
    if ((retry = __fuse_retry_of(state->finh->pid)))
        retry->folder = folder;
    pthread_mutex_unlock(&mutex);
}

/* The kernel is about to get a folder's attributes. Ends the pin of a thread
 * that walks there again. Returns whether another still watches the folder. */
gf_boolean_t
fuse_retry_passes(fuse_state_t *state, uint64_t folder)
{
    fuse_retry_t *retry = NULL;
    gf_boolean_t is_watched = _gf_false;
    fd_t *spare = NULL;

    pthread_mutex_lock(&mutex);
    list_for_each_entry(retry, &retries, list)
    {
        if (!retry->pin || retry->folder != folder)
            continue;
        if (retry->thread == state->finh->pid) {
            spare = retry->pin;
            retry->pin = NULL;
            retry->refused = 0;
        } else {
            is_watched = _gf_true;
        }
    }
    pthread_mutex_unlock(&mutex);
    fuse_unpin(spare);
    return is_watched;
}

/* Whether an open is a second try. The same file comes again if the path does
 * not name it, as with /proc/self/fd. */
gf_boolean_t
fuse_retry_opens(fuse_state_t *state)
{
    fuse_retry_t *retry = NULL;
    gf_boolean_t is_retry = _gf_false;

    pthread_mutex_lock(&mutex);
    retry = __fuse_retry_of(state->finh->pid);
    is_retry = retry && (retry->refused == state->finh->nodeid ||
                         (retry->pin && retry->pin->inode == state->loc.inode));
    if (is_retry)
        __fuse_retry_extend(retry);
    pthread_mutex_unlock(&mutex);
    return is_retry;
}

/* The thread has its file open. */
void
fuse_retry_done(fuse_state_t *state)
{
    fuse_retry_t *retry = NULL;

    pthread_mutex_lock(&mutex);
    if ((retry = __fuse_retry_of(state->finh->pid)))
        list_del(&retry->list);
    pthread_mutex_unlock(&mutex);

    if (retry)
        fuse_unpin(retry->pin);
    GF_FREE(retry);
}
