/* The times in a client's request and in a brick's reply. */

#include <glusterfs/volume-clock.h>

#include "harness.h"

int
LLVMFuzzerInitialize(int *argc, char ***argv)
{
    fuzz_start();
    return 0;
}

int
LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    dict_t *message = fuzz_message(input, size);
    data_t *stamp = dict_get(message, "stamp");
    gf_brick_clock_t *clock = NULL;

    if (stamp && stamp->len >= sizeof(struct timespec))
        gf_clock_note_request((struct timespec *)stamp->data);
    gf_clock_read_reply(&clock, size % 2 ? "odd" : "even", gf_clock_uptime(),
                        message);
    dict_unref(gf_clock_add_to_reply(NULL));
    gf_clock_now();
    dict_unref(message);
    return 0;
}
