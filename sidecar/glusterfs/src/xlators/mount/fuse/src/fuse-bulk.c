/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Virtual attributes of a folder, for the claims' controller and for restores.
 * Their names begin with PREFIX, for which the kernel checks no rights.
 *
 *   get bricks/                  their names, a line for each set
 *   get room/                    "SIZE FREE" in bytes, a line for each set
 *   get journal/BRICK/POSITION   see bulk.h
 *   get sharing/BRICK            succeeds if it knows GF_BULK_SHARED
 *   get sync/BRICK               nothing, once its disk has all
 *   get count/BRICK/POSITION     see bulk.h; only for a claim that is removed
 *   get remove/BRICK             the same
 *   get read/NAME/NAME...        a gf_bulk_file_t for each that is known
 *   get inspect/NAME/NAME...     the same with GF_BULK_SHARED, or its NAMES
 *   set create/                  creates such files
 *   get place/NAME               the set on which such a file would be created
 *
 * The controller has these for a regular file, too:
 *
 *   get digest/START/LENGTH      a gf_bulk_outcome_t
 *   get copy/GFID/START/LENGTH   the same, once it has that file's bytes there
 *   set share/                   GF_BULK_SHARED
 *
 * A folder with a home has only that set. fuse-homes.c has more commands. */

#include "fuse-bulk.h"

#define PREFIX "system.gluster."
#define CLAIMS_PATH "/" FUSE_CLAIMS_FOLDER "/"
#define REMOVING_RECORD ".record.removing"

/* Returns the first translator of that type from `each` on, or NULL. */
static xlator_t *
fuse_find_type(xlator_t *each, const char *type)
{
    while (each && strcmp(each->type, type))
        each = each->next;
    return each;
}

static gf_boolean_t
fuse_bulk_concerns(fuse_bulk_t *call, xlator_t *set)
{
    return gf_set_has(gf_home_of(call->state->loc.inode), set);
}

static int
fuse_bulk_bricks(fuse_bulk_t *call)
{
    int ret = 0;

    for (xlator_list_t *set = call->dht->children; set; set = set->next) {
        xlator_list_t alone = {set->xlator};
        xlator_list_t *copy = set->xlator->children ?: &alone;

        if (!fuse_bulk_concerns(call, set->xlator))
            continue;
        for (; copy && !ret; copy = copy->next)
            ret = fuse_bulk_print(call, "%s%c", copy->xlator->name,
                                  copy->next ? ' ' : '\n');
    }
    return ret;
}

static int
fuse_bulk_room(fuse_bulk_t *call)
{
    loc_t root = {
        .path = "/", .inode = call->state->itable->root, .gfid[15] = 1};
    struct statvfs room;
    int ret = 0;

    for (xlator_list_t *set = call->dht->children; set && !ret;
         set = set->next) {
        if (!fuse_bulk_concerns(call, set->xlator))
            continue;
        ret = syncop_statfs(set->xlator, &root, &room, NULL, NULL)
                  ?: fuse_bulk_print(call, "%" PRIu64 " %" PRIu64 "\n",
                                     room.f_blocks * room.f_frsize,
                                     room.f_bavail * room.f_frsize);
    }
    return ret;
}

/* Takes its name from the arguments. Returns NULL if it has left the volume. */
static xlator_t *
fuse_bulk_brick(fuse_bulk_t *call)
{
    xlator_t *brick = xlator_search_by_name(call->dht,
                                            strsep(&call->arguments, "/"));

    return brick && !brick->children ? brick : NULL;
}

/* Answers with that key of the brick's reply. */
static int
fuse_bulk_ask_journal(fuse_bulk_t *call, char *key)
{
    xlator_t *brick = fuse_bulk_brick(call);
    dict_t *request = call->state->xdata;
    dict_t *reply = NULL;
    data_t *bytes = NULL;
    int ret = 0;

    if (!brick)
        return -ENOTCONN;
    ret = dict_set_uint64(request, GF_JOURNAL,
                          strtoull(call->arguments ?: "0", NULL, 10))
              ?: syncop_ipc(brick, GF_IPC_JOURNAL, request, &reply);
    if (!ret && reply && (bytes = dict_get(reply, key))) {
        call->length = min(bytes->len, GF_BULK_BYTES);
        memcpy(call->reply, bytes->data, call->length);
    }
    if (reply)
        dict_unref(reply);
    return ret ?: (bytes ? 0 : -EOPNOTSUPP);
}

static int
fuse_bulk_journal(fuse_bulk_t *call)
{
    return fuse_bulk_ask_journal(call, GF_JOURNAL);
}

static int
fuse_bulk_sharing(fuse_bulk_t *call)
{
    return fuse_bulk_ask_journal(call, GF_BULK_SHARED);
}

static int
fuse_bulk_sync(fuse_bulk_t *call)
{
    loc_t root = {
        .path = "/", .inode = call->state->itable->root, .gfid[15] = 1};
    xlator_t *brick = fuse_bulk_brick(call);

    if (!brick)
        return -ENOTCONN;
    return syncop_setxattr(brick, &root, call->state->xdata, 0,
                           call->state->xdata, NULL);
}

/* The record's state is final, so the folder is doomed once it has been seen.
 */
static int
fuse_bulk_purge(fuse_bulk_t *call, const char *key)
{
    loc_t *folder = &call->state->loc;
    dict_t *request = call->state->xdata;
    xlator_t *brick = fuse_bulk_brick(call);
    dict_t *reply = NULL;
    data_t *text = NULL;
    int ret = 0;

    if (!folder->path ||
        strncmp(folder->path, CLAIMS_PATH, SLEN(CLAIMS_PATH)) ||
        strchr(folder->path + SLEN(CLAIMS_PATH), '/'))
        return -EPERM;
    if (!brick)
        return -ENOTCONN;
    if ((ret = fuse_bulk_find(call, REMOVING_RECORD)))
        return ret == -ENOENT ? -EPERM : ret;
    ret = dict_set_dynstr_with_alloc(request, GF_BULK_POSITION,
                                     call->arguments ?: "")
              ?: syncop_getxattr(brick, folder, &reply, key, request, NULL);
    if (ret >= 0 && reply && (text = dict_get(reply, (char *)key)))
        ret = fuse_bulk_print(call, "%.*s", (int)text->len, text->data);
    else if (ret >= 0)
        ret = -EOPNOTSUPP;
    if (reply)
        dict_unref(reply);
    return ret;
}

static int
fuse_bulk_count(fuse_bulk_t *call)
{
    return fuse_bulk_purge(call, GF_BULK_COUNT);
}

static int
fuse_bulk_remove(fuse_bulk_t *call)
{
    return fuse_bulk_purge(call, GF_BULK_REMOVE);
}

static const struct {
    const char *name;
    uint32_t opcode;
    int (*run)(fuse_bulk_t *call);
    gf_boolean_t is_for_files;
    gf_boolean_t suits_any_graph;
} commands[] = {
    {"bricks", FUSE_GETXATTR, fuse_bulk_bricks},
    {"room", FUSE_GETXATTR, fuse_bulk_room},
    {"journal", FUSE_GETXATTR, fuse_bulk_journal},
    {"sharing", FUSE_GETXATTR, fuse_bulk_sharing},
    {"sync", FUSE_GETXATTR, fuse_bulk_sync},
    {"count", FUSE_GETXATTR, fuse_bulk_count},
    {"remove", FUSE_GETXATTR, fuse_bulk_remove},
    {"read", FUSE_GETXATTR, fuse_bulk_read},
    {"inspect", FUSE_GETXATTR, fuse_bulk_inspect},
    {"create", FUSE_SETXATTR, fuse_bulk_create},
    {"place", FUSE_GETXATTR, fuse_bulk_place},
    {"digest", FUSE_GETXATTR, fuse_bulk_digest, _gf_true},
    {"copy", FUSE_GETXATTR, fuse_bulk_copy, _gf_true},
    {"share", FUSE_SETXATTR, fuse_bulk_share, _gf_true},
    {"sets", FUSE_GETXATTR, fuse_homes_sets, .suits_any_graph = _gf_true},
    {"home", FUSE_GETXATTR, fuse_homes_home, .suits_any_graph = _gf_true},
    {"names", FUSE_GETXATTR, fuse_homes_names, .suits_any_graph = _gf_true},
    {"settle", FUSE_SETXATTR, fuse_homes_settle, .suits_any_graph = _gf_true},
    {"mark", FUSE_SETXATTR, fuse_homes_mark, .suits_any_graph = _gf_true},
};

static int
fuse_bulk_run(void *data)
{
    fuse_bulk_t *call = data;
    fuse_state_t *state = call->state;
    xlator_t *first = state->active_subvol->graph->first;
    /* Most commands go past these, which would then be wrong. */
    gf_boolean_t is_plain = !fuse_find_type(first, "features/shard") &&
                            !fuse_find_type(first, "performance/nl-cache");
    char *command = NULL;

    if (!(call->dht = fuse_find_type(first, "cluster/distribute")))
        return -EOPNOTSUPP;
    if ((!state->xdata && !(state->xdata = dict_new())) ||
        dict_set_int8(state->xdata, GF_BULK, 1))
        return -ENOMEM;
    call->arguments = strdupa(state->name + SLEN(PREFIX));
    command = strsep(&call->arguments, "/");
    for (int i = 0; i < sizeof(commands) / sizeof(*commands); i++) {
        if (call->arguments && !strcmp(commands[i].name, command) &&
            commands[i].opcode == state->finh->opcode &&
            (is_plain || commands[i].suits_any_graph) &&
            state->loc.inode->ia_type ==
                (commands[i].is_for_files ? IA_IFREG : IA_IFDIR))
            return commands[i].run(call);
    }
    return -EOPNOTSUPP;
}

static int
fuse_bulk_answer(int ret, call_frame_t *unused, void *data)
{
    fuse_bulk_t *call = data;
    fuse_state_t *state = call->state;

    if (ret < 0)
        send_fuse_err(state->this, state->finh, -ret);
    else
        send_fuse_xattr(state->this, state->finh, call->reply, call->length,
                        GF_BULK_BYTES);
    free_fuse_state(state);
    if (call->frame)
        STACK_DESTROY(call->frame->root);
    GF_FREE(call);
    return 0;
}

/* Pods must neither pass a claim's limit nor see the names of other claims. */
static gf_boolean_t
fuse_bulk_is_allowed(fuse_state_t *state)
{
    fuse_private_t *priv = state->this->private;
    fuse_member_t *member = fuse_member(state->this, state->loc.inode);

    return !state->finh->uid &&
           (priv->claims == FUSE_CLAIMS_MANAGED ||
            (member && IA_ISDIR(state->loc.inode->ia_type) &&
             (member->is_claims_folder ||
              !strcmp(fuse_claim_name(member), GF_SCRATCH_SHELF))));
}

/* Returns true if it answers this GETXATTR or SETXATTR. */
gf_boolean_t
fuse_bulk_serves(fuse_state_t *state)
{
    fuse_bulk_t *call = NULL;
    int error = ENOMEM;

    if (!state->name || strncmp(state->name, PREFIX, SLEN(PREFIX)))
        return _gf_false;
    if (!fuse_bulk_is_allowed(state))
        error = EOPNOTSUPP;
    else if (state->finh->opcode == FUSE_GETXATTR &&
             state->size < GF_BULK_BYTES)
        error = ERANGE;
    else
        call = GF_CALLOC(1, sizeof(*call), gf_fuse_mt_char);
    if (!call) {
        send_fuse_err(state->this, state->finh, error);
        free_fuse_state(state);
        return _gf_true;
    }
    call->state = state;
    if (!(call->frame = create_frame(state->this, state->pool)) ||
        synctask_new(state->this->ctx->env, fuse_bulk_run, fuse_bulk_answer,
                     NULL, call))
        fuse_bulk_answer(-ENOMEM, NULL, call);
    return _gf_true;
}
