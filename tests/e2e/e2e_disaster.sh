#!/bin/bash
#  Loses most brokers of a cluster, and does what the product advises then.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#
#  These are the steps of MOST BROKERS ARE LOST in stint-operations(7). After each of them
#  every accepted task must be there once.
#
#  Tier: system
#  Needs: cluster jq

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_disaster
. tests/e2e/cluster_scene.sh
STINT_BROKER=$(places broker 1 2 3)

#  Pushes tasks, each with a payload of its own: push PAYLOAD...
push ()
{
    for payload in "$@"; do
        ask -q push --delay 1d bread "$payload" > /dev/null 2> "$home/said" ||
            fail "$payload is not accepted: $(cat "$home/said")"
    done
}

#  Succeeds if these tasks are there, each once: has PAYLOAD...
has ()
{
    ask export bread 2> /dev/null | jq -r 'select(.task) | .payload' | sort > "$home/there"
    printf '%s\n' "$@" | sort | cmp -s - "$home/there"
}

#  Waits until all three brokers have all blocks, and say that they are well: await_whole WHAT
await_whole ()
{
    await_text 'survives the loss of 1 more broker$' cluster
    await "$1" is_replicated
}

#  A new cluster waits for all brokers of its list, and says for which
start_member 1
await 'a broker names those that it waits for' logged 1 "waiting for $link.2, $link.3; a new"
await_text "has not begun: waiting for $link.2, $link.3" --timeout 2s cluster
start_member 2
start_member 3
await_whole 'three brokers are a cluster'
push one two

#  A client that knows only one broker finds the leader, whichever that is
for index in 1 2 3; do
    ask -b "ipc://$home/broker.$index" -q ping > /dev/null 2> "$home/said" ||
        fail "a client of broker $index does not find the leader: $(cat "$home/said")"
done

#  All brokers were off at once: two of them are enough, in any order
kill_members 1 2 3
start_member 3
start_member 1 "$link.3,$link.1,$link.2"
await 'the cluster goes on with two brokers' has one two
await_text "if one more broker is lost, no task is accepted.*$link.2 does not answer" cluster
start_member 2
await_whole 'all three are back'

#  Two are lost for ever, and one of them comes back later with its old store
kill_members 1 2 3
cp -a "$home/store.1" "$home/old"
rm -r "$home/store.2"
start_broker 3 --leave-cluster
push three
stop_members 3
start_member 3
start_member 1
start_member 2
await 'the survivor keeps its store' logged 3 \
    "the store of $link.1 is older, and has no task that this one lacks: start that broker with"
await 'the other one learns that its store is older' logged 1 \
    "the store of $link.3 is newer, and has all tasks of this one: start this broker with an empty"
kill_members 1
rm -r "$home/store.1"
start_member 1
await_whole 'the cluster has three brokers again'
has one two three || fail "after the loss of two brokers there are: $(cat "$home/there")"

#  One goes on alone although the others were only away. Both sides accept tasks
kill_members 1 2 3
start_broker 3 --leave-cluster
STINT_BROKER=ipc://$home/broker.3 push alone
stop_members 3
start_member 1
start_member 2
push majority
start_member 3
await 'the broker that was alone says what only it has' logged 3 'those from number '
number=$(grep -o 'those from number [0-9]*' "$home/broker.3.log" | tail -n 1 | grep -o '[0-9]*$')
kill_members 3
start_broker 3 --leave-cluster
ask -b "ipc://$home/broker.3" export | jq -c "select (.task >= $number)" > "$home/saved"
stop_members 3
rm -r "$home/store.3"
start_member 3
ask -q import "$home/saved" || fail 'the saved tasks cannot be imported'
await_whole 'all three are a cluster'
has one two three alone majority || fail "after both sides went on there are: $(cat "$home/there")"

#  An empty broker whose list lacks the others does not begin a cluster without their tasks
kill_members 2
rm -r "$home/store.2"
await_text "if one more broker is lost.*$link.2 does not answer" cluster
start_member 2 "$link.2"
await_whole 'a broker with an empty disk finds its cluster'
has one two three alone majority || fail "after the loss of a disk there are: $(cat "$home/there")"

#  The files of a standby are deleted while it runs: it cannot take over until it has a store again
standby=$((leader % 3 + 1))
rm "$home/store.$standby"/stint.store "$home/store.$standby"/data.mdb
await 'a deleted store is noticed' says "$link.$standby runs, but the files of its store were deleted: restart" stint cluster
await_text 'if one more broker is lost' cluster
stop_members $standby
start_member $standby
await_whole 'a broker whose store was deleted copies it again'
has one two three alone majority || fail "after a store was deleted there are: $(cat "$home/there")"

echo "a cluster lost most of its brokers in five ways, and no task; $SECONDS s"
