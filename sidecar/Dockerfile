# GlusterFS as Debian's current stable has it (server, client and command line of one version), and
# the sidecar. One image: a pod chooses by its arguments what runs.

# Some parts are built from Debian's source with patches: a rebalance loses files, a client loses sight of the
# volume, a power cut loses what was acknowledged, and encryption needs a pause (patches/README.md).
FROM debian:13-slim AS patched
RUN sed -i 's/^Types: deb$/Types: deb deb-src/' /etc/apt/sources.list.d/*.sources 2>/dev/null || true
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
        autotools-dev \
        bison \
        dpkg-dev \
        flex \
        gcc \
        libacl1-dev \
        libaio-dev \
        libc6-dev \
        libreadline-dev \
        libssl-dev \
        libtirpc-dev \
        libtool \
        liburcu-dev \
        libxml2-dev \
        make \
        openssl \
        patch \
        pkg-config \
        python3 \
        uuid-dev \
        zlib1g-dev \
    && mkdir /src && cd /src && apt-get source glusterfs
COPY patches/*.patch /patches/
RUN cd /src/glusterfs-*/ \
    && for file in /patches/*.patch; do patch -p1 < "$file" || exit 1; done \
    && cp /usr/share/misc/config.sub /usr/share/misc/config.guess . \
    && ./configure --quiet --prefix=/usr --sysconfdir=/etc --localstatedir=/var \
        --libdir="/usr/lib/$(dpkg-architecture -qDEB_HOST_MULTIARCH)" \
        --libexecdir="/usr/lib/$(dpkg-architecture -qDEB_HOST_MULTIARCH)" \
        --disable-fuse-client --disable-georeplication --disable-linux-io_uring --without-tcmalloc \
    # Debian's patches make the shipped configure look older than its sources: it is not made anew.
    && make="make -s -j$(nproc) ACLOCAL=: AUTOCONF=: AUTOHEADER=: AUTOMAKE=:" \
    && for part in libglusterfs/src rpc/xdr/src rpc/rpc-lib/src; do $make -C "$part" || exit 1; done \
    && mkdir --parents /out/parts \
    && for part in rpc/rpc-transport/socket xlators/cluster/afr xlators/cluster/dht xlators/features/locks \
        xlators/mgmt/glusterd xlators/mount/fuse xlators/performance/io-threads xlators/performance/md-cache \
        xlators/protocol/client xlators/protocol/server xlators/storage/posix; do \
        name="$(basename "$part")" \
        && $make -C "$part/src" "$name.la" \
        && strip -o "/out/parts/$name.so" "$part/src/.libs/$name.so" || exit 1; \
    done \
    && $make -C glusterfsd/src glusterfsd \
    && dpkg-parsechangelog -S Version > /out/version \
    && strip -o /out/glusterfsd glusterfsd/src/.libs/glusterfsd

FROM debian:13-slim

# attr, e2fsprogs, xfsprogs and procps are for people who look into a node.
# A node's glusterd state is on its disk and begins as the package's: option groups and hooks. Its
# identity must not, or all nodes would be one.
# Every start of glusterd runs gsyncd, for a replication between sites that this project does not offer: 1.4 s
# of a processor each. Without it glusterd starts in 0.1 s instead of 4 (measured on two busy cores), and says
# that the module is not installed.
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
        attr \
        e2fsprogs \
        fuse3 \
        glusterfs-client \
        glusterfs-server \
        nftables \
        openssl \
        procps \
        python3 \
        python3-cryptography \
        python3-grpcio \
        python3-prometheus-client \
        python3-protobuf \
        python3-urllib3 \
        tini \
        xfsprogs \
    && rm /usr/lib/*/glusterfs/gsyncd \
    # Where GlusterFS looks for its keys: in memory, and a certificate with its key in one file.
    && for name in pem key; do ln -s /run/gluster-encryption/own.pem "/etc/ssl/glusterfs.$name" || exit 1; done \
    && ln -s /run/gluster-encryption/ca.pem /etc/ssl/glusterfs.ca \
    && rm -f /var/lib/glusterd/glusterd.info \
    && mkdir -p /usr/share/gluster-stack \
    && cp -a /var/lib/glusterd /usr/share/gluster-stack/glusterd.d \
    # Whoever is not root needs nothing here that makes them root.
    && find / -xdev -type f -perm /6000 -exec chmod ug-s {} + \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/cache/ldconfig/* \
    # Copies of what was before the last change: they differ from build to build.
    && rm -f /etc/*- /var/lib/dpkg/*-old /var/cache/debconf/*-old \
    && find /var/log -type f -delete

# Of the very version that the packages are, or the build ends here.
COPY --from=patched /out /tmp/patched
RUN test "$(cat /tmp/patched/version)" = "$(dpkg-query -W -f '${source:Version}' glusterfs-common)" \
    && for part in /tmp/patched/parts/*; do \
        mv "$part" "$(find /usr/lib -path "*/glusterfs/*/$(basename "$part")" -type f)" || exit 1; \
    done \
    && mv /tmp/patched/glusterfsd "$(readlink -f /usr/sbin/glusterfs)" \
    && rm -r /tmp/patched

# The patches go along: they are the part of the source that Debian's archive does not have.
ARG VERSION=0.2.0
COPY patches/*.patch /usr/share/gluster-stack/patches/
COPY image/bill_of_materials.py /tmp/
RUN python3 /tmp/bill_of_materials.py "$VERSION" /usr/share/gluster-stack/patches \
        > /usr/share/gluster-stack/image.cdx.json \
    && rm /tmp/bill_of_materials.py

# After the packages, so that a change of the code does not install them again. Compiled, for containers whose
# root file system is read-only would do it at every start; by content, for times differ from build to build.
COPY gluster_sidecar /usr/lib/python3/dist-packages/gluster_sidecar
RUN PYTHONHASHSEED=0 python3 -m compileall -q --invalidation-mode checked-hash \
        /usr/lib/python3/dist-packages/gluster_sidecar

# tini reaps: glusterd does not, and would take a dead brick for alive. -g: a stop reaches all of them.
ENTRYPOINT ["/usr/bin/tini", "-g", "--"]
CMD ["python3", "-m", "gluster_sidecar", "--help"]

# Whoever builds it for others says where the source is and which: --build-arg SOURCE=URL --build-arg REVISION=COMMIT
ARG SOURCE=
ARG REVISION=
LABEL org.opencontainers.image.title="gluster-stack" \
    org.opencontainers.image.description="GlusterFS on Kubernetes: daemon, sidecar and CSI driver" \
    org.opencontainers.image.version="$VERSION" \
    org.opencontainers.image.source="$SOURCE" \
    org.opencontainers.image.revision="$REVISION" \
    org.opencontainers.image.licenses="Apache-2.0 AND (GPL-2.0-only OR LGPL-3.0-or-later)" \
    org.opencontainers.image.base.name="docker.io/library/debian:13-slim"
