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
    /* DHT takes a step of an application's rename across sets as root. */
    gf_boolean_t is_rename = frame->root->op == GF_FOP_RENAME &&
                             frame->root->pid == GF_CLIENT_PID_NO_ROOT_SQUASH;

    if (!client || (frame->root->pid < 0 && !is_rename))
        return SERVER_NOBODY;
    for (letter = client->client_uid; *letter; letter++)
        hash = (hash ^ (unsigned char)*letter) * 1099511628211ULL;
    return hash;
}
