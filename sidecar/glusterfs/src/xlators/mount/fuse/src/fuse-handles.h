/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _GF_FUSE_HANDLES_H_
#define _GF_FUSE_HANDLES_H_

/* Layer 5: open files and folders, with their locks and listings. */

#include <glusterfs/file-locks.h>

#include "fuse-coherence.h"

/* A handle's `base` is its first fd, whatever graph that has. */
typedef int (*fuse_handle_fn_t)(xlator_t *this, fd_t *base);
typedef int (*fuse_number_fn_t)(xlator_t *this, uint32_t number);

/* Who has a database open. Handles record it, and the highest counts. */
typedef enum {
    FUSE_USERS_NONE,
    FUSE_USERS_HERE,
    FUSE_USERS_ELSEWHERE,
} fuse_users_t;

/* fuse-holders.c */
fuse_users_t
fuse_holders_of(fuse_state_t *state, inode_t *inode, off_t byte);
void
fuse_report_holder(fuse_state_t *state, inode_t *subject, inode_t *locked,
                   off_t byte);

/* fuse-folder-locks.c */
void
fuse_folder_opened(fd_t *base, fuse_fd_ctx_t *fdctx, gf_boolean_t is_inherited);
void
fuse_folder_left(fuse_fd_ctx_t *fdctx, gf_boolean_t is_released);
gf_boolean_t
fuse_checks_folder_lock(fuse_state_t *state);
void
fuse_deny_folder(fuse_state_t *state);
void
fuse_folder_locks_advance(xlator_t *top);
void
fuse_folder_locks_resume(void);
void
fuse_folder_locks_offer(void);
int
fuse_folder_locks_inherit(xlator_t *this);
void
fuse_folder_locks_leave(void);
int
fuse_folder_locks_start(xlator_t *this);

/* fuse-write-errors.c */
void
fuse_write_lost(xlator_t *this, inode_t *inode, int error);
uint16_t
fuse_errors_count(uint64_t nodeid);
uint16_t
fuse_errors_sample(uint64_t nodeid);
int
fuse_error_since(uint64_t nodeid, uint16_t *count);
int
fuse_errors_check_and_advance(fuse_handle_record_t *handle);
void
fuse_errors_inherit(void);
int
fuse_end_sync(fuse_state_t *state, int error);

/* fuse-handles.c */
uint64_t
fuse_handle_new(xlator_t *this, fd_t *base);
void
fuse_handle_free(uint32_t handle);
gf_boolean_t
fuse_handle_exists(uint64_t handle);
fuse_handle_record_t *
fuse_handle_record(fd_t *base);
fd_t *
fuse_active_fd(fd_t *base);
void
fuse_handle_written(fuse_state_t *state);
void
fuse_handle_deferred(xlator_t *this, dict_t *xdata);
void
fuse_handle_drained(fd_t *base, uint64_t time);
int
fuse_handle_flushed(fuse_state_t *state);
int
fuse_handle_synced(fuse_state_t *state, int error);
int
fuse_each_handle(xlator_t *this, fuse_handle_fn_t function);
int
fuse_each_number(xlator_t *this, uint32_t first, uint32_t end,
                 fuse_number_fn_t function);
int
fuse_handles_inherit(xlator_t *this, inode_table_t *table);

/* fuse-reopen.c */
int
fuse_flush_writes(fd_t *fd);
void
fuse_follow_file(fd_t *fd);
int
fuse_open_file(xlator_t *top, uuid_t gfid, int flags, pid_t pid, fd_t **fd,
               struct iatt *attr);
void
fuse_give_fd(xlator_t *this, fd_t *base, fd_t *fd, struct iatt *attr,
             uint64_t time);
int
fuse_reopen(xlator_t *this, fd_t *base);
int
fuse_resolve_handle(fuse_state_t *state, fd_t *base);

/* fuse-listings.c */
void
fuse_listing_free(struct fuse_listing *listing);
void
fuse_list(fuse_state_t *state, fop_readdir_cbk_t reply);
int
fuse_listings_offer(xlator_t *this);
int
fuse_listing_inherit(xlator_t *this, fd_t *base);

/* fuse-file-locks.c */
gf_boolean_t
fuse_holds_range(fuse_state_t *state);
gf_boolean_t
fuse_mount_holds_range(fuse_state_t *state);
gf_boolean_t
fuse_exceeds_lock_limit(fuse_state_t *state);
void
fuse_record_lock(fuse_state_t *state, short type);
void
fuse_forget_locks(fd_t *base);
void
fuse_break_handle(xlator_t *this, fd_t *base);
int
fuse_handle_error(fuse_state_t *state);
void
fuse_review_locks(xlator_t *this);
void
fuse_follow_locks(xlator_t *this);
int
fuse_retake_locks(fd_t *base);
int
fuse_release_locks(fd_t *base, fd_t *former);
int
fuse_locks_offer(void);
int
fuse_locks_inherit(xlator_t *this);

/* fuse-databases.c */
gf_boolean_t
fuse_locks_database(fuse_state_t *state);
fuse_users_t
fuse_probed_users(fuse_state_t *state);
void
fuse_note_probe(fuse_state_t *state, fuse_users_t users);
fuse_users_t
fuse_database_users(fuse_state_t *state);
void
fuse_refresh_database(fuse_state_t *state);
gf_boolean_t
fuse_leaves_database(fuse_state_t *state);

/* fuse-lock-calls.c */
void
fuse_lock_resume(fuse_state_t *state);
gf_boolean_t
fuse_end_lock_waits(gf_boolean_t ends_all);
gf_boolean_t
fuse_interrupt_lock(xlator_t *this, uint64_t unique);

/* fuse-release.c */
void
fuse_handle_end(fd_t *base, fuse_fd_ctx_t *fdctx);
void
fuse_flush_before_release(fuse_state_t *state, fuse_resume_fn_t release);

/* fuse-bridge.c */
int
fuse_getlk_cbk(call_frame_t *frame, void *cookie, xlator_t *this,
               int32_t op_ret, int32_t op_errno, struct gf_flock *lock,
               dict_t *xdata);

#endif /* _GF_FUSE_HANDLES_H_ */
