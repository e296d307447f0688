/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Lists a folder in which a program uses one file after another, and keeps what
 * it learns until the kernel asks.
 *
 * The kernel's LOOKUP then gets what a listing of its own would have told it.
 * That is only for quiet files, whose changes the news would report, and for
 * calls that only look: whether a name is free is for the bricks to say. */

#include "fuse-coherence.h"

/* Shorter than QUIET_TIME, so a lease reaches back to the listing. */
#define KEPT_TIME (2 * (uint64_t)GF_SEC_IN_NS)
#define KEPT_FILES 2039
#define MOST_KEPT_BYTES (4 * GF_UNIT_MB)
#define FOLDERS 251
/* A folder that nobody has asked about for so long is listed from its start. */
#define CURSOR_TIME (5 * (uint64_t)GF_SEC_IN_NS)
#define ENTRY_BYTES 256 /* about what a brick counts for each */

typedef struct {
    inode_t *inode; /* with a reference */
    uint64_t listed;
    uuid_t folder;
    fuse_fetched_t fetched;
    char name[];
} fuse_kept_t;

typedef struct {
    uuid_t folder;
    xlator_t *top;
    off_t position;
    uint64_t time;
    gf_boolean_t is_closed; /* at its end, or in use */
} fuse_cursor_t;

typedef struct {
    syncbarrier_t barrier;
    inode_t *folder;
    gf_dirent_t *files;
    uint64_t began;
    off_t position;
    int entries;
    gf_boolean_t has_ended;
} fuse_part_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static fuse_kept_t *kept[KEPT_FILES];
static size_t kept_bytes;
static fuse_cursor_t cursors[FUSE_PURPOSES][FOLDERS];
/* When this machine last took a name out of such a folder. */
static _Atomic uint64_t unnamed[FOLDERS];

static int
fuse_folder_slot(inode_t *folder)
{
    return gf_entry_hash(folder->gfid, "") % FOLDERS;
}

/* -- what is kept */

static fuse_kept_t **
fuse_kept_slot(uuid_t folder, const char *name)
{
    return &kept[gf_entry_hash(folder, name) % KEPT_FILES];
}

static size_t
fuse_fetched_bytes(fuse_fetched_t *fetched)
{
    return fetched->xdata ? fetched->attr.ia_size : 0;
}

/* Returns the former occupant. */
static fuse_kept_t *
__fuse_replace_kept(fuse_kept_t **slot, fuse_kept_t *file)
{
    fuse_kept_t *former = *slot;

    kept_bytes += file ? fuse_fetched_bytes(&file->fetched) : 0;
    kept_bytes -= former ? fuse_fetched_bytes(&former->fetched) : 0;
    *slot = file;
    return former;
}

static void
fuse_free_kept(fuse_kept_t *file)
{
    if (!file)
        return;
    if (file->fetched.xdata)
        dict_unref(file->fetched.xdata);
    inode_unref(file->inode);
    GF_FREE(file);
}

/* Keeps a file of a listing that began at that time. `fetched` may be NULL. */
void
fuse_keep_ahead(inode_t *folder, gf_dirent_t *entry, uint64_t listed,
                fuse_fetched_t *fetched)
{
    fuse_kept_t **slot = fuse_kept_slot(folder->gfid, entry->d_name);
    fuse_kept_t *file = GF_CALLOC(1, sizeof(*file) + strlen(entry->d_name) + 1,
                                  gf_common_mt_char);

    if (!file)
        return;
    file->inode = inode_ref(entry->inode);
    file->listed = listed;
    gf_uuid_copy(file->folder, folder->gfid);
    strcpy(file->name, entry->d_name);

    pthread_mutex_lock(&mutex);
    if (fetched && kept_bytes < MOST_KEPT_BYTES) {
        file->fetched = *fetched;
        dict_ref(fetched->xdata);
    }
    if (fetched || !*slot || !(*slot)->fetched.xdata)
        file = __fuse_replace_kept(slot, file);
    pthread_mutex_unlock(&mutex);
    fuse_free_kept(file);
}

void
fuse_expire_ahead(void)
{
    uint64_t now = gf_now_ns();

    for (int i = 0; i < KEPT_FILES; i++) {
        fuse_kept_t *file = NULL;

        if (!__atomic_load_n(&kept[i], __ATOMIC_RELAXED))
            continue;
        pthread_mutex_lock(&mutex);
        if (kept[i] && now > kept[i]->listed + KEPT_TIME)
            file = __fuse_replace_kept(&kept[i], NULL);
        pthread_mutex_unlock(&mutex);
        fuse_free_kept(file);
    }
}

/* No news tell of this machine's own changes. */
void
fuse_note_unnamed(inode_t *folder)
{
    if (folder)
        unnamed[fuse_folder_slot(folder)] = gf_now_ns();
}

static gf_boolean_t
fuse_was_quiet(inode_t *folder, uuid_t gfid, uint64_t listed)
{
    return fuse_last_change(gfid, gf_home_of(folder)) + QUIET_TIME < listed;
}

static gf_boolean_t
fuse_hears_all(inode_t *folder)
{
    fuse_news_t news = fuse_news(gf_home_of(folder));

    return news.from_all && !news.are_late &&
           gf_now_ns() < news.heard + SLACK / 2;
}

/* Returns a reference to the file with that name, unless a change is known.
 * With `fetched`, it hands over what came with the file, and forgets both. */
inode_t *
fuse_find_ahead(inode_t *folder, const char *name, fuse_fetched_t *fetched)
{
    fuse_kept_t **slot = fuse_kept_slot(folder->gfid, name);
    fuse_kept_t *file = NULL;
    inode_t *inode = NULL;
    uint64_t listed = 0;

    pthread_mutex_lock(&mutex);
    if (*slot && (*slot)->inode->table == folder->table &&
        !gf_uuid_compare((*slot)->folder, folder->gfid) &&
        !strcmp((*slot)->name, name)) {
        inode = inode_ref((*slot)->inode);
        listed = (*slot)->listed;
        file = fetched ? __fuse_replace_kept(slot, NULL) : NULL;
    }
    pthread_mutex_unlock(&mutex);

    if (inode && (gf_now_ns() > listed + KEPT_TIME || !fuse_hears_all(folder) ||
                  !fuse_was_quiet(folder, inode->gfid, listed) ||
                  fuse_name_last_lost(folder, name) + NAME_TIME >= listed ||
                  unnamed[fuse_folder_slot(folder)] >= listed)) {
        inode_unref(inode);
        inode = NULL;
    }
    if (inode && file) {
        *fetched = file->fetched;
        file->fetched.xdata = NULL;
    }
    fuse_free_kept(file);
    return inode;
}

/* -- listing */

/* Returns whether the request must now call fuse_list_ahead(). That takes no
 * turn, so a request with fuse_has_window() must not ask. */
gf_boolean_t
fuse_may_list_ahead(fuse_state_t *state, inode_t *folder,
                    fuse_purpose_t purpose)
{
    fuse_private_t *priv = state->this->private;
    fuse_cursor_t *cursor = &cursors[purpose][fuse_folder_slot(folder)];
    gf_boolean_t may = _gf_false;

    if (priv->claims == FUSE_CLAIMS_MANAGED || !fuse_hears_all(folder) ||
        fuse_is_pausing())
        return _gf_false;

    pthread_mutex_lock(&mutex);
    if (gf_uuid_compare(cursor->folder, folder->gfid) ||
        cursor->top != state->active_subvol ||
        state->began >
            cursor->time + (cursor->is_closed ? KEPT_TIME : CURSOR_TIME)) {
        *cursor = (fuse_cursor_t){.top = state->active_subvol};
        gf_uuid_copy(cursor->folder, folder->gfid);
    }
    if ((may = !cursor->is_closed)) {
        cursor->is_closed = _gf_true;
        cursor->time = state->began;
        state->off = cursor->position;
    }
    pthread_mutex_unlock(&mutex);
    return may;
}

/* As root, like a check. */
call_frame_t *
fuse_frame_ahead(fuse_state_t *state, glusterfs_fop_t op)
{
    fuse_private_t *priv = state->this->private;
    call_frame_t *frame = create_frame(state->this, state->pool);

    if (frame) {
        frame->root->op = frame->op = op;
        frame->root->type = GF_OP_TYPE_FOP;
        frame->root->pid = priv->client_pid_set ? priv->client_pid
                                                : state->finh->pid;
    }
    return frame;
}

static int
fuse_list_ahead_cbk(call_frame_t *frame, void *cookie, xlator_t *this,
                    int32_t op_ret, int32_t op_errno, gf_dirent_t *entries,
                    dict_t *xdata)
{
    fuse_part_t *part = cookie;
    gf_dirent_t *entry = NULL;
    gf_dirent_t *copy = NULL;
    inode_t *linked = NULL;

    /* ENOENT beside entries says that they are the last. */
    part->has_ended = op_ret <= 0 || op_errno == ENOENT ||
                      list_empty(&entries->list);
    if (op_ret > 0) {
        list_for_each_entry(entry, &entries->list, list)
        {
            struct iatt *attr = &entry->d_stat;

            part->entries++;
            part->position = entry->d_off;
            if (!entry->inode || !IA_ISREG(attr->ia_type) || !attr->ia_ctime ||
                attr->ia_nlink != 1 ||
                !fuse_was_quiet(part->folder, attr->ia_gfid, part->began) ||
                !(linked = inode_link(entry->inode, NULL, NULL, attr)))
                continue;
            if (linked == entry->inode && (copy = entry_copy(entry)))
                list_add_tail(&copy->list, &part->files->list);
            inode_unref(linked);
        }
    }
    STACK_DESTROY(frame->root);
    syncbarrier_wake(&part->barrier);
    return 0;
}

/* Reads about so many further entries, without opening the folder, and appends
 * the quiet files. Returns how many it has read. It blocks. */
int
fuse_list_ahead(fuse_state_t *state, inode_t *folder, fuse_purpose_t purpose,
                int most, gf_dirent_t *files)
{
    fuse_cursor_t *cursor = &cursors[purpose][fuse_folder_slot(folder)];
    fuse_part_t part = {.folder = folder,
                        .files = files,
                        .began = gf_now_ns(),
                        .position = state->off};
    xlator_t *top = state->active_subvol;
    fd_t *fd = fd_anonymous(folder);
    call_frame_t *frame = NULL;

    state->off = 0;
    if (fd && !syncbarrier_init(&part.barrier)) {
        while (!part.has_ended && part.entries < most * 3 / 4 &&
               (frame = fuse_frame_ahead(state, GF_FOP_READDIRP))) {
            STACK_WIND_COOKIE(
                frame, fuse_list_ahead_cbk, &part, top, top->fops->readdirp, fd,
                (most - part.entries) * ENTRY_BYTES, part.position, NULL);
            syncbarrier_wait(&part.barrier, 1);
        }
        syncbarrier_destroy(&part.barrier);
    }
    if (fd)
        fd_unref(fd);

    pthread_mutex_lock(&mutex);
    if (cursor->top == top && !gf_uuid_compare(cursor->folder, folder->gfid)) {
        cursor->position = part.position;
        cursor->is_closed = part.has_ended;
    }
    pthread_mutex_unlock(&mutex);
    return part.entries;
}
