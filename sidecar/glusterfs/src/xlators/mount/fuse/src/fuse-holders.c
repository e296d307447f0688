/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Asks the bricks which mount holds a lock. These functions block. */

#include "fuse-handles.h"

#define REPORT_TIME (60 * (uint64_t)GF_SEC_IN_NS)

/* A client's ID has "CTX_ID:process-" and "-HOST:name-PC_NAME:". */
static fuse_users_t
fuse_user_of(xlator_t *this, const char *client, char *host, size_t size)
{
    const char *start = strstr(client, "-HOST:");
    const char *end = start ? strstr(start, "-PC_NAME:") : NULL;

    if (strstr(client, this->ctx->process_uuid))
        return FUSE_USERS_HERE;
    if (end) {
        start += strlen("-HOST:");
        snprintf(host, size, "%.*s", (int)(end - start), start);
    }
    return FUSE_USERS_ELSEWHERE;
}

/* Asks each brick, because DHT passes this request only to its first set. */
static fuse_users_t
fuse_list_users(fuse_state_t *state, inode_t *inode, off_t byte, char *host,
                size_t size)
{
    xlator_t *each = state->active_subvol->graph->first;
    loc_t loc = {.inode = inode};
    fuse_users_t users = FUSE_USERS_NONE;
    fuse_users_t user = FUSE_USERS_NONE;
    lock_migration_info_t *lock = NULL;
    lock_migration_info_t locks;

    gf_uuid_copy(loc.gfid, loc.inode->gfid);
    INIT_LIST_HEAD(&locks.list);
    for (; each; each = each->next) {
        if (!strcmp(each->type, "protocol/client"))
            syncop_getactivelk(each, &loc, &locks, NULL, NULL);
    }
    list_for_each_entry(lock, &locks.list, list)
    {
        if (!lock->client_uid || byte < lock->flock.l_start ||
            (lock->flock.l_len &&
             byte - lock->flock.l_start >= lock->flock.l_len))
            continue;
        user = fuse_user_of(state->this, lock->client_uid, host, size);
        users = max(users, user);
    }
    gf_free_mig_locks(&locks);
    return users;
}

fuse_users_t
fuse_holders_of(fuse_state_t *state, inode_t *inode, off_t byte)
{
    char host[HOST_NAME_MAX + 1];

    return fuse_list_users(state, inode, byte, host, sizeof(host));
}

/* The request is refused because of that byte, which stands for `subject`. The
 * caller sees only an errno, so its pod gets an Event. */
void
fuse_report_holder(fuse_state_t *state, inode_t *subject, inode_t *locked,
                   off_t byte)
{
    const char *kind = IA_ISDIR(subject->ia_type) ? "folder" : "database";
    char host[HOST_NAME_MAX + 1] = "";
    uint64_t now = gf_now_ns();

    fuse_list_users(state, locked, byte, host, sizeof(host));
    WITH_NODE(node, state->this, subject)
    {
        if (!*host || now < node->next_report)
            continue;
        node->next_report = now + REPORT_TIME;
        gf_log(state->this->name, GF_LOG_WARNING,
               "process %u is refused the %s %s, which a mount on %s uses",
               state->finh->pid, kind, uuid_utoa(node->index.gfid), host);
        fuse_session_report("in-use %s/%u/%s/%s/%s", kind, state->finh->pid,
                            fuse_claim_name(&node->member), host,
                            node->name ?: ".");
    }
}
