#!/bin/bash
#  Stops the leader of a cluster, and then all brokers, while tasks and schedules run.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: system
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_schedule
. tests/e2e/clock.sh
export STINT_BROKER=ipc://$home/broker.1,ipc://$home/broker.2,ipc://$home/broker.3
cluster=(--cluster "ipc://$home/link.1,ipc://$home/link.2,ipc://$home/link.3")

can_lose_one () { [ "$(stint --json cluster 2> /dev/null | number spare)" = 1 ]; }

#  Succeeds if a schedule has made and omitted so many runs: has_runs NAME RUNS OMITTED
has_runs ()
{
    stint --json schedule | grep "\"$1\"" > "$home/schedule.log"
    [ "$(number runs < "$home/schedule.log") $(number passed < "$home/schedule.log")" = "$2 $3" ]
}

has_state () { stint show "$1" | grep -q "^state *$2"; }

#  A leader that waited for its running task would refuse pushes for ever: its clock stands still
simulate_clock
for index in 1 2 3; do launch_broker $index "${cluster[@]}"; done
await 'one of three brokers may be lost' can_lose_one

#  A leader that stops lets another broker lead, which accepts tasks at once and gets the
#  result of the task that runs meanwhile.
mkfifo "$home/go"
# The worker expands the quoted text.
# shellcheck disable=SC2016
start_worker long --exec "cat '$home/go'"
task=$(stint push long)
await 'the task runs' has_state "$task" running
leader=$(stint ping)
leader=${leader%% *}
leader=${leader##*.}
kill -TERM "${brokers[leader]}"
stint -q push other > /dev/null || fail 'no push is accepted while the leader stops'
end "${brokers[leader]}"
[ $code -eq 0 ] || fail "the leader ends with $code"
grep -q draining "$home/broker.$leader.log" && fail 'the leader has waited for a running task'
echo 'the result' > "$home/go"
await 'the task ends' has_state "$task" 'done'
stint show "$task" | grep -q 'attempts *1, 0 failed, 0 lost' || fail 'the task ran again'
launch_broker "$leader" "${cluster[@]}"
await 'the broker is back' can_lose_one

#  Runs that are due while all brokers are off are made up for, as by a single broker.
for way in all once skip; do
    stint -q schedule set $way eggs '@every 1m' --missed $way > /dev/null || fail 'no schedule'
done
for runs in 1 2; do
    pass_time 61000
    for way in all once skip; do await "schedule $way has run $runs" has_runs $way $runs 0; done
done
stint -q push other > /dev/null || fail 'no push'  # makes the runs durable, too
for index in 1 2 3; do murder "${brokers[index]}"; done
move_clock 270000
for index in 1 2 3; do launch_broker $index "${cluster[@]}"; done
await 'the cluster is back' can_lose_one
await 'all four missed runs are made up for' has_runs all 6 0
await 'one missed run is made up for' has_runs once 3 3
await 'the missed runs are omitted' has_runs skip 2 4

#  All brokers stop in order, also the last one, which has no other one to follow it.
tasks=$(status tasks)
for index in 1 2 3; do kill -TERM "${brokers[index]}"; done
for index in 1 2 3; do
    end "${brokers[index]}"
    [ $code -eq 0 ] || fail "broker $index ends with $code"
    grep -q 'all accepted tasks are stored' "$home/broker.$index.log" || fail 'no word of the end'
done


#  The cluster still has all tasks. A broker without a store says that it keeps none.
for index in 1 2 3; do launch_broker $index "${cluster[@]}"; done
await 'the cluster is back' can_lose_one
[ "$(status tasks)" = "$tasks" ] || fail "$(status tasks) of $tasks tasks are left"
broker_log=alone start_broker --ephemeral --listen "ipc://$home/alone"
kill -TERM "$broker"
end "$broker"
grep -q 'tasks were in memory only' "$home/alone.log" || fail 'a broker without a store keeps tasks'
echo 'a push was accepted while the leader stopped, and no run of a schedule was lost'
