/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _DHT_ATTRIBUTES_H
#define _DHT_ATTRIBUTES_H

#include "dht-common.h"

/* dht-held-xattrs.c. These return whether they have taken the call over. The
 * first two get either `loc` or `fd`. */
gf_boolean_t
dht_holds_setxattr(call_frame_t *frame, loc_t *loc, fd_t *fd, dict_t *xattrs,
                   int flags, dict_t *xdata);
gf_boolean_t
dht_holds_removexattr(call_frame_t *frame, loc_t *loc, fd_t *fd,
                      const char *key, dict_t *xdata);
gf_boolean_t
dht_holds_xattrop(call_frame_t *frame, loc_t *loc, gf_xattrop_flags_t flags,
                  dict_t *xattrs, dict_t *xdata);

/* dht-attributes.c */
gf_boolean_t
dht_is_app_xattr(const char *key);
gf_boolean_t
dht_has_app_xattr(dict_t *xattrs);
void
dht_copy_permissions(struct iatt *to, struct iatt *from);

/* These need a synctask, and return a negative errno if they fail. */
int
dht_add_xattrs_of(xlator_t *set, loc_t *loc, dict_t *into);
int
dht_drop_other_xattrs(xlator_t *set, loc_t *loc, dict_t *wanted);
int
dht_align_folder(xlator_t *this, loc_t *loc, struct iatt *attr);

#endif /* _DHT_ATTRIBUTES_H */
