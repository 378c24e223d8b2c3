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
#  Needs: cluster root mounts mount

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_room
. tests/e2e/cluster_scene.sh
STINT_BROKER=$(places broker 1 2 3)

#  Starts a new cluster with its stores in these folders: found FOLDER FOLDER FOLDER
found ()
{
    local index
    rm -rf "${mounted:?}"/* "$home"/store.* "$home"/broker.*.log
    for index in 1 2 3; do start_member $index '' --store "${!index}/store.$index"; done
    await 'three brokers are a cluster' is_replicated
}

push ()
{
    stint --timeout "$1" -q push --file "$home/payload" other > /dev/null 2> "$home/push.log"
}

#  Counts how often a broker has let another one lead because its disk is full.
yields ()
{
    cat "$home"/broker.*.log | grep -c 'cluster.yielding.*nearly full'
}

resize ()
{
    mount -o remount,size="$1"m "$mounted" || fail 'the size of a tmpfs cannot be changed'
}

#  Succeeds if a push has waited for room in vain; counts an accepted task: is_refused TIME
is_refused ()
{
    if push "$1"; then
        [ $((++task)) -lt 80 ] || fail 'full disks accept tasks'
        return 1
    fi
    grep -q 'disk .*is full, or too many disks of its cluster' "$home/push.log"
}

is_replaced ()
{
    logged "$leader" broker.replaced
}

is_told_why ()
{
    is_replaced || { says "^too few brokers can store new tasks.*$reason" stint cluster && is_refused 1s; }
}

#  Fills the disk of the leader, and then kills a standby. Returns 1 if an unplanned election has
#  prevented a check: it has replaced the first leader before its disk was full, or the second
#  one, after which the full disk may prevent another leader.
fills_one_disk ()
{
    local began=$SECONDS
    found "$mounted" "$home" "$home"
    hand_over 1
    for ((task = 0; task < 50; task++)); do
        push "${TEST_TIMEOUT}s" || fail "task $task was refused: $(cat "$home/push.log")"
    done
    if [ "$(yields)" = 0 ]; then
        had_election || fail 'the broker with the full disk leads on'
        kill_members 1 2 3
        return 1
    fi
    #  A handover that has timed out is repeated after 10 seconds
    [ "$(yields)" -le $((1 + (SECONDS - began) / 10)) ] ||
        fail "$(yields) changes of the leader because of one full disk"

    #  A broker with a full disk cannot take over, and everything says so
    await_text 'link.1","role":"disk full"' --json cluster
    await_text "^if one more broker is lost, no task is accepted.*$reason" cluster
    await_text "^cluster of 3: if one more broker is lost.*$reason" status
    await_text "$reason" alerts
    for index in 2 3; do forget_log $index; done
    await 'a broker leads' look
    spare=$((leader == 2 ? 3 : 2))
    head -c 30000000 /dev/zero > "$mounted/rest" 2> /dev/null
    kill_members $spare
    await 'a push is told that the disks are full' is_told_why
    is_replaced || return 0
    kill_members 1 $((5 - spare))
    return 1
}

#  Succeeds if tasks are refused, and no leader yields, for longer than the time between two
#  handovers of one broker.
stays_full ()
{
    changes=$(yields)
    is_refused 12s && [ "$(yields)" = "$changes" ]
}

mkdir "$home/disk"
mount -t tmpfs -o size=24m tmpfs "$home/disk" || skip 'a tmpfs cannot be mounted'
mounted=$home/disk
head -c 1000000 /dev/urandom > "$home/payload"
reason="$home/link.1 has a full disk"

await 'one disk is filled without an unplanned election' fills_one_disk
rm "$mounted/rest"
start_member "$spare"
! has_ended "${brokers[1]}" || fail 'the broker with the full disk has ended'
resize 400
await 'the broker has all blocks once its disk has room' is_replicated
stop_members 1 2 3

#  All stores are on one small disk
rm -r "$mounted"/store.*
resize 80
found "$mounted" "$mounted" "$mounted"
task=0
#  A first refusal may come just before a broker leads that has room for a few more tasks
await 'a task is refused' is_refused 2s
await 'full brokers refuse tasks, and do not replace each other' stays_full
for index in 1 2 3; do
    ! has_ended "${brokers[$index]}" || fail "broker $index has ended"
done
resize 400
push "${TEST_TIMEOUT}s" || fail "no task is accepted again: $(cat "$home/push.log")"
await 'all brokers have all blocks' is_replicated
echo "a full disk of three refused no task, three full disks refused them after $task;" \
    "$changes changes of the leader between them; $SECONDS s"
