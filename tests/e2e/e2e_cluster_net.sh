#!/bin/bash
#  Cuts brokers of a cluster off the network, fills their disks, and harms them otherwise.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    SEED         repeats the faults of a run
#    FAULTS       random faults after the first ones              (0; more in make proof)
#    KINDS        kinds of the random faults (tests/chaos/cluster.sh)
#    VERBOSE      1: print each random fault with its time
#
#  Each of three brokers runs on a machine of its own. A machine is a network namespace in a
#  user namespace, so that no root privileges are needed. Each task must have exactly one
#  correct result, and during each fault the cluster must accept a task again. The times
#  until then are printed by kind of fault.
#
#  Tier: system
#  Needs: cluster namespaces mounts iproute2 mount

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
if [ "${1:-}" != inside ]; then
    apart=(unshare -rnmpf --kill-child --mount-proc)
    if ! "${apart[@]}" tc qdisc add dev lo root blackhole 2> /dev/null; then
        echo 'SKIP: needs user namespaces, and the queueing discipline blackhole'
        exit 77
    fi
    exec "${apart[@]}" bash "$0" inside
fi
. tests/e2e/scene.sh e2e_cluster_net crash_client crash_worker crash_check chaos_outage \
    chaos_disk.so
. tests/chaos/cluster.sh
read -ra kinds <<< "${KINDS:-kill kill kill stop stop two two election cut cut cut full power power power_all all empty all_empty handover term swap}"

echo "SEED=$seed"
make_machines
start_brokers
start_load
for way in apart deaf mute alone; do harm cut leader $way; done
harm cut standby alone
harm full
harm power_all
harm_at_random "${FAULTS:-0}" "${kinds[@]}"
end_load

#  Brokers with different broker keys say why they cannot talk to each other
kill_members 3
export STINT_KEYS=$home/other
stint -q key init --address "$STINT_BROKER" || fail 'no other broker key'
launch_recorded 3
await_log 3 'another broker key'
print_verdict
