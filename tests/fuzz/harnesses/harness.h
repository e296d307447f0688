#ifndef HARNESS_H
#define HARNESS_H

#include <assert.h>

#include <glusterfs/defaults.h>
#include <glusterfs/syncop.h>

/* harness.c */

/* Sets libglusterfs up. Returns THIS, a translator with an inode table. */
xlator_t *
fuzz_start(void);

/* Adds a stand-in for bricks. It has every file, and grants every lock. */
xlator_t *
fuzz_add_child(xlator_t *parent, char *name, char *type);

/* The xdata of its answers from now on. */
void
fuzz_set_reply(dict_t *reply);

/* Decodes what message() in inputs.py has encoded. */
dict_t *
fuzz_message(const uint8_t *input, size_t size);

/* A request of that client, or the end of it. */
call_frame_t *
fuzz_frame(const char *client);
void
fuzz_frame_free(call_frame_t *frame);

/* In the harnesses, a GFID is a small number. Those of folders are odd. */
#define GFID(number) ((uuid_t){[15] = number})

inode_t *
fuzz_inode(int number);

/* mount.c */

/* Starts mount/fuse on the state in that file, with that fuse.claims. Returns
 * false if it refuses. */
bool
fuzz_mount(xlator_t *this, int state, char *claims);

/* Prints the client's reports up to one that begins so, if it has made one. */
bool
fuzz_has_reported(const char *start);

/* Sends a request as the kernel does, and waits for its answer if it has one.
 * Returns its errno. */
int
fuzz_request(uint32_t opcode, uint64_t nodeid, const void *in, size_t size);

#endif
