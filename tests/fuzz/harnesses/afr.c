/* A brick's hashes of the names in a folder. */

#include "afr-cached-names.c"

#include "harness.h"

pthread_mutex_t afr_cached_mutex = PTHREAD_MUTEX_INITIALIZER;

int
LLVMFuzzerInitialize(int *argc, char ***argv)
{
    static afr_private_t priv = {.child_count = 1};
    static xlator_t *brick;

    brick = fuzz_add_child(fuzz_start(), "brick", "protocol/client");
    priv.children = &brick;
    THIS->private = &priv;
    return 0;
}

int
LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    dict_t *reply = fuzz_message(input, size);
    afr_names_t names = {.references = 2, .unanswered = 1};

    fuzz_set_reply(reply);
    afr_names_ask(THIS, &names, THIS->itable->root);
    dict_unref(reply);
    return 0;
}
