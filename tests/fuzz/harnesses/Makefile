# Each harness, with the files of GlusterFS that it runs. The rest of libglusterfs is the image's.
MAKEFLAGS += --no-builtin-rules
VPATH := /src
FOLDERS := libglusterfs/src rpc/xdr/src rpc/rpc-lib/src rpc/rpc-transport/socket/src glusterfsd/src \
	contrib/fuse-include contrib/fuse-lib contrib/timer-wheel xlators/lib/src xlators/protocol/lib/src \
	xlators/cluster/afr/src xlators/cluster/dht/src xlators/mount/fuse/src xlators/protocol/server/src \
	xlators/storage/posix/src
CPPFLAGS := -D_FILE_OFFSET_BITS=64 -D_GNU_SOURCE -DGF_LINUX_HOST_OS -DFUSERMOUNT_DIR='"/usr/bin"' \
	-include config.h -include site.h -I. -I/usr/include/uuid -I/usr/include/tirpc $(FOLDERS:%=-I/src/%)
# GlusterFS casts its callbacks, and computes offsets from null pointers. An access through one still crashes.
CFLAGS := -gline-tables-only -ffunction-sections -fdata-sections -Wno-gnu \
	-fsanitize=fuzzer,address,undefined -fno-sanitize=function,null,pointer-overflow -fno-sanitize-recover=all
# A harness need not link what only the unused functions of a file call.
LDFLAGS := -Wl,--gc-sections,-z,start-stop-gc
LIBRARIES := libglusterfs.so.0 -lacl -laio -lcrypto -luuid -lurcu-bp -lurcu-cds
GENERATED := eventtypes.h $(patsubst %.x,%.h,$(notdir $(wildcard /src/rpc/xdr/src/*.x)))

objects = $(patsubst /src/%.c,%.o,$(wildcard $(1:%=/src/%.c)))
CLIENT := $(call objects,harnesses/mount xlators/mount/fuse/src/* contrib/fuse-lib/*)

all: $(addprefix fuzz-,afr clock dht fuse posix server state)
fuzz-clock: $(call objects,libglusterfs/src/volume-clock)
fuzz-dht: $(call objects,$(addprefix xlators/cluster/dht/src/dht-,helper listing rename))
fuzz-fuse fuzz-state: $(CLIENT)
fuzz-posix: $(call objects,xlators/storage/posix/src/*)
fuzz-server: $(call objects,$(addprefix xlators/protocol/server/src/server-,journal names news recalls))
fuzz-state: LDFLAGS += -Wl,--wrap=_exit

# Stock GlusterFS puts a structure right behind each request, whatever its length.
xlators/mount/fuse/src/fuse-bridge.o: CFLAGS += -fno-sanitize=alignment

fuzz-%: harnesses/%.o harnesses/harness.o libglusterfs/src/dict.o
	clang $(CFLAGS) $(LDFLAGS) -o $@ $^ $(LIBRARIES)

%.o: %.c harnesses/Makefile | $(GENERATED)
	mkdir -p $(@D)
	clang $(CPPFLAGS) $(CFLAGS) -MMD -MP -c -o $@ $<

%.h: /src/rpc/xdr/src/%.x
	rpcgen -h $< | sed '/^#\(ifndef\|define\) _/s/-/_/g' >$@

eventtypes.h:
	python3 /src/events/eventskeygen.py C_HEADER
	mv /src/libglusterfs/src/$@ .

.SECONDARY:
-include $(shell find . -name '*.d' -type f)
