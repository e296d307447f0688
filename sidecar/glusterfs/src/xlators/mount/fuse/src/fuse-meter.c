/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Reads a claim's meter, and adds to it. For synctasks. Each function returns 0
 * or a negative errno.
 *
 * The controller counts a claim's files only if the signals give it a reason
 * (doubts.py in gluster_sidecar/claims). A client that writes holds a ticket: a
 * random amount in one of two buckets. The controller names the buckets in
 * turn, and living clients move their tickets. What stays behind is the ticket
 * of a client that has died or is cut off, and may have lost charges.
 *
 * A ticket's low bits are the pages that its client has reserved. */

#include <endian.h>

#include "fuse-claims.h"

/* FUSE_METER_SIGNALS, after the two buckets. */
enum {
    SIGNAL_DOUBTS = 2,
    SIGNAL_RACES,    /* a file was freed that another client may have changed */
    SIGNAL_TURNOVER, /* of the clients that signal: older ones leave a gap */
    SIGNAL_COUNT
};
/* The start of FUSE_METER_AUDIT, after what the buckets have without tickets.
 */
enum { AUDIT_BUCKET = 2, AUDIT_COUNT };

#define PAGE_BYTES 4096
#define PAGES_MASK ((1ULL << 50) - 1)

/* Asks the bricks. The caller gets a reference of the linked inode. */
static int
fuse_meter_lookup(xlator_t *top, inode_t *parent, const char *name,
                  dict_t *asked, dict_t **answer, inode_t **found)
{
    loc_t loc = {0};
    struct iatt attr = {0};
    int ret = -ENOMEM;

    loc.parent = inode_ref(parent);
    gf_uuid_copy(loc.pargfid, parent->gfid);
    loc.inode = inode_grep(top->itable, parent, name) ?: inode_new(top->itable);
    if (loc.inode && inode_path(parent, name, (char **)&loc.path) > 0) {
        loc.name = strrchr(loc.path, '/') + 1;
        gf_uuid_copy(loc.gfid, loc.inode->gfid);
        ret = syncop_lookup(top, &loc, &attr, NULL, asked, answer);
    }
    /* The name has a new file, which the next lookup finds. */
    if ((ret == -ESTALE || ret == -ENOENT) && inode_is_linked(loc.inode))
        inode_unlink(loc.inode, parent, name);
    if (!ret && !(*found = inode_link(loc.inode, parent, name, &attr)))
        ret = -EIO;
    loc_wipe(&loc);
    return ret;
}

/* Replaces *folder by the folder of that name in it. */
static int
fuse_meter_descend(xlator_t *top, inode_t **folder, const char *name,
                   gf_boolean_t trusts_cache)
{
    inode_t *below = trusts_cache ? inode_grep(top->itable, *folder, name)
                                  : NULL;
    int ret = below ? 0
                    : fuse_meter_lookup(top, *folder, name, NULL, NULL, &below);

    inode_unref(*folder);
    *folder = below;
    return ret;
}

static gf_boolean_t
fuse_meter_numbers(dict_t *answer, char *key, uint64_t *numbers, int count)
{
    data_t *value = dict_get(answer, key);

    if (!value || value->len < count * sizeof(*numbers))
        return _gf_false;
    memcpy(numbers, value->data, count * sizeof(*numbers));
    for (int i = 0; i < count; i++)
        numbers[i] = be64toh(numbers[i]);
    return _gf_true;
}

/* Returns whether the answer has the signals. */
static gf_boolean_t
fuse_meter_parse_sums(dict_t *answer, fuse_reading_t *reading)
{
    uint64_t counters[2] = {0};
    uint64_t inodes[3] = {0};
    uint64_t signals[SIGNAL_COUNT] = {0};

    fuse_meter_numbers(answer, FUSE_METER_COUNTERS, counters, 2);
    reading->counts_inodes = fuse_meter_numbers(answer, FUSE_METER_INODES,
                                                inodes, 3);
    reading->counters = (fuse_counters_t){counters[0], counters[1], inodes[0],
                                          inodes[1]};
    if (!fuse_meter_numbers(answer, FUSE_METER_SIGNALS, signals, SIGNAL_COUNT))
        return _gf_false;
    reading->tickets = signals[0] + signals[1] - reading->written_off;
    return _gf_true;
}

static int
fuse_meter_parse(dict_t *answer, fuse_reading_t *reading)
{
    data_t *terms = dict_get_sizen(answer, FUSE_METER_TERMS);
    uint64_t audit[AUDIT_COUNT] = {0};
    char text[256] = "";

    if (!terms || terms->len >= sizeof(text))
        return -EIO;
    memcpy(text, terms->data, terms->len);
    if (sscanf(text,
               "%" SCNd64 " %" SCNd64 " %" SCNu64 " %" SCNd64 " %d %" SCNd64
               " %" SCNd64 " %d",
               &reading->limit, &reading->base, &reading->hold,
               &reading->backed, &reading->no_names, &reading->inode_base,
               &reading->inode_share, &reading->per_folder) < 3)
        return -EIO;

    reading->is_audited = fuse_meter_numbers(answer, FUSE_METER_AUDIT, audit,
                                             AUDIT_COUNT);
    reading->bucket = audit[AUDIT_BUCKET] % 2;
    reading->written_off = audit[0] + audit[1];
    reading->is_audited &= fuse_meter_parse_sums(answer, reading);
    return 0;
}

/* *meter is the inode of the last reading, or NULL. It is replaced. */
int
fuse_meter_read(xlator_t *top, const char *claim, inode_t **meter,
                fuse_reading_t *reading)
{
    inode_t *folder = inode_ref(top->itable->root);
    inode_t *found = NULL;
    dict_t *asked = dict_new();
    dict_t *answer = NULL;
    int ret = -ENOMEM;

    if (asked && !dict_set_int8(asked, GF_CONTENT_VERSION, 0) &&
        !dict_set_int8(asked, FUSE_METER_TERMS, 0) &&
        !dict_set_int8(asked, FUSE_METER_SIGNALS, 0) &&
        !dict_set_int8(asked, FUSE_METER_AUDIT, 0) &&
        !dict_set_int8(asked, FUSE_METER_INODES, 0) &&
        !dict_set_int8(asked, FUSE_METER_COUNTERS, 0))
        ret = fuse_meter_descend(top, &folder, FUSE_CLAIMS_FOLDER, !!*meter);
    if (!ret)
        ret = fuse_meter_descend(top, &folder, claim, !!*meter);
    if (!ret)
        ret = fuse_meter_lookup(top, folder, FUSE_METER, asked, &answer,
                                &found);
    if (!ret)
        ret = answer ? fuse_meter_parse(answer, reading) : -EIO;

    inode_unref(*meter);
    *meter = found;
    inode_unref(folder);
    if (asked)
        dict_unref(asked);
    if (answer)
        dict_unref(answer);
    return ret;
}

static int
fuse_meter_put(dict_t *change, char *key, uint64_t *numbers, int count)
{
    uint64_t *value = NULL;

    if (!(value = GF_MALLOC(count * sizeof(*value), gf_fuse_mt_claim_t)))
        return -ENOMEM;
    for (int i = 0; i < count; i++)
        value[i] = htobe64(numbers[i]);
    if (!dict_set_bin(change, key, value, count * sizeof(*value)))
        return 0;
    GF_FREE(value);
    return -ENOMEM;
}

/* A request that has failed on such a set may still have had its effect. */
static gf_boolean_t
fuse_meter_lacks_a_set(xlator_t *top, inode_t *meter)
{
    xlator_t *dht = gf_dht_below(top);
    xlator_t *home = gf_home_of(meter);

    for (xlator_list_t *set = dht ? dht->children : NULL; set;
         set = set->next) {
        xlator_list_t alone = {set->xlator};
        xlator_list_t *copy = set->xlator->children ?: &alone;
        int majority = 0;

        for (; copy; copy = copy->next)
            majority += copy->xlator->is_connected ? 1 : -1;
        if (majority < 0 && gf_set_has(home, set->xlator))
            return _gf_true;
    }
    return _gf_false;
}

/* The bytes that the other clients have reserved. The sum makes no sense beside
 * a ticket of release 0.4.0, or after one was written off too early. */
uint64_t
fuse_meter_reserved(fuse_reading_t *reading, fuse_ticket_t *own)
{
    uint64_t pages = (reading->tickets - own->amount) & PAGES_MASK;

    return reading->is_audited && pages / 8 <= reading->limit / PAGE_BYTES
               ? pages * PAGE_BYTES
               : 0;
}

/* Takes, moves or returns the ticket. Amounts are random, so that what two
 * clients leave behind does not cancel out. */
static void
fuse_meter_signal(fuse_reading_t *reading, fuse_counters_t *counters,
                  fuse_ticket_t *ticket, gf_boolean_t is_writing,
                  uint64_t *signals)
{
    uint64_t pages = (ticket->bytes + PAGE_BYTES - 1) / PAGE_BYTES;
    uuid_t random;

    signals[SIGNAL_DOUBTS] = ticket->has_doubt;
    signals[SIGNAL_RACES] = counters->surprises ||
                            (counters->freed &&
                             reading->tickets != ticket->amount);
    signals[SIGNAL_TURNOVER] = counters->taken + counters->freed;
    signals[ticket->bucket] -= ticket->amount;
    if (!ticket->amount) {
        gf_uuid_generate(random);
        ticket->amount = gfid_to_ino(random) | (PAGES_MASK + 1);
    }
    ticket->amount = is_writing ? (ticket->amount & ~PAGES_MASK) + pages : 0;
    ticket->bucket = reading->bucket;
    signals[ticket->bucket] += ticket->amount;
}

/* Sends the counters and the signals in one change, if there is any. The
 * reading gets the sums as they are after it. */
int
fuse_meter_add(xlator_t *top, inode_t *meter, fuse_reading_t *reading,
               fuse_counters_t *counters, fuse_ticket_t *ticket,
               gf_boolean_t is_writing)
{
    uint64_t charges[] = {counters->taken, counters->freed};
    uint64_t inodes[] = {counters->inodes_taken, counters->inodes_freed,
                         counters->taken + counters->freed};
    uint64_t signals[SIGNAL_COUNT] = {0};
    dict_t *change = dict_new();
    dict_t *sums = NULL;
    loc_t loc = {.inode = inode_ref(meter)};
    int ret = -ENOMEM;

    ticket->has_doubt |= is_writing && fuse_meter_lacks_a_set(top, meter);
    if (reading->is_audited)
        fuse_meter_signal(reading, counters, ticket, is_writing, signals);
    else
        ticket->amount = 0; /* an audit begins with a count */
    ticket->has_doubt = _gf_false;

    gf_uuid_copy(loc.gfid, meter->gfid);
    if (change && inode_path(meter, NULL, (char **)&loc.path) > 0)
        ret = fuse_meter_put(change, FUSE_METER_COUNTERS, charges, 2);
    if (!ret && reading->counts_inodes)
        ret = fuse_meter_put(change, FUSE_METER_INODES, inodes, 3);
    if (!ret && reading->is_audited)
        ret = fuse_meter_put(change, FUSE_METER_SIGNALS, signals, SIGNAL_COUNT);
    if (!ret && (mem_0filled((char *)charges, sizeof(charges)) ||
                 mem_0filled((char *)signals, sizeof(signals))))
        ret = syncop_xattrop(top, &loc, GF_XATTROP_ADD_ARRAY64, change, NULL,
                             &sums, NULL);
    if (ret >= 0 && sums)
        fuse_meter_parse_sums(sums, reading);
    if (sums)
        dict_unref(sums);
    if (ret < 0) {
        ticket->amount =
            0; /* nobody knows what was changed, so it stays behind */
        fuse_meter_fail(ticket, _gf_true, -ret);
    }
    if (change)
        dict_unref(change);
    loc_wipe(&loc);
    return min(ret, 0);
}

/* A meter that is gone needs no doubt: a new one begins with a count. */
void
fuse_meter_fail(fuse_ticket_t *ticket, gf_boolean_t is_writing, int error)
{
    if (error == ENOENT)
        ticket->amount = 0;
    ticket->has_doubt = error != ENOENT && (is_writing || ticket->has_doubt);
}

int
fuse_meter_want(xlator_t *top, inode_t *meter, int64_t bytes)
{
    dict_t *change = dict_new();
    loc_t loc = {.inode = inode_ref(meter)};
    int ret = -ENOMEM;

    gf_uuid_copy(loc.gfid, meter->gfid);
    if (change && inode_path(meter, NULL, (char **)&loc.path) > 0 &&
        !dict_set_int64(change, FUSE_METER_WANTED, bytes))
        ret = syncop_setxattr(top, &loc, change, 0, NULL, NULL);
    if (change)
        dict_unref(change);
    loc_wipe(&loc);
    return ret;
}
