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
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_heal
. tests/e2e/cluster_scene.sh
TASKS=2000
STINT_BROKER=$(places broker 1 2 3)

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

#  Waits until LMDB has committed all present blocks at each broker. After a crash, newer blocks
#  would be written again from stint.wal, without the damage. The first marker may be in the
#  file before its transaction has ended; the second one belongs to a later transaction.
marker=20000
settle ()
{
    local index
    for marker in $((marker + 1)) $((marker + 2)); do
        ask -q push markers "line $marker " > /dev/null || fail 'a marker was not pushed'
        for index in 1 2 3; do await "broker $index has line $marker" has_line $index $marker; done
    done
    await 'all brokers vote and have all blocks' is_replicated
}

expect_healed ()
{
    await_log "$1" "store.damaged.*${2:-}"
    await_log "$1" cluster.renewed
    settle
}

push_lines ()
{
    ask -q map upper --batch "$batch" --detach < "$home/input" > /dev/null || fail 'no tasks were pushed'
    settle
}

expect_results ()
{
    ask -q map upper --batch "$batch" < "$home/input" > "$home/output" || fail "a task $1 has failed"
    sed s/line/LINE/ "$home/input" | cmp - "$home/output" || fail "a result $1 is wrong"
}

echo "SEED=$seed"
start_cluster
seq -f 'line %.0f of the input' 10001 $((10000 + TASKS)) > "$home/input"
batch=words
push_lines

#  A broker that is not the leader finds damage at its start, after a crash and after a shutdown
for ending in kill stop; do
    one=$((leader % 3 + 1))
    "${ending}_members" $one
    damage $one 10007
    launch_member $one
    expect_healed $one 'block [0-9]* is damaged: its checksum is wrong'
done

#  It is killed at any moment of that
for ((kill = 0; kill < ${KILLS:-5}; kill++)); do
    kill_members "$one"
    ! has_line "$one" 10008 || damage "$one" 10008
    launch_member "$one"
    chance 1500
    nap "$drawn"
done
settle

#  The file with its vote is damaged
kill_members "$one"
change_byte "$home/store.$one/stint.cluster" 60
launch_member "$one"
expect_healed "$one"

#  A new leader reads a payload for a worker, and finds it damaged. The process goes on
one=$((leader % 3 + 1))
forget_log $one
reads_damage ()
{
    damage $one 10009
    hand_over $one
    ask -q group resume upper || fail 'the group is not resumed'
    expect_results 'of the cluster'
    logged $one store.damaged && return
    had_election || fail "broker $one has not found the damage"
    echo 'another broker was elected and has served the tasks; repeating with new ones'
    ask -q group pause upper || fail 'the group is not paused'
    batch+=2
    push_lines
    return 1
}
ask -q group pause upper || fail 'the group is not paused'
start_worker upper --slots 4 --lines --coproc 'sed -u s/line/LINE/'
await "broker $one reads the damaged payload" reads_damage
expect_healed $one
! has_ended "${brokers[one]}" || fail "broker $one has ended"

#  Two damaged stores after a crash of all three: nothing is deleted, and the third one can go
#  on alone
kill_members 1 2 3
for index in 1 2; do
    damage $index 10010
    launch_member $index
    await_log $index store.damaged
done
launch_member 3
#  The time-out expires, and is longer than the wait for an election
await_text 'has no leader.*has lost its store.*has lost its store' \
    -b "$(places broker 3)" --timeout 3s cluster
kill_members 1 2 3
for index in 1 2 3; do has_line $index 10011 || fail "broker $index has no blocks"; done
start_broker 3 --leave-cluster
expect_results 'of the third store'

#  The others would make it delete these tasks, so it has left them for good, also after a crash
kill_members 3
start_broker 3
echo "$TASKS tasks, and five kinds of damage in a cluster: all results are correct;" \
    "SEED=$seed; $SECONDS s"
