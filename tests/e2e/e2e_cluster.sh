#!/bin/bash
#  Kills, stops and empties brokers of a cluster, and checks the results of all tasks.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    SEED         repeats the faults of a run
#    FAULTS       random faults after the first ones              (0; more in make proof)
#    KINDS        kinds of the random faults (tests/chaos/cluster.sh)
#    VERBOSE      1: print each random fault with its time
#
#  Three brokers on this machine are one service. Each task must have exactly one correct
#  result, and after each fault the cluster must accept a task again. The times until then
#  are printed by kind of fault. tests/e2e/e2e_cluster_net.sh has faults of the network and of
#  the disk.
#
#  Tier: system
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_cluster crash_client crash_worker crash_check chaos_outage chaos_disk.so
. tests/chaos/cluster.sh
read -ra kinds <<< "${KINDS:-kill kill stop two all election power power_all empty all_empty handover term swap}"

echo "SEED=$seed"
start_brokers
start_load
#  Brokers that start together keep their addresses, so that each of them may be lost again
harm all
for index in "${BROKERS[@]}"; do harm kill "$index"; done
harm two
harm election
harm power
harm swap
harm_at_random "${FAULTS:-0}" "${kinds[@]}"
end_load

#  Without a majority a push fails within its deadline and says why, and goes on after that
is_told_why ()
{
    ! stint --timeout 3s push other task > "$home/alone.log" 2>&1 ||
        fail 'one of three brokers has accepted a task'
    grep -q 'the cluster has no leader, which needs more than half' "$home/alone.log"
}
kill_members 1 2
await 'a push says that there is no majority' is_told_why
launch_recorded 1
launch_recorded 2
await 'all brokers run again' is_whole
await_text '"spare":1' --json cluster

#  Each broker ends properly, also the last one, which has no majority
stop_members "${BROKERS[@]}"
print_verdict
