/* What DHT reads about moving files: departures, the records of a batch, a
 * file's names, and the marks of an interrupted move or rename. */

#include "dht-rebalance.c"

#include "dht-batch.c"
#include "harness.h"

static xlator_t *sets[2];
static loc_t file = {.path = "/file", .gfid[15] = 2};

int
LLVMFuzzerInitialize(int *argc, char ***argv)
{
    static dht_conf_t conf = {
        .subvolumes = sets,
        .subvolume_cnt = 2,
        .link_xattr_name = "trusted.glusterfs.dht.linkto"};
    xlator_t *this = fuzz_start();

    sets[0] = fuzz_add_child(this, "set-0", "cluster/replicate");
    sets[1] = fuzz_add_child(this, "set-1", "cluster/replicate");
    this->private = &conf;
    this->fops = sets[0]->fops;
    file.inode = fuzz_inode(2);
    return 0;
}

int
LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    dict_t *reply = fuzz_message(input, size);
    data_t *record = dict_get(reply, "record");
    data_t *name = dict_get(reply, "name");
    dht_pass_t *pass = dht_pass_new();
    dht_end_t end = {.subvol = sets[0]};
    file_t moving = {0};

    dht_pass_note_reply(THIS, pass, sets[0], 0, reply);
    dht_pass_free(pass);
    dht_read_mark(THIS, reply, &end);
    if (*end.rename)
        dht_settle_rename(THIS, sets[0], &file, end.rename, NULL);
    if (record && dht_batch_note_record(&moving, record, false))
        data_unref(record);
    if (name)
        dht_match_name(reply, "name", name,
                       &(dht_names_t){THIS, sets[0], sets[1], &file});
    dict_unref(reply);
    return 0;
}
