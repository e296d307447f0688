/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _MONOTONIC_H
#define _MONOTONIC_H

#include <glusterfs/common-utils.h>
#include <glusterfs/timespec.h>

/* For deadlines and ages within one process. */
static inline uint64_t
gf_now_ns(void)
{
    struct timespec now;

    timespec_now(&now);
    return now.tv_sec * (uint64_t)GF_SEC_IN_NS + now.tv_nsec;
}

#endif /* _MONOTONIC_H */
