/* What a client reads: the bricks' news, lost names and journals, a PVC's
 * meter, and the commands and batches of a bulk copy. */

#include <sys/mman.h>

#include <glusterfs/bulk.h>

#include "fuse-coherence.h"
#include "harness.h"

int
LLVMFuzzerInitialize(int *argc, char ***argv)
{
    uint32_t init[16] = {FUSE_KERNEL_VERSION, 39};
    xlator_t *this = fuzz_start();

    fuzz_set_reply(fuzz_message((uint8_t *)"position=1", SLEN("position=1")));
    assert(fuzz_mount(this, memfd_create("state", 0), "managed"));
    assert(!fuzz_request(FUSE_INIT, 0, init, sizeof(init)));
    assert(!fuzz_request(FUSE_LOOKUP, FUSE_ROOT_ID, "file", sizeof("file")));
    return 0;
}

/* Sets the attribute if there is a value, and else gets it. */
static void
send_command(const char *command, data_t *value)
{
    static struct {
        struct fuse_setxattr_in head; /* that of a GETXATTR is alike */
        char rest[XATTR_NAME_MAX + 1 + GF_BULK_BYTES];
    } in;
    size_t length = sprintf(in.rest, "system.gluster.%.240s", command) + 1;

    in.head.size = value ? min(value->len, GF_BULK_BYTES) : GF_BULK_BYTES;
    if (value) {
        memcpy(in.rest + length, value->data, in.head.size);
        length += in.head.size;
    }
    fuzz_request(value ? FUSE_SETXATTR : FUSE_GETXATTR, FUSE_ROOT_ID, &in,
                 sizeof(in.head) + length);
}

int
LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    static inode_t *meter;
    dict_t *message = fuzz_message(input, size);
    fuse_reading_t reading = {0};
    char *command = NULL;

    /* Without one, the client would not ask for news again for minutes. */
    assert(!dict_set_uint64(message, GF_NEWS_POSITION, 1));
    fuzz_set_reply(message);
    fuse_news_ask(THIS, NULL);
    fuse_meter_read(FIRST_CHILD(THIS), "pvc", &meter, &reading);
    if (!dict_get_str(message, "command", &command))
        send_command(command, dict_get(message, "value"));
    dict_unref(message);
    return 0;
}
