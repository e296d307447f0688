/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Copies attributes from one replica set to another.
 *
 * A folder is on all sets. A change of its permissions or extended attributes
 * goes first to one of them, its MDS, and then to the others. A heal takes no
 * lock, so it can overwrite such a change. It therefore never writes these to
 * the MDS, and compares again after each write. */

#include <glusterfs/moves.h>

#include "dht-attributes.h"

#define HAS_PREFIX(key, prefix) (!strncmp(key, prefix, SLEN(prefix)))
#define PERMISSIONS (GF_SET_ATTR_UID | GF_SET_ATTR_GID | GF_SET_ATTR_MODE)
#define SAME_TIME(a, b, time) \
    (a->attr.time == b->attr.time && a->attr.time##_nsec == b->attr.time##_nsec)
#define MOST_ROUNDS 16

typedef struct {
    xlator_t *set;
    struct iatt attr;
    dict_t *xattrs;
} folder_t;

/* Whether it is an application's. A label belongs to the brick's machine. */
gf_boolean_t
dht_is_app_xattr(const char *key)
{
    return key &&
           (HAS_PREFIX(key, "user.") || HAS_PREFIX(key, "system.posix_acl_") ||
            HAS_PREFIX(key, "trusted.overlay.") ||
            (HAS_PREFIX(key, "security.") && strcmp(key, "security.selinux")));
}

gf_boolean_t
dht_has_app_xattr(dict_t *xattrs)
{
    data_pair_t *pair = xattrs ? xattrs->members_list : NULL;

    while (pair && !dht_is_app_xattr(pair->key))
        pair = pair->next;
    return pair != NULL;
}

void
dht_copy_permissions(struct iatt *to, struct iatt *from)
{
    to->ia_uid = from->ia_uid;
    to->ia_gid = from->ia_gid;
    to->ia_prot = from->ia_prot;
}

static gf_boolean_t
dht_is_copied_xattr(const char *key)
{
    return dht_is_app_xattr(key) || !strcmp(key, QUOTA_LIMIT_KEY) ||
           !strcmp(key, QUOTA_LIMIT_OBJECTS_KEY);
}

static int
dht_list_xattrs(xlator_t *set, loc_t *loc, dict_t **xattrs)
{
    int ret = syncop_listxattr(set, loc, xattrs, NULL, NULL);

    if (ret >= 0 && !*xattrs && !(*xattrs = dict_new()))
        return -ENOMEM;
    return min(ret, 0);
}

/* Returns how many it has removed. */
static int
dht_remove_xattrs(xlator_t *set, loc_t *loc, dict_t *present, dict_t *wanted)
{
    int count = 0;
    int ret = 0;

    for (data_pair_t *pair = present->members_list; pair; pair = pair->next) {
        if (!dht_is_app_xattr(pair->key) ||
            (wanted && dict_get(wanted, pair->key)))
            continue;
        ret = syncop_removexattr(set, loc, pair->key, NULL, NULL);
        if (ret < 0 && ret != -ENODATA)
            return ret;
        count++;
    }
    return count;
}

/* -- files */

/* Adds what a new copy of the file must be created with. */
int
dht_add_xattrs_of(xlator_t *set, loc_t *loc, dict_t *into)
{
    dict_t *xattrs = NULL;
    int ret = dht_list_xattrs(set, loc, &xattrs);
    data_pair_t *pair = ret ? NULL : xattrs->members_list;

    for (; pair && !ret; pair = pair->next) {
        if (dht_is_app_xattr(pair->key) ||
            !strcmp(pair->key, GF_XATTR_MDATA_KEY))
            ret = dict_set(into, pair->key, pair->value) ? -ENOMEM : 0;
    }
    if (xattrs)
        dict_unref(xattrs);
    return ret;
}

/* Removes what a copy has from its folder's ACL or an earlier attempt. */
int
dht_drop_other_xattrs(xlator_t *set, loc_t *loc, dict_t *wanted)
{
    dict_t *xattrs = NULL;
    int ret = dht_list_xattrs(set, loc, &xattrs);

    if (!ret)
        ret = dht_remove_xattrs(set, loc, xattrs, wanted);
    if (xattrs)
        dict_unref(xattrs);
    return min(ret, 0);
}

/* -- folders. A step returns a positive number if it has written. */

static int
dht_align_permissions(folder_t *folder, folder_t *mds, loc_t *loc)
{
    if (folder->attr.ia_uid == mds->attr.ia_uid &&
        folder->attr.ia_gid == mds->attr.ia_gid &&
        st_mode_from_ia(folder->attr.ia_prot, IA_IFDIR) ==
            st_mode_from_ia(mds->attr.ia_prot, IA_IFDIR))
        return 0;
    return syncop_setattr(folder->set, loc, &mds->attr, PERMISSIONS, NULL, NULL,
                          NULL, NULL)
               ?: 1;
}

/* Sends the dictionary with one flag, and releases it. */
static int
dht_send_xattrs(xlator_t *set, loc_t *loc, dict_t *xattrs, char *flag)
{
    dict_t *xdata = dict_new();
    int ret = -ENOMEM;

    if (xdata && !dict_set_int32(xdata, flag, 1))
        ret = syncop_setxattr(set, loc, xattrs, 0, xdata, NULL);
    if (xdata)
        dict_unref(xdata);
    dict_unref(xattrs);
    return ret ?: 1;
}

static int
dht_align_xattrs(folder_t *folder, folder_t *mds, loc_t *loc)
{
    int ret = dht_remove_xattrs(folder->set, loc, folder->xattrs, mds->xattrs);
    data_pair_t *pair = mds->xattrs->members_list;
    dict_t *changed = dict_new();
    data_t *value = NULL;

    if (!changed)
        return -ENOMEM;
    for (; pair && ret >= 0; pair = pair->next) {
        value = dict_get(folder->xattrs, pair->key);
        if (value && value->len == pair->value->len &&
            (!value->len ||
             !memcmp(value->data, pair->value->data, value->len)))
            continue;
        if (dht_is_copied_xattr(pair->key) &&
            dict_set(changed, pair->key, pair->value))
            ret = -ENOMEM;
    }
    if (ret >= 0 && changed->count)
        return dht_send_xattrs(folder->set, loc, changed,
                               GLUSTERFS_INTERNAL_FOP_KEY);
    dict_unref(changed);
    return ret;
}

/* The brick ignores the times if its folder has changed since. */
static int
dht_align_times(folder_t *folder, folder_t *latest, loc_t *loc)
{
    struct mdata_iatt wanted = {0};
    dict_t *xattrs = NULL;

    if (SAME_TIME(folder, latest, ia_atime) &&
        SAME_TIME(folder, latest, ia_mtime) &&
        SAME_TIME(folder, latest, ia_ctime))
        return 0;
    iatt_to_mdata(&wanted, &latest->attr);
    if (!(xattrs = dict_new()))
        return -ENOMEM;
    if (!dict_set_mdata(xattrs, CTIME_MDATA_XDATA_KEY, &wanted, _gf_true))
        return dht_send_xattrs(folder->set, loc, xattrs, GF_MOVE_TIMES);
    dict_unref(xattrs);
    return -ENOMEM;
}

/* Only a set that has or had a part of the layout sees entries change. */
static gf_boolean_t
dht_has_own_times(dht_conf_t *conf, int index, folder_t *folder)
{
    data_t *layout = dict_get(folder->xattrs, conf->xattr_name);

    /* The last two of its four words are the range. */
    return conf->decommissioned_bricks[index] ||
           (layout && layout->len == 16 && mem_0filled(layout->data + 8, 8));
}

static int
dht_align_round(dht_conf_t *conf, folder_t *folders, loc_t *loc,
                struct iatt *attr)
{
    folder_t *end = folders + conf->subvolume_cnt;
    folder_t *folder = NULL;
    folder_t *latest = NULL;
    folder_t *mds = NULL;
    gf_boolean_t has_mds = _gf_false;
    int written = 0;
    int ret = 0;

    for (folder = folders; folder < end; folder++) {
        if ((ret = syncop_stat(folder->set, loc, &folder->attr, NULL, NULL)) ||
            (ret = dht_list_xattrs(folder->set, loc, &folder->xattrs)))
            return ret;
        if (!mds && dict_get(folder->xattrs, conf->mds_xattr_key))
            mds = folder;
        if (!dht_has_own_times(conf, folder - folders, folder))
            continue;
        if (!latest ||
            is_greater_time(latest->attr.ia_mtime, latest->attr.ia_mtime_nsec,
                            folder->attr.ia_mtime, folder->attr.ia_mtime_nsec))
            latest = folder;
    }
    /* The MDS may have left in an earlier shrink. Any set can become the next,
     * so a new one must lack nothing. Those in use keep what they have. */
    has_mds = mds != NULL;
    if (!has_mds && !(mds = latest))
        return -ENODATA;
    if (attr)
        dht_copy_permissions(attr, &mds->attr);

    for (folder = folders; folder < end; folder++) {
        if (has_mds || !dht_has_own_times(conf, folder - folders, folder)) {
            if ((ret = dht_align_permissions(folder, mds, loc)) < 0)
                return ret;
            written += ret;
            if ((ret = dht_align_xattrs(folder, mds, loc)) < 0)
                return ret;
            written += ret;
        }
        if ((ret = dht_align_times(folder, latest ?: mds, loc)) < 0)
            return ret;
        /* A chmod may have kept a leaving set's times from being taken. */
        written += ret && latest &&
                   conf->decommissioned_bricks[latest - folders];
    }
    return written;
}

/* Gives the folder the same attributes on all sets, and `attr` its permissions.
 * Fails with ENODATA if no set uses it, and with EBUSY if it keeps changing. */
int
dht_align_folder(xlator_t *this, loc_t *loc, struct iatt *attr)
{
    dht_conf_t *conf = this->private;
    folder_t *folders = GF_CALLOC(conf->subvolume_cnt, sizeof(*folders),
                                  gf_dht_mt_char);
    int ret = folders ? 1 : -ENOMEM;

    for (int round = 0; ret > 0 && round < MOST_ROUNDS; round++) {
        for (int i = 0; i < conf->subvolume_cnt; i++)
            folders[i] = (folder_t){.set = conf->subvolumes[i]};
        ret = dht_align_round(conf, folders, loc, attr);
        for (int i = 0; i < conf->subvolume_cnt; i++) {
            if (folders[i].xattrs)
                dict_unref(folders[i].xattrs);
        }
    }
    GF_FREE(folders);
    ret = ret > 0 ? -EBUSY : ret;
    if (ret && ret != -ENODATA && !dht_inode_missing(-ret))
        gf_msg(this->name, GF_LOG_WARNING, -ret, DHT_MSG_DIR_ATTR_HEAL_FAILED,
               "%s: its attributes may differ between the sets", loc->path);
    return ret;
}
