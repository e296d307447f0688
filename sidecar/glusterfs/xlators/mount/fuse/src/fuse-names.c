/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Takes the names that other machines have removed or renamed out of the
 * kernel's cache. The bricks report them with their news. */

#include "fuse-coherence.h"

#define PLACES 16384

/* A name that the kernel has yet to forget. */
typedef struct {
    fuse_job_t job;
    struct list_head list;
    uuid_t gfid;
    gf_boolean_t is_folder;
    int scope;
    uint64_t learned;
    uint64_t until; /* when it expires by itself */
    uint64_t parent;
    char name[];
} fuse_expiry_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head expiries = {&expiries, &expiries};
/* By gf_entry_hash(). An answer that is under way has no node yet. */
static uint64_t lost[PLACES];

/* Returns an upper bound of when another machine last took that name away. */
uint64_t
fuse_name_last_lost(inode_t *parent, const char *name)
{
    return __atomic_load_n(&lost[gf_entry_hash(parent->gfid, name) % PLACES],
                           __ATOMIC_RELAXED);
}

static void
fuse_expiry_run(xlator_t *this, fuse_job_t *job)
{
    fuse_expiry_t *expiry = caa_container_of(job, fuse_expiry_t, job);

    fuse_expire_dentry(this, expiry->parent, expiry->name);
    pthread_mutex_lock(&mutex);
    list_del(&expiry->list);
    pthread_mutex_unlock(&mutex);
    GF_FREE(expiry);
    fuse_wake();
}

/* The kernel has cached a name that the inode has lost. */
void
fuse_mark_dentry_stale(inode_t *inode, fuse_node_t *node)
{
    node->misled_before = node->stale_entry_time;
    node->stale_entry_time = fuse_now();
    if (IA_ISDIR(inode->ia_type))
        node->rename_returns = fuse_news_hold_until(
            fuse_claim_scope(&node->member));
}

/* The node's name has led elsewhere since that time. */
static void
fuse_dentry_lost(xlator_t *this, inode_t *inode, fuse_node_t *node, uint64_t time)
{
    fuse_expiry_t *expiry = NULL;

    node->is_loss_reported = _gf_true;
    node->entry_loss_time = fuse_now();
    if (!fuse_dentry_is_cached(node, time))
        return;

    fuse_mark_dentry_stale(inode, node);
    expiry = GF_MALLOC(sizeof(*expiry) + strlen(node->name) + 1,
                       gf_fuse_mt_node_t);
    if (!expiry)
        return;
    *expiry = (fuse_expiry_t){
        .job.run = fuse_expiry_run,
        .is_folder = IA_ISDIR(inode->ia_type),
        .scope = fuse_claim_scope(&node->member),
        .learned = node->entry_loss_time,
        .until = node->lease.name ? UINT64_MAX : node->entry_expiry + SLACK,
        .parent = node->parent};
    gf_uuid_copy(expiry->gfid, inode->gfid);
    strcpy(expiry->name, node->name);

    pthread_mutex_lock(&mutex);
    list_add_tail(&expiry->list, &expiries);
    pthread_mutex_unlock(&mutex);
    fuse_enqueue(this, expiry->parent, &expiry->job);
}

static void
fuse_name_reported(xlator_t *this, gf_lost_name_t *report, uint64_t time)
{
    uint32_t name = be32toh(report->name);
    inode_t *inode = NULL;

    pthread_mutex_lock(&mutex);
    lost[name % PLACES] = max(lost[name % PLACES], time);
    pthread_mutex_unlock(&mutex);

    if (!(inode = fuse_known_inode(report->gfid)))
        return;
    WITH_NODE(node, this, inode)
    {
        if (node->name && !node->is_loss_reported &&
            gf_entry_hash(node->pargfid, node->name) == name)
            fuse_dentry_lost(this, inode, node, time);
    }
    inode_unref(inode);
}

/* Takes the value of GF_NAMES. */
void
fuse_names_reported(xlator_t *this, data_t *reports)
{
    /* A brick's times are whole milliseconds. */
    uint64_t now = fuse_now() + MILLISECOND;
    gf_lost_name_t report;
    size_t at = 0;

    for (at = 0; at + sizeof(report) <= reports->len; at += sizeof(report)) {
        memcpy(&report, reports->data + at, sizeof(report));
        fuse_name_reported(this, &report, fuse_ago(now, be32toh(report.age)));
    }
    fuse_serve_queues();
}

/* Whether the kernel has forgotten the lost names of a scope that were known at
 * that time. With an inode: only its name, and those of folders. */
gf_boolean_t
fuse_names_are_expired(int scope, uint64_t time, inode_t *inode)
{
    fuse_expiry_t *expiry = NULL;
    gf_boolean_t remains = _gf_false;
    uint64_t now = fuse_now();

    pthread_mutex_lock(&mutex);
    list_for_each_entry(expiry, &expiries, list)
    {
        remains = expiry->scope == scope && expiry->learned <= time &&
                  now < expiry->until &&
                  (!inode || expiry->is_folder ||
                   !gf_uuid_compare(expiry->gfid, inode->gfid));
        if (remains)
            break;
    }
    pthread_mutex_unlock(&mutex);
    return !remains;
}
