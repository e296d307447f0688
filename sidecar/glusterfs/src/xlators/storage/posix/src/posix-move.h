/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _POSIX_MOVE_H
#define _POSIX_MOVE_H

#include <glusterfs/moves.h>

#include "posix.h"

/* A file that nobody had open, and whose opens wait until its batch ends. */
typedef struct {
    struct list_head list;
    struct list_head opens; /* the stubs that wait */
    char *mover;            /* its connection */
    uint64_t expires;       /* never during a step */
    inode_t *inode;
    int fd;
    /* Of a copy: counts as an open, so no lookup removes the link file. */
    fd_t *guard;
    mode_t mode;    /* that of the file when it does not move */
    dict_t *xattrs; /* likewise */
} posix_gate_t;

/* posix-open-gates.c */

posix_gate_t *
posix_gate_new(call_frame_t *frame, inode_t *inode);

posix_gate_t *
posix_gate_resume(call_frame_t *frame, inode_t *inode);

void
posix_gate_pause(posix_gate_t *gate);

void
posix_gate_end(posix_gate_t *gate);

int32_t
posix_open_at_gate(call_frame_t *frame, xlator_t *this, loc_t *loc,
                   int32_t flags, fd_t *fd, dict_t *xdata);

/* posix-move.c */

void
posix_add_own_mode(struct iatt *attr, const char *path, int fd);

void
posix_note_demand(call_frame_t *frame);

int
posix_prepare_acl(const char *path, int fd, data_t *acl);

int
posix_move(call_frame_t *frame, inode_table_t *table, dict_t *xdata,
           dict_t *reply);

/* posix-refill.c */

gf_boolean_t
posix_is_plain_file(struct stat *seen);

gf_boolean_t
posix_read_xattrs(int fd, dict_t *xattrs);

int
posix_unserialize_xattrs(char *packed, size_t length, dict_t **xattrs);

int
posix_publish(xlator_t *this, int folder, const char *name, uuid_t gfid,
              int fd);

#endif /* _POSIX_MOVE_H */
