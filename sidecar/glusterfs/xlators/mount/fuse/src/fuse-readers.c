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

#include "fuse-node.h"

#define TICK ((uint64_t)GF_SEC_IN_NS / 4)

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t opened = PTHREAD_COND_INITIALIZER;
static struct list_head arrived = {&arrived, &arrived};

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
fuse_reader_settled(fuse_state_t *state)
{
    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        node->watch.is_checking = _gf_false;
    }
    free_fuse_state(state);
}

static void
fuse_reader_checked(fuse_state_t *state)
{
    fuse_settle_reader(state, fuse_reader_settled);
}

/* Checks the file as if the kernel had asked. Returns false without memory. */
static gf_boolean_t
fuse_reader_check(xlator_t *this, inode_t *inode)
{
    fuse_in_header_t *finh = GF_CALLOC(1, sizeof(*finh), gf_fuse_mt_iov_base);
    fuse_state_t *state = finh ? get_fuse_state(this, finh) : NULL;

    if (!state) {
        GF_FREE(finh);
        return _gf_false;
    }
    finh->nodeid = inode_to_fuse_nodeid(inode);
    if ((state->loc.inode = inode_find(state->itable, inode->gfid)))
        fuse_check(state, fuse_reader_checked);
    else
        fuse_reader_settled(state);
    return _gf_true;
}

static gf_boolean_t
fuse_reader_is_due(xlator_t *this, fuse_node_t *node, fuse_news_t *news)
{
    fuse_private_t *priv = this->private;
    uint64_t last = max(fuse_last_check(node), node->watch.checked);

    return !news->are_unknown &&
           fuse_now() + 2 * TICK >=
               last + fuse_nanoseconds(priv->attribute_timeout) &&
           (news->are_late || fuse_last_change(node->watch.inode->gfid) >= last);
}

static void
fuse_reader_review(xlator_t *this, fuse_node_t *node, fuse_news_t *news)
{
    inode_t *inode = node->watch.inode;
    gf_boolean_t is_closed = _gf_false;
    gf_boolean_t is_due = _gf_false;

    pthread_mutex_lock(&node->lock);
    if (!node->watch.is_checking) {
        if ((is_closed = !node->readers)) {
            list_del(&node->watch.list);
            node->watch.inode = NULL;
        } else if ((is_due = fuse_reader_is_due(this, node, news))) {
            node->watch.is_checking = _gf_true;
            node->watch.checked = fuse_now();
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
    fuse_news_t news;

    THIS = this;
    for (;;) {
        pthread_mutex_lock(&mutex);
        while (list_empty(&watched) && list_empty(&arrived))
            pthread_cond_wait(&opened, &mutex);
        list_append_init(&arrived, &watched);
        pthread_mutex_unlock(&mutex);

        news = fuse_news();
        list_for_each_entry_safe(node, next, &watched, watch.list)
            fuse_reader_review(this, node, &news);
        if (!list_empty(&watched) && fuse_now() >= news.heard + TICK)
            fuse_news_ask(this);
        gf_nanosleep(TICK);
    }
    return NULL;
}

int
fuse_readers_start(xlator_t *this)
{
    pthread_t thread;

    return gf_thread_create_detached(&thread, fuse_reader_thread, this,
                                     "fuseread");
}

/* -- files that another machine has shortened
 *
 * The kernel learns their length from the first READ that ends early, and
 * ignores the others that are under way. One that begins past the end would
 * leave the file too long, with zeros. So it is answered last. */

void
fuse_count_read(fuse_state_t *state, gf_boolean_t is_under_way)
{
    if (state->is_counted_read == is_under_way)
        return;

    WITH_NODE(node, state->this, state->resolve.fd->inode)
    {
        node->reads += is_under_way ? 1 : -1;
        state->is_counted_read = is_under_way;
    }
}

static gf_boolean_t
fuse_is_last_read(fuse_state_t *state)
{
    gf_boolean_t is_last = fuse_now() > state->wait.since + SLACK;

    WITH_NODE(node, state->this, state->resolve.fd->inode)
    {
        is_last |= !node->reads;
    }
    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        is_last |= state->off >= node->told_size;
    }
    return is_last;
}

/* Answers a READ that has found no byte, and frees the state. */
void
fuse_finish_empty_read(fuse_state_t *state)
{
    fuse_count_read(state, _gf_false);
    state->wait.since = fuse_now();
    fuse_wait(state, fuse_is_last_read, fuse_send_success);
}
