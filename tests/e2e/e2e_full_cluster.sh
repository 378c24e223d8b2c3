#!/bin/bash
#  Results fill the disks of one, two or all brokers, and stint drop empties them.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: system
#  Needs: cluster root mounts mount

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_full_cluster
. tests/e2e/cluster_scene.sh
. tests/e2e/full_scene.sh
STINT_BROKER=$(places broker 1 2 3)

#  Starts a cluster whose disks have these sizes in MiB: start_on_disks SIZE SIZE SIZE
start_on_disks ()
{
    local index
    rm -f "$home"/broker.*.log
    for index in 1 2 3; do
        mkdir -p "$mounted/$index"
        mount -t tmpfs -o size="${!index}m" tmpfs "$mounted/$index" || fail 'a tmpfs cannot be mounted'
        start_member $index '' --store "$mounted/$index/store"
    done
    await 'three brokers are a cluster' is_replicated
}

empty_and_stop ()
{
    empty_by_dropping
    await 'all brokers have room and all blocks' is_replicated
    kill_members 1 2 3
    umount "$mounted"/[123]
}

mkdir "$home/disk"
mount -t tmpfs -o size=1m tmpfs "$home/disk" || skip 'a tmpfs cannot be mounted'
mounted=$home/disk
for sizes in '28 28 28' '200 28 24'; do
    # shellcheck disable=SC2086
    start_on_disks $sizes
    fill_with_results 80
    empty_and_stop
done

#  The deleted results are less garbage than a leader with room compacts for its own sake
start_on_disks 200 200 24
make_results 28
ask -q wait "$newest" > /dev/null || fail 'one full disk stops the cluster'
await_text "link.3 has a full disk" cluster
empty_and_stop
echo "three clusters with full disks were emptied, and no task ran twice; $SECONDS s"
