/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Reads and creates many small files of one folder: see fuse-bulk.c. */

#include <glusterfs/cluster-syncop.h>

#include "fuse-bulk.h"

#define MOST_NAMES 128
#define MOST_COPIES 8
#define MOST_CONTENTS (60 * 1024)
#define SET_OF_NAME "dht.file.hashed-subvol."

typedef struct {
    syncbarrier_t *barrier;
    loc_t loc;
    int error;
    struct iatt attr;
    dict_t *xdata;
} fuse_lookup_t;

int
fuse_bulk_print(fuse_bulk_t *call, const char *format, ...)
{
    va_list values;

    va_start(values, format);
    call->length += vsnprintf(call->reply + call->length,
                              GF_BULK_BYTES - call->length, format, values);
    va_end(values);
    return call->length < GF_BULK_BYTES ? 0 : -E2BIG;
}

/* -- reading: lookups side by side, below all caches */

static int
fuse_bulk_looked_up(call_frame_t *frame, void *cookie, xlator_t *this,
                    int op_ret, int op_errno, inode_t *inode, struct iatt *attr,
                    dict_t *xdata, struct iatt *folder)
{
    fuse_lookup_t *lookup = cookie;

    if (op_ret >= 0 && xdata && !dict_get_sizen(xdata, GF_NO_GOOD_COPY)) {
        lookup->attr = *attr;
        lookup->xdata = dict_ref(xdata);
    }
    lookup->error = op_ret < 0 ? op_errno : 0;
    return syncbarrier_wake(lookup->barrier);
}

static void
fuse_bulk_look_up(fuse_bulk_t *call, fuse_lookup_t *lookup, const char *name)
{
    inode_t *folder = call->state->loc.inode;
    dict_t *wanted = dict_new();
    loc_t *loc = &lookup->loc;

    loc->parent = inode_ref(folder);
    gf_uuid_copy(loc->pargfid, folder->gfid);
    if (wanted && (loc->inode = inode_new(folder->table)) &&
        inode_path(folder, name, (char **)&loc->path) > 0 &&
        !dict_set_int8(wanted, GF_CONTENT_VERSION, 0) &&
        !dict_set_int32(wanted, "list-xattr", 1) &&
        !dict_set_uint64(wanted, GF_CONTENT_KEY, MOST_CONTENTS)) {
        loc->name = strrchr(loc->path, '/') + 1;
        STACK_WIND_COOKIE(call->frame, fuse_bulk_looked_up, lookup, call->dht,
                          call->dht->fops->lookup, loc, wanted);
    } else {
        syncbarrier_wake(lookup->barrier);
    }
    if (wanted)
        dict_unref(wanted);
}

/* Counts the bytes even if they do not fit. */
static void
fuse_bulk_append(fuse_bulk_t *call, const void *bytes, size_t length)
{
    if (length && call->length + length <= GF_BULK_BYTES)
        memcpy(call->reply + call->length, bytes, length);
    call->length += length;
}

static void
fuse_bulk_append_pair(fuse_bulk_t *call, char *key, char *value, size_t size)
{
    uint32_t length = htobe32(size);

    fuse_bulk_append(call, key, strlen(key) + 1);
    fuse_bulk_append(call, &length, sizeof(length));
    fuse_bulk_append(call, value, size);
}

static int
fuse_bulk_append_xattr(dict_t *xdata, char *key, data_t *value, void *call)
{
    if (gf_bulk_keeps_xattr(key))
        fuse_bulk_append_pair(call, key, value->data, value->len);
    return 0;
}

static void
fuse_bulk_append_sharing(fuse_bulk_t *call, fuse_lookup_t *lookup)
{
    data_t *mark = dict_get_sizen(lookup->xdata, GF_BULK_SHARED);
    char names[16];

    if (mark)
        fuse_bulk_append_pair(call, GF_BULK_SHARED, mark->data, mark->len);
    else
        fuse_bulk_append_pair(call, GF_BULK_SHARED, names,
                              sprintf(names, "%u", lookup->attr.ia_nlink));
}

static void
fuse_bulk_append_file(fuse_bulk_t *call, fuse_lookup_t *lookup)
{
    struct iatt *attr = &lookup->attr;
    size_t name_length = strlen(lookup->loc.name) + 1;
    size_t start = call->length;
    data_t *contents = NULL;
    gf_bulk_file_t file = {
        .mode = htobe32(st_mode_from_ia(attr->ia_prot, attr->ia_type)),
        .uid = htobe32(attr->ia_uid),
        .gid = htobe32(attr->ia_gid),
        .size = htobe64(attr->ia_size),
        .accessed = {htobe64(attr->ia_atime), htobe32(attr->ia_atime_nsec)},
        .modified = {htobe64(attr->ia_mtime), htobe32(attr->ia_mtime_nsec)},
        .changed = {htobe64(attr->ia_ctime), htobe32(attr->ia_ctime_nsec)},
        .name_length = htobe32(name_length)};

    gf_uuid_copy(file.gfid, attr->ia_gfid);
    call->length += sizeof(file);
    fuse_bulk_append(call, lookup->loc.name, name_length);
    if (IA_ISREG(attr->ia_type)) {
        dict_foreach(lookup->xdata, fuse_bulk_append_xattr, call);
        if (call->tells_sharing)
            fuse_bulk_append_sharing(call, lookup);
        file.xattrs_length = htobe32(call->length - start -
                                     gf_bulk_length(&file));
        contents = dict_get_sizen(lookup->xdata, GF_CONTENT_KEY);
    }
    if (contents && contents->len == attr->ia_size) {
        file.contents_length = htobe32(contents->len);
        fuse_bulk_append(call, contents->data, contents->len);
    }
    if (call->length <= GF_BULK_BYTES)
        memcpy(call->reply + start, &file, sizeof(file));
    else
        call->length = start;
}

int
fuse_bulk_read(fuse_bulk_t *call)
{
    fuse_lookup_t lookups[MOST_NAMES] = {0};
    syncbarrier_t barrier;
    int count = 0;

    fuse_note_bulk_read();
    if (syncbarrier_init(&barrier))
        return -ENOMEM;
    for (; call->arguments && count < MOST_NAMES; count++) {
        lookups[count].barrier = &barrier;
        fuse_bulk_look_up(call, &lookups[count], strsep(&call->arguments, "/"));
    }
    syncbarrier_wait(&barrier, count);
    syncbarrier_destroy(&barrier);
    for (fuse_lookup_t *lookup = lookups; lookup < lookups + count; lookup++) {
        if (lookup->xdata || lookup->error == ENOENT)
            fuse_bulk_append_file(call, lookup);
        if (lookup->xdata)
            dict_unref(lookup->xdata);
        loc_wipe(&lookup->loc);
    }
    return 0;
}

int
fuse_bulk_inspect(fuse_bulk_t *call)
{
    call->tells_sharing = _gf_true;
    return fuse_bulk_read(call);
}

int
fuse_bulk_find(fuse_bulk_t *call, const char *name)
{
    syncbarrier_t barrier;
    fuse_lookup_t lookup = {.barrier = &barrier};

    if (syncbarrier_init(&barrier))
        return -ENOMEM;
    fuse_bulk_look_up(call, &lookup, name);
    syncbarrier_wait(&barrier, 1);
    syncbarrier_destroy(&barrier);
    loc_wipe(&lookup.loc);
    if (!lookup.xdata)
        return -(lookup.error ?: EIO);
    dict_unref(lookup.xdata);
    return 0;
}

/* -- creating: one change of the folder on each set, with AFR's lock and mark.
 * It needs all copies. After a failure the mark stays, so the folder
 * is healed. */

typedef struct {
    xlator_t *bricks[MOST_COPIES];
    int count;
    unsigned char all[MOST_COPIES];
    unsigned char succeeded[MOST_COPIES];
    default_args_cbk_t replies[MOST_COPIES];
} fuse_copies_t;

#define ON_ALL(copies, call, fop, args...)                                \
    (cluster_##fop((copies)->bricks, (copies)->all, (copies)->count,      \
                   (copies)->replies, (copies)->succeeded, (call)->frame, \
                   THIS, &(call)->state->loc, args) == (copies)->count    \
         ? 0                                                              \
         : -EIO)

static int
fuse_bulk_mark(fuse_bulk_t *call, fuse_copies_t *copies, int change)
{
    uint32_t counts[] = {0, 0, htobe32(change)}; /* data, metadata, entries */
    dict_t *mark = dict_new();
    int ret = 0;

    if (!mark)
        return -ENOMEM;
    ret = dict_set_static_bin(mark, GF_AFR_DIRTY, counts, sizeof(counts))
              ?: ON_ALL(copies, call, xattrop, GF_XATTROP_ADD_ARRAY, mark,
                        NULL);
    dict_unref(mark);
    return ret;
}

static int
fuse_bulk_create_on(fuse_bulk_t *call, xlator_t *set, dict_t *request)
{
    fuse_state_t *state = call->state;
    fuse_copies_t copies = {0};
    int ret = 0;

    if (!set->children)
        return syncop_setxattr(set, &state->loc, request, 0, state->xdata,
                               NULL);
    for (xlator_list_t *copy = set->children; copy; copy = copy->next) {
        if (copies.count == MOST_COPIES || !copy->xlator->is_connected)
            return -ENOTCONN;
        copies.all[copies.count] = 1;
        INIT_LIST_HEAD(&copies.replies[copies.count].entries.list);
        copies.bricks[copies.count++] = copy->xlator;
    }
    if ((ret = syncop_entrylk(set, set->name, &state->loc, NULL, ENTRYLK_LOCK,
                              ENTRYLK_WRLCK, NULL, NULL)))
        return ret;
    ret = fuse_bulk_mark(call, &copies, 1)
              ?: ON_ALL(&copies, call, setxattr, request, 0, state->xdata)
              ?: fuse_bulk_mark(call, &copies, -1);
    syncop_entrylk(set, set->name, &state->loc, NULL, ENTRYLK_UNLOCK,
                   ENTRYLK_WRLCK, NULL, NULL);
    cluster_replies_wipe(copies.replies, copies.count);
    return ret;
}

/* Returns NULL if the folder's layout has none for that name. */
static xlator_t *
fuse_bulk_set_of(fuse_bulk_t *call, const char *name)
{
    char key[sizeof(SET_OF_NAME) + NAME_MAX];
    dict_t *reply = NULL;
    xlator_t *set = gf_home_of(call->state->loc.inode);
    char *set_name = NULL;

    if (set || !call->dht->children->next)
        return set ?: FIRST_CHILD(call->dht);
    snprintf(key, sizeof(key), SET_OF_NAME "%s", name);
    if (!syncop_getxattr(call->dht, &call->state->loc, &reply, key, NULL,
                         NULL) &&
        !dict_get_str(reply, key, &set_name))
        set = xlator_search_by_name(call->dht, set_name);
    if (reply)
        dict_unref(reply);
    return set;
}

int
fuse_bulk_place(fuse_bulk_t *call)
{
    xlator_t *set = fuse_bulk_set_of(call, call->arguments);

    if (set)
        fuse_bulk_append(call, set->name, strlen(set->name));
    return 0;
}

/* After a failure, any of the files may exist. */
int
fuse_bulk_create(fuse_bulk_t *call)
{
    data_t *batch = dict_get(call->state->xattr, call->state->name);
    call_stack_t *owner = ((struct synctask *)synctask_get())->opframe->root;
    gf_bulk_file_t *files[MOST_NAMES];
    xlator_t *sets[MOST_NAMES];
    dict_t *request = NULL;
    char *at = batch->data;
    int count = 0;
    int ret = 0;

    for (; at < batch->data + batch->len; count++) {
        if (count == MOST_NAMES || batch->len > GF_BULK_BYTES ||
            !(files[count] = gf_bulk_next(&at, batch->data + batch->len)) ||
            !(sets[count] = fuse_bulk_set_of(call, (char *)(files[count] + 1))))
            return -EINVAL;
    }
    if (!(request = dict_new()))
        return -ENOMEM;
    set_lk_owner_from_ptr(&owner->lk_owner, owner);
    for (xlator_list_t *set = call->dht->children; set && !ret;
         set = set->next) {
        for (int i = 0; i < count; i++) {
            if (sets[i] == set->xlator)
                fuse_bulk_append(call, files[i], gf_bulk_length(files[i]));
        }
        if (call->length)
            ret = dict_set_static_bin(request, GF_BULK_CREATE, call->reply,
                                      call->length)
                      ?: fuse_bulk_create_on(call, set->xlator, request);
        call->length = 0;
    }
    dict_unref(request);
    return ret;
}
