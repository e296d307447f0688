/* What a translator needs around it. */

#include "harness.h"

#define SEPARATOR "\n--\n"
#define LEVELS 3

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static dict_t *current_reply;
static glusterfs_graph_t graph;
static struct xlator_cbks no_cbks;

/* dict.c needs it, and libglusterfs does not export it. */
int
gf_strn2boolean(const char *text, const int length, gf_boolean_t *value)
{
    return gf_string2boolean(text, value);
}

xlator_t *
fuzz_start(void)
{
    static xlator_t this = {.name = "fuzz", .type = "fuzz"};
    static call_pool_t pool;
    glusterfs_ctx_t *ctx = NULL;

    /* Its headers and trailers would hide small overruns. */
    gf_global_mem_acct_enable_set(0);
    ctx = glusterfs_ctx_new();
    assert(!glusterfs_globals_init(ctx));
    THIS->ctx = this.ctx = ctx;
    ctx->log.loglevel = GF_LOG_NONE;
    ctx->dict_pool = mem_pool_new(dict_t, 1);
    ctx->dict_data_pool = mem_pool_new(data_t, 1);
    ctx->iobuf_pool = iobuf_pool_new();
    ctx->pool = &pool;
    ctx->active = &graph;
    ctx->root = THIS = &this;
    pool.frame_mem_pool = mem_pool_new(call_frame_t, 1);
    pool.stack_mem_pool = mem_pool_new(call_stack_t, 1);
    LOCK_INIT(&pool.lock);
    INIT_LIST_HEAD(&pool.all_frames);
    INIT_LIST_HEAD(&ctx->cmd_args.xlator_options);
    INIT_LIST_HEAD(&this.volume_options);
    this.graph = &graph;
    this.cbks = &no_cbks;
    this.options = dict_new();
    this.child_count = graph.xl_count = LEVELS;
    this.itable = inode_table_new(0, &this, 0, 0);
    current_reply = dict_new();
    return &this;
}

dict_t *
fuzz_message(const uint8_t *input, size_t size)
{
    dict_t *message = dict_new();

    for (size_t at = 0, length = 0; at < size; at += length + SLEN(SEPARATOR)) {
        const uint8_t *end = memmem(input + at, size - at, SEPARATOR,
                                    SLEN(SEPARATOR));
        const uint8_t *equals = NULL;

        length = end ? end - input - at : size - at;
        if ((equals = memchr(input + at, '=', length))) {
            char *key = strndup((char *)input + at, equals - input - at);
            size_t bytes = input + at + length - (equals + 1);
            /* xdr_to_dict() appends a NUL, too. */
            char *value = memcpy(calloc(1, bytes + 1), equals + 1, bytes);

            assert(!dict_set_dynptr(message, key, value, bytes));
            free(key);
        }
    }
    return message;
}

call_frame_t *
fuzz_frame(const char *name)
{
    call_frame_t *frame = create_frame(THIS, THIS->ctx->pool);
    client_t *client = calloc(1, sizeof(*client) + strlen(name) + 1);

    strcpy(client->client_uid, name);
    GF_ATOMIC_INIT(client->bind, 1);
    frame->root->client = client;
    return frame;
}

void
fuzz_frame_free(call_frame_t *frame)
{
    free(frame->root->client);
    STACK_DESTROY(frame->root);
}

static struct iatt
attr_of(uuid_t gfid)
{
    struct iatt attr = {.ia_type = gfid[15] % 2 ? IA_IFDIR : IA_IFREG,
                        .ia_nlink = 1,
                        .ia_size = 4};

    gf_uuid_copy(attr.ia_gfid, gfid);
    return attr;
}

inode_t *
fuzz_inode(int number)
{
    struct iatt attr = attr_of(GFID(number));

    return inode_link(inode_new(THIS->itable), NULL, NULL, &attr);
}

/* -- the stand-in for bricks */

void
fuzz_set_reply(dict_t *reply)
{
    pthread_mutex_lock(&mutex);
    dict_unref(current_reply);
    current_reply = dict_ref(reply);
    pthread_mutex_unlock(&mutex);
}

static dict_t *
copy_reply(void)
{
    pthread_mutex_lock(&mutex);
    dict_t *reply = dict_copy_with_ref(current_reply, NULL);
    pthread_mutex_unlock(&mutex);
    return reply;
}

#define ANSWER(fop, results...)                         \
    ({                                                  \
        dict_t *reply = copy_reply();                   \
        STACK_UNWIND_STRICT(fop, frame, 0, 0, results); \
        dict_unref(reply);                              \
        0;                                              \
    })

/* A name has its length as its GFID, apart from the meter, which is a file. */
static int
on_lookup(call_frame_t *frame, xlator_t *this, loc_t *loc, dict_t *xdata)
{
    const char *name = loc->name ?: "";
    int number = strcmp(name, "meter") ? 2 + strlen(name) % 200 : 254;
    struct iatt attr = attr_of(*name ? GFID(number) : loc->gfid);
    struct iatt parent = attr_of(loc->pargfid);

    return ANSWER(lookup, loc->inode, &attr, reply, &parent);
}

static int
on_open(call_frame_t *frame, xlator_t *this, loc_t *loc, int flags, fd_t *fd,
        dict_t *xdata)
{
    return ANSWER(open, fd, reply);
}

static int
on_opendir(call_frame_t *frame, xlator_t *this, loc_t *loc, fd_t *fd,
           dict_t *xdata)
{
    return ANSWER(opendir, fd, reply);
}

static int
on_lk(call_frame_t *frame, xlator_t *this, fd_t *fd, int command,
      struct gf_flock *lock, dict_t *xdata)
{
    return ANSWER(lk, lock, reply);
}

static int
on_flush(call_frame_t *frame, xlator_t *this, fd_t *fd, dict_t *xdata)
{
    return ANSWER(flush, reply);
}

static int
on_ipc(call_frame_t *frame, xlator_t *this, int operation, dict_t *xdata)
{
    return ANSWER(ipc, reply);
}

static int
on_getxattr(call_frame_t *frame, xlator_t *this, loc_t *loc, const char *name,
            dict_t *xdata)
{
    return ANSWER(getxattr, reply, NULL);
}

/* A failure has no results, so one function serves all other operations. This
 * one passes the most null pointers. */
static int
on_other(call_frame_t *frame)
{
    return default_rename_failure_cbk(frame, EROFS);
}

xlator_t *
fuzz_add_child(xlator_t *parent, char *name, char *type)
{
    static struct xlator_fops fops;
    xlator_t *child = calloc(1, sizeof(*child));

    for (size_t i = 0; i < sizeof(fops) / sizeof(void *); i++)
        ((void **)&fops)[i] = on_other;
    fops.lookup = on_lookup;
    fops.open = on_open;
    fops.opendir = on_opendir;
    fops.lk = on_lk;
    fops.flush = on_flush;
    fops.ipc = on_ipc;
    fops.getxattr = on_getxattr;
    *child = (xlator_t){.name = name,
                        .type = type,
                        .ctx = parent->ctx,
                        .graph = &graph,
                        .fops = &fops,
                        .cbks = &no_cbks,
                        .level = parent->level + 1,
                        .xl_id = parent->xl_id + 1,
                        .child_count = parent->child_count - 1,
                        .is_connected = true};
    parent->children = calloc(1, sizeof(*parent->children));
    parent->next = parent->children->xlator = child;
    if (!graph.top)
        graph.top = graph.first = child;
    return child;
}
