/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps a listing whole while files move and sets join or leave.
 *
 * A pass reads the sets in turn, from position 0 to the end. A file that moves
 * meanwhile may be on neither set when that is read. But it was on one of them
 * when the pass began, and that set reports its departure with its last entries
 * (posix-departures.c). The pass looks such names up, and lists them as its
 * tail. So it may name a file twice. If it cannot know all departures, it fails
 * with ESTALE, and the caller may begin another. */

#include <search.h>

#include <glusterfs/moves.h>
#include <glusterfs/sharing.h>

#include "dht-common.h"

/* The position of the tail. Those of a brick are small, or have bit 62. */
#define TAIL 0x3fffffff00000000LL
/* Allows for the time until a request reaches the last set. */
#define TRANSIT_MS 2000
/* How long a listing waits for the graph that adds or removes a set. */
#define JOIN_MS 30000
#define LEAVE_MS 15000

typedef struct {
    char *text;
    struct list_head missed;
    xlator_t *set; /* of a subfolder: the one from which it is listed */
    uuid_t gfid;   /* and what it is there */
} name_t;

struct dht_pass {
    pthread_mutex_t mutex;
    uint64_t began;
    void *names;             /* a tree of the subfolders and the departures */
    void *folders;           /* those subfolders, by GFID */
    struct list_head missed; /* the departures that were not listed since */
    gf_dirent_t tail;
    off_t tail_length;
    gf_boolean_t has_ended; /* the last set, with the latest reply */
    off_t end;              /* the position after that reply, or 0 */
    int graph_wait_ms; /* not 0 if another graph would cure the last error */
};

static int
dht_compare_names(const void *one, const void *other)
{
    return strcmp(((name_t *)one)->text, ((name_t *)other)->text);
}

static int
dht_compare_folders(const void *one, const void *other)
{
    return gf_uuid_compare(((name_t *)one)->gfid, ((name_t *)other)->gfid);
}

static void
dht_keep_name(void *name)
{
}

static name_t *
__dht_pass_find(dht_pass_t *pass, char *text)
{
    name_t **found = tfind(&(name_t){text}, &pass->names, dht_compare_names);

    return found ? *found : NULL;
}

/* Returns NULL without memory. */
static name_t *
__dht_pass_name(dht_pass_t *pass, char *text)
{
    name_t *name = __dht_pass_find(pass, text);

    if (name || !(name = calloc(1, sizeof(*name) + strlen(text) + 1)))
        return name;
    name->text = strcpy((char *)(name + 1), text);
    INIT_LIST_HEAD(&name->missed);
    if (tsearch(name, &pass->names, dht_compare_names))
        return name;
    free(name);
    return NULL;
}

static void
dht_pass_begin(dht_pass_t *pass)
{
    pthread_mutex_lock(&pass->mutex);
    tdestroy(pass->folders, dht_keep_name);
    tdestroy(pass->names, free);
    pass->names = pass->folders = NULL;
    INIT_LIST_HEAD(&pass->missed);
    gf_dirent_free(&pass->tail);
    pass->tail_length = 0;
    pass->began = gf_moves_now_ms();
    pthread_mutex_unlock(&pass->mutex);
}

dht_pass_t *
dht_pass_new(void)
{
    dht_pass_t *pass = GF_CALLOC(1, sizeof(*pass), gf_dht_mt_fd_ctx_t);

    if (pass) {
        pthread_mutex_init(&pass->mutex, NULL);
        INIT_LIST_HEAD(&pass->tail.list);
        dht_pass_begin(pass);
    }
    return pass;
}

void
dht_pass_free(dht_pass_t *pass)
{
    if (!pass)
        return;
    tdestroy(pass->folders, dht_keep_name);
    tdestroy(pass->names, free);
    gf_dirent_free(&pass->tail);
    pthread_mutex_destroy(&pass->mutex);
    GF_FREE(pass);
}

/* In milliseconds, and rounded up: a brick's clock may run faster. */
static uint64_t
dht_pass_age(dht_pass_t *pass)
{
    return (gf_moves_now_ms() - pass->began) * 9 / 8 + 2;
}

/* -- the replies of the sets */

/* A subfolder is listed from the first set that has it. The layout cannot
 * decide: it may change during the pass, or name a set that lacks it so far.
 *
 * If a client dies in a rename, the folder has another name on a later set. The
 * tail then looks the listed name up, which gives it that name on all sets. */
gf_boolean_t
dht_pass_lists_folder(dht_pass_t *pass, xlator_t *set, gf_dirent_t *entry)
{
    gf_boolean_t is_first = _gf_true;
    name_t **listed = NULL;
    name_t *name = NULL;

    pthread_mutex_lock(&pass->mutex);
    if ((name = __dht_pass_name(pass, entry->d_name)) && !name->set) {
        name->set = set;
        gf_uuid_copy(name->gfid, entry->d_stat.ia_gfid);
        if (!gf_uuid_is_null(name->gfid) && !inode_dir_or_parentdir(entry))
            listed = tsearch(name, &pass->folders, dht_compare_folders);
    }
    if (listed && (*listed)->set != set) {
        name->set = (*listed)->set;
        list_move_tail(&(*listed)->missed, &pass->missed);
    }
    is_first = !name || name->set == set;
    pthread_mutex_unlock(&pass->mutex);
    return is_first;
}

static int
__dht_pass_note_departures(dht_pass_t *pass, data_t *names, uint64_t pass_age)
{
    char *end = names->data + names->len;
    char *at = names->data;
    name_t *name = NULL;
    uint32_t age = 0;

    for (; at + sizeof(age) < end && !end[-1]; at += strlen(at) + 1) {
        memcpy(&age, at, sizeof(age));
        at += sizeof(age);
        if (be32toh(age) > pass_age)
            continue;
        if (!(name = __dht_pass_name(pass, at)))
            return ENOMEM;
        list_move_tail(&name->missed, &pass->missed);
    }
    return at == end ? 0 : EIO;
}

/* Takes each reply with its error, and returns the error of the listing. */
int
dht_pass_note_reply(xlator_t *this, dht_pass_t *pass, xlator_t *set, int error,
                    dict_t *xdata)
{
    dht_conf_t *conf = this->private;
    uint64_t age = dht_pass_age(pass);
    data_t *names = NULL;
    uint64_t reach = 0;
    int32_t sets = 0;

    /* glusterd stops emptied bricks before it tells the clients. */
    if (error && conf->decommissioned_bricks[dht_subvol_cnt(this, set)])
        pass->graph_wait_ms = LEAVE_MS;
    if (error || !xdata || dict_get_uint64(xdata, GF_DEPARTED_REACH, &reach))
        return error;

    if (!dict_get_int32(xdata, GF_STAYING_SETS, &sets) &&
        sets > conf->subvolume_cnt) {
        pass->graph_wait_ms = JOIN_MS;
        return ENOTCONN;
    }
    pass->has_ended = set == conf->subvolumes[conf->subvolume_cnt - 1];
    if (conf->subvolume_cnt == 1)
        return 0;
    if (reach <= age)
        return ESTALE;
    if ((names = dict_get_sizen(xdata, GF_DEPARTED))) {
        pthread_mutex_lock(&pass->mutex);
        error = __dht_pass_note_departures(pass, names, age);
        pthread_mutex_unlock(&pass->mutex);
    }
    return error;
}

/* -- what has to wait. A task gets the request, and returns 0 or an error. */

static int
dht_await_graph(void *data)
{
    call_stub_t *request = data;
    xlator_t *this = request->frame->this;
    dht_pass_t *pass = dht_fd_pass(this, request->args.fd, _gf_false);
    uint64_t deadline = gf_moves_now_ms() + pass->graph_wait_ms;
    glusterfs_graph_t *latest = NULL;

    do {
        synctask_usleep(200000);
        latest = this->ctx->active;
    } while ((latest == this->graph || !latest->used) &&
             gf_moves_now_ms() < deadline);
    if (latest != this->graph)
        return ESTALE;
    /* Without the new set, another pass would only end here again. */
    return pass->graph_wait_ms == JOIN_MS ? ETIMEDOUT
                                          : request->args_cbk.op_errno;
}

/* A set that lacked the folder at the open may have got files before
 * the pass. */
static int
dht_open_on_new_sets(void *data)
{
    call_stub_t *request = data;
    xlator_t *this = request->frame->this;
    dht_conf_t *conf = this->private;
    fd_t *fd = request->args.fd;
    loc_t folder = {.inode = fd->inode};
    int ret = 0;
    int i = 0;

    gf_uuid_copy(folder.gfid, fd->inode->gfid);
    for (i = 0; i < conf->subvolume_cnt; i++) {
        if (!dht_fd_lacks_dir(this, fd, conf->subvolumes[i]))
            continue;
        ret = syncop_opendir(conf->subvolumes[i], &folder, fd, NULL, NULL);
        if (ret >= 0)
            ((dht_fd_ctx_t *)fd_ctx_get_ptr(fd, this))
                ->lacks_dir[i] = _gf_false;
        else if (!dht_inode_missing(-ret))
            return -ret;
    }
    return 0;
}

/* Appends the name to the tail, unless its file has been deleted. */
static int
dht_pass_find_again(xlator_t *this, dht_pass_t *pass, inode_t *inode,
                    char *text)
{
    char path[GF_UUID_BUF_SIZE + SLEN("<gfid:>")];
    loc_t folder = {.path = path, .inode = inode};
    gf_dirent_t *entry = NULL;
    struct iatt found = {0};
    loc_t file = {0};
    int ret = 0;

    snprintf(path, sizeof(path), "<gfid:%s>", uuid_utoa(inode->gfid));
    if (dht_build_child_loc(this, &file, &folder, text))
        return ENOMEM;
    gf_uuid_copy(file.pargfid, inode->gfid);
    ret = syncop_lookup(this, &file, &found, NULL, NULL, NULL);
    loc_wipe(&file);
    if (ret < 0)
        return ret == -ENOENT ? 0 : -ret;

    GF_DROP_WRITE_TIME(&found);
    entry = gf_dirent_for_name2(text, strlen(text), found.ia_ino, 0,
                                gf_d_type_from_ia_type(found.ia_type), &found);
    if (!entry)
        return ENOMEM;
    pthread_mutex_lock(&pass->mutex);
    entry->d_off = TAIL + ++pass->tail_length;
    list_add_tail(&entry->list, &pass->tail.list);
    pthread_mutex_unlock(&pass->mutex);
    return 0;
}

static int
dht_build_tail(void *data)
{
    call_stub_t *request = data;
    xlator_t *this = request->frame->this;
    fd_t *fd = request->args.fd;
    dht_pass_t *pass = dht_fd_pass(this, fd, _gf_false);
    char text[NAME_MAX + 1];
    name_t *name = NULL;
    int error = 0;

    pthread_mutex_lock(&pass->mutex);
    while (!error && !list_empty(&pass->missed)) {
        name = list_first_entry(&pass->missed, name_t, missed);
        snprintf(text, sizeof(text), "%s", name->text);
        pthread_mutex_unlock(&pass->mutex);
        error = dht_pass_find_again(this, pass, fd->inode, text);
        pthread_mutex_lock(&pass->mutex);
        if (!error && (name = __dht_pass_find(pass, text)))
            list_del_init(&name->missed);
    }
    pthread_mutex_unlock(&pass->mutex);
    request->args.offset = TAIL;
    return error;
}

static int
dht_pass_task_done(int error, call_frame_t *unused, void *data)
{
    call_stub_t *request = data;

    if (error)
        call_unwind_error(request, -1, error);
    else
        call_resume(request);
    return 0;
}

/* -- the requests */

/* Runs the task, and then the request unless the task fails. */
static void
dht_pass_run(synctask_fn_t task, call_stub_t *request)
{
    if (synctask_new(request->frame->this->ctx->env, task, dht_pass_task_done,
                     NULL, request))
        dht_pass_task_done(ENOMEM, NULL, request);
}

static void
dht_pass_read_tail(call_frame_t *frame, dht_pass_t *pass, size_t size,
                   off_t offset)
{
    gf_dirent_t *entry = NULL;
    gf_dirent_t *copy = NULL;
    gf_dirent_t entries;
    size_t filled = 0;
    int count = 0;

    INIT_LIST_HEAD(&entries.list);
    pthread_mutex_lock(&pass->mutex);
    list_for_each_entry(entry, &pass->tail.list, list)
    {
        if (entry->d_off <= offset)
            continue;
        filled += sizeof(*entry) + entry->d_len + 1;
        if (count && filled > size)
            break;
        if (!(copy = entry_copy(entry))) {
            count = -1;
            break;
        }
        list_add_tail(&copy->list, &entries.list);
        count++;
    }
    pthread_mutex_unlock(&pass->mutex);
    STACK_UNWIND_STRICT(readdirp, frame, count,
                        count < 0 ? ENOMEM : (count ? 0 : ENOENT), &entries,
                        NULL);
    gf_dirent_free(&entries);
}

/* Returns whether the pass still needs a tail after these entries. */
static gf_boolean_t
dht_pass_note_listed(dht_pass_t *pass, gf_dirent_t *entries)
{
    gf_boolean_t has_tail = _gf_false;
    gf_dirent_t *entry = NULL;
    name_t *name = NULL;

    pthread_mutex_lock(&pass->mutex);
    list_for_each_entry(entry, &entries->list, list)
    {
        if (list_empty(&pass->missed))
            break;
        if ((name = __dht_pass_find(pass, entry->d_name)))
            list_del_init(&name->missed);
    }
    has_tail = pass->tail_length || !list_empty(&pass->missed);
    pthread_mutex_unlock(&pass->mutex);
    return has_tail;
}

static int
dht_pass_read_cbk(call_frame_t *frame, void *cookie, xlator_t *this, int op_ret,
                  int op_errno, gf_dirent_t *entries, dict_t *xdata)
{
    call_stub_t *request = cookie;
    dht_pass_t *pass = dht_fd_pass(this, request->args.fd, _gf_false);
    gf_boolean_t has_tail = op_ret >= 0 && dht_pass_note_listed(pass, entries);

    if (op_ret < 0 && pass->graph_wait_ms) {
        request->args_cbk.op_errno = op_errno;
        dht_pass_run(dht_await_graph, request);
    } else if (op_ret == 0 && has_tail) {
        dht_pass_run(dht_build_tail, request);
    } else {
        if (op_ret > 0 && pass->has_ended && !has_tail)
            pass->end = list_last_entry(&entries->list, gf_dirent_t, list)
                            ->d_off;
        call_stub_destroy(request);
        /* ENOENT beside entries says that they are the last. */
        STACK_UNWIND_STRICT(readdirp, frame, op_ret, has_tail ? 0 : op_errno,
                            entries, xdata);
    }
    return 0;
}

static int
dht_pass_read(call_frame_t *frame, xlator_t *this, fd_t *fd, size_t size,
              off_t offset, dict_t *xdata)
{
    dht_pass_t *pass = dht_fd_pass(this, fd, _gf_false);
    uint64_t window = dht_pass_age(pass) + TRANSIT_MS;
    call_stub_t *request = NULL;

    /* The kernel reads until it gets nothing. The empty tail spares
     * a request. */
    if (offset && offset == pass->end)
        offset = TAIL;
    pass->end = pass->has_ended = 0;

    if (offset >= TAIL && offset <= TAIL + UINT32_MAX) {
        dht_pass_read_tail(frame, pass, size, offset);
        return 0;
    }
    pass->graph_wait_ms = 0;
    xdata = xdata ? dict_ref(xdata) : dict_new();
    if (xdata && !dict_set_uint32(xdata, GF_DEPARTED, min(window, UINT32_MAX)))
        request = fop_readdirp_stub(frame, dht_pass_read, fd, size, offset,
                                    xdata);
    if (request)
        STACK_WIND_COOKIE(frame, dht_pass_read_cbk, request, this,
                          this->fops->readdirp, fd, size, offset, xdata);
    else
        STACK_UNWIND_STRICT(readdirp, frame, -1, ENOMEM, NULL, NULL);
    if (xdata)
        dict_unref(xdata);
    return 0;
}

/* Winds the readdirp to this translator again, as part of a pass. Returns false
 * if the caller must read by itself. */
gf_boolean_t
dht_pass_readdirp(call_frame_t *frame, fd_t *fd, size_t size, off_t offset,
                  dict_t *xdata)
{
    xlator_t *this = frame->this;
    call_stub_t *request = NULL;
    dht_pass_t *pass = NULL;

    /* Readers share an anonymous descriptor. */
    if (frame->parent->this == this || fd_is_anonymous(fd))
        return _gf_false;
    pass = dht_fd_pass(this, fd, offset == 0);
    if (!pass && offset)
        return _gf_false;

    if (pass && !offset)
        dht_pass_begin(pass);
    if (pass &&
        (offset || !((dht_fd_ctx_t *)fd_ctx_get_ptr(fd, this))->lacks_dir))
        dht_pass_read(frame, this, fd, size, offset, xdata);
    else if (pass && (request = fop_readdirp_stub(frame, dht_pass_read, fd,
                                                  size, offset, xdata)))
        dht_pass_run(dht_open_on_new_sets, request);
    else
        STACK_UNWIND_STRICT(readdirp, frame, -1, ENOMEM, NULL, NULL);
    return _gf_true;
}

/* -- a volume of one set, which may have got a second */

static int
dht_pt_readdirp_cbk(call_frame_t *frame, void *pass, xlator_t *this, int op_ret,
                    int op_errno, gf_dirent_t *entries, dict_t *xdata)
{
    int error = 0;

    if (pass && op_ret >= 0)
        error = dht_pass_note_reply(this, pass, FIRST_CHILD(this), 0, xdata);
    if (error) {
        op_ret = -1;
        op_errno = error;
    }
    STACK_UNWIND_STRICT(readdirp, frame, op_ret, op_errno, entries, xdata);
    return 0;
}

int
dht_pt_readdirp(call_frame_t *frame, xlator_t *this, fd_t *fd, size_t size,
                off_t offset, dict_t *xdata)
{
    if (!dht_pass_readdirp(frame, fd, size, offset, xdata))
        STACK_WIND_COOKIE(frame, dht_pt_readdirp_cbk,
                          dht_fd_pass(this, fd, _gf_false), FIRST_CHILD(this),
                          FIRST_CHILD(this)->fops->readdirp, fd, size, offset,
                          xdata);
    return 0;
}
