/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Keeps the kernel's caches right when other machines change a file.
 *
 * The kernel caches a file's name, its attributes and its pages. A node records
 * what it was told, and fuse-check.c compares that with the bricks.
 *
 * An invalidation makes the kernel ignore the answer to a GETATTR that is under
 * way, and go on with the old size. So none is sent without need, and after a
 * change the kernel gets attributes that it may not cache. */

#include "fuse-node.h"

/* The kernel has either of two sets of attributes. */
#define MIXED 0

uint64_t
fuse_nanoseconds(double seconds)
{
    return seconds * GF_SEC_IN_NS;
}

/* -- what the kernel is told */

gf_boolean_t
fuse_node_has_name(fuse_node_t *node, inode_t *parent, const char *name)
{
    return node->name && !strcmp(node->name, name) &&
           !gf_uuid_compare(node->pargfid, parent->gfid);
}

gf_boolean_t
fuse_name_is_cached(fuse_node_t *node, uint64_t now)
{
    return node->lease.name ||
           (node->name_until && now < node->name_until + SLACK);
}

static void
fuse_node_set_name(fuse_node_t *node, inode_t *parent, uint64_t nodeid,
                   const char *name)
{
    if (!fuse_node_has_name(node, parent, name)) {
        GF_FREE(node->name);
        node->name = gf_strdup(name);
        gf_uuid_copy(node->pargfid, parent->gfid);
    }
    node->parent = nodeid;
    node->name_lost = 0;
    node->was_found_renamed = node->was_reported = _gf_false;
}

/* Returns for how many seconds the kernel may cache the name. */
double
fuse_tell_name(fuse_state_t *state, inode_t *inode, inode_t *parent,
               const char *name, struct iatt *attr)
{
    fuse_private_t *priv = state->this->private;
    uint64_t now = fuse_now();
    double seconds = 0;

    if (!parent || !name || !strcmp(name, ".") || !strcmp(name, ".."))
        return priv->entry_timeout;

    WITH_NODE(node, state->this, inode)
    {
        if (IA_ISREG(inode->ia_type) && fuse_name_is_cached(node, now) &&
            !fuse_node_has_name(node, parent, name))
            continue;
        /* The news that the name is lost has overtaken this answer. */
        if (state->began < node->name_lost)
            continue;
        /* This answer has overtaken the news of a rename. */
        if (fuse_name_is_cached(node, now) && IA_ISDIR(inode->ia_type) &&
            !node->was_reported && !fuse_node_has_name(node, parent, name))
            fuse_name_misleads(inode, node);
        fuse_node_set_name(node, parent, state->finh->nodeid, name);
        if (state->finh->opcode != FUSE_READDIRPLUS)
            node->looked_up = state->began;
        /* The same, if those news found no node with this name. */
        if (state->began < fuse_name_last_lost(parent, name))
            continue;
        /* A later open must not take itself for part of a second try. */
        if (node->name && priv->entry_timeout > 0 &&
            !(state->is_retry && IA_ISREG(inode->ia_type))) {
            seconds = priv->entry_timeout;
            node->name_until = now + fuse_nanoseconds(seconds);
            /* Its other names could not be cached for as long. */
            if (attr->ia_nlink == 1 && fuse_lease_grant(state, node, inode)) {
                node->lease.name = _gf_true;
                seconds = LEASE_SECONDS;
            }
        }
    }
    if (seconds && IA_ISDIR(inode->ia_type) &&
        !fuse_is_uncached(state->this, IA_IFDIR))
        fuse_news_watch(state->this, fuse_scope(state));
    return seconds;
}

/* This machine has renamed the entry, or removed it if new is NULL. */
void
fuse_name_changed(fuse_state_t *state, loc_t *old, loc_t *new)
{
    if (!old->inode)
        return;

    WITH_NODE(node, state->this, old->inode)
    {
        node->is_removed = !new && IA_ISDIR(old->inode->ia_type);
        if (!fuse_node_has_name(node, old->parent, old->name))
            continue;

        if (new) {
            fuse_node_set_name(node, new->parent,
                               inode_to_fuse_nodeid(state->resolve2.parhint),
                               new->name);
            fuse_node_save(node);
            /* The kernel moves the name after the answer. */
            if (node->lease.name)
                node->lease.granted = fuse_now();
        } else {
            node->name_lost = fuse_now();
            node->name_until = 0;
            node->lease.name = _gf_false;
            node->lease.is_revoked = _gf_true;
        }
    }
}

/* The kernel asks for a name that it has cached only if it must be sure, as
 * for O_EXCL. */
gf_boolean_t
fuse_is_forced_lookup(fuse_state_t *state)
{
    loc_t *loc = &state->loc;
    gf_boolean_t forced = _gf_false;

    if (!loc->inode || !loc->parent)
        return _gf_false;
    /* md-cache may still have the name. */
    if (state->began < fuse_name_last_lost(loc->parent, loc->name) + NAME_TIME)
        return _gf_true;

    WITH_NODE(node, state->this, loc->inode)
    {
        forced = fuse_node_has_name(node, loc->parent, loc->name) &&
                 (node->name_lost || node->lease.name ||
                  state->began < node->name_until);
    }
    return forced;
}

/* Whether this lookup is the first to show that a name in the kernel's cache is
 * gone. The kernel must then walk its paths again: it takes a rename between
 * two names of one file for done, without a request. */
gf_boolean_t
fuse_finds_renamed(fuse_state_t *state, struct iatt *attr)
{
    loc_t *loc = &state->loc;
    gf_boolean_t finds = _gf_false;
    inode_t *inode = NULL;

    if (!IA_ISREG(attr->ia_type) || attr->ia_nlink != 1 || !loc->parent ||
        !loc->name || !(inode = inode_find(state->itable, attr->ia_gfid)))
        return _gf_false;

    WITH_NODE(node, state->this, inode)
    {
        finds = !node->was_found_renamed &&
                fuse_name_is_cached(node, fuse_now()) &&
                !fuse_node_has_name(node, loc->parent, loc->name);
        node->was_found_renamed |= finds;
        node->lease.is_revoked |= finds && node->lease.inode;
    }
    inode_unref(inode);
    return finds;
}

uint64_t
fuse_digest(struct iatt *attr)
{
    uint64_t parts[] = {attr->ia_size,
                        attr->ia_mtime,
                        attr->ia_mtime_nsec,
                        attr->ia_ctime,
                        attr->ia_ctime_nsec,
                        attr->ia_uid,
                        attr->ia_gid,
                        attr->ia_nlink,
                        st_mode_from_ia(attr->ia_prot, attr->ia_type)};
    uint64_t digest = 0;
    int i = 0;

    for (i = 0; i < sizeof(parts) / sizeof(*parts); i++) {
        digest = (digest ^ parts[i]) * 0x9e3779b97f4a7c15ULL;
        digest ^= digest >> 32;
    }
    return digest | 1;
}

/* A number that changes with each change of the file, or 1 if that is not sure.
 * Times in the attributes come from the clients, and only advance. */
uint64_t
fuse_stamp(struct iatt *attr)
{
    struct iatt more = {.ia_size = fuse_digest(attr),
                        .ia_mtime = attr->ia_btime,
                        .ia_mtime_nsec = attr->ia_btime_nsec,
                        .ia_ctime = attr->ia_ino};

    return GF_HAS_WRITE_TIME(attr) ? fuse_digest(&more) | 2 : 1;
}

gf_boolean_t
fuse_attr_is_cached(fuse_node_t *node, uint64_t now)
{
    return node->lease.attr ||
           (node->attr_until && now < node->attr_until + SLACK);
}

uint64_t
fuse_last_check(fuse_node_t *node)
{
    return max(node->checked, node->confirmed);
}

/* Returns for how many seconds the kernel may cache the attributes. Replaces
 * them if a check has overtaken a request that only reads. */
double
fuse_tell_attr(fuse_state_t *state, inode_t *inode, struct iatt *attr)
{
    fuse_private_t *priv = state->this->private;
    uint32_t opcode = state->finh->opcode;
    gf_boolean_t only_reads = opcode == FUSE_GETATTR || opcode == FUSE_LOOKUP ||
                              opcode == FUSE_READDIRPLUS;
    gf_boolean_t truncates = opcode == FUSE_SETATTR &&
                             (state->valid & FATTR_SIZE);
    gf_boolean_t is_pinned = _gf_false;
    uint64_t real_size = attr->ia_size;
    uint64_t timeout = fuse_nanoseconds(priv->attribute_timeout);
    uint64_t now = fuse_now();
    uint64_t until = now;
    uint64_t digest = 0;

    if (IA_ISDIR(inode->ia_type) && attr->ia_ctime) {
        WITH_NODE(node, state->this, inode)
        {
            node->attr = *attr;
        }
    }
    if (!IA_ISREG(inode->ia_type))
        return priv->attribute_timeout;

    WITH_NODE(node, state->this, inode)
    {
        if (opcode == FUSE_GETATTR)
            fuse_note_reading_thread(state, node);
        if (only_reads && state->began < node->checked && node->checked_end)
            *attr = node->attr;

        /* The kernel then ignores these, and asks again. */
        if (only_reads && !state->check.error &&
            fuse_length_is_unsafe(node, attr)) {
            fuse_drop_attr(state->this, inode_to_fuse_nodeid(inode));
            continue;
        }
        if (opcode == FUSE_LINK || (opcode == FUSE_SETATTR && !truncates))
            is_pinned = fuse_pin_length(state, node, attr);

        if (node->unsettled && !node->settles)
            node->settles = now + SLACK;
        if (node->unsettled && now >= node->settles)
            node->unsettled = _gf_false;

        if (!node->unsettled && !node->has_broken_handle &&
            state->began >= node->checked_end &&
            !(is_pinned && attr->ia_size != real_size))
            until = max(
                now, (node->readers ? fuse_last_check(node) : now) + timeout);

        digest = fuse_digest(attr);
        if (fuse_attr_is_cached(node, now) && digest != node->told)
            digest = MIXED;
        node->told = digest;
        if (!is_pinned)
            fuse_length_told(state, node, attr->ia_size);
        node->has_shrunk = _gf_false;
        node->mode = attr->ia_prot;
        node->mode_at = opcode == FUSE_SETATTR ? now : node->mode_at;
        if (truncates)
            node->truncated = now;
        if (until > now)
            node->attr_until = max(node->attr_until, until);

        if (until > now && !node->opens && attr->ia_ctime &&
            fuse_lease_grant(state, node, inode)) {
            node->lease.attr = _gf_true;
            until = now + fuse_nanoseconds(LEASE_SECONDS);
        }
    }
    return (double)(until - now) / GF_SEC_IN_NS;
}

/* A brick knows nothing of a removed folder, even if it is still open. */
gf_boolean_t
fuse_is_removed_folder(fuse_state_t *state, struct iatt *attr)
{
    gf_boolean_t is_removed = _gf_false;

    if (state->finh->nodeid == 1)
        return _gf_false;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        is_removed = node->is_removed && node->attr.ia_ctime;
        *attr = node->attr;
        attr->ia_nlink = 0;
    }
    return is_removed;
}

/* Gives the mode after a write without privileges. Returns whether it is new. */
gf_boolean_t
fuse_mode_after_write(fuse_state_t *state, ia_prot_t *mode)
{
    gf_boolean_t is_new = _gf_false;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        *mode = node->mode;
        is_new = mode->suid || (mode->sgid && mode->group.exec);
        mode->suid = 0;
        mode->sgid &= !mode->group.exec;
        node->mode = *mode;
    }
    return is_new;
}

/* Whether the kernel will keep the attributes for more than the usual second, or
 * the pages because the bricks cannot tell what has changed. */
gf_boolean_t
fuse_caches_for_long(xlator_t *this, inode_t *inode)
{
    gf_boolean_t is_long = _gf_true;

    WITH_NODE(node, this, inode)
    {
        is_long = node->attr_until > fuse_now() + SLACK;
    }
    return is_long || fuse_news().are_unknown;
}

/* -- open files */

void
fuse_count_open(xlator_t *this, fd_t *fd, inode_t *inode, gf_boolean_t created)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(fd, this);

    if (!IA_ISREG(inode->ia_type))
        return;

    WITH_NODE(node, this, inode)
    {
        fdctx->opened = inode_ref(inode);
        fdctx->reads_pages = (fd->flags & O_ACCMODE) != O_WRONLY &&
                             !fdctx->is_direct;
        node->readers += fdctx->reads_pages;
        if (fdctx->reads_pages)
            fuse_watch_reader(node, inode);
        node->opens++;
        fuse_claim_count_open(this, &node->member, 1);
        if (created && !node->checked)
            node->created = node->refreshed = node->checked = fuse_now();
        node->has_pages |= created;
    }
}

void
fuse_count_release(xlator_t *this, fuse_fd_ctx_t *fdctx)
{
    if (!fdctx->opened)
        return;

    WITH_NODE(node, this, fdctx->opened)
    {
        node->readers -= fdctx->reads_pages;
        if (--node->opens == 0)
            node->has_broken_handle = _gf_false;
        fuse_claim_count_open(this, &node->member, -1);
    }
    inode_unref(fdctx->opened);
}

void
fuse_pages_dropped(fuse_node_t *node, uint64_t at, uint64_t version)
{
    if (at > node->pages_at) {
        node->pages_at = at;
        node->pages_version = version;
        node->pages_good = version ? at : 0;
    }
}

/* The kernel drops the pages after the answer to an open. Only a request with
 * that descriptor shows that it has done so. */
void
fuse_open_has_returned(xlator_t *this, fd_t *fd)
{
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(fd, this);

    if (!fdctx || !fdctx->dropped_at)
        return;

    WITH_NODE(node, this, fdctx->opened)
    {
        fuse_pages_dropped(node, fdctx->dropped_at, fdctx->dropped_version);
        fdctx->dropped_at = 0;
    }
}

gf_boolean_t
fuse_is_open(fuse_state_t *state)
{
    gf_boolean_t is_open = _gf_false;

    if (fuse_is_about_file(state)) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            is_open = node->opens > 0;
        }
    }
    return is_open;
}

void
fuse_note_lock(fuse_state_t *state)
{
    if (fuse_is_about_file(state)) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            node->was_locked = _gf_true;
        }
    }
}

gf_boolean_t
fuse_was_locked(fuse_state_t *state)
{
    gf_boolean_t was_locked = _gf_true;

    if (fuse_is_about_file(state)) {
        WITH_NODE(node, state->this, fuse_kernel_inode(state))
        {
            was_locked = node->was_locked;
        }
    }
    return was_locked;
}

/* -- appends */

/* Through the page cache, the kernel cuts an append at the end of a page, and
 * keeps it where the file ended as far as it knows. A reader can see the zeros
 * after that end while the kernel learns of a new one. */
gf_boolean_t
fuse_needs_direct_io(fuse_state_t *state, fd_t *fd, struct iatt *attr)
{
    fuse_private_t *priv = state->this->private;
    fuse_fd_ctx_t *fdctx = fd_ctx_get_ptr(fd, state->this);
    int access = fd->flags & O_ACCMODE;

    if (!fdctx->opened || priv->kernel_writeback_cache ||
        (access != O_WRONLY && !priv->maps_direct_files))
        return _gf_false;

    /* A direct write would leave these bits set. */
    if (access == O_RDONLY
            ? !state->check.foreign_appends
            : !(fd->flags & O_APPEND) || attr->ia_prot.suid || attr->ia_prot.sgid)
        return _gf_false;

    WITH_NODE(node, state->this, fdctx->opened)
    {
        node->readers -= fdctx->reads_pages;
        fdctx->reads_pages = 0;
    }
    fdctx->is_direct = 1;
    return _gf_true;
}

/* After a direct append. With readers, the file grows as in fuse-lengths.c. */
void
fuse_settle_append(fuse_state_t *state, fuse_resume_fn_t done)
{
    gf_boolean_t is_read = _gf_true;

    WITH_NODE(node, state->this, fuse_kernel_inode(state))
    {
        is_read = node->readers > 0;
        fuse_pages_dropped(node, fuse_now(), 0);
    }
    state->drop.length = is_read ? state->off + state->size : 0;
    fuse_drop(state, is_read ? state->off : -1, done);
}
