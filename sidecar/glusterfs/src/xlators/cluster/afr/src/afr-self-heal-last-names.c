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
#include <glusterfs/syncop-utils.h>

/* A walk through a stale folder of the copy `child`. */
typedef struct {
    xlator_t *this;
    int child;
    call_frame_t *frame;
    loc_t *folder;
    loc_t *wanted;
} afr_walk_t;

static uint32_t
afr_occurrences(data_t *text, const char *word)
{
    size_t length = strlen(word);
    uint32_t count = 0;

    for (size_t at = 0; text && at + length <= text->len; at++)
        count += !memcmp(text->data + at, word, length);
    return count;
}

/* Visits all that is below a folder, until `visit` returns other than 0. */
static int
afr_walk_below(afr_walk_t *walk, uuid_t gfid,
               int (*visit)(xlator_t *, gf_dirent_t *, loc_t *, void *))
{
    afr_private_t *priv = walk->this->private;
    inode_t *inode = inode_new(walk->this->itable);
    struct iatt type = {.ia_type = IA_IFDIR};
    loc_t folder = {0};
    int ret = -ENOMEM;

    gf_uuid_copy(type.ia_gfid, gfid);
    gf_uuid_copy(folder.gfid, gfid);
    if (inode) { /* entries can only be linked to a linked folder */
        folder.inode = inode_link(inode, NULL, NULL, &type);
        inode_unref(inode);
    }
    if (folder.inode)
        ret = syncop_ftw(priv->children[walk->child], &folder,
                         GF_CLIENT_PID_SELF_HEALD, walk, visit);
    loc_wipe(&folder);
    return ret;
}

static int
afr_stop_at_file(xlator_t *subvol, gf_dirent_t *entry, loc_t *parent,
                 void *data)
{
    loc_t *file = ((afr_walk_t *)data)->wanted;

    return !gf_uuid_compare(entry->d_stat.ia_gfid, file->gfid);
}

/* Returns 1 if that copy's hidden folder holds the file, or for NULL anything.
 * Otherwise returns 0, or an error. */
static int
afr_hides(xlator_t *this, int child, loc_t *file)
{
    afr_walk_t walk = {.this = this, .child = child, .wanted = file};
    inode_t *hidden = NULL;
    int ret = afr_anon_inode_create(this, child, &hidden);

    if (!ret && hidden)
        ret = file ? afr_walk_below(&walk, hidden->gfid, afr_stop_at_file)
                   : afr_selfheal_has_entries(this, child, hidden);
    else if (ret != -ENOTCONN) /* it has no room for that folder */
        ret = 0;
    if (hidden)
        inode_unref(hidden);
    return ret;
}

/* Returns 1 if all the file's names on that copy are in the heal's hidden
 * folder, or below it. Otherwise returns 0, or an error.
 *
 * A brick records only so many names. The others count as hidden if all of
 * those are: that can keep a name too many, but loses no file. */
static int
afr_is_hidden_on(xlator_t *this, int child, loc_t *file)
{
    afr_private_t *priv = this->private;
    struct iatt found = {0};
    dict_t *reply = NULL;
    data_t *paths = NULL;
    uint32_t hidden = 0;
    uint32_t recorded = 0;
    int ret = syncop_lookup(priv->children[child], file, &found, NULL, NULL,
                            NULL);

    if (ret < 0)
        return ret == -ENOTCONN ? ret : 0;
    ret = syncop_getxattr(priv->children[child], file, &reply,
                          GFID2PATH_VIRT_XATTR_KEY, NULL, NULL);
    if (ret == -ENODATA) /* it has recorded none */
        return afr_hides(this, child, file);
    if (!reply)
        return ret == -ENOTCONN ? ret : 0;
    paths = dict_get_sizen(reply, GFID2PATH_VIRT_XATTR_KEY);
    hidden = afr_occurrences(paths, priv->anon_inode_name);
    recorded = 1 + afr_occurrences(paths, ":/");
    dict_unref(reply);
    return hidden &&
           (IA_ISDIR(found.ia_type) || hidden >= min(recorded, found.ia_nlink));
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

/* Moves the file to a new name in the folder of `beside`, on all copies. */
static int
afr_recover_name(call_frame_t *frame, int child, loc_t *name, uuid_t gfid,
                 loc_t *beside)
{
    afr_private_t *priv = frame->this->private;
    char text[NAME_MAX + 1];
    loc_t other = {.parent = beside->parent, .name = text};
    int ret = 0;

    snprintf(text, sizeof(text), "%.200s.recovered-%s", name->name,
             uuid_utoa(gfid));
    gf_uuid_copy(other.pargfid, beside->pargfid);
    ret = syncop_rename(priv->children[child], name, &other, NULL, NULL)
              ?: afr_spread_name(frame, child, &other);
    gf_log(frame->this->name, GF_LOG_WARNING,
           "moving the last name of a file to %s/%s: %s",
           uuid_utoa(other.pargfid), text, strerror(-ret));
    return ret;
}

static int
afr_keep_last_name(call_frame_t *frame, int child, loc_t *name, uuid_t gfid)
{
    int ret = afr_spread_name(frame, child, name);

    if (ret == -EEXIST)
        return afr_recover_name(frame, child, name, gfid, name);
    gf_log(frame->this->name, GF_LOG_WARNING,
           "keeping %s/%s, the last name of its file: %s",
           uuid_utoa(name->pargfid), name->name, strerror(-ret));
    return ret;
}

static int
afr_stop_at_entry(xlator_t *subvol, gf_dirent_t *entry, loc_t *parent,
                  void *data)
{
    return 1;
}

/* Returns 1 if that copy has entries in the folder, 0, or an error. */
int
afr_selfheal_has_entries(xlator_t *this, int child, inode_t *inode)
{
    afr_private_t *priv = this->private;
    loc_t folder = {.inode = inode};

    gf_uuid_copy(folder.gfid, inode->gfid);
    return syncop_dir_scan(priv->children[child], &folder,
                           GF_CLIENT_PID_SELF_HEALD, NULL, afr_stop_at_entry);
}

/* Whether a copy besides `child` says that it does not have the file. */
static gf_boolean_t
afr_is_missing_elsewhere(xlator_t *this, int child, loc_t *file)
{
    afr_private_t *priv = this->private;
    int ret = 0;

    for (int i = 0; i < priv->child_count; i++) {
        if (i != child)
            ret = syncop_lookup(priv->children[i], file, NULL, NULL, NULL,
                                NULL);
        if (ret == -ENOENT || ret == -ESTALE)
            return _gf_true;
    }
    return _gf_false;
}

/* Returns 1 if all copies but `child` hide something, 0, or an error. */
static int
afr_others_hide_entries(xlator_t *this, int child)
{
    afr_private_t *priv = this->private;
    int ret = 1;

    for (int i = 0; ret == 1 && i < priv->child_count; i++) {
        if (i != child)
            ret = afr_hides(this, i, NULL);
    }
    return ret;
}

static int
afr_recover_if_last(xlator_t *subvol, gf_dirent_t *entry, loc_t *parent,
                    void *data)
{
    afr_walk_t *walk = data;
    loc_t file = {.inode = entry->inode};
    loc_t name = {.parent = parent->inode, .name = entry->d_name};
    int ret = 0;

    gf_uuid_copy(file.gfid, entry->d_stat.ia_gfid);
    gf_uuid_copy(name.pargfid, parent->gfid);
    if (file.inode && !gf_uuid_is_null(file.gfid))
        ret = afr_is_hidden_elsewhere(walk->this, walk->child, &file);
    return ret == 1 ? afr_recover_name(walk->frame, walk->child, &name,
                                       file.gfid, walk->folder)
                    : ret;
}

/* Takes the last names out of a folder that another copy has removed. In an
 * ordinary heal the source hides nothing, which spares the walk. */
static int
afr_recover_last_names(call_frame_t *frame, int child, loc_t *name,
                       loc_t *folder)
{
    afr_walk_t walk = {frame->this, child, frame, name};
    int ret = 0;

    if (afr_is_missing_elsewhere(frame->this, child, folder))
        ret = afr_others_hide_entries(frame->this, child);
    return ret == 1 ? afr_walk_below(&walk, folder->gfid, afr_recover_if_last)
                    : ret;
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
    inode_t *root = this->itable->root;
    gf_boolean_t is_folder = IA_ISDIR(stale->ia_type);
    off_t start = is_folder ? 0 : stale->ia_gfid[0];
    size_t length = is_folder ? 0 : 1;
    int ret = ENOMEM;
    call_frame_t *frame = afr_frame_create(this, &ret);
    char domain[] = "afr.last-name";

    gf_uuid_copy(file.gfid, stale->ia_gfid);
    ret = -ENOMEM;
    if (frame && file.inode) {
        /* Two heals could each count on the name that the other one hides. A
         * file locks one byte, and a folder all: it may hold any file. */
        afr_selfheal_inodelk(frame, this, root, domain, start, length, locked);
        ret = afr_is_hidden_elsewhere(this, child, &file);
        if (ret == 0 && is_folder)
            ret = afr_recover_last_names(frame, child, name, &file);
        if (ret == 1)
            ret = afr_keep_last_name(frame, child, name, file.gfid);
        else if (ret == 0)
            ret = hide(this, child, name, stale);
        afr_selfheal_uninodelk(frame, this, root, domain, start, length,
                               locked);
    }
    loc_wipe(&file);
    if (frame)
        AFR_STACK_DESTROY(frame);
    return ret;
}

static int
afr_stop_if_moved(xlator_t *subvol, gf_dirent_t *entry, loc_t *parent,
                  void *data)
{
    afr_walk_t *walk = data;
    loc_t file = {.inode = entry->inode};

    gf_uuid_copy(file.gfid, entry->d_stat.ia_gfid);
    return file.inode && !gf_uuid_is_null(file.gfid) &&
           !afr_is_missing_elsewhere(walk->this, walk->child, &file) &&
           (IA_ISDIR(entry->d_stat.ia_type) || entry->d_stat.ia_nlink == 1 ||
            afr_is_hidden_on(walk->this, walk->child, &file));
}

/* Whether a hidden folder of `child` may hold all its names of a file that all
 * other copies have. Without it, a heal from this copy would delete theirs. */
gf_boolean_t
afr_selfheal_holds_moved_files(xlator_t *this, int child, inode_t *inode)
{
    afr_walk_t walk = {.this = this, .child = child};

    return afr_walk_below(&walk, inode->gfid, afr_stop_if_moved) != 0;
}
