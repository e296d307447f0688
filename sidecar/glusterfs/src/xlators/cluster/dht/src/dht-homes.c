/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Hands the requests of a home straight to its set, as on a volume of one set.
 *
 * A home is a folder with a mark (homes.h), which no lookup heals to another
 * set. So nothing below it can appear there either. Each inode inherits its
 * home from the folder in which it is found or created, and keeps it for as
 * long as its graph lasts. A release therefore takes a new graph, and the
 * bricks keep the two apart: see server-late-mounts.c. */

#include <glusterfs/defaults.h>

#include "dht-homes.h"

#define LIST(items...) items

/* Defines an operation that goes to the home of `inode`, if that has one. */
#define AT_HOME(fop, inode, parameters, arguments...)                        \
    static int32_t dht_home_##fop(call_frame_t *frame, xlator_t *this,       \
                                  LIST parameters, dict_t *xdata)            \
    {                                                                        \
        xlator_t *home = gf_home_in(this, inode);                            \
                                                                             \
        if (!home)                                                           \
            return (dht_spread_fops.fop ?: default_##fop)(frame, this,       \
                                                          arguments, xdata); \
        STACK_WIND_TAIL(frame, home, home->fops->fop, arguments, xdata);     \
        return 0;                                                            \
    }

/* Returns the inode of a name, with the place that its folder gives it. */
static inode_t *
dht_inherit(xlator_t *this, loc_t *loc)
{
    uint64_t place = gf_place_of(this, loc->parent);

    if (!loc->parent || !loc->name)
        return loc->inode;
    if (place == GF_IS_CLAIMS_SHELF && !strcmp(loc->name, GF_SCRATCH_SHELF))
        place = GF_IS_SCRATCH_SHELF;
    else if (place == GF_IS_CLAIMS_SHELF || place == GF_IS_SCRATCH_SHELF)
        return loc->inode;
    else if (__is_root_gfid(loc->parent->gfid) &&
             !strcmp(loc->name, GF_CLAIMS_SHELF))
        place = GF_IS_CLAIMS_SHELF;
    if (place || gf_place_of(this, loc->inode))
        dht_set_place(this, loc->inode, place);
    return loc->inode;
}

/* clang-format off */
AT_HOME(access, loc->inode, (loc_t *loc, int32_t mask), loc, mask)
AT_HOME(copy_file_range, to->inode, (fd_t *from, off64_t start, fd_t *to,
        off64_t offset, size_t size, uint32_t flags),
        from, start, to, offset, size, flags)
AT_HOME(create, dht_inherit(this, loc), (loc_t *loc, int32_t flags, mode_t mode,
        mode_t umask, fd_t *fd), loc, flags, mode, umask, fd)
AT_HOME(discard, fd->inode, (fd_t *fd, off_t offset, size_t size),
        fd, offset, size)
AT_HOME(entrylk, loc->inode, (const char *domain, loc_t *loc, const char *name,
        entrylk_cmd cmd, entrylk_type type), domain, loc, name, cmd, type)
AT_HOME(fallocate, fd->inode, (fd_t *fd, int32_t mode, off_t offset,
        size_t size), fd, mode, offset, size)
AT_HOME(fentrylk, fd->inode, (const char *domain, fd_t *fd, const char *name,
        entrylk_cmd cmd, entrylk_type type), domain, fd, name, cmd, type)
AT_HOME(finodelk, fd->inode, (const char *domain, fd_t *fd, int32_t cmd,
        struct gf_flock *lock), domain, fd, cmd, lock)
AT_HOME(flush, fd->inode, (fd_t *fd), fd)
AT_HOME(fremovexattr, fd->inode, (fd_t *fd, const char *key), fd, key)
AT_HOME(fsetattr, fd->inode, (fd_t *fd, struct iatt *attr, int32_t valid),
        fd, attr, valid)
AT_HOME(fsetxattr, fd->inode, (fd_t *fd, dict_t *xattrs, int32_t flags),
        fd, xattrs, flags)
AT_HOME(fstat, fd->inode, (fd_t *fd), fd)
AT_HOME(fsync, fd->inode, (fd_t *fd, int32_t datasync), fd, datasync)
AT_HOME(fsyncdir, fd->inode, (fd_t *fd, int32_t datasync), fd, datasync)
AT_HOME(ftruncate, fd->inode, (fd_t *fd, off_t size), fd, size)
AT_HOME(fxattrop, fd->inode, (fd_t *fd, gf_xattrop_flags_t type,
        dict_t *xattrs), fd, type, xattrs)
AT_HOME(inodelk, loc->inode, (const char *domain, loc_t *loc, int32_t cmd,
        struct gf_flock *lock), domain, loc, cmd, lock)
AT_HOME(lease, loc->inode, (loc_t *loc, struct gf_lease *lease), loc, lease)
AT_HOME(lk, fd->inode, (fd_t *fd, int32_t cmd, struct gf_flock *lock),
        fd, cmd, lock)
AT_HOME(mknod, dht_inherit(this, loc), (loc_t *loc, mode_t mode, dev_t device,
        mode_t umask), loc, mode, device, umask)
AT_HOME(open, loc->inode, (loc_t *loc, int32_t flags, fd_t *fd), loc, flags, fd)
AT_HOME(opendir, loc->inode, (loc_t *loc, fd_t *fd), loc, fd)
AT_HOME(readdir, fd->inode, (fd_t *fd, size_t size, off_t offset),
        fd, size, offset)
AT_HOME(readlink, loc->inode, (loc_t *loc, size_t size), loc, size)
AT_HOME(readv, fd->inode, (fd_t *fd, size_t size, off_t offset, uint32_t flags),
        fd, size, offset, flags)
AT_HOME(removexattr, loc->inode, (loc_t *loc, const char *key), loc, key)
AT_HOME(rmdir, dht_inherit(this, loc), (loc_t *loc, int flags), loc, flags)
AT_HOME(seek, fd->inode, (fd_t *fd, off_t offset, gf_seek_what_t what),
        fd, offset, what)
AT_HOME(setattr, loc->inode, (loc_t *loc, struct iatt *attr, int32_t valid),
        loc, attr, valid)
AT_HOME(setxattr, loc->inode, (loc_t *loc, dict_t *xattrs, int32_t flags),
        loc, xattrs, flags)
AT_HOME(stat, loc->inode, (loc_t *loc), loc)
AT_HOME(statfs, loc->inode, (loc_t *loc), loc)
AT_HOME(symlink, dht_inherit(this, loc), (const char *target, loc_t *loc,
        mode_t umask), target, loc, umask)
AT_HOME(truncate, loc->inode, (loc_t *loc, off_t size), loc, size)
AT_HOME(unlink, loc->parent, (loc_t *loc, int flags), loc, flags)
AT_HOME(writev, fd->inode, (fd_t *fd, struct iovec *vector, int32_t count,
        off_t offset, uint32_t flags, struct iobref *buffers),
        fd, vector, count, offset, flags, buffers)
AT_HOME(xattrop, loc->inode, (loc_t *loc, gf_xattrop_flags_t type,
        dict_t *xattrs), loc, type, xattrs)
AT_HOME(zerofill, fd->inode, (fd_t *fd, off_t offset, off_t size),
        fd, offset, size)
/* clang-format on */

static int32_t
dht_home_ipc(call_frame_t *frame, xlator_t *this, int32_t op, dict_t *xdata)
{
    return dht_spread_fops.ipc(frame, this, op, xdata);
}

static int32_t
dht_home_getxattr(call_frame_t *frame, xlator_t *this, loc_t *loc,
                  const char *key, dict_t *xdata)
{
    return gf_home_in(this, loc->inode)
               ? dht_pt_getxattr(frame, this, loc, key, xdata)
               : dht_spread_fops.getxattr(frame, this, loc, key, xdata);
}

static int32_t
dht_home_fgetxattr(call_frame_t *frame, xlator_t *this, fd_t *fd,
                   const char *key, dict_t *xdata)
{
    return gf_home_in(this, fd->inode)
               ? dht_pt_fgetxattr(frame, this, fd, key, xdata)
               : dht_spread_fops.fgetxattr(frame, this, fd, key, xdata);
}

/* The inode of a new home comes with its set: see fuse-homes.c. */
static int32_t
dht_home_mkdir(call_frame_t *frame, xlator_t *this, loc_t *loc, mode_t mode,
               mode_t umask, dict_t *xdata)
{
    return gf_home_in(this, dht_inherit(this, loc))
               ? dht_pt_mkdir(frame, this, loc, mode, umask, xdata)
               : dht_spread_fops.mkdir(frame, this, loc, mode, umask, xdata);
}

/* -- how inodes get their homes */

static int32_t
dht_placed_lookup(call_frame_t *frame, xlator_t *this, loc_t *loc,
                  dict_t *xdata)
{
    xlator_t *home = gf_home_in(this, loc->inode);

    if (!home)
        return dht_spread_fops.lookup(frame, this, loc, xdata);
    STACK_WIND_TAIL(frame, home, home->fops->lookup, loc, xdata);
    return 0;
}

static gf_boolean_t
dht_must_search(xlator_t *this, loc_t *loc)
{
    dht_layout_t *layout = NULL;

    if (gf_place_of(this, dht_inherit(this, loc)) ||
        __is_root_gfid(loc->gfid) || __is_root_gfid(loc->inode->gfid) ||
        !(loc_is_nameless(loc) || dht_is_shelf(this, loc->parent)))
        return _gf_false;
    if ((layout = dht_layout_get(this, loc->inode)))
        dht_layout_unref(layout);
    return !layout;
}

static int32_t
dht_home_lookup(call_frame_t *frame, xlator_t *this, loc_t *loc, dict_t *xdata)
{
    call_stub_t *lookup = NULL;

    if (!loc->inode || !dht_must_search(this, loc))
        return dht_placed_lookup(frame, this, loc, xdata);
    if ((lookup = fop_lookup_stub(frame, dht_placed_lookup, loc, xdata)))
        dht_search_home(lookup);
    else
        default_lookup_failure_cbk(frame, ENOMEM);
    return 0;
}

static int32_t
dht_home_readdirp_cbk(call_frame_t *frame, void *home, xlator_t *this,
                      int32_t op_ret, int32_t op_errno, gf_dirent_t *entries,
                      dict_t *xdata)
{
    gf_dirent_t *entry = NULL;

    if (op_ret > 0) {
        list_for_each_entry(entry, &entries->list, list)
        {
            if (entry->inode && !inode_dir_or_parentdir(entry))
                dht_set_place(this, entry->inode, (uintptr_t)home);
        }
    }
    STACK_UNWIND_STRICT(readdirp, frame, op_ret, op_errno, entries, xdata);
    return 0;
}

static int32_t
dht_home_readdirp(call_frame_t *frame, xlator_t *this, fd_t *fd, size_t size,
                  off_t offset, dict_t *xdata)
{
    xlator_t *home = gf_home_in(this, fd->inode);

    if (!home)
        return dht_spread_fops.readdirp(frame, this, fd, size, offset, xdata);
    STACK_WIND_COOKIE(frame, dht_home_readdirp_cbk, home, home,
                      home->fops->readdirp, fd, size, offset, xdata);
    return 0;
}

/* -- nothing crosses the border of a home, except to another on its set */

static int32_t
dht_home_link(call_frame_t *frame, xlator_t *this, loc_t *old, loc_t *new,
              dict_t *xdata)
{
    xlator_t *home = gf_home_in(this, new->parent);

    if (home != gf_home_in(this, old->inode))
        return default_link_failure_cbk(frame, EXDEV);
    if (!home)
        return dht_spread_fops.link(frame, this, old, new, xdata);
    STACK_WIND_TAIL(frame, home, home->fops->link, old, new, xdata);
    return 0;
}

static int32_t
dht_home_rename(call_frame_t *frame, xlator_t *this, loc_t *old, loc_t *new,
                dict_t *xdata)
{
    xlator_t *home = gf_home_in(this, dht_inherit(this, old));
    gf_boolean_t stays = gf_home_in(this, new->parent) == home;

    if (home && dht_is_shelf(this, old->parent))
        stays = dht_is_shelf(this, new->parent);
    if (!stays ||
        (new->inode && gf_home_in(this, dht_inherit(this, new)) != home))
        return default_rename_failure_cbk(frame, EXDEV);
    if (!home)
        return dht_spread_fops.rename(frame, this, old, new, xdata);
    STACK_WIND_TAIL(frame, home, home->fops->rename, old, new, xdata);
    return 0;
}

#define FOP(name) .name = dht_home_##name

/* clang-format off */
struct xlator_fops dht_home_fops = {
    FOP(access), FOP(copy_file_range), FOP(create), FOP(discard), FOP(entrylk),
    FOP(fallocate), FOP(fentrylk), FOP(fgetxattr), FOP(finodelk), FOP(flush),
    FOP(fremovexattr), FOP(fsetattr), FOP(fsetxattr), FOP(fstat), FOP(fsync),
    FOP(fsyncdir), FOP(ftruncate), FOP(fxattrop), FOP(getxattr), FOP(inodelk),
    FOP(ipc), FOP(lease), FOP(link), FOP(lk), FOP(lookup), FOP(mkdir),
    FOP(mknod), FOP(open), FOP(opendir), FOP(readdir), FOP(readdirp),
    FOP(readlink), FOP(readv), FOP(removexattr), FOP(rename), FOP(rmdir),
    FOP(seek), FOP(setattr), FOP(setxattr), FOP(stat), FOP(statfs),
    FOP(symlink), FOP(truncate), FOP(unlink), FOP(writev), FOP(xattrop),
    FOP(zerofill),
};
/* clang-format on */
