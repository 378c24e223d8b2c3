#!/bin/bash
#  Results fill a disk, or a store up to its size limit, and stint drop empties it.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: system
#  Needs: root mounts mount

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_full
. tests/e2e/full_scene.sh

mkdir "$home/disk"
mount -t tmpfs -o size=24m tmpfs "$home/disk" || skip 'a tmpfs cannot be mounted'
mounted=$home/disk
start_broker --store "$mounted/store"
fill_with_results 100
murder "$broker"
start_broker --store "$mounted/store"
empty_by_dropping
murder "$broker"

STINT_STORE_SIZE_MAX=24M start_broker
fill_with_results 100
empty_by_dropping
echo "a full disk and a full store were emptied, and no task ran twice; $SECONDS s"
