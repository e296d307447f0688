/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Checks a file on the bricks, past all caches: with each open, after each
 * lock, and once in attribute-timeout while the file is read. The kernel then
 * drops what differs. The check is a lookup, so AFR also learns which copies
 * are good. */

#include "fuse-coherence.h"

static void
fuse_check_wind(fuse_state_t *state);

/* The name has not led to the file. Asks for it by its GFID. */
static void
fuse_check_nameless(fuse_state_t *state)
{
    loc_t *loc = &state->check.loc;
    inode_t *inode = inode_ref(loc->inode);

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        state->check.name_lost = fuse_dentry_is_cached(node, state->began);
        if (fuse_node_has_name(node, loc->parent, loc->name))
            node->entry_loss_time = gf_now_ns();
    }
    loc_wipe(loc);
    loc->inode = inode;
    fuse_check_wind(state);
}

/* A brick serves checks that overlap in any order, and we trust the one that
 * was sent last. Returns whether a growing file would then seem to shrink. */
static gf_boolean_t
fuse_check_is_reordered(fuse_state_t *state, uint64_t size)
{
    uint64_t began = state->check.began;
    gf_boolean_t is_reordered = _gf_false;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        if (began < node->last_answer.start) {
            is_reordered = size > node->last_answer.size;
        } else if (began < node->last_answer.end &&
                   size < node->last_answer.size) {
            is_reordered = _gf_true;
        } else {
            node->last_answer.start = began;
            node->last_answer.end = gf_now_ns();
            node->last_answer.size = size;
        }
    }
    return is_reordered;
}

static void
fuse_check_note(fuse_state_t *state, struct iatt *attr, dict_t *xdata)
{
    fuse_check_t *check = &state->check;
    uint64_t looked_up = LOOKUP_NOT_NEEDED;
    uint64_t version = 0;

    inode_ctx_set(check->loc.inode, state->this, &looked_up);
    check->attr = *attr;
    check->attr.ia_blksize = state->this->ctx->page_size;
    fuse_claim_checked(state);
    check->no_good_copy = xdata && dict_get_sizen(xdata, GF_NO_GOOD_COPY);
    check->foreign_appends = xdata && dict_get_sizen(xdata, GF_FOREIGN_APPENDS);
    if (check->quiet && xdata && dict_get_sizen(xdata, GF_UNCHANGED))
        check->is_granted = fuse_take_grant(state, fuse_kernel_inode(state));
    if (xdata && (state->open.frame || check->quiet) &&
        (check->contents = dict_get_sizen(xdata, GF_CONTENT_KEY)))
        data_ref(check->contents);
    if (!xdata || dict_get_uint64(xdata, GF_CONTENT_VERSION, &version))
        check->version = 0;
    else
        check->version += version;
}

static int
fuse_check_cbk(call_frame_t *frame, void *cookie, xlator_t *this,
               int32_t op_ret, int32_t op_errno, inode_t *inode,
               struct iatt *attr, dict_t *xdata, struct iatt *postparent)
{
    fuse_state_t *state = frame->root->state;
    fuse_check_t *check = &state->check;

    if (op_ret >= 0 && gf_uuid_compare(attr->ia_gfid, check->loc.inode->gfid)) {
        op_ret = -1;
        op_errno = ESTALE;
    }

    /* Any error may hide a new file: one that is being made gives ENODATA. */
    if (op_ret < 0 && check->loc.name) {
        fuse_check_nameless(state);
    } else if (op_ret >= 0 && fuse_check_is_reordered(state, attr->ia_size)) {
        check->began = gf_now_ns();
        fuse_check_wind(state);
    } else {
        if (op_ret < 0) {
            check->error = op_errno ?: EIO;
            check->version = 0;
        } else {
            fuse_check_note(state, attr, xdata);
        }
        check->done(state);
    }

    STACK_DESTROY(frame->root);
    return 0;
}

/* As root: the application may have reached the file by another path. */
static void
fuse_check_wind(fuse_state_t *state)
{
    fuse_private_t *priv = state->this->private;
    loc_t *loc = &state->check.loc;
    xlator_t *top = state->active_subvol;
    call_frame_t *frame = create_frame(state->this, state->pool);
    dict_t *xdata = dict_new();

    gf_uuid_copy(loc->gfid, loc->inode->gfid);
    if (frame && xdata && !dict_set_int8(xdata, GF_CONTENT_VERSION, 0) &&
        (loc->name || !dict_set_int8(xdata, GF_EVEN_DELETED, 1)) &&
        !(loc->name && state->check.quiet &&
          dict_set_uint32(xdata, GF_UNCHANGED, state->check.quiet)) &&
        (loc->path || inode_path(loc->inode, NULL, (char **)&loc->path) > 0)) {
        frame->root->state = state;
        frame->root->op = frame->op = GF_FOP_LOOKUP;
        frame->root->type = GF_OP_TYPE_FOP;
        frame->root->pid = priv->client_pid_set ? priv->client_pid
                                                : state->finh->pid;
        STACK_WIND(frame, fuse_check_cbk, top, top->fops->lookup, loc, xdata);
    } else {
        if (frame)
            STACK_DESTROY(frame->root);
        state->check.error = ENOMEM;
        state->check.version = 0;
        state->check.done(state);
    }
    if (xdata)
        dict_unref(xdata);
}

/* What is added to a brick's version. The sum changes with the graph, and with
 * each lost write, which the pages still show. */
uint64_t
fuse_version_base(fuse_node_t *node, inode_t *inode)
{
    uint64_t errors = __atomic_load_n(
        &fuse_session->nodes[node->index.id].write_errors, __ATOMIC_RELAXED);

    return (uintptr_t)inode + (errors << 48);
}

/* Fills state->check for a regular file, then calls done. */
void
fuse_check(fuse_state_t *state, fuse_resume_fn_t done)
{
    fuse_check_t *check = &state->check;
    loc_t *loc = &check->loc;
    gf_boolean_t is_cached = _gf_false;
    char name[NAME_MAX + 1] = "";
    uuid_t pargfid = {0};

    check->done = done;
    check->began = gf_now_ns();
    loc->inode = inode_ref(state->fd ? state->fd->inode : state->loc.inode);

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        check->version = fuse_version_base(node, loc->inode);
        node->refresh_time = check->began;
        is_cached = fuse_dentry_is_cached(node, state->began);
        if (node->name && !node->entry_loss_time) {
            snprintf(name, sizeof(name), "%s", node->name);
            gf_uuid_copy(pargfid, node->pargfid);
        }
    }

    /* A lookup by name checks the name too, and asks only one replica set. */
    if (*name && (loc->parent = inode_find(state->itable, pargfid)) &&
        inode_path(loc->parent, name, (char **)&loc->path) > 0) {
        gf_uuid_copy(loc->pargfid, pargfid);
        loc->name = strrchr(loc->path, '/') + 1;
    } else {
        if (loc->parent)
            inode_unref(loc->parent);
        loc->parent = NULL;
        check->name_lost = is_cached;
    }
    fuse_check_wind(state);
}

/* Fills state->check from an earlier reply. Only its grant makes it current. */
void
fuse_check_replay(fuse_state_t *state, fuse_fetched_t *reply, uint32_t quiet)
{
    fuse_check_t *check = &state->check;

    check->began = reply->began;
    check->quiet = quiet;
    check->loc.inode = inode_ref(state->loc.inode);
    WITH_NODE(node, state->this, check->loc.inode)
    {
        check->version = fuse_version_base(node, check->loc.inode);
        node->refresh_time = max(node->refresh_time, check->began);
    }
    fuse_check_note(state, &reply->attr, reply->xdata);
}

void
fuse_check_forget(fuse_state_t *state)
{
    loc_wipe(&state->check.loc);
    if (state->check.contents)
        data_unref(state->check.contents);
    state->check = (fuse_check_t){0};
}

/* Returns a state for a check that the kernel has not asked for, or NULL. It
 * has no loc.inode if the file is yet to be reopened. Waits for a graph switch.
 */
fuse_state_t *
fuse_own_request(xlator_t *this, inode_t *inode)
{
    fuse_in_header_t *finh = GF_CALLOC(1, sizeof(*finh), gf_fuse_mt_iov_base);
    fuse_state_t *state = finh ? get_fuse_state(this, finh) : NULL;

    if (!state) {
        GF_FREE(finh);
        return NULL;
    }
    finh->nodeid = fuse_reserve_id(inode->gfid);
    state->inode = inode_ref(inode);
    state->loc.inode = inode_find(state->itable, inode->gfid);
    return state;
}

void
fuse_free_own_request(fuse_state_t *state)
{
    fuse_release_id(state->finh->nodeid);
    free_fuse_state(state);
}

/* Whether a GETATTR must check the file, for those who keep it open. */
gf_boolean_t
fuse_check_is_due(fuse_state_t *state)
{
    fuse_private_t *priv = state->this->private;
    uint64_t timeout = fuse_nanoseconds(priv->attribute_timeout);
    gf_boolean_t due = _gf_false;

    if (!state->check.began && fuse_is_about_file(state)) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            due = node->followers ||
                  (!node->opens && state->began < node->recall_end) ||
                  (node->readers &&
                   state->began >= fuse_last_check(node) + timeout);
        }
    }
    return due;
}

/* Whether a READ must let AFR see the copies. Direct I/O sends no GETATTR. */
gf_boolean_t
fuse_refresh_is_due(fuse_state_t *state)
{
    fuse_private_t *priv = state->this->private;
    uint64_t timeout = fuse_nanoseconds(priv->attribute_timeout);
    gf_boolean_t due = _gf_false;

    if (!state->check.began && fuse_is_about_file(state)) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            due = state->began >= node->refresh_time + max(timeout, SLACK);
        }
    }
    return due;
}

/* -- requests that a lease spares */

/* Returns for how many milliseconds no other client has changed the file, or 0.
 * The kernel asks despite a lease after each READ, for the access time, and
 * about a file that was open when it got its lease. */
uint32_t
fuse_known_quiet(fuse_state_t *state)
{
    fuse_news_t news = fuse_news(fuse_home(state));
    uint64_t since = state->began;

    if (fuse_is_about_file(state) && state->began < news.heard + SLACK / 2) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            if (!node->opens && fuse_lease_holds(node))
                since = min(since, node->lease.since);
        }
    }
    return (state->began - since) / 1000000;
}

/* Larger files get a check: it tells the version, without which a later one
 * would drop their pages. One is enough. */
#define SMALL (1024 * 1024)
/* rsync opens its new file again to set the mode. Later opens are for reading,
 * and their check brings the contents. */
#define JUST_NOW (200 * MILLISECOND)

static gf_boolean_t
fuse_needs_no_check(fuse_node_t *node)
{
    fuse_lease_t *lease = &node->lease;

    return fuse_lease_holds(node) && lease->name && !node->entry_loss_time &&
           !node->is_attr_unstable &&
           (node->i_size <= SMALL || node->pages_version) &&
           node->lookup_time >= lease->since &&
           (!node->has_pages || node->pages_valid_time >= lease->since ||
            gf_now_ns() < node->create_time + JUST_NOW);
}

/* Returns for how many milliseconds the bricks must know of no change, so that
 * the open gets a grant; 0 if the file has no lease. */
uint32_t
fuse_open_needs_quiet(fuse_state_t *state)
{
    fuse_news_t news = fuse_news(fuse_home(state));
    uint64_t known = 0;

    if ((state->flags & (O_ACCMODE | O_TRUNC)) != O_RDONLY || state->is_retry ||
        !news.from_all || fuse_kernel_inode(state) != state->loc.inode)
        return 0;

    WITH_NODE(node, state->this, state->loc.inode)
    {
        if (fuse_lease_holds(node))
            known = max(news.heard, node->lease.since);
    }
    /* A brick counts back from when it gets the request. */
    return known ? (state->began + SLACK - known) / 1000000 + 2 : 0;
}

static void
fuse_confirm(fuse_state_t *state, fuse_node_t *node)
{
    node->has_pages = _gf_true;
    node->pages_valid_time = max(node->pages_valid_time, state->began);
    node->confirm_time = max(node->confirm_time, state->began);
    node->refresh_time = max(node->refresh_time, state->began);
}

/* After fuse_open_needs_quiet(). Whether a grant would spare the check. */
gf_boolean_t
fuse_open_skips_check(fuse_state_t *state)
{
    gf_boolean_t skips = _gf_false;

    WITH_NODE(node, state->this, state->loc.inode)
    {
        skips = fuse_needs_no_check(node);
    }
    return skips;
}

/* After fuse_open_needs_quiet(). Whether the file's cached lock would do so. */
gf_boolean_t
fuse_open_follows_create(fuse_state_t *state)
{
    gf_boolean_t follows = _gf_false;

    WITH_NODE(node, state->this, state->loc.inode)
    {
        follows = gf_now_ns() < node->create_time + JUST_NOW && !node->opens &&
                  !(state->flags & O_FMODE_EXEC) && fuse_needs_no_check(node);
    }
    return follows;
}

/* The bricks have answered with GF_UNCHANGED. Returns whether that suffices. */
gf_boolean_t
fuse_open_confirmed(fuse_state_t *state)
{
    gf_boolean_t suffices = _gf_false;

    if (!fuse_take_grant(state, state->loc.inode))
        return _gf_false;
    WITH_NODE(node, state->this, state->loc.inode)
    {
        if ((suffices = fuse_needs_no_check(node)))
            fuse_confirm(state, node);
    }
    return suffices;
}

/* A brick waits for a silent holder twice as long as this one trusts it. */
static gf_boolean_t
fuse_has_grant(fuse_state_t *state, fuse_node_t *node)
{
    fuse_news_t news = fuse_news(fuse_home(state));
    uint64_t now = gf_now_ns();

    return now < node->lease.read_grant_end && !node->wants_no_grant &&
           news.from_all && now < news.heard + GF_RECALL_MS / 2 * MILLISECOND &&
           (state->check.quiet
                ? state->check.is_granted && fuse_lease_holds(node)
                : fuse_needs_no_check(node));
}

/* After fuse_open_skips_check(), or a check. Whether the open may be lazy. The
 * bricks must know of a program that runs, and of a close beside a lock. */
gf_boolean_t
fuse_open_is_granted(fuse_state_t *state)
{
    gf_boolean_t is_granted = _gf_false;

    WITH_NODE(node, state->this, state->loc.inode)
    {
        is_granted = !(state->flags & O_FMODE_EXEC) && !node->opens &&
                     fuse_has_grant(state, node);
    }
    return is_granted;
}

/* open-behind has that open. Returns false if the grant has ended meanwhile. */
gf_boolean_t
fuse_open_by_grant(fuse_state_t *state)
{
    gf_boolean_t is_own = fuse_opens_own_file(state);
    gf_boolean_t is_granted = _gf_false;

    if (!is_own && !fuse_lazy_open_begin(state->fd, NULL))
        return _gf_false;
    WITH_NODE(node, state->this, state->loc.inode)
    {
        is_granted = is_own || fuse_has_grant(state, node);
        if (is_granted && !state->check.quiet)
            fuse_confirm(state, node);
    }
    if (!is_granted)
        fuse_lazy_open_end(state->fd);
    return is_granted;
}

/* Before this machine removes a name of the file, for which no brick recalls
 * its grant. open-behind then sends the opens that it already has. */
void
fuse_give_up_grant(xlator_t *this, inode_t *inode)
{
    if (inode && IA_ISREG(inode->ia_type)) {
        WITH_NODE(node, this, inode)
        {
            node->wants_no_grant = _gf_true;
        }
    }
}

/* For a synctask: looks a GFID up on the bricks, and fills the loc. Returns 0
 * or a negative errno. */
int
fuse_find_file(xlator_t *top, uuid_t gfid, loc_t *loc, struct iatt *attr)
{
    dict_t *xdata = fuse_keys(GF_EVEN_DELETED, GF_CONTENT_VERSION);
    uint64_t looked_up = LOOKUP_NOT_NEEDED;
    inode_t *linked = NULL;
    int ret = -ENOMEM;

    gf_uuid_copy(loc->gfid, gfid);
    loc->inode = inode_find(top->itable, gfid) ?: inode_new(top->itable);
    if (xdata && loc->inode && loc_path(loc, NULL) >= 0)
        ret = syncop_lookup(top, loc, attr, NULL, xdata, NULL);
    if (xdata)
        dict_unref(xdata);
    if (ret || !(linked = inode_link(loc->inode, NULL, NULL, attr)))
        return ret ?: -ESTALE;
    if (linked != loc->inode) {
        /* Another task was faster. What the graph has learned is in ours. */
        loc_wipe(loc);
        ret = fuse_find_file(top, gfid, loc, attr);
    } else {
        inode_ctx_set(linked, THIS, &looked_up);
    }
    inode_unref(linked);
    return ret;
}
