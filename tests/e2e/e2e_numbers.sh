#!/bin/bash
#  Expects new task ids and greater tokens after each procedure that loses the end of a store.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                    (.build/release)
#    ONLY         runs only this part: restore, loss or leave  (all)
#
#  Tier: main
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_numbers
. tests/e2e/cluster_scene.sh

#  Pushes a task and takes a lock, and compares their numbers with all earlier ones: expect WHEN
expect ()
{
    local id token
    id=$(ask push mail "$1") || fail "no push $1"
    token=$(ask lock "report.$count" -- printenv STINT_TOKEN) || fail "no lock $1"
    [[ " $ids " != *" $id "* ]] || fail "the id $id is given out again $1"
    [ "$id" -lt $((1 << 53)) ] || fail "the id $id is too large $1"
    [ "$token" -gt "$highest" ] || fail "the token $token follows $highest $1"
    ask --json ls mail > "$home/list" || fail "no list $1"
    grep -q "\"task\":$id," "$home/list" || fail "task $id is not listed $1"
    ids+=" $id" highest=$token count=$((count + 1))
}

#  Loses the machine of the broker, and restores a backup on a new one: restore FILE
restore ()
{
    murder "$broker"
    rm -r "$home/store"
    stint-broker --store "$home/store" --restore "$home/$1" > "$home/out" || fail 'no restore'
    start_broker
}

test_restore ()
{
    start_broker
    expect 'at first'
    ask -q backup "$home/monday" || fail 'no backup'
    restore monday
    expect 'after a restore'
    restore monday
    expect 'after the same restore'
    for _ in 1 2 3; do
        murder "$broker"
        start_broker
        expect 'after a crash'
    done
    ask -q backup "$home/tuesday" || fail 'no backup'
    for file in tuesday tuesday monday; do
        restore $file
        expect "after another restore of $file"
    done
    murder "$broker"
    rm -r "$home/store"
}

test_loss ()
{
    start_broker
    expect 'at first'
    murder "$broker"
    mv "$home/store" "$home/incomplete"
    rm "$home/incomplete/stint.wal"
    for copy in first second; do
        cp -a "$home/incomplete" "$home/store"
        must 0 'Later changes are lost' stint-broker --store "$home/store" --accept-loss
        start_broker
        expect "after the loss in the $copy copy"
        murder "$broker"
        rm -r "$home/store"
    done
}

#  Broker 3 misses some elections, and is then the only survivor. Broker 2 turns up later.
test_leave ()
{
    local STINT_BROKER
    export STINT_BROKER
    STINT_BROKER=$(places broker 1 2 3)
    start_cluster
    expect 'in a cluster'
    await 'all brokers have the task' is_replicated
    kill_members 3
    for _ in 1 2 3; do
        kill_members 1 2
        start_member 1
        start_member 2
        expect 'after an election'
    done
    kill_members 1 2
    for index in 3 2; do
        STINT_BROKER=$(places broker $index)
        start_broker $index --leave-cluster
        expect "after broker $index has left"
        kill_members $index
        start_broker $index
        expect "after a crash of broker $index"
        kill_members $index
    done
}

count=0
for part in ${ONLY:-restore loss leave}; do
    ids='' highest=0
    "test_$part"
done
echo "e2e_numbers: ok, $count ids and tokens over restores, losses and a lost cluster; $SECONDS s"
