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
 * The chosen copy may be the next to fail. So if another one lacks the change,
 * an application's lookup copies it there before it answers. That copy is not
 * blamed, because it has every acknowledged write.
 *
 * A copy that is away gets a doubt, so that it does not win when it returns.
 * But it may be the only one to have kept its power. Unless that is ruled out,
 * it takes part in a new choice.
 *
 * A change of attributes leaves no mark. The first lookup that sees one heals
 * the copies from the one that has changed last. */

#include "afr.h"
#include "afr-self-heal.h"
#include "afr-transaction.h"
#include <glusterfs/cached-locks.h>
#include <glusterfs/volume-clock.h>

/* A dirty counter has the copy's rank above the number of unfinished writes. */
#define RANK (1 << 16)
/* Copies that differ for longer make a lookup wait for the writer's lock. */
#define STALLED ((int64_t)GF_SEC_IN_NS)
/* A lookup compares no longer file, because all users wait for that. */
#define MOST_COMPARED (128 * GF_UNIT_MB)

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

/* Without stored times, each copy has a ctime of its own. */
static gf_boolean_t
afr_lacks_change(struct afr_reply *one, struct afr_reply *best)
{
    return one->poststat.ia_size != best->poststat.ia_size ||
           (dict_get_sizen(best->xdata, GF_XATTR_MDATA_KEY) &&
            afr_has_changed_later(&best->poststat, &one->poststat));
}

static gf_boolean_t
afr_has_stalled(struct iatt *file)
{
    return gf_clock_now() - STALLED >
           file->ia_ctime * (int64_t)GF_SEC_IN_NS + file->ia_ctime_nsec;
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
    return chosen;
}

void
afr_note_child_up(afr_private_t *priv)
{
    priv->last_child_up = gf_clock_uptime();
}

/* Whether we have been connected to the copy since before its last write, so
 * that no power cut has undone any. utimes() could feign such a write, but
 * leaves a mark while a copy is away. */
static gf_boolean_t
afr_has_kept_power(xlator_t *this, struct afr_reply *reply)
{
    afr_private_t *priv = this->private;
    struct iatt *own = &reply->poststat;
    int64_t since = gf_clock_now() - (gf_clock_uptime() - priv->last_child_up);
    struct iatt connected = {.ia_ctime = since / GF_SEC_IN_NS,
                             .ia_ctime_nsec = since % GF_SEC_IN_NS};

    return afr_has_changed_later(own, &connected) &&
           own->ia_mtime >= connected.ia_ctime &&
           !afr_is_pending_set(this, reply->xdata, AFR_METADATA_TRANSACTION);
}

typedef struct {
    int best;        /* the copy to choose */
    int ranks;       /* by how many it must rise */
    int absent;      /* the copy to doubt, or -1 */
    int doubter;     /* the third copy */
    uint64_t behind; /* the copies that lack the change, a bit each */
} afr_settlement_t;

/* Returns whether a write is abandoned. */
static gf_boolean_t
afr_plan_settlement(xlator_t *this, struct afr_reply *replies,
                    afr_settlement_t *plan)
{
    afr_private_t *priv = this->private;
    int count = priv->child_count;
    unsigned char *rivals = alloca0(count);
    unsigned char *accused = alloca0(count);
    int **matrix = ALLOC_MATRIX(count, int);
    gf_boolean_t is_abandoned = _gf_false;
    int best = -1;

    for (int i = 0; i < count; i++)
        rivals[i] = afr_has_replied(&replies[i]);
    if (!afr_has_quorum(rivals, priv, NULL))
        return _gf_false;
    afr_selfheal_extract_xattr(this, replies, AFR_DATA_TRANSACTION, NULL,
                               matrix);
    afr_accused_fill(priv, matrix, rivals, accused);

    for (int i = 0; i < count; i++) {
        int32_t dirty = afr_dirty_in(&replies[i]);

        rivals[i] &= !accused[i] && !AFR_IS_ARBITER_BRICK(priv, i);
        if (!rivals[i])
            continue;
        /* All copies are marked from before a write until after it. */
        if (dirty <= 0)
            return _gf_false;
        is_abandoned |= dirty % RANK > afr_locks_in(&replies[i]);
        if (best < 0 || afr_has_seen_more(&replies[i], &replies[best]))
            best = i;
    }
    if (best < 0)
        return _gf_false;

    *plan = (afr_settlement_t){.best = best, .absent = -1, .doubter = -1};
    for (int i = 0; i < count; i++) {
        struct afr_reply *reply = &replies[i];

        if (i == best)
            continue;
        if (rivals[i])
            plan->ranks = max(plan->ranks,
                              afr_dirty_in(reply) / RANK + 1 -
                                  afr_dirty_in(&replies[best]) / RANK);
        if (rivals[i] && afr_lacks_change(reply, &replies[best]))
            plan->behind |= 1ULL << i;
        if (afr_has_replied(reply))
            plan->doubter = i;
        else if (!accused[i] && !AFR_IS_ARBITER_BRICK(priv, i) &&
                 (!reply->valid || reply->op_errno == ENOTCONN))
            plan->absent = i;
    }
    if (plan->doubter < 0 || !afr_has_kept_power(this, &replies[best]))
        plan->absent = -1;
    return is_abandoned ||
           (plan->behind && afr_has_stalled(&replies[best].poststat));
}

static gf_boolean_t
afr_is_recorded(afr_settlement_t *plan)
{
    return !plan->ranks && plan->absent < 0;
}

/* Adds `amount` to what `holder` has against the contents of `sink`. Returns 0
 * or an error. */
static int
afr_mark_contents(call_frame_t *frame, inode_t *inode, int holder, int sink,
                  int32_t amount)
{
    afr_private_t *priv = frame->this->private;
    int32_t counters[AFR_NUM_CHANGE_LOGS] = {0};
    dict_t *mark = dict_new();
    int ret = 0;

    if (!mark)
        return -ENOMEM;
    counters[afr_index_for_transaction_type(AFR_DATA_TRANSACTION)] = htobe32(
        amount);
    ret = dict_set_static_bin(mark, priv->pending_key[sink], counters,
                              sizeof(counters))
              ?: afr_selfheal_post_op(frame, frame->this, inode, holder, mark,
                                      NULL);
    dict_unref(mark);
    return ret;
}

static int
afr_raise_rank(call_frame_t *frame, inode_t *inode, afr_settlement_t *plan)
{
    dict_t *mark = gf_dirty_mark(plan->ranks * RANK);
    int ret = 0;

    if (!mark)
        return -ENOMEM;
    ret = afr_selfheal_post_op(frame, frame->this, inode, plan->best, mark,
                               NULL);
    dict_unref(mark);
    return ret;
}

/* The chosen copy is synced first, so that it loses no write later either. It
 * gets no mark, which after its power cut would rank it above the absent copy
 * for all files. The one doubt weighs less than the marks of that ranking. */
static int
afr_doubt_absent(call_frame_t *frame, inode_t *inode, afr_settlement_t *plan)
{
    afr_private_t *priv = frame->this->private;
    fd_t *fd = fd_anonymous(inode);
    int ret = 0;

    if (!fd)
        return -ENOMEM;
    ret = syncop_fsync(priv->children[plan->best], fd, 0, NULL, NULL, NULL,
                       NULL);
    fd_unref(fd);
    return ret
               ?: afr_mark_contents(frame, inode, plan->doubter, plan->absent,
                                    AFR_DOUBT);
}

/* The replies must have been read under the file's lock. Returns whether their
 * marks are out of date now. */
gf_boolean_t
afr_settle_locked(call_frame_t *frame, inode_t *inode,
                  struct afr_reply *replies)
{
    xlator_t *this = frame->this;
    afr_private_t *priv = this->private;
    afr_settlement_t plan;
    int ret = 0;

    if (!afr_plan_settlement(this, replies, &plan) || afr_is_recorded(&plan))
        return _gf_false;
    if (plan.ranks)
        ret = afr_raise_rank(frame, inode, &plan);
    if (!ret && plan.absent >= 0)
        ret = afr_doubt_absent(frame, inode, &plan);
    gf_log(this->name, ret ? GF_LOG_WARNING : GF_LOG_INFO,
           "%s has an unfinished write, choosing the copy on %s: %s",
           uuid_utoa(inode->gfid), priv->children[plan.best]->name,
           strerror(-ret));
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
    int ret = 0;

    for (int i = 0; !ret && i < priv->child_count; i++) {
        if (i != sink)
            ret = afr_mark_contents(frame, inode, i, sink, 1);
    }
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

/* Gives the chosen contents to the copies that lack them. One that fails is
 * blamed, as in a write. So is one that has been truncated: a part of the
 * longer contents would be no version of the file. A large file is left to the
 * heal daemon in the same way. */
static void
afr_spread_change(call_frame_t *frame, inode_t *inode,
                  struct afr_reply *replies)
{
    xlator_t *this = frame->this;
    afr_private_t *priv = this->private;
    unsigned char *sinks = alloca0(priv->child_count);
    afr_settlement_t plan;
    fd_t *fd = NULL;

    if (!afr_plan_settlement(this, replies, &plan) || !plan.behind)
        return;
    for (int i = 0; i < priv->child_count; i++)
        sinks[i] = plan.behind >> i & 1 &&
                   replies[plan.best].poststat.ia_size <= MOST_COMPARED &&
                   !afr_has_changed_later(&replies[i].poststat,
                                          &replies[plan.best].poststat);
    if (AFR_COUNT(sinks, priv->child_count) &&
        !afr_selfheal_data_open(this, inode, &fd) &&
        !afr_selfheal_data_do(frame, this, fd, plan.best, sinks, replies))
        afr_selfheal_restore_time(frame, this, inode, plan.best, sinks,
                                  replies);
    if (fd)
        fd_unref(fd);
    for (int i = 0; i < priv->child_count; i++) {
        /* The others follow only if the chosen copy is still there. */
        if (plan.behind >> i & 1 && !sinks[i] &&
            !afr_mark_contents(frame, inode, plan.best, i, 1))
            afr_blame_contents(frame, inode, i);
    }
}

/* For the replies of a lookup. Returns the file's GFID if it needs
 * afr_settle(), else NULL. Only that can be sure. */
unsigned char *
afr_seems_abandoned(xlator_t *this, struct afr_reply *replies,
                    gf_boolean_t is_for_reader)
{
    afr_private_t *priv = this->private;
    unsigned char *gfid = NULL;
    afr_settlement_t plan;

    for (int i = 0; i < priv->child_count; i++) {
        if (!afr_dirty_in(&replies[i]))
            continue;
        if (gfid && gf_uuid_compare(gfid, replies[i].poststat.ia_gfid))
            return NULL;
        gfid = replies[i].poststat.ia_gfid;
    }
    if (!gfid || !afr_plan_settlement(this, replies, &plan))
        return NULL;
    return !afr_is_recorded(&plan) || (is_for_reader && plan.behind) ? gfid
                                                                     : NULL;
}

/* Needs a synctask. Returns 0 or an error. */
int
afr_settle(xlator_t *this, uuid_t gfid, gf_boolean_t is_for_reader)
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
        if (!ret && is_for_reader)
            afr_spread_change(frame, inode, replies);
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
