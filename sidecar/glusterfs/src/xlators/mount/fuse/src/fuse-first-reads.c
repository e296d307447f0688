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
 * an open nor a release. While a program reads the files of a listed folder,
 * the others are checked ahead, side by side, and go into the page cache. From
 * then on they are like any file that was read and closed. */

#include <glusterfs/turns.h>

#include "fuse-coherence.h"

/* quick-read's limit. A larger file must be open on the bricks for its READ. */
#define MOST_BYTES (64 * GF_UNIT_KB)
/* A grant costs the next writer a recall, and many lookups are only for a stat.
 * So a claim's lookups get only this many after each first read. */
#define SPARE_GRANTS 8

/* A folder earns one file to fetch for each first read, and two if that one was
 * fetched ahead. Even if none is used, a read then takes fewer requests than an
 * open on the bricks would. It spends them once it has a batch. */
#define BATCH 8
#define MOST_UNDER_WAY 32
#define FOLDERS 251
#define LISTED 32768 /* more than have leases by default */

typedef struct {
    uint64_t folder; /* its node ID; 0 once the file is read or fetched */
    uuid_t gfid;
} fuse_listed_t;

static _Atomic int spare_grants[GF_SCOPES];

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static fuse_listed_t listed[LISTED]; /* a ring */
static uint32_t next_listed;
static int under_way;
static struct {
    uint64_t folder;
    int files;
} earned[FOLDERS];

/* -- fetching ahead */

static fuse_listed_t *
__fuse_find_listed(fuse_node_t *node)
{
    fuse_listed_t *file = &listed[node->ahead.place];

    return gf_uuid_compare(file->gfid, node->index.gfid) ? NULL : file;
}

/* A listing has told the kernel of this file. */
void
fuse_note_listed(fuse_state_t *state, inode_t *inode)
{
    if (!fuse_may_store(state->this) || !IA_ISREG(inode->ia_type))
        return;

    WITH_NODE(node, state->this, inode)
    {
        if (!node->lease.name || node->has_pages || !node->i_size ||
            node->i_size > MOST_BYTES)
            continue;
        pthread_mutex_lock(&mutex);
        if (!__fuse_find_listed(node)) {
            node->ahead.place = next_listed++ % LISTED;
            gf_uuid_copy(listed[node->ahead.place].gfid, inode->gfid);
        }
        listed[node->ahead.place].folder = node->parent;
        pthread_mutex_unlock(&mutex);
    }
}

/* For the first read of the locked node. Fills in the files to fetch, those
 * after it in the listing first, and counts them. */
static int
fuse_choose_ahead(fuse_node_t *node, uuid_t gfids[MOST_UNDER_WAY])
{
    int *files = &earned[node->parent % FOLDERS].files;
    uint64_t *folder = &earned[node->parent % FOLDERS].folder;
    fuse_listed_t *file = NULL;
    int count = 0;
    int most = 0;

    pthread_mutex_lock(&mutex);
    if ((file = __fuse_find_listed(node)) && node->parent) {
        file->folder = 0;
        if (*folder != node->parent)
            *files = 0;
        *folder = node->parent;
        *files = min(*files + 1 + node->ahead.is_unread, MOST_UNDER_WAY);
        most = min(*files, MOST_UNDER_WAY - under_way);
    }
    if (most >= BATCH) {
        for (int i = 1; i < LISTED && count < most; i++) {
            file = &listed[(node->ahead.place + i) % LISTED];
            if (file->folder == node->parent) {
                file->folder = 0;
                gf_uuid_copy(gfids[count++], file->gfid);
            }
        }
        *files -= most;
        under_way += count;
    }
    pthread_mutex_unlock(&mutex);
    return count;
}

static void
fuse_end_fetch(fuse_state_t *fetch)
{
    pthread_mutex_lock(&mutex);
    under_way--;
    pthread_mutex_unlock(&mutex);
    if (fetch)
        fuse_free_own_request(fetch);
}

static void
fuse_fetched(fuse_state_t *fetch)
{
    if (fetch->check.is_granted && fetch->check.contents)
        fuse_settle_ahead(fetch);
    fuse_end_fetch(fetch);
}

/* Only within an open, so that a pause waits for it, too. It takes no turn, so
 * a claim that must take turns gets none. */
static void
fuse_fetch_ahead(fuse_state_t *open, uuid_t gfid)
{
    inode_t *inode = fuse_known_inode(gfid);
    fuse_state_t *fetch = NULL;

    if (inode && !fuse_is_pausing() && !fuse_has_window(open))
        fetch = fuse_own_request(open->this, inode);
    if (fetch && (fetch->check.quiet = fuse_open_needs_quiet(fetch)))
        fuse_check(fetch, fuse_fetched);
    else
        fuse_end_fetch(fetch);
    inode_unref(inode);
}

/* -- grants that come with a lookup */

/* Before the kernel's lookup is sent. */
void
fuse_lookup_ask_grant(fuse_state_t *state)
{
    fuse_news_t news;

    if (spare_grants[fuse_scope(state)] <= 0)
        return;
    /* The news must reach into the time for which the bricks vouch. */
    news = fuse_news(fuse_home(state));
    if (news.from_all && state->began < news.heard + SLACK &&
        (state->xdata || (state->xdata = dict_new())) &&
        dict_set_uint32(state->xdata, GF_UNCHANGED, QUIET_TIME / MILLISECOND))
        gf_msg_debug(state->this->name, ENOMEM, "the open will ask");
}

/* Its answer has GF_UNCHANGED, and has got its lease. */
void
fuse_lookup_granted(fuse_state_t *state, inode_t *inode)
{
    spare_grants[fuse_scope(state)]--;
    fuse_take_grant(state, inode);
}

/* For an open with the result of fuse_open_needs_quiet(). Returns whether its
 * check goes first, and calls `open` later. */
gf_boolean_t
fuse_checks_first(fuse_state_t *state, uint32_t quiet, fuse_resume_fn_t open)
{
    uuid_t ahead[MOST_UNDER_WAY];
    gf_boolean_t is_first = _gf_false;
    gf_boolean_t fits = _gf_false;
    int count = 0;

    if (!quiet || state->check.began ||
        state->flags & (O_FMODE_EXEC | O_DIRECT))
        return _gf_false;

    WITH_NODE(node, state->this, state->loc.inode)
    {
        fits = node->i_size <= MOST_BYTES && !node->opens &&
               !node->wants_no_grant;
        is_first = fits && (!node->has_pages || node->ahead.is_unread);
        if (is_first)
            count = fuse_choose_ahead(node, ahead);
        node->ahead.is_unread = _gf_false;
    }
    for (int i = 0; i < count; i++)
        fuse_fetch_ahead(state, ahead[i]);
    if (is_first)
        spare_grants[fuse_scope(state)] = SPARE_GRANTS;
    if (!fits || fuse_open_skips_check(state))
        return _gf_false;

    state->check.quiet = quiet;
    fuse_check(state, open);
    return _gf_true;
}
