#!/bin/bash
#  Shows a cluster with stint cluster, and moves its leader while tasks run.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: main
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_handover
. tests/e2e/cluster_scene.sh

start_broker --ephemeral
must 0 'this broker runs alone' ask cluster
must 65 'runs alone' ask cluster handover

STINT_BROKER=$(places broker 1 2 3)
start_cluster
await_text '"spare":1' --json cluster
await_text 'survives the loss of 1 more broker' cluster
await_text 'cluster of 3, all well' status
must 65 'no broker of the cluster has this address' ask cluster handover "$link.nowhere"

#  Each broker leads in turn while a map runs. Its last lines are pushed after that.
start_map
for index in 1 2 3 1; do
    feed_map
    #  Under load, a standby may be some blocks behind; the leader waits for it
    hand_over $index
    says "^$link.$index *leader" ask cluster || had_election || fail "$(cat "$home/said")"
done
feed_map
end_map

#  Without an address, the broker chooses. One that does not run is refused.
await 'each broker could take over' is_whole
operate 0 ' leads' handover
await 'each broker could take over' is_whole
gone=$leader
kill_members "$gone"
await_text "^$link.$gone *gone" cluster
await_text '2 of 3 brokers run' status
await_text 'if one more broker is lost' cluster
operate 65 'does not run' handover "$link.$gone"
start_member "$gone"
await_text '"spare":1' --json cluster

echo "stint cluster, and five changes of the leader without a lost or doubled result; $SECONDS s"
