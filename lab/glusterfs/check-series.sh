#!/bin/sh
# Runs in the toolchain. Applies each patch of /out/steps to /src, and checks the C files on its line.
set -eu
cd /build
/src/configure --quiet --disable-georeplication --disable-linux-io_uring --without-tcmalloc \
    >said 2>&1 || { cat said; exit 1; }

cat >check.mk <<'END'
generated: $(BUILT_SOURCES)
%.checked: generated
	$(CC) $(DEFS) $(DEFAULT_INCLUDES) $(AM_CPPFLAGS) $(libglusterfs_la_CPPFLAGS) $(glusterd_la_CPPFLAGS) \
	    $(CPPFLAGS) $(GF_CFLAGS) $(AM_CFLAGS) $(libglusterfs_la_CFLAGS) -I$(CONTRIBDIR)/xxhash \
	    -fsyntax-only -Werror=implicit $(srcdir)/$*
.PHONY: generated
END
# The Makefiles give only the flags, so they need not follow the patches. The checksums add one folder.
make_in() { make --silent --old-file=Makefile --file=Makefile --file=/build/check.mk --directory="$1" "$2" </dev/null; }
make_in libglusterfs/src generated
make_in rpc/xdr/src generated

status=0
while read -r name files; do
    patch --directory=/src --strip=1 --fuzz=0 --silent <"/out/$name"
    for file in $files; do
        if ! make_in "${file%/*}" "${file##*/}.checked" >said 2>&1; then
            sed "s/^/$name: /" said
            status=1
        fi
    done
done </out/steps
exit $status
