#!/bin/bash
#  Upgrades a cluster of a release, one broker at a time, while a map runs.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/e2e/e2e_cluster_upgrade.sh [RELEASE]        (each one from 1cd8bac2 on)
#
#  Tier: clients
#  Needs: cluster history git

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_cluster_upgrade
. tests/e2e/cluster_scene.sh
. tests/released/releases.sh
if [ $# -eq 0 ]; then
    for release in $releases; do
        is_before "$release" 1cd8bac2 || bash tests/e2e/e2e_cluster_upgrade.sh "$release" || exit
    done
    exit 0
fi
STINT_BROKER=$(places broker 1 2 3)
release=$1
old=$PWD/.build/released/$release
build "$release" .build/debug/stint-broker

#  Restarts a broker with the program in a directory: replace stop|kill NUMBER DIRECTORY
replace ()
{
    feed_map
    "$1_members" "$2"
    broker_wrapper=(env "PATH=$3:$PATH")
    launch_member "$2"
    feed_map
    hand_over "$2"
    [ "/proc/${brokers[$2]}/exe" -ef "$3/stint-broker" ] || fail "broker $2 runs another version"
}

broker_wrapper=(env "PATH=$old/.build/debug:$PATH")
start_cluster
start_map
replace stop 2 "$bin"
replace kill 3 "$bin"
seq -f '{"group":"align","payload":"x","needs":"mem=%g"}' 256 | ask -q import || fail 'the import failed'
#  The brokers of 1cd8bac2 hold only 256 different needs in all
[ "$release" != 1cd8bac2 ] ||
    await 'the refusal of another need' says 'an older broker' stint --timeout 1s push train --needs gpu=1 x
replace stop 2 "$old/.build/debug"
replace stop 1 "$bin"
replace stop 2 "$bin"
ask push train --needs gpu=1 x > /dev/null || fail 'the limit of needs outlasts the upgrade'
end_map
! grep -E 'store.damaged|store.rolled_back|cluster.(malformed|state_lost)' "$home"/broker.*.log ||
    fail 'a broker has taken the upgrade for damage'
echo "a cluster of $release was upgraded during $map_lines tasks; $SECONDS s"
