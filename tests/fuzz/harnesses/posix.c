/* The batches of bulk copies, refills and moves, on a brick in /tmp. */

#include <ftw.h>
#include <sanitizer/asan_interface.h>

#include <glusterfs/refill.h>

#include "harness.h"
#include "posix-move.h"

#define BRICK "/tmp/brick"

extern xlator_api_t xlator_api;

static int root;

int
LLVMFuzzerInitialize(int *argc, char ***argv)
{
    static volume_opt_list_t options;
    xlator_t *this = fuzz_start();

    options.given_opt = xlator_api.options;
    list_add(&options.list, &this->volume_options);
    this->ctx->env = syncenv_new(0, 0, 0);
    INIT_LIST_HEAD(&this->ctx->diskth_xl);
    INIT_LIST_HEAD(&this->ctx->janitor_fds);
    assert(!mkdir(BRICK, 0700) && (root = open(BRICK, O_RDONLY)) >= 0);
    assert(!dict_set_str(this->options, "directory", BRICK));
    assert(!dict_set_str(this->options, "health-check-interval", "0"));
    assert(!xlator_api.init(this));
    fuzz_inode(2);
    fuzz_inode(4);
    return 0;
}

/* AddressSanitizer does not see what the kernel reads in this call. */
int
sys_fsetxattr(int fd, const char *key, const void *value, size_t size,
              int flags)
{
    assert(!__asan_region_is_poisoned((void *)key, strlen(key) + 1));
    assert(!__asan_region_is_poisoned((void *)value, size));
    return fsetxattr(fd, key, value, size, flags);
}

static void
create_file(const char *name, int number, mode_t mode)
{
    int fd = open(BRICK, O_TMPFILE | O_WRONLY, mode);

    assert(write(fd, "data", 4) == 4);
    assert(!fsetxattr(fd, GFID_XATTR_KEY, GFID(number), sizeof(uuid_t), 0));
    assert(mode != S_ISVTX || !fsetxattr(fd, DHT_LINKTO, "set", 4, 0));
    assert(!posix_publish(THIS, root, name, GFID(number), fd));
    close(fd);
}

/* Removes the files and subfolders, their handles, and the folders made for
 * those. */
static int
remove_file(const char *path, const struct stat *attr, int kind, struct FTW *at)
{
    gf_boolean_t is_handle = at->level == 4 && kind != FTW_DP &&
                             strcmp(path + at->base, uuid_utoa(GFID(1)));

    if (!strstr(path, BRICK "/.glusterfs/") || at->level == 3 || is_handle)
        remove(path);
    return 0;
}

static void
empty_brick(void)
{
    struct stat attr;
    static off_t empty_size;

    unlink(BRICK "/file");
    unlink(BRICK "/link");
    unlink(BRICK "/.glusterfs/00/00/00000000-0000-0000-0000-000000000002");
    unlink(BRICK "/.glusterfs/00/00/00000000-0000-0000-0000-000000000004");
    /* The walk is slow. On tmpfs, a folder's size counts its entries. */
    assert(!fstat(root, &attr));
    empty_size = empty_size ?: attr.st_size;
    if (attr.st_size != empty_size)
        assert(!nftw(BRICK, remove_file, 8, FTW_DEPTH | FTW_PHYS));
}

/* Runs the request's own step, and then all that can follow. */
static void
move_files(dict_t *request, dict_t *reply)
{
    call_frame_t *frame = fuzz_frame("mover");

    posix_move(frame, THIS->itable, request, reply);
    for (int step = GF_MOVE_MARK; step <= GF_MOVE_RELEASE; step++) {
        assert(!dict_set_int32(request, GF_MOVE, step));
        posix_move(frame, THIS->itable, request, reply);
    }
    fuzz_frame_free(frame);
}

int
LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    dict_t *request = fuzz_message(input, size);
    data_t *refill = dict_get(request, GF_REFILL);
    dict_t *reply = dict_new();

    empty_brick();
    create_file("file", 2, 0644);
    create_file("link", 4, S_ISVTX);
    posix_bulk_set(THIS, BRICK, GFID(1), request);
    if (refill)
        posix_refill_set(THIS, BRICK, GFID(1), refill);
    posix_refill_get(BRICK, GFID(1), request, reply);
    move_files(request, reply);
    dict_unref(reply);
    dict_unref(request);
    return 0;
}
