/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps a power cut from giving a name back to a file here, after a file on
 * another set has taken it.
 *
 * A name that belongs on this set gets a link file first, and a folder is made
 * on all sets. Both wait for the removal to be on the disk. Of any other name
 * this brick would hear no more, so DHT has its removal synced at once. */

#include <stdatomic.h>

#include <glusterfs/hashfn.h>
#include <glusterfs/moves.h>

#include "posix.h"

#define SLOTS 65536

/* By a name's hash: how many syncs had begun at its last removal. A collision,
 * or a start of the brick, only costs a sync. */
static _Atomic uint64_t freed[SLOTS];
static _Atomic uint64_t begun;
static _Atomic uint64_t ended; /* the number of a sync that has */

static _Atomic uint64_t *
posix_slot_of(loc_t *loc)
{
    const char *name = loc->name ?: "";
    uint32_t hash = SuperFastHash(name, strlen(name)) ^
                    SuperFastHash((char *)loc->pargfid, sizeof(uuid_t));

    return &freed[hash % SLOTS];
}

static int
posix_sync_removals(xlator_t *this, int *op_errno)
{
    uint64_t number = ++begun;

    if (posix_sync_marks(this, _gf_false, op_errno))
        return -1;
    ended = number;
    return 0;
}

/* After the file `attr` has lost that name. Returns 0, or -1 with an error. */
int
posix_name_freed(xlator_t *this, loc_t *loc, struct iatt *attr, dict_t *xdata,
                 int *op_errno)
{
    _Atomic uint64_t *slot = posix_slot_of(loc);
    uint64_t former = *slot;

    if (IS_DHT_LINKFILE_MODE(attr))
        return 0;
    while (!atomic_compare_exchange_weak(slot, &former, begun))
        continue;
    return xdata && dict_get_sizen(xdata, GF_SYNC_REMOVAL)
               ? posix_sync_removals(this, op_errno)
               : 0;
}

/* After the file `attr` has got that name. Returns 0, or -1 with an error. */
int
posix_name_taken(xlator_t *this, loc_t *loc, struct iatt *attr, int *op_errno)
{
    struct posix_private *priv = this->private;
    gf_boolean_t is_elsewhere = IA_ISDIR(attr->ia_type)
                                    ? priv->staying_sets > 1
                                    : IS_DHT_LINKFILE_MODE(attr);

    return is_elsewhere && *posix_slot_of(loc) >= ended
               ? posix_sync_removals(this, op_errno)
               : 0;
}
