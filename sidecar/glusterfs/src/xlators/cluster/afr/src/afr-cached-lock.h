/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _AFR_CACHED_LOCK_H
#define _AFR_CACHED_LOCK_H

#include <glusterfs/monotonic.h>
#include <glusterfs/call-stub.h>
#include <glusterfs/defaults.h>
#include <glusterfs/cached-locks.h>
#include <glusterfs/chains.h>
#include <glusterfs/sharing.h>

#include "afr-transaction.h"

/* A lock goes after this time without a change. */
#define AFR_FILE_IDLE ((uint64_t)GF_SEC_IN_NS / 10)
#define AFR_FOLDER_IDLE ((uint64_t)GF_SEC_IN_NS / 2)

#define AFR_ALL_CHILDREN(priv) ((1ULL << (priv)->child_count) - 1)

struct afr_cached;

/* What differs between the lock of a file and that of a folder. */
typedef struct {
    void (*send)(struct afr_cached *cached); /* what is deferred */
    void (*release)(struct afr_cached *cached);
    void (*released)(struct afr_cached *cached); /* or NULL */
} afr_cached_kind_t;

typedef struct afr_cached {
    struct list_head list; /* in priv->cached */
    const afr_cached_kind_t *kind;
    enum { AFR_TAKING, AFR_HELD, AFR_RELEASING } state;
    gf_boolean_t must_go; /* after the last user */
    unsigned int event_generation;
    afr_inode_ctx_t *ctx;
    loc_t loc;
    call_frame_t *owner;
    struct list_head users;   /* transactions */
    struct list_head waiters; /* stubs, for the release or the attributes */
    uint64_t locked;          /* children, a bit each */
    uint64_t since;
    int pending;                  /* answers */
    struct afr_cached *next_idle; /* of those that go together */

    /* Of a folder. */
    call_frame_t *taker;
    afr_local_t *remover; /* the rmdir for which it stays */
    uint64_t asked;
    int8_t promise; /* the least of the children's GF_CACHES_LOCK */
    struct afr_names *names;

    /* Of a file. */
    fd_t *fd;
    uint64_t failed;       /* children that keep their mark */
    gf_boolean_t is_lent;  /* at the release: DHT has the lock against a move */
    uint64_t folder_since; /* of the lock under which it was made, or 0 */
    struct iatt attr;
    gf_boolean_t has_attr;
    gf_boolean_t is_attr_unsure; /* until a change runs alone */
    gf_boolean_t has_new_names;
    gf_boolean_t was_awaited; /* as by a close: no more is deferred */
    call_frame_t *deferred;   /* sends `contents`, then `valid` */
    gf_boolean_t is_sending;
    int32_t valid;              /* the deferred parts of attr */
    gf_boolean_t is_only_ctime; /* that they change */
    struct {
        struct iobref *buffer; /* or NULL */
        struct iovec bytes;    /* the last of the file */
        struct timespec stamp; /* of the last write */
        unsigned int stamp_flags;
        dict_t *xdata;    /* of the write, while it runs */
        struct iatt attr; /* that the program has seen */
    } contents;
} afr_cached_lock_t;

/* Guards all cached locks. Functions that begin with __ need it. */
extern pthread_mutex_t afr_cached_mutex;

/* Each of these files calls only those before it. */

/* afr-cached-lock.c */

afr_inode_ctx_t *
afr_cached_enter(xlator_t *this, inode_t *inode);
void
afr_cached_leave(afr_cached_lock_t *cached);
gf_boolean_t
afr_may_cache(call_frame_t *frame);
afr_cached_lock_t *
__afr_cached_new(call_frame_t *frame, afr_inode_ctx_t *ctx, inode_t *inode,
                 const afr_cached_kind_t *kind);
gf_boolean_t
__afr_cached_holds(afr_cached_lock_t *cached);
void
__afr_cached_add_user(afr_cached_lock_t *cached, afr_local_t *local);
void
afr_cached_use(call_frame_t *frame);
void
afr_cached_release_answered(afr_cached_lock_t *cached);
void
afr_resume_all(struct list_head *stubs);
gf_boolean_t
afr_cached_wait(afr_cached_lock_t *cached, call_stub_t *stub);
void
afr_cached_yield(xlator_t *this, inode_t *inode);
void
afr_cached_contended(xlator_t *this, uuid_t gfid, gf_boolean_t is_folder);

/* afr-cached-names.c */

struct afr_names *
__afr_names_new(afr_cached_lock_t *cached, int unanswered);
void
__afr_names_add_user(struct afr_names *names, afr_local_t *user);
void
__afr_names_unref(struct afr_names *names);
void
afr_names_ask(xlator_t *this, struct afr_names *names, inode_t *folder);
gf_boolean_t
__afr_names_may_have(struct afr_names *names, uint32_t hash);

/* afr-cached-folder.c */

extern const afr_cached_kind_t afr_cached_folder;

gf_boolean_t
afr_folder_lock(call_frame_t *frame);
void
afr_folder_unreserve(afr_local_t *local, xlator_t *this);
gf_boolean_t
afr_folder_lacks(call_frame_t *frame, xlator_t *this);

/* afr-cached-attributes.c */

void
__afr_attr_changes(afr_cached_lock_t *cached, afr_local_t *local);
void
__afr_attr_changed(afr_cached_lock_t *cached, afr_local_t *local);
gf_boolean_t
__afr_attr_may_defer(afr_cached_lock_t *cached);
gf_boolean_t
__afr_attr_answer_deferred(afr_cached_lock_t *cached, call_frame_t *frame,
                           struct iatt *after);
gf_boolean_t
__afr_attr_defer(afr_cached_lock_t *cached, call_frame_t *frame);
void
afr_attr_send(afr_cached_lock_t *cached, struct iatt *attr, dict_t *xdata);
gf_boolean_t
afr_attr_known(xlator_t *this, inode_t *inode, dict_t *xdata,
               struct iatt *attr);
gf_boolean_t
afr_attr_answers_owner(call_frame_t *frame, inode_t *inode, dict_t *xdata);
void
afr_attr_distrust(xlator_t *this, inode_t *inode);
afr_cached_lock_t *
afr_attr_deferred(xlator_t *this, inode_t *inode);
gf_boolean_t
afr_attr_delay_listing(call_frame_t *frame, fd_t *fd, size_t size, off_t offset,
                       dict_t *xdata);
gf_boolean_t
afr_attr_end_flush(call_frame_t *frame, fd_t *fd, dict_t *xdata);
int
afr_attr_error(xlator_t *this, fd_t *fd);

/* afr-cached-contents.c */

gf_boolean_t
__afr_contents_defer(afr_cached_lock_t *cached, call_frame_t *frame);
void
afr_contents_send(afr_cached_lock_t *cached);

/* afr-cached-file.c */

extern const afr_cached_kind_t afr_cached_file;

void
__afr_file_created(afr_cached_lock_t *cached, afr_local_t *local);
gf_boolean_t
afr_file_lock(call_frame_t *frame);
gf_boolean_t
afr_file_delays_names(call_frame_t *frame);
gf_boolean_t
afr_file_lends_lock(call_frame_t *frame, const char *domain, loc_t *loc,
                    struct gf_flock *flock);

/* afr-cached-transactions.c */

gf_boolean_t
afr_cached_lock(call_frame_t *frame);
void
afr_cached_answered(afr_local_t *local, xlator_t *this);
void
afr_cached_unlock(afr_local_t *local, xlator_t *this);

/* At the start of a fop that could show or overtake deferred changes:
 * returns, and calls it again once they have arrived. */
#define AFR_AWAIT_ATTRIBUTES(inode, fop, args...)                            \
    do {                                                                     \
        afr_cached_lock_t *_kept = afr_attr_deferred(this, inode);           \
                                                                             \
        if (_kept &&                                                         \
            afr_cached_wait(_kept,                                           \
                            fop_##fop##_stub(frame, this->fops->fop, args))) \
            return 0;                                                        \
        if (_kept)                                                           \
            return default_##fop##_failure_cbk(frame, ENOMEM);               \
    } while (0)

#endif /* _AFR_CACHED_LOCK_H */
