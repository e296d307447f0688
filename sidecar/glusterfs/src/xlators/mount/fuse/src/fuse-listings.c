/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Lists each name of a folder once, whatever happens to the bricks meanwhile.
 *
 * A position in the graph means something only to one copy in one graph. So a
 * handle keeps the entries that it has listed, and the kernel's offsets are
 * hashes of their names. When the position is lost, the folder is read from its
 * start, and the known names are skipped. */

#include "fuse-handles.h"

#define MOST_RESTARTS 16

typedef struct fuse_listing {
    char *entries; /* as struct fuse_dirent, one after the other */
    size_t size;
    size_t *starts; /* a hash table by offset: where each begins, plus 1 */
    size_t count;
    size_t buckets;
    xlator_t *top; /* of the position */
    off_t position;
    off_t failed_position; /* where the pass before this one lost its set */
    gf_boolean_t is_complete;
    fop_readdir_cbk_t reply;
    fuse_budget_t *budget; /* or NULL */
    fuse_area_t entry_area;
    fuse_area_t start_area;
} fuse_listing_t;

static _Atomic size_t offered; /* bytes */

#define EACH_ENTRY(entry, start, end)                                        \
    for (struct fuse_dirent *entry = (void *)(start); (char *)entry < (end); \
         entry = (void *)entry + FUSE_DIRENT_SIZE(entry))

static fuse_listing_t *
fuse_listing_new(fuse_fd_ctx_t *fdctx)
{
    if ((fdctx->listing = calloc(1, sizeof(*fdctx->listing))))
        fdctx->listing->budget = fdctx->budget;
    return fdctx->listing;
}

void
fuse_listing_free(fuse_listing_t *listing)
{
    if (listing) {
        fuse_area_free(&listing->entry_area);
        fuse_area_free(&listing->start_area);
        free(listing);
    }
}

/* -- the entries */

static struct fuse_dirent *
fuse_entry_in(fuse_listing_t *listing, size_t *bucket)
{
    return *bucket ? (void *)(listing->entries + *bucket - 1) : NULL;
}

static size_t *
fuse_bucket_of(fuse_listing_t *listing, uint64_t offset)
{
    size_t index = offset % listing->buckets;

    while (listing->starts[index] &&
           fuse_entry_in(listing, &listing->starts[index])->off != offset)
        index = (index + 1) % listing->buckets;
    return &listing->starts[index];
}

static struct fuse_dirent *
fuse_entry_at(fuse_listing_t *listing, uint64_t offset)
{
    return listing->count
               ? fuse_entry_in(listing, fuse_bucket_of(listing, offset))
               : NULL;
}

/* Returns a free offset for a new name, or 0 for a known one. */
static uint64_t
fuse_offset_for(fuse_listing_t *listing, const char *name, size_t length)
{
    uint64_t offset = 14695981039346656037ULL; /* FNV-1a */
    struct fuse_dirent *entry = NULL;

    for (size_t i = 0; i < length; i++)
        offset = (offset ^ (unsigned char)name[i]) * 1099511628211ULL;
    for (offset = offset / 4 + 1; (entry = fuse_entry_at(listing, offset));
         offset++) {
        if (entry->namelen == length && !memcmp(entry->name, name, length))
            return 0;
    }
    return offset;
}

static int
fuse_listing_grow(fuse_listing_t *listing, size_t bytes)
{
    size_t room = listing->entry_area.size;
    size_t buckets = 2 * listing->buckets + 63;
    fuse_area_t larger;

    if (listing->size + bytes > room) {
        larger = fuse_area_new(listing->budget, 2 * room + bytes + 512);
        if (!larger.start)
            return -ENOMEM;
        if (listing->size)
            memcpy(larger.start, listing->entries, listing->size);
        fuse_area_free(&listing->entry_area);
        listing->entry_area = larger;
        listing->entries = larger.start;
    }
    if (2 * listing->count < listing->buckets)
        return 0;
    larger = fuse_area_new(listing->budget, buckets * sizeof(*listing->starts));
    if (!larger.start)
        return -ENOMEM;
    fuse_area_free(&listing->start_area);
    listing->start_area = larger;
    listing->starts = larger.start;
    listing->buckets = buckets;
    EACH_ENTRY(entry, listing->entries, listing->entries + listing->size)
    {
        *fuse_bucket_of(listing, entry->off) = (char *)entry -
                                               listing->entries + 1;
    }
    return 0;
}

static int
fuse_listing_add(fuse_listing_t *listing, struct fuse_dirent *entry,
                 const char *name)
{
    size_t start = listing->size;

    if (fuse_listing_grow(listing, FUSE_DIRENT_SIZE(entry)))
        return -ENOMEM;
    memcpy(listing->entries + start, entry, FUSE_NAME_OFFSET);
    memcpy(listing->entries + start + FUSE_NAME_OFFSET, name, entry->namelen);
    *fuse_bucket_of(listing, entry->off) = start + 1;
    listing->size += FUSE_DIRENT_SIZE(entry);
    listing->count++;
    return 0;
}

/* -- requests. The kernel sends one at a time for a handle. */

static fuse_listing_t *
fuse_listing_of(fuse_state_t *state)
{
    return ((fuse_fd_ctx_t *)fd_ctx_get_ptr(state->resolve.fd, state->this))
        ->listing;
}

static size_t
fuse_reply_size(fuse_state_t *state, size_t name_length)
{
    return FUSE_DIRENT_ALIGN(name_length + (state->finh->opcode == FUSE_READDIR
                                                ? FUSE_NAME_OFFSET
                                                : FUSE_NAME_OFFSET_DIRENTPLUS));
}

static void
fuse_readdir_fail(fuse_state_t *state, int error)
{
    send_fuse_err(state->this, state->finh, error);
    free_fuse_state(state);
}

/* Answers with the kept entries from there on, which have no attributes. */
static void
fuse_readdir_cached(fuse_state_t *state, fuse_listing_t *listing, char *start)
{
    call_frame_t *frame = get_call_frame_for_req(state, GF_FOP_READDIR);
    gf_dirent_t *copy = NULL;
    gf_dirent_t copies;
    char name[PATH_MAX];
    size_t size = 0;
    int error = 0;

    if (!frame) {
        fuse_readdir_fail(state, ENOMEM);
        return;
    }
    INIT_LIST_HEAD(&copies.list);
    EACH_ENTRY(entry, start, listing->entries + listing->size)
    {
        if ((size += fuse_reply_size(state, entry->namelen)) > state->size)
            break;
        snprintf(name, sizeof(name), "%.*s", entry->namelen, entry->name);
        copy = gf_dirent_for_name2(name, entry->namelen, entry->ino, entry->off,
                                   entry->type, NULL);
        if (copy)
            list_add_tail(&copy->list, &copies.list);
        else
            error = ENOMEM;
    }
    frame->root->state = state;
    listing->reply(frame, NULL, state->this, error ? -1 : 0, error, &copies,
                   NULL);
    gf_dirent_free(&copies);
}

/* Keeps the new entries that fit the answer, and frees the others. */
static int
fuse_readdir_store(fuse_state_t *state, fuse_listing_t *listing,
                   gf_dirent_t *entries)
{
    fuse_private_t *priv = state->this->private;
    gf_dirent_t *entry = NULL;
    gf_dirent_t *next = NULL;
    struct fuse_dirent kept;
    size_t size = 0;

    list_for_each_entry_safe(entry, next, &entries->list, list)
    {
        kept = (struct fuse_dirent){entry->d_ino, 0, entry->d_len,
                                    entry->d_type};
        /* No cache of the kernel touches this field. */
        if (priv->claims == FUSE_CLAIMS_MANAGED)
            kept.ino = entry->d_ino = fuse_stamp(&entry->d_stat);
        if (!fuse_hides_name(state, entry->d_name))
            kept.off = fuse_offset_for(listing, entry->d_name, entry->d_len);
        size += kept.off ? fuse_reply_size(state, entry->d_len) : 0;
        if (size <= state->size) {
            if (kept.off && fuse_listing_add(listing, &kept, entry->d_name))
                return ENOMEM;
            listing->position = entry->d_off;
        }
        entry->d_off = kept.off;
        if (!kept.off || size > state->size)
            gf_dirent_entry_free(entry);
    }
    return 0;
}

static void
fuse_readdir_continue(fuse_state_t *state);

/* The folder may have been opened while the only copy now up was away. */
static int
fuse_readdir_reopen(void *data)
{
    fuse_state_t *state = data;
    fd_t *fd = NULL;

    fuse_reopen(state->this, state->resolve.fd);
    fd = fuse_active_fd(state->resolve.fd);
    if (fd->inode->table == state->itable) {
        fd_unref(state->fd);
        state->fd = fd_ref(fd);
    }
    fd_unref(fd);
    return 0;
}

static int
fuse_readdir_reopened(int ret, call_frame_t *frame, void *state)
{
    fuse_readdir_continue(state);
    return 0;
}

/* A new pass helps against a lost copy, but not against a set that is down. */
static gf_boolean_t
fuse_listing_restarts(fuse_state_t *state, fuse_listing_t *listing, int error)
{
    off_t position = listing->position;

    if (error != ESTALE && error != ENOTCONN && error != EBADFD)
        return _gf_false;
    if (state->tries && (!position || (error == ENOTCONN &&
                                       position == listing->failed_position)))
        return _gf_false;
    listing->failed_position = error == ENOTCONN ? position : 0;
    return state->tries++ < MOST_RESTARTS;
}

static int
fuse_list_cbk(call_frame_t *frame, void *cookie, xlator_t *this, int32_t op_ret,
              int32_t op_errno, gf_dirent_t *entries, dict_t *xdata)
{
    fuse_state_t *state = frame->root->state;
    fuse_listing_t *listing = fuse_listing_of(state);
    gf_boolean_t is_seeking = state->off && !fuse_entry_at(listing, state->off);
    int error = op_ret < 0 ? (op_errno ?: EIO) : 0;
    glusterfs_graph_t *latest = this->ctx->active;

    /* This graph may lack a set. */
    if (error == ESTALE && latest->used &&
        latest != state->active_subvol->graph) {
        STACK_DESTROY(frame->root);
        fuse_park(state);
        return 0;
    }
    if (!error) {
        listing->is_complete = list_empty(&entries->list);
        error = fuse_readdir_store(state, listing, entries);
    } else if (error == ETIMEDOUT) {
        error = ENOTCONN; /* DHT has waited for a graph in vain */
    } else if (fuse_listing_restarts(state, listing, error)) {
        listing->position = error = 0;
        is_seeking = _gf_true;
    }
    if (error || (!is_seeking && !list_empty(&entries->list)))
        return listing->reply(frame, cookie, this, error ? -1 : op_ret, error,
                              entries, xdata);
    STACK_DESTROY(frame->root);
    if (op_ret >= 0 || synctask_new(this->ctx->env, fuse_readdir_reopen,
                                    fuse_readdir_reopened, NULL, state))
        fuse_readdir_continue(state);
    return 0;
}

static void
fuse_readdir_continue(fuse_state_t *state)
{
    fuse_listing_t *listing = fuse_listing_of(state);
    struct fuse_dirent *last = fuse_entry_at(listing, state->off);
    char *next = last ? (char *)last + FUSE_DIRENT_SIZE(last) : NULL;

    if (next && next < listing->entries + listing->size)
        fuse_readdir_cached(state, listing, next);
    else if (listing->is_complete && state->off && !last)
        fuse_readdir_fail(state, ESTALE);
    else if (listing->is_complete)
        fuse_send_success(state);
    else if (!fuse_budget_allows_names(listing->budget, state->finh->pid))
        fuse_readdir_fail(state, ENOMEM);
    else if (state->finh->opcode == FUSE_READDIR)
        FUSE_FOP(state, fuse_list_cbk, GF_FOP_READDIR, readdir, state->fd,
                 state->size, listing->position, state->xdata);
    else
        FUSE_FOP(state, fuse_list_cbk, GF_FOP_READDIRP, readdirp, state->fd,
                 state->size, listing->position, state->xdata);
}

/* Serves a READDIR or READDIRPLUS. `reply` encodes the entries. */
void
fuse_list(fuse_state_t *state, fop_readdir_cbk_t reply)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(state->resolve.fd, state->this);

    fuse_folder_left(fdctx, _gf_false);
    if (!state->off) {
        fuse_listing_free(fdctx->listing);
        fdctx->listing = NULL;
        fdctx->lost_position = 0;
    }
    if (fdctx->lost_position) {
        fuse_readdir_fail(state, ESTALE);
        return;
    }
    if (!fdctx->listing && !fuse_listing_new(fdctx)) {
        fuse_readdir_fail(state, ENOMEM);
        return;
    }
    if (fdctx->listing->top != state->active_subvol)
        fdctx->listing->position = 0;
    fdctx->listing->top = state->active_subvol;
    fdctx->listing->reply = reply;
    fuse_readdir_continue(state);
}

/* -- successors */

static int
fuse_listing_offer(xlator_t *this, fd_t *base)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(base, this);
    fuse_handle_record_t *record = fuse_handle_record(base);
    size_t size = fdctx->listing ? fdctx->listing->size : 0;
    size_t end = offered += size;

    if (end > FUSE_MOST_LISTED)
        return -ENOMEM;
    record->listing_start = end - size;
    record->listing_size = size;
    if (size)
        memcpy(fuse_session->listings + end - size, fdctx->listing->entries,
               size);
    return 0;
}

int
fuse_listings_offer(xlator_t *this)
{
    offered = 0;
    return fuse_each_handle(this, fuse_listing_offer);
}

int
fuse_listing_inherit(xlator_t *this, fd_t *base)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(base, this);
    fuse_handle_record_t *record = fuse_handle_record(base);
    char *start = NULL;

    if (!record->listing_size || !fuse_listing_is_valid(record))
        return 0;
    start = fuse_session->listings + record->listing_start;
    if (!fuse_listing_new(fdctx))
        return -ENOMEM;
    EACH_ENTRY(entry, start, start + record->listing_size)
    {
        if (fuse_listing_add(fdctx->listing, entry, entry->name))
            return -ENOMEM;
    }
    fdctx->lost_position = 0;
    return 0;
}
