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
    uint64_t nodeid;
    gf_boolean_t is_folder;
    int scope;
    uint64_t learned;
    uint64_t until;   /* when it expires by itself */
    uint64_t guarded; /* when its folder's attributes were dropped, or 0 */
    uint64_t parent;
    char name[];
} fuse_expiry_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head expiries = {&expiries, &expiries};
/* By gf_entry_hash(). An answer that is under way has no node yet. */
static uint64_t lost[PLACES];
static _Atomic int guards; /* how many expiries are guarded */
static void (*on_folder_expired)(xlator_t *this);

void
fuse_names_init(void (*folder_expired)(xlator_t *this))
{
    on_folder_expired = folder_expired;
}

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

    /* The parent's lock does not order this after a listing: some kernels take
     * it only for a name that they have already. */
    if (expiry->is_folder) {
        fuse_await_callers(expiry->nodeid);
        fuse_await_callers(expiry->parent);
    }
    fuse_expire_dentry(this, expiry->parent, expiry->name);
    pthread_mutex_lock(&mutex);
    list_del(&expiry->list);
    guards -= expiry->guarded != 0;
    pthread_mutex_unlock(&mutex);
    if (expiry->is_folder)
        on_folder_expired(this);
    GF_FREE(expiry);
    fuse_wake();
}

/* The locked node's name has led elsewhere since that time. */
void
fuse_mark_dentry_stale(xlator_t *this, inode_t *inode, fuse_node_t *node,
                       uint64_t time)
{
    fuse_expiry_t *expiry = NULL;

    node->is_loss_reported = _gf_true;
    node->entry_loss_time = gf_now_ns();
    if (!fuse_dentry_is_cached(node, time))
        return;

    node->stale_entry_time = node->entry_loss_time;
    expiry = GF_MALLOC(sizeof(*expiry) + strlen(node->name) + 1,
                       gf_fuse_mt_node_t);
    if (!expiry)
        return;
    *expiry = (fuse_expiry_t){
        .job.run = fuse_expiry_run,
        .nodeid = node->index.id,
        .is_folder = IA_ISDIR(inode->ia_type),
        .scope = fuse_claim_scope(&node->member),
        .learned = node->entry_loss_time,
        .until = node->lease.name ? UINT64_MAX : node->entry_expiry + SLACK,
        .parent = node->parent};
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

    /* Until now, md-cache may have answered with it. */
    pthread_mutex_lock(&mutex);
    lost[name % PLACES] = gf_now_ns();
    pthread_mutex_unlock(&mutex);

    if (!(inode = fuse_known_inode(report->gfid)))
        return;
    WITH_NODE(node, this, inode)
    {
        if (node->name && !node->is_loss_reported &&
            gf_entry_hash(node->pargfid, node->name) == name)
            fuse_mark_dentry_stale(this, inode, node, time);
    }
    inode_unref(inode);
}

/* Takes the value of GF_NAMES. */
void
fuse_names_reported(xlator_t *this, data_t *reports)
{
    /* A brick's times are whole milliseconds. */
    uint64_t now = gf_now_ns() + MILLISECOND;
    gf_lost_name_t report;
    size_t at = 0;

    for (at = 0; at + sizeof(report) <= reports->len; at += sizeof(report)) {
        memcpy(&report, reports->data + at, sizeof(report));
        fuse_name_reported(this, &report, fuse_ago(now, be32toh(report.age)));
    }
    fuse_serve_queues();
}

/* Whether the kernel has forgotten the lost names of a scope that were known at
 * that time. With a node ID: only the name of that node. */
gf_boolean_t
fuse_names_are_expired(int scope, uint64_t time, uint64_t nodeid)
{
    fuse_expiry_t *expiry = NULL;
    gf_boolean_t remains = _gf_false;
    uint64_t now = gf_now_ns();

    pthread_mutex_lock(&mutex);
    list_for_each_entry(expiry, &expiries, list)
    {
        remains = expiry->scope == scope && expiry->learned <= time &&
                  now < expiry->until && (!nodeid || expiry->nodeid == nodeid);
        if (remains)
            break;
    }
    pthread_mutex_unlock(&mutex);
    return !remains;
}

/* Returns the scopes in which the kernel still has a lost name of a folder. */
gf_scopes_t
fuse_expiring_scopes(void)
{
    fuse_expiry_t *expiry = NULL;
    gf_scopes_t scopes = {0};
    uint64_t now = gf_now_ns();

    pthread_mutex_lock(&mutex);
    list_for_each_entry(expiry, &expiries, list)
    {
        if (expiry->is_folder && now < expiry->until)
            gf_scopes_add(&scopes, expiry->scope);
    }
    pthread_mutex_unlock(&mutex);
    return scopes;
}

/* -- guards: see fuse-lock-names.c */

/* Guards the lost names of one folder that has no guard from that time on.
 * Returns its node ID, or 0. */
static uint64_t
fuse_guard_next_folder(int scope, uint64_t time)
{
    fuse_expiry_t *expiry = NULL;
    uint64_t folder = 0;

    pthread_mutex_lock(&mutex);
    list_for_each_entry(expiry, &expiries, list)
    {
        if (expiry->scope != scope || expiry->guarded >= time ||
            expiry->learned > time || (folder && expiry->parent != folder))
            continue;
        folder = expiry->parent;
        guards += !expiry->guarded;
        expiry->guarded = time;
    }
    pthread_mutex_unlock(&mutex);
    return folder;
}

void
fuse_guard_lost_names(xlator_t *this, int scope)
{
    uint64_t now = gf_now_ns();
    uint64_t folder = 0;

    while ((folder = fuse_guard_next_folder(scope, now)))
        fuse_drop_attr(this, folder);
}

/* The kernel may not cache the attributes of such a folder. */
gf_boolean_t
fuse_folder_is_guarded(uint64_t nodeid)
{
    gf_boolean_t is_guarded = _gf_false;
    fuse_expiry_t *expiry = NULL;
    uint64_t now = gf_now_ns();

    if (!guards)
        return _gf_false;
    pthread_mutex_lock(&mutex);
    list_for_each_entry(expiry, &expiries, list)
    {
        is_guarded = expiry->guarded && expiry->parent == nodeid &&
                     now < expiry->until;
        if (is_guarded)
            break;
    }
    pthread_mutex_unlock(&mutex);
    return is_guarded;
}
