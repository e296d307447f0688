/* A client takes a mount over whose state is damaged. It must either report why
 * it refuses, or answer the kernel's requests.
 *
 * An input is a byte that says how the former client ends, and a list of
 * damages to a sound state. Each runs in a new process, as each client does. */

#include <sys/mman.h>
#include <sys/wait.h>

#include "fuse-session.h"
#include "harness.h"

#define RECORDS 8
#define COUNT(array) (sizeof(array) / sizeof(*(array)))

enum { CRASHES, HANDS_OVER, CRASHES_IN_OFFER, ENDINGS };
enum { CLAIMS = FUSE_FIRST_RECORD, FOLDER, FILE_NODE, FREE_NODE, NODE_END };
enum { LOCKED = FUSE_FIRST_RECORD, LISTED, WRITTEN, FREE_HANDLE, HANDLE_END };

typedef struct {
    uint8_t table;
    uint8_t record;
    uint8_t offset;
    uint8_t length; /* see damage() */
    uint8_t value;
} damage_t;

/* libFuzzer's coverage, and the copy that takes it to the parent. If C declared
 * the linker's names, clang would rename its own uses of them. */
asm(".set counters, __start___sancov_cntrs\n"
    ".set counters_end, __stop___sancov_cntrs");
extern char counters[], counters_end[];
#define COVERAGE_BYTES (counters_end - counters)
static char *coverage;

static bool is_damaged;

/* -- the state */

static void
add_node(fuse_session_t *state, int id, int parent, const char *name)
{
    fuse_node_record_t *node = &state->nodes[id];

    *node = (fuse_node_record_t){1, parent, .gfid[15] = 2 + strlen(name)};
    node->type = node->gfid[15] % 2 ? IA_IFDIR : IA_IFREG;
    node->pargfid[15] = state->nodes[parent].gfid[15] ?: 1;
    node->claim[15] = state->nodes[FOLDER].gfid[15];
    strcpy(node->name, name);
}

static void
add_request(fuse_session_t *state, int opcode, int nodeid, const void *in,
            size_t size, bool is_parked)
{
    uint32_t number = state->request_end++;

    state->requests[number] = (fuse_request_record_t){
        {sizeof(fuse_in_header_t) + size, opcode, number, nodeid,
         .padding = is_parked ? number : 0},
        .is_parked = is_parked};
    memcpy(state->requests[number].arguments, in, size);
}

static void
fill(fuse_session_t *state)
{
    struct fuse_lk_in lock = {LOCKED, 1, {20, 29, F_WRLCK}};
    struct fuse_read_in list = {LISTED, 1, 4096};
    /* Two of struct fuse_dirent, with their names. */
    uint32_t entries[] = {6, 0, 1, 0, 1, DT_REG, 'a', 0,
                          8, 0, 2, 0, 1, DT_REG, 'b', 0};

    state->version = FUSE_SESSION_VERSION;
    state->init.in = (struct fuse_init_in){FUSE_KERNEL_VERSION, 39, 0, ~0};
    state->agreed.major = FUSE_KERNEL_VERSION;

    add_node(state, CLAIMS, FUSE_ROOT_ID, ".gluster-claims");
    add_node(state, FOLDER, CLAIMS, "pvc");
    add_node(state, FILE_NODE, FOLDER, "file");
    state->nodes[FILE_NODE].write_errors = 1;
    state->nodes[FILE_NODE].is_pinned = 1;
    state->nodes[FILE_NODE].lookups++;
    state->node_end = NODE_END;

    state->handles[LOCKED] = (fuse_handle_record_t){FILE_NODE, O_RDWR};
    state->handles[LOCKED].has_locks = 1;
    state->handles[LISTED] = (fuse_handle_record_t){FOLDER};
    state->handles[LISTED].listing_size = sizeof(entries);
    state->handles[WRITTEN] = (fuse_handle_record_t){FILE_NODE, O_RDWR};
    state->handles[WRITTEN].is_dirty = 1;
    state->handle_end = HANDLE_END;

    memcpy(state->listings, entries, sizeof(entries));
    state->locks[0] = (fuse_lock_record_t){LOCKED, 1, 0, 9, 1, F_WRLCK};
    state->locks[1] = (fuse_lock_record_t){LOCKED,    2, 99,
                                           INT64_MAX, 1, F_RDLCK};
    state->lock_end = 2;

    state->request_end = FUSE_FIRST_RECORD;
    add_request(state, FUSE_SETLKW, FILE_NODE, &lock, sizeof(lock), true);
    add_request(state, FUSE_READDIR, FOLDER, &list, sizeof(list), true);
    add_request(state, FUSE_LOOKUP, FOLDER, "file", sizeof("file"), false);
    add_request(state, FUSE_STATFS, FOLDER, "", 0, false);
}

/* Overwrites up to 8 bytes of a record, or the rest of it. The mutexes and the
 * phase are left out: with those, two live clients take turns. */
static void
damage(fuse_session_t *state, const damage_t *damage)
{
    struct {
        void *start;
        size_t size;
        size_t count;
    } tables[] = {{state, offsetof(fuse_session_t, phase), 1},
                  {&state->init, sizeof(state->init) + sizeof(state->agreed),
                   1},
                  {state->requests, sizeof(*state->requests), RECORDS},
                  {state->handles, sizeof(*state->handles), RECORDS},
                  {state->nodes, sizeof(*state->nodes), RECORDS},
                  {state->locks, sizeof(*state->locks), 3},
                  {state->listings, 32, 3},
                  /* No offset reaches the end of a node. */
                  {(char *)&state->nodes[FILE_NODE + 1] - 8, 8, 1}},
      *table = &tables[damage->table % COUNT(tables)];
    size_t offset = damage->offset % table->size;
    size_t length = damage->length < 128   ? 1
                    : damage->length < 240 ? 1 + damage->length % 8
                                           : table->size;

    memset(table->start + damage->record % table->count * table->size + offset,
           damage->value, min(length, table->size - offset));
    is_damaged = true;
}

/* -- the client's process */

/* The client ends here if it refuses the state. */
void
__wrap__exit(int status)
{
    assert(!status || (is_damaged && fuzz_has_reported("failed ")));
    memcpy(coverage, counters, COVERAGE_BYTES);
    _Exit(0);
}

static void
play_former_client(fuse_session_t *state, int ending)
{
    bool has_ended = ending == CRASHES;

    for (; !has_ended; usleep(200)) {
        if (state->phase == FUSE_WANTED)
            state->phase = FUSE_OFFERED;
        if ((has_ended = state->phase == FUSE_READY)) {
            state->phase = ending == HANDS_OVER ? FUSE_LEFT : FUSE_READY;
            pthread_mutex_unlock(&state->server);
        }
    }
}

/* The kernel knows nothing of the damage. */
static void
play_kernel(int ending)
{
    uint64_t in[8] = {LISTED, 1, 4096}; /* a handle, an offset and a size */
    int error = fuzz_request(FUSE_READDIR, FOLDER, in, sizeof(in));

    dprintf(STDOUT_FILENO, "listing: %s\n", strerror(error));
    assert(is_damaged || error == (ending == CRASHES ? ESTALE : 0));
    fuzz_request(FUSE_RELEASEDIR, FOLDER, in, sizeof(in));
    fuzz_request(FUSE_LOOKUP, FOLDER, "file", sizeof("file"));
    for (in[0] = LOCKED; in[0] <= WRITTEN; in[0] += WRITTEN - LOCKED) {
        uint64_t getattr[] = {FUSE_GETATTR_FH, in[0]};
        int opcodes[] = {FUSE_READ, FUSE_FSYNC, FUSE_FLUSH, FUSE_RELEASE};

        fuzz_request(FUSE_GETATTR, FILE_NODE, getattr, sizeof(getattr));
        for (size_t i = 0; i < COUNT(opcodes); i++)
            fuzz_request(opcodes[i], FILE_NODE, in, sizeof(in));
    }
    for (int node = FILE_NODE; node >= CLAIMS; node--) {
        uint64_t none[2] = {0};

        fuzz_request(FUSE_GETATTR, node, none, sizeof(none));
        fuzz_request(FUSE_STATFS, node, NULL, 0);
        fuzz_request(FUSE_FORGET, node, &(uint64_t){2}, sizeof(uint64_t));
    }
    fuzz_request(FUSE_LOOKUP, FUSE_ROOT_ID, "new", sizeof("new"));
}

static void
run_client(int ending, const damage_t *damages, size_t count)
{
    uint32_t request_end = 0;
    int file = memfd_create("state", 0);
    fuse_session_t *state = mmap(NULL, sizeof(*state), PROT_READ | PROT_WRITE,
                                 MAP_SHARED, file, 0);

    assert(!ftruncate(file, sizeof(*state)) && state != MAP_FAILED);
    fill(state);
    for (size_t i = 0; i < count; i++)
        damage(state, &damages[i]);
    request_end = state->request_end;
    if (ending != CRASHES)
        pthread_mutex_lock(&state->server);
    if (!fuzz_mount(THIS, file, "limited"))
        _exit(1);
    play_former_client(state, ending);
    while (!fuzz_has_reported("serving"))
        usleep(200);
    /* The kernel releases no handle that has an open request. */
    for (int i = FUSE_FIRST_RECORD; i < request_end; i++) {
        while (state->requests[i].header.unique)
            usleep(200);
    }
    play_kernel(ending);
    _exit(0);
}

/* -- the fuzzer's process */

int
LLVMFuzzerInitialize(int *argc, char ***argv)
{
    const char reply[] = "position=1\n--\nuser.claim.terms=1000000 0 0";

    fuzz_start();
    fuzz_set_reply(fuzz_message((uint8_t *)reply, strlen(reply)));
    coverage = mmap(NULL, COVERAGE_BYTES, PROT_READ | PROT_WRITE,
                    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    return 0;
}

int
LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    int status = 0;

    if (!size)
        return 0;
    if (!fork())
        run_client(*input % ENDINGS, (const damage_t *)(input + 1),
                   (size - 1) / sizeof(damage_t));
    assert(TEMP_FAILURE_RETRY(wait(&status)) > 0 && !status);
    memcpy(counters, coverage, COVERAGE_BYTES);
    return 0;
}
