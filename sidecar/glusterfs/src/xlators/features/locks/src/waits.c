/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Reports the requests that have been waiting for an internal lock, in a file
 * that exists only while there are any. Each ends with a NUL:
 *
 *   SECONDS <tab> GFID <tab> CLIENT <tab> HOLDER <tab> NAME
 *
 * NAME is that of an entry lock, and HOLDER a client with a lock in the way.
 * Both may be empty. gluster_sidecar/daemon/lock_waits.py reads the file. */

#include <glusterfs/syscall.h>
#include <glusterfs/timer.h>

#include "locks.h"
#include "common.h"

#define WAITS_FILE "/run/gluster-sidecar/lock-waits.%d"
#define EVERY_SECONDS 5
#define MOST_WAITS 64

/* The inodes that may have waiting requests. A timer runs while there are any.
 * An inode's mutex comes before this one. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head watched = {&watched, &watched};
static gf_timer_t *timer;

typedef struct {
    FILE *file;
    char *text;
    size_t size;
    int count;
} pl_report_t;

static void
pl_report_wait(pl_report_t *report, pl_inode_t *pl_inode, time_t since,
               const char *client, const char *holder, const char *name)
{
    long long seconds = gf_time() - since;

    if (seconds >= EVERY_SECONDS && report->count++ < MOST_WAITS)
        fprintf(report->file, "%lld\t%s\t%s\t%s\t%s%c", seconds,
                uuid_utoa(pl_inode->gfid), client ?: "", holder ?: "",
                name ?: "", '\0');
}

/* Looks in that domain, or in all. Prefers another client to the waiter. */
static const char *
pl_inodelk_holder(pl_inode_t *pl_inode, pl_dom_list_t *only, void *client)
{
    const char *holder = NULL;
    pl_inode_lock_t *lock = NULL;
    pl_dom_list_t *dom = NULL;

    list_for_each_entry(dom, &pl_inode->dom_list, inode_list)
    {
        list_for_each_entry(lock, &dom->inodelk_list, list)
        {
            if ((!only || dom == only) && (!holder || lock->client != client))
                holder = lock->connection_id;
        }
    }
    return holder;
}

static const char *
pl_entrylk_holder(pl_dom_list_t *dom, const char *name)
{
    pl_entry_lock_t *lock = NULL;

    list_for_each_entry(lock, &dom->entrylk_list, domain_list)
    {
        if (!name || !lock->basename || !strcmp(name, lock->basename))
            return lock->connection_id;
    }
    return NULL;
}

/* Returns whether any request waits. */
static gf_boolean_t
pl_report_inode(pl_report_t *report, pl_inode_t *pl_inode)
{
    gf_boolean_t any = !list_empty(&pl_inode->waiting);
    pl_inode_lock_t *lock = NULL;
    pl_entry_lock_t *entry = NULL;
    pl_dom_list_t *dom = NULL;
    call_stub_t *stub = NULL;
    client_t *client = NULL;

    list_for_each_entry(stub, &pl_inode->waiting, list)
    {
        client = stub->frame->root->client;
        pl_report_wait(report, pl_inode, pl_inode->removal_time,
                       client ? client->client_uid : NULL,
                       pl_inodelk_holder(pl_inode, NULL, client), NULL);
    }
    list_for_each_entry(dom, &pl_inode->dom_list, inode_list)
    {
        list_for_each_entry(lock, &dom->blocked_inodelks, blocked_locks)
        {
            any = _gf_true;
            pl_report_wait(
                report, pl_inode, lock->blkd_time, lock->connection_id,
                pl_inodelk_holder(pl_inode, dom, lock->client)
                    ?: pl_inodelk_holder(pl_inode, NULL, lock->client),
                NULL);
        }
        list_for_each_entry(entry, &dom->blocked_entrylks, blocked_locks)
        {
            any = _gf_true;
            pl_report_wait(
                report, pl_inode, entry->blkd_time, entry->connection_id,
                pl_entrylk_holder(dom, entry->basename), entry->basename);
        }
    }
    return any;
}

static void
pl_write_report(pl_report_t *report)
{
    char path[64], draft[72];
    int fd = -1;

    snprintf(path, sizeof(path), WAITS_FILE, getpid());
    snprintf(draft, sizeof(draft), "%s~", path);
    if (!report->count) {
        sys_unlink(path);
        return;
    }
    fd = sys_open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0)
        return;
    if (sys_write(fd, report->text, report->size) == report->size)
        sys_rename(draft, path);
    sys_close(fd);
}

static void
pl_report_waits(void *ctx);

static void
__pl_report_later(glusterfs_ctx_t *ctx)
{
    struct timespec delay = {.tv_sec = EVERY_SECONDS};

    if (!timer && !list_empty(&watched))
        timer = gf_timer_call_after(ctx, delay, pl_report_waits, ctx);
}

static void
pl_report_waits(void *ctx)
{
    pl_report_t report = {0};
    pl_inode_t *pl_inode = NULL;
    pl_inode_t *next = NULL;

    report.file = open_memstream(&report.text, &report.size);

    pthread_mutex_lock(&mutex);
    list_for_each_entry_safe(pl_inode, next, &watched, watched)
    {
        if (!report.file || pthread_mutex_trylock(&pl_inode->mutex))
            continue;
        if (!pl_report_inode(&report, pl_inode))
            list_del_init(&pl_inode->watched);
        pthread_mutex_unlock(&pl_inode->mutex);
    }
    timer = NULL;
    __pl_report_later(ctx);
    pthread_mutex_unlock(&mutex);

    if (report.file && !fclose(report.file))
        pl_write_report(&report);
    free(report.text);
}

/* Call it with the inode's mutex held, when a request begins to wait. */
void
__pl_watch(xlator_t *this, pl_inode_t *pl_inode)
{
    pthread_mutex_lock(&mutex);
    if (list_empty(&pl_inode->watched))
        list_add_tail(&pl_inode->watched, &watched);
    __pl_report_later(this->ctx);
    pthread_mutex_unlock(&mutex);
}

void
pl_unwatch(pl_inode_t *pl_inode)
{
    pthread_mutex_lock(&mutex);
    list_del_init(&pl_inode->watched);
    pthread_mutex_unlock(&mutex);
}
