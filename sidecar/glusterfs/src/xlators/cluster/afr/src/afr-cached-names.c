/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Nobody else can create a name under a folder's cached lock. So the lookup
 * that comes before each new name needs no request, once the existing ones are
 * known. */

#include "afr-cached-lock.h"

/* A Bloom filter of the names that any copy has, or that a user may create. */
#define NAME_BITS 65536

typedef struct afr_names {
    uint64_t bits[NAME_BITS / 64];
    int references;
    int unanswered; /* children whose names are not in it */
} afr_names_t;

static void
afr_names_add(afr_names_t *names, uint32_t hash)
{
    names->bits[(hash & 0xffff) / 64] |= 1ULL << (hash % 64);
    names->bits[(hash >> 16) / 64] |= 1ULL << ((hash >> 16) % 64);
}

gf_boolean_t
__afr_names_may_have(afr_names_t *names, uint32_t hash)
{
    return names->unanswered ||
           (names->bits[(hash & 0xffff) / 64] >> (hash % 64) &
            names->bits[(hash >> 16) / 64] >> ((hash >> 16) % 64) & 1);
}

void
__afr_names_add_user(afr_names_t *names, afr_local_t *user)
{
    int i = 0;

    for (i = 0; names && i < user->internal_lock.lockee_count; i++) {
        if (user->internal_lock.lockee[i].basename)
            afr_names_add(names,
                          gf_name_hash(user->internal_lock.lockee[i].basename));
    }
}

void
__afr_names_unref(afr_names_t *names)
{
    if (names && !--names->references)
        GF_FREE(names);
}

afr_names_t *
__afr_names_new(afr_cached_lock_t *cached, int unanswered)
{
    afr_names_t *names = GF_CALLOC(1, sizeof(*names), gf_afr_mt_char);
    afr_local_t *user = NULL;

    if (!names)
        return NULL;
    names->unanswered = unanswered;
    names->references = unanswered + 1;
    afr_names_add(names, gf_name_hash("."));
    afr_names_add(names, gf_name_hash(".."));
    list_for_each_entry(user, &cached->users, transaction.cached_user)
        __afr_names_add_user(names, user);
    return names;
}

static void
afr_names_answered(afr_names_t *names, data_t *hashes)
{
    uint32_t hash = 0;
    size_t at = 0;

    pthread_mutex_lock(&afr_cached_mutex);
    for (; hashes && at + sizeof(hash) <= hashes->len; at += sizeof(hash)) {
        memcpy(&hash, hashes->data + at, sizeof(hash));
        afr_names_add(names, be32toh(hash));
    }
    names->unanswered -= !!hashes;
    __afr_names_unref(names);
    pthread_mutex_unlock(&afr_cached_mutex);
}

static int
afr_names_cbk(call_frame_t *frame, void *names, xlator_t *this, int32_t op_ret,
              int32_t op_errno, dict_t *dict, dict_t *xdata)
{
    afr_names_answered(names, op_ret >= 0 && dict
                                  ? dict_get_sizen(dict, GF_NAME_HASHES)
                                  : NULL);
    STACK_DESTROY(frame->root);
    return 0;
}

void
afr_names_ask(xlator_t *this, afr_names_t *names, inode_t *folder)
{
    afr_private_t *priv = this->private;
    call_frame_t *frame = NULL;
    loc_t loc = {.inode = folder};
    int i = 0;

    gf_uuid_copy(loc.gfid, folder->gfid);
    for (i = 0; i < priv->child_count; i++) {
        if ((frame = create_frame(this, this->ctx->pool)))
            STACK_WIND_COOKIE(frame, afr_names_cbk, names, priv->children[i],
                              priv->children[i]->fops->getxattr, &loc,
                              GF_NAME_HASHES, NULL);
        else
            afr_names_answered(names, NULL);
    }
}
