/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The commands of fuse-bulk.c that concern homes. Their folder is a shelf, and
 * homes.py in gluster_sidecar/claims/store has the other side.
 *
 *   get sets/              "SET IS_LEAVING HAS_OLD_CLIENTS SIZE FREE INODES
 *                          FREE_INODES HOST:PATH..." for each. The size is 0
 *                          for one that is down
 *   get home/NAME          "SET GROUP", or nothing for a spread folder
 *   get names/SET/I/N      part I of N of the names on that set, each with a 0
 *   set settle/NAME/SET    creates the folder. The value is its group
 *   set mark/NAME          makes a folder a home, on a volume of one set */

#include <glusterfs/home-marks.h>

#include "fuse-bulk.h"

/* Follows SET if no other set can have the name, so that none is asked. */
#define ONLY_THERE "only"
#define LISTING_BYTES (128 * 1024)

static xlator_t *
fuse_take_set(fuse_bulk_t *call)
{
    char *name = strsep(&call->arguments, "/");
    xlator_list_t *set = call->dht->children;

    while (name && set && strcmp(fuse_set_name(set->xlator), name))
        set = set->next;
    return name && set ? set->xlator : NULL;
}

static gf_boolean_t
fuse_set_is_leaving(fuse_bulk_t *call, xlator_t *set)
{
    return gf_option_lists(call->dht, "decommissioned-bricks", set->name,
                           strlen(set->name));
}

static int
fuse_print_set(fuse_bulk_t *call, xlator_t *set)
{
    loc_t root = {
        .path = "/", .inode = call->state->itable->root, .gfid[15] = 1};
    gf_switch_result_t bricks = gf_await_late_mounts(call->state->this,
                                                     set->graph, set);
    xlator_list_t alone = {set};
    xlator_list_t *copy = set->children ?: &alone;
    struct statvfs room;
    char *host = NULL;
    char *path = NULL;
    int ret = syncop_statfs(set, &root, &room, NULL, NULL);

    if (ret < 0 && ret != -ENOTCONN)
        return ret;
    if (ret < 0)
        room = (struct statvfs){0};
    ret = fuse_bulk_print(
        call, "%s %d %d %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64,
        fuse_set_name(set), fuse_set_is_leaving(call, set),
        !(bricks.has_majority && bricks.respects_homes),
        room.f_blocks * room.f_frsize, room.f_bavail * room.f_frsize,
        room.f_files, room.f_favail);
    for (; copy && !ret; copy = copy->next) {
        if (!dict_get_str(copy->xlator->options, "remote-host", &host) &&
            !dict_get_str(copy->xlator->options, "remote-subvolume", &path))
            ret = fuse_bulk_print(call, " %s:%s", host, path);
    }
    return ret ?: fuse_bulk_print(call, "\n");
}

int
fuse_homes_sets(fuse_bulk_t *call)
{
    int ret = 0;

    for (xlator_list_t *set = call->dht->children; set && !ret; set = set->next)
        ret = fuse_print_set(call, set->xlator);
    return ret;
}

int
fuse_homes_names(fuse_bulk_t *call)
{
    xlator_t *set = fuse_take_set(call);
    gf_dirent_t *entry = NULL;
    gf_dirent_t entries;
    unsigned parts = 0;
    unsigned part = 0;
    off_t offset = 0;
    fd_t *fd = NULL;
    int ret = 0;

    if (!set)
        return -ENODEV;
    if (sscanf(call->arguments ?: "", "%u/%u", &part, &parts) != 2 || !parts)
        return -EINVAL;
    if (!(fd = fd_create(call->state->loc.inode, 0)))
        return -ENOMEM;
    INIT_LIST_HEAD(&entries.list);
    ret = syncop_opendir(set, &call->state->loc, fd, NULL, NULL);
    while (ret >= 0 && (ret = syncop_readdir(set, fd, LISTING_BYTES, offset,
                                             &entries, NULL, NULL)) > 0) {
        list_for_each_entry(entry, &entries.list, list)
        {
            offset = entry->d_off;
            if (ret >= 0 && !inode_dir_or_parentdir(entry) &&
                gf_name_hash(entry->d_name) % parts == part)
                ret = fuse_bulk_print(call, "%s%c", entry->d_name, '\0');
        }
        gf_dirent_free(&entries);
    }
    fd_unref(fd);
    return ret;
}

/* -- one folder */

/* Takes the name from the arguments, and gives it a new inode. */
static int
fuse_take_name(fuse_bulk_t *call, loc_t *loc)
{
    inode_t *shelf = call->state->loc.inode;
    char *name = strsep(&call->arguments, "/");

    if (!name || !*name || *name == '.')
        return -EINVAL;
    loc->parent = inode_ref(shelf);
    gf_uuid_copy(loc->pargfid, shelf->gfid);
    if (!(loc->inode = inode_new(shelf->table)) ||
        inode_path(shelf, name, (char **)&loc->path) <= 0)
        return -ENOMEM;
    loc->name = strrchr(loc->path, '/') + 1;
    return 0;
}

static int
fuse_link_folder(loc_t *loc, struct iatt *attr)
{
    inode_t *linked = NULL;

    if (!IA_ISDIR(attr->ia_type))
        return -ENOTDIR;
    if (!(linked = inode_link(loc->inode, loc->parent, loc->name, attr)))
        return -ESTALE;
    inode_unref(loc->inode);
    loc->inode = linked;
    gf_uuid_copy(loc->gfid, linked->gfid);
    return 0;
}

/* Sets *home to NULL for a spread folder, and else fills `group`. */
static int
fuse_find_home(fuse_bulk_t *call, loc_t *loc, xlator_t **home, char *group)
{
    dict_t *keys = dict_new();
    dict_t *xattrs = NULL;
    data_t *mark = NULL;
    struct iatt attr;
    int ret = -ENOMEM;

    if (keys && !dict_set_int8(keys, GF_HOME_MARK, 0))
        ret = syncop_lookup(call->dht, loc, &attr, NULL, keys, &xattrs);
    *home = NULL;
    if (!ret && xattrs && (mark = dict_get_sizen(xattrs, GF_HOME_MARK))) {
        *home = gf_home_of(loc->inode) ?: FIRST_CHILD(call->dht);
        snprintf(group, GF_GROUP_MAX + 1, "%.*s", (int)mark->len, mark->data);
    }
    ret = ret ?: fuse_link_folder(loc, &attr);
    /* On a volume of one set, DHT has left this to us. */
    if (!ret && mark && gf_group_is_released(call->dht, group, strlen(group))) {
        ret = gf_remove_mark(*home, loc->inode);
        *home = NULL;
    }
    if (xattrs)
        dict_unref(xattrs);
    if (keys)
        dict_unref(keys);
    return ret;
}

int
fuse_homes_home(fuse_bulk_t *call)
{
    char group[GF_GROUP_MAX + 1];
    xlator_t *home = NULL;
    loc_t loc = {0};
    int ret = fuse_take_name(call, &loc)
                  ?: fuse_find_home(call, &loc, &home, group);

    loc_wipe(&loc);
    return ret || !home
               ? ret
               : fuse_bulk_print(call, "%s %s", fuse_set_name(home), group);
}

/* No client would look for a home in another folder. */
static int
fuse_check_shelf(fuse_bulk_t *call, xlator_t *set)
{
    loc_t shelf = {.inode = call->state->loc.inode};
    dict_t *keys = dict_new();
    dict_t *xattrs = NULL;
    char *hint = NULL;
    int ret = -ENOMEM;

    gf_uuid_copy(shelf.gfid, shelf.inode->gfid);
    if (keys && !dict_set_int8(keys, GF_HOME_HINT, 0))
        ret = syncop_lookup(set, &shelf, NULL, NULL, keys, &xattrs);
    if (!ret &&
        (!xattrs || dict_get_str_sizen(xattrs, GF_HOME_HINT, &hint) ||
         (strcmp(hint, GF_CLAIMS_SHELF) && strcmp(hint, GF_SCRATCH_SHELF))))
        ret = -EPERM;
    if (xattrs)
        dict_unref(xattrs);
    if (keys)
        dict_unref(keys);
    return ret;
}

/* Adds the call's value to `xattrs` as a mark, unless its group is released. */
static int
fuse_add_mark(fuse_bulk_t *call, xlator_t *set, dict_t *xattrs)
{
    data_t *group = dict_get(call->state->xattr, call->state->name);
    gf_switch_result_t bricks;

    if (!group || !group->len || group->len > GF_GROUP_MAX ||
        strspn(strndupa(group->data, group->len), GF_GROUP_LETTERS) <
            group->len)
        return -EINVAL;
    if (gf_group_is_released(call->dht, group->data, group->len))
        return 0;
    bricks = gf_await_late_mounts(call->state->this, set->graph, set);
    if (!bricks.has_majority)
        return -ENOTCONN;
    if (!bricks.admits_homes)
        return -EBUSY;
    return fuse_check_shelf(call, set) ?: dict_set(xattrs, GF_HOME_MARK, group);
}

static int
fuse_make_folder(fuse_bulk_t *call, loc_t *loc, xlator_t *set, dict_t *xdata)
{
    xlator_t *top = call->state->active_subvol;
    gf_boolean_t is_home = dict_get_sizen(xdata, GF_HOME_MARK) != NULL;
    uint64_t place = is_home ? (uintptr_t)set : GF_IS_SPREAD;
    dict_t *stored = NULL;
    struct iatt attr;
    int ret = 0;

    gf_uuid_generate(call->state->gfid);
    inode_ctx_set1(loc->inode, call->dht, &place);
    ret = dict_set_gfuuid(xdata, "gfid-req", call->state->gfid, true)
              ?: syncop_mkdir(top, loc, 0700, &attr, xdata, NULL)
                     ?: fuse_link_folder(loc, &attr);
    /* A brick creates the folder even if it has no room for the mark. */
    if (!ret && is_home &&
        (ret = syncop_getxattr(set, loc, &stored, GF_HOME_MARK, NULL, NULL)) <
            0) {
        syncop_rmdir(top, loc, 0, NULL, NULL);
        inode_unlink(loc->inode, loc->parent, loc->name);
    }
    if (stored)
        dict_unref(stored);
    set = is_home ? set : call->dht;
    return min(ret, 0)
               ?: gf_sync_folder(set, loc->inode)
                      ?: gf_sync_folder(set, loc->parent);
}

int
fuse_homes_settle(fuse_bulk_t *call)
{
    dict_t *xdata = dict_new();
    xlator_t *set = NULL;
    loc_t loc = {0};
    int ret = xdata ? fuse_take_name(call, &loc) : -ENOMEM;

    if (!ret && !(set = fuse_take_set(call)))
        ret = -ENODEV;
    if (!ret && strcmp(call->arguments ?: "", ONLY_THERE)) {
        ret = syncop_lookup(call->dht, &loc, NULL, NULL, NULL, NULL);
        ret = ret == -ENOENT ? 0 : (ret ?: -EEXIST);
    }
    ret = ret ?: fuse_add_mark(call, set, xdata);
    if (!ret && dict_get_sizen(xdata, GF_HOME_MARK) &&
        fuse_set_is_leaving(call, set))
        ret = -EROFS;
    ret = ret ?: fuse_make_folder(call, &loc, set, xdata);
    loc_wipe(&loc);
    if (xdata)
        dict_unref(xdata);
    return ret;
}

/* No mount uses a second set before this one has changed its graph. */
int
fuse_homes_mark(fuse_bulk_t *call)
{
    xlator_t *set = FIRST_CHILD(call->dht);
    char group[GF_GROUP_MAX + 1];
    dict_t *xattrs = dict_new();
    xlator_t *home = NULL;
    loc_t loc = {0};
    int ret = xattrs ? fuse_take_name(call, &loc) : -ENOMEM;

    ret = ret ?: fuse_find_home(call, &loc, &home, group);
    if (!ret && !home && call->dht->children->next)
        ret = -EXDEV;
    if (!ret && !home)
        ret = fuse_add_mark(call, set, xattrs);
    if (!ret && xattrs->count)
        ret = syncop_setxattr(set, &loc, xattrs, 0, NULL, NULL);
    ret = min(ret, 0) ?: gf_sync_folder(home ?: set, loc.inode);
    loc_wipe(&loc);
    if (xattrs)
        dict_unref(xattrs);
    return ret;
}
