/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* A brick keeps a time that is later than a change's stamp, because requests
 * overtake each other. If that time lies in the future, it came from another
 * clock, and hides the change. The client then stamps the entry again before it
 * answers. Unlike a brick, it can give all copies the same time. */

#include <glusterfs/volume-clock.h>

#include "utime-helpers.h"

#define SECOND GF_NANOSECONDS(1, 0)
/* Sets nothing. Without any flag, a brick would clear the setuid bit. */
#define ONLY_STAMP GF_ATTR_MTIME_NOW

static struct timespec
utime_timespec(int64_t time)
{
    return (struct timespec){time / SECOND, time % SECOND};
}

void
gl_timespec_get(struct timespec *ts)
{
    *ts = utime_timespec(gf_clock_now());
}

/* utimes() takes dates that have too many nanoseconds for an integer. */
static int64_t
utime_nanoseconds(int64_t seconds, uint32_t fraction)
{
    return GF_NANOSECONDS(max(min(seconds, INT64_MAX / SECOND - 1), 0),
                          fraction);
}

/* Returns a frame for a request of our own, or NULL. The caller wipes loc. */
static call_frame_t *
utime_own_frame(call_frame_t *frame, uuid_t gfid, loc_t *loc)
{
    xlator_t *top = frame->this->graph->top;
    call_frame_t *own = NULL;

    gf_uuid_copy(loc->gfid, gfid);
    if (!top->itable || !(loc->inode = inode_find(top->itable, gfid)) ||
        loc_path(loc, NULL) < 0 || !(own = copy_frame(frame)))
        return NULL;
    own->root->uid = own->root->gid = own->root->flags = 0;
    return own;
}

static int32_t
utime_refreshed(call_frame_t *frame, void *cookie, xlator_t *this,
                int32_t op_ret, int32_t op_errno, inode_t *inode,
                struct iatt *attr, dict_t *xdata, struct iatt *parent)
{
    STACK_DESTROY(frame->root);
    return 0;
}

/* A client that only writes to open files would never hear the bricks' time. */
void
utime_refresh_clock(call_frame_t *frame)
{
    xlator_t *child = FIRST_CHILD(frame->this);
    uuid_t root = {[15] = 1};
    call_frame_t *own = NULL;
    loc_t loc = {0};

    if (!gf_clock_needs_lookup())
        return;
    if ((own = utime_own_frame(frame, root, &loc)))
        STACK_WIND(own, utime_refreshed, child, child->fops->lookup, &loc,
                   NULL);
    loc_wipe(&loc);
}

/* Returns the MDATA flags of the times that need a new stamp, or 0. It puts
 * that stamp into the frame and the attributes. */
int
utime_hidden_times(call_frame_t *frame, struct iatt *attr, int mtime_flag)
{
    call_stack_t *root = frame->root;
    int64_t stamp = GF_NANOSECONDS(root->ctime.tv_sec, root->ctime.tv_nsec);
    int64_t ctime = 0, mtime = 0, latest = 0;
    gf_boolean_t sets_mtime = _gf_false;

    if (!attr || !attr->ia_ctime)
        return 0;
    ctime = utime_nanoseconds(attr->ia_ctime, attr->ia_ctime_nsec);
    mtime = utime_nanoseconds(attr->ia_mtime, attr->ia_mtime_nsec);
    sets_mtime = (root->flags & mtime_flag) || mtime == stamp; /* by touch */
    latest = sets_mtime ? max(ctime, mtime) : ctime;
    if (latest <= stamp)
        return 0;

    /* A time that has passed is that of a change which ran beside this one. */
    int64_t now = gf_clock_now();
    if (latest <= now)
        return 0;

    stamp = max(stamp, now);
    /* A brick replaces only what is further ahead, in whole seconds. */
    if (ctime >= stamp && ctime <= stamp + GF_CLOCK_MOST_AHEAD + SECOND)
        stamp = ctime + 1000; /* still later as a floating-point number */
    gf_clock_advance(stamp);

    root->ctime = utime_timespec(stamp);
    attr->ia_ctime = root->ctime.tv_sec;
    attr->ia_ctime_nsec = root->ctime.tv_nsec;
    if (!sets_mtime)
        return MDATA_CTIME;
    attr->ia_mtime = attr->ia_ctime;
    attr->ia_mtime_nsec = attr->ia_ctime_nsec;
    return MDATA_CTIME | MDATA_MTIME;
}

/* The change itself is made, so it succeeds whatever becomes of its stamp. */
static int32_t
utime_restamped(call_frame_t *frame, void *reply, xlator_t *this,
                int32_t op_ret, int32_t op_errno, struct iatt *before,
                struct iatt *after, dict_t *xdata)
{
    if (op_ret < 0 && op_errno != ENOENT && op_errno != ESTALE)
        gf_log(this->name, GF_LOG_WARNING,
               "a changed entry keeps its time in the future: %s",
               strerror(op_errno));
    call_resume(reply);
    STACK_DESTROY(frame->root);
    return 0;
}

/* Sends the frame's stamp, and then resumes the reply. */
int
utime_restamp(call_frame_t *frame, struct iatt *attr, int times,
              call_stub_t *reply)
{
    xlator_t *child = FIRST_CHILD(frame->this);
    struct iatt nothing = {0};
    loc_t loc = {0};
    call_frame_t *own = utime_own_frame(frame, attr->ia_gfid, &loc);

    if (own) {
        own->root->flags = times;
        STACK_WIND_COOKIE(own, utime_restamped, reply, child,
                          child->fops->setattr, &loc, &nothing, ONLY_STAMP,
                          NULL);
    } else {
        call_resume(reply);
    }
    loc_wipe(&loc);
    return 0;
}
