/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Maps the record of the session, and reports to the process that keeps it. */

#include <stdarg.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include <glusterfs/syscall.h>

#include "fuse-session.h"

/* Three descriptors, from a parent that has mounted the device itself: the
 * device, the file of the record, and a socket for reports. */
#define VARIABLE "GLUSTERFS_FUSE_SESSION"

fuse_session_t *fuse_session;
_Atomic gf_boolean_t fuse_is_taking_over;
static int file = -1;
static int reports = -1;

gf_boolean_t
fuse_session_is_kept(void)
{
    return reports >= 0;
}

/* Never waits: the parent may be stuck. */
void
fuse_session_report(const char *format, ...)
{
    char text[1024];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (fuse_session_is_kept())
        send(reports, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void
fuse_session_format(fuse_session_t *session)
{
    pthread_mutexattr_t attr;

    pthread_mutexattr_init(&attr);
    pthread_mutexattr_setpshared(&attr, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setrobust(&attr, PTHREAD_MUTEX_ROBUST);
    pthread_mutex_init(&session->server, &attr);
    pthread_mutex_init(&session->successor, &attr);
    pthread_mutexattr_destroy(&attr);
    session->request_end = session->handle_end = FUSE_FIRST_RECORD;
    session->node_end = FUSE_FIRST_RECORD;
    session->has_signed_inodes = 1;
    session->version = FUSE_SESSION_VERSION;
}

static gf_boolean_t
fuse_session_was_used(fuse_session_t *session)
{
    return session->agreed.major || session->request_end > FUSE_FIRST_RECORD ||
           session->nodes[FUSE_FIRST_RECORD].lookups;
}

/* Sets priv->fd if the session is kept. Returns 0, or -1 and logs why. */
int
fuse_session_attach(xlator_t *this)
{
    fuse_private_t *priv = this->private;
    const char *given = getenv(VARIABLE);
    uint32_t version = 0;

    if (!given)
        file = memfd_create("glusterfs-session", MFD_CLOEXEC);
    else if (sscanf(given, "%d,%d,%d", &priv->fd, &file, &reports) != 3)
        file = -1;

    if (sys_pread(file, &version, sizeof(version), 0) > 0 && version &&
        version != FUSE_SESSION_VERSION) {
        fuse_session_report(
            "failed the mount's state has version %u, and this client reads %u",
            version, FUSE_SESSION_VERSION);
        return -1;
    }
    if (sys_ftruncate(file, sizeof(*fuse_session)) ||
        (fuse_session = mmap(NULL, sizeof(*fuse_session),
                             PROT_READ | PROT_WRITE, MAP_SHARED, file, 0)) ==
            MAP_FAILED) {
        gf_log(this->name, GF_LOG_ERROR, "cannot map the session: %s",
               strerror(errno));
        return -1;
    }
    fcntl(file, F_SETFD, FD_CLOEXEC);
    madvise(fuse_session, sizeof(*fuse_session), MADV_DONTDUMP);
    if (!version && fuse_session_was_used(fuse_session)) {
        fuse_session_report("failed " FUSE_DAMAGED "it has no version");
        return -1;
    }
    if (!version)
        fuse_session_format(fuse_session);
    return 0;
}

/* Returns how much of the record has ever been touched. */
uint64_t
fuse_session_bytes(void)
{
    struct stat attr;

    return sys_fstat(file, &attr) ? sizeof(*fuse_session)
                                  : attr.st_blocks * 512;
}

/* The limits are far beyond what a client's memory holds. */
uint32_t
fuse_take_record(fuse_free_list_t *list, uint32_t *end, uint32_t most)
{
    if (list->count)
        return list->numbers[--list->count];
    if (*end == most)
        GF_ABORT("the session has no free record");
    return (*end)++;
}

/* Without memory, the number stays unused. */
void
fuse_free_record(fuse_free_list_t *list, uint32_t number)
{
    size_t room = max(2 * list->room, 1024);
    uint32_t *numbers = NULL;

    if (list->count == list->room) {
        if (!(numbers = realloc(list->numbers, room * sizeof(*numbers))))
            return;
        list->numbers = numbers;
        list->room = room;
    }
    list->numbers[list->count++] = number;
}
