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

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_disaster
brokers=()
link=ipc://$home/link
list=$link.1,$link.2,$link.3
all=ipc://$home/broker.1,ipc://$home/broker.2,ipc://$home/broker.3
export STINT_BROKER=$all

#  Starts a broker: start_broker NUMBER [OPTION...] With an empty store it takes the first free
#  address, which is its own, because the others have theirs.
start_broker ()
{
    local -i index=$1
    shift
    [ $# -gt 0 ] || set -- --cluster "$list"
    rm -f "$home/link.$index"
    begin "broker.$index" stint-broker --store "$home/store.$index" --heartbeat 250ms \
        --listen "ipc://$home/broker.$index" "$@"
    brokers[index]=$last
    [ "$1" != --cluster ] || await "broker $index has its address" test -S "$home/link.$index"
}

stop_broker ()
{
    kill -TERM "${brokers[$1]}"
    end "${brokers[$1]}"
    [ "$code" -eq 0 ] || fail "broker $1 ends with $code"
}

#  Pushes tasks, each with a payload of its own: push PAYLOAD...
push ()
{
    for payload in "$@"; do
        stint --timeout 20s -q push --delay 1d bread "$payload" > /dev/null 2> "$home/said" ||
            fail "$payload is not accepted: $(cat "$home/said")"
    done
}

#  Succeeds if these tasks are there, each once: has PAYLOAD...
has ()
{
    stint --timeout 2s export bread 2> /dev/null | jq -r 'select(.task) | .payload' | sort > "$home/there"
    printf '%s\n' "$@" | sort | cmp -s - "$home/there"
}

#  Succeeds if all three brokers vote and are well.
is_whole ()
{
    says 'survives the loss of 1 more broker$' stint --timeout 2s cluster
}

#  Succeeds if the last log lines of a broker have this text: tells NUMBER TEXT
tells ()
{
    tail -n "+$((${seen[$1]:-0} + 1))" "$home/broker.$1.log" | grep -qF -- "$2"
}

#  Ignores the log lines up to here.
declare -a seen=()
forget ()
{
    for index in 1 2 3; do seen[index]=$(wc -l < "$home/broker.$index.log"); done
}

#  A new cluster waits for all brokers of its list, and says for which
start_broker 1
await 'a broker names those that it waits for' tells 1 "waiting for $link.2, $link.3; a new"
says "has not begun: waiting for $link.2, $link.3" stint --timeout 2s cluster ||
    fail "stint cluster does not say who is missing: $(cat "$home/said")"
start_broker 2
start_broker 3
await 'three brokers are a cluster' is_whole
push one two

#  A client that knows only one broker finds the leader, whichever that is
for index in 1 2 3; do
    stint -b "ipc://$home/broker.$index" --timeout 10s -q ping > /dev/null 2> "$home/said" ||
        fail "a client of broker $index does not find the leader: $(cat "$home/said")"
done

#  All brokers were off at once: two of them are enough, in any order
for index in 1 2 3; do murder "${brokers[$index]}"; done
start_broker 3
start_broker 1 --cluster "$link.3,$link.1,$link.2"
await 'the cluster goes on with two brokers' has one two
says "if one more broker is lost, no task is accepted.*$link.2 does not answer" stint cluster ||
    fail "stint cluster says: $(cat "$home/said")"
start_broker 2
await 'all three are back' is_whole

#  Two are lost for ever, and one of them comes back later with its old store
for index in 1 2 3; do murder "${brokers[$index]}"; done
cp -a "$home/store.1" "$home/old"
rm -r "$home/store.2"
forget
start_broker 3 --leave-cluster
push three
stop_broker 3
start_broker 3
start_broker 1
start_broker 2
await 'the survivor keeps its store' tells 3 \
    "the store of $link.1 is older, and has no task that this one lacks: start that broker with"
await 'the other one learns that its store is older' tells 1 \
    "the store of $link.3 is newer, and has all tasks of this one: start this broker with an empty"
murder "${brokers[1]}"
rm -r "$home/store.1"
start_broker 1
await 'the cluster has three brokers again' is_whole
has one two three || fail "after the loss of two brokers there are: $(cat "$home/there")"

#  One goes on alone although the others were only away. Both sides accept tasks
for index in 1 2 3; do murder "${brokers[$index]}"; done
forget
start_broker 3 --leave-cluster
STINT_BROKER=ipc://$home/broker.3 push alone
stop_broker 3
start_broker 1
start_broker 2
push majority
start_broker 3
await 'the broker that was alone says what only it has' tells 3 'those from number '
number=$(grep -o 'those from number [0-9]*' "$home/broker.3.log" | tail -n 1 | grep -o '[0-9]*$')
murder "${brokers[3]}"
start_broker 3 --leave-cluster
await 'the broker serves its tasks' eval "stint -b ipc://$home/broker.3 --timeout 1s -q ping > /dev/null 2>&1"
stint -b "ipc://$home/broker.3" export | jq -c "select (.task >= $number)" > "$home/saved"
stop_broker 3
rm -r "$home/store.3"
start_broker 3
stint -q import "$home/saved" || fail 'the saved tasks cannot be imported'
await 'all three are a cluster' is_whole
has one two three alone majority || fail "after both sides went on there are: $(cat "$home/there")"

#  An empty broker whose list lacks the others does not begin a cluster without their tasks
murder "${brokers[2]}"
rm -r "$home/store.2"
await 'the others miss it' says 'if one more broker is lost' stint --timeout 2s cluster
start_broker 2 --cluster "$link.2"
await 'a broker with an empty disk finds its cluster' is_whole
has one two three alone majority || fail "after the loss of a disk there are: $(cat "$home/there")"

#  The files of a standby are deleted while it runs: it cannot take over until it has a store again
standby=3
says "^$link.3 *leader" stint cluster && standby=1
rm "$home/store.$standby"/stint.store "$home/store.$standby"/data.mdb
await 'a deleted store is noticed' says "$link.$standby runs, but the files of its store were deleted: restart" stint cluster
says 'if one more broker is lost' stint cluster || fail "stint cluster says: $(cat "$home/said")"
stop_broker $standby
start_broker $standby
await 'a broker whose store was deleted copies it again' is_whole
has one two three alone majority || fail "after a store was deleted there are: $(cat "$home/there")"

echo "a cluster lost most of its brokers in five ways, and no task; $SECONDS s"
