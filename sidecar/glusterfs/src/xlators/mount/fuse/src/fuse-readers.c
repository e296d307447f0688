/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps the pages of open files right. It checks those that the news name.
 *
 * The kernel reads from its pages without a request, unless the read passes the
 * end of the file. FUSE_AUTO_INVAL_DATA would make it ask, but also drop all
 * pages after each of this machine's own writes. */

#include "fuse-coherence.h"

#define TICK ((uint64_t)GF_SEC_IN_NS / 4)
/* More would queue before the next question for news. That would be late again,
 * and make all files due once more. */
#define MOST_CHECKS 32

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t opened = PTHREAD_COND_INITIALIZER;
static struct list_head arrived = {&arrived, &arrived};
static pthread_cond_t checked;
static int checks; /* under way */

/* Call it with the node locked, when it gets a reader. */
void
fuse_watch_reader(fuse_node_t *node, inode_t *inode)
{
    if (node->watch.inode)
        return;
    node->watch.inode = inode_ref(inode);
    pthread_mutex_lock(&mutex);
    list_add_tail(&node->watch.list, &arrived);
    pthread_cond_signal(&opened);
    pthread_mutex_unlock(&mutex);
}

static void
fuse_count_check(int change)
{
    pthread_mutex_lock(&mutex);
    checks = max(checks + change, 0);
    if (checks == MOST_CHECKS / 2)
        pthread_cond_signal(&checked);
    pthread_mutex_unlock(&mutex);
}

/* Returns whether it had to wait. Checks that hang are no longer counted, or
 * they would stop those of the other replica sets. */
static gf_boolean_t
fuse_await_checks(void)
{
    uint64_t end = gf_now_ns() + TICK;
    struct timespec until = {end / GF_SEC_IN_NS, end % GF_SEC_IN_NS};
    gf_boolean_t waits = _gf_false;

    pthread_mutex_lock(&mutex);
    waits = checks >= MOST_CHECKS;
    while (waits && checks > MOST_CHECKS / 2) {
        if (pthread_cond_timedwait(&checked, &mutex, &until))
            checks = 0;
    }
    pthread_mutex_unlock(&mutex);
    return waits;
}

static void
fuse_reader_settled(fuse_state_t *state)
{
    int error = state->check.error;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        node->watch.is_checking = _gf_false;
        node->watch.has_failed = error && error != ENOENT && error != ESTALE;
    }
    fuse_free_own_request(state);
}

static void
fuse_reader_checked(fuse_state_t *state)
{
    fuse_count_check(-1);
    fuse_settle_reader(state, fuse_reader_settled);
}

/* Checks the file as if the kernel had asked. Returns false without memory. */
static gf_boolean_t
fuse_reader_check(xlator_t *this, inode_t *inode)
{
    fuse_state_t *state = fuse_own_request(this, inode);

    if (!state)
        return _gf_false;
    if (state->loc.inode) {
        fuse_count_check(1);
        fuse_check(state, fuse_reader_checked);
    } else {
        state->check.error = EAGAIN; /* it is yet to be reopened */
        fuse_reader_settled(state);
    }
    return _gf_true;
}

static gf_boolean_t
fuse_reader_is_due(xlator_t *this, fuse_node_t *node)
{
    fuse_private_t *priv = this->private;
    xlator_t *home = gf_home_of(node->watch.inode);
    fuse_news_t news = fuse_news(home);
    uint64_t last = max(fuse_last_check(node), node->watch.check_start);

    return !news.are_unknown && !fuse_is_taking_over &&
           gf_now_ns() + 2 * TICK >=
               last + fuse_nanoseconds(priv->attribute_timeout) &&
           (news.are_late || node->watch.has_failed ||
            fuse_last_change(node->watch.inode->gfid, home) >= last);
}

static void
fuse_reader_review(xlator_t *this, fuse_node_t *node)
{
    inode_t *inode = node->watch.inode;
    gf_boolean_t is_closed = _gf_false;
    gf_boolean_t is_due = _gf_false;

    pthread_mutex_lock(&node->lock);
    if (!node->watch.is_checking) {
        if ((is_closed = !node->readers)) {
            list_del(&node->watch.list);
            node->watch.inode = NULL;
        } else if ((is_due = fuse_reader_is_due(this, node))) {
            node->watch.is_checking = _gf_true;
            node->watch.check_start = gf_now_ns();
        }
    }
    pthread_mutex_unlock(&node->lock);

    if (is_closed)
        inode_unref(inode);
    else if (is_due && !fuse_reader_check(this, inode))
        node->watch.is_checking = _gf_false;
}

static void *
fuse_reader_thread(void *this)
{
    struct list_head watched = {&watched, &watched};
    fuse_node_t *node = NULL;
    fuse_node_t *next = NULL;

    THIS = this;
    for (;;) {
        pthread_mutex_lock(&mutex);
        while (list_empty(&watched) && list_empty(&arrived))
            pthread_cond_wait(&opened, &mutex);
        list_append_init(&arrived, &watched);
        pthread_mutex_unlock(&mutex);

        fuse_lazy_opens_send(this);
        list_for_each_entry_safe(node, next, &watched, watch.list)
        {
            fuse_reader_review(this, node);
            if (fuse_await_checks()) {
                fuse_lazy_opens_send(this);
                fuse_news_renew(this, TICK);
            }
        }
        if (!list_empty(&watched))
            fuse_news_renew(this, TICK);
        gf_nanosleep(TICK);
    }
    return NULL;
}

int
fuse_readers_start(xlator_t *this)
{
    pthread_t thread;

    fuse_cond_init(&checked);
    return gf_thread_create_detached(&thread, fuse_reader_thread, this,
                                     "fuseread");
}
