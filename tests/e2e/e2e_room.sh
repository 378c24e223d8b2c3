#!/bin/bash
#  Fills the disks of a cluster: one of them, then all.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#
#  A leader whose disk is full lets another broker lead, so every task is accepted. It stores
#  all blocks again once its disk has room. Only when all disks are full are tasks refused.
#
#  Tier: system
#  Start: first

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_room
brokers=()
list=ipc://$home/link.1,ipc://$home/link.2,ipc://$home/link.3
export STINT_BROKER=ipc://$home/broker.1,ipc://$home/broker.2,ipc://$home/broker.3

#  Starts a broker whose store is in a folder: start_broker BROKER FOLDER
start_broker ()
{
    begin "broker.$1" stint-broker --store "$2/store.$1" --listen "ipc://$home/broker.$1" \
        --cluster "$list" --heartbeat 250ms
    brokers[$1]=$last
    await "broker $1 has its address" test -S "$home/link.$1"
}

look ()
{
    stint --timeout 2s --json cluster > "$home/view" 2> /dev/null
}

#  Succeeds when all brokers vote and have all blocks.
is_whole ()
{
    look && [ "$(grep -o '"votes":1' "$home/view" | wc -l)" = 3 ] &&
        [ "$(grep -o '"behind":0' "$home/view" | wc -l)" = 3 ] && ! grep -q 'disk full' "$home/view"
}

#  Succeeds when the cluster shows a broker as full.
is_full ()
{
    look && grep -q "link.$1\",\"role\":\"disk full\"" "$home/view"
}

push ()
{
    stint --timeout "$1" -q push --file "$home/payload" other > /dev/null 2> "$home/push.log"
}

#  Counts how often a broker has let another one lead because of its disk.
yields ()
{
    cat "$home"/broker.*.log | grep -c cluster.yielding
}

resize ()
{
    mount -o remount,size="$1"m "$mounted" || fail 'the size of a tmpfs cannot be changed'
}

mkdir "$home/disk"
if ! mount -t tmpfs -o size=24m tmpfs "$home/disk" 2> /dev/null; then
    echo 'skipped: a tmpfs cannot be mounted here, which takes root'
    exit
fi
mounted=$home/disk
head -c 1000000 /dev/urandom > "$home/payload"

#  The first broker of the list leads at first
start_broker 1 "$mounted"
for index in 2 3; do start_broker $index "$home"; done
await 'three brokers are a cluster' is_whole
grep -q '"leader":"[^"]*link.1"' "$home/view" || fail 'the broker on the small disk does not lead'
for ((task = 0; task < 50; task++)); do
    push 20s || fail "task $task was refused: $(cat "$home/push.log")"
done
[ "$(yields)" = 1 ] || fail "$(yields) changes of the leader because of one full disk"
await 'the cluster shows the full disk' is_full 1

#  A broker with a full disk cannot take over, and everything says so
reason="$home/link.1 has a full disk"
says "^if one more broker is lost, no task is accepted.*$reason" stint cluster ||
    fail "stint cluster says: $(cat "$home/said")"
says "^cluster of 3: if one more broker is lost.*$reason" stint status ||
    fail "stint status says: $(cat "$home/said")"
says "$reason" stint alerts || fail "stint alerts says: $(cat "$home/said")"
for index in 2 3; do
    grep -q "leader\":\"[^\"]*link.$index\"" "$home/view" || spare=$index
done
head -c 30000000 /dev/zero > "$mounted/rest" 2> /dev/null
murder "${brokers[$spare]}"
is_told_why ()
{
    ! push 2s && grep -q 'too many disks of its cluster' "$home/push.log"
}
await 'a push is told that the disks are full' is_told_why
says "^too few brokers can store new tasks.*$reason" stint cluster ||
    fail "stint cluster says: $(cat "$home/said")"
rm "$mounted/rest"
start_broker "$spare" "$home"
! has_ended "${brokers[1]}" || fail 'the broker with the full disk has ended'
resize 400
await 'the broker has all blocks once its disk has room' is_whole
for index in 1 2 3; do
    kill -TERM "${brokers[$index]}"
    end "${brokers[$index]}"
    [ "$code" -eq 0 ] || fail "exit code $code of broker $index"
done

#  All stores are on one small disk
rm -r "$mounted"/store.* "$home"/store.*
resize 80
for index in 1 2 3; do start_broker $index "$mounted"; done
await 'three brokers are a cluster' is_whole
before=$(yields)
task=0 refused=0
#  A first refusal may come just before a broker leads that has room for a few more tasks
while [ $refused -lt 2 ]; do
    if push 4s; then
        refused=0 task=$((task + 1))
        [ $task -lt 80 ] || fail 'full disks accept tasks'
    else
        refused=$((refused + 1))
        nap 2000
    fi
done
grep -q 'disk .*is full' "$home/push.log" || fail "a push fails with: $(cat "$home/push.log")"
changes=$(($(yields) - before))
#  Longer than the time between two handovers of one broker
nap 11000
[ $(($(yields) - before)) = $changes ] || fail 'full brokers go on to replace each other'
for index in 1 2 3; do
    ! has_ended "${brokers[$index]}" || fail "broker $index has ended"
done
resize 400
await 'tasks are accepted again' push 2s
await 'all brokers have all blocks' is_whole
echo "a full disk of three refused no task, three full disks refused them after $task;" \
    "$changes changes of the leader between them; $SECONDS s"
