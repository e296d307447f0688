/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Decides which files of a rebalance move in batches, and when it rests.
 *
 * A process has one crawler, which lists the folders and runs the batches. It
 * leaves all other files to the workers, which move them one by one. */

#include <glusterfs/refill.h>

#include "dht-mover.h"

/* Files gather across folders, because most folders have few that move. */
#define MOST_WAITING (4 * GF_MOVE_MOST_FILES)

/* For each so many requests a second that applications send to a brick, the
 * rest is once as long as the work. */
#define DEMAND_PER_REST 25
#define MOST_RESTS 6
#define LEAST_WORK_MS 50
#define MOST_CRAWL_MS 1000
/* A large file gets no longer rest, or terabytes would take weeks. */
#define MOST_FILE_MS 100
/* The workers with cluster.rebal-throttle at `normal`. More never rest. */
#define NORMAL_WORKERS 2

static struct list_head waiting = {&waiting, &waiting};
static int waiting_count;
static uint64_t crawls_since;

/* -- rests */

/* Returns the highest demand on a brick of this node's sets. */
static uint32_t
dht_demand(dht_conf_t *conf)
{
    loc_t root = {.path = "/", .gfid = {[15] = 1}};
    xlator_list_t *copy = NULL;
    uint32_t demand = 0;
    uint32_t most = 0;

    for (int i = 0; i < conf->local_subvols_cnt; i++) {
        for (copy = conf->local_subvols[i]->children; copy; copy = copy->next) {
            dict_t *reply = NULL;

            syncop_getxattr(copy->xlator, &root, &reply, GF_MOVE, NULL, NULL);
            if (reply && !dict_get_uint32(reply, GF_MOVE_DEMAND, &demand))
                most = max(most, demand);
            if (reply)
                dict_unref(reply);
        }
    }
    return most;
}

static void
dht_rest(xlator_t *this, uint64_t worked_ms)
{
    dht_conf_t *conf = this->private;
    uint32_t rests = 0;

    if (conf->defrag->recon_thread_count <= NORMAL_WORKERS)
        rests = dht_demand(conf) / DEMAND_PER_REST;
    rests = min(rests, MOST_RESTS);
    while (rests-- && conf->defrag->defrag_status == GF_DEFRAG_STATUS_STARTED)
        synctask_usleep(worked_ms * 1000);
}

/* Call these two without locks. */
void
dht_crawler_rests(xlator_t *this)
{
    uint64_t worked_ms = gf_moves_now_ms() - crawls_since;

    if (worked_ms < LEAST_WORK_MS)
        return;
    if (crawls_since)
        dht_rest(this, min(worked_ms, MOST_CRAWL_MS));
    crawls_since = gf_moves_now_ms();
}

void
dht_worker_rests(xlator_t *this, uint64_t began_ms)
{
    static __thread uint64_t worked_ms;

    worked_ms += gf_moves_now_ms() - began_ms;
    if (worked_ms < LEAST_WORK_MS)
        return;
    dht_rest(this, min(worked_ms, MOST_FILE_MS));
    worked_ms = 0;
}

/* -- batches */

static xlator_t *
dht_source_of(xlator_t *this, dht_container_t *file)
{
    return ((dht_conf_t *)this->private)
        ->local_subvols[file->local_subvol_index];
}

/* Returns NULL if the layout is not known. */
static xlator_t *
dht_target_of(xlator_t *this, dht_container_t *file)
{
    loc_t loc = {.path = file->parent_loc->path,
                 .parent = file->parent_loc->inode,
                 .name = file->df_entry->d_name};

    return dht_subvol_get_hashed(this, &loc);
}

static void
dht_leave_to_workers(gf_defrag_info_t *defrag, dht_container_t *file)
{
    pthread_mutex_lock(&defrag->dfq_mutex);
    list_add_tail(&file->list, &defrag->queue[0].list);
    defrag->q_entry_count++;
    pthread_cond_signal(&defrag->parallel_migration_cond);
    pthread_mutex_unlock(&defrag->dfq_mutex);
}

static void
dht_count_and_free(gf_defrag_info_t *defrag, dht_container_t *file,
                   gf_boolean_t moved, gf_boolean_t skipped)
{
    uint64_t size = file->df_entry->d_stat.ia_size;

    LOCK(&defrag->lock);
    defrag->size_processed += size;
    defrag->total_data += moved ? size : 0;
    defrag->total_files += moved;
    defrag->skipped += skipped;
    UNLOCK(&defrag->lock);
    gf_defrag_free_container(file);
}

/* Returns 0 if the target has room, 1 if a growth skips the files because it is
 * the fuller set, and otherwise -1. */
static int
dht_check_room(xlator_t *this, dht_container_t *file, xlator_t *to)
{
    dht_conf_t *conf = this->private;
    gf_boolean_t is_forced = conf->decommission_in_progress ||
                             conf->defrag->cmd == GF_DEFRAG_CMD_START_FORCE;
    loc_t folder = *file->parent_loc;
    gf_boolean_t is_full = _gf_false;
    xlator_t *instead = NULL;
    int error = 0;
    int ret = 0;

    folder.parent = folder.inode; /* whose layout offers another target */
    ret = __dht_check_free_space(
        this, to, dht_source_of(this, file), &folder, &file->df_entry->d_stat,
        is_forced ? GF_DHT_MIGRATE_DATA_EVEN_IF_LINK_EXISTS
                  : GF_DHT_MIGRATE_DATA,
        conf, &is_full, &instead, &error);
    return is_full ? -1 : ret;
}

/* A file that is renamed during the crawl can be listed twice. */
static gf_boolean_t
dht_is_among(dht_container_t *file, dht_container_t **files, int count)
{
    while (count--) {
        if (!gf_uuid_compare(file->df_entry->d_stat.ia_gfid,
                             files[count]->df_entry->d_stat.ia_gfid))
            return _gf_true;
    }
    return _gf_false;
}

/* Moves the file that has waited longest, and others that go the same way. */
static void
dht_move_some(xlator_t *this)
{
    gf_defrag_info_t *defrag = ((dht_conf_t *)this->private)->defrag;
    dht_container_t *file = list_first_entry(&waiting, dht_container_t, list);
    dht_container_t *files[GF_MOVE_MOST_FILES] = {file};
    gf_boolean_t moved[GF_MOVE_MOST_FILES] = {0};
    xlator_t *from = dht_source_of(this, file);
    xlator_t *to = dht_target_of(this, file);
    uint64_t bytes = 0;
    int count = 1;
    int room = -1;

    list_for_each_entry(file, &waiting, list)
    {
        if (count == GF_MOVE_MOST_FILES || bytes >= GF_REFILL_BATCH_BYTES)
            break;
        if (dht_source_of(this, file) == from &&
            dht_target_of(this, file) == to &&
            !dht_is_among(file, files, count)) {
            files[count++] = file;
            bytes += file->df_entry->d_stat.ia_size;
        }
    }
    if (defrag->defrag_status == GF_DEFRAG_STATUS_STARTED && to && to != from &&
        dht_set_takes_batches(to))
        room = dht_check_room(this, files[0], to);
    if (room == 0)
        dht_move_batch(this, from, to, files, count, moved);

    waiting_count -= count;
    while (count--) {
        list_del_init(&files[count]->list);
        if (moved[count] || room == 1)
            dht_count_and_free(defrag, files[count], moved[count], room == 1);
        else
            dht_leave_to_workers(defrag, files[count]);
    }
    dht_crawler_rests(this);
}

/* A batch would fill the holes of a sparse file. */
static gf_boolean_t
dht_fits_a_batch(struct iatt *listed)
{
    return IA_ISREG(listed->ia_type) && listed->ia_nlink == 1 &&
           listed->ia_size <= GF_REFILL_FILE_BYTES &&
           listed->ia_size <= listed->ia_blocks * 512;
}

/* Takes a file from the crawler. Returns false if a worker must look at it. */
gf_boolean_t
dht_mover_takes(xlator_t *this, dht_container_t *file)
{
    dht_conf_t *conf = this->private;
    gf_dirent_t *entry = file->df_entry;
    xlator_t *from = dht_source_of(this, file);

    /* A worker's lookup settles marks, and creates the link files on which
     * lookup-optimize relies. */
    if (conf->lookup_optimize || IA_ISINVAL(entry->d_stat.ia_type) ||
        gf_uuid_is_null(entry->d_stat.ia_gfid) ||
        entry->d_stat.ia_prot.sticky || dht_is_moving(entry->dict))
        return _gf_false;

    if (dht_target_of(this, file) == from ||
        !gf_defrag_should_i_migrate(this, file->local_subvol_index,
                                    entry->d_stat.ia_gfid)) {
        dht_count_and_free(conf->defrag, file, _gf_false, _gf_false);
        return _gf_true;
    }
    if (!dht_fits_a_batch(&entry->d_stat) || !dht_set_takes_batches(from))
        return _gf_false;

    list_add_tail(&file->list, &waiting);
    if (++waiting_count >= MOST_WAITING)
        dht_move_some(this);
    return _gf_true;
}

/* Call it after the crawl, while the workers still run. */
void
dht_mover_flush(xlator_t *this)
{
    while (waiting_count)
        dht_move_some(this);
}
