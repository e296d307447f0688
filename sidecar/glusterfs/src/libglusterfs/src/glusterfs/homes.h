/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _HOMES_H
#define _HOMES_H

/* A folder with a home exists on one replica set only, with all that is below
 * it: see dht-homes.c. It lies directly in a shelf, which is on all sets. */

#include <glusterfs/xlator.h>

/* The shelves: this folder of the root, and that one in it. */
#define GF_CLAIMS_SHELF ".gluster-claims"
#define GF_SCRATCH_SHELF ".restores"

/* On the folder. Its value names a group of homes that are released together.
 * It names no set, so it stays true whatever happens to the volume. */
#define GF_HOME_MARK "trusted.glusterfs.dht.home"
#define GF_GROUP_MAX 100
#define GF_GROUP_LETTERS "-0123456789abcdefghijklmnopqrstuvwxyz"

/* An option of DHT and of the bricks: "NUMBER[,GROUP...]". Those groups are
 * released. A higher number gives each mount a new graph. */
#define GF_HOMES_OPTION "homes"

/* A key of a lookup. The answer is the name of the shelf that the file is, or
 * the GFID of the folder of a shelf that it is or lies in. Else it is absent.
 */
#define GF_HOME_HINT "glusterfs.home-hint"

/* The second value of DHT's context of an inode is its home, or one of these.
 */
enum { GF_IS_SPREAD, GF_IS_CLAIMS_SHELF, GF_IS_SCRATCH_SHELF };

/* Returns NULL for a graph without DHT. */
static inline xlator_t *
gf_dht_below(xlator_t *top)
{
    while (top && strcmp(top->type, "cluster/distribute"))
        top = top->children ? FIRST_CHILD(top) : NULL;
    return top;
}

static inline uint64_t
gf_place_of(xlator_t *dht, inode_t *inode)
{
    uint64_t place = GF_IS_SPREAD;

    if (dht && inode)
        inode_ctx_get1(inode, dht, &place);
    return place;
}

static inline xlator_t *
gf_home_in(xlator_t *dht, inode_t *inode)
{
    uint64_t place = gf_place_of(dht, inode);

    return place > GF_IS_SCRATCH_SHELF ? (xlator_t *)(uintptr_t)place : NULL;
}

/* Returns the set of the inode's graph that has it at home, or NULL. That is
 * sure for a folder that was looked up. A file's home may be unknown. */
static inline xlator_t *
gf_home_of(inode_t *inode)
{
    return inode ? gf_home_in(gf_dht_below(inode->table->xl), inode) : NULL;
}

/* Whether the brick belongs to the set. NULL stands for all sets. */
static inline gf_boolean_t
gf_set_has(xlator_t *set, xlator_t *brick)
{
    while (set && brick && brick != set)
        brick = brick->parents ? brick->parents->xlator : NULL;
    return brick != NULL;
}

/* Returns -1 while the volume has no homes. */
static inline int
gf_homes_number(dict_t *options)
{
    char *value = NULL;

    return dict_get_str_sizen(options, GF_HOMES_OPTION, &value) ? -1
                                                                : atoi(value);
}

/* Whether an option of the translator is a list that has the word. */
static inline gf_boolean_t
gf_option_lists(xlator_t *xl, char *option, const char *word, size_t length)
{
    char *at = NULL;

    if (dict_get_str(xl->options, option, &at))
        return _gf_false;
    while (*(at += strspn(at, ", "))) {
        if (strcspn(at, ", ") == length && !memcmp(at, word, length))
            return _gf_true;
        at += strcspn(at, ", ");
    }
    return _gf_false;
}

/* Only mounts change their graphs together, so only they may end a home. */
static inline gf_boolean_t
gf_group_is_released(xlator_t *dht, const char *group, size_t length)
{
    return dht->ctx->cmd_args.mount_point &&
           gf_option_lists(dht, GF_HOMES_OPTION, group, length);
}

#endif /* _HOMES_H */
