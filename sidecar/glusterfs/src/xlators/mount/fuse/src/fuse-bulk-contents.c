/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The commands of fuse-bulk.c for one regular file. They go past the caches. */

#include "fuse-bulk.h"

/* Sends a read or a write with "START/LENGTH" from the arguments. */
static int
fuse_bulk_ask_range(fuse_bulk_t *call, char *key, gf_bulk_range_t *range)
{
    struct iovec nothing = {"", 0};
    fd_t *fd = NULL;
    struct iobref *buffers = NULL;
    dict_t *request = NULL;
    dict_t *reply = NULL;
    data_t *outcome = NULL;
    int64_t start = 0;
    int64_t length = 0;
    int ret = -ENOMEM;

    if (!call->arguments ||
        sscanf(call->arguments, "%" SCNd64 "/%" SCNd64, &start, &length) != 2 ||
        start < 0 || length < 0 || length > GF_BULK_MOST_RANGE)
        return -EINVAL;
    range->length = htobe64(length);
    if ((fd = fd_anonymous(call->state->loc.inode)) &&
        (buffers = iobref_new()) && (request = dict_new()) &&
        !dict_set_bin(request, key, gf_memdup(range, sizeof(*range)),
                      sizeof(*range)))
        ret = strcmp(key, GF_BULK_COPY)
                  ? syncop_readv(call->dht, fd, 1, start, 0, NULL, NULL, NULL,
                                 NULL, request, &reply)
                  : syncop_writev(call->dht, fd, &nothing, 1, start, buffers, 0,
                                  NULL, NULL, request, &reply);
    if (ret >= 0 && reply &&
        (outcome = dict_get_sizen(reply, GF_BULK_OUTCOME))) {
        call->length = min(outcome->len, sizeof(gf_bulk_outcome_t));
        memcpy(call->reply, outcome->data, call->length);
    }
    if (reply)
        dict_unref(reply);
    if (request)
        dict_unref(request);
    if (buffers)
        iobref_unref(buffers);
    if (fd)
        fd_unref(fd);
    return ret < 0 ? ret : (outcome ? 0 : -EOPNOTSUPP);
}

int
fuse_bulk_digest(fuse_bulk_t *call)
{
    return fuse_bulk_ask_range(call, GF_BULK_DIGEST, &(gf_bulk_range_t){0});
}

int
fuse_bulk_copy(fuse_bulk_t *call)
{
    gf_bulk_range_t range = {0};

    if (gf_uuid_parse(strsep(&call->arguments, "/"), range.source))
        return -EINVAL;
    return fuse_bulk_ask_range(call, GF_BULK_COPY, &range);
}

int
fuse_bulk_share(fuse_bulk_t *call)
{
    data_t *mark = dict_get(call->state->xattr, call->state->name);
    dict_t *request = dict_new();
    int ret = -ENOMEM;

    if (!request)
        return ret;
    if (!dict_set_sizen(request, GF_BULK_SHARED, mark))
        ret = syncop_setxattr(call->dht, &call->state->loc, request, 0, NULL,
                              NULL);
    dict_unref(request);
    return ret;
}
