/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Moves a file off a set that leaves, although it is being written or is
 * locked.
 *
 * Writers wait during the copy, because the mover has AFR's lock of the data.
 * New locks wait too: a guard is on the source, and later on the target.
 * Holders learn of the move, take their locks on the target despite the guard,
 * and release them on the source (afr-file-locks.c). One that comes after the
 * guard has lost its lock, and is told. */

#include "dht-busy-files.h"

/* Applications would wait too long for a larger one. */
#define MOST_BYTES GF_UNIT_GB
#define HOLDER_SECONDS 60
#define POLL_MICROSECONDS 50000

static gf_boolean_t
dht_is_leaving_set(xlator_t *this, xlator_t *set)
{
    dht_conf_t *conf = this->private;

    for (int i = 0; i < conf->subvolume_cnt; i++) {
        if (conf->decommissioned_bricks[i] == set)
            return !strcmp(set->type, "cluster/replicate");
    }
    return _gf_false;
}

static int
dht_guard(xlator_t *set, fd_t *fd, short type)
{
    struct gf_flock whole = {.l_type = type};

    return gf_lock_send(set, fd, &whole, GF_LOCK_GUARD_HELD);
}

static int
dht_lock_data(dht_pause_t *pause, short type)
{
    struct gf_flock whole = {.l_type = type};
    loc_t loc = {.inode = pause->fd->inode};

    gf_uuid_copy(loc.gfid, loc.inode->gfid);
    return syncop_inodelk(pause->source, pause->source->name, &loc,
                          type == F_UNLCK ? F_SETLK : F_SETLKW, &whole, NULL,
                          NULL);
}

/* Does nothing if the file may stay, or a holder could not follow it. The move
 * then gives way to writers and locks. */
void
dht_pause_users(xlator_t *this, dht_pause_t *pause, xlator_t *source,
                loc_t *loc)
{
    dht_conf_t *conf = this->private;
    struct iatt attr = {0};
    fd_t *fd = NULL;

    if (!dht_is_leaving_set(this, source) || conf->lock_migration_enabled ||
        syncop_stat(source, loc, &attr, NULL, NULL) ||
        !IA_ISREG(attr.ia_type) || attr.ia_nlink != 1 ||
        attr.ia_size > MOST_BYTES || !(fd = fd_create(loc->inode, getpid())))
        return;
    if (syncop_open(source, loc, O_RDWR, fd, NULL, NULL) < 0 ||
        dht_guard(source, fd_bind(fd), F_WRLCK)) {
        fd_unref(fd);
        return;
    }
    *pause = (dht_pause_t){.source = source, .fd = fd};
    pause->writers_wait = !dht_lock_data(pause, F_WRLCK);
    if (!pause->writers_wait)
        dht_end_pause(pause, _gf_false);
}

/* A sync through AFR would wait like any writer. Needs all copies. */
int
dht_sync_paused(dht_pause_t *pause)
{
    xlator_list_t *copy = pause->source->children;
    int ret = 0;

    for (; copy && !ret; copy = copy->next)
        ret = syncop_fsync(copy->xlator, pause->fd, 0, NULL, NULL, NULL, NULL);
    return ret;
}

/* Before clients can use the target. */
int
dht_guard_target(dht_pause_t *pause, xlator_t *target, fd_t *fd)
{
    int ret = dht_guard(target, fd, F_WRLCK);

    if (!ret) {
        pause->target = target;
        pause->target_fd = fd;
    }
    return ret;
}

void
dht_resume_writers(dht_pause_t *pause)
{
    if (pause->writers_wait)
        dht_lock_data(pause, F_UNLCK);
    pause->writers_wait = _gf_false;
}

static gf_boolean_t
dht_source_has_holders(dht_pause_t *pause)
{
    struct gf_flock probe = {.l_type = F_WRLCK};

    return !syncop_lk(pause->source, pause->fd, F_GETLK, &probe, NULL, NULL) &&
           probe.l_type != F_UNLCK;
}

void
dht_end_pause(dht_pause_t *pause, gf_boolean_t has_moved)
{
    time_t until = gf_time() + HOLDER_SECONDS;

    if (!pause->fd)
        return;
    if (pause->target) {
        while (has_moved && dht_source_has_holders(pause) && gf_time() < until)
            synctask_usleep(POLL_MICROSECONDS);
        dht_guard(pause->target, pause->target_fd, F_UNLCK);
    }
    dht_guard(pause->source, pause->fd, F_UNLCK);
    fd_unref(pause->fd);
    *pause = (dht_pause_t){0};
}
