/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps heals from taking a file's last name.
 *
 * After a power cut, only some copies may know that a file has moved between
 * two folders. Each folder is healed from a source of its own, so the file can
 * be stale in both. A deleted file differs: some copy lacks it altogether. */

#include "afr.h"
#include "afr-self-heal.h"

/* Returns 1 if the file's only name on that copy is in the heal's hidden
 * folder, or below it. Otherwise returns 0, or an error. */
static int
afr_is_hidden_on(xlator_t *this, int child, loc_t *file)
{
    afr_private_t *priv = this->private;
    size_t length = strlen(priv->anon_inode_name);
    struct iatt found = {0};
    dict_t *reply = NULL;
    data_t *path = NULL;
    int ret = syncop_lookup(priv->children[child], file, &found, NULL, NULL,
                            NULL);

    if (ret >= 0 && (IA_ISDIR(found.ia_type) || found.ia_nlink == 1))
        ret = syncop_getxattr(priv->children[child], file, &reply,
                              GFID2PATH_VIRT_XATTR_KEY, NULL, NULL);
    if (!reply)
        return ret == -ENOTCONN ? ret : 0;
    path = dict_get_sizen(reply, GFID2PATH_VIRT_XATTR_KEY);
    ret = path && path->len > length + 1 &&
          !memcmp(path->data + 1, priv->anon_inode_name, length);
    dict_unref(reply);
    return ret;
}

/* Returns 1 if all copies but `child` have hidden the file, 0, or an error. */
static int
afr_is_hidden_elsewhere(xlator_t *this, int child, loc_t *file)
{
    afr_private_t *priv = this->private;
    int ret = 1;

    for (int i = 0; ret == 1 && i < priv->child_count; i++) {
        if (i != child)
            ret = afr_is_hidden_on(this, i, file);
    }
    return ret;
}

/* Gives the other copies the name that the file has on `child`. Fails with
 * EEXIST if one has another file there. */
static int
afr_spread_name(call_frame_t *frame, int child, loc_t *name)
{
    afr_private_t *priv = frame->this->private;
    struct afr_reply *replies = alloca0(priv->child_count * sizeof(*replies));
    unsigned char *sources = alloca0(priv->child_count);
    unsigned char *all = memset(alloca(priv->child_count), 1,
                                priv->child_count);
    inode_t *inode = afr_selfheal_unlocked_lookup_on(
        frame, name->parent, name->name, replies, all, NULL);
    int ret = inode ? 0 : -ENOMEM;

    for (int i = 0; !ret && i < priv->child_count; i++) {
        if (replies[i].op_ret == 0)
            ret = i == child ? 0 : -EEXIST;
        else if (i == child || replies[i].op_errno != ENOENT)
            ret = -replies[i].op_errno;
    }
    sources[child] = 1;
    for (int i = 0; !ret && i < priv->child_count; i++) {
        if (i != child)
            ret = afr_selfheal_recreate_entry(frame, i, child, sources,
                                              name->parent, name->name, inode,
                                              replies);
    }
    afr_replies_wipe(replies, priv->child_count);
    if (inode)
        inode_unref(inode);
    return ret;
}

static int
afr_keep_last_name(call_frame_t *frame, int child, loc_t *name, uuid_t gfid)
{
    xlator_t *this = frame->this;
    afr_private_t *priv = this->private;
    char text[NAME_MAX + 1];
    loc_t other = {.parent = name->parent, .name = text};
    int ret = afr_spread_name(frame, child, name);

    if (ret == -EEXIST) {
        snprintf(text, sizeof(text), "%.200s.recovered-%s", name->name,
                 uuid_utoa(gfid));
        gf_uuid_copy(other.pargfid, name->pargfid);
        ret = syncop_rename(priv->children[child], name, &other, NULL, NULL)
                  ?: afr_spread_name(frame, child, &other);
        name = &other;
    }
    gf_log(this->name, GF_LOG_WARNING,
           "keeping %s/%s, the last name of its file: %s",
           uuid_utoa(name->pargfid), name->name, strerror(-ret));
    return ret;
}

/* Takes a stale name from the copy `child` by calling `hide`, unless it is the
 * file's last. All copies get that one instead. */
int
afr_selfheal_hide_unless_last(xlator_t *this, int child, loc_t *name,
                              struct iatt *stale, afr_hide_t hide)
{
    afr_private_t *priv = this->private;
    unsigned char *locked = alloca0(priv->child_count);
    loc_t file = {.inode = afr_inode_find(this, stale->ia_gfid)};
    int ret = ENOMEM;
    call_frame_t *frame = afr_frame_create(this, &ret);
    char domain[] = "afr.last-name";

    gf_uuid_copy(file.gfid, stale->ia_gfid);
    ret = -ENOMEM;
    if (frame && file.inode) {
        /* Two heals could each count on the name that the other one hides. */
        afr_selfheal_inodelk(frame, this, file.inode, domain, 0, 0, locked);
        ret = afr_is_hidden_elsewhere(this, child, &file);
        if (ret == 1)
            ret = afr_keep_last_name(frame, child, name, file.gfid);
        else if (ret == 0)
            ret = hide(this, child, name, stale);
        afr_selfheal_uninodelk(frame, this, file.inode, domain, 0, 0, locked);
    }
    loc_wipe(&file);
    if (frame)
        AFR_STACK_DESTROY(frame);
    return ret;
}
