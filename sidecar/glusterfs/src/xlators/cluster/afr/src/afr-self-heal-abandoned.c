/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Settles a change that a dead client has made on only some copies.
 *
 * That change was not acknowledged, so it may stay or go. But all readers and
 * the heal must take the same copy. The first to come picks one, and marks the
 * others as passed over. Any blame or doubt overrules that.
 *
 * A copy that is away gets no mark. The others may have lost power, and with it
 * acknowledged writes, so it takes part in a new choice when it returns. */

#include "afr.h"
#include "afr-self-heal.h"
#include "afr-transaction.h"

#define TYPES 2
static const afr_transaction_type types[TYPES] = {AFR_DATA_TRANSACTION,
                                                  AFR_METADATA_TRANSACTION};

static gf_boolean_t
afr_has_replied(struct afr_reply *reply)
{
    return reply->valid && reply->op_ret == 0 && reply->xdata;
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

static int
afr_ctime_cmp(struct iatt *one, struct iatt *other)
{
    if (one->ia_ctime != other->ia_ctime)
        return one->ia_ctime > other->ia_ctime ? 1 : -1;
    return (int)one->ia_ctime_nsec - (int)other->ia_ctime_nsec;
}

/* A change of attributes sets no mark. Without a new ctime, the difference is
 * damage, of which a scrub must tell. */
static gf_boolean_t
afr_attributes_differ(struct iatt *one, struct iatt *other)
{
    return !(IA_EQUAL((*one), (*other), uid) &&
             IA_EQUAL((*one), (*other), gid) &&
             IA_EQUAL((*one), (*other), prot)) &&
           afr_ctime_cmp(one, other);
}

static gf_boolean_t
afr_has_seen_more(struct iatt *one, struct iatt *other,
                  afr_transaction_type type)
{
    if (type == AFR_DATA_TRANSACTION && one->ia_size != other->ia_size)
        return one->ia_size > other->ia_size;
    return afr_ctime_cmp(one, other) > 0;
}

/* Returns whether a change is abandoned. `rivals` then has the copies that a
 * reader could take, but for the one to keep. */
static gf_boolean_t
afr_find_rivals(xlator_t *this, struct afr_reply *replies,
                afr_transaction_type type, unsigned char *rivals)
{
    afr_private_t *priv = this->private;
    int count = priv->child_count;
    unsigned char *present = alloca0(count);
    unsigned char *accused = alloca0(count);
    int *dirty = alloca0(count * sizeof(int));
    int **matrix = ALLOC_MATRIX(count, int);
    gf_boolean_t is_abandoned = _gf_false;
    int best = -1;

    for (int i = 0; i < count; i++)
        present[i] = afr_has_replied(&replies[i]);
    if (!afr_has_quorum(present, priv, NULL))
        return _gf_false;
    afr_selfheal_extract_xattr(this, replies, type, dirty, matrix);
    afr_accused_fill(priv, matrix, dirty, present, accused);

    for (int i = 0; i < count; i++) {
        struct iatt *own = &replies[i].poststat;

        rivals[i] = present[i] && !accused[i] && !AFR_IS_ARBITER_BRICK(priv, i);
        if (!rivals[i])
            continue;
        if (type == AFR_DATA_TRANSACTION) {
            /* All copies are marked from before a write until after it. */
            if (!IA_ISREG(own->ia_type) || dirty[i] <= 0)
                return _gf_false;
            is_abandoned |= dirty[i] > afr_locks_in(&replies[i]);
        } else {
            if (afr_locks_in(&replies[i]))
                return _gf_false;
            is_abandoned |= best >= 0 &&
                            afr_attributes_differ(own, &replies[best].poststat);
        }
        if (best < 0 || afr_has_seen_more(own, &replies[best].poststat, type))
            best = i;
    }
    if (!is_abandoned)
        return _gf_false;
    rivals[best] = 0;
    return AFR_COUNT(rivals, count) > 0;
}

/* Returns whether that copy has got the mark. */
static gf_boolean_t
afr_pass_over(call_frame_t *frame, inode_t *inode, int child,
              afr_transaction_type type)
{
    xlator_t *this = frame->this;
    afr_private_t *priv = this->private;
    int32_t counters[AFR_NUM_CHANGE_LOGS] = {0};
    dict_t *mark = dict_new();
    int ret = -ENOMEM;

    counters[afr_index_for_transaction_type(type)] = htobe32(AFR_DOUBT);
    if (mark &&
        !dict_set_static_bin(mark, AFR_DIRTY, counters, sizeof(counters)))
        ret = afr_selfheal_post_op(frame, this, inode, child, mark, NULL);
    gf_log(this->name, ret ? GF_LOG_WARNING : GF_LOG_INFO,
           "%s has an unfinished change, passing over the %s of %s: %s",
           uuid_utoa(inode->gfid),
           type == AFR_DATA_TRANSACTION ? "contents" : "attributes",
           priv->children[child]->name, strerror(-ret));
    if (mark)
        dict_unref(mark);
    return !ret;
}

/* The replies must have been read under the file's lock. Returns whether their
 * marks are out of date now. */
gf_boolean_t
afr_settle_locked(call_frame_t *frame, inode_t *inode,
                  struct afr_reply *replies, afr_transaction_type type)
{
    afr_private_t *priv = frame->this->private;
    unsigned char *rivals = alloca0(priv->child_count);
    gf_boolean_t has_marked = _gf_false;

    if (!afr_find_rivals(frame->this, replies, type, rivals))
        return _gf_false;
    for (int i = 0; i < priv->child_count; i++)
        has_marked |= rivals[i] && afr_pass_over(frame, inode, i, type);
    return has_marked;
}

/* For the replies of a lookup. Returns the file's GFID if no lock explains what
 * they show, else NULL. Only afr_settle() can be sure. */
unsigned char *
afr_seems_abandoned(xlator_t *this, struct afr_reply *replies)
{
    afr_private_t *priv = this->private;
    unsigned char *rivals = alloca0(priv->child_count);
    struct iatt *first = NULL;
    gf_boolean_t is_suspect = _gf_false;

    /* This spares nearly all lookups the rest. */
    for (int i = 0; i < priv->child_count; i++) {
        struct iatt *own = &replies[i].poststat;
        int32_t *dirty = NULL;

        if (!afr_has_replied(&replies[i]))
            continue;
        first = first ?: own;
        if (gf_uuid_compare(own->ia_gfid, first->ia_gfid))
            return NULL;
        is_suspect |= afr_attributes_differ(own, first) ||
                      (!dict_get_ptr(replies[i].xdata, AFR_DIRTY,
                                     (void **)&dirty) &&
                       *dirty);
    }
    for (int i = 0; is_suspect && i < TYPES; i++) {
        if (afr_find_rivals(this, replies, types[i], rivals))
            return first->ia_gfid;
    }
    return NULL;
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
        /* This range includes the one that stands for the attributes. */
        afr_selfheal_inodelk(frame, this, inode, this->name, 0, 0, locked);
        ret = afr_selfheal_unlocked_discover_on(frame, inode, inode->gfid,
                                                replies, locked, NULL);
        for (int i = 0; !ret && i < TYPES; i++)
            afr_settle_locked(frame, inode, replies, types[i]);
        afr_selfheal_uninodelk(frame, this, inode, this->name, 0, 0, locked);
    }
    afr_replies_wipe(replies, priv->child_count);
    if (inode)
        inode_unref(inode);
    if (frame)
        AFR_STACK_DESTROY(frame);
    return ret;
}
