/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Tells a client that has only a GFID where to look for the mark of a home.
 * The mark itself is not read here, because this copy may be stale. */

#include <glusterfs/homes.h>
#include <glusterfs/syscall.h>

#include "posix-handle.h"

/* A shelf's folders are at most on this level, and the root on level 0. */
#define LEVELS 3

typedef struct {
    uuid_t gfid;
    char name[NAME_MAX + 1];
} folder_t;

/* Finds the folder of one of the file's names. */
static int
posix_folder_of_file(posix_xattr_filler_t *filler, uuid_t gfid)
{
    char value[UUID_CANONICAL_FORM_LEN + 1 + NAME_MAX + 1];
    char *end = filler->list + filler->list_size;

    for (char *key = filler->list; filler->real_path && key && key < end;
         key += strlen(key) + 1) {
        if (!strncmp(key, GFID2PATH_XATTR_KEY_PREFIX,
                     SLEN(GFID2PATH_XATTR_KEY_PREFIX)) &&
            sys_lgetxattr(filler->real_path, key, value, sizeof(value)) >
                UUID_CANONICAL_FORM_LEN) {
            value[UUID_CANONICAL_FORM_LEN] = '\0';
            return gf_uuid_parse(value, gfid);
        }
    }
    return -1;
}

/* Returns the value for GF_HOME_HINT, or NULL. */
static const char *
posix_home_hint(posix_xattr_filler_t *filler)
{
    gf_boolean_t is_folder = IA_ISDIR(filler->stbuf->ia_type);
    folder_t path[LEVELS] = {0}; /* from the root down */
    int shelf = 0;
    int depth = 0;
    uuid_t gfid;

    gf_uuid_copy(gfid, filler->stbuf->ia_gfid);
    if (!is_folder && posix_folder_of_file(filler, gfid))
        return NULL;
    for (; !__is_root_gfid(gfid); depth++) {
        memmove(path + 1, path, sizeof(path) - sizeof(*path));
        gf_uuid_copy(path->gfid, gfid);
        if (depth == POSIX_MOST_LEVELS ||
            posix_read_parent(filler->this, gfid, path->name))
            return NULL;
    }
    if (strcmp(path[0].name, GF_CLAIMS_SHELF))
        return NULL;
    shelf = !strcmp(path[1].name, GF_SCRATCH_SHELF);
    if (depth > shelf + 1)
        return uuid_utoa(path[shelf + 1].gfid);
    return !is_folder ? NULL : shelf ? GF_SCRATCH_SHELF : GF_CLAIMS_SHELF;
}

void
posix_fill_home_hint(posix_xattr_filler_t *filler)
{
    const char *hint = filler->stbuf ? posix_home_hint(filler) : NULL;

    if (hint && dict_set_dynstr_with_alloc(filler->xattr, GF_HOME_HINT, hint))
        gf_msg_debug(filler->this->name, ENOMEM, "the client will go by path");
}
