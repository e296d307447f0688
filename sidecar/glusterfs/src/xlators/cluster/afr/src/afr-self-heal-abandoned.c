/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Settles a change that a dead client has left on only some copies.
 *
 * It was not acknowledged, so it may stay or go. But all readers and the heal
 * must take the same copy. The first to come raises that copy's dirty counter,
 * by which the heal chooses among equally long files that nobody blames.
 *
 * For readers that is only a preference. The other copies have every
 * acknowledged write too, and one that was away may be the only one to have
 * kept its power. It takes part in a new choice when it returns.
 *
 * A change of attributes leaves no mark. The first lookup that sees one heals
 * the copies from the one that has changed last. */

#include "afr.h"
#include "afr-self-heal.h"
#include "afr-transaction.h"
#include <glusterfs/cached-locks.h>

/* A dirty counter has the copy's rank above the number of unfinished writes. */
#define RANK (1 << 16)

static gf_boolean_t
afr_has_replied(struct afr_reply *reply)
{
    return reply->valid && reply->op_ret == 0 && reply->xdata;
}

/* Returns 0 for all but a regular file. */
static int32_t
afr_dirty_in(struct afr_reply *reply)
{
    int dirty = 0;

    if (afr_has_replied(reply) && IA_ISREG(reply->poststat.ia_type))
        afr_selfheal_fill_dirty(
            THIS, &dirty, 0,
            afr_index_for_transaction_type(AFR_DATA_TRANSACTION), reply->xdata);
    return dirty;
}

/* Only a client's lookup asks for them. */
static int32_t
afr_locks_in(struct afr_reply *reply)
{
    int32_t locks = 0;

    return dict_get_int32_sizen(reply->xdata, GLUSTERFS_INODELK_COUNT, &locks)
               ? 0
               : locks;
}

static gf_boolean_t
afr_has_seen_more(struct afr_reply *one, struct afr_reply *other)
{
    struct iatt *own = &one->poststat;
    struct iatt *theirs = &other->poststat;

    if (own->ia_size != theirs->ia_size)
        return own->ia_size > theirs->ia_size;
    return afr_has_changed_later(own, theirs) ||
           (!afr_has_changed_later(theirs, own) &&
            afr_dirty_in(one) / RANK > afr_dirty_in(other) / RANK);
}

/* While the dead client's lock lasts, nobody can give a rank. Returns as bits
 * the readable copies that will get it, or 0 if no write is under way. */
static uint64_t
afr_foremost_copies(afr_private_t *priv, struct afr_reply *replies,
                    unsigned char *readable)
{
    uint64_t foremost = 0;
    int best = -1;

    for (int i = 0; i < min(priv->child_count, 64); i++) {
        if (!readable[i] || AFR_IS_ARBITER_BRICK(priv, i))
            continue;
        if (afr_dirty_in(&replies[i]) <= 0)
            return 0;
        if (best < 0 || afr_has_seen_more(&replies[i], &replies[best])) {
            best = i;
            foremost = 0;
        }
        if (!afr_has_seen_more(&replies[best], &replies[i]))
            foremost |= 1ULL << i;
    }
    return foremost;
}

/* Returns as bits the readable copies of the highest rank, or 0 for any. */
uint64_t
afr_chosen_copies(afr_private_t *priv, struct afr_reply *replies,
                  unsigned char *readable)
{
    uint64_t chosen = 0;
    int highest = 1;

    for (int i = 0; i < min(priv->child_count, 64); i++) {
        int rank = readable[i] ? afr_dirty_in(&replies[i]) / RANK : 0;

        if (rank >= highest) {
            chosen = (rank == highest ? chosen : 0) | 1ULL << i;
            highest = rank;
        }
    }
    return chosen ?: afr_foremost_copies(priv, replies, readable);
}

/* Returns by how many ranks the copy `best` must rise, or 0 if no write is
 * abandoned or that copy is chosen already. */
static int
afr_missing_ranks(xlator_t *this, struct afr_reply *replies, int *best)
{
    afr_private_t *priv = this->private;
    int count = priv->child_count;
    unsigned char *rivals = alloca0(count);
    unsigned char *accused = alloca0(count);
    int **matrix = ALLOC_MATRIX(count, int);
    gf_boolean_t is_abandoned = _gf_false;
    int missing = 0;

    for (int i = 0; i < count; i++)
        rivals[i] = afr_has_replied(&replies[i]);
    if (!afr_has_quorum(rivals, priv, NULL))
        return 0;
    afr_selfheal_extract_xattr(this, replies, AFR_DATA_TRANSACTION, NULL,
                               matrix);
    afr_accused_fill(priv, matrix, rivals, accused);

    *best = -1;
    for (int i = 0; i < count; i++) {
        int32_t dirty = afr_dirty_in(&replies[i]);

        rivals[i] &= !accused[i] && !AFR_IS_ARBITER_BRICK(priv, i);
        if (!rivals[i])
            continue;
        /* All copies are marked from before a write until after it. */
        if (dirty <= 0)
            return 0;
        is_abandoned |= dirty % RANK > afr_locks_in(&replies[i]);
        if (*best < 0 || afr_has_seen_more(&replies[i], &replies[*best]))
            *best = i;
    }
    for (int i = 0; is_abandoned && i < count; i++) {
        if (rivals[i] && i != *best)
            missing = max(missing, afr_dirty_in(&replies[i]) / RANK + 1 -
                                       afr_dirty_in(&replies[*best]) / RANK);
    }
    return missing;
}

/* The replies must have been read under the file's lock. Returns whether their
 * marks are out of date now. */
gf_boolean_t
afr_settle_locked(call_frame_t *frame, inode_t *inode,
                  struct afr_reply *replies)
{
    xlator_t *this = frame->this;
    afr_private_t *priv = this->private;
    int best = -1;
    int missing = afr_missing_ranks(this, replies, &best);
    dict_t *mark = missing ? gf_dirty_mark(missing * RANK) : NULL;
    int ret = 0;

    if (!mark)
        return _gf_false;
    ret = afr_selfheal_post_op(frame, this, inode, best, mark, NULL);
    gf_log(this->name, ret ? GF_LOG_WARNING : GF_LOG_INFO,
           "%s has an unfinished write, choosing the copy on %s: %s",
           uuid_utoa(inode->gfid), priv->children[best]->name, strerror(-ret));
    dict_unref(mark);
    return !ret;
}

static gf_boolean_t
afr_all_blame_contents(afr_private_t *priv, struct afr_reply *replies, int sink)
{
    int pending = 0;

    for (int i = 0; i < priv->child_count; i++) {
        afr_selfheal_fill_cell(
            priv, replies[i].xdata, &pending, sink,
            afr_index_for_transaction_type(AFR_DATA_TRANSACTION));
        if (i != sink && !AFR_BLAME(pending))
            return _gf_false;
    }
    return _gf_true;
}

/* Has all copies but `sink` blame it for its contents. Returns 0 or an error.
 */
static int
afr_blame_contents(call_frame_t *frame, inode_t *inode, int sink)
{
    afr_private_t *priv = frame->this->private;
    int32_t counters[AFR_NUM_CHANGE_LOGS] = {0};
    dict_t *mark = dict_new();
    int ret = -ENOMEM;

    counters[afr_index_for_transaction_type(AFR_DATA_TRANSACTION)] = htobe32(1);
    if (mark)
        ret = dict_set_static_bin(mark, priv->pending_key[sink], counters,
                                  sizeof(counters));
    for (int i = 0; !ret && i < priv->child_count; i++) {
        if (i != sink)
            ret = afr_selfheal_post_op(frame, frame->this, inode, i, mark,
                                       NULL);
    }
    if (mark)
        dict_unref(mark);
    return ret;
}

/* A heal first extends a shorter sink with zeros. From then on that is no
 * version of the file, so it must be blamed. Needs the file's lock on all
 * copies. Returns how many sinks it has blamed, or an error. */
int
afr_blame_shorter_sinks(call_frame_t *frame, inode_t *inode, int source,
                        unsigned char *sinks, struct afr_reply *replies)
{
    afr_private_t *priv = frame->this->private;
    int blamed = 0;

    for (int i = 0; i < priv->child_count; i++) {
        int ret = 0;

        if (!sinks[i] || AFR_IS_ARBITER_BRICK(priv, i) ||
            replies[i].poststat.ia_size >= replies[source].poststat.ia_size ||
            afr_all_blame_contents(priv, replies, i))
            continue;
        if ((ret = afr_blame_contents(frame, inode, i)))
            return ret;
        blamed++;
    }
    return blamed;
}

/* For the replies of a lookup. Returns the file's GFID if no lock explains its
 * marks, else NULL. Only afr_settle() can be sure. */
unsigned char *
afr_seems_abandoned(xlator_t *this, struct afr_reply *replies)
{
    afr_private_t *priv = this->private;
    unsigned char *gfid = NULL;
    int best = -1;

    for (int i = 0; i < priv->child_count; i++) {
        if (!afr_dirty_in(&replies[i]))
            continue;
        if (gfid && gf_uuid_compare(gfid, replies[i].poststat.ia_gfid))
            return NULL;
        gfid = replies[i].poststat.ia_gfid;
    }
    return gfid && afr_missing_ranks(this, replies, &best) ? gfid : NULL;
}

/* Needs a synctask. Returns 0 or an error. */
int
afr_settle(xlator_t *this, uuid_t gfid)
{
    afr_private_t *priv = this->private;
    struct afr_reply *replies = alloca0(priv->child_count * sizeof(*replies));
    unsigned char *locked = alloca0(priv->child_count);
    inode_t *inode = afr_inode_find(this, gfid);
    int ret = ENOMEM;
    call_frame_t *frame = afr_frame_create(this, &ret);

    ret = -ENOMEM;
    if (frame && inode) {
        afr_selfheal_inodelk(frame, this, inode, this->name, 0, 0, locked);
        ret = afr_selfheal_unlocked_discover_on(frame, inode, inode->gfid,
                                                replies, locked, NULL);
        if (!ret)
            afr_settle_locked(frame, inode, replies);
        afr_selfheal_uninodelk(frame, this, inode, this->name, 0, 0, locked);
    }
    afr_replies_wipe(replies, priv->child_count);
    if (inode)
        inode_unref(inode);
    if (frame)
        AFR_STACK_DESTROY(frame);
    return ret;
}

/* Returns the full copy that has changed last, or -1 unless all copies have the
 * file, its times and no mark. The root of an empty new brick is such a copy
 * until it is marked, so the root never has one. */
int
afr_latest_unmarked(xlator_t *this, struct afr_reply *replies)
{
    afr_private_t *priv = this->private;
    int latest = 0;

    for (int i = 0; i < priv->child_count; i++) {
        struct iatt *own = &replies[i].poststat;
        dict_t *xdata = replies[i].xdata;

        if (!afr_has_replied(&replies[i]) || __is_root_gfid(own->ia_gfid) ||
            gf_uuid_compare(own->ia_gfid, replies[0].poststat.ia_gfid) ||
            afr_is_pending_set(this, xdata, AFR_DATA_TRANSACTION) ||
            afr_is_pending_set(this, xdata, AFR_METADATA_TRANSACTION))
            return -1;
        if (AFR_IS_ARBITER_BRICK(priv, i))
            continue;
        if (!dict_get_sizen(xdata, GF_XATTR_MDATA_KEY))
            return -1;
        if (afr_has_changed_later(own, &replies[latest].poststat))
            latest = i;
    }
    return latest;
}

static gf_boolean_t
afr_is_users_xattr(dict_t *xdata, char *key, data_t *value, void *unused)
{
    return !strncmp(key, "user.", SLEN("user.")) ||
           !strncmp(key, "system.posix_acl_", SLEN("system.posix_acl_"));
}

/* Links and entries change times too, and their locks are not counted. So a
 * ctime alone is no sign, and neither is a folder's mtime. */
static gf_boolean_t
afr_lacks_attributes(struct afr_reply *one, struct afr_reply *latest)
{
    struct iatt own = one->poststat;
    struct iatt theirs = latest->poststat;

    return afr_has_changed_later(&theirs, &own) &&
           (!IA_EQUAL(own, theirs, prot) || !IA_EQUAL(own, theirs, uid) ||
            !IA_EQUAL(own, theirs, gid) ||
            (!IA_ISDIR(own.ia_type) && (!IA_EQUAL(own, theirs, mtime) ||
                                        !IA_EQUAL(own, theirs, mtime_nsec))) ||
            !are_dicts_equal(one->xdata, latest->xdata, afr_is_users_xattr,
                             NULL, NULL));
}

/* For the replies of a lookup. Returns whether a copy lacks a change of
 * attributes that neither a mark nor a lock explains. */
gf_boolean_t
afr_attributes_seem_abandoned(xlator_t *this, struct afr_reply *replies)
{
    afr_private_t *priv = this->private;
    gf_boolean_t differ = _gf_false;
    int latest = afr_latest_unmarked(this, replies);

    for (int i = 0; latest >= 0 && i < priv->child_count; i++) {
        if (afr_locks_in(&replies[i]))
            return _gf_false;
        differ |= !AFR_IS_ARBITER_BRICK(priv, i) &&
                  afr_lacks_attributes(&replies[i], &replies[latest]);
    }
    return differ;
}
