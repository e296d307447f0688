/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Finds out whether a power cut may have undone what an fsync is to sync. On a
 * local disk the writer would not outlive that cut, but here it can.
 *
 * An entry has each copy's stamp of a file's latest change on one replica set.
 * Entries are kept by GFID, because the kernel forgets closed files in an
 * outage. See "What fsync reports" in design/repairs.md. */

#include "glusterfs/unsynced.h"
#include "glusterfs/monotonic.h"
#include "glusterfs/volume-clock.h"

#define ALL_COPIES ((1 << GF_MOST_COPIES) - 1)

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static gf_unsynced_t *table;

/* Runs a block with the mutex, if there is a table. Leave it only by
 * `continue`. */
#define WITH_TABLE                                     \
    for (int once = !pthread_mutex_lock(&mutex); once; \
         once = 0, pthread_mutex_unlock(&mutex))       \
        if (table)

/* -- judging */

/* Whether another copy makes up for that one's cut. If both have restarted and
 * no ranking is known, a heal may have gone either way. */
static gf_boolean_t
is_made_up_for(gf_unsynced_entry_t *entry, gf_cut_t cut, unsigned present,
               unsigned lasting)
{
    unsigned able = cut == GF_CUT_BEHIND ? present : present & lasting;

    /* An fsync can blame a copy only for contents. */
    if (cut >= GF_CUT_AHEAD ||
        (cut == GF_CUT_UNRANKED && entry->kind != GF_UNSYNCED_CONTENTS))
        return _gf_false;
    for (int i = 0; i < GF_MOST_COPIES; i++) {
        if (able & 1 << i && entry->copies[i].time && !entry->copies[i].cut)
            return _gf_true;
    }
    return _gf_false;
}

/* Sets the entry's error if the cuts of its copies may have undone a change.
 * Otherwise returns the unranked copies, whose cuts stay until they are blamed.
 */
static unsigned
settle(gf_unsynced_entry_t *entry, unsigned present)
{
    gf_stamp_t *copies = entry->copies;
    gf_boolean_t is_lost = _gf_false;
    unsigned unranked = 0;
    unsigned lasting = 0;
    int i = 0;

    for (i = 0; i < GF_MOST_COPIES; i++)
        lasting |= gf_stamp_judge(&copies[i]) << i;
    for (i = 0; i < GF_MOST_COPIES; i++)
        is_lost |= copies[i].cut &&
                   !is_made_up_for(entry, copies[i].cut, present, lasting);
    if (is_lost)
        entry->error = EIO;
    for (i = 0; i < GF_MOST_COPIES; i++) {
        if (copies[i].cut == GF_CUT_UNRANKED && !is_lost)
            unranked |= 1 << i;
        else if (copies[i].cut)
            copies[i] = (gf_stamp_t){.brick = copies[i].brick};
    }
    return unranked;
}

/* The same where no copy can be asked or blamed. */
static void
settle_alone(gf_unsynced_entry_t *entry)
{
    if (settle(entry, ALL_COPIES))
        settle(entry, 0);
}

/* Adds a change to a stamp that has been judged. */
static void
merge(gf_stamp_t *stamp, gf_stamp_t change)
{
    if (stamp->life == change.life) {
        change.time = max(change.time, stamp->time);
        change.alone = max(change.alone, stamp->alone);
    }
    change.cut = stamp->cut;
    *stamp = change;
}

/* -- changes without an entry */

static uint32_t *
__group_of(uuid_t gfid)
{
    return &table->blind[(gfid[11] << 16 | gfid[12] << 8 | gfid[13]) %
                         GF_UNSYNCED_GROUPS];
}

static void
__lose_blindly(uint32_t *until)
{
    *until = max(*until + 1, gf_clock_now() / GF_SEC_IN_NS);
    table->has_blind_losses = 1;
    if (until == &table->blind_for_all)
        gf_log("unsynced", GF_LOG_WARNING,
               "a power cut may have undone changes of unknown files, so the "
               "next fsync of each file fails");
}

/* Returns the brick's stamp, a free one, or NULL. */
static gf_stamp_t *
__forgotten_on(uint32_t brick)
{
    for (int i = 0; i < GF_MOST_BRICKS; i++) {
        if (table->forgotten[i].brick == brick || !table->forgotten[i].brick)
            return &table->forgotten[i];
    }
    return NULL;
}

static void
__review_forgotten(gf_stamp_t *stamp)
{
    if (gf_stamp_judge(stamp))
        return;
    if (stamp->cut > GF_CUT_BEHIND)
        __lose_blindly(&table->blind_for_all);
    *stamp = (gf_stamp_t){.brick = stamp->brick, .life = stamp->life};
}

static void
__forget(gf_unsynced_entry_t *entry)
{
    gf_stamp_t *copy = entry->copies;
    gf_stamp_t *stamp = NULL;

    if (entry->error)
        __lose_blindly(__group_of(entry->gfid));
    for (; copy < entry->copies + GF_MOST_COPIES; copy++) {
        if (gf_stamp_judge(copy) && (stamp = __forgotten_on(copy->brick))) {
            __review_forgotten(stamp);
            merge(stamp, *copy);
        }
    }
}

static void
__review(void)
{
    gf_stamp_t *stamp = NULL;
    uint32_t brick = 0;

    for (int i = 0; (brick = gf_lives_brick(i)); i++) {
        if (!(stamp = __forgotten_on(brick)))
            continue;
        if (!stamp->life && table->has_unknown_past) {
            *stamp = gf_stamp_now(brick, gf_now_ns());
            if (gf_lives_had_loss(brick))
                __lose_blindly(&table->blind_for_all);
        }
        stamp->brick = brick;
        __review_forgotten(stamp);
    }
}

/* Judges all stamps now, because the brick may be gone by their fsync. */
void
gf_unsynced_review(void)
{
    WITH_TABLE
    {
        __review();
        if (!table->has_entries) /* then they take no memory */
            continue;
        for (int i = 0; i < GF_UNSYNCED_PLACES + GF_UNSYNCED_PROBES; i++) {
            for (int j = 0; j < GF_MOST_COPIES; j++)
                gf_stamp_judge(&table->entries[i].copies[j]);
        }
    }
}

void
gf_unsynced_attach(gf_unsynced_t *shared, gf_boolean_t was_served)
{
    pthread_mutex_lock(&mutex);
    if ((table = shared) && !table->is_kept) {
        table->has_unknown_past = was_served;
        table->is_kept = 1;
    }
    pthread_mutex_unlock(&mutex);
    gf_unsynced_review();
}

/* -- entries */

static gf_unsynced_entry_t *
__first_place(uuid_t gfid, uint32_t set, gf_unsynced_kind_t kind)
{
    uint32_t hash = (gfid[14] << 8 | gfid[15]) + set +
                    kind * GF_UNSYNCED_PROBES;

    return &table->entries[hash % GF_UNSYNCED_PLACES];
}

static gf_unsynced_entry_t *
__find(uuid_t gfid, uint32_t set, gf_unsynced_kind_t kind)
{
    gf_unsynced_entry_t *entry = __first_place(gfid, set, kind);

    for (int i = 0; i < GF_UNSYNCED_PROBES; i++, entry++) {
        if (entry->set == set && entry->kind == kind &&
            !gf_uuid_compare(entry->gfid, gfid))
            return entry;
    }
    return NULL;
}

/* Returns a free entry, or else the oldest, preferably without an error. */
static gf_unsynced_entry_t *
__least_needed(gf_unsynced_entry_t *first)
{
    gf_unsynced_entry_t *best = first;
    gf_unsynced_entry_t *each = first;

    for (; each < first + GF_UNSYNCED_PROBES; each++) {
        if (!each->error == !best->error ? each->last < best->last
                                         : !each->error)
            best = each;
    }
    if (best->error)
        return best;
    settle_alone(best);
    return best->error ? __least_needed(first) : best;
}

static gf_unsynced_entry_t *
__touch(uuid_t gfid, uint32_t set, gf_unsynced_kind_t kind)
{
    gf_unsynced_entry_t *entry = __find(gfid, set, kind);
    gf_stamp_t *stamp = NULL;

    if (!entry) {
        /* An fsync finds the sets there, and this brick may never answer. */
        if (set && (stamp = __forgotten_on(set)))
            stamp->brick = set;
        entry = __least_needed(__first_place(gfid, set, kind));
        __forget(entry);
        *entry = (gf_unsynced_entry_t){.set = set, .kind = kind};
        gf_uuid_copy(entry->gfid, gfid);
        table->has_entries = 1;
    }
    entry->last = gf_now_ns();
    return entry;
}

void
gf_unsynced_fail(uuid_t gfid, int error)
{
    WITH_TABLE
    {
        __touch(gfid, 0, GF_UNSYNCED_ERROR)->error = error;
    }
}

/* After a blind loss, each older file gets an error. Its entry then stays, to
 * say that it has had that. A later ctime settles nothing, because it may be
 * that of a change whose answer is still on its way. */
void
gf_unsynced_meet(uuid_t gfid, int64_t ctime)
{
    gf_unsynced_entry_t *entry = NULL;
    uint32_t group = 0;

    WITH_TABLE
    {
        if (!table->has_blind_losses ||
            !((group = *__group_of(gfid)) || table->blind_for_all))
            continue;
        if (ctime > max(group, table->blind_for_all) &&
            ctime != GF_UNSYNCED_NEW)
            continue;
        entry = __touch(gfid, 0, GF_UNSYNCED_ERROR);
        if (entry->met != group + table->blind_for_all &&
            ctime != GF_UNSYNCED_NEW)
            entry->error = entry->error ?: EIO;
        entry->met = group + table->blind_for_all;
    }
}

/* A brick that has been replaced has left its place to another. */
static unsigned
same_copies(gf_unsynced_entry_t *entry, gf_answers_t *answers)
{
    unsigned same = 0;

    for (int i = 0; i < GF_MOST_COPIES; i++)
        same |= (entry->copies[i].brick == answers->bricks[i]) << i;
    return same;
}

void
gf_unsynced_add(uuid_t gfid, gf_unsynced_kind_t kind, gf_answers_t *change)
{
    gf_unsynced_entry_t *entry = NULL;
    gf_boolean_t is_missed = _gf_false;
    gf_stamp_t stamp;

    for (int i = 0; i < GF_MOST_COPIES; i++)
        is_missed |= change->bricks[i] && !(change->done & 1 << i);
    WITH_TABLE
    {
        entry = __touch(gfid, change->bricks[0], kind);
        settle(entry, change->done); /* before the older stamps are gone */
        for (int i = 0; i < GF_MOST_COPIES; i++) {
            if (!(change->done & 1 << i))
                continue;
            stamp = gf_stamp_now(change->bricks[i], change->began);
            stamp.alone = is_missed ? stamp.time : 0;
            merge(&entry->copies[i], stamp);
        }
    }
}

unsigned
gf_unsynced_check(uuid_t gfid, gf_unsynced_kind_t kind, gf_answers_t *sync)
{
    gf_unsynced_entry_t *entry = NULL;
    unsigned lacking = 0;

    WITH_TABLE
    {
        if ((entry = __find(gfid, sync->bricks[0], kind)))
            lacking = settle(entry, sync->done) & same_copies(entry, sync);
    }
    return lacking;
}

void
gf_unsynced_clear(uuid_t gfid, gf_unsynced_kind_t kind, gf_answers_t *sync)
{
    gf_unsynced_entry_t *entry = NULL;

    WITH_TABLE
    {
        if (!(entry = __find(gfid, sync->bricks[0], kind)))
            continue;
        for (int i = 0; i < GF_MOST_COPIES; i++) {
            if (entry->last < sync->began ||
                (entry->copies[i].cut && !(sync->done & 1 << i)))
                entry->copies[i] = (gf_stamp_t){0};
        }
        entry->last = entry->last < sync->began ? 1 : entry->last;
    }
}

/* Stamps are left on a set from which the file has moved, and by changes that
 * have run beside the fsync. */
static int
__take_error(gf_unsynced_entry_t *entry, uint64_t began)
{
    int error = 0;

    if (!entry)
        return 0;
    settle_alone(entry);
    error = entry->error;
    entry->error = 0;
    if (entry->last < began)
        *entry = (gf_unsynced_entry_t){0};
    return error;
}

int
gf_unsynced_take_error(uuid_t gfid, gf_boolean_t only_contents, uint64_t began)
{
    uint32_t set = 0;
    int error = 0;

    WITH_TABLE
    {
        for (int i = 0; i < GF_MOST_BRICKS && (set = table->forgotten[i].brick);
             i++) {
            error |= __take_error(__find(gfid, set, GF_UNSYNCED_CONTENTS),
                                  began);
            if (!only_contents)
                error |= __take_error(__find(gfid, set, GF_UNSYNCED_METADATA),
                                      began);
        }
        error = __take_error(__find(gfid, 0, GF_UNSYNCED_ERROR), began)
                    ?: (error ? EIO : 0);
    }
    return error;
}
