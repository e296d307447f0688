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
 * The next entry of a name that belongs on this set begins here, if only as a
 * link file. That step waits for the removal to be on the disk, and so does a
 * new layout of the folder. Of any other name this brick would hear no more, so
 * DHT has its removal synced at once. */

#include <stdatomic.h>

#include <glusterfs/hashfn.h>
#include <glusterfs/moves.h>

#include "posix.h"

#define SLOTS 65536

/* By the hash of a name, or of a folder for all its names: how many syncs had
 * begun at the last removal. A collision, or a start of the brick, only costs a
 * sync. */
static _Atomic uint64_t freed[SLOTS];
static _Atomic uint64_t begun;
static _Atomic uint64_t ended; /* the number of a sync that has */

static _Atomic uint64_t *
posix_slot_of(uuid_t folder, const char *name)
{
    uint32_t hash = SuperFastHash((char *)folder, sizeof(uuid_t));

    if (name)
        hash ^= SuperFastHash(name, strlen(name));
    return &freed[hash % SLOTS];
}

static void
posix_note_removal(_Atomic uint64_t *slot)
{
    uint64_t former = *slot;

    while (!atomic_compare_exchange_weak(slot, &former, begun))
        continue;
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
    if (!IA_ISDIR(attr->ia_type) && IS_DHT_LINKFILE_MODE(attr))
        return 0;
    posix_note_removal(posix_slot_of(loc->pargfid, loc->name));
    posix_note_removal(posix_slot_of(loc->pargfid, NULL));
    return xdata && dict_get_sizen(xdata, GF_SYNC_REMOVAL)
               ? posix_sync_removals(this, op_errno)
               : 0;
}

/* Before an entry on another set gets that name. Returns likewise. */
int
posix_name_taken(xlator_t *this, loc_t *loc, int *op_errno)
{
    return *posix_slot_of(loc->pargfid, loc->name) >= ended
               ? posix_sync_removals(this, op_errno)
               : 0;
}

/* Before names of that folder may belong on another set. Returns likewise. */
int
posix_layout_changes(xlator_t *this, uuid_t folder, int *op_errno)
{
    return *posix_slot_of(folder, NULL) >= ended
               ? posix_sync_removals(this, op_errno)
               : 0;
}
