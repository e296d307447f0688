/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Settles a change that a dead client has made on only some copies.
 *
 * It was never acknowledged, so any copy is right, but all readers and the heal
 * must take the same one. The first to come picks it, and has it doubt the
 * others. A true blame still overrules that. */

#include "afr.h"
#include "afr-self-heal.h"
#include "afr-transaction.h"

static const afr_transaction_type types[] = {AFR_DATA_TRANSACTION,
                                             AFR_METADATA_TRANSACTION};

static gf_boolean_t
afr_has_replied(struct afr_reply *reply)
{
    return reply->valid && reply->op_ret == 0 && reply->xdata;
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

/* Returns the copy to keep, or -1 if nothing needs to be settled. `rivals` gets
 * the other copies that a reader could take, also those that are away. */
static int
afr_pick_copy(xlator_t *this, struct afr_reply *replies,
              afr_transaction_type type, unsigned char *rivals)
{
    afr_private_t *priv = this->private;
    int count = priv->child_count;
    unsigned char *present = alloca0(count);
    unsigned char *accused = alloca0(count);
    int *dirty = alloca0(count * sizeof(int));
    int **matrix = ALLOC_MATRIX(count, int);
    gf_boolean_t may_differ = type == AFR_DATA_TRANSACTION;
    int best = -1;

    for (int i = 0; i < count; i++)
        present[i] = afr_has_replied(&replies[i]);
    if (!afr_has_quorum(present, priv, NULL))
        return -1;
    afr_selfheal_extract_xattr(this, replies, type, dirty, matrix);
    afr_accused_fill(priv, matrix, present, accused);

    for (int i = 0; i < count; i++) {
        struct iatt *own = &replies[i].poststat;

        rivals[i] = !accused[i] && !AFR_IS_ARBITER_BRICK(priv, i);
        if (!rivals[i] || !present[i])
            continue;
        /* All copies are marked before a write, and until it has ended. */
        if (type == AFR_DATA_TRANSACTION)
            may_differ &= IA_ISREG(own->ia_type) && dirty[i] > 0;
        else if (best >= 0)
            may_differ |= afr_attributes_differ(own, &replies[best].poststat);
        if (best < 0 || afr_has_seen_more(own, &replies[best].poststat, type))
            best = i;
    }
    if (best < 0 || !may_differ)
        return -1;
    rivals[best] = 0;
    return AFR_COUNT(rivals, count) ? best : -1;
}

static int
afr_doubt_rivals(call_frame_t *frame, inode_t *inode, int kept,
                 unsigned char *rivals, afr_transaction_type type)
{
    xlator_t *this = frame->this;
    afr_private_t *priv = this->private;
    int32_t doubt[AFR_NUM_CHANGE_LOGS] = {0};
    dict_t *marks = dict_new();
    int ret = marks ? 0 : -ENOMEM;

    doubt[afr_index_for_transaction_type(type)] = htobe32(AFR_DOUBT);
    for (int i = 0; !ret && i < priv->child_count; i++) {
        if (rivals[i])
            ret = dict_set_static_bin(marks, priv->pending_key[i], doubt,
                                      sizeof(doubt));
    }
    ret = ret ?: afr_selfheal_post_op(frame, this, inode, kept, marks, NULL);
    gf_log(this->name, ret ? GF_LOG_WARNING : GF_LOG_INFO,
           "%s has an unfinished change, keeping the %s of %s: %s",
           uuid_utoa(inode->gfid),
           type == AFR_DATA_TRANSACTION ? "contents" : "attributes",
           priv->children[kept]->name, strerror(-ret));
    if (marks)
        dict_unref(marks);
    return ret;
}

/* The replies must have been read under the file's lock. Returns 1 if it has
 * changed their marks, 0, or an error. */
int
afr_settle_locked(call_frame_t *frame, inode_t *inode,
                  struct afr_reply *replies, afr_transaction_type type)
{
    afr_private_t *priv = frame->this->private;
    unsigned char *rivals = alloca0(priv->child_count);
    int kept = afr_pick_copy(frame->this, replies, type, rivals);

    if (kept < 0)
        return 0;
    return afr_doubt_rivals(frame, inode, kept, rivals, type) ?: 1;
}

/* For the replies of a lookup. Returns the file's GFID if no lock explains what
 * they show, else NULL. Only afr_settle() can be sure. */
unsigned char *
afr_seems_abandoned(xlator_t *this, struct afr_reply *replies)
{
    afr_private_t *priv = this->private;
    unsigned char *rivals = alloca0(priv->child_count);
    struct iatt *first = NULL;
    gf_boolean_t has_surplus_mark = _gf_false;
    gf_boolean_t is_locked = _gf_false;
    gf_boolean_t differ = _gf_false;

    for (int i = 0; i < priv->child_count; i++) {
        struct iatt *own = &replies[i].poststat;
        int32_t *dirty = NULL;
        int32_t locks = 0;

        if (!afr_has_replied(&replies[i]))
            continue;
        first = first ?: own;
        if (gf_uuid_compare(own->ia_gfid, first->ia_gfid) ||
            dict_get_int32_sizen(replies[i].xdata, GLUSTERFS_INODELK_COUNT,
                                 &locks))
            return NULL;
        if (!dict_get_ptr(replies[i].xdata, AFR_DIRTY, (void **)&dirty))
            has_surplus_mark |= (int32_t)be32toh(*dirty) > locks;
        is_locked |= locks > 0;
        differ |= afr_attributes_differ(own, first);
    }
    if ((has_surplus_mark &&
         afr_pick_copy(this, replies, AFR_DATA_TRANSACTION, rivals) >= 0) ||
        (differ && !is_locked &&
         afr_pick_copy(this, replies, AFR_METADATA_TRANSACTION, rivals) >= 0))
        return first->ia_gfid;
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
        for (int i = 0; ret >= 0 && i < sizeof(types) / sizeof(*types); i++)
            ret = afr_settle_locked(frame, inode, replies, types[i]);
        afr_selfheal_uninodelk(frame, this, inode, this->name, 0, 0, locked);
    }
    afr_replies_wipe(replies, priv->child_count);
    if (inode)
        inode_unref(inode);
    if (frame)
        AFR_STACK_DESTROY(frame);
    return min(ret, 0);
}
