# Continues the stage `source` of the product's Dockerfile: what the suite runs, and Debian's own build.
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
        acl attr bc bsdextrautils dbench e2fsprogs file fuse3 gawk hostname iproute2 libxml2-utils lsof \
        net-tools netbase procps psmisc python-is-python3 python3-prettytable python3-xattr rsync sqlite3 \
        time tini util-linux-extra uuid-runtime xfsprogs xxd yajl-tools \
    && mkdir /stock /debs && cd /debs \
    && apt-get download glusterfs-cli glusterfs-client glusterfs-common glusterfs-server \
        libgfapi0 libgfchangelog0 libgfrpc0 libgfxdr0 libglusterfs0 \
    && for file in *.deb; do dpkg-deb --extract "$file" /stock || exit 1; done \
    # It serves geo-replication, and makes each start of glusterd take seconds.
    && rm /stock/usr/lib/*/glusterfs/gsyncd \
    # Some tests compile programs. The patches leave the libraries' headers alone.
    && apt-get download libglusterfs-dev && dpkg-deb --extract libglusterfs-dev*.deb / \
    && rm -r /debs \
    && ln -sf bash /bin/sh
