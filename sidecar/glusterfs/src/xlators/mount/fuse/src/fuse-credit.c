/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps several clients from using the same free room of a claim.
 *
 * A client may add only what it has credit for. To renew that, it reserves room
 * with its ticket. The meter adds atomically and answers with its sums, so of
 * two clients that reserve the same room, the second learns of the first.
 *
 * A writer asks for more than it needs, and renews before that is used up. So
 * it rarely waits. */

#include "fuse-claims.h"

#define LEAST_SPARE GF_UNIT_MB
/* The spare is so many times the last period's growth, and at most this part
 * of the free room. A client that dies keeps it until the controller's turn. */
#define FACTOR 4
/* The part beside another writer, who may need the rest in one piece. */
#define SHARED_PART 32
/* A request that is not charged in this time has probably failed. */
#define CHARGE_TIME (1000 * MILLISECOND)

/* If not, the next renewal asks for these bytes. */
gf_boolean_t
fuse_credit_covers(fuse_credit_t *credit, uint64_t bytes)
{
    if (bytes > credit->left)
        credit->needed = max(credit->needed, bytes);
    return bytes <= credit->left || !credit->is_needed;
}

void
fuse_credit_spend(fuse_credit_t *credit, uint64_t bytes)
{
    credit->left -= min(bytes, credit->left);
    credit->spent += bytes;
    credit->uncharged += bytes;
    credit->lately += bytes;
}

/* For a charge. Returns whether credit was spent on it. */
gf_boolean_t
fuse_credit_redeem(fuse_credit_t *credit, uint64_t bytes)
{
    if (bytes > credit->uncharged)
        return _gf_false;
    credit->uncharged -= bytes;
    return _gf_true;
}

gf_boolean_t
fuse_credit_is_low(fuse_credit_t *credit)
{
    return credit->is_needed &&
           (credit->needed > credit->left ||
            (credit->spent && credit->left < credit->spare / 2));
}

/* `room` is what nobody uses or has reserved, but for this credit. Returns the
 * bytes to reserve. */
uint64_t
fuse_credit_renew(fuse_credit_t *credit, int64_t room, gf_boolean_t is_shared)
{
    uint64_t wanted = 0;

    if (gf_now_ns() >= credit->aged_at + CHARGE_TIME) {
        credit->uncharged = min(credit->uncharged, credit->lately);
        credit->lately = 0;
        credit->aged_at = gf_now_ns();
    }
    room = max(room - (int64_t)credit->uncharged, 0);
    wanted = credit->needed <= room ? credit->needed : 0;
    credit->spare = min(max(credit->spent * FACTOR, LEAST_SPARE),
                        room / (is_shared ? SHARED_PART : FACTOR));
    if (is_shared && !credit->spent && !wanted)
        credit->spare = 0;
    wanted = min(wanted + credit->spare, room);
    credit->left = min(credit->left, wanted);
    credit->asked = wanted - credit->left;
    credit->spent = 0;
    return credit->uncharged + wanted;
}

/* `excess` is by how much the reservations now exceed the room. */
void
fuse_credit_renewed(fuse_credit_t *credit, uint64_t excess)
{
    credit->left += credit->asked - min(excess, credit->asked);
    credit->asked = credit->needed = 0;
}
