/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps a database that shares memory through a file on one mount at a time.
 *
 * Each kernel has its own pages of that file, and FUSE never tells of a
 * mapping. But SQLite in WAL mode and LMDB lock one byte for as long as they
 * use it. A process first probes for the exclusive lock. If it gets that, it
 * resets the memory and downgrades. If not, it joins with a shared lock, and
 * trusts the memory. So a join is refused unless its probe has met this mount's
 * users.
 *
 * It must not wait either, or it could trust the memory of a dead node. */

#include "fuse-handles.h"

typedef struct {
    const char *suffix; /* of the file with the memory */
    off_t byte;
    const char *data[2]; /* the suffixes of the database's other files */
} fuse_format_t;

static const fuse_format_t formats[] = {
    {"-shm", 128, {"", "-wal"}},
    {"lock.mdb", 0, {"data.mdb"}},
    {"-lock", 0, {""}}, /* MDB_NOSUBDIR */
};

typedef struct {
    const fuse_format_t *format;
    uint64_t parent;
    char stem[NAME_MAX + 1];
} fuse_database_t;

/* Returns whether the request's file has the name of such a memory. */
static gf_boolean_t
fuse_get_database(fuse_state_t *state, fuse_database_t *database)
{
    const fuse_format_t *format = formats;
    ssize_t stem = 0;

    database->format = NULL;
    if (!fuse_is_about_file(state))
        return _gf_false;
    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        for (; node->name && format < formats + CAA_ARRAY_SIZE(formats);
             format++) {
            stem = strlen(node->name) - strlen(format->suffix);
            if (stem < 0 || strcmp(node->name + stem, format->suffix))
                continue;
            database->format = format;
            database->parent = node->parent;
            snprintf(database->stem, sizeof(database->stem), "%.*s", (int)stem,
                     node->name);
        }
    }
    return database->format != NULL;
}

/* Whether a lock call is about that byte alone. */
gf_boolean_t
fuse_locks_database(fuse_state_t *state)
{
    fuse_database_t database;

    return state->lk_lock.l_len == 1 && fuse_get_database(state, &database) &&
           state->lk_lock.l_start == database.format->byte;
}

/* -- who uses the memory */

/* What the handle's last probe has met. */
fuse_users_t
fuse_probed_users(fuse_state_t *state)
{
    return fuse_handle_record(state->resolve.fd)->probed_users;
}

void
fuse_note_probe(fuse_state_t *state, fuse_users_t users)
{
    fd_t *base = state->resolve.fd;
    fuse_handle_record_t *record = fuse_handle_record(base);

    LOCK(&base->lock);
    record->probed_users = users;
    UNLOCK(&base->lock);
}

/* Who has the byte now. It blocks. */
fuse_users_t
fuse_database_users(fuse_state_t *state)
{
    return fuse_mount_holds_range(state)
               ? FUSE_USERS_HERE
               : fuse_holders_of(state, state->fd->inode,
                                 state->lk_lock.l_start);
}

/* -- the database's other files, which are open before and after the lock */

static gf_boolean_t
fuse_is_data_file(fuse_database_t *database, fuse_node_record_t *file)
{
    const char *const *suffixes = database->format->data;
    size_t stem = strlen(database->stem);

    return file->parent == database->parent && file->type == IA_IFREG &&
           !strncmp(file->name, database->stem, stem) &&
           (!strcmp(file->name + stem, suffixes[0]) ||
            (suffixes[1] && !strcmp(file->name + stem, suffixes[1])));
}

/* Handles come and go meanwhile, but not those of the caller's database. */
static void
fuse_each_data_file(fuse_state_t *state, gf_boolean_t only_dirty,
                    void (*function)(fuse_state_t *, inode_t *))
{
    fuse_handle_record_t handle;
    fuse_database_t database;
    inode_t *inode = NULL;

    if (!fuse_get_database(state, &database))
        return;
    for (uint32_t at = FUSE_FIRST_RECORD; at < fuse_session->handle_end; at++) {
        handle = fuse_session->handles[at];
        if (handle.node >= FUSE_FIRST_RECORD &&
            (handle.is_dirty || !only_dirty) &&
            fuse_is_data_file(&database, &fuse_session->nodes[handle.node]) &&
            (inode = fuse_ino_to_inode(handle.node, state->this))) {
            function(state, inode);
            inode_unref(inode);
        }
    }
}

static void
fuse_refresh_data_file(fuse_state_t *state, inode_t *inode)
{
    fuse_refresh_file(state->this, inode);
}

/* For the first user, who may follow another mount's. It blocks. */
void
fuse_refresh_database(fuse_state_t *state)
{
    fuse_each_data_file(state, _gf_false, fuse_refresh_data_file);
}

/* A write that fails is reported to its own descriptor. */
static void
fuse_flush_data_file(fuse_state_t *state, inode_t *inode)
{
    fd_t *fd = fd_lookup(inode, 0);

    if (fd) {
        fuse_flush_writes(fd);
        fd_unref(fd);
    }
}

static int
fuse_database_flush(void *state)
{
    fuse_each_data_file(state, _gf_true, fuse_flush_data_file);
    return 0;
}

static int
fuse_database_flushed(int ret, call_frame_t *frame, void *data)
{
    fuse_state_t *state = data;

    ((fuse_resume_fn_t)state->resume_fn)(state);
    return 0;
}

/* For a flush or an unlock: the next user must find all that this one has
 * written. Returns true if it will resume the request. */
gf_boolean_t
fuse_leaves_database(fuse_state_t *state)
{
    fuse_database_t database;

    if (state->call.has_flushed || !fuse_get_database(state, &database) ||
        (state->lk_lock.l_len && !fuse_locks_database(state)) ||
        !fuse_holds_range(state))
        return _gf_false;
    state->call.has_flushed = _gf_true;
    return !synctask_new(state->this->ctx->env, fuse_database_flush,
                         fuse_database_flushed, NULL, state);
}
