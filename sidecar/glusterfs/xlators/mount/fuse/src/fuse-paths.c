/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps requests from using a path whose folder another machine has renamed.
 *
 * The kernel walks a path through its cache, and sends only the folder that it
 * has reached. Asking the bricks about that path would cost each request a round
 * trip. Instead, both machines keep to one interval, WATCH:
 *
 * - A request by path needs news that are at most that old.
 * - The rename of a folder returns that much later, if another client has asked
 *   for news of its claim. So nobody waits for another client's answer.
 *
 * A client keeps asking while its kernel caches a folder's name, so that name has
 * usually expired before the rename returns. To be sure, a request below it gets
 * ESTALE, and the kernel walks its path again. It may have come from a working
 * directory instead, so each thread is refused only once, after the expiry. */

#include "fuse-coherence.h"

/* How long a walk may take, with its wait for the lock of a busy folder. */
#define WALK_TIME (10 * (uint64_t)GF_SEC_IN_NS)
/* The nodes are of different times, so their parents may form a loop. */
#define MOST_FOLDERS (PATH_MAX / 2)

typedef struct {
    struct list_head list;
    uint32_t thread;
    uint64_t time;
} fuse_refusal_t;

/* About the names that the kernel may have passed on its way to a request. */
typedef struct {
    gf_boolean_t is_cached;
    uint64_t misled_until;
} fuse_walk_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list_head refusals = {&refusals, &refusals}; /* the latest first */

/* -- refusals */

/* The thread is about to get ESTALE. */
void
fuse_note_refusal(uint32_t thread)
{
    fuse_refusal_t *refusal = NULL;
    fuse_refusal_t *next = NULL;
    uint64_t now = fuse_now();

    pthread_mutex_lock(&mutex);
    list_for_each_entry_safe(refusal, next, &refusals, list)
    {
        if (refusal->thread == thread || refusal->time + WALK_TIME < now) {
            list_del(&refusal->list);
            GF_FREE(refusal);
        }
    }
    if ((refusal = GF_MALLOC(sizeof(*refusal), gf_fuse_mt_retry_t))) {
        *refusal = (fuse_refusal_t){.thread = thread, .time = now};
        list_add(&refusal->list, &refusals);
    }
    pthread_mutex_unlock(&mutex);
}

static gf_boolean_t
fuse_was_refused(uint32_t thread, uint64_t since)
{
    fuse_refusal_t *refusal = NULL;
    gf_boolean_t was_refused = _gf_false;

    pthread_mutex_lock(&mutex);
    list_for_each_entry(refusal, &refusals, list)
    {
        if (was_refused || refusal->time < since)
            break;
        was_refused = refusal->thread == thread;
    }
    pthread_mutex_unlock(&mutex);
    return was_refused;
}

/* -- the path of a request */

static gf_boolean_t
fuse_truncates_by_path(fuse_state_t *state)
{
    return state->finh->opcode == FUSE_SETATTR && !state->fd &&
           (state->valid & (FATTR_SIZE | FATTR_FH)) == FATTR_SIZE;
}

/* The kernel sends O_TRUNC after the open, without its descriptor. Only that
 * reaches a deleted file, such as one that is mounted by itself. */
static void
fuse_find_truncating_open(fuse_state_t *state)
{
    uint32_t thread = state->finh->pid;
    fuse_fd_ctx_t *fdctx = NULL;
    fd_t *fd = NULL;

    if (!fuse_truncates_by_path(state) || state->off || !state->loc.inode ||
        !thread || !(fd = fd_lookup(state->loc.inode, thread)))
        return;
    if ((fdctx = fd_ctx_get_ptr(fd, state->this)) && fdctx->writes_unlinked)
        state->fd = fd;
    else
        fd_unref(fd);
}

/* Only a call that has a path is tried again after ESTALE. */
static gf_boolean_t
fuse_has_path(fuse_state_t *state)
{
    inode_t *inode = state->loc.inode;

    switch (state->finh->opcode) {
        case FUSE_LOOKUP:
            return _gf_false; /* mkdir() and its like would pass the error on */
        case FUSE_MKNOD:
            return !S_ISSOCK(state->mode); /* and so would bind() */
        case FUSE_OPEN:
        case FUSE_OPENDIR:
            return _gf_true;
        case FUSE_REMOVEXATTR:
        case FUSE_SETATTR:
        case FUSE_SETXATTR:
            /* fchmod() looks like chmod(). The kernel opens a FIFO by itself. */
            return inode && (fuse_truncates_by_path(state) ||
                             (!IA_ISFIFO(inode->ia_type) &&
                              !fuse_is_open(state) && fd_list_empty(inode)));
    }
    return state->resolve.bname != NULL;
}

/* Adds the name of one inode, and gives its folder. */
static void
fuse_walk_step(fuse_state_t *state, inode_t *inode, fuse_walk_t *walk,
               uuid_t folder)
{
    WITH_NODE(node, state->this, inode)
    {
        if (node->name)
            gf_uuid_copy(folder, node->pargfid);
        /* An open checks the file's own name. */
        if (state->finh->opcode == FUSE_OPEN && !IA_ISDIR(inode->ia_type))
            continue;
        walk->is_cached |= fuse_dentry_is_cached(node, state->began);
        /* A rename that has not returned yet must not refuse a second try. */
        walk->misled_until = max(walk->misled_until,
                                 state->began < node->rename_returns
                                     ? node->misled_before
                                     : node->stale_entry_time);
    }
}

static void
fuse_walk_up(fuse_state_t *state, inode_t *start, fuse_walk_t *walk)
{
    inode_t *inode = NULL;
    uuid_t folder = {0};
    int depth = 0;

    if (start)
        gf_uuid_copy(folder, start->gfid);
    while (depth++ < MOST_FOLDERS && (inode = fuse_known_inode(folder))) {
        gf_uuid_clear(folder);
        fuse_walk_step(state, inode, walk, folder);
        inode_unref(inode);
    }
}

static inode_t *
fuse_reached(fuse_resolve_t *resolve)
{
    return resolve->parhint ?: resolve->hint;
}

static fuse_walk_t
fuse_walk(fuse_state_t *state)
{
    fuse_walk_t walk = {0};

    fuse_walk_up(state, fuse_reached(&state->resolve), &walk);
    fuse_walk_up(state, fuse_reached(&state->resolve2), &walk);
    return walk;
}

static gf_boolean_t
fuse_takes_folder_away(fuse_state_t *state)
{
    uint32_t opcode = state->finh->opcode;

    return (opcode == FUSE_RMDIR || opcode == FUSE_RENAME ||
            opcode == FUSE_RENAME2) &&
           state->loc.parent && state->loc.inode &&
           IA_ISDIR(state->loc.inode->ia_type);
}

/* Whether it would remove or rename a folder by a name that this has lost. */
static gf_boolean_t
fuse_means_other_folder(fuse_state_t *state)
{
    loc_t *loc = &state->loc;
    gf_boolean_t is_lost = _gf_false;

    if (fuse_takes_folder_away(state)) {
        WITH_NODE(node, state->this, loc->inode)
        {
            is_lost = node->is_loss_reported &&
                      fuse_node_has_name(node, loc->parent, loc->name);
        }
    }
    return is_lost;
}

/* -- requests by path */

static gf_boolean_t
fuse_has_news(fuse_state_t *state)
{
    return fuse_news_are_from(state->this, state->wait.since);
}

static gf_boolean_t
fuse_has_news_for_path(fuse_state_t *state)
{
    /* Nothing undoes a truncate, and the rename of a file waits for nobody. */
    return fuse_truncates_by_path(state)
               ? fuse_has_news(state)
               : fuse_news_cover(state->this, fuse_scope(state), state->began);
}

static gf_boolean_t
fuse_path_is_expired(fuse_state_t *state)
{
    uint64_t now = fuse_now();

    return now > state->began + NAME_TIME ||
           fuse_names_are_expired(fuse_scope(state), now,
                                  state->resolve2.hint
                                      ?: fuse_reached(&state->resolve));
}

static void
fuse_send_stale(fuse_state_t *state)
{
    fuse_expect_retry(state->this, state->finh);
    send_fuse_err(state->this, state->finh, ESTALE);
    free_fuse_state(state);
}

static void
fuse_refuse_path(fuse_state_t *state)
{
    fuse_note_refusal(state->finh->pid);
    fuse_send_stale(state);
}

static void
fuse_judge_path(fuse_state_t *state)
{
    uint64_t misled_until = fuse_walk(state).misled_until;
    uint32_t opcode = state->finh->opcode;

    if (misled_until && fuse_now() < misled_until + WALK_TIME &&
        !fuse_was_refused(state->finh->pid, misled_until)) {
        fuse_wait(state, fuse_path_is_expired, fuse_refuse_path);
    } else if (fuse_means_other_folder(state)) {
        fuse_send_stale(state);
    } else {
        if (opcode != FUSE_OPEN && opcode != FUSE_CREATE)
            fuse_retry_done(state);
        fuse_fop_resume(state);
    }
}

/* Returns true if it has taken the request over, to refuse or resume it. */
gf_boolean_t
fuse_checks_path(fuse_state_t *state)
{
    fuse_find_truncating_open(state);
    if (state->wait.since || !fuse_has_path(state) ||
        fuse_is_uncached(state->this, IA_IFDIR))
        return _gf_false;

    state->wait.since = state->began;
    if (fuse_takes_folder_away(state) || fuse_walk(state).is_cached)
        fuse_wait(state, fuse_has_news_for_path, fuse_judge_path);
    else
        fuse_judge_path(state);
    return _gf_true;
}

/* -- renames and locks */

static gf_boolean_t
fuse_others_must_ask(fuse_state_t *state)
{
    return fuse_now() > state->wait.since + WATCH ||
           (fuse_has_news(state) &&
            !fuse_others_watch(fuse_scope(state), state->wait.since));
}

/* Answers a rename that has succeeded, and frees the state. */
void
fuse_finish_rename(fuse_state_t *state)
{
    state->wait.since = fuse_now();
    if (fuse_takes_folder_away(state) && !fuse_is_uncached(state->this, IA_IFDIR))
        fuse_wait(state, fuse_others_must_ask, fuse_send_success);
    else
        fuse_send_success(state);
}

static gf_boolean_t
fuse_names_are_current(fuse_state_t *state)
{
    return fuse_now() > state->wait.since + NAME_TIME ||
           fuse_names_are_expired(fuse_scope(state), state->wait.since, NULL);
}

static void
fuse_lock_has_news(fuse_state_t *state)
{
    state->wait.since = fuse_now();
    fuse_wait(state, fuse_names_are_current, fuse_send_success);
}

static void
fuse_lock_settled(fuse_state_t *state)
{
    fuse_wait(state, fuse_has_news, fuse_lock_has_news);
}

static void
fuse_lock_checked(fuse_state_t *state)
{
    fuse_settle_lock(state, fuse_lock_settled);
}

/* Answers a lock that was granted, once its file and all names are current.
 * Frees the state. */
void
fuse_finish_lock(fuse_state_t *state)
{
    state->wait.since = fuse_now();
    fuse_news_ask(state->this);
    fuse_check(state, fuse_lock_checked);
}
