/* Requests for news, lost names, recalls and the journal, and the marks from
 * which the journal learns who has missed a change. */

#include <glusterfs/bulk.h>
#include <glusterfs/sharing.h>

#include "server.h"

#include "harness.h"
#include "server-helpers.h"

static loc_t file = {.name = "file"};

/* No client is connected, so none is prompted. */
static server_conf_t conf = {.xprt_list = {&conf.xprt_list, &conf.xprt_list}};
rpcsvc_cbk_program_t server_cbk_prog;

int
rpcsvc_callback_submit(rpcsvc_t *rpc, rpc_transport_t *transport,
                       rpcsvc_cbk_program_t *program, int procedure,
                       struct iovec *parts, int count, struct iobref *iobref)
{
    abort();
}

/* It may come after the frame is gone. */
static int
ignore_answer(call_frame_t *frame, void *cookie, xlator_t *this, int ret,
              int error, dict_t *reply)
{
    return 0;
}

int
LLVMFuzzerInitialize(int *argc, char ***argv)
{
    file.parent = fuzz_start()->itable->root;
    file.inode = fuzz_inode(2);
    THIS->private = &conf;
    server_news_init();
    return 0;
}

/* Positions begin at a random number. With this, the inputs can hit them. */
void
uuid_generate(uuid_t uuid)
{
    memset(uuid, 0, sizeof(uuid_t));
    uuid[15] = 4;
}

int
LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    dict_t *request = fuzz_message(input, size);
    server_state_t state = {.xdata = request, .dict = request, .loc = file};
    call_frame_t *frame = fuzz_frame(size % 2 ? "odd" : "even");
    dict_t *reply = NULL;

    frame->root->state = &state;
    frame->root->op = GF_FOP_XATTROP;
    server_journal_begin(frame);
    server_news_note(frame);
    server_names_note(frame, &file);
    server_folder_renamed(frame, 1);
    server_recall(frame, ignore_answer);
    server_news_has_none(frame);
    dict_unref(server_news_reply(frame));
    if ((reply = server_journal_reply(frame)))
        dict_unref(reply);
    server_journal_end(&state);
    fuzz_frame_free(frame);
    dict_unref(request);
    return 0;
}
