/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* A successor opens the session's files while the old client still serves.
 *
 * The records change meanwhile, so they are only hints, which the offer must
 * confirm. And what the graph has learned of a file holds only until somebody
 * changes or moves it. The bricks' news tell which those are: they are opened
 * again. fuse-news.c is not asked, because it would also take the lost names,
 * which are of use only to a client that has the nodes. */

#include "fuse-maintenance.h"

/* So many handles are opened between two rounds of news. */
#define BATCH 256
/* So few files may be left to the pause. */
#define FEW 64
#define PLACES (1 << 20)

typedef struct {
    fd_t *fd;
    struct iatt attr;
    int32_t flags;
    uint32_t round; /* the next one, when it was opened */
} fuse_prepared_t;

/* By handle. Each task of a sweep uses only the entry of its own. */
static fuse_prepared_t **prepared;
static uint32_t prepared_end;
static _Atomic uint32_t opened;

/* The rounds of news, and the latest in which files were named. */
static uint32_t round_count;
static uint64_t round_time;
static uint32_t *changed;
static uint32_t all_changed;
static uint64_t *positions; /* by brick; 0 if it is down */

static uint32_t *
fuse_change_of(unsigned char *gfid)
{
    return &changed[(gfid[13] << 16 | gfid[14] << 8 | gfid[15]) % PLACES];
}

/* Returns false if the brick is there, and has no news. */
static gf_boolean_t
fuse_read_changes(xlator_t *brick, uint64_t *position)
{
    dict_t *xdata = dict_new();
    dict_t *reply = NULL;
    data_t *news = NULL;
    uint64_t former = *position;
    int ret = -ENOMEM;

    if (xdata && !dict_set_uint64(xdata, GF_NEWS_POSITION, former))
        ret = syncop_ipc(brick, GF_IPC_NEWS, xdata, &reply);
    if (ret < 0 || !reply ||
        dict_get_uint64(reply, GF_NEWS_POSITION, position)) {
        *position = 0;
        if (former || ret != -ENOTCONN)
            all_changed = round_count;
    } else if (dict_get_sizen(reply, GF_NEWS_GAP)) {
        all_changed = round_count;
    } else if ((news = dict_get_sizen(reply, GF_NEWS))) {
        for (size_t i = 0; i < news->len / sizeof(gf_news_t); i++)
            *fuse_change_of((unsigned char *)news->data +
                            i * sizeof(gf_news_t)) = round_count;
    }
    if (xdata)
        dict_unref(xdata);
    if (reply)
        dict_unref(reply);
    return *position || ret == -ENOTCONN;
}

/* Returns false if a brick is too old to have news. */
static gf_boolean_t
fuse_ask_for_changes(xlator_t *top)
{
    uint64_t *position = positions;
    gf_boolean_t have_news = _gf_true;

    round_count++;
    round_time = gf_now_ns();
    for (xlator_t *each = top->graph->first; each; each = each->next) {
        if (!strcmp(each->type, "protocol/client"))
            have_news &= fuse_read_changes(each, position++);
    }
    return have_news;
}

/* Returns NULL unless the handle has a regular file. */
static fuse_node_record_t *
fuse_recorded_file(fuse_handle_record_t *handle)
{
    if (handle->node < FUSE_FIRST_RECORD ||
        handle->node >= min(fuse_session->node_end, FUSE_MOST_NODES) ||
        fuse_session->nodes[handle->node].type != IA_IFREG)
        return NULL;
    return &fuse_session->nodes[handle->node];
}

static gf_boolean_t
fuse_is_prepared(uint32_t number)
{
    fuse_handle_record_t handle = fuse_session->handles[number];
    fuse_node_record_t *file = fuse_recorded_file(&handle);
    fuse_prepared_t *one = prepared[number];

    return one && file && !gf_uuid_compare(one->attr.ia_gfid, file->gfid) &&
           one->flags == handle.flags && one->fd->pid == handle.pid &&
           max(all_changed, *fuse_change_of(one->attr.ia_gfid)) < one->round;
}

static void
fuse_unprepare(uint32_t number)
{
    fuse_prepared_t *one = prepared[number];

    prepared[number] = NULL;
    if (one)
        fd_unref(one->fd);
    GF_FREE(one);
}

/* An inode ends with its last fd, and so does what the graph has cached about
 * it. If something else keeps it, a lookup corrects that. */
static int
fuse_discard_if_stale(xlator_t *this, uint32_t number)
{
    xlator_t *top = fuse_active_subvol(this);
    struct iatt attr;
    inode_t *kept = NULL;
    loc_t loc = {0};

    if (!prepared[number] || fuse_is_prepared(number))
        return 0;
    attr = prepared[number]->attr;
    fuse_unprepare(number);
    if ((kept = inode_find(top->itable, attr.ia_gfid))) {
        fuse_find_file(top, kept->gfid, &loc, &attr);
        loc_wipe(&loc);
        inode_unref(kept);
    }
    return 0;
}

static int
fuse_prepare_handle(xlator_t *this, uint32_t number)
{
    fuse_handle_record_t handle = fuse_session->handles[number];
    fuse_node_record_t *file = fuse_recorded_file(&handle);
    fuse_prepared_t one = {.flags = handle.flags, .round = round_count + 1};
    uuid_t gfid;

    if (!file || fuse_is_prepared(number))
        return 0;
    gf_uuid_copy(gfid, file->gfid);
    fuse_discard_if_stale(this, number);
    if (gf_uuid_is_null(gfid) ||
        fuse_open_file(fuse_active_subvol(this), gfid, handle.flags, handle.pid,
                       &one.fd, &one.attr))
        return 0;
    if (!(prepared[number] = gf_memdup(&one, sizeof(one))))
        fd_unref(one.fd);
    opened++;
    return 0;
}

/* Makes room for the handles that have come. Returns false if it cannot. */
static gf_boolean_t
fuse_grow_prepared(void)
{
    uint32_t end = min(fuse_session->handle_end, FUSE_MOST_HANDLES);
    fuse_prepared_t **larger = NULL;

    if (!fuse_ends_are_valid() || end < prepared_end ||
        !(larger = realloc(prepared, end * sizeof(*larger))))
        return _gf_false;
    for (prepared = larger; prepared_end < end; prepared_end++)
        prepared[prepared_end] = NULL;
    return _gf_true;
}

static uint32_t
fuse_count_unprepared(void)
{
    fuse_handle_record_t handle;
    uint32_t count = 0;

    for (uint32_t number = FUSE_FIRST_RECORD; number < prepared_end; number++) {
        handle = fuse_session->handles[number];
        count += fuse_recorded_file(&handle) && !fuse_is_prepared(number);
    }
    return count;
}

/* Goes over the handles for as long as that halves what is left. */
void
fuse_prepare_files(xlator_t *this)
{
    xlator_t *top = fuse_active_subvol(this);
    uint32_t left = 0;

    changed = calloc(PLACES, sizeof(*changed));
    positions = calloc(top->graph->xl_count, sizeof(*positions));
    if (!changed || !positions || !fuse_grow_prepared() ||
        !fuse_count_unprepared() || !fuse_ask_for_changes(top))
        return;
    do {
        opened = 0;
        for (uint32_t at = FUSE_FIRST_RECORD; at < prepared_end; at += BATCH) {
            fuse_each_number(this, at, min(at + BATCH, prepared_end),
                             fuse_prepare_handle);
            fuse_ask_for_changes(top);
        }
        left = fuse_grow_prepared() ? fuse_count_unprepared() : 0;
    } while (left > FEW && left <= opened / 2);
}

/* Once the old client changes nothing more: keeps only what is still right. */
void
fuse_confirm_prepared(xlator_t *this)
{
    if (round_count)
        fuse_ask_for_changes(fuse_active_subvol(this));
    fuse_each_number(this, FUSE_FIRST_RECORD, prepared_end,
                     fuse_discard_if_stale);
}

/* As fuse_reopen(), but without a request if the handle is prepared. */
int
fuse_reopen_prepared(xlator_t *this, fd_t *base)
{
    uint32_t number = fuse_handle_record(base) - fuse_session->handles;
    fuse_prepared_t *one = number < prepared_end ? prepared[number] : NULL;

    if (!one)
        return fuse_reopen(this, base);
    fuse_give_fd(this, base, one->fd, &one->attr, round_time);
    fuse_unprepare(number);
    return 0;
}

/* Once each handle has had its fd. */
void
fuse_end_prepared(void)
{
    for (; prepared_end > FUSE_FIRST_RECORD; prepared_end--)
        fuse_unprepare(prepared_end - 1);
    free(prepared);
    free(changed);
    free(positions);
}
