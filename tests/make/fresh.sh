#!/bin/bash
#  Runs `make demo` and `make test` on minimal Debian systems, each in a fresh clone of HEAD.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/make/fresh.sh [SYSTEM...]     needs root and Debian's package server
#
#  A SYSTEM is one of these words, or several joined by "+"; the default is each word alone.
#
#    debian12   only the essential packages, apt and make; the base of the last four
#    debian13   the same for Debian 13
#    python     a second Python comes first in $PATH, and has modules that the tests use
#    user       an ordinary user without sudo and network, after root has installed the packages
#    docker     root with the capabilities and the /dev/shm that Docker gives by default
#    tarball    sources without git history, in a path with a space
#
#  A skipped test is a failure, and so are a change of apt's configuration and a file that stays
#  in /tmp. The output of a system is written to .build/fresh/SYSTEM.log.

set -euo pipefail

WORDS='debian12 debian13 python user docker tarball'
DOCKER_CAPABILITIES=-all,+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap
DOCKER_CAPABILITIES+=,+net_bind_service,+net_raw,+sys_chroot,+mknod,+audit_write,+setfcap
MAX_TEST_PACKAGES=40  # beyond those of the build

is () { [[ +$system+ == *+$1+* ]]; }

#  Runs a line of shell in the sources of the new system: inside LINE
inside ()
{
    "${before_chroot[@]}" chroot "$root" "${after_chroot[@]}" env -i -C "$sources" HOME="$user_home" \
        PATH=/opt/python/bin:/usr/sbin:/usr/bin CI=true TEST_TIMEOUT="$TEST_TIMEOUT" sh -ec "$1"
}

count_packages () { inside 'dpkg-query -W' | wc -l; }

lasting_files () { inside 'find /etc/apt -type f -exec cksum {} + | sort; find /tmp /var/tmp /dev/shm'; }

#  Unpacks a minimal system. Its archive is kept until make clean.
unpack_debian ()
{
    local release=bookworm archive
    ! is debian13 || release=trixie
    archive=.build/fresh/$release.tar
    if [ ! -e "$archive" ]; then
        mmdebstrap --variant=minbase --format=tar --include=make --dpkgopt=force-unsafe-io \
            --aptopt="$(apt-config dump | grep -iE '^Acquire::(https?::Proxy|Check-)'; echo 'Acquire::Retries "3";')" \
            "$release" "$archive.new"
        mv "$archive.new" "$archive"
    fi
    mount --bind "$root" "$root"
    tar -xf "$archive" -C "$root"
    cp /etc/resolv.conf /etc/hosts "$root/etc"
    mount -t proc none "$root/proc"
    mount -t sysfs -o ro none "$root/sys"
    mount -t devpts -o newinstance,ptmxmode=666 none "$root/dev/pts"
    mount -t tmpfs none "$root/dev/shm"
}

copy_sources ()
{
    if is tarball; then
        sources='/src/two words/stint'
        mkdir -p "$root$sources"
        git archive HEAD | tar -x -C "$root$sources"
    else
        git clone -q --no-hardlinks . "$root$sources"
    fi
}

#  Unpacks a Python into /opt, so that dpkg does not know it.
add_python ()
{
    #  shellcheck disable=SC2016
    inside 'apt-get -qq update
        apt-get -qq install -d --no-install-recommends python3-zmq python3-msgpack python3-boto3 python3-jsonschema
        for package in /var/cache/apt/archives/*.deb; do dpkg -x "$package" /opt/python; done'
    install -D /dev/stdin "$root/opt/python/bin/python3" << 'END'
#!/bin/sh
machine=$(uname -m)-linux-gnu
LD_LIBRARY_PATH=/opt/python/usr/lib/$machine:/opt/python/lib/$machine exec /opt/python/usr/bin/python3 "$@"
END
    inside 'python3 -c "import zmq, msgpack, boto3, jsonschema"'
}

become_user ()
{
    inside 'make packages GOALS="demo test"; useradd -m ann; chown -R ann /src'
    user_home=/home/ann
    before_chroot=(unshare -n sh -c 'ip link set lo up && exec "$@"' sh)
    after_chroot+=(setpriv --reuid ann --regid ann --clear-groups)
}

#  Tries one system. Runs in namespaces of its own, which end its mounts and processes.
try_system ()
{
    local sources=/src/stint user_home=/root before_chroot=() after_chroot=() files built added began
    unpack_debian
    copy_sources
    files=$(lasting_files)
    if is python; then add_python; fi
    if is docker; then
        mount -o remount,size=64m "$root/dev/shm"
        after_chroot=(setpriv --bounding-set "$DOCKER_CAPABILITIES")
    fi
    if is user; then become_user; fi
    inside 'make packages'
    built=$(count_packages) began=$SECONDS
    inside 'make demo && make test'
    added=$(($(count_packages) - built))
    diff <(echo "$files") <(lasting_files) || { echo 'these files have changed or stayed'; exit 1; }
    echo "build, demo and tests: $((SECONDS - began)) s, $added packages beyond those of the build"
    [ "$added" -le $MAX_TEST_PACKAGES ]
}

cd "$(dirname "$0")/../.."
. tests/tools.sh
if [ "${1:-}" = --in-namespaces ]; then
    system=$2 root=$3
    try_system
    exit
fi

read -ra systems <<< "${*:-$WORDS}"
for system in "${systems[@]}"; do
    [[ +$system =~ ^(\+(${WORDS// /|}))+$ ]] || { echo "fresh: no system $system; there are $WORDS"; exit 64; }
done
[ "$(id -u)" -eq 0 ] || { echo 'fresh: needs root, for chroot and mounts'; exit 1; }
sh tests/packages.sh mmdebstrap git iproute2 mount
mkdir -p .build/fresh
work=$(mktemp -d /var/tmp/stint-fresh-XXXXXX)
trap 'rm -rf --one-file-system "$work"' EXIT
failed=0
for system in "${systems[@]}"; do
    log=.build/fresh/$system.log
    mkdir "$work/root"
    if unshare --mount-proc --pid --kill-child bash tests/make/fresh.sh --in-namespaces "$system" "$work/root" \
        > "$log" 2>&1 < /dev/null; then
        echo "ok      $system: $(tail -n 2 "$log" | sed 'N; s/\n/; /')"
    else
        echo "FAILED  $system: see $log"
        tail -n 40 "$log" | sed 's/^/    /'
        failed=$((failed + 1))
    fi
    rm -rf --one-file-system "$work/root"
done
echo "$((${#systems[@]} - failed)) passed, $failed failed, 0 skipped"
[ "$failed" -eq 0 ]
