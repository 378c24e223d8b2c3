#!/bin/bash
#  Builds the Debian packages, checks them, and installs them on a machine of its own, where a
#  second user pushes tasks to a worker service. SPDX-License-Identifier: MPL-2.0
#
#    FULL=yes    also compiles with the flags of Debian, and uses a new Debian 12 in place of a
#                copy of this system; the first run in a week needs the network, and minutes
#
#  The machine is a container that boots systemd. Its disk is an overlay over that of this
#  system, kept in memory, and it has no network. This needs root; other users get only the
#  checks before that.
#
#  Tier: packages
#  Needs: cluster deb lintian man-db mount systemd-container curl jq python3-zmq python3-msgpack

set -u
. tests/e2e/scene.sh e2e_packages
share=$home/share
mkdir -p "$share/later"

#  ---------------------------------------------------------------------------------
#  Build and check

export DEB_BUILD_OPTIONS=noautodbgsym DPKG_DEB_COMPRESSOR_TYPE=gzip DPKG_DEB_COMPRESSOR_LEVEL=1
OBJECTS=$([ "${FULL:-}" = yes ] || echo "$bin") begin build .packages/build.sh "$share"
#  The runner ends a silent script, and a busy machine compiles for longer than it waits.
tail -F --pid="$last" "$share/build.log" 2> /dev/null
reap "$last" || fail 'the packages cannot be built'
count=$(find "$share" -maxdepth 1 -name '*.deb' | wc -l)
lintian --allow-root --fail-on error,warning "$share"/*.changes > "$home/lintian.log" 2>&1 ||
    fail 'lintian has found faults'

#  The exposure that systemd computes is below 2 for the broker and the page. The programs of
#  workers and the commands for alerts belong to users, who may need more.
for unit in stint-broker:20 stint-web:20 stint-worker@:50 stint.stint-notify:85; do
    systemd-analyze security --offline=true --threshold="${unit#*:}" \
        ".packages/debian/${unit%:*}.service" > "$home/security.log" 2>&1 ||
        fail "${unit%:*}.service: $(tail -n 1 "$home/security.log")"
done

#  A new Debian 12 has everything that the packages depend on, without backports.
: > "$home/status"
if apt-cache show libczmq4 > /dev/null 2>&1; then
    apt-get install --simulate --no-install-recommends -o Dir::State::status="$home/status" \
        -o APT::Default-Release= "$share"/*.deb > "$home/apt.log" 2>&1 ||
        fail 'the dependencies cannot be installed in a new Debian'
    ! grep '^Inst .*bpo' "$home/apt.log" || fail 'a package depends on backports'
else
    skip_check 'the dependencies of the packages need the lists of apt-get update'
fi

#  ---------------------------------------------------------------------------------
#  A machine of its own

if ! unshare --mount --net true 2> /dev/null; then
    skip_check 'the installation of the packages needs root, with mounts and namespaces'
    echo "$count packages built and checked"
    exit 0
fi

#  Writes a package with a later version: the same files, for the test of an upgrade.
make_later ()
{
    dpkg-deb -R "$1" "$home/later" &&
        sed -i -e 's/^Version: .*/&+later/' -e 's/(= [^)]*/&+later/' "$home/later/DEBIAN/control" &&
        dpkg-deb -Znone -b "$home/later" "$share/later/${1##*/}" && rm -r "$home/later"
}
for package in "$share"/*.deb; do
    make_later "$package" > "$home/later.log" 2>&1 || fail "cannot write a later ${package##*/}"
done

disk=/
if [ "${FULL:-}" = yes ]; then
    sh tests/packages.sh mmdebstrap || fail 'mmdebstrap is missing'
    #  A new Debian with the packages of this list is used for a week.
    needed=systemd-sysv,dbus,python3,curl,jq,$(sed -n 's/^Inst \([^ ]*\).*/\1/p' "$home/apt.log" | grep -v stint | paste -sd,)
    disk=$PWD/.build/debian/$(cksum <<< "$needed" | cut -d ' ' -f 1)
    find .build/debian -mindepth 1 -maxdepth 1 -mtime +7 -exec rm -rf {} + 2> /dev/null
    if [ ! -d "$disk" ]; then
        echo 'installing a new Debian 12'
        rm -rf "$disk.new"
        mkdir -p "${disk%/*}"
        #  It can be made again at any time, so dpkg need not wait for the disk.
        mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io --include="$needed" bookworm \
            "$disk.new" > "$home/debian.log" 2>&1 || fail 'there is no new Debian'
        touch "$disk.new"
        mv "$disk.new" "$disk"
    fi
fi
mkdir "$home/machine"
mounted=$home/machine
mount -t tmpfs none "$mounted" || fail 'no memory for a disk'
mkdir "$mounted"/{upper,work,root}
mount -t overlay none -o "lowerdir=$disk,upperdir=$mounted/upper,workdir=$mounted/work" \
    "$mounted/root" || fail 'no overlay'
cp tests/e2e/packages_{inside.sh,container.py} examples/container/* "$share/"
#  apt would read long lists of packages, and man-db all manual pages
rm -rf "$mounted/root/var/lib/apt/lists" "$mounted/root/var/lib/man-db/auto-update"
#  The copy must not have what root has run of stint on this machine
rm -rf "$mounted/root/var/lib/stint"
cat > "$mounted/root/etc/systemd/system/stint-test.service" << END
[Unit]
Wants=dbus.socket
After=dbus.socket
SuccessAction=exit
FailureAction=exit
[Service]
Type=oneshot
Environment=TEST_TIMEOUT=$TEST_TIMEOUT
ExecStart=/bin/bash /stint/packages_inside.sh /stint
StandardOutput=file:/stint/output
StandardError=inherit
END
echo 'booting the machine'
timeout -k 10 $((4 * TEST_TIMEOUT)) systemd-nspawn --quiet --register=no --keep-unit --directory="$mounted/root" \
    --private-network --bind="$share:/stint" --boot systemd.unit=stint-test.service \
    > "$home/boot.log" 2>&1 < /dev/null
umount "$mounted/root"
result=$(cat "$share/result" 2> /dev/null)
if [ "$result" != passed ]; then
    cat "$share/output"
    fail "on its own machine: ${result:-no end after ${SECONDS} s}"
fi
echo "$count packages installed, upgraded, removed; socket of a group, keys, page, watchdog, alerts, worker service and image"
