#!/bin/bash
#  Another program fills the btrfs of a store, without and with a snapshot.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: system
#  Needs: root mounts mount btrfs-progs

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_full_btrfs
. tests/e2e/full_scene.sh

#  A sync releases space that btrfs had only reserved, so this takes several rounds.
fill_disk ()
{
    local size
    for size in 1M 4k 4k; do
        dd if=/dev/zero bs=$size >> "$mounted/others" 2> /dev/null
        sync -f "$mounted"
    done
}

snapshot ()
{
    btrfs subvolume snapshot -r "$mounted/live" "$mounted/$1" > /dev/null || fail 'a snapshot cannot be made'
}

#  A broker may stop with a message if the space ends within a commit.
has_noticed ()
{
    stint --timeout 1s -q cancel "$task" > /dev/null 2>&1
    grep -q 'store.full\|store.failed.*disk is full' "$home/$broker_log.log"
}

mkdir "$home/disk"
truncate -s 160M "$home/image"
mkfs.btrfs -q "$home/image" > /dev/null || fail 'mkfs.btrfs has failed'
mount -o loop "$home/image" "$home/disk" || skip 'btrfs cannot be mounted on a loop device'
mounted=$home/disk
btrfs subvolume create "$mounted/live" > /dev/null || fail 'a subvolume cannot be made'
broker_options+=(--store "$mounted/live/store")

#  Without a snapshot, the store overwrites its own space
start_broker
task=$(ask -q push mail x) || fail 'a task is refused'
fill_disk
{ ask -q cancel "$task" && ask -q drop "$task"; } > /dev/null || fail 'a deletion waits for room'
murder "$broker"
start_broker
rm "$mounted/others"
sync -f "$mounted"

#  With a snapshot, the store leaves enough free space for its deletions
fill_with_results 160
snapshot first
ask -q drop --group scan --state 'done' > /dev/null || fail 'a deletion waits for room after a snapshot'
btrfs subvolume delete -c "$mounted/first" > /dev/null
btrfs filesystem sync "$mounted"
empty_by_dropping
murder "$broker"

#  With a snapshot and without free space, not even lock.mdb can be written
broker_log=last
start_broker
task=$(ask -q push mail y) || fail 'a task is refused'
snapshot second
unwatch "$broker"
fill_disk
await_from "$broker" 'the broker reports the full disk' has_noticed
rm "$mounted/others"
sync -f "$mounted"
accepts ()
{
    if has_ended "$broker"; then
        grep -q 'store.failed.*disk is full' "$home/last.log" || fail 'the broker has ended without naming the disk'
        start_broker
    fi
    stint --timeout 1s -q push mail z > /dev/null 2>&1
}
await 'tasks are accepted again' accepts
ask -q cancel "$task" > /dev/null || fail 'an accepted task is lost'
echo "a full btrfs was emptied, and caused no SIGBUS; $SECONDS s"
