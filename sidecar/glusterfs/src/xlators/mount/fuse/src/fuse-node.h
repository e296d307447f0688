/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _GF_FUSE_NODE_H_
#define _GF_FUSE_NODE_H_

/* Layer 2: the files that the kernel knows, and notifications about them. */

#include "fuse-session.h"

/* What the client knows about one inode of a claim. Part of its node. */
typedef struct fuse_member {
    struct fuse_claim *claim;
    unsigned char *claim_gfid; /* of its folder */
    gf_boolean_t is_claims_folder;
    uint64_t size;     /* once the bricks have this client's changes */
    uint64_t resized;  /* when this client last changed that */
    uint32_t resizing; /* requests under way */

    /* Changes of the contents that the bricks have yet to answer: */
    uint64_t unanswered;    /* see fuse_weight() */
    uint64_t reserved;      /* what they may add */
    uint64_t answered_size; /* by the answers since there were none */

    uint64_t kept; /* what it takes as a deleted file */
    uint32_t names;
    int opens;
    gf_boolean_t is_deleted; /* and still open */
} fuse_member_t;

/* See fuse-leases.c. */
typedef struct {
    struct list_head list;
    fuse_job_t expiry;
    inode_t *inode; /* with a reference; NULL without a lease */
    xlator_t *home; /* of that inode */
    uint64_t since; /* it holds while nobody has changed the file after this */
    uint64_t grant_time;
    uint64_t read_grant_end; /* until then, the bricks recall it */
    gf_boolean_t name;
    gf_boolean_t attr;
    gf_boolean_t is_revoked;
} fuse_lease_t;

/* What the kernel has been told about a file. Times are those of gf_now_ns(),
 * and 0 means never. Each group of fields names the files that write it. */
typedef struct fuse_node {
    /* -- fuse-nodes.c, under its mutex */
    struct {
        struct fuse_node *next; /* in the hash table */
        uuid_t gfid;
        int inodes;     /* how many share this node */
        uint64_t id;    /* 0 if the kernel does not know the file */
        inode_t *inode; /* the latest; NULL then */
    } index;

    /* -- fuse-claims.c, under its mutex */
    fuse_member_t member;

    /* Guards all that follows. */
    pthread_mutex_t lock;

    /* -- The dentry: fuse-coherence.c and fuse-names.c. The kernel may cache
     * one name at a time, so that one lookup checks it. */
    char *name;
    uuid_t pargfid;
    uint64_t parent;                /* its node ID */
    uint64_t entry_expiry;          /* when the dentry times out */
    uint64_t entry_loss_time;       /* when the name was found to be gone */
    gf_boolean_t is_loss_reported;  /* by a brick's news */
    gf_boolean_t is_rename_noticed; /* by a lookup of the new name */
    gf_boolean_t is_removed;        /* a folder, by this machine */
    /* Path walks that began before this may have come by a lost name. */
    uint64_t stale_entry_time;

    /* -- fuse-paths.c: this machine's latest rename or unlink */
    struct {
        uint32_t name; /* the hash of the one that it takes away */
        uint64_t began;
        uint64_t until;  /* opens may come by that name */
        uint32_t thread; /* that has called it */
    } taking;

    /* -- fuse-twins.c and fuse-coherence.c */
    uint64_t name_time;        /* when the kernel was last told any name */
    uint64_t second_name_time; /* and another one than `name` */
    gf_boolean_t had_twin;

    /* -- fuse-recalls.c: until then, the kernel caches no subfolder's name. */
    uint64_t contention_expiry;

    /* -- The kernel's attributes: fuse-coherence.c and fuse-settle.c */
    uint64_t attr_digest;          /* see fuse_digest() */
    uint64_t attr_expiry;          /* when they time out */
    gf_boolean_t is_attr_unstable; /* they have changed, so none are cached */
    uint64_t stable_time;          /* when that ends */
    uint64_t recall_end;           /* until then, a GETATTR is a check */
    ia_prot_t mode;                /* as last told or checked */
    uint64_t setattr_time;         /* of this machine's last SETATTR */
    uint64_t truncate_time;        /* of its last truncation */
    /* From the last answer that nothing had overtaken. */
    struct {
        mode_t mode; /* 0 if there was none */
        uid_t uid;
        gid_t gid;
    } taken;

    /* -- The kernel's size: fuse-lengths.c and fuse-settle.c */
    uint64_t i_size;
    gf_boolean_t is_size_valid; /* or else the kernel's may be larger */
    gf_boolean_t was_changed;   /* the contents, by this client */
    struct {
        uint64_t length; /* on its way to the kernel */
        uint64_t time;
    } growth;
    struct {
        uint64_t length; /* in an answer that the kernel may yet apply */
        uint64_t expiry;
        uint32_t thread; /* that will apply it */
    } pin;

    /* -- The page cache: fuse-settle.c */
    gf_boolean_t has_pages;
    uint64_t pages_version;    /* no page is older than this content version */
    uint64_t pages_drop_time;  /* when that became so */
    uint64_t pages_valid_time; /* when they were last known to be right */
    gf_boolean_t lacks_length; /* the kernel may not know that version's */

    /* -- What the bricks have said: fuse-check.c and fuse-settle.c */
    struct iatt attr;      /* of the latest check; of a folder, as last told */
    uint64_t check_start;  /* when that check was sent */
    uint64_t check_end;    /* and when it was recorded */
    uint64_t refresh_time; /* when any check was sent */
    uint64_t confirm_time; /* when the latest open began that needed none */
    uint64_t lookup_time;  /* when AFR last learned which copies are good */
    /* Of all checks that have an answer, the one that was sent last. */
    struct {
        uint64_t start;
        uint64_t end;
        uint64_t size;
    } last_answer;

    /* -- fuse-leases.c */
    fuse_lease_t lease;
    gf_boolean_t wants_no_grant; /* this machine has begun to remove a name */

    /* -- fuse-first-reads.c and fuse-settle.c */
    gf_boolean_t is_unread; /* its pages were fetched ahead */

    /* -- fuse-xattr-lists.c */
    uint64_t no_xattrs_time; /* when a listing found none */

    /* -- fuse-holders.c */
    uint64_t next_report;

    /* -- fuse-opens.c */
    uint64_t create_time; /* if this client has created the file */
    int opens;
    int readers; /* the opens that read through the page cache */
    int mappers; /* the opens that allow a shared mapping to write */
    /* The readers that bypass those pages beside another client's writer. They
     * find bytes past any known length, so no cache may give them one. */
    int followers;
    gf_boolean_t was_locked;
    /* Until the last close. The kernel then keeps no attributes, or a read at
     * the end of the file would return nothing instead of EIO. */
    gf_boolean_t has_broken_handle;

    /* -- fuse-short-reads.c */
    struct list_head reads;  /* the READs and truncations under way */
    gf_boolean_t was_read;   /* the kernel may have the pages of a hole */
    gf_boolean_t has_shrunk; /* one has ended before i_size: */
    uint64_t short_read_end;
    uint64_t touch_time;  /* when the kernel's attributes were last touched */
    uint64_t tell_time;   /* of an answer that may yet touch them */
    uint64_t former_size; /* that the kernel may still have, if it is larger */
    uint64_t shrink_time; /* of a shorter length that it may have ignored */

    /* -- fuse-readers.c */
    struct {
        struct list_head list;
        inode_t *inode; /* with a reference; NULL if it is in no list */
        uint64_t check_start;
        gf_boolean_t is_checking;
        gf_boolean_t has_failed;
    } watch;
} fuse_node_t;

/* Runs a block with the inode's node locked. Leave it only by `continue`. */
#define WITH_NODE(node, this, inode)                            \
    for (fuse_node_t *node = fuse_node_lock(this, inode); node; \
         pthread_mutex_unlock(&node->lock), node = NULL)

static inline gf_boolean_t
fuse_node_has_name(fuse_node_t *node, inode_t *parent, const char *name)
{
    return node->name && !strcmp(node->name, name) &&
           !gf_uuid_compare(node->pargfid, parent->gfid);
}

static inline gf_boolean_t
fuse_dentry_is_cached(fuse_node_t *node, uint64_t now)
{
    return node->lease.name ||
           (node->entry_expiry && now < node->entry_expiry + SLACK);
}

static inline gf_boolean_t
fuse_attr_is_cached(fuse_node_t *node, uint64_t now)
{
    return node->lease.attr ||
           (node->attr_expiry && now < node->attr_expiry + SLACK);
}

/* The kernel may have taken a READ's end for the length. */
static inline uint64_t
fuse_least_length(fuse_node_t *node)
{
    return node->has_shrunk ? min(node->short_read_end, node->i_size)
                            : node->i_size;
}

static inline uint64_t
fuse_last_check(fuse_node_t *node)
{
    return max(node->check_start, node->confirm_time);
}

/* fuse-nodes.c */
fuse_node_t *
fuse_node_lock(xlator_t *this, inode_t *inode);
fuse_member_t *
fuse_member(xlator_t *this, inode_t *inode);
fuse_node_t *
fuse_node_detach(xlator_t *this, inode_t *inode);
void
fuse_node_free(fuse_node_t *node);
inode_t *
fuse_known_inode(uuid_t gfid);
uint64_t
fuse_node_looked_up(xlator_t *this, inode_t *inode);
uint64_t
fuse_node_hold(uuid_t gfid);
uint64_t
fuse_reserve_id(uuid_t gfid);
void
fuse_release_id(uint64_t id);
void
fuse_node_resolved(xlator_t *this, inode_t *inode);
void
fuse_node_forgotten(uint64_t id, uint64_t lookups);
uint64_t
fuse_inode_number(uint64_t number);
char *
fuse_node_path(uint64_t parent, const char *name, char *buffer, size_t size);
gf_boolean_t
fuse_name_has_other_node(uint64_t parent, const char *name, uuid_t gfid);
void
fuse_node_save(fuse_node_t *node);
void
fuse_node_save_size(fuse_node_t *node);
int
fuse_nodes_inherit(xlator_t *this, inode_table_t *table);

/* fuse-mounts.c */
gf_boolean_t
fuse_name_is_mounted(uint64_t parent, const char *name, uint64_t time);
gf_boolean_t
fuse_name_must_stay(fuse_invalidate_node_t *notice);
void
fuse_fail_entry(fuse_state_t *state, int error);

/* fuse-invalidate.c */
gf_boolean_t
fuse_invalidation_is_stuck(void);
void
fuse_drop_inode(xlator_t *this, uint64_t nodeid, off_t pages_from);
void
fuse_drop_pages_later(xlator_t *this, uint64_t nodeid);
void
fuse_drop_attr(xlator_t *this, uint64_t nodeid);
void
fuse_store(xlator_t *this, uint64_t nodeid, data_t *contents);
void
fuse_extend(xlator_t *this, uint64_t nodeid, uint64_t length);
void
fuse_drop_dentry(xlator_t *this, uint64_t parent, char *name);
void
fuse_expire_dentry(xlator_t *this, uint64_t parent, char *name);

#endif /* _GF_FUSE_NODE_H_ */
