/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* The names that have lately left this brick for another set, by a move of
 * their file or by a rename that has replaced it. A listing that was under way
 * may have found them on neither: see dht-listing.c. */

#include <glusterfs/moves.h>
#include <glusterfs/syscall.h>

#include "posix.h"

#define RING 65536
#define MOST_REPLY_BYTES (512 * 1024)

typedef struct {
    uuid_t folder;
    uint64_t time;
    char *name;
} departure_t;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static departure_t ring[RING];
static uint64_t next;
static uint64_t known_since; /* the ring has all later departures */

/* Call it if departures until now may be unknown. */
void
posix_departures_begin(void)
{
    pthread_mutex_lock(&mutex);
    known_since = gf_moves_now_ms();
    pthread_mutex_unlock(&mutex);
}

/* Call it after the other set lists the file, and before this one stops to. */
void
posix_name_departs(uuid_t folder, const char *name)
{
    char *copy = strdup(name); /* the ring outlives the translator's accounts */
    departure_t *slot = NULL;

    if (!copy) {
        posix_departures_begin();
        return;
    }
    pthread_mutex_lock(&mutex);
    slot = &ring[next++ % RING];
    known_since = max(known_since, slot->time);
    free(slot->name);
    slot->name = copy;
    slot->time = gf_moves_now_ms();
    gf_uuid_copy(slot->folder, folder);
    pthread_mutex_unlock(&mutex);
}

/* The same for all names of a file. */
void
posix_file_departs(int fd)
{
    char *keys = GF_MALLOC(XATTR_LIST_MAX, gf_posix_mt_char);
    ssize_t length = keys ? sys_flistxattr(fd, keys, XATTR_LIST_MAX) : -1;
    char path[GF_UUID_BUF_SIZE + NAME_MAX + 2]; /* GFID/name */
    nlink_t links = 1;                          /* the handle */
    struct stat seen;
    ssize_t size = 0;
    ssize_t at = 0;
    uuid_t folder;

    /* No listing has a link file. */
    if (!sys_fstat(fd, &seen) && seen.st_mode == (S_IFREG | S_ISVTX)) {
        GF_FREE(keys);
        return;
    }
    for (at = 0; at < length; at += strlen(keys + at) + 1) {
        if (strncmp(keys + at, GFID2PATH_XATTR_KEY_PREFIX,
                    SLEN(GFID2PATH_XATTR_KEY_PREFIX)))
            continue;
        size = sys_fgetxattr(fd, keys + at, path, sizeof(path) - 1);
        if (size <= UUID_CANONICAL_FORM_LEN)
            continue;
        path[size] = path[UUID_CANONICAL_FORM_LEN] = '\0';
        if (!gf_uuid_parse(path, folder)) {
            posix_name_departs(folder, path + UUID_CANONICAL_FORM_LEN + 1);
            links++;
        }
    }
    GF_FREE(keys);
    /* The attributes have no room for very many names. */
    if (sys_fstat(fd, &seen) || links < seen.st_nlink)
        posix_departures_begin();
}

/* Writes the latest departures, and returns the value of GF_DEPARTED_REACH. */
static uint64_t
__posix_list_departures(uuid_t folder, uint32_t window, char **out,
                        size_t *length)
{
    uint64_t now = gf_moves_now_ms();
    uint64_t position = next;
    departure_t *one = NULL;
    uint32_t age = 0;
    size_t size = 0;

    while (position > next - min(next, RING)) {
        one = &ring[--position % RING];
        if (one->time < known_since)
            break;
        if (now - one->time > window)
            return now - one->time;
        if (memcmp(one->folder, folder, sizeof(uuid_t)))
            continue;
        size = sizeof(age) + strlen(one->name) + 1;
        if (!*out)
            *out = GF_MALLOC(MOST_REPLY_BYTES, gf_posix_mt_char);
        if (!*out || *length + size > MOST_REPLY_BYTES)
            return now - one->time;
        age = htobe32(now - one->time);
        memcpy(*out + *length, &age, sizeof(age));
        strcpy(*out + *length + sizeof(age), one->name);
        *length += size;
    }
    return now - known_since;
}

/* Returns the xdata for the end of a folder, or NULL without memory. Call it
 * after the attributes of the last entries are read. */
dict_t *
posix_departures_reply(xlator_t *this, uuid_t folder, uint32_t window)
{
    struct posix_private *priv = this->private;
    dict_t *reply = dict_new();
    char *names = NULL;
    size_t length = 0;
    uint64_t reach = 0;

    if (!reply)
        return NULL;
    pthread_mutex_lock(&mutex);
    reach = __posix_list_departures(folder, window, &names, &length);
    pthread_mutex_unlock(&mutex);

    if (dict_set_uint64(reply, GF_DEPARTED_REACH, reach) ||
        dict_set_int32(reply, GF_STAYING_SETS, priv->staying_sets) ||
        (names && dict_set_bin(reply, GF_DEPARTED, names, length))) {
        GF_FREE(names);
        dict_unref(reply);
        return NULL;
    }
    return reply;
}
