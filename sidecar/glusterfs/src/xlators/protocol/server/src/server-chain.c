/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* An fxattrop that also takes or releases the file's lock, and a lock that also
 * looks for a move. Each step goes through the graph as if it had been a
 * request of its own. */

#include <glusterfs/cached-locks.h>
#include <glusterfs/moves.h>
#include <glusterfs/sharing.h>

#include "server.h"
#include "server-helpers.h"

/* The cookie of an fxattrop whose lock is to stay. */
#define AFTER_LOCK ((void *)1)

static void
server_chain_end(call_frame_t *frame, int error, int8_t done, dict_t *xattr)
{
    dict_t *xdata = dict_new();

    if (!error && (!xdata || dict_set_int8(xdata, GF_CHAINED, done)))
        error = ENOMEM;
    server4_fxattrop_cbk(frame, NULL, frame->this, error ? -1 : 0, error, xattr,
                         xdata);
    if (xdata)
        dict_unref(xdata);
}

static void
server_chain_lock(call_frame_t *frame, short type, fop_finodelk_cbk_t cbk,
                  int error)
{
    server_state_t *state = CALL_STATE(frame);
    client_t *client = frame->root->client;
    xlator_t *top = client->bound_xl;
    dict_t *xdata = state->params ? dict_ref(state->params) : dict_new();

    if (xdata && dict_set_str(xdata, "connection-id", client->client_uid))
        gf_msg_debug(top->name, 0,
                     "a statedump will not name this lock's owner");
    state->flock.l_type = type;
    STACK_WIND_COOKIE(frame, cbk, (void *)(long)error, top, top->fops->finodelk,
                      state->volume, state->fd, F_SETLK, &state->flock, xdata);
    if (xdata)
        dict_unref(xdata);
}

static int
server_chain_unlocked(call_frame_t *frame, void *error, xlator_t *this,
                      int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    server_state_t *state = CALL_STATE(frame);

    /* An unlock fails only if the lock is gone. */
    server_chain_end(frame, (long)error, 1, state->dict);
    return 0;
}

static int
server_chain_marked(call_frame_t *frame, void *cookie, xlator_t *this,
                    int32_t op_ret, int32_t op_errno, dict_t *xattr,
                    dict_t *xdata)
{
    server_state_t *state = CALL_STATE(frame);
    dict_t *asked = state->dict;

    if (cookie == AFTER_LOCK && op_ret >= 0) {
        server_chain_end(frame, 0, 1, xattr);
        return 0;
    }

    state->dict = op_ret >= 0 && xattr ? dict_ref(xattr) : NULL;
    if (asked)
        dict_unref(asked);
    server_chain_lock(frame, F_UNLCK, server_chain_unlocked,
                      op_ret < 0 ? (op_errno ?: EIO) : 0);
    return 0;
}

static void
server_chain_mark(call_frame_t *frame, void *cookie)
{
    server_state_t *state = CALL_STATE(frame);
    xlator_t *top = frame->root->client->bound_xl;

    STACK_WIND_COOKIE(frame, server_chain_marked, cookie, top,
                      top->fops->fxattrop, state->fd, state->flags, state->dict,
                      state->xdata->count ? state->xdata : NULL);
}

static int
server_chain_locked(call_frame_t *frame, void *cookie, xlator_t *this,
                    int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    if (op_ret < 0)
        server_chain_end(frame, op_errno == EAGAIN ? 0 : (op_errno ?: EIO), 0,
                         NULL);
    else
        server_chain_mark(frame, AFTER_LOCK);
    return 0;
}

/* Takes the key out of the request, and its domain into the state. */
gf_boolean_t
server_chain_asks(server_state_t *state, char *key)
{
    char *domain = NULL;

    if (!state->xdata || dict_get_str(state->xdata, key, &domain) ||
        !(state->volume = gf_strdup(domain)))
        return _gf_false;
    dict_del(state->xdata, key);
    return _gf_true;
}

/* Returns whether it has taken the request over. */
gf_boolean_t
server_chain_fxattrop(call_frame_t *frame)
{
    server_state_t *state = CALL_STATE(frame);

    /* That key is for the unlock. */
    if (state->xdata && dict_get_sizen(state->xdata, GF_CACHES_LOCK)) {
        state->params = dict_copy_with_ref(state->xdata, NULL);
        dict_del(state->xdata, GF_CACHES_LOCK);
    }
    if (server_chain_asks(state, GF_LOCK_FIRST))
        server_chain_lock(frame, F_WRLCK, server_chain_locked, 0);
    else if (server_chain_asks(state, GF_UNLOCK_LAST))
        server_chain_mark(frame, NULL);
    else
        return _gf_false;
    return _gf_true;
}

/* -- the lock against a move. It stays, whatever the second step finds. */

static int
server_chain_inspected(call_frame_t *frame, void *mark, xlator_t *this,
                       int32_t op_ret, int32_t op_errno, struct iatt *attr,
                       dict_t *xattrs)
{
    dict_t *xdata = NULL;

    if (op_ret >= 0 && xattrs && !dict_get(xattrs, mark) &&
        !IS_DHT_LINKFILE_MODE(attr) && (xdata = dict_new()) &&
        dict_set_int8(xdata, GF_UNMOVED, 1))
        gf_msg_debug(this->name, ENOMEM, "the client will look for the file");
    server4_inodelk_cbk(frame, NULL, this, 0, 0, xdata);
    if (xdata)
        dict_unref(xdata);
    return 0;
}

static int
server_chain_held(call_frame_t *frame, void *mark, xlator_t *this,
                  int32_t op_ret, int32_t op_errno, dict_t *xdata)
{
    server_state_t *state = CALL_STATE(frame);
    xlator_t *top = frame->root->client->bound_xl;

    if (op_ret < 0 || !(state->params = dict_new()) ||
        dict_set_uint32(state->params, mark, 0))
        return server4_inodelk_cbk(frame, NULL, this, op_ret, op_errno, xdata);
    STACK_WIND_COOKIE(frame, server_chain_inspected, mark, top, top->fops->stat,
                      &state->loc, state->params);
    return 0;
}

/* Returns whether it has taken the request over. */
gf_boolean_t
server_chain_inodelk(call_frame_t *frame)
{
    server_state_t *state = CALL_STATE(frame);
    xlator_t *top = frame->root->client->bound_xl;
    data_t *mark = state->xdata ? dict_get_sizen(state->xdata, GF_UNMOVED)
                                : NULL;

    if (!mark || !mark->len || mark->data[mark->len - 1] ||
        state->flock.l_type != F_WRLCK)
        return _gf_false;
    STACK_WIND_COOKIE(frame, server_chain_held, mark->data, top,
                      top->fops->inodelk, state->volume, &state->loc,
                      state->cmd, &state->flock, state->xdata);
    return _gf_true;
}
