#!/bin/bash
#  Damages the stores of a cluster, and checks that its brokers replace the blocks.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    SEED         repeats the random choices of a run
#    KILLS        times that a broker is killed while it replaces its blocks  (5)
#
#  Each line of the input is a task. No damaged line may reach a worker, the cluster goes on,
#  and in the end each task has its correct result.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_heal
LINES=2000
brokers=()
list=ipc://$home/link.1,ipc://$home/link.2,ipc://$home/link.3
export STINT_BROKER=ipc://$home/broker.1,ipc://$home/broker.2,ipc://$home/broker.3

start_broker ()
{
    begin "broker.$1" stint-broker --store "$home/store.$1" --listen "ipc://$home/broker.$1" \
        --cluster "$list" --heartbeat 250ms
    brokers[$1]=$last
}

#  Stops a broker in order. The newest blocks of a killed broker may be only in stint.wal, and
#  its next start would write them to data.mdb again, without the damage.
stop_broker ()
{
    kill "${brokers[$1]}"
    end "${brokers[$1]}"
    [ "$code" = 0 ] || fail "broker $1 has exited with $code"
}

#  Succeeds if a line has reached the file of LMDB: has_line BROKER LINE
has_line ()
{
    grep -qsa "line $2 " "$home/store.$1/data.mdb"
}

#  Changes a byte in each copy of a line in a store: damage BROKER LINE
damage ()
{
    local file=$home/store.$1/data.mdb at found=0
    while IFS=: read -r at _; do
        printf '#' | dd of="$file" bs=1 seek="$at" conv=notrunc status=none
        found=1
    done < <(grep -abo "line $2 " "$file")
    [ $found = 1 ] || fail "line $2 is not in the store of broker $1"
}

#  Succeeds when all brokers vote and have all blocks.
is_whole ()
{
    stint --timeout 2s --json cluster > "$home/view" 2> /dev/null &&
        [ "$(grep -o '"votes":1' "$home/view" | wc -l)" = 3 ] &&
        [ "$(grep -o '"behind":0' "$home/view" | wc -l)" = 3 ]
}

#  Succeeds when the log of a broker has an event more often than before: logged BROKER WORDS
logged ()
{
    [ "$(grep -c "$2" "$home/broker.$1.log")" -gt "${before:-0}" ]
}

#  Sets $leader to the number of the broker that leads.
find_leader ()
{
    leader=$(stint --timeout 2s --json cluster 2> /dev/null |
        sed -n 's/.*"leader":"[^"]*link\.\([1-3]\)".*/\1/p')
    [ -n "$leader" ]
}

#  Lets a broker lead.
let_lead ()
{
    stint -q cluster handover "ipc://$home/link.$1" > /dev/null 2>&1
    find_leader && [ "$leader" = "$1" ]
}

expect_healed ()
{
    await "broker $1 finds the damage" logged "$1" 'store.damaged.*'"$2"
    await "broker $1 gets other blocks" logged "$1" cluster.renewed
    await 'all brokers vote and have all blocks' is_whole
}

echo "SEED=$seed"
#  A new broker takes the first free address, so number 1 gets the first one
for index in 1 2 3; do
    start_broker $index
    await "broker $index has its address" test -S "$home/link.$index"
done
await 'three brokers are a cluster' is_whole
for ((line = 10001; line <= 10000 + LINES; line++)); do echo "line $line of the input"; done \
    > "$home/input"
stint -q map upper --batch words --detach < "$home/input" > /dev/null || fail 'no tasks were pushed'
await 'all brokers have the tasks' is_whole

#  A broker that is not the leader finds damage at its start
find_leader || fail 'no leader'
one=$((leader % 3 + 1))
stop_broker $one
damage $one 10007
start_broker $one
expect_healed $one 'block [0-9]* is damaged: its checksum is wrong'

#  It is killed at any moment of that
for ((kill = 0; kill < ${KILLS:-5}; kill++)); do
    murder "${brokers[$one]}"
    ! has_line $one 10008 || damage $one 10008
    start_broker $one
    chance 1500
    nap "$drawn"
done
await 'all brokers vote and have all blocks' is_whole

#  The file with its vote is damaged
before=$(grep -c cluster.renewed "$home/broker.$one.log")
murder "${brokers[$one]}"
printf '#' | dd of="$home/store.$one/stint.cluster" bs=1 seek=60 conv=notrunc status=none
start_broker $one
await "broker $one gets other blocks" logged $one cluster.renewed
await 'all brokers vote and have all blocks' is_whole

#  A new leader reads a payload for a worker, and finds it damaged. The process goes on
find_leader || fail 'no leader'
one=$((leader % 3 + 1))
before=$(grep -c cluster.renewed "$home/broker.$one.log")
await "the file of broker $one has the line" has_line $one 10009
damage $one 10009
await "broker $one leads" let_lead $one
begin worker stint-worker upper --slots 4 --lines --coproc 'sed -u s/line/LINE/'
stint -q --timeout 60s map upper --batch words < "$home/input" > "$home/output" ||
    fail 'a task has failed'
sed s/line/LINE/ "$home/input" | cmp - "$home/output" || fail 'a result is wrong'
await "broker $one gets other blocks" logged $one cluster.renewed
await 'all brokers vote and have all blocks' is_whole
! has_ended "${brokers[$one]}" || fail "broker $one has ended"

#  Two damaged stores of three: nothing is deleted, and the third one can go on alone
for index in 1 2 3; do stop_broker $index; done
for index in 1 2; do
    damage $index 10010
    before=$(grep -c store.damaged "$home/broker.$index.log")
    start_broker $index
    await "broker $index finds the damage" logged $index store.damaged
done
start_broker 3
nap 3000
for index in 1 2 3; do
    murder "${brokers[$index]}"
    has_line $index 10011 || fail "broker $index has no blocks"
done
begin alone stint-broker --leave-cluster --store "$home/store.3" --listen "ipc://$home/broker.3"
stint -q --timeout 60s map upper --batch words < "$home/input" > "$home/output" ||
    fail 'a task of the third store has failed'
sed s/line/LINE/ "$home/input" | cmp - "$home/output" || fail 'a result of the third store is wrong'

#  The others would make it delete these tasks, so it has left them for good, also after a crash
murder "$last"
begin again stint-broker --store "$home/store.3" --listen "ipc://$home/broker.3"
stint --timeout 20s ping > "$home/ping" || fail 'the third store still belongs to a cluster'
echo "$LINES tasks, and five kinds of damage in a cluster: all results are correct;" \
    "SEED=$seed; $SECONDS s"
