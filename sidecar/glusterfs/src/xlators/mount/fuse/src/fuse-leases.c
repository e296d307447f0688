/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Lets the kernel cache the name and the attributes of a quiet file for long.
 *
 * A lease is the usual second, extended for as long as the bricks report no
 * change by another client. It is revoked within a second of such a change, or
 * of their falling silent, so nothing gets staler than without it. The first
 * open makes it a read grant, which the bricks recall before such a change.
 *
 * The first second of a lease is never revoked, or the invalidation could reach
 * the kernel before the answer. Folders get none, because DHT learns of a new
 * layout from their lookups. */

#include "fuse-coherence.h"

#define TICK ((uint64_t)GF_SEC_IN_NS / 4)
#define GRACE (GF_SEC_IN_NS - TICK)
/* A lease keeps its inode in memory, so it counts towards lru-limit. Beyond the
 * first share of that, the oldest go. */
#define ENOUGH_LEASES(limit) ((limit) / 4 * 3)
#define MOST_LEASES(limit) ((limit) / 8 * 7)

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t granted = PTHREAD_COND_INITIALIZER;
static struct list_head leases = {&leases, &leases};
static int count;
static int inode_limit;
static gf_boolean_t is_watched;

/* Whether no change is known that the lease does not cover. */
gf_boolean_t
fuse_lease_holds(fuse_node_t *node)
{
    fuse_lease_t *lease = &node->lease;

    return lease->inode && !lease->is_revoked &&
           fuse_last_change(lease->inode->gfid, lease->home) < lease->since;
}

static void
__fuse_lease_add(fuse_lease_t *lease)
{
    list_add_tail(&lease->list, &leases);
    if (!count++)
        pthread_cond_signal(&granted);
}

/* Ends the lease that an earlier client may have granted. */
void
fuse_lease_inherit(fuse_node_t *node, inode_t *inode)
{
    if (!is_watched || !IA_ISREG(inode->ia_type))
        return;
    node->lease = (fuse_lease_t){.inode = inode_ref(inode),
                                 .grant_time = gf_now_ns(),
                                 .name = node->name != NULL,
                                 .attr = _gf_true,
                                 .is_revoked = _gf_true};
    pthread_mutex_lock(&mutex);
    __fuse_lease_add(&node->lease);
    pthread_mutex_unlock(&mutex);
}

/* Call it with the node locked, just before the answer to the request. */
gf_boolean_t
fuse_lease_grant(fuse_state_t *state, fuse_node_t *node, inode_t *inode)
{
    fuse_private_t *priv = state->this->private;
    fuse_lease_t *lease = &node->lease;
    xlator_t *home = gf_home_of(inode);
    uint64_t since = state->began - min(state->began, QUIET_TIME);
    uint64_t now = gf_now_ns();

    if (!is_watched || !IA_ISREG(inode->ia_type) ||
        inode->table != priv->active_subvol->itable ||
        now > state->began + SLACK || fuse_news(home).are_late)
        return _gf_false;

    if (!lease->inode && fuse_last_change(inode->gfid, home) < since) {
        pthread_mutex_lock(&mutex);
        if (count < MOST_LEASES(inode_limit)) {
            *lease = (fuse_lease_t){.inode = inode_ref(inode),
                                    .home = home,
                                    .since = since,
                                    .grant_time = now};
            __fuse_lease_add(lease);
        }
        pthread_mutex_unlock(&mutex);
    }
    if (!fuse_lease_holds(node))
        return _gf_false;
    lease->since = min(lease->since, since);
    lease->grant_time = now;
    return _gf_true;
}

/* All copies have answered the request with GF_UNCHANGED. Returns whether the
 * lease is now a read grant. */
gf_boolean_t
fuse_take_grant(fuse_state_t *state, inode_t *inode)
{
    /* A check that was fetched ahead is older than its request. */
    uint64_t asked = min(state->began, state->check.began ?: state->began);
    gf_boolean_t is_taken = _gf_false;

    WITH_NODE(node, state->this, inode)
    {
        is_taken = gf_now_ns() < state->began + SLACK && fuse_lease_holds(node);
        if (is_taken)
            node->lease.read_grant_end = asked - SLACK +
                                         GF_GRANT_MS * MILLISECOND;
    }
    return is_taken;
}

/* Unlocks the node. The lease must be in no list. */
static void
fuse_lease_end(fuse_node_t *node)
{
    inode_t *inode = node->lease.inode;

    node->lease = (fuse_lease_t){0};
    pthread_mutex_unlock(&node->lock);
    inode_unref(inode);

    pthread_mutex_lock(&mutex);
    count--;
    pthread_mutex_unlock(&mutex);
}

/* Again if this machine has renamed the file meanwhile. */
static void
fuse_lease_expire_name(xlator_t *this, fuse_job_t *job)
{
    fuse_node_t *node = caa_container_of(job, fuse_node_t, lease.expiry);
    char name[NAME_MAX + 1];
    uint64_t parent = 0;
    uint64_t renamed = 0;

    pthread_mutex_lock(&node->lock);
    while (node->lease.name && node->name &&
           renamed != node->lease.grant_time) {
        renamed = node->lease.grant_time;
        parent = node->parent;
        snprintf(name, sizeof(name), "%s", node->name);
        pthread_mutex_unlock(&node->lock);

        if (gf_now_ns() < renamed + GRACE)
            gf_nanosleep(GRACE);
        fuse_expire_dentry(this, parent, name);
        pthread_mutex_lock(&node->lock);
    }
    /* A path walk may have passed the name an instant ago. */
    node->entry_expiry = max(node->entry_expiry,
                             node->lease.name ? gf_now_ns() : 0);
    fuse_lease_end(node);
}

/* Takes the lease out of its list if it has ended or must be revoked. */
static void
fuse_lease_review(xlator_t *this, fuse_node_t *node, uint64_t now,
                  gf_boolean_t must_go)
{
    fuse_lease_t *lease = &node->lease;

    pthread_mutex_lock(&node->lock);
    if (now >
        lease->grant_time + LEASE_SECONDS * (uint64_t)GF_SEC_IN_NS + SLACK)
        lease->name = lease->attr = _gf_false;

    if ((lease->name || lease->attr) &&
        (now < lease->grant_time + GRACE ||
         (!must_go && fuse_lease_holds(node)))) {
        pthread_mutex_unlock(&node->lock);
        return;
    }

    list_del(&lease->list);
    if (lease->attr) {
        fuse_drop_attr(this, inode_to_fuse_nodeid(lease->inode));
        node->touch_time = gf_now_ns();
    }
    lease->attr = _gf_false;
    lease->is_revoked = _gf_true;
    if (!lease->name) {
        fuse_lease_end(node);
        return;
    }

    lease->expiry.run = fuse_lease_expire_name;
    fuse_enqueue(this, node->parent, &lease->expiry);
    pthread_mutex_unlock(&node->lock);
}

/* The inode table counts only the inodes that nothing keeps. */
static void
fuse_share_inode_limit(xlator_t *this)
{
    inode_table_t *table = fuse_active_subvol(this)->itable;
    int leased = 0;

    pthread_mutex_lock(&mutex);
    leased = min(count, MOST_LEASES(inode_limit));
    pthread_mutex_unlock(&mutex);
    inode_table_set_lru_limit(table, inode_limit - leased);
}

static void *
fuse_lease_thread(void *this)
{
    struct list_head reviewed = {&reviewed, &reviewed};
    fuse_node_t *node = NULL;
    fuse_node_t *next = NULL;
    xlator_t *home = NULL;
    uint64_t heard = 0;
    uint64_t now = 0;
    int surplus = 0;

    THIS = this;
    for (;;) {
        pthread_mutex_lock(&mutex);
        while (!count)
            pthread_cond_wait(&granted, &mutex);
        pthread_mutex_unlock(&mutex);

        fuse_news_ask(this, NULL);
        gf_nanosleep(TICK);

        pthread_mutex_lock(&mutex);
        list_append_init(&leases, &reviewed);
        surplus = count - ENOUGH_LEASES(inode_limit);
        pthread_mutex_unlock(&mutex);

        heard = fuse_news(home = NULL).heard;
        now = gf_now_ns();
        list_for_each_entry_safe(node, next, &reviewed, lease.list)
        {
            if (node->lease.home != home)
                heard = fuse_news(home = node->lease.home).heard;
            fuse_lease_review(this, node, now,
                              surplus-- > 0 || now > heard + GRACE);
        }
        fuse_serve_queues();
        fuse_share_inode_limit(this);
        fuse_expire_ahead();
    }
    return NULL;
}

/* Other timeouts than the default are the user's choice. Before 7.38, the
 * kernel can only drop a name, which also unmounts what is mounted on it. */
void
fuse_leases_start(xlator_t *this)
{
    fuse_private_t *priv = this->private;
    pthread_t thread;

    if (priv->proto_minor < 38 || priv->attribute_timeout != 1 ||
        priv->entry_timeout != 1 || priv->kernel_writeback_cache)
        return;

    inode_limit = priv->lru_limit ?: FUSE_MOST_NODES;
    is_watched = !gf_thread_create_detached(&thread, fuse_lease_thread, this,
                                            "fuselease");
}
