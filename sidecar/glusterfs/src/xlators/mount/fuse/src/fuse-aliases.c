/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Drops the former dentry of a folder that another machine has moved to a new
 * parent.
 *
 * The kernel has one dentry for a folder, even after its timeout, and a lookup
 * of the new name moves it. That takes the mount's rename mutex. So the lookup
 * fails with ESTALE during any rename between two folders, also its caller's
 * own. A dropped dentry is out of the way as soon as nobody uses it. */

#include <sys/syscall.h>

#include "fuse-coherence.h"

typedef struct {
    fuse_job_t job;
    xlator_t *this;
    uuid_t gfid;
    uint64_t time;
    uint64_t parent;
    char name[NAME_MAX + 1];
    _Atomic uint32_t thread; /* that drops it, and has made its own copy */
} fuse_alias_t;

/* Whether the locked node is known under another parent than the request's. */
static gf_boolean_t
fuse_get_alias(fuse_state_t *state, fuse_node_t *node, fuse_alias_t *alias)
{
    if (!node->name || node->parent == state->finh->nodeid)
        return _gf_false;
    *alias = (fuse_alias_t){
        .this = state->this, .time = gf_now_ns(), .parent = node->parent};
    gf_uuid_copy(alias->gfid, node->index.gfid);
    snprintf(alias->name, sizeof(alias->name), "%s", node->name);
    return _gf_true;
}

static gf_boolean_t
fuse_find_alias(fuse_state_t *state, struct iatt *attr, fuse_alias_t *alias)
{
    const char *name = state->loc.name;
    gf_boolean_t has_alias = _gf_false;
    inode_t *inode = NULL;

    if (!IA_ISDIR(attr->ia_type) || !name || !strcmp(name, ".") ||
        !strcmp(name, "..") || !(inode = fuse_known_inode(attr->ia_gfid)))
        return _gf_false;
    WITH_NODE(node, state->this, inode)
    {
        has_alias = fuse_get_alias(state, node, alias);
    }
    inode_unref(inode);
    return has_alias;
}

/* For a lookup that has found these attributes. */
gf_boolean_t
fuse_has_alias(fuse_state_t *state, struct iatt *attr)
{
    fuse_alias_t alias;

    return fuse_find_alias(state, attr, &alias);
}

/* Not if a mount depends on the name, or another file has it by now. */
static gf_boolean_t
fuse_may_drop(fuse_alias_t *alias)
{
    fuse_private_t *priv = alias->this->private;
    gf_boolean_t may_drop = _gf_true;
    inode_t *parent = NULL;
    inode_t *owner = NULL;

    if (fuse_name_is_mounted(alias->parent, alias->name, alias->time) ||
        !(parent = fuse_ino_to_inode(alias->parent, alias->this)))
        return _gf_false;
    /* The table lacks the names from before a graph switch or a hand-over. */
    if ((owner = inode_grep(parent->table, parent, alias->name)))
        may_drop = !gf_uuid_compare(owner->gfid, alias->gfid);
    else if (priv->switched_at)
        may_drop = !fuse_name_has_other_node(alias->parent, alias->name,
                                             alias->gfid);
    inode_unref(owner);
    inode_unref(parent);
    return may_drop;
}

static void *
fuse_alias_thread(void *data)
{
    fuse_alias_t *shared = data;
    fuse_alias_t alias = *shared;

    THIS = alias.this;
    shared->thread = syscall(SYS_gettid);
    fuse_drop_dentry(alias.this, alias.parent, alias.name);
    return NULL;
}

/* For a lookup that has found state->attr. It blocks, but not for the lock of
 * the former parent, which the caller may hold. The kernel releases that lock
 * before its second try. */
void
fuse_drop_alias(fuse_state_t *state)
{
    fuse_alias_t alias;
    pthread_t thread;

    if (!fuse_find_alias(state, &state->attr, &alias) ||
        !fuse_may_drop(&alias) ||
        pthread_create(&thread, NULL, fuse_alias_thread, &alias))
        return;
    pthread_detach(thread);
    while (!alias.thread || fuse_is_runnable(alias.thread))
        gf_nanosleep(MILLISECOND / 5);
}

static void
fuse_alias_run(xlator_t *this, fuse_job_t *job)
{
    fuse_alias_t *alias = caa_container_of(job, fuse_alias_t, job);

    if (fuse_may_drop(alias))
        fuse_drop_dentry(this, alias->parent, alias->name);
    GF_FREE(alias);
}

/* For a listing that shows the locked node. The kernel does not tell whether it
 * could move the dentry. */
void
fuse_drop_alias_later(fuse_state_t *state, fuse_node_t *node)
{
    fuse_alias_t *copy = NULL;
    fuse_alias_t alias;

    if (fuse_get_alias(state, node, &alias) &&
        (copy = gf_memdup(&alias, sizeof(alias)))) {
        copy->job.run = fuse_alias_run;
        fuse_enqueue(state->this, alias.parent, &copy->job);
        fuse_serve_queues();
    }
}
