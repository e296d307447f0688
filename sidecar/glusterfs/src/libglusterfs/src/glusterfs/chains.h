/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _CHAINS_H
#define _CHAINS_H

/* A chain is several requests, its steps, in one. The brick serves each as if
 * it had come alone, begins it after the one before has ended in whatever way,
 * and answers all together. So no step may wait for a lock. */

#include <glusterfs/call-stub.h>

/* -- on the wire */

/* The operations of an ipc that has steps under GF_STEPS. Its reply has their
 * replies there. A brick that knows them has that key in its handshake. */
#define GF_IPC_CHAIN 0x6368616e
/* This one may wait for the thread that serves requests which can block. */
#define GF_IPC_SLOW_CHAIN 0x6368736c
#define GF_STEPS "steps"

/* Followed by the XDR and the payload, up to a multiple of 8 bytes. Numbers are
 * big-endian. A step has no further groups. A reply has only its length, which
 * is 0 if the step was not served. */
typedef struct __attribute__((packed)) {
    uint32_t length;
    uint32_t procedure;
    uint32_t pid;
    uint32_t uid;
    uint32_t gid;
    uint32_t flags;
    uint64_t seconds;
    uint32_t nanoseconds;
    uint32_t owner_length;
    char owner[16];
} gf_step_t;

static inline size_t
gf_step_size(size_t length)
{
    return sizeof(gf_step_t) + (length + 7) / 8 * 8;
}

/* Returns the first of these steps and skips it, or NULL if none is whole. */
static inline gf_step_t *
gf_step_next(struct iovec *steps)
{
    gf_step_t *step = steps->iov_base;
    size_t size = 0;

    if (steps->iov_len < sizeof(*step) ||
        (size = gf_step_size(be32toh(step->length))) > steps->iov_len ||
        be32toh(step->owner_length) > sizeof(step->owner))
        return NULL;
    steps->iov_base += size;
    steps->iov_len -= size;
    return step;
}

/* Appends a step of zeros, or returns NULL. free() the base afterwards. */
static inline gf_step_t *
gf_step_add(struct iovec *steps, size_t length)
{
    size_t size = gf_step_size(length);
    void *grown = realloc(steps->iov_base, steps->iov_len + size);
    gf_step_t *step = NULL;

    if (!grown)
        return NULL;
    step = memset(grown + steps->iov_len, 0, size);
    step->length = htobe32(length);
    *steps = (struct iovec){grown, steps->iov_len + size};
    return step;
}

/* -- within a client */

#define GF_MOST_STEPS 128

/* Events for protocol/client. */
#define GF_EVENT_CHAIN_BEGIN 0x63686267
#define GF_EVENT_LOOKUPS_BEGIN 0x63686c6b
#define GF_EVENT_CHAIN_END 0x6368656e

/* Until gf_chain_end(), this thread's requests to that brick become a chain.
 * Returns false if they go one by one. A request can fail at once, and its
 * callback must then send no other. */
static inline gf_boolean_t
gf_chain_begin(xlator_t *client)
{
    return !strcmp(client->type, "protocol/client") &&
           xlator_notify(client, GF_EVENT_CHAIN_BEGIN, NULL) > 0;
}

/* The same for lookups. What they cause on their way down goes by itself. */
static inline void
gf_chain_begin_lookups(xlator_t *client)
{
    if (!strcmp(client->type, "protocol/client"))
        xlator_notify(client, GF_EVENT_LOOKUPS_BEGIN, NULL);
}

static inline void
gf_chain_end(xlator_t *client)
{
    if (!strcmp(client->type, "protocol/client"))
        xlator_notify(client, GF_EVENT_CHAIN_END, NULL);
}

/* A *follower* is the call that will come directly after a write. Its caller
 * puts one gf_follower_t under this key into the xdata of both. AFR then chains
 * the call to the write, and later answers it without a request. If any copy
 * lacks either step, the call is sent as usual. */
#define GF_FOLLOWER "glusterfs.follower"
#define GF_FOLLOWER_COPIES 3

typedef struct {
    glusterfs_fop_t op;    /* GF_FOP_FSETATTR or GF_FOP_FSYNC */
    int32_t flags;         /* which attributes, or whether to sync only data */
    struct iatt attr;      /* to set */
    struct timespec stamp; /* for the ctime */

    /* AFR's notes. */
    xlator_t *done_by; /* the replica set whose copies have all done it */
    unsigned int event_generation;
    uint64_t began;
    struct iatt after[GF_FOLLOWER_COPIES];
} gf_follower_t;

/* Returns new xdata with a copy of it, or NULL. */
static inline dict_t *
gf_follower_xdata(gf_follower_t *follower)
{
    void *copy = gf_memdup(follower, sizeof(*follower));
    dict_t *xdata = copy ? dict_new() : NULL;

    if (xdata && !dict_set_bin(xdata, GF_FOLLOWER, copy, sizeof(*follower)))
        return xdata;
    if (xdata)
        dict_unref(xdata);
    GF_FREE(copy);
    return NULL;
}

/* Makes an fsync that waits a follower. Returns the write's xdata, or NULL. */
static inline dict_t *
gf_follow_with_fsync(call_stub_t *fsync)
{
    if (fsync->args.xdata)
        return NULL;
    fsync->args.xdata = gf_follower_xdata(
        &(gf_follower_t){.op = GF_FOP_FSYNC, .flags = fsync->args.datasync});
    return fsync->args.xdata ? dict_ref(fsync->args.xdata) : NULL;
}

/* In a write that ends before this offset: write-behind has acknowledged it,
 * so AFR may answer with GF_DEFERRED. */
#define GF_WRITTEN_BEHIND "glusterfs.written-behind"
#define GF_MOST_DEFERRED (128 * 1024)

#endif /* _CHAINS_H */
