#!/bin/bash
#  Stops the leader of a cluster, and then all brokers, while tasks and schedules run.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_schedule
export STINT_BROKER=ipc://$home/broker.1,ipc://$home/broker.2,ipc://$home/broker.3
brokers=()

start_broker ()
{
    begin "broker.$1" stint-broker --store "$home/store.$1" --listen "ipc://$home/broker.$1" \
        --cluster "ipc://$home/link.1,ipc://$home/link.2,ipc://$home/link.3"
    brokers[$1]=$last
}

can_lose_one () { [ "$(stint --json cluster 2> /dev/null | number spare)" = 1 ]; }

#  Prints a number of the schedule $1.
of_schedule () { stint --json schedule | grep "\"$1\"" | number "$2"; }

has_state () { stint show "$1" | grep -q "^state *$2"; }

for index in 1 2 3; do start_broker $index; done
await 'one of three brokers may be lost' can_lose_one

#  A leader that stops lets another broker lead, which accepts tasks at once and gets the
#  result of the task that runs meanwhile.
mkfifo "$home/go"
# The worker expands the quoted text.
# shellcheck disable=SC2016
begin worker stint-worker long --exec "cat '$home/go'"
task=$(stint push long)
await 'the task runs' has_state "$task" running
leader=$(stint ping)
leader=${leader%% *}
leader=${leader##*.}
kill -TERM "${brokers[leader]}"
began=${EPOCHREALTIME/./}
stint -q push other > /dev/null || fail 'no push is accepted while the leader stops'
took=$(((${EPOCHREALTIME/./} - began) / 1000))
[ $took -lt 3000 ] || fail "a push took $took ms while the leader stopped"
end "${brokers[leader]}"
[ $code -eq 0 ] || fail "the leader ends with $code"
grep -q draining "$home/broker.$leader.log" && fail 'the leader has waited for a running task'
echo 'the result' > "$home/go"
await 'the task ends' has_state "$task" 'done'
stint show "$task" | grep -q 'attempts *1, 0 failed, 0 lost' || fail 'the task ran again'
start_broker "$leader"
await 'the broker is back' can_lose_one

#  Runs that are due while all brokers are off are made up for, as by a single broker.
for way in all once skip; do
    stint -q schedule set $way eggs '@every 1s' --missed $way > /dev/null || fail 'no schedule'
done
ran_twice () { [ "$(of_schedule skip runs)" -ge 2 ]; }
await 'the schedules run' ran_twice
before=$(of_schedule all runs)
for index in 1 2 3; do murder "${brokers[index]}"; done
off=${EPOCHREALTIME/./}
is_off_long_enough () { [ ${EPOCHREALTIME/./} -gt $((off + 4000000)) ]; }
await 'some runs are due' is_off_long_enough
for index in 1 2 3; do start_broker $index; done
await 'the cluster is back' can_lose_one
made_up () { [ "$(of_schedule all runs)" -ge $((before + 5)) ]; }
await 'the missed runs are made up for' made_up
[ "$(of_schedule all passed)" -eq 0 ] || fail "a run was omitted: $(stint schedule)"
for way in once skip; do
    total=$(($(of_schedule $way runs) + $(of_schedule $way passed)))
    [ $(($(of_schedule all runs) - total)) -le 1 ] || fail "a time is missing: $(stint schedule)"
    [ "$(of_schedule $way passed)" -ge 3 ] || fail "missed runs were not omitted: $(stint schedule)"
done

#  All brokers stop in order, also the last one, which has no other one to follow it.
tasks=$(status tasks)
for index in 1 2 3; do kill -TERM "${brokers[index]}"; done
for index in 1 2 3; do
    end "${brokers[index]}"
    [ $code -eq 0 ] || fail "broker $index ends with $code"
    grep -q 'all that was accepted is kept' "$home/broker.$index.log" || fail 'no word of the end'
done


#  The cluster still has all tasks. A broker without a store says that it keeps none.
for index in 1 2 3; do start_broker $index; done
await 'the cluster is back' can_lose_one
[ "$(status tasks)" -ge "$tasks" ] || fail "$(status tasks) of $tasks tasks are left"
begin alone stint-broker --ephemeral --listen "ipc://$home/alone"
alone=$last
is_up () { stint -b "ipc://$home/alone" ping > /dev/null 2>&1; }
await 'a broker without a store answers' is_up
kill -TERM "$alone"
end "$alone"
grep -q 'its tasks were in memory only' "$home/alone.log" || fail 'a broker without a store keeps tasks'
echo "a push while the leader stopped took $took ms, and no run of a schedule was lost; $SECONDS s"
