/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _GF_FUSE_COHERENCE_H_
#define _GF_FUSE_COHERENCE_H_

/* Layer 4: keeps the kernel's caches right when other machines change files. */

#include "fuse-claims.h"

#define LEASE_SECONDS 300
/* A lease begins so long before its request: md-cache may answer with what it
 * has learned in this time. */
#define QUIET_TIME (3 * (uint64_t)GF_SEC_IN_NS)
/* How long a walk may take, with its wait for the lock of a busy folder. */
#define WALK_TIME (10 * (uint64_t)GF_SEC_IN_NS)

typedef struct {
    uint64_t heard; /* the bricks have reported all changes before this */
    gf_boolean_t from_all; /* and none was down */
    /* Of that round: */
    uint64_t load; /* the slowest brick's, in percent; over 100 is a queue */
    uint32_t active_scopes; /* the most that one brick knew */
    gf_boolean_t are_late;
    gf_boolean_t are_unknown; /* to a stock brick, as in an import */
} fuse_news_t;

/* Why a folder is listed ahead. */
typedef enum { FUSE_FOR_LOOKUPS, FUSE_FOR_READS, FUSE_PURPOSES } fuse_purpose_t;

/* The reply to a lookup that was sent ahead, with contents and a grant. */
typedef struct {
    uint64_t began;
    struct iatt attr;
    dict_t *xdata; /* with a reference; NULL if there is no reply */
} fuse_fetched_t;

/* Returns xdata with these keys, or NULL without memory. */
static inline dict_t *
fuse_keys(char *first, char *second)
{
    dict_t *xdata = dict_new();

    if (xdata && (dict_set_int8(xdata, first, 1) ||
                  (second && dict_set_int8(xdata, second, 1)))) {
        dict_unref(xdata);
        return NULL;
    }
    return xdata;
}

/* fuse-names.c */
void
fuse_names_init(void (*folder_expired)(xlator_t *this));
uint64_t
fuse_name_last_lost(inode_t *parent, const char *name);
void
fuse_mark_dentry_stale(xlator_t *this, inode_t *inode, fuse_node_t *node,
                       uint64_t time);
void
fuse_names_reported(xlator_t *this, data_t *reports);
gf_boolean_t
fuse_names_are_expired(int scope, uint64_t time, uint64_t nodeid);
gf_scopes_t
fuse_expiring_scopes(void);
void
fuse_guard_lost_names(xlator_t *this, int scope);
gf_boolean_t
fuse_folder_is_guarded(uint64_t nodeid);

/* fuse-lazy-opens.c */
gf_boolean_t
fuse_lazy_open_begin(fd_t *fd, fd_t *creator);
void
fuse_lazy_open_end(fd_t *fd);
void
fuse_lazy_opens_recall(unsigned char *gfid);
gf_boolean_t
fuse_has_recalled_opens(void);
void
fuse_lazy_opens_send(xlator_t *this);
gf_boolean_t
fuse_opens_own_file(fuse_state_t *state);

/* fuse-news.c */
uint64_t
fuse_last_change(uuid_t gfid, xlator_t *home);
fuse_news_t
fuse_news(xlator_t *home);
void
fuse_news_note_active(int scope, xlator_t *home);
void
fuse_news_ask(xlator_t *this, xlator_t *home);
void
fuse_news_ask_again(xlator_t *this);
void
fuse_news_renew(xlator_t *this, uint64_t age);
gf_boolean_t
fuse_news_are_from(xlator_t *this, xlator_t *home, uint64_t time);
uint64_t
fuse_news_watch(fuse_state_t *state);

/* fuse-recalls.c */
uint64_t
fuse_folder_entry_expiry(fuse_state_t *state, inode_t *parent,
                         const char *name);
void
fuse_finish_rename(fuse_state_t *state);

/* fuse-leases.c */
gf_boolean_t
fuse_lease_holds(fuse_node_t *node);
void
fuse_lease_inherit(fuse_node_t *node, inode_t *inode);
gf_boolean_t
fuse_lease_grant(fuse_state_t *state, fuse_node_t *node, inode_t *inode);
gf_boolean_t
fuse_take_grant(fuse_state_t *state, inode_t *inode);
void
fuse_leases_start(xlator_t *this);

/* fuse-lengths.c */
gf_boolean_t
fuse_node_exposes_zeros(fuse_node_t *node, struct iatt *attr);
gf_boolean_t
fuse_permissions_are_new(fuse_node_t *node, struct iatt *attr);
gf_boolean_t
fuse_length_needs_check(fuse_state_t *state, struct iatt *attr);
gf_boolean_t
fuse_length_is_unsafe(fuse_node_t *node, struct iatt *attr);
gf_boolean_t
fuse_pin_length(fuse_state_t *state, fuse_node_t *node, struct iatt *attr);
void
fuse_raise_pinned_length(fuse_state_t *state);
void
fuse_length_told(fuse_state_t *state, fuse_node_t *node, uint64_t length);
void
fuse_note_reading_thread(fuse_state_t *state, fuse_node_t *node);
void
fuse_await_answers(fuse_state_t *state);
void
fuse_raise_length(fuse_state_t *state);
void
fuse_contents_changed(fuse_state_t *state, off_t end);

/* fuse-xattr-lists.c */
void
fuse_xattrs_set(void);
void
fuse_xattrs_listed(fuse_state_t *state, inode_t *inode, struct iatt *attr);
gf_boolean_t
fuse_has_no_xattrs(fuse_state_t *state);

/* fuse-aliases.c */
gf_boolean_t
fuse_has_alias(fuse_state_t *state, struct iatt *attr);
void
fuse_drop_alias(fuse_state_t *state);
void
fuse_drop_alias_later(fuse_state_t *state, fuse_node_t *node);

/* fuse-coherence.c */
double
fuse_tell_name(fuse_state_t *state, inode_t *inode, inode_t *parent,
               const char *name, struct iatt *attr);
void
fuse_name_changed(fuse_state_t *state, loc_t *old, loc_t *new);
gf_boolean_t
fuse_is_forced_lookup(fuse_state_t *state);
gf_boolean_t
fuse_finds_renamed(fuse_state_t *state, struct iatt *attr);
gf_boolean_t
fuse_spares_lookup(fuse_state_t *state);
uint64_t
fuse_digest(struct iatt *attr);
uint64_t
fuse_stamp(struct iatt *attr);
gf_boolean_t
fuse_walks_must_ask(fuse_state_t *state, uint64_t folder);
double
fuse_tell_attr(fuse_state_t *state, inode_t *inode, struct iatt *attr);
gf_boolean_t
fuse_is_removed_folder(fuse_state_t *state, struct iatt *attr);
gf_boolean_t
fuse_mode_after_write(fuse_state_t *state, ia_prot_t *mode);
gf_boolean_t
fuse_caches_for_long(xlator_t *this, inode_t *inode);
void
fuse_node_forget(xlator_t *this, inode_t *inode);

/* fuse-check.c */
uint64_t
fuse_version_base(fuse_node_t *node, inode_t *inode);
void
fuse_check(fuse_state_t *state, fuse_resume_fn_t done);
void
fuse_check_replay(fuse_state_t *state, fuse_fetched_t *reply, uint32_t quiet);
void
fuse_check_forget(fuse_state_t *state);
fuse_state_t *
fuse_own_request(xlator_t *this, inode_t *inode);
void
fuse_free_own_request(fuse_state_t *state);
gf_boolean_t
fuse_check_is_due(fuse_state_t *state);
gf_boolean_t
fuse_refresh_is_due(fuse_state_t *state);
uint32_t
fuse_known_quiet(fuse_state_t *state);
uint32_t
fuse_open_needs_quiet(fuse_state_t *state);
gf_boolean_t
fuse_open_skips_check(fuse_state_t *state);
gf_boolean_t
fuse_open_follows_create(fuse_state_t *state);
gf_boolean_t
fuse_open_confirmed(fuse_state_t *state);
gf_boolean_t
fuse_open_is_granted(fuse_state_t *state);
gf_boolean_t
fuse_open_by_grant(fuse_state_t *state);
void
fuse_give_up_grant(xlator_t *this, inode_t *inode);
int
fuse_find_file(xlator_t *top, uuid_t gfid, loc_t *loc, struct iatt *attr);

/* fuse-settle.c */
void
fuse_pages_dropped(fuse_node_t *node, uint64_t at, uint64_t version);
gf_boolean_t
fuse_may_store(xlator_t *this);
gf_boolean_t
fuse_settle_open(fuse_state_t *state);
void
fuse_settle_ahead(fuse_state_t *state);
void
fuse_settle_size(fuse_state_t *state, fuse_resume_fn_t done);
void
fuse_settle_lock(fuse_state_t *state, fuse_resume_fn_t done);
void
fuse_refresh_file(xlator_t *this, inode_t *inode);
void
fuse_settle_reader(fuse_state_t *state, fuse_resume_fn_t done);
void
fuse_settle_getattr(fuse_state_t *state, fuse_resume_fn_t done);
void
fuse_settle_append(fuse_state_t *state, fuse_resume_fn_t done);

/* fuse-ahead.c */
void
fuse_keep_ahead(inode_t *folder, gf_dirent_t *entry, uint64_t listed,
                fuse_fetched_t *fetched);
void
fuse_expire_ahead(void);
void
fuse_note_unnamed(inode_t *folder);
inode_t *
fuse_find_ahead(inode_t *folder, const char *name, fuse_fetched_t *fetched);
gf_boolean_t
fuse_may_list_ahead(fuse_state_t *state, inode_t *folder,
                    fuse_purpose_t purpose);
call_frame_t *
fuse_frame_ahead(fuse_state_t *state, glusterfs_fop_t op);
int
fuse_list_ahead(fuse_state_t *state, inode_t *folder, fuse_purpose_t purpose,
                int most, gf_dirent_t *files);

/* fuse-first-lookups.c */
void
fuse_note_found(fuse_state_t *state);
gf_boolean_t
fuse_looks_ahead(fuse_state_t *state, fuse_resume_fn_t done);

/* fuse-first-reads.c */
gf_boolean_t
fuse_checks_first(fuse_state_t *state, uint32_t quiet, fuse_resume_fn_t open);
gf_boolean_t
fuse_lookup_ask_grant(fuse_state_t *state);
void
fuse_lookup_granted(fuse_state_t *state, inode_t *inode);

/* fuse-readers.c */
void
fuse_watch_reader(fuse_node_t *node, inode_t *inode);
int
fuse_readers_start(xlator_t *this);

/* fuse-short-reads.c */
void
fuse_list_read(fuse_state_t *state);
void
fuse_unlist_read(fuse_state_t *state);
gf_boolean_t
fuse_delays_read(fuse_state_t *state, struct iovec *found, int count);

/* fuse-opens.c */
void
fuse_count_open(xlator_t *this, fd_t *fd, inode_t *inode, gf_boolean_t created);
void
fuse_count_release(xlator_t *this, fuse_fd_ctx_t *fdctx);
void
fuse_open_has_returned(xlator_t *this, fd_t *fd);
gf_boolean_t
fuse_is_open(fuse_state_t *state);
gf_boolean_t
fuse_has_writer(fuse_state_t *state);
gf_boolean_t
fuse_may_have_filled_holes(fuse_state_t *state);
void
fuse_note_lock(fuse_state_t *state);
gf_boolean_t
fuse_was_locked(fuse_state_t *state);
gf_boolean_t
fuse_needs_direct_io(fuse_state_t *state, fd_t *fd, struct iatt *attr);
gf_boolean_t
fuse_asks_for_own_file(fuse_state_t *state, fuse_resume_fn_t open);

/* fuse-programs.c */
gf_boolean_t
fuse_runs_elsewhere(fuse_state_t *state);
void
fuse_deny_busy_program(fuse_state_t *state);

/* fuse-paths.c */
void
fuse_note_refusal(uint32_t thread);
void
fuse_begin_taking(fuse_state_t *state);
void
fuse_end_taking(fuse_state_t *state, gf_boolean_t is_taken);
void
fuse_forget_taken_file(fuse_state_t *state);
gf_boolean_t
fuse_checks_taken_name(fuse_state_t *state);
gf_boolean_t
fuse_has_news(fuse_state_t *state);
gf_boolean_t
fuse_checks_path(fuse_state_t *state);
void
fuse_finish_lock(fuse_state_t *state);

/* fuse-lock-names.c */
void
fuse_note_contended(void);
gf_boolean_t
fuse_may_follow_holder(fuse_state_t *state);
gf_boolean_t
fuse_follow_holder(fuse_state_t *state, struct _call_stub *reply);
gf_boolean_t
fuse_meets_guard(fuse_state_t *state);
gf_boolean_t
fuse_await_guard(fuse_state_t *state, struct _call_stub *reply);

/* fuse-twins.c */
gf_boolean_t
fuse_may_need_twin(fuse_state_t *state, struct iatt *attr);
gf_boolean_t
fuse_consider_twin(fuse_state_t *state, struct _call_stub *reply);
uint64_t
fuse_twin_looked_up(fuse_state_t *state, inode_t *inode, struct iatt *attr);

/* fuse-raced-names.c */
gf_boolean_t
fuse_renames_to_itself(fuse_state_t *state);
gf_boolean_t
fuse_repeats_call(fuse_state_t *state, int error);
void
fuse_expect_repetition(uint32_t thread);
int
fuse_missing_name_error(fuse_state_t *state);

/* fuse-rename-lock.c */
gf_boolean_t
fuse_locks_rename(fuse_state_t *state);
void
fuse_unlock_rename(fuse_state_t *state);

/* fuse-turns.c */
gf_boolean_t
fuse_has_window(fuse_state_t *state);
void
fuse_take_turn(fuse_state_t *state, fuse_resume_fn_t resume);
void
fuse_end_turn(fuse_state_t *state);
void
fuse_limit_write_behind(fuse_state_t *state);
int
fuse_turns_start(xlator_t *this);

#endif /* _GF_FUSE_COHERENCE_H_ */
