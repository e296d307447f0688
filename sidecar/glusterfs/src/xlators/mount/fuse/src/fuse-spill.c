/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Memory for listings, which a file backs when a claim has many large ones.
 *
 * To wait for memory is no way out: a READDIR holds the kernel's lock of its
 * folder, and one writer that queues for it stops all other listings there. */

#include <libgen.h>
#include <sys/mman.h>

#include <glusterfs/syscall.h>

#include "fuse-claims.h"

/* The file is beside the log, and ends with its mapping. Its blocks are
 * allocated now, so a full disk causes no SIGBUS later. */
static void *
fuse_map_new_file(size_t size)
{
    const char *log = THIS->ctx->cmd_args.log_file;
    void *start = MAP_FAILED;
    char path[PATH_MAX];
    int fd = -1;

    snprintf(path, sizeof(path), "%s", log ?: "");
    fd = open(dirname(path), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd >= 0 && !sys_fallocate(fd, 0, 0, size))
        start = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (fd >= 0)
        sys_close(fd);
    return start == MAP_FAILED ? NULL : start;
}

static void
fuse_area_charge(fuse_area_t *area, int sign)
{
    if (area->budget && area->is_spilled)
        area->budget->spilled += sign * (int64_t)area->size;
    else if (area->budget)
        area->budget->listed += sign * (int64_t)area->size;
}

/* Returns so many zeros, or an area without a start. The budget may be NULL. */
fuse_area_t
fuse_area_new(fuse_budget_t *budget, size_t size)
{
    fuse_area_t area = {.budget = budget};

    if (fuse_budget_spills(budget, size))
        area.start = fuse_map_new_file(size);
    area.is_spilled = area.start != NULL;
    if (area.start || (area.start = calloc(1, size)))
        area.size = size;
    fuse_area_charge(&area, 1);
    return area;
}

void
fuse_area_free(fuse_area_t *area)
{
    fuse_area_charge(area, -1);
    if (area->is_spilled)
        munmap(area->start, area->size);
    else
        free(area->start);
}
