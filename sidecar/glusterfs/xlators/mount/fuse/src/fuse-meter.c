/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Reads a claim's meter, and adds to it. For synctasks. Each function returns 0
 * or a negative errno. */

#include <endian.h>

#include "fuse-claims.h"

/* Asks the bricks. The caller gets a reference of the linked inode. */
static int
fuse_meter_lookup(xlator_t *top, inode_t *parent, const char *name,
                  dict_t *asked, dict_t **answer, inode_t **found)
{
    loc_t loc = {0};
    struct iatt attr = {0};
    int ret = -ENOMEM;

    loc.parent = inode_ref(parent);
    gf_uuid_copy(loc.pargfid, parent->gfid);
    loc.inode = inode_grep(top->itable, parent, name) ?: inode_new(top->itable);
    if (loc.inode && inode_path(parent, name, (char **)&loc.path) > 0) {
        loc.name = strrchr(loc.path, '/') + 1;
        gf_uuid_copy(loc.gfid, loc.inode->gfid);
        ret = syncop_lookup(top, &loc, &attr, NULL, asked, answer);
    }
    /* The name has a new file, which the next lookup finds. */
    if ((ret == -ESTALE || ret == -ENOENT) && inode_is_linked(loc.inode))
        inode_unlink(loc.inode, parent, name);
    if (!ret && !(*found = inode_link(loc.inode, parent, name, &attr)))
        ret = -EIO;
    loc_wipe(&loc);
    return ret;
}

/* Replaces *folder by the folder of that name in it. */
static int
fuse_meter_descend(xlator_t *top, inode_t **folder, const char *name,
                   gf_boolean_t trusts_cache)
{
    inode_t *below = trusts_cache ? inode_grep(top->itable, *folder, name)
                                  : NULL;
    int ret = below ? 0
                    : fuse_meter_lookup(top, *folder, name, NULL, NULL, &below);

    inode_unref(*folder);
    *folder = below;
    return ret;
}

static int
fuse_meter_parse(dict_t *answer, fuse_reading_t *reading)
{
    data_t *terms = dict_get_sizen(answer, FUSE_METER_TERMS);
    data_t *counters = dict_get_sizen(answer, FUSE_METER_COUNTERS);
    uint64_t numbers[2] = {0};
    char text[128] = "";

    if (!terms || terms->len >= sizeof(text))
        return -EIO;
    memcpy(text, terms->data, terms->len);
    if (sscanf(text, "%" SCNd64 " %" SCNd64 " %" SCNu64 " %" SCNd64 " %d",
               &reading->limit, &reading->base, &reading->hold,
               &reading->backed, &reading->no_names) < 3)
        return -EIO;

    if (counters && counters->len == sizeof(numbers))
        memcpy(numbers, counters->data, sizeof(numbers));
    reading->counters.taken = be64toh(numbers[0]);
    reading->counters.freed = be64toh(numbers[1]);
    return 0;
}

/* *meter is the inode of the last reading, or NULL. It is replaced. */
int
fuse_meter_read(xlator_t *top, const char *claim, inode_t **meter,
                fuse_reading_t *reading)
{
    inode_t *folder = inode_ref(top->itable->root);
    inode_t *found = NULL;
    dict_t *asked = dict_new();
    dict_t *answer = NULL;
    int ret = -ENOMEM;

    if (asked && !dict_set_int8(asked, GF_CONTENT_VERSION, 0) &&
        !dict_set_int8(asked, FUSE_METER_TERMS, 0) &&
        !dict_set_int8(asked, FUSE_METER_COUNTERS, 0))
        ret = fuse_meter_descend(top, &folder, FUSE_CLAIMS_FOLDER, !!*meter);
    if (!ret)
        ret = fuse_meter_descend(top, &folder, claim, !!*meter);
    if (!ret)
        ret = fuse_meter_lookup(top, folder, FUSE_METER, asked, &answer,
                                &found);
    if (!ret)
        ret = answer ? fuse_meter_parse(answer, reading) : -EIO;

    inode_unref(*meter);
    *meter = found;
    inode_unref(folder);
    if (asked)
        dict_unref(asked);
    if (answer)
        dict_unref(answer);
    return ret;
}

int
fuse_meter_add(xlator_t *top, inode_t *meter, fuse_counters_t *counters)
{
    uint64_t *numbers = GF_MALLOC(2 * sizeof(*numbers), gf_fuse_mt_claim_t);
    dict_t *change = dict_new();
    loc_t loc = {.inode = inode_ref(meter)};
    int ret = -ENOMEM;

    gf_uuid_copy(loc.gfid, meter->gfid);
    if (numbers && change && inode_path(meter, NULL, (char **)&loc.path) > 0 &&
        !dict_set_bin(change, FUSE_METER_COUNTERS, numbers,
                      2 * sizeof(*numbers))) {
        numbers[0] = htobe64(counters->taken);
        numbers[1] = htobe64(counters->freed);
        ret = syncop_xattrop(top, &loc, GF_XATTROP_ADD_ARRAY64, change, NULL,
                             NULL, NULL);
    } else {
        GF_FREE(numbers);
    }
    if (change)
        dict_unref(change);
    loc_wipe(&loc);
    return min(ret, 0);
}

int
fuse_meter_want(xlator_t *top, inode_t *meter, int64_t bytes)
{
    dict_t *change = dict_new();
    loc_t loc = {.inode = inode_ref(meter)};
    int ret = -ENOMEM;

    gf_uuid_copy(loc.gfid, meter->gfid);
    if (change && inode_path(meter, NULL, (char **)&loc.path) > 0 &&
        !dict_set_int64(change, FUSE_METER_WANTED, bytes))
        ret = syncop_setxattr(top, &loc, change, 0, NULL, NULL);
    if (change)
        dict_unref(change);
    loc_wipe(&loc);
    return ret;
}
