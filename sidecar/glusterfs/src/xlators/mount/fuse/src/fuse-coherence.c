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

#include "fuse-coherence.h"

/* The kernel has either of two sets of attributes. */
#define MIXED 0
#define WALKERS 1021

/* By thread ID: the inode numbers of the folders in its latest lookups. */
static struct {
    _Atomic uint64_t found;
    _Atomic uint64_t refused; /* until its second try ends */
} walkers[WALKERS];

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
    node->entry_loss_time = 0;
    node->is_rename_noticed = node->is_loss_reported = _gf_false;
}

/* A second try has found the file. See fuse-retry.c. */
static void
fuse_watch_for_next_walk(fuse_state_t *state, inode_t *inode)
{
    uint64_t folder = state->finh->nodeid;

    WITH_NODE(node, state->this, inode)
    {
        if (fuse_dentry_is_cached(node, gf_now_ns()))
            folder = node->parent;
    }
    fuse_retry_watch(state, folder);
    fuse_drop_attr(state->this, folder);
}

/* Returns for how many seconds the kernel may cache the name. */
double
fuse_tell_name(fuse_state_t *state, inode_t *inode, inode_t *parent,
               const char *name, struct iatt *attr)
{
    fuse_private_t *priv = state->this->private;
    uint64_t now = gf_now_ns();
    uint64_t expiry = now + fuse_nanoseconds(priv->entry_timeout);
    uint64_t limit = expiry;
    double seconds = 0;

    if (!parent || !name || !strcmp(name, ".") || !strcmp(name, ".."))
        return priv->entry_timeout;
    if (IA_ISDIR(inode->ia_type) && !fuse_is_uncached(state->this, IA_IFDIR))
        limit = fuse_folder_entry_expiry(state, parent, name);
    /* A lock does not wait for news that a silent brick holds up. */
    expiry = fuse_news(fuse_home(state)).are_late ? now : min(expiry, limit);
    if (state->is_retry && IA_ISREG(inode->ia_type))
        fuse_watch_for_next_walk(state, inode);

    WITH_NODE(node, state->this, inode)
    {
        node->name_time = now;
        if (node->name && !fuse_node_has_name(node, parent, name))
            node->second_name_time = now;
        if (IA_ISREG(inode->ia_type) && fuse_dentry_is_cached(node, now) &&
            !fuse_node_has_name(node, parent, name))
            continue;
        /* The kernel has one dentry for a folder, and moves it. */
        if (IA_ISDIR(inode->ia_type))
            node->is_rename_noticed = !fuse_node_has_name(node, parent, name);
        /* The news that the name is lost has overtaken this answer. */
        if (state->began < node->entry_loss_time)
            continue;
        /* This answer has overtaken the news of a rename. */
        if (fuse_dentry_is_cached(node, now) && IA_ISDIR(inode->ia_type) &&
            node->name && !node->is_loss_reported &&
            !fuse_node_has_name(node, parent, name)) {
            fuse_mark_dentry_stale(state->this, inode, node, now);
            fuse_serve_queues();
        }
        if (IA_ISDIR(inode->ia_type) && state->finh->opcode == FUSE_READDIRPLUS)
            fuse_drop_alias_later(state, node);
        fuse_node_set_name(node, parent, state->finh->nodeid, name);
        if (state->finh->opcode != FUSE_READDIRPLUS && !state->ahead.is_listed)
            node->lookup_time = state->began;
        /* The same, if those news found no node with this name. */
        if (state->began < fuse_name_last_lost(parent, name))
            continue;
        /* A later open must not take itself for part of a second try. */
        if (node->name && expiry > now &&
            !(state->is_retry && IA_ISREG(inode->ia_type))) {
            seconds = (double)(expiry - now) / GF_SEC_IN_NS;
            node->entry_expiry = expiry;
            /* A listing has many names, so it is noted for their parent. */
            if (IA_ISDIR(inode->ia_type))
                fuse_note_caller(state, state->finh->opcode == FUSE_READDIRPLUS
                                            ? node->parent
                                            : node->index.id);
            /* Its other names could not be cached for as long. */
            if (attr->ia_nlink == 1 && fuse_lease_grant(state, node, inode)) {
                node->lease.name = _gf_true;
                seconds = LEASE_SECONDS;
            }
        }
    }
    return seconds;
}

/* This machine has renamed the entry, or removed it if new is NULL. */
void
fuse_name_changed(fuse_state_t *state, loc_t *old, loc_t *new)
{
    fuse_note_unnamed(old->parent);
    if (!old->inode)
        return;

    WITH_NODE(node, state->this, old->inode)
    {
        node->is_removed = !new && IA_ISDIR(old->inode->ia_type);
        /* The kernel may note the new ctime and link count in the twin. */
        if (node->had_twin)
            fuse_drop_attr(state->this, inode_to_fuse_nodeid(old->inode));
        if (!fuse_node_has_name(node, old->parent, old->name))
            continue;

        if (new) {
            fuse_node_set_name(node, new->parent,
                               inode_to_fuse_nodeid(state->resolve2.parhint),
                               new->name);
            fuse_node_save(node);
            /* The kernel moves the name after the answer. */
            if (node->lease.name)
                node->lease.grant_time = gf_now_ns();
        } else {
            node->entry_loss_time = gf_now_ns();
            node->entry_expiry = 0;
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
    /* md-cache may still have a lost name, and only the news would tell. */
    if (fuse_news(fuse_home(state)).are_late)
        return _gf_true;
    if (IA_ISDIR(loc->inode->ia_type) &&
        !fuse_is_uncached(state->this, IA_IFDIR) &&
        fuse_news_watch(state) < state->began)
        return _gf_true;
    if (state->began < fuse_name_last_lost(loc->parent, loc->name) + NAME_TIME)
        return _gf_true;

    WITH_NODE(node, state->this, loc->inode)
    {
        forced = fuse_node_has_name(node, loc->parent, loc->name) &&
                 (node->entry_loss_time || node->lease.name ||
                  state->began < node->entry_expiry);
    }
    return forced;
}

/* Whether the caller may have passed the locked node's name without a request.
 * A rename would hold up that name's expiry, but not its timeout. */
static gf_boolean_t
fuse_may_hold_dentry(fuse_state_t *state, fuse_node_t *node, int scope)
{
    gf_boolean_t is_expired = node->is_loss_reported &&
                              fuse_names_are_expired(scope, gf_now_ns(),
                                                     node->index.id);

    if (fuse_dentry_is_cached(node, gf_now_ns()))
        return !is_expired;
    return fuse_dentry_is_cached(node, state->began);
}

/* Whether the thread may just have reached this folder by its former name, from
 * a lookup or from the kernel's cache. If that name has another parent, the
 * kernel notices by itself. */
static gf_boolean_t
fuse_finds_renamed_folder(fuse_state_t *state, struct iatt *attr)
{
    int walker = state->finh->pid % WALKERS;
    int scope = fuse_scope(state);
    gf_boolean_t finds = _gf_false;
    inode_t *inode = NULL;

    if ((inode = inode_find(state->itable, attr->ia_gfid))) {
        WITH_NODE(node, state->this, inode)
        {
            if (node->parent != state->finh->nodeid ||
                node->is_rename_noticed ||
                fuse_node_has_name(node, state->loc.parent, state->loc.name))
                continue;
            if (walkers[walker].found == attr->ia_ino)
                finds = _gf_true;
            else if (!state->is_retry ||
                     walkers[walker].refused != attr->ia_ino)
                finds = fuse_may_hold_dentry(state, node, scope);
        }
        inode_unref(inode);
    }
    walkers[walker].found = finds ? 0 : attr->ia_ino;
    if (finds)
        walkers[walker].refused = attr->ia_ino;
    else if (walkers[walker].refused == attr->ia_ino)
        walkers[walker].refused = 0;
    return finds;
}

/* Whether this lookup is the first to show that a name in the kernel's cache is
 * gone. The kernel must then walk its paths again: it takes a rename between
 * two names of one file for done, without a request. A lookup that has failed
 * has no attr. */
gf_boolean_t
fuse_finds_renamed(fuse_state_t *state, struct iatt *attr)
{
    loc_t *loc = &state->loc;
    gf_boolean_t finds = _gf_false;
    inode_t *inode = NULL;

    if (!attr) {
        walkers[state->finh->pid % WALKERS].refused = 0;
        return _gf_false;
    }
    if (IA_ISDIR(attr->ia_type) && loc->parent && loc->name)
        return fuse_finds_renamed_folder(state, attr);
    if (!IA_ISREG(attr->ia_type) || attr->ia_nlink != 1 || !loc->parent ||
        !loc->name || !(inode = fuse_known_inode(attr->ia_gfid)))
        return _gf_false;

    WITH_NODE(node, state->this, inode)
    {
        finds = !node->is_rename_noticed &&
                fuse_dentry_is_cached(node, state->began) &&
                !fuse_node_has_name(node, loc->parent, loc->name);
        node->is_rename_noticed |= finds;
        node->lease.is_revoked |= finds && node->lease.inode;
    }
    inode_unref(inode);
    return finds && !state->is_retry;
}

/* After fuse_finds_renamed(), with state->attr. Whether the lookup must succeed
 * anyway. It blocks. */
gf_boolean_t
fuse_spares_lookup(fuse_state_t *state)
{
    inode_t *inode = fuse_known_inode(state->attr.ia_gfid);
    char former[NAME_MAX + 1] = "";

    if (inode) {
        WITH_NODE(node, state->this, inode)
        {
            snprintf(former, sizeof(former), "%s", node->name ?: "");
        }
        inode_unref(inode);
    }
    return fuse_caller_cannot_retry(state) ||
           (state->is_retry && *former &&
            fuse_caller_renames_other(state, former));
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

/* Whether the kernel may not cache the folder's attributes that it is about to
 * get, so that the next walk through it sends a request. */
gf_boolean_t
fuse_walks_must_ask(fuse_state_t *state, uint64_t folder)
{
    return fuse_retry_passes(state, folder) || fuse_folder_is_guarded(folder);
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
    uint64_t now = gf_now_ns();
    uint64_t until = now;
    uint64_t digest = 0;

    if (IA_ISDIR(inode->ia_type) && attr->ia_ctime) {
        WITH_NODE(node, state->this, inode)
        {
            node->attr = *attr;
        }
    }
    if (IA_ISDIR(inode->ia_type) &&
        fuse_walks_must_ask(state, inode_to_fuse_nodeid(inode)))
        return 0;
    if (!IA_ISREG(inode->ia_type))
        return priv->attribute_timeout;

    WITH_NODE(node, state->this, inode)
    {
        /* A listing's caller is noted for the folder. */
        if (opcode != FUSE_READDIRPLUS)
            fuse_note_reading_thread(state, node);
        node->tell_time = now;
        if (only_reads && state->began < node->check_start && node->check_end)
            *attr = node->attr;

        /* The kernel then ignores these, and asks again. */
        if (only_reads && !state->check.error &&
            fuse_length_is_unsafe(node, attr)) {
            fuse_drop_attr(state->this, inode_to_fuse_nodeid(inode));
            continue;
        }
        if (opcode == FUSE_LINK || (opcode == FUSE_SETATTR && !truncates))
            is_pinned = fuse_pin_length(state, node, attr);

        if (node->is_attr_unstable && !node->stable_time)
            node->stable_time = now + SLACK;
        if (node->is_attr_unstable && now >= node->stable_time)
            node->is_attr_unstable = _gf_false;

        if (!node->is_attr_unstable && !node->has_broken_handle &&
            !node->followers && state->began >= node->check_end &&
            !(is_pinned && attr->ia_size != real_size))
            until = max(
                now, (node->readers ? fuse_last_check(node) : now) + timeout);

        digest = fuse_digest(attr);
        if (fuse_attr_is_cached(node, now) && digest != node->attr_digest)
            digest = MIXED;
        node->attr_digest = digest;
        if (!is_pinned)
            fuse_length_told(state, node, attr->ia_size);
        node->has_shrunk = _gf_false;
        node->mode = attr->ia_prot;
        if (!only_reads || state->began > node->touch_time) {
            node->taken.mode = st_mode_from_ia(attr->ia_prot, IA_IFREG);
            node->taken.uid = attr->ia_uid;
            node->taken.gid = attr->ia_gid;
        }
        node->setattr_time = opcode == FUSE_SETATTR ? now : node->setattr_time;
        if (truncates)
            node->truncate_time = now;
        if (until > now)
            node->attr_expiry = max(node->attr_expiry, until);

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

/* Gives the mode after an unprivileged write. Returns whether it is new. */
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

/* Whether the kernel will keep the attributes for more than the usual second,
 * or the pages because the bricks cannot tell what has changed. */
gf_boolean_t
fuse_caches_for_long(xlator_t *this, inode_t *inode)
{
    gf_boolean_t is_long = _gf_true;

    WITH_NODE(node, this, inode)
    {
        is_long = node->attr_expiry > gf_now_ns() + SLACK;
    }
    return is_long || fuse_news(NULL).are_unknown;
}

/* The inode is being destroyed. */
void
fuse_node_forget(xlator_t *this, inode_t *inode)
{
    fuse_node_t *node = fuse_node_detach(this, inode);

    if (node) {
        fuse_claim_leave(&node->member);
        fuse_node_free(node);
    }
}
