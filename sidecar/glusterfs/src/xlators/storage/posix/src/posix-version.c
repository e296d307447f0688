/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The version of a file's contents. It depends on no clock, and lives in memory
 * alone: an inode that is read anew gets a version that was never in use. */

#include <glusterfs/sharing.h>

#include "posix.h"

#define APPENDS_SECONDS 60
#define NOBODY 0

static uint64_t last_version;
static pthread_once_t seeded = PTHREAD_ONCE_INIT;

static void
posix_seed_versions(void)
{
    uuid_t random;

    gf_uuid_generate(random);
    memcpy(&last_version, random, sizeof(last_version));
}

static uint64_t
posix_next_version(void)
{
    pthread_once(&seeded, posix_seed_versions);
    return __atomic_add_fetch(&last_version, 1, __ATOMIC_RELAXED);
}

/* A heal is nobody's own change, even if a client runs it. */
static uint64_t
posix_client_of(call_frame_t *frame)
{
    client_t *client = frame ? frame->root->client : NULL;
    uint64_t hash = 14695981039346656037ULL; /* FNV-1a */
    const char *next = NULL;

    if (!client || frame->root->pid < 0)
        return NOBODY;
    for (next = client->client_uid; *next; next++)
        hash = (hash ^ (unsigned char)*next) * 1099511628211ULL;
    return hash;
}

/* Returns with the inode's lock held, unless it returns NULL. */
static posix_version_t *
posix_version_lock(xlator_t *this, inode_t *inode)
{
    posix_inode_ctx_t *ctx = NULL;

    LOCK(&inode->lock);
    if (__posix_inode_ctx_get_all(inode, this, &ctx)) {
        UNLOCK(&inode->lock);
        return NULL;
    }
    if (!ctx->version.latest)
        ctx->version.latest = posix_next_version();
    return &ctx->version;
}

/* Call it before the inode is linked, when no other request can use it. */
void
posix_note_creator(call_frame_t *frame, xlator_t *this, inode_t *inode)
{
    posix_version_t *version = posix_version_lock(this, inode);

    if (!version)
        return;
    version->writer = posix_client_of(frame);
    version->before = GF_CREATORS_VERSION;
    UNLOCK(&inode->lock);
}

/* Call it after the change, and before the reply. Without a frame, the change
 * is nobody's own. */
void
posix_contents_changed(call_frame_t *frame, xlator_t *this, inode_t *inode)
{
    uint64_t client = posix_client_of(frame);
    posix_version_t *version = posix_version_lock(this, inode);

    if (!version)
        return;
    if (version->writer != client) {
        version->writer = client;
        version->before = version->latest;
    }
    version->latest = posix_next_version();
    UNLOCK(&inode->lock);
    /* A reader's kernel would pad a file that shrinks with zeros, too. */
    if (client != NOBODY && (frame->root->op == GF_FOP_TRUNCATE ||
                             frame->root->op == GF_FOP_FTRUNCATE))
        posix_note_appender(frame, this, inode);
}

void
posix_note_appender(call_frame_t *frame, xlator_t *this, inode_t *inode)
{
    uint64_t client = posix_client_of(frame);
    posix_version_t *version = posix_version_lock(this, inode);

    if (!version)
        return;
    if (version->appenders[0].client != client)
        version->appenders[1] = version->appenders[0];
    version->appenders[0].client = client;
    version->appenders[0].time = gf_time();
    UNLOCK(&inode->lock);
}

void
posix_note_opener(call_frame_t *frame, struct posix_fd *pfd)
{
    pfd->opener = posix_client_of(frame);
}

/* Whether another client has the file open with one of these flags, or in any
 * way if there are none. */
gf_boolean_t
posix_is_open_elsewhere(call_frame_t *frame, xlator_t *this, inode_t *inode,
                        int flags)
{
    uint64_t client = posix_client_of(frame);
    gf_boolean_t is_open = _gf_false;
    struct posix_fd *pfd = NULL;
    fd_t *fd = NULL;

    LOCK(&inode->lock);
    list_for_each_entry(fd, &inode->fd_list, inode_list)
    {
        if ((!flags || fd->flags & flags) && (pfd = fd_ctx_get_ptr(fd, this)) &&
            (is_open = pfd->opener != NOBODY && pfd->opener != client))
            break;
    }
    UNLOCK(&inode->lock);
    return is_open;
}

/* Call it before reading the file. Leaves the version 0 if it is unknown. */
void
posix_get_version(call_frame_t *frame, xlator_t *this, inode_t *inode,
                  uint64_t *number, gf_boolean_t *appends)
{
    struct posix_private *priv = this->private;
    uint64_t client = posix_client_of(frame);
    posix_version_t *version = NULL;
    int other = 0;

    /* Its writes do not count their changes. */
    if (priv->aio_configured || !(version = posix_version_lock(this, inode)))
        return;

    *number = (client != NOBODY && client == version->writer) ? version->before
                                                              : version->latest;
    other = (version->appenders[0].client == client);
    *appends = gf_time() < version->appenders[other].time + APPENDS_SECONDS;
    UNLOCK(&inode->lock);
    *appends |= posix_is_open_elsewhere(frame, this, inode, O_WRONLY | O_RDWR);
}

/* Whether an open gets ETXTBSY. The caller's own kernel refuses it for its own
 * programs, and keeps the descriptor of an execve() while they run. */
gf_boolean_t
posix_is_busy_program(call_frame_t *frame, xlator_t *this, inode_t *inode,
                      dict_t *xdata)
{
    if (xdata && dict_get_sizen(xdata, GF_UNLESS_WRITTEN))
        return posix_is_open_elsewhere(frame, this, inode, O_WRONLY | O_RDWR);
    return xdata && dict_get_sizen(xdata, GF_UNLESS_RUNNING) &&
           posix_is_open_elsewhere(frame, this, inode, O_FMODE_EXEC);
}
