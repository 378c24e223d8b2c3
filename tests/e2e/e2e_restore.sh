#!/bin/bash
#  Restores the backup of a cluster, once into a new cluster and once into a single broker.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: main
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_restore
. tests/e2e/cluster_scene.sh

#  Fails unless the broker has exactly the given number of tasks: has COUNT WHERE
has ()
{
    [ "$(status tasks)" = "$1" ] || fail "$2 has $(status tasks) tasks, not $1"
}

#  Makes a backup, which only a change of the leader may interrupt: backs_up FILE
backs_up ()
{
    term=$(last_term)
    ask -q backup "$1" && return
    await 'a broker leads' look
    had_election || fail 'no backup'
    return 1
}

STINT_BROKER=$(places broker 1 2 3)
start_cluster
seq 300 | ask -q map mail --batch numbers --detach > "$home/out" || fail 'no map'
await 'a backup is complete' backs_up "$home/copy"
ask push mail lost > "$home/out" || fail 'no push'
kill_members 1 2 3
rm -r "$home"/store.* "$home"/broker.*.log

#  One broker has the backup, and the others join with empty stores
stint-broker --store "$home/store.2" --restore "$home/copy" > "$home/out" || fail 'no restore'
start_cluster
has 300 'the new cluster'
operate 0 ' leads' handover
await 'another broker leads' is_whole
has 300 'the next leader'
[ "$(ask push mail new)" -gt 301 ] || fail 'a number is given out twice'
await 'a backup is complete' backs_up "$home/copy.2"
await 'all brokers have the new task' is_replicated
kill_members 1 2 3

#  A restore replaces no member of a cluster, and no store with tasks that has left one
refuses ()
{
    stint-broker --store "$home/store.1" --restore "$home/copy" 2> "$home/out" &&
        fail 'a restore replaced a used store'
    grep -q "$1" "$home/out" || fail "a restore into a used store says: $(cat "$home/out")"
}
refuses 'belongs to a cluster'
start_broker 1 --leave-cluster
kill_members 1
refuses 'has 301 tasks'

#  A single broker can continue with a backup of a cluster
stint-broker --store "$home/single" --restore - < "$home/copy.2" > "$home/out" || fail 'no restore'
STINT_BROKER=ipc://$home/single.sock
start_broker --store "$home/single"
has 301 'the single broker'
start_worker mail --exec cat
await 'all tasks are done' status_is 'done' 301

echo "e2e_restore: ok, 300 tasks of a cluster restored into another and into a single broker"
