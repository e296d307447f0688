/* Runs all of mount/fuse. Two sockets stand in for the kernel's device and the
 * process that holds the mount. */

#include <sys/socket.h>

#include "fuse_kernel.h"
#include "harness.h"

#define TASK_STACK (256 * 1024)

extern xlator_api_t xlator_api;

static int device[2];
static int reports[2];

bool
fuzz_mount(xlator_t *this, int state, char *claims)
{
    static xlator_cmdline_option_t mode = {.volume = "fuse", .key = "claims"};
    static volume_opt_list_t options;
    char descriptors[64];

    assert(!socketpair(AF_UNIX, SOCK_SEQPACKET, 0, device));
    assert(!socketpair(AF_UNIX, SOCK_SEQPACKET, 0, reports));
    sprintf(descriptors, "%d,%d,%d", device[1], state, reports[1]);
    setenv("GLUSTERFS_FUSE_SESSION", descriptors, 1);

    mode.value = claims;
    list_add(&mode.cmd_args, &this->ctx->cmd_args.xlator_options);
    options.given_opt = xlator_api.options;
    list_add(&options.list, &this->volume_options);
    assert(!dict_set_str(this->options, "mountpoint", "/tmp/mount"));
    this->cbks = xlator_api.cbks;
    this->ctx->env = syncenv_new(TASK_STACK, 1, 1);
    fuzz_add_child(fuzz_add_child(this, "volume", "cluster/distribute"),
                   "brick", "protocol/client");
    return !xlator_api.init(this) &&
           !xlator_api.notify(this, GF_EVENT_CHILD_UP, this->graph);
}

bool
fuzz_has_reported(const char *start)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    static char last[1024];
    ssize_t size = 0;
    bool matches = false;

    pthread_mutex_lock(&mutex);
    while (!(matches = !strncmp(last, start, strlen(start))) &&
           (size = recv(reports[0], last, sizeof(last), MSG_DONTWAIT)) > 0)
        dprintf(STDOUT_FILENO, "report: %.*s\n", (int)size, last);
    pthread_mutex_unlock(&mutex);
    return matches;
}

int
fuzz_request(uint32_t opcode, uint64_t nodeid, const void *in, size_t size)
{
    static uint64_t unique = 0x0123456789abcdef; /* not one of a state */
    struct fuse_in_header header = {sizeof(header) + size, opcode, ++unique,
                                    nodeid, .pid = getpid()};
    struct iovec parts[] = {{&header, sizeof(header)}, {(void *)in, size}};
    struct fuse_out_header answer = {0};

    assert(writev(device[0], parts, 2) == header.len);
    while (opcode != FUSE_FORGET && answer.unique != unique)
        assert(TEMP_FAILURE_RETRY(read(device[0], &answer, sizeof(answer))) >
               0);
    return -answer.error;
}
