/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Notifications that change the kernel's caches.
 *
 * The kernel waits for locked pages and folders, that is, for the answers to
 * other requests. So no thread that delivers answers may send them: see
 * fuse-queues.c. */

#include <glusterfs/syscall.h>

#include "fuse-node.h"

#define STUCK_TIME (20 * MILLISECOND)

typedef struct {
    struct list_head list;
    uint64_t began;
} fuse_notice_t;

typedef struct {
    fuse_job_t job;
    uint64_t node;
} fuse_page_drop_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head notices = {&notices, &notices}; /* being sent */

/* Whether the kernel keeps an invalidation waiting. */
gf_boolean_t
fuse_invalidation_is_stuck(void)
{
    gf_boolean_t is_stuck = _gf_false;

    pthread_mutex_lock(&mutex);
    if (!list_empty(&notices))
        is_stuck = list_first_entry(&notices, fuse_notice_t, list)->began <
                   gf_now_ns() - STUCK_TIME;
    pthread_mutex_unlock(&mutex);
    return is_stuck;
}

static void
fuse_notify(xlator_t *this, int code, void *body, size_t size, char *rest,
            size_t rest_size)
{
    fuse_private_t *priv = this->private;
    struct fuse_out_header header = {.error = code};
    struct iovec parts[] = {
        {&header, sizeof(header)}, {body, size}, {rest, rest_size}};
    fuse_notice_t notice = {.began = gf_now_ns()};

    pthread_mutex_lock(&mutex);
    list_add_tail(&notice.list, &notices);
    pthread_mutex_unlock(&mutex);

    header.len = iov_length(parts, 3);
    if (sys_writev(priv->fd, parts, 3) < 0 && errno != ENOENT &&
        (errno != EFAULT || rest))
        gf_log(this->name, GF_LOG_WARNING, "invalidation failed: %s",
               strerror(errno));

    pthread_mutex_lock(&mutex);
    list_del(&notice.list);
    pthread_mutex_unlock(&mutex);
}

void
fuse_drop_inode(xlator_t *this, uint64_t nodeid, off_t pages_from)
{
    struct fuse_notify_inval_inode_out out = {.ino = nodeid, .off = pages_from};

    fuse_notify(this, FUSE_NOTIFY_INVAL_INODE, &out, sizeof(out), NULL, 0);
}

static void
fuse_drop_pages(xlator_t *this, fuse_job_t *job)
{
    fuse_page_drop_t *drop = caa_container_of(job, fuse_page_drop_t, job);

    fuse_drop_inode(this, drop->node, 0);
    GF_FREE(drop);
}

/* For any thread. */
void
fuse_drop_pages_later(xlator_t *this, uint64_t nodeid)
{
    fuse_page_drop_t *drop = GF_MALLOC(sizeof(*drop), gf_fuse_mt_node_t);

    if (drop) {
        *drop = (fuse_page_drop_t){{.run = fuse_drop_pages}, nodeid};
        fuse_enqueue(this, nodeid, &drop->job);
        fuse_serve_queues();
    }
}

/* This one waits for nothing. */
void
fuse_drop_attr(xlator_t *this, uint64_t nodeid)
{
    fuse_drop_inode(this, nodeid, -1);
}

/* Fills the page cache of a file of that length. */
void
fuse_store(xlator_t *this, uint64_t nodeid, data_t *contents)
{
    struct fuse_notify_store_out out = {.nodeid = nodeid,
                                        .size = contents->len};

    fuse_notify(this, FUSE_NOTIFY_STORE, &out, sizeof(out), contents->data,
                contents->len);
}

/* Raises the length that the kernel knows. Only a store does that, before it
 * copies the bytes. Ours could overwrite a newer write, so we give it none to
 * read: it fails with EFAULT, and leaves the page as it is. */
void
fuse_extend(xlator_t *this, uint64_t nodeid, uint64_t length)
{
    struct fuse_notify_store_out out = {
        .nodeid = nodeid, .offset = length - 1, .size = 1};

    fuse_notify(this, FUSE_NOTIFY_STORE, &out, sizeof(out), NULL, out.size);
}

/* This detaches the mounts on and below the name: see fuse-mounts.c. */
void
fuse_drop_dentry(xlator_t *this, uint64_t parent, char *name)
{
    struct fuse_notify_inval_entry_out out = {.parent = parent,
                                              .namelen = strlen(name)};

    fuse_notify(this, FUSE_NOTIFY_INVAL_ENTRY, &out, sizeof(out), name,
                out.namelen + 1);
}

/* Makes the kernel look the name up at its next use. Before protocol 7.38, it
 * drops the name instead, so one with a mount is left to time out. */
void
fuse_expire_dentry(xlator_t *this, uint64_t parent, char *name)
{
    fuse_private_t *priv = this->private;
    struct fuse_notify_inval_entry_out out = {
        .parent = parent,
        .namelen = strlen(name),
        .padding = 1, /* FUSE_EXPIRE_ONLY */
    };

    if (priv->proto_minor < 38 &&
        fuse_name_is_mounted(parent, name, gf_now_ns() - SLACK))
        gf_nanosleep(min(fuse_nanoseconds(priv->entry_timeout), NAME_TIME));
    else
        fuse_notify(this, FUSE_NOTIFY_INVAL_ENTRY, &out, sizeof(out), name,
                    out.namelen + 1);
}
