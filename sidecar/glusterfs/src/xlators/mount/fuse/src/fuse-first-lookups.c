/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Spares the lookups of a program that asks for a folder's files one after
 * another without listing it, as `git status` does. See fuse-ahead.c. */

#include "fuse-coherence.h"

/* A thread earns one for each further quiet file that it finds in a folder. So
 * a wrong guess costs at most ENTRIES_FOR_ONE attributes for each lookup. */
#define WALKERS 1021
#define MOST_EARNED 8
#define LISTING_COST 2
#define ENTRIES_FOR_ONE 8
#define LISTED_AT_ONCE 128

static struct {
    _Atomic uint64_t folder;
    _Atomic int earned;
} walkers[WALKERS];

/* A LOOKUP has found a quiet file: it was listed, or has got a lease. */
void
fuse_note_found(fuse_state_t *state)
{
    int walker = state->finh->pid % WALKERS;

    if ((state->ahead.is_listed ||
         walkers[walker].folder == state->finh->nodeid) &&
        walkers[walker].earned < MOST_EARNED)
        walkers[walker].earned++;
    walkers[walker].folder = state->finh->nodeid;
}

/* The attributes are md-cache's, because it knows this machine's changes. */
static gf_boolean_t
fuse_stat_listed(fuse_state_t *state, inode_t *inode)
{
    gf_boolean_t is_open = _gf_true;
    gf_boolean_t is_found = _gf_false;
    dict_t *xdata = dict_new();
    loc_t loc = {.inode = inode};

    WITH_NODE(node, state->this, inode)
    {
        is_open = node->opens > 0;
    }
    gf_uuid_copy(loc.gfid, inode->gfid);
    loc.path = state->loc.path;
    is_found = !is_open && xdata &&
               !dict_set_uint32(xdata, GF_UNCHANGED,
                                QUIET_TIME / MILLISECOND) &&
               !syncop_stat(state->active_subvol, &loc, &state->attr, xdata,
                            NULL) &&
               state->attr.ia_nlink == 1;
    if (xdata)
        dict_unref(xdata);
    return is_found;
}

static void
fuse_look_up_listed(fuse_state_t *state)
{
    loc_t *loc = &state->loc;
    inode_t *inode = NULL;

    if (fuse_caller_only_looks(state) &&
        (inode = fuse_find_ahead(loc->parent, loc->name, NULL))) {
        state->ahead.is_listed = (!loc->inode || loc->inode == inode) &&
                                 fuse_stat_listed(state, inode);
        if (state->ahead.is_listed && !loc->inode)
            loc->inode = inode_ref(inode);
        inode_unref(inode);
    }
    state->ahead.done(state);
}

static void
fuse_list_and_look_up(fuse_state_t *state)
{
    uint64_t began = gf_now_ns();
    gf_dirent_t *entry = NULL;
    gf_dirent_t files;
    int entries = 0;

    INIT_LIST_HEAD(&files.list);
    entries = fuse_list_ahead(state, state->loc.parent, FUSE_FOR_LOOKUPS,
                              LISTED_AT_ONCE, &files);
    walkers[state->finh->pid % WALKERS].earned -= LISTING_COST +
                                                  entries / ENTRIES_FOR_ONE;
    list_for_each_entry(entry, &files.list, list)
        fuse_keep_ahead(state->loc.parent, entry, began, NULL);
    gf_dirent_free(&files);
    fuse_look_up_listed(state);
}

/* For a LOOKUP that a cache may answer. Returns whether it calls `done` later,
 * perhaps with state->ahead.is_listed, state->loc.inode and state->attr. */
gf_boolean_t
fuse_looks_ahead(fuse_state_t *state, fuse_resume_fn_t done)
{
    /* A program that opens what it finds gets more from fuse-first-reads.c. */
    gf_boolean_t is_reader = fuse_lookup_ask_grant(state);
    loc_t *loc = &state->loc;
    inode_t *inode = NULL;

    /* The call of a thread that the client cannot see is unknown. */
    if (!loc->parent || !loc->name || !state->finh->pid ||
        (loc->inode && !IA_ISREG(loc->inode->ia_type)))
        return _gf_false;
    state->ahead.done = done;
    if ((inode = fuse_find_ahead(loc->parent, loc->name, NULL))) {
        inode_unref(inode);
        fuse_in_thread(state, fuse_look_up_listed);
        return _gf_true;
    }
    if (is_reader ||
        walkers[state->finh->pid % WALKERS].earned < LISTING_COST ||
        fuse_has_window(state) ||
        !fuse_may_list_ahead(state, loc->parent, FUSE_FOR_LOOKUPS))
        return _gf_false;
    fuse_in_thread(state, fuse_list_and_look_up);
    return _gf_true;
}
