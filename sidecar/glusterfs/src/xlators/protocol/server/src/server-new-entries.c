/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* A create or mkdir with GF_LOCK_NEW. Each step goes through the graph as if it
 * had been a request of its own. If one fails, the entry is made but not
 * locked. */

#include <glusterfs/cached-locks.h>

#include "server.h"
#include "server-helpers.h"

typedef struct {
    struct iatt attr;
    struct iatt parent_before;
    struct iatt parent_after;
    dict_t *xdata;
} server_new_entry_t;

static void
server_new_reply(call_frame_t *frame, int op_ret, int op_errno,
                 struct iatt *attr, struct iatt *before, struct iatt *after,
                 dict_t *xdata)
{
    server_state_t *state = CALL_STATE(frame);

    if (state->fd)
        server4_create_cbk(frame, NULL, frame->this, op_ret, op_errno,
                           state->fd, state->loc.inode, attr, before, after,
                           xdata);
    else
        server4_mkdir_cbk(frame, NULL, frame->this, op_ret, op_errno,
                          state->loc.inode, attr, before, after, xdata);
}

static int
server_new_end(call_frame_t *frame, void *cookie, xlator_t *this,
               int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    server_new_entry_t *entry = cookie;

    server_new_reply(frame, 0, 0, &entry->attr, &entry->parent_before,
                     &entry->parent_after, entry->xdata);
    dict_unref(entry->xdata);
    GF_FREE(entry);
    return 0;
}

static void
server_new_lock(call_frame_t *frame, server_new_entry_t *entry, short type,
                fop_finodelk_cbk_t cbk)
{
    server_state_t *state = CALL_STATE(frame);
    xlator_t *top = frame->root->client->bound_xl;

    state->flock.l_type = type;
    if (state->fd)
        STACK_WIND_COOKIE(frame, cbk, entry, top, top->fops->finodelk,
                          state->volume, state->fd, F_SETLK, &state->flock,
                          state->params);
    else
        STACK_WIND_COOKIE(frame, cbk, entry, top, top->fops->entrylk,
                          state->volume, &state->loc, NULL,
                          type == F_UNLCK ? ENTRYLK_UNLOCK : ENTRYLK_LOCK_NB,
                          ENTRYLK_WRLCK, state->params);
}

static int
server_new_marked(call_frame_t *frame, void *cookie, xlator_t *this,
                  int32_t op_ret, int32_t op_errno, dict_t *xattr,
                  dict_t *xdata)
{
    server_new_entry_t *entry = cookie;

    if (op_ret >= 0 && !dict_set_int8(entry->xdata, GF_LOCK_NEW, GF_LINKS_WAIT))
        return server_new_end(frame, entry, this, 0, 0, NULL);
    server_new_lock(frame, entry, F_UNLCK, server_new_end);
    return 0;
}

static int
server_new_locked(call_frame_t *frame, void *cookie, xlator_t *this,
                  int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    server_state_t *state = CALL_STATE(frame);
    xlator_t *top = frame->root->client->bound_xl;
    server_new_entry_t *entry = cookie;
    gf_boolean_t is_ours = _gf_false;
    inode_t *linked = NULL;

    if (op_ret < 0)
        return server_new_end(frame, entry, this, 0, 0, NULL);

    /* Whoever has found the entry meanwhile has linked another inode. */
    linked = inode_link(state->loc.inode, state->loc.parent, state->loc.name,
                        &entry->attr);
    is_ours = linked == state->loc.inode && xdata &&
              dict_get_sizen(xdata, GF_CACHES_LOCK);
    inode_unref(linked);

    if (is_ours && state->fd)
        STACK_WIND_COOKIE(frame, server_new_marked, entry, top,
                          top->fops->fxattrop, state->fd, GF_XATTROP_ADD_ARRAY,
                          state->dict, NULL);
    else
        server_new_marked(frame, entry, this, is_ours ? 0 : -1, 0, NULL, NULL);
    return 0;
}

static int
server_new_made(call_frame_t *frame, void *cookie, xlator_t *this,
                int32_t op_ret, int32_t op_errno, inode_t *inode,
                struct iatt *attr, struct iatt *before, struct iatt *after,
                dict_t *xdata)
{
    server_new_entry_t *entry = NULL;
    uuid_t asked;

    if (op_ret >= 0 &&
        !dict_get_gfuuid(CALL_STATE(frame)->params, "gfid-req", &asked) &&
        !gf_uuid_compare(asked, attr->ia_gfid))
        entry = GF_MALLOC(sizeof(*entry), gf_common_mt_char);
    if (entry)
        *entry = (server_new_entry_t){*attr, *before, *after,
                                      xdata ? dict_ref(xdata) : dict_new()};
    if (!entry || !entry->xdata) {
        GF_FREE(entry);
        server_new_reply(frame, op_ret, op_errno, attr, before, after, xdata);
        return 0;
    }

    /* The reports of contention name it, and the inode is not linked yet. */
    gf_uuid_copy(inode->gfid, attr->ia_gfid);
    gf_set_cached_owner(&frame->root->lk_owner, attr->ia_gfid);
    server_new_lock(frame, entry, F_WRLCK, server_new_locked);
    return 0;
}

static int
server_new_created(call_frame_t *frame, void *cookie, xlator_t *this,
                   int32_t op_ret, int32_t op_errno, fd_t *fd, inode_t *inode,
                   struct iatt *attr, struct iatt *before, struct iatt *after,
                   dict_t *xdata)
{
    return server_new_made(frame, cookie, this, op_ret, op_errno, inode, attr,
                           before, after, xdata);
}

/* Returns whether it has taken the request over. */
gf_boolean_t
server_lock_new_entry(call_frame_t *frame)
{
    server_state_t *state = CALL_STATE(frame);
    client_t *client = frame->root->client;
    xlator_t *top = client->bound_xl;
    data_t *gfid = NULL;

    if (!server_chain_asks(state, GF_LOCK_NEW) ||
        !(gfid = dict_get_sizen(state->xdata, "gfid-req")) ||
        (state->fd && !(state->dict = gf_dirty_mark(1))) ||
        !(state->params = dict_new()) ||
        dict_set(state->params, "gfid-req", gfid) ||
        dict_set_str(state->params, "connection-id", client->client_uid) ||
        dict_set_int8(state->params, GF_CACHES_LOCK, GF_LOCKS_OF_FILE))
        return _gf_false;

    if (state->fd)
        STACK_WIND(frame, server_new_created, top, top->fops->create,
                   &state->loc, state->flags, state->mode, state->umask,
                   state->fd, state->xdata);
    else
        STACK_WIND(frame, server_new_made, top, top->fops->mkdir, &state->loc,
                   state->mode, state->umask, state->xdata);
    return _gf_true;
}
