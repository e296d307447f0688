/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The files and folders that the kernel has open. A handle is the number of a
 * record, which says how to open it again and whether that loses anything. */

#include <glusterfs/cached-locks.h>

#include "fuse-handles.h"

#define TASKS 32

typedef struct {
    fuse_handle_fn_t of_handle; /* or else: */
    fuse_number_fn_t of_number;
    uint32_t end;
    _Atomic uint32_t next;
    _Atomic int error;
    _Atomic int tasks;
} fuse_sweep_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static fd_t *bases[FUSE_MOST_HANDLES]; /* priv->fdtable has the references */
static fuse_free_list_t free_list;

static fuse_fd_ctx_t *
fuse_handle_ctx(fd_t *base)
{
    return fd_ctx_get_ptr(base, THIS->ctx->root);
}

static void
fuse_handle_charge(xlator_t *this, fd_t *base, fuse_fd_ctx_t *fdctx)
{
    if ((fdctx->budget = fuse_claim_budget(this, base->inode)))
        fdctx->budget->handles++;
}

/* The kernel is about to be told of it. */
uint64_t
fuse_handle_new(xlator_t *this, fd_t *base)
{
    fuse_fd_ctx_t *fdctx = fuse_handle_ctx(base);
    uint64_t node = inode_to_fuse_nodeid(base->inode);
    uint16_t seen_errors = fuse_errors_sample(node);

    fuse_handle_charge(this, base, fdctx);
    pthread_mutex_lock(&mutex);
    fdctx->handle = fuse_take_record(&free_list, &fuse_session->handle_end,
                                     FUSE_MOST_HANDLES);
    bases[fdctx->handle] = base;
    fuse_session->handles[fdctx->handle] = (fuse_handle_record_t){
        .node = node,
        .flags = base->flags,
        .pid = base->pid,
        .open_flags = fdctx->open_flags,
        .seen_errors = seen_errors,
        .is_direct = fdctx->is_direct};
    pthread_mutex_unlock(&mutex);
    fuse_folder_opened(base, fdctx, _gf_false);
    return fdctx->handle;
}

void
fuse_handle_free(uint32_t handle)
{
    pthread_mutex_lock(&mutex);
    bases[handle] = NULL;
    fuse_session->handles[handle].node = 0;
    fuse_free_record(&free_list, handle);
    pthread_mutex_unlock(&mutex);
}

/* Needs no lock for a handle in a request, which cannot end meanwhile. */
gf_boolean_t
fuse_handle_exists(uint64_t handle)
{
    return handle < FUSE_MOST_HANDLES && bases[handle];
}

/* Returns a reference to the base, or NULL. */
fd_t *
fuse_handle_fd(uint64_t handle)
{
    fd_t *base = NULL;

    pthread_mutex_lock(&mutex);
    if (fuse_handle_exists(handle))
        base = fd_ref(bases[handle]);
    pthread_mutex_unlock(&mutex);
    return base;
}

fuse_handle_record_t *
fuse_handle_record(fd_t *base)
{
    return &fuse_session->handles[fuse_handle_ctx(base)->handle];
}

/* Returns a reference to the handle's latest fd. */
fd_t *
fuse_active_fd(fd_t *base)
{
    fuse_fd_ctx_t *fdctx = fuse_handle_ctx(base);
    fd_t *active = NULL;

    LOCK(&base->lock);
    active = fd_ref(fdctx->activefd ?: base);
    UNLOCK(&base->lock);
    return active;
}

/* -- writes that may yet be lost */

/* Under the base's lock. `errors` is the file's count before the change. */
static void
__fuse_mark_dirty(fuse_fd_ctx_t *fdctx, uint16_t errors)
{
    fuse_handle_record_t *record = &fuse_session->handles[fdctx->handle];

    if (!record->is_dirty)
        fdctx->errors_when_clean = errors;
    fdctx->written = gf_now_ns();
    record->is_loss_counted = 0;
    record->is_dirty = 1;
}

/* Before a write is acknowledged. */
void
fuse_handle_written(fuse_state_t *state)
{
    fd_t *base = state->resolve.fd;
    fuse_fd_ctx_t *fdctx = fuse_handle_ctx(base);

    /* write-behind keeps none of these. */
    if (state->fd->flags & O_DSYNC)
        return;
    LOCK(&base->lock);
    __fuse_mark_dirty(fdctx, state->write_errors);
    UNLOCK(&base->lock);
}

/* The same for a setattr. Another thread may have closed the file. */
void
fuse_handle_deferred(xlator_t *this, dict_t *xdata)
{
    fuse_fd_ctx_t *fdctx = NULL;
    fd_t *base = NULL;

    if (!xdata || dict_get_ptr(xdata, GF_DEFERRED, (void **)&base))
        return;
    LOCK(&base->lock);
    if ((fdctx = __fd_ctx_get_ptr(base, this)))
        __fuse_mark_dirty(
            fdctx,
            fuse_errors_count(fuse_session->handles[fdctx->handle].node));
    UNLOCK(&base->lock);
}

/* The bricks have answered the handle's writes from before that time. Returns
 * an error if one may be lost: another handle's flush may have given it up. */
static int
fuse_handle_clean(fd_t *base, uint64_t time)
{
    fuse_fd_ctx_t *fdctx = fuse_handle_ctx(base);
    fuse_handle_record_t *record = fuse_handle_record(base);
    int error = 0;

    if (record->is_broken)
        return record->is_dirty ? EIO : 0;
    LOCK(&base->lock);
    if (record->is_dirty)
        error = fuse_error_since(record->node, &fdctx->errors_when_clean);
    fdctx->close_error = error ?: fdctx->close_error;
    if (fdctx->written < time)
        record->is_dirty = record->is_loss_counted = 0;
    UNLOCK(&base->lock);
    return error;
}

/* After a flush or an unlock has succeeded. Few programs look at the result of
 * an unlock, so the close repeats its error. */
int
fuse_handle_flushed(fuse_state_t *state)
{
    fd_t *base = state->resolve.fd;
    int error = fuse_handle_clean(base, state->began);

    if (!error && state->finh->opcode == FUSE_FLUSH)
        error = fuse_handle_ctx(base)->close_error;
    return error;
}

/* Returns the result of an fsync that has ended with that error, or with 0. */
int
fuse_handle_synced(fuse_state_t *state, int error)
{
    fd_t *base = state->resolve.fd;
    fuse_fd_ctx_t *fdctx = fuse_handle_ctx(base);
    int own = fuse_handle_clean(base, error ? 0 : state->began);
    int any = fuse_errors_check_and_advance(fuse_handle_record(base));

    LOCK(&base->lock);
    fdctx->close_error = 0;
    UNLOCK(&base->lock);
    return error ?: (any ?: own);
}

/* The writes from before that time are stored, or counted as lost. Records for
 * a successor whether the close must fail. */
void
fuse_handle_drained(fd_t *base, uint64_t time)
{
    fuse_fd_ctx_t *fdctx = fuse_handle_ctx(base);
    fuse_handle_record_t *record = fuse_handle_record(base);
    int error = fuse_handle_clean(base, time);

    LOCK(&base->lock);
    if ((error || fdctx->close_error) && fdctx->written < time)
        record->is_dirty = record->is_loss_counted = 1;
    UNLOCK(&base->lock);
}

/* -- all handles, while no request runs */

static int
fuse_sweep(void *data)
{
    fuse_sweep_t *sweep = data;
    uint32_t handle = 0;
    fd_t *base = NULL;
    int ret = 0;

    while ((handle = sweep->next++) < sweep->end) {
        if (!sweep->of_handle) {
            ret = sweep->of_number(THIS, handle);
        } else if ((base = fuse_handle_fd(handle))) {
            ret = sweep->of_handle(THIS, base);
            fd_unref(base);
        }
        if (ret)
            sweep->error = ret;
    }
    return 0;
}

static int
fuse_swept(int ret, call_frame_t *frame, void *data)
{
    ((fuse_sweep_t *)data)->tasks--;
    return 0;
}

static int
fuse_run_sweep(xlator_t *this, fuse_sweep_t *sweep)
{
    do {
        while (sweep->tasks < TASKS && sweep->next < sweep->end) {
            sweep->tasks++;
            if (synctask_new(this->ctx->env, fuse_sweep, fuse_swept, NULL,
                             sweep))
                sweep->tasks--;
        }
        gf_nanosleep(MILLISECOND);
    } while (sweep->tasks);
    return sweep->error;
}

/* Calls the function in synctasks. Returns 0, or one of its errors. */
int
fuse_each_handle(xlator_t *this, fuse_handle_fn_t function)
{
    return fuse_run_sweep(this,
                          &(fuse_sweep_t){.of_handle = function,
                                          .next = FUSE_FIRST_RECORD,
                                          .end = fuse_session->handle_end});
}

/* The same for the numbers of records, which may be free or another client's.
 */
int
fuse_each_number(xlator_t *this, uint32_t first, uint32_t end,
                 fuse_number_fn_t function)
{
    return fuse_run_sweep(
        this,
        &(fuse_sweep_t){.of_number = function, .next = first, .end = end});
}

static int
fuse_handle_inherit(xlator_t *this, uint32_t handle, inode_t *inode)
{
    fuse_private_t *priv = this->private;
    fuse_handle_record_t *record = &fuse_session->handles[handle];
    fd_t *base = bases[handle] = fd_create(inode, record->pid);
    fuse_fd_ctx_t *fdctx = fuse_fd_ctx_check_n_create(this, base);

    if (!fdctx || gf_fd_unused_get(priv->fdtable, base) < 0)
        return -ENOMEM;
    base->flags = record->flags;
    fdctx->handle = handle;
    fdctx->open_flags = record->open_flags;
    fdctx->is_direct = record->is_direct;
    fdctx->was_locked = record->has_locks;
    fdctx->errors_when_clean = fuse_errors_count(record->node);
    if (record->is_loss_counted)
        fdctx->close_error = fuse_session->nodes[record->node].write_errno;
    fdctx->lost_position = IA_ISDIR(inode->ia_type);
    fuse_handle_charge(this, base, fdctx);
    fuse_count_open(this, base, inode, _gf_false);
    fuse_folder_opened(base, fdctx, _gf_true);
    WITH_NODE(node, this, inode)
    {
        node->was_locked |= record->has_locks;
    }
    return 0;
}

/* None is open on the bricks yet. Changes no record. */
int
fuse_handles_inherit(xlator_t *this, inode_table_t *table)
{
    uint32_t handle = FUSE_FIRST_RECORD;
    inode_t *inode = NULL;
    uint64_t node = 0;
    int ret = 0;

    for (; !ret && handle < fuse_session->handle_end; handle++) {
        node = fuse_session->handles[handle].node;
        inode = node == 1 ? table->root : fuse_ino_to_inode(node, this);
        if (inode)
            ret = fuse_handle_inherit(this, handle, inode);
        else
            fuse_free_record(&free_list, handle);
        inode_unref(inode);
    }
    return ret;
}
