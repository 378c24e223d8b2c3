#!/bin/bash
#  Damages each file of a store in each way, on five file systems: see store_files.py.
#  SPDX-License-Identifier: MPL-2.0
#
#    ONLY    regular expression that selects cells, such as 'xfs alone.*wal'
#    FULL    yes: try each cell on each file system. Otherwise the cells use them in turn
#
#  Tier: system
#  Needs: root mounts cluster mount e2fsprogs xfsprogs btrfs-progs

set -uo pipefail
#  Mounts and their loop devices end with this namespace, also if the script is killed
[ "${1:-}" = inside ] || exec unshare -m bash "$0" inside
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_store_files
PATH=$PATH:/usr/sbin

#  Makes a file system, and mounts it below the current directory: make_system TYPE
make_system ()
{
    mkdir "$1"
    case $1 in
        tmpfs) mount -t tmpfs none "$1" ;;
        overlay) mkdir lower upper work &&
            mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work none "$1" ;;
        *) truncate -s 2G "$home/$1.image" && "mkfs.$1" -q "$home/$1.image" &&
            mount -o loop "$home/$1.image" "$1" ;;
    esac
}

#  The brokers run as nobody, who may be unable to reach the tree or $home
root=$(mktemp -d /tmp/stint-files-XXXX) || exit
trap 'umount -l "$root"; rmdir "$root"; clean_up' EXIT
mount -t tmpfs none "$root" || fail "no tmpfs at $root"
install "$bin/stint-broker" "$root"
systems=()
for system in tmpfs ext4 xfs btrfs overlay; do
    if (cd "$root" && make_system $system) > "$home/said" 2>&1; then
        systems+=("$root/$system")
    else
        skip_check "$system cannot be mounted: $(head -n 1 "$home/said")"
    fi
done
"$PYTHON" tests/e2e/store_files.py "$root/stint-broker" "${systems[@]}"
