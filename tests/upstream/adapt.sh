#!/bin/sh
# Fits the suite to the machine that isolate.sh has made for it. Runs inside, before each test.
set -eu
libraries=/usr/lib/$(cc -dumpmachine)
ldconfig
ln -sf /proc/mounts /etc/mtab
mkdir -p /run/gluster
cd /src/tests
sed -e 's|@prefix@|/usr|; s|@exec_prefix@|/usr|; s|@bindir@|/usr/bin|; s|@sbindir@|/usr/sbin|' \
    -e "s|@libdir@|$libraries|g; s|@GLUSTERFS_LIBEXECDIR@|$libraries/glusterfs|; s|@includedir@|/usr/include|" \
    -e "s|@pkgconfigdir@|$libraries/pkgconfig|; s|@PACKAGE_VERSION@|$(gluster --version | awk '{print $2; exit}')|" \
    -e 's|@localstatedir@|/var|; s|@GLUSTERD_WORKDIR@|/var/lib/glusterd|; s|@PYTHON@|/usr/bin/python3|' \
    -e 's|@BUILD_PYTHON_SITE_PACKAGES@||; s|@BUILD_GNFS@|no|; s|@SSL_CERT_PATH@|/etc/ssl|' env.rc.in >env.rc

cat >>include.rc <<'END'
# The tests' programs are older than gcc 14.
CC="cc -fpermissive"
# The original starts three programs for each assertion.
function G_LOG() { :; }
END
cat >>volume.rc <<'END'
# The original would empty the caches of the whole host.
function drop_cache() {
    findmnt --noheadings --list --types fuse.glusterfs --output TARGET | xargs -r -n 1 mount -i -o remount
}
END

# Without a file, sync would wait for all disks of the host.
mv /usr/bin/sync /usr/bin/sync.real
cat >/usr/bin/sync <<'END'
#!/bin/sh
test $# != 0 || set -- --file-system /d $(findmnt --noheadings --list --types fuse.glusterfs --output TARGET)
exec sync.real "$@"
END

# First in the PATH. Neither build has NFS, and each new volume gets $VOLUME_OPTIONS. glusterd takes
# $HEAL_OPTIONS only for a volume with copies.
cat >/usr/bin/gluster <<'END'
#!/bin/bash
[[ "$*" != *" set "*" nfs.disable "* ]] || exit 0
[[ "$VOLUME_OPTIONS" && "$*" =~ ^(.*)volume\ create\ ([^ ]+) ]] || exec /usr/sbin/gluster "$@"
/usr/sbin/gluster "$@" || exit
[[ "$*" != *" replica "* ]] || VOLUME_OPTIONS+=" $HEAL_OPTIONS"
/usr/sbin/gluster ${BASH_REMATCH[1]} volume set "${BASH_REMATCH[2]}" $VOLUME_OPTIONS >/dev/null
END
chmod +x /usr/bin/sync /usr/bin/gluster
