/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Who makes a change, and when: for the news, the lost names and the recalls.
 */

#include <glusterfs/monotonic.h>

#include "server.h"
#include "server-helpers.h"

uint64_t
server_now_ms(void)
{
    return gf_now_ns() / GF_MS_IN_NS;
}

/* A heal is nobody's own change, even if a client runs it. */
uint64_t
server_client_of(call_frame_t *frame)
{
    client_t *client = frame->root->client;
    uint64_t hash = 14695981039346656037ULL; /* FNV-1a */
    const char *letter = NULL;

    if (!client || frame->root->pid < 0)
        return SERVER_NOBODY;
    for (letter = client->client_uid; *letter; letter++)
        hash = (hash ^ (unsigned char)*letter) * 1099511628211ULL;
    return hash;
}
