/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Moves small files that nobody has open, many with each request and sync.
 *
 * Each file goes through the same states on disk as in dht_migrate_file(), and
 * under the same locks. So dht_settle() ends an interrupted move, in a client
 * of any release.
 *
 * Names are created and removed through AFR. The other steps (moves.h) go
 * straight to the bricks, and a file goes on only if all copies have taken the
 * step. AFR's own locks on both ends keep changes and heals out meanwhile. */

#include "dht-mover.h"

#define MOST_COPIES 8

enum {
    SOURCE_MOVE,
    SOURCE_DATA,
    SOURCE_ATTRS,
    NAME,
    COPY_MOVE,
    COPY_DATA,
    COPY_ATTRS,
    LOCKS
};

typedef struct {
    syncbarrier_t *barrier;
    gf_boolean_t is_good;
    dict_t *dict;
} answer_t;

typedef struct {
    loc_t loc;
    loc_t *folder;
    char key[GF_UUID_BUF_SIZE];
    gf_move_t head;
    data_t *record;
    answer_t locks[LOCKS];
    answer_t unlinked;
    gf_boolean_t goes_on;
    gf_boolean_t may_be_marked;
} file_t;

typedef struct {
    call_frame_t *frame;
    xlator_t *from;
    xlator_t *to;
    syncbarrier_t barrier;
    int asked; /* the requests since the last wait */
    answer_t ignored;
    int count;
    file_t files[GF_MOVE_MOST_FILES];
} batch_t;

#define EACH_FILE(file, batch)                                            \
    for (file_t *file = batch->files; file < batch->files + batch->count; \
         file++)

#define ASK(batch, answer, cbk, subvol, fop, args...)          \
    do {                                                       \
        (answer)->barrier = &batch->barrier;                   \
        batch->asked++;                                        \
        STACK_WIND_COOKIE(batch->frame, cbk, (answer), subvol, \
                          subvol->fops->fop, args);            \
    } while (0)

static void
dht_batch_wait(batch_t *batch)
{
    syncbarrier_wait(&batch->barrier, batch->asked);
    batch->asked = 0;
}

static int
dht_batch_answered(answer_t *answer, int op_ret)
{
    answer->is_good = op_ret >= 0;
    return syncbarrier_wake(answer->barrier);
}

static int
dht_batch_lock_cbk(call_frame_t *frame, void *answer, xlator_t *this,
                   int op_ret, int op_errno, dict_t *xdata)
{
    return dht_batch_answered(answer, op_ret);
}

static int
dht_batch_step_cbk(call_frame_t *frame, void *answer, xlator_t *this,
                   int op_ret, int op_errno, dict_t *dict, dict_t *xdata)
{
    if (op_ret >= 0 && dict)
        ((answer_t *)answer)->dict = dict_ref(dict);
    return dht_batch_answered(answer, op_ret);
}

static int
dht_batch_mknod_cbk(call_frame_t *frame, void *answer, xlator_t *this,
                    int op_ret, int op_errno, inode_t *inode, struct iatt *made,
                    struct iatt *before, struct iatt *after, dict_t *xdata)
{
    return dht_batch_answered(answer, op_ret);
}

static int
dht_batch_lookup_cbk(call_frame_t *frame, void *answer, xlator_t *this,
                     int op_ret, int op_errno, inode_t *inode,
                     struct iatt *found, dict_t *xdata, struct iatt *folder)
{
    return dht_batch_answered(answer, op_ret);
}

static int
dht_batch_unlink_cbk(call_frame_t *frame, void *answer, xlator_t *this,
                     int op_ret, int op_errno, struct iatt *before,
                     struct iatt *after, dict_t *xdata)
{
    /* A lookup may have removed the link file. */
    return dht_batch_answered(answer, op_errno == ENOENT ? 0 : op_ret);
}

gf_boolean_t
dht_set_takes_batches(xlator_t *set)
{
    return !strcmp(set->type, "cluster/replicate") &&
           xlator_subvolume_count(set) <= MOST_COPIES &&
           !dict_get_sizen(set->options, "thin-arbiter");
}

static gf_boolean_t
dht_is_arbiter(xlator_t *set, xlator_list_t *copy)
{
    return !copy->next && dict_get_sizen(set->options, "arbiter-count");
}

/* -- locks. None is waited for, so their order does not matter. */

static void
dht_batch_ask_lock(batch_t *batch, file_t *file, int lock, short type)
{
    gf_boolean_t of_afr = lock != SOURCE_MOVE && lock != COPY_MOVE;
    xlator_t *set = lock < NAME ? batch->from : batch->to;
    struct gf_flock range = {.l_type = type};

    /* Bricks give this range a domain of its own, so no other covers it. */
    if (lock == SOURCE_ATTRS || lock == COPY_ATTRS)
        range.l_start = LLONG_MAX - 1;

    if (lock == NAME)
        ASK(batch, &file->locks[lock], dht_batch_lock_cbk, set, entrylk,
            DHT_ENTRY_SYNC_DOMAIN, file->folder, file->loc.name,
            type == F_UNLCK ? ENTRYLK_UNLOCK : ENTRYLK_LOCK_NB, ENTRYLK_WRLCK,
            NULL);
    else
        ASK(batch, &file->locks[lock], dht_batch_lock_cbk, set, inodelk,
            of_afr ? set->name : DHT_FILE_MIGRATE_DOMAIN, &file->loc, F_SETLK,
            &range, NULL);
}

static void
dht_batch_lock(batch_t *batch, int first, int last)
{
    EACH_FILE(file, batch)
    {
        for (int lock = first; file->goes_on && lock <= last; lock++)
            dht_batch_ask_lock(batch, file, lock, F_WRLCK);
    }
    dht_batch_wait(batch);
    EACH_FILE(file, batch)
    {
        for (int lock = first; lock <= last; lock++)
            file->goes_on &= file->locks[lock].is_good;
    }
}

static void
dht_batch_unlock(batch_t *batch)
{
    EACH_FILE(file, batch)
    {
        for (int lock = 0; lock < LOCKS; lock++) {
            if (file->locks[lock].is_good)
                dht_batch_ask_lock(batch, file, lock, F_UNLCK);
        }
    }
    dht_batch_wait(batch);
}

/* -- the steps on the bricks */

/* Returns NULL without memory. */
static dict_t *
dht_batch_request(batch_t *batch, xlator_t *set, xlator_list_t *copy,
                  gf_move_step_t step)
{
    xlator_t *other = set == batch->from ? batch->to : batch->from;
    dict_t *xdata = dict_new();
    int failed = !xdata || dict_set_int32(xdata, GF_MOVE, step) ||
                 dict_set_str(xdata, GF_MOVE_OTHER, other->name);

    if (step == GF_MOVE_READ ? copy != set->children
                             : dht_is_arbiter(set, copy))
        failed = failed || dict_set_int8(xdata, GF_MOVE_NO_CONTENTS, 1);
    EACH_FILE(file, batch)
    {
        if (failed || !(file->goes_on || step == GF_MOVE_RELEASE))
            continue;
        failed = step == GF_MOVE_FILL
                     ? dict_set_static_bin(xdata, file->key, file->record->data,
                                           file->record->len)
                     : dict_set_static_bin(xdata, file->key, &file->head,
                                           sizeof(file->head));
    }
    if (failed && xdata)
        dict_unref(xdata);
    return failed ? NULL : xdata;
}

/* Keeps the first copy's record. Returns whether this one agrees with it. */
static gf_boolean_t
dht_batch_note_record(file_t *file, data_t *record, gf_boolean_t is_arbiter)
{
    gf_move_t *head = (gf_move_t *)record->data;
    gf_move_t *first = NULL;

    if (record->len < sizeof(*head))
        return _gf_false;
    if (!file->record)
        file->record = data_ref(record);
    first = (gf_move_t *)file->record->data;
    return head->mode == first->mode && head->uid == first->uid &&
           head->gid == first->gid && (is_arbiter || head->size == first->size);
}

static void
dht_batch_step(batch_t *batch, xlator_t *set, gf_move_step_t step)
{
    loc_t root = {.path = "/", .gfid = {[15] = 1}};
    answer_t answers[MOST_COPIES] = {{0}};
    answer_t *answer = answers;
    xlator_list_t *copy = NULL;
    dict_t *xdata = NULL;
    data_t *done = NULL;

    for (copy = set->children; copy; copy = copy->next, answer++) {
        if (!(xdata = dht_batch_request(batch, set, copy, step)))
            continue;
        ASK(batch, answer, dht_batch_step_cbk, copy->xlator, getxattr, &root,
            GF_MOVE, xdata);
        dict_unref(xdata);
    }
    dht_batch_wait(batch);

    answer = answers;
    for (copy = set->children; copy; copy = copy->next, answer++) {
        EACH_FILE(file, batch)
        {
            done = answer->dict ? dict_get(answer->dict, file->key) : NULL;
            file->may_be_marked |= file->goes_on && step == GF_MOVE_MARK;
            file->goes_on &= done != NULL;
            if (file->goes_on && step == GF_MOVE_READ)
                file->goes_on = dht_batch_note_record(
                    file, done, dht_is_arbiter(set, copy));
        }
        if (answer->dict)
            dict_unref(answer->dict);
    }
}

/* -- the names */

/* The name may exist already. FILL checks what it leads to. */
static void
dht_batch_create_links(batch_t *batch)
{
    dht_conf_t *conf = batch->frame->this->private;
    dict_t *xdata = NULL;

    EACH_FILE(file, batch)
    {
        if (!file->goes_on || !(xdata = dict_new()))
            continue;
        if (!dict_set_gfuuid(xdata, "gfid-req", file->loc.gfid, true) &&
            !dict_set_str(xdata, GLUSTERFS_INTERNAL_FOP_KEY, "yes") &&
            !dict_set_str(xdata, conf->link_xattr_name, batch->from->name))
            ASK(batch, &batch->ignored, dht_batch_mknod_cbk, batch->to, mknod,
                &file->loc, S_IFREG | DHT_LINKFILE_MODE, 0, 0, xdata);
        dict_unref(xdata);
    }
    dht_batch_wait(batch);
}

/* A brick judges permissions by the owner and mode of its last lookup. */
static void
dht_batch_refresh_copies(batch_t *batch)
{
    xlator_list_t *copy = NULL;

    EACH_FILE(file, batch)
    {
        for (copy = batch->to->children; file->goes_on && copy;
             copy = copy->next)
            ASK(batch, &batch->ignored, dht_batch_lookup_cbk, copy->xlator,
                lookup, &file->loc, NULL);
    }
    dht_batch_wait(batch);
}

static void
dht_batch_unlink_sources(batch_t *batch)
{
    dict_t *xdata = NULL;

    EACH_FILE(file, batch)
    {
        if (!file->goes_on || !(xdata = dict_new()))
            continue;
        if (!dict_set_int32(xdata, DHT_SKIP_NON_LINKTO_UNLINK, 1))
            ASK(batch, &file->unlinked, dht_batch_unlink_cbk, batch->from,
                unlink, &file->loc, 0, xdata);
        dict_unref(xdata);
    }
    dht_batch_wait(batch);
    EACH_FILE(file, batch)
    {
        file->goes_on &= file->unlinked.is_good;
    }
}

/* -- the batch */

static void
dht_batch_add(batch_t *batch, dht_container_t *listed)
{
    file_t *file = &batch->files[batch->count++];
    gf_dirent_t *entry = listed->df_entry;

    file->folder = listed->parent_loc;
    uuid_utoa_r(entry->d_stat.ia_gfid, file->key);
    gf_uuid_copy(file->head.folder, file->folder->inode->gfid);
    snprintf(file->head.name, sizeof(file->head.name), "%s", entry->d_name);
    if (dht_build_child_loc(batch->from, &file->loc, file->folder,
                            entry->d_name))
        return;
    gf_uuid_copy(file->loc.pargfid, file->head.folder);
    gf_uuid_copy(file->loc.gfid, entry->d_stat.ia_gfid);
    gf_uuid_copy(file->loc.inode->gfid, file->loc.gfid);
    file->loc.inode->ia_type = IA_IFREG;
    file->goes_on = _gf_true;
}

static void
dht_batch_run(batch_t *batch)
{
    dht_batch_lock(batch, SOURCE_MOVE, NAME);
    dht_batch_step(batch, batch->from, GF_MOVE_READ);
    dht_batch_create_links(batch);
    dht_batch_lock(batch, COPY_MOVE, COPY_ATTRS);
    dht_batch_step(batch, batch->to, GF_MOVE_FILL);
    dht_batch_step(batch, batch->from, GF_MOVE_MARK);
    dht_batch_step(batch, batch->to, GF_MOVE_PUBLISH);
    dht_batch_refresh_copies(batch);
    dht_batch_step(batch, batch->from, GF_MOVE_RETIRE);
    dht_batch_unlink_sources(batch);
    dht_batch_step(batch, batch->to, GF_MOVE_UNMARK);
    dht_batch_unlock(batch);
}

static void
dht_batch_settle(batch_t *batch, file_t *file)
{
    xlator_t *this = batch->frame->this;
    inode_table_t *table = file->loc.inode->table;
    struct iatt which = {.ia_type = IA_IFREG};

    gf_uuid_copy(which.ia_gfid, file->loc.gfid);
    if (!dht_settle(this, table, batch->from, &which, NULL, NULL))
        dht_settle(this, table, batch->to, &which, NULL, NULL);
}

/* Sets `moved` for each file that needs nothing more. The GFIDs must differ. */
void
dht_move_batch(xlator_t *this, xlator_t *from, xlator_t *to,
               dht_container_t **files, int count, gf_boolean_t *moved)
{
    batch_t *batch = GF_CALLOC(1, sizeof(*batch), gf_dht_mt_container_t);
    call_frame_t *frame = create_frame(this, this->ctx->pool);

    if (!batch || !frame || syncbarrier_init(&batch->barrier))
        goto out;
    frame->root->pid = GF_CLIENT_PID_DEFRAG;
    set_lk_owner_from_ptr(&frame->root->lk_owner, batch);
    batch->frame = frame;
    batch->from = from;
    batch->to = to;
    while (batch->count < count)
        dht_batch_add(batch, files[batch->count]);

    dht_batch_run(batch);
    EACH_FILE(file, batch)
    {
        *moved++ = file->goes_on;
        if (file->may_be_marked && !file->goes_on)
            dht_batch_settle(batch, file);
        if (file->record)
            data_unref(file->record);
        loc_wipe(&file->loc);
    }
    dht_batch_step(batch, to, GF_MOVE_RELEASE);
    dht_batch_step(batch, from, GF_MOVE_RELEASE);
    syncbarrier_destroy(&batch->barrier);
out:
    if (frame)
        STACK_DESTROY(frame->root);
    GF_FREE(batch);
}
