#!/bin/bash
#  Starts a member from an older copy of its store, and with a lost or wrong stint.cluster.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: system
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_cluster_state
. tests/e2e/cluster_scene.sh
STINT_BROKER=$(places broker 1 2 3)
store=$home/store.3 pushed=0

push_task ()
{
    ask -q push mail "task $((++pushed))" > /dev/null || fail 'a task was not pushed'
    await 'all brokers vote and have all blocks' is_replicated
}

start_cluster
push_task

#  The whole store is rolled back
kill_members 3
cp -a "$store" "$home/older"
launch_member 3
push_task
kill_members 3
rm -r "$store"
cp -a "$home/older" "$store"
launch_member 3
push_task

#  Only the state is rolled back, and the member keeps its blocks
stop_members 3
cp "$home/older/stint.cluster" "$store"
launch_member 3
push_task
! logged 3 store.damaged || fail 'an older state is not repaired from its copy'

rm "$store/stint.cluster"
await 'a running broker writes its state again' test -s "$store/stint.cluster"

for fault in 'is missing' 'is damaged' 'belongs to another member'; do
    stop_members 3
    case $fault in
        *missing) rm "$store/stint.cluster" ;;
        *damaged) : > "$store/stint.cluster" ;;
        *) cp "$home/older/stint.cluster" "$store" ;;
    esac
    must 78 "stint.cluster $fault.*--leave-cluster" \
        timeout "$TEST_TIMEOUT" stint-broker --store "$store" --listen "$(places broker 3)"
    launch_member 3
    await_log 3 cluster.renewed
    push_task
done

#  A copy of the store of a running member is refused
kill_members 2 3
rm -r "$home/store.2"
cp -a "$store" "$home/store.2"
start_member 3
must 78 'copied from another member' timeout "$TEST_TIMEOUT" stint-broker \
    --store "$home/store.2" --listen "$(places broker 2)" --cluster "$(places link 1 2 3)"

#  A store without its state can leave the cluster
kill_members 1 3
: > "$store/stint.cluster"
start_broker 3 --leave-cluster
await "all $pushed tasks are there" status_is ready "$pushed"
echo "a member recovered from an older store and five faults of its state; $SECONDS s"
