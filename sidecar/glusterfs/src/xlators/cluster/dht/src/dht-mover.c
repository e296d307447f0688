/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Decides which files of a rebalance move in batches, when it rests, and which
 * claims it leaves alone.
 *
 * A process has one crawler, which lists the folders and runs the batches. It
 * leaves all other files to the workers, which move them one by one. */

#include <glusterfs/refill.h>
#include <glusterfs/sharing.h>
#include <glusterfs/turns.h>

#include "dht-mover.h"

/* Files gather across folders, because most folders have few that move. */
#define MOST_WAITING (4 * GF_MOVE_MOST_FILES)

/* For each so many requests a second that applications send to a brick, the
 * rest is once as long as the work. */
#define DEMAND_PER_REST 25
#define MOST_RESTS 6
/* A pod that is held up sends few requests. So beside any active claim, a
 * rebalance keeps a quarter of its speed, as a busy claim does (fuse-turns.c).
 */
#define LEAST_RESTS 3
#define ASK_MS 1000
#define LEAST_WORK_MS 50
#define MOST_CRAWL_MS 1000
/* A large file gets no longer rest, or terabytes would take weeks. */
#define MOST_FILE_MS 100
/* The workers with cluster.rebal-throttle at `normal`. More never rest. */
#define NORMAL_WORKERS 2

#define CLAIMS_PATH "/.gluster-claims/"
/* removal.py in gluster_sidecar/claims sets it on a claim's folder. */
#define REMOVED_KEY "user.claim.removed"

static struct list_head waiting = {&waiting, &waiting};
static int waiting_count;
static uint64_t crawls_since;
static fd_t *crawled_claim;

/* -- rests */

static uint32_t
dht_take_number(dict_t **reply, char *key)
{
    uint32_t number = 0;

    if (!*reply)
        return 0;
    if (dict_get_uint32(*reply, key, &number))
        number = 0;
    dict_unref(*reply);
    *reply = NULL;
    return number;
}

static uint32_t
dht_rests_for_brick(xlator_t *brick)
{
    loc_t root = {.path = "/", .gfid = {[15] = 1}};
    dict_t *reply = NULL;
    uint32_t rests = 0;

    syncop_getxattr(brick, &root, &reply, GF_MOVE, NULL, NULL);
    rests = dht_take_number(&reply, GF_MOVE_DEMAND) / DEMAND_PER_REST;
    syncop_ipc(brick, GF_IPC_NEWS, NULL, &reply);
    if (dht_take_number(&reply, GF_ACTIVE))
        rests = max(rests, LEAST_RESTS);
    return min(rests, MOST_RESTS);
}

/* Returns how many times as long as its work a thread rests. All bricks count,
 * because files move to any of them. A race only makes two threads ask. */
static uint32_t
dht_rests(xlator_t *this)
{
    static uint64_t asked_ms;
    static uint32_t rests;
    xlator_list_t *copy = NULL;
    uint32_t most = 0;

    if (gf_moves_now_ms() - asked_ms < ASK_MS)
        return rests;
    asked_ms = gf_moves_now_ms();
    for (xlator_list_t *set = this->children; set; set = set->next) {
        for (copy = set->xlator->children; copy; copy = copy->next) {
            uint32_t its = dht_rests_for_brick(copy->xlator);

            most = max(most, its);
        }
    }
    if (!most != !rests)
        gf_log(this->name, GF_LOG_INFO, "the rebalance %s",
               most ? "gives way to pods" : "runs at full speed");
    return rests = most;
}

static void
dht_rest(xlator_t *this, uint64_t worked_ms)
{
    dht_conf_t *conf = this->private;
    uint32_t rests = 0;

    if (conf->defrag->recon_thread_count <= NORMAL_WORKERS)
        rests = dht_rests(this);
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

/* -- claims. The bricks remove a deleted one without locks, and a request that
 * met that would succeed on some copies only. So the claim's folder stays open
 * for as long as a folder or file in it is worked on, the bricks wait for that
 * (posix-purge.c), and the rebalance leaves a claim that they wait for. */

gf_boolean_t
dht_claim_is_removed(xlator_t *this, fd_t *claim)
{
    dict_t *reply = NULL;
    gf_boolean_t is_removed = _gf_false;

    if (claim)
        syncop_fgetxattr(this, claim, &reply, REMOVED_KEY, NULL, NULL);
    if (reply) {
        is_removed = dict_get_sizen(reply, REMOVED_KEY) != NULL;
        dict_unref(reply);
    }
    return is_removed;
}

/* The crawler has opened a folder. Returns false if it must skip that. */
gf_boolean_t
dht_crawler_enters(xlator_t *this, loc_t *folder, fd_t *fd)
{
    if (!crawled_claim &&
        !strncmp(folder->path, CLAIMS_PATH, SLEN(CLAIMS_PATH)))
        crawled_claim = fd;
    return !dht_claim_is_removed(this, crawled_claim);
}

void
dht_crawler_leaves(xlator_t *this, fd_t *fd)
{
    if (fd == crawled_claim) {
        dht_mover_flush(this);
        crawled_claim = NULL;
    }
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
            dht_target_of(this, file) == to && file->claim == files[0]->claim &&
            !dht_is_among(file, files, count)) {
            files[count++] = file;
            bytes += file->df_entry->d_stat.ia_size;
        }
    }
    if (defrag->defrag_status == GF_DEFRAG_STATUS_STARTED && to && to != from &&
        dht_set_takes_batches(to) &&
        !dht_claim_is_removed(this, files[0]->claim))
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

    file->claim = crawled_claim ? fd_ref(crawled_claim) : NULL;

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

/* Call it while the workers still run. */
void
dht_mover_flush(xlator_t *this)
{
    while (waiting_count)
        dht_move_some(this);
}
