/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Makes the first read of a quiet, small file cost one lookup on each copy.
 *
 * That lookup brings the contents and a read grant, so the bricks get neither
 * an open nor a release. While a program reads the files of a folder, the
 * others are fetched ahead, in one chain of such lookups. Those that the kernel
 * knows go into the page cache, and are then like any file that was read and
 * closed. The others wait in fuse-ahead.c. */

#include <glusterfs/chains.h>
#include <glusterfs/turns.h>

#include "fuse-coherence.h"

/* quick-read's limit. A larger file must be open on the bricks for its READ. */
#define MOST_BYTES (64 * GF_UNIT_KB)
/* A grant costs the next writer a recall, and many lookups are only for a stat.
 * So a claim's lookups get only this many after each first read. */
#define SPARE_GRANTS 8

/* A claim earns one file to fetch for each first read, and two if that one was
 * fetched ahead. It spends them once it has a batch, and may overdraw. */
#define BATCH 8
#define FETCHED_AT_ONCE 32
#define LISTING_COST 2

typedef struct {
    gf_dirent_t *entry;
    loc_t loc;
    syncbarrier_t *barrier;
    fuse_fetched_t reply;
} fuse_fetch_t;

static _Atomic int spare_grants[GF_SCOPES];
static _Atomic int earned[GF_SCOPES];

/* -- fetching ahead */

static gf_boolean_t
fuse_is_untouched(fuse_node_t *node)
{
    return !node->has_pages && !node->opens && !node->was_changed &&
           !node->wants_no_grant;
}

static gf_boolean_t
fuse_is_worth_fetching(xlator_t *this, gf_dirent_t *entry)
{
    inode_t *known = fuse_known_inode(entry->inode->gfid);
    gf_boolean_t is_worth = entry->d_stat.ia_size &&
                            entry->d_stat.ia_size <= MOST_BYTES;

    if (known) {
        WITH_NODE(node, this, known)
        {
            is_worth = is_worth && fuse_is_untouched(node);
        }
        inode_unref(known);
    }
    return is_worth;
}

static int
fuse_fetch_cbk(call_frame_t *frame, void *cookie, xlator_t *this,
               int32_t op_ret, int32_t op_errno, inode_t *inode,
               struct iatt *attr, dict_t *xdata, struct iatt *postparent)
{
    fuse_fetch_t *fetch = cookie;

    if (op_ret >= 0 && !gf_uuid_compare(attr->ia_gfid, fetch->loc.gfid) &&
        gf_now_ns() < fetch->reply.began + SLACK && xdata &&
        dict_get_sizen(xdata, GF_UNCHANGED) &&
        dict_get_sizen(xdata, GF_CONTENT_KEY)) {
        fetch->reply.attr = *attr;
        fetch->reply.xdata = dict_ref(xdata);
    }
    STACK_DESTROY(frame->root);
    syncbarrier_wake(fetch->barrier);
    return 0;
}

/* Returns whether a reply will come. */
static gf_boolean_t
fuse_fetch_wind(fuse_state_t *state, inode_t *folder, fuse_fetch_t *fetch)
{
    xlator_t *top = state->active_subvol;
    dict_t *xdata = fuse_keys(GF_CONTENT_VERSION, NULL);
    call_frame_t *frame = NULL;
    loc_t *loc = &fetch->loc;

    loc->inode = inode_ref(fetch->entry->inode);
    loc->parent = inode_ref(folder);
    gf_uuid_copy(loc->gfid, loc->inode->gfid);
    gf_uuid_copy(loc->pargfid, folder->gfid);
    fetch->reply.began = gf_now_ns();
    if (xdata &&
        !dict_set_uint32(xdata, GF_UNCHANGED, QUIET_TIME / MILLISECOND) &&
        inode_path(folder, fetch->entry->d_name, (char **)&loc->path) > 0 &&
        (frame = fuse_frame_ahead(state, GF_FOP_LOOKUP))) {
        loc->name = strrchr(loc->path, '/') + 1;
        STACK_WIND_COOKIE(frame, fuse_fetch_cbk, fetch, top, top->fops->lookup,
                          loc, xdata);
    }
    if (xdata)
        dict_unref(xdata);
    return frame != NULL;
}

/* Sends each brick one chain, and waits. */
static void
fuse_fetch_all(fuse_state_t *state, inode_t *folder, fuse_fetch_t *fetches,
               int count)
{
    xlator_t *first = state->active_subvol->graph->first;
    syncbarrier_t barrier;
    int pending = 0;

    if (!count || syncbarrier_init(&barrier))
        return;
    for (xlator_t *each = first; each; each = each->next)
        gf_chain_begin_lookups(each);
    for (int i = 0; i < count; i++) {
        fetches[i].barrier = &barrier;
        pending += fuse_fetch_wind(state, folder, &fetches[i]);
    }
    for (xlator_t *each = first; each; each = each->next)
        gf_chain_end(each);
    if (pending)
        syncbarrier_wait(&barrier, pending);
    syncbarrier_destroy(&barrier);
}

/* Makes the reply the request's check, if nothing has happened to the file
 * since, and its grant holds. */
static gf_boolean_t
fuse_check_by(fuse_state_t *state, fuse_fetched_t *reply, uint32_t quiet)
{
    gf_boolean_t fits = _gf_false;

    WITH_NODE(node, state->this, state->loc.inode)
    {
        fits = fuse_is_untouched(node) && node->check_start < reply->began &&
               node->attr_digest == fuse_digest(&reply->attr) &&
               fuse_last_change(reply->attr.ia_gfid, node->lease.home) + SLACK <
                   reply->began;
    }
    if (!fits)
        return _gf_false;
    fuse_check_replay(state, reply, quiet);
    if (fuse_open_is_granted(state))
        return _gf_true;
    fuse_check_forget(state);
    return _gf_false;
}

/* Returns whether the kernel knows the file, and needs the reply no more. */
static gf_boolean_t
fuse_store_fetched(xlator_t *this, fuse_fetch_t *fetch)
{
    inode_t *known = fuse_known_inode(fetch->loc.gfid);
    gf_boolean_t is_stored = _gf_false;
    fuse_state_t *own = NULL;
    uint32_t quiet = 0;

    if (known == fetch->loc.inode && (own = fuse_own_request(this, known))) {
        is_stored = (quiet = fuse_open_needs_quiet(own)) &&
                    fuse_check_by(own, &fetch->reply, quiet);
        if (is_stored)
            fuse_settle_ahead(own);
        fuse_free_own_request(own);
    }
    if (known)
        inode_unref(known);
    return is_stored;
}

/* Within an open, so that a pause waits for it, too. It blocks. */
static void
fuse_fetch_folder(fuse_state_t *state)
{
    inode_t *folder = state->ahead.folder;
    fuse_fetch_t fetches[FETCHED_AT_ONCE * 3 / 2];
    uint64_t began = gf_now_ns();
    gf_dirent_t *entry = NULL;
    gf_dirent_t files;
    int count = 0;

    INIT_LIST_HEAD(&files.list);
    fuse_list_ahead(state, folder, FUSE_FOR_READS, FETCHED_AT_ONCE, &files);
    list_for_each_entry(entry, &files.list, list)
    {
        if (count < sizeof(fetches) / sizeof(*fetches) &&
            fuse_is_worth_fetching(state->this, entry))
            fetches[count++] = (fuse_fetch_t){entry};
    }
    earned[fuse_scope(state)] -= LISTING_COST + count;
    fuse_fetch_all(state, folder, fetches, count);

    for (fuse_fetch_t *fetch = fetches; fetch < fetches + count; fetch++) {
        if (fetch->reply.xdata && !fuse_store_fetched(state->this, fetch))
            fuse_keep_ahead(folder, fetch->entry, began, &fetch->reply);
        if (fetch->reply.xdata)
            dict_unref(fetch->reply.xdata);
        loc_wipe(&fetch->loc);
    }
    gf_dirent_free(&files);
    inode_unref(folder);
    state->ahead.done(state);
}

/* -- grants that come with a lookup */

/* Before the kernel's lookup is sent. Returns whether the claim is reading. */
gf_boolean_t
fuse_lookup_ask_grant(fuse_state_t *state)
{
    fuse_news_t news;

    if (spare_grants[fuse_scope(state)] <= 0)
        return _gf_false;
    /* The news must reach into the time for which the bricks vouch. */
    news = fuse_news(fuse_home(state));
    if (news.from_all && state->began < news.heard + SLACK &&
        (state->xdata || (state->xdata = dict_new())) &&
        dict_set_uint32(state->xdata, GF_UNCHANGED, QUIET_TIME / MILLISECOND))
        gf_msg_debug(state->this->name, ENOMEM, "the open will ask");
    return _gf_true;
}

/* Its answer has GF_UNCHANGED, and has got its lease. */
void
fuse_lookup_granted(fuse_state_t *state, inode_t *inode)
{
    spare_grants[fuse_scope(state)]--;
    fuse_take_grant(state, inode);
}

/* -- opens */

/* Returns whether the check of this open was fetched ahead. */
static gf_boolean_t
fuse_take_fetched(fuse_state_t *state, inode_t *folder, const char *name,
                  uint32_t quiet)
{
    fuse_fetched_t reply = {0};
    inode_t *inode = fuse_find_ahead(folder, name, &reply);
    gf_boolean_t is_taken = inode == state->loc.inode && reply.xdata &&
                            fuse_check_by(state, &reply, quiet);

    if (reply.xdata)
        dict_unref(reply.xdata);
    if (inode)
        inode_unref(inode);
    return is_taken;
}

/* Notes a first read. Returns whether the open must fetch its folder. */
static gf_boolean_t
fuse_earns_fetch(fuse_state_t *state, inode_t *folder, gf_boolean_t was_fetched)
{
    int scope = fuse_scope(state);

    spare_grants[scope] = SPARE_GRANTS;
    if (earned[scope] < FETCHED_AT_ONCE)
        earned[scope] += 1 + was_fetched;
    /* A check that is done must not grow old. */
    return folder && !state->check.began && earned[scope] >= BATCH &&
           fuse_may_store(state->this) && !fuse_has_window(state) &&
           fuse_may_list_ahead(state, folder, FUSE_FOR_READS);
}

/* For an open with the result of fuse_open_needs_quiet(). Returns whether it
 * calls `open` later. The open's check may be done by then, or even now. */
gf_boolean_t
fuse_checks_first(fuse_state_t *state, uint32_t quiet, fuse_resume_fn_t open)
{
    char name[NAME_MAX + 1] = "";
    gf_boolean_t was_fetched = _gf_false;
    gf_boolean_t is_first = _gf_false;
    gf_boolean_t fits = _gf_false;
    inode_t *folder = NULL;
    uuid_t pargfid = {0};

    if (!quiet || state->check.began ||
        state->flags & (O_FMODE_EXEC | O_DIRECT))
        return _gf_false;

    WITH_NODE(node, state->this, state->loc.inode)
    {
        fits = node->i_size <= MOST_BYTES && !node->opens &&
               !node->wants_no_grant;
        was_fetched = node->is_unread;
        is_first = fits && (!node->has_pages || was_fetched);
        node->is_unread = _gf_false;
        if (is_first && node->name && !node->entry_loss_time) {
            snprintf(name, sizeof(name), "%s", node->name);
            gf_uuid_copy(pargfid, node->pargfid);
        }
    }
    if (*name && (folder = inode_find(state->itable, pargfid)))
        was_fetched |= fuse_take_fetched(state, folder, name, quiet);
    if (is_first && !state->ahead.done &&
        fuse_earns_fetch(state, folder, was_fetched)) {
        state->ahead.folder = folder;
        state->ahead.done = open;
        fuse_in_thread(state, fuse_fetch_folder);
        return _gf_true;
    }
    if (folder)
        inode_unref(folder);
    if (!fits || state->check.began || fuse_open_skips_check(state))
        return _gf_false;

    state->check.quiet = quiet;
    fuse_check(state, open);
    return _gf_true;
}
