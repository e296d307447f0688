#!/bin/sh
# isolate.sh TOOLS BUILD.tar FOLDER TEST
# Runs one test of GlusterFS's suite in a machine of its own. The suite kills every GlusterFS process and
# unmounts all that it sees, so this must be the first process of new namespaces (suite.py).
set -eu
tools=$1 build=$2 folder=$3 test=$4
here=$(dirname "$0")
test $$ = 1 || { echo "isolate.sh runs only in namespaces of its own" >&2; exit 2; }

mkdir -p "$folder/memory" "$folder/logs"
cd "$folder/memory"
mount -t tmpfs -o size=6G tmpfs "$PWD" && cd "$PWD"
mkdir upper work root
mount -t overlay -o "lowerdir=$tools,upperdir=upper,workdir=work" overlay root
tar --extract --keep-directory-symlink --file "$build" --directory root
truncate --size 20G disk && mkfs.xfs -q -K -l size=64m disk
mkdir -p root/d root/var/log/glusterfs root/old
mount -o loop,nodev,discard disk root/d
mount --bind "$folder/logs" root/var/log/glusterfs
cp "$here/adapt.sh" root/
cd root

# No disk of the host, and none of its kernel's settings.
mount -t tmpfs tmpfs dev
for name in null zero full random urandom fuse; do cp -a "/dev/$name" dev/; done
ln -s /proc/self/fd dev/fd && ln -s fd/0 dev/stdin && ln -s fd/1 dev/stdout && ln -s fd/2 dev/stderr
mkdir dev/shm
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
for file in proc/sys/vm/drop_caches proc/sysrq-trigger; do
    test ! -e "$file" || mount --bind dev/null "$file"
done

# The suite wants an address besides the loopback's. This one leads nowhere.
ip link set lo up
ip link add eth0 type veth peer name eth1
ip address add 192.0.2.1/24 dev eth0 && ip link set eth0 up && ip link set eth1 up
hostname suite
printf '127.0.0.1 localhost\n::1 localhost\n192.0.2.1 suite\n' >etc/hosts

pivot_root . old
cd / && hash -r && umount --lazy /old
# shellcheck disable=SC3045 # dash has it
ulimit -c 0
# shellcheck disable=SC2016 # for the inner shell
exec env -i PATH=/usr/bin:/usr/sbin HOME=/root VOLUME_OPTIONS="$VOLUME_OPTIONS" HEAL_OPTIONS="$HEAL_OPTIONS" \
    setpriv --bounding-set -sys_module,-sys_time,-sys_boot,-sys_rawio \
    tini -- sh -c 'sh /adapt.sh && cd /src && exec bash "./$0"' "$test"
