#!/bin/bash
#  Restores the backup of a cluster, once into a new cluster and once into a single broker.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_restore
declare -A brokers=()

#  Prints three endpoints, separated by commas: places NAME
places ()
{
    echo "ipc://$home/$1.1,ipc://$home/$1.2,ipc://$home/$1.3"
}

#  Starts three brokers with the stores $home/NAME.1 to NAME.3: found NAME
found ()
{
    for index in 1 2 3; do
        rm -f "$home/link.$index"
        begin "$1.$index" stint-broker --store "$home/$1.$index" --heartbeat 250ms \
            --listen "ipc://$home/broker.$index" --cluster "$(places link)"
        brokers[$index]=$last
        await "broker $index has its address" test -S "$home/link.$index"
    done
    await 'three brokers are a cluster' is_whole
}

is_whole ()
{
    [ "$(stint cluster 2> /dev/null | grep -cE '^ipc.* (leader|standby) +yes ')" -eq 3 ]
}

#  Fails unless the broker has exactly the given number of tasks: has COUNT WHERE
has ()
{
    [ "$(status tasks)" = "$1" ] || fail "$2 has $(status tasks) tasks, not $1"
}

export STINT_BROKER
STINT_BROKER=$(places broker)
found old
seq 300 | stint -q map mail --batch numbers --detach > "$home/out" || fail 'no map'
stint -q backup "$home/copy" || fail 'no backup'
stint push mail lost > "$home/out" || fail 'no push'
for index in 1 2 3; do murder "${brokers[$index]}"; done

#  One broker has the backup, and the others join with empty stores
stint-broker --store "$home/new.2" --restore "$home/copy" > "$home/out" || fail 'no restore'
found new
has 300 'the new cluster'
stint -q cluster handover > "$home/out" 2>&1 || fail "no handover: $(cat "$home/out")"
await 'another broker leads' is_whole
has 300 'the next leader'
[ "$(stint push mail new)" -gt 301 ] || fail 'a number is given out twice'
stint -q backup "$home/copy.2" || fail 'no backup of the new cluster'
for index in 1 2 3; do murder "${brokers[$index]}"; done

#  A restore replaces no member of a cluster, and no store with tasks that has left one
refuses ()
{
    stint-broker --store "$home/new.1" --restore "$home/copy" 2> "$home/out" &&
        fail 'a restore replaced a used store'
    grep -q "$1" "$home/out" || fail "a restore into a used store says: $(cat "$home/out")"
}
refuses 'belongs to a cluster'
begin alone stint-broker --leave-cluster --store "$home/new.1" --listen "ipc://$home/alone"
STINT_BROKER=ipc://$home/alone stint --timeout 20s ping > "$home/out" ||
    fail 'no broker without a cluster'
murder "$last"
refuses 'has 301 tasks'

#  A single broker can continue with a backup of a cluster
stint-broker --store "$home/single" --restore - < "$home/copy.2" > "$home/out" || fail 'no restore'
STINT_BROKER=ipc://$home/single.sock
begin single stint-broker --store "$home/single" --listen "$STINT_BROKER"
await 'the single broker answers' answers
has 301 'the single broker'
begin worker stint-worker mail --exec cat
await 'all tasks are done' status_is 'done' 301

echo "e2e_restore: ok, 300 tasks of a cluster restored into another and into a single broker"
