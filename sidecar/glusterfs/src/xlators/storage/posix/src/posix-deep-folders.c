/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Opens a folder that is too deep for its handle, and perhaps for any path.
 *
 * The callers want a path, and never say when they are done with it. So each
 * thread keeps the descriptors of its latest folders. */

#include <glusterfs/syscall.h>

#include "posix-handle.h"

/* More than the folders whose paths one request uses at a time. */
#define KEPT 16
/* A folder's handle leads to its name below the handle of its parent. */
#define PARENT_AT SLEN("../../00/00/")
#define NAME_AT (PARENT_AT + UUID_CANONICAL_FORM_LEN + 1)

typedef struct {
    struct {
        uuid_t gfid;
        int fd;
    } folders[KEPT]; /* the latest first */
    int count;
} kept_t;

static pthread_key_t key;

static void
posix_close_kept(void *data)
{
    kept_t *kept = data;

    while (kept->count)
        sys_close(kept->folders[--kept->count].fd);
    free(kept);
}

static void __attribute__((constructor))
posix_create_key(void)
{
    pthread_key_create(&key, posix_close_kept);
}

/* Takes `fd` over, and returns the descriptor to use or -1. A folder keeps its
 * number, so its earlier paths stay valid. */
static int
posix_keep_folder(uuid_t gfid, int fd)
{
    kept_t *kept = pthread_getspecific(key);
    int at = 0;

    if (!kept && (kept = calloc(1, sizeof(*kept))))
        pthread_setspecific(key, kept);
    if (!kept) {
        sys_close(fd);
        return -1;
    }
    while (at < kept->count && gf_uuid_compare(kept->folders[at].gfid, gfid))
        at++;
    if (at < kept->count) {
        dup3(fd, kept->folders[at].fd, O_CLOEXEC);
        sys_close(fd);
        fd = kept->folders[at].fd;
    } else if (at == KEPT) {
        sys_close(kept->folders[--at].fd);
    } else {
        kept->count++;
    }
    memmove(kept->folders + 1, kept->folders, at * sizeof(*kept->folders));
    gf_uuid_copy(kept->folders[0].gfid, gfid);
    return kept->folders[0].fd = fd;
}

/* Reads a folder's name, and replaces its GFID by that of its parent. Returns
 * -1 with errno if it cannot. */
int
posix_read_parent(xlator_t *this, uuid_t gfid, char *name)
{
    struct posix_private *priv = this->private;
    char handle[POSIX_GFID_HASH2_LEN];
    char link[NAME_AT + NAME_MAX + 1];
    char text[GF_UUID_BUF_SIZE];
    ssize_t size = 0;

    snprintf(handle, sizeof(handle), "%02x/%s", gfid[1],
             uuid_utoa_r(gfid, text));
    size = readlinkat(priv->arrdfd[gfid[0]], handle, link, sizeof(link) - 1);
    if (size < 0)
        return -1;
    link[size] = link[NAME_AT - 1] = '\0';
    if (size <= NAME_AT || gf_uuid_parse(link + PARENT_AT, gfid)) {
        errno = ELOOP;
        return -1;
    }
    strcpy(name, link + NAME_AT);
    return 0;
}

/* Reads the names from the folder up to the root. Returns how many, or -1. */
static int
posix_read_ancestors(xlator_t *this, uuid_t folder, char (*names)[NAME_MAX + 1])
{
    int count = 0;
    uuid_t gfid;

    for (gf_uuid_copy(gfid, folder); !__is_root_gfid(gfid); count++) {
        errno = ELOOP;
        if (count == POSIX_MOST_LEVELS ||
            posix_read_parent(this, gfid, names[count]))
            return -1;
    }
    return count;
}

/* Returns a descriptor that the caller must not close, or -1 with errno. */
int
posix_deep_folder(xlator_t *this, uuid_t gfid)
{
    const int flags = O_PATH | O_DIRECTORY | O_CLOEXEC;
    char (*names)[NAME_MAX + 1] = malloc(POSIX_MOST_LEVELS * sizeof(*names));
    int count = names ? posix_read_ancestors(this, gfid, names) : -1;
    int fd = count < 0 ? -1 : sys_open(POSIX_BASE_PATH(this), flags, 0);

    while (fd >= 0 && count) {
        int parent = fd;

        fd = sys_openat(parent, names[--count], flags | O_NOFOLLOW, 0);
        sys_close(parent);
    }
    free(names);
    return fd < 0 ? -1 : posix_keep_folder(gfid, fd);
}
