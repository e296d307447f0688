/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Finds the flock() on a folder, which only the kernel knows. Each descriptor's
 * fdinfo in /proc shows its locks. /proc/locks would, too, but a read of that
 * stalls all lock calls of the machine. These functions block. */

#include <glusterfs/syscall.h>

#include "fuse-session.h"

/* Returns F_RDLCK, F_WRLCK or F_UNLCK, and -1 if the descriptor is gone. */
int
fuse_flock_type(fuse_locker_t locker, uint64_t inode_number)
{
    const char *line = NULL;
    uint64_t locked = 0;
    char text[512];
    char name[32];
    char type = 0;

    snprintf(name, sizeof(name), "fdinfo/%d", locker.fd);
    if (!*fuse_read_proc(locker.process, name, text, sizeof(text)))
        return -1;
    /* "FLOCK  ADVISORY  WRITE pid major:minor:inode" */
    if (!(line = strstr(text, "FLOCK")) ||
        sscanf(line, "%*s %*s %c%*s %*d %*x:%*x:%" SCNu64, &type, &locked) !=
            2 ||
        locked != inode_number)
        return F_UNLCK;
    return type == 'W' ? F_WRLCK : F_RDLCK;
}

/* Returns whether a descriptor of that thread's process has such a lock. */
gf_boolean_t
fuse_find_flock(uint32_t thread, uint64_t inode_number, fuse_locker_t *found)
{
    fuse_locker_t locker = {0};
    struct dirent scratch[2];
    struct dirent *entry = NULL;
    const char *line = NULL;
    int type = F_UNLCK;
    DIR *fds = NULL;
    char text[256];

    /* The process outlives its thread. */
    line = strstr(fuse_read_proc(thread, "status", text, sizeof(text)),
                  "\nTgid:");
    if (!line || sscanf(line, "%*s %" SCNu32, &locker.process) != 1)
        return _gf_false;
    snprintf(text, sizeof(text), "/proc/%" PRIu32 "/fdinfo", locker.process);
    if (!(fds = sys_opendir(text)))
        return _gf_false;
    while (type != F_RDLCK && type != F_WRLCK &&
           (entry = sys_readdir(fds, scratch))) {
        if (sscanf(entry->d_name, "%d", &locker.fd) == 1)
            type = fuse_flock_type(locker, inode_number);
    }
    sys_closedir(fds);
    if (entry)
        *found = locker;
    return entry != NULL;
}
