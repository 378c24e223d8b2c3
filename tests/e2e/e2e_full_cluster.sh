#!/bin/bash
#  Results fill the disks of all brokers, or of both standbys, and stint drop empties them.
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

#  Fills and empties a cluster whose disks have these sizes in MiB: try_disks SIZE SIZE SIZE
try_disks ()
{
    local index
    rm -f "$home"/broker.*.log
    for index in 1 2 3; do
        mkdir -p "$mounted/$index"
        mount -t tmpfs -o size="${!index}m" tmpfs "$mounted/$index" || fail 'a tmpfs cannot be mounted'
        start_member $index '' --store "$mounted/$index/store"
    done
    await 'three brokers are a cluster' is_replicated
    fill_with_results 80
    empty_by_dropping
    await 'all brokers have all blocks' is_replicated
    kill_members 1 2 3
    umount "$mounted"/[123]
}

mkdir "$home/disk"
mount -t tmpfs -o size=1m tmpfs "$home/disk" || skip 'a tmpfs cannot be mounted'
mounted=$home/disk
try_disks 28 28 28
try_disks 200 28 24
echo "two clusters with full disks were emptied, and no task ran twice; $SECONDS s"
