/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* A change of a file's extended attributes waits for the file's move, as a
 * chmod does: see dht_hold(). */

#include "dht-attributes.h"

/* All four calls have this reply. */
static int
dht_held_xattr_cbk(call_frame_t *frame, void *holder, xlator_t *this,
                   int op_ret, int op_errno, dict_t *xdata)
{
    dht_let_go(holder);
    STACK_UNWIND_STRICT(setxattr, frame, op_ret, op_errno, xdata);
    return 0;
}

#define WIND_HELD(frame, this, fop, args...)                       \
    do {                                                           \
        call_frame_t *holder = dht_holder(frame);                  \
                                                                   \
        STACK_WIND_COOKIE(frame, dht_held_xattr_cbk, holder, this, \
                          this->fops->fop, args);                  \
    } while (0)

static int
dht_held_setxattr(call_frame_t *frame, xlator_t *this, loc_t *loc,
                  dict_t *xattrs, int flags, dict_t *xdata)
{
    WIND_HELD(frame, this, setxattr, loc, xattrs, flags, xdata);
    return 0;
}

static int
dht_held_fsetxattr(call_frame_t *frame, xlator_t *this, fd_t *fd,
                   dict_t *xattrs, int flags, dict_t *xdata)
{
    WIND_HELD(frame, this, fsetxattr, fd, xattrs, flags, xdata);
    return 0;
}

static int
dht_held_removexattr(call_frame_t *frame, xlator_t *this, loc_t *loc,
                     const char *key, dict_t *xdata)
{
    WIND_HELD(frame, this, removexattr, loc, key, xdata);
    return 0;
}

static int
dht_held_fremovexattr(call_frame_t *frame, xlator_t *this, fd_t *fd,
                      const char *key, dict_t *xdata)
{
    WIND_HELD(frame, this, fremovexattr, fd, key, xdata);
    return 0;
}

gf_boolean_t
dht_holds_setxattr(call_frame_t *frame, loc_t *loc, fd_t *fd, dict_t *xattrs,
                   int flags, dict_t *xdata)
{
    inode_t *inode = fd ? fd->inode : loc->inode;
    call_stub_t *stub = NULL;

    if (!dht_must_hold(frame, inode) || !dht_has_app_xattr(xattrs))
        return _gf_false;
    stub = fd ? fop_fsetxattr_stub(frame, dht_held_fsetxattr, fd, xattrs, flags,
                                   xdata)
              : fop_setxattr_stub(frame, dht_held_setxattr, loc, xattrs, flags,
                                  xdata);
    if (dht_hold(frame, inode, stub))
        STACK_UNWIND_STRICT(setxattr, frame, -1, ENOMEM, NULL);
    return _gf_true;
}

gf_boolean_t
dht_holds_removexattr(call_frame_t *frame, loc_t *loc, fd_t *fd,
                      const char *key, dict_t *xdata)
{
    inode_t *inode = fd ? fd->inode : loc->inode;
    call_stub_t *stub = NULL;

    if (!dht_must_hold(frame, inode) || !dht_is_app_xattr(key))
        return _gf_false;
    if (fd)
        stub = fop_fremovexattr_stub(frame, dht_held_fremovexattr, fd, key,
                                     xdata);
    else
        stub = fop_removexattr_stub(frame, dht_held_removexattr, loc, key,
                                    xdata);
    if (dht_hold(frame, inode, stub))
        STACK_UNWIND_STRICT(removexattr, frame, -1, ENOMEM, NULL);
    return _gf_true;
}

/* -- additions, as to the meter of a claim */

static int
dht_held_xattrop_cbk(call_frame_t *frame, void *holder, xlator_t *this,
                     int op_ret, int op_errno, dict_t *sums, dict_t *xdata)
{
    dht_let_go(holder);
    STACK_UNWIND_STRICT(xattrop, frame, op_ret, op_errno, sums, xdata);
    return 0;
}

static int
dht_held_xattrop(call_frame_t *frame, xlator_t *this, loc_t *loc,
                 gf_xattrop_flags_t flags, dict_t *xattrs, dict_t *xdata)
{
    call_frame_t *holder = dht_holder(frame);

    STACK_WIND_COOKIE(frame, dht_held_xattrop_cbk, holder, this,
                      this->fops->xattrop, loc, flags, xattrs, xdata);
    return 0;
}

gf_boolean_t
dht_holds_xattrop(call_frame_t *frame, loc_t *loc, gf_xattrop_flags_t flags,
                  dict_t *xattrs, dict_t *xdata)
{
    call_stub_t *stub = NULL;

    if (!dht_must_hold(frame, loc->inode) || !dht_has_app_xattr(xattrs))
        return _gf_false;
    stub = fop_xattrop_stub(frame, dht_held_xattrop, loc, flags, xattrs, xdata);
    if (dht_hold(frame, loc->inode, stub))
        STACK_UNWIND_STRICT(xattrop, frame, -1, ENOMEM, NULL, NULL);
    return _gf_true;
}
