/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _HOME_MARKS_H
#define _HOME_MARKS_H

/* Changes the mark of a home. For synctasks. The folder's inode is linked, and
 * each function returns 0 or a negative errno. */

#include <glusterfs/homes.h>
#include <glusterfs/late-mounts.h>

/* A key of the lookups that search for a mark. AFR answers ENOTCONN instead of
 * ENOENT or ESTALE, unless a quorum of the copies lacks the file. */
#define GF_PROVE_ABSENCE "glusterfs.prove-absence"

static inline int
gf_sync_folder(xlator_t *set, inode_t *folder)
{
    fd_t *fd = fd_create(folder, 0);
    loc_t loc = {.inode = folder};
    int ret = -ENOMEM;

    gf_uuid_copy(loc.gfid, folder->gfid);
    if (fd && (ret = syncop_opendir(set, &loc, fd, NULL, NULL)) >= 0)
        ret = syncop_fsyncdir(set, fd, 0, NULL, NULL);
    if (fd)
        fd_unref(fd);
    return min(ret, 0);
}

/* Ends a home whose group is released. The mount may not have reached this set
 * when it began to use its graph, so it waits for the others once more. */
static inline int
gf_remove_mark(xlator_t *set, inode_t *folder)
{
    loc_t loc = {.inode = folder};
    int ret = 0;

    gf_uuid_copy(loc.gfid, folder->gfid);
    if (!gf_await_late_mounts(set, set->graph, set).has_majority)
        return -ENOTCONN;
    ret = syncop_removexattr(set, &loc, GF_HOME_MARK, NULL, NULL);
    return ret < 0 && ret != -ENODATA ? ret : gf_sync_folder(set, folder);
}

#endif /* _HOME_MARKS_H */
