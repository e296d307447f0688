/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* GlusterFS takes some names of attributes and files as commands, and hardly
 * checks who gives them. A mount that serves pods refuses those names. */

#include "fuse-bridge.h"
#include "fuse-session.h"

#include <glusterfs/glusterfs-acl.h>
#include <glusterfs/syscall.h>

#define REAL_FILENAME GF_XATTR_GET_REAL_FILENAME_KEY "*"

enum { GET = 1, SET = 2, REMOVE = 4, LIST = 8, ALL = 15 };

/* The first match decides. Any other name is refused. */
static const struct {
    const char *pattern;
    int allowed;
} xattr_rules[] = {
    /* Geo-replication's. A brick stores them, but never returns them. */
    {"*.glusterfs.*.[sx]time", 0},
    {"*.glusterfs.*.entry_stime", 0},
    {"*.glusterfs.lockinfo", 0},
    {"*.glusterfs.volume-mark.*", 0},

    {"user.*", ALL},
    {"security.*", ALL},
    {"trusted.overlay.*", ALL},
    {POSIX_ACL_ACCESS_XATTR, ALL},
    {POSIX_ACL_DEFAULT_XATTR, ALL},

    {GF_XATTR_PATHINFO_KEY, GET},
    {GF_XATTR_USER_PATHINFO_KEY, GET},
    {GF_XATTR_NODE_UUID_KEY, GET},
    {GF_XATTR_LIST_NODE_UUIDS_KEY, GET},
    {VIRTUAL_GFID_XATTR_KEY, GET},
    {VIRTUAL_GFID_XATTR_KEY_STR, GET},
    {GF_AFR_SBRAIN_STATUS, GET},
    {REAL_FILENAME, GET},

    /* fuse-bulk.c answers these itself, and only to our own programs. */
    {"system.gluster.*", GET | SET},
};

/* This is not an option, so that no mount option can turn it off. */
static gf_boolean_t
fuse_serves_pods(xlator_t *this)
{
    fuse_private_t *priv = this->private;

    return fuse_session_is_kept() || priv->claims != FUSE_CLAIMS_HIDDEN;
}

static int
fuse_xattr_error(const char *name, int operation)
{
    for (int i = 0; i < sizeof(xattr_rules) / sizeof(*xattr_rules); i++) {
        if (!fnmatch(xattr_rules[i].pattern, name, 0))
            return xattr_rules[i].allowed & operation ? 0 : EOPNOTSUPP;
    }
    return EOPNOTSUPP;
}

/* DHT takes NAME@VOLUME-dht:SUBVOLUME to mean NAME on that subvolume. */
static int
fuse_entry_error(xlator_t *this, const char *name)
{
    const char *volume = this->ctx->cmd_args.volfile_id;
    char infix[PATH_MAX];

    if (!volume || !strchr(name, '@'))
        return 0;
    volume += strspn(volume, "/");
    snprintf(infix, sizeof(infix), "@%s-dht:%s-", volume, volume);
    return strstr(name, infix) ? EINVAL : 0;
}

/* Returns the error for a request with a refused name, else 0. This comes
 * before the resolver, which would already look the name up. */
int
fuse_filter_request(xlator_t *this, fuse_in_header_t *finh, const char *msg)
{
    if (!fuse_serves_pods(this))
        return 0;
    switch (finh->opcode) {
        case FUSE_GETXATTR:
            return fuse_xattr_error(msg + sizeof(struct fuse_getxattr_in), GET);
        case FUSE_SETXATTR:
            return fuse_xattr_error(msg + sizeof(struct fuse_setxattr_in), SET);
        case FUSE_REMOVEXATTR:
            return fuse_xattr_error(msg, REMOVE);
        case FUSE_LOOKUP:
            return fuse_entry_error(this, msg);
        default:
            return 0;
    }
}

/* Goes by the translator's context, because an option can rename .meta. */
static gf_boolean_t
fuse_is_meta_inode(inode_t *inode)
{
    xlator_t *top = inode->table->xl;
    uint64_t operations = 0;

    return !strcmp(top->type, "meta") &&
           !inode_ctx_get1(inode, top, &operations) && operations;
}

/* Whether the caller is root in the client's own container. */
static gf_boolean_t
fuse_is_operator(fuse_in_header_t *finh)
{
    struct stat ours, theirs;
    char path[32];

    snprintf(path, sizeof(path), "/proc/%" PRIu32 "/ns/mnt", finh->pid);
    return !finh->uid && !sys_stat("/proc/self/ns/mnt", &ours) &&
           !sys_stat(path, &theirs) && ours.st_ino == theirs.st_ino;
}

/* Returns the error for a resolved request that is refused, else 0. */
int
fuse_filter_resolved(fuse_state_t *state)
{
    uint32_t opcode = state->finh->opcode;
    inode_t *inode = state->loc.inode;

    if (!fuse_serves_pods(state->this))
        return 0;
    /* An earlier client may have left a dentry, or an unanswered lookup. */
    if (state->resolve.bname)
        return fuse_entry_error(state->this, state->resolve.bname);
    if (!inode)
        return 0;
    if ((opcode == FUSE_OPEN || opcode == FUSE_OPENDIR) &&
        fuse_is_meta_inode(inode) && !fuse_is_operator(state->finh))
        return EACCES;
    /* A brick would follow a symbolic link into its own file system. */
    if (opcode == FUSE_GETXATTR && !IA_ISDIR(inode->ia_type) &&
        !fnmatch(REAL_FILENAME, state->name, 0))
        return ENOTDIR;
    return 0;
}

/* A program that copies attributes must be able to set all that are listed. */
gf_boolean_t
fuse_hides_xattr(xlator_t *this, const char *name)
{
    return fuse_serves_pods(this) && fuse_xattr_error(name, LIST);
}
