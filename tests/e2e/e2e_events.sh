#!/bin/bash
#  A night with three faults, read afterwards with stint events; keys, and a cluster.
#  SPDX-License-Identifier: MPL-2.0
#
#  The faults: a worker is killed with its task, the broker is killed, and a program fails
#  while its group is full.
#
#  Tier: system
#  Needs: cluster

. tests/e2e/scene.sh e2e_events
. tests/e2e/clock.sh
export STINT_KEYS=$home/keys STINT_USER=ann
unset STINT_KEY_FILE

#  Succeeds if stint events prints a pattern: tells PATTERN [OPTION...]
tells ()
{
    says "$1" stint events "${@:2}"
}

#  Fails unless it prints one pattern and not another: tells_only PATTERN OTHER [OPTION...]
tells_only ()
{
    if ! tells "$1" "${@:3}" || grep -q -- "$2" "$home/said"; then
        fail "stint events ${*:3}: $(cat "$home/said")"
    fi
}

#  Fails unless the last output has these patterns in this order.
in_order ()
{
    local pattern line=0 found
    for pattern in "$@"; do
        found=$(tail -n +$((line + 1)) "$home/said" | grep -n -m 1 -- "$pattern") ||
            fail "no \"$pattern\" after line $line of: $(cat "$home/said")"
        line=$((line + ${found%%:*}))
    done
}

#  Prints the sum of a count over the periods of the last day.
rate ()
{
    stint --json events | grep '"kind":"rates"' | grep -o "\"$1\":[0-9]*" |
        awk -F : '{ sum += $2 } END { print sum }'
}

stint -q key init || fail 'key init'
#  The night has a simulated clock, so that only the killed worker is lost
simulate_clock
move_clock $((-(clock_ms % 600000) - 600000))  # within one period of the rates
start_broker "${mortal[@]}"
tells 'no such events in the last' --worker alpha || fail "$(cat "$home/said")"
stint -q group set mail max_tasks=3 || fail 'group set'
begin_watched sorter stint-worker sort --name sorter --exec cat
seq 20 | stint -q map sort > /dev/null || fail 'map'
pass_time 400  # the broker delays the acknowledgement of results
kill "$last" && end "$last"

#  The first fault. The program ends when the pipe is closed, with the test.
mkfifo "$home/never"
exec {never}<> "$home/never"
begin_watched alpha stint-worker mail --name alpha --exec "cat '$home/never'" {never}>&-
task=$(stint push mail letter) || fail 'push'
await 'the task runs' says '"state":"running"' stint --json show "$task"
murder "$last"
miss_heartbeats
await 'the worker is lost' tells 'alpha was lost'
STINT_USER=bob stint -q group pause mail --reason 'alpha is gone' || fail 'pause'

#  The second fault
murder "$broker"
move_clock 1000
start_broker

#  The third fault
stint -q group resume mail || fail 'resume'
for word in second third; do stint push mail $word > /dev/null || fail 'push'; done
overflows max_tasks mail fourth
begin_watched beta stint-worker mail --name beta --exec 'echo no stamp >&2; exit 65'
await 'three tasks are dead' says '"dead":3' stint --json status
kill "$last" && end "$last"
kill "$broker" && end "$broker"
move_clock 1000
start_broker

#  The morning after
pass_time 400
stint events > "$home/said" || fail 'stint events'
cp "$home/said" "$home/night.log"
in_order ' the broker started$' \
    'mail: the group was created: max_tasks to 3, by ann$' \
    'sort: worker sorter connected$' 'sort: worker sorter left$' \
    "mail: worker alpha was lost with task $task (1 attempt lost)$" \
    'mail: the group was paused: alpha is gone, by bob$' \
    'the broker started after a crash, .* after the last write$' \
    'mail: the group was resumed, by ann$' \
    'mail: .*max_tasks.* ([0-9]* push\(es\)\? refused)$' \
    "mail: task [0-9]* is dead: exit 65: no stamp$" \
    'the broker was stopped$' 'the broker started, .* after the stop$'
in_order '^-- [0-9:]* to [0-9:]*: [0-9]* tasks\? done'
[ "$(rate 'done') $(rate dead) $(rate lost)" = '20 3 1' ] || fail "$(stint --json events)"

tells_only 'after a crash' 'sort\|done' mail
[ "$(stint events --worker alpha | grep -c '^  ')" -eq 2 ] || fail 'events of a worker'
tells_only 'alpha was lost' sorter --task "$task"
in_order 'was paused' 'after a crash' "task $task is dead"
tells '^-- .* done' --since 30d || fail 'the rates of a month'
tells 'no such events' --since 1ms sort || fail '--since'
tells '"kind":"worker_lost".*"worker_name":"alpha".*"lost":1.*"worker_text":"' --json || fail 'JSON'

#  Changes of keys have their author, and --follow goes on over a restart
begin_watched follow stint events --follow
follower=$last
stint -q key new eye --role viewer -o "$home/eye.key" || fail 'key new'
await 'the new key is told' grep -q 'key eye: let in; see \*, by ann$' "$home/follow.log"
tells_only 'alpha was lost' 'key eye' -k "$home/eye.key"
STINT_USER=bob stint -q key revoke eye || fail 'key revoke'
await 'the revoked key is told' grep -q 'key eye: revoked, by bob$' "$home/follow.log"
stint -q group set mail weight=2 || fail 'group set'
murder "$broker"
move_clock 1000
start_broker
stint -q group set mail weight=3 || fail 'group set'
await 'the follower goes on' grep -q 'weight from 2 to 3, by ann$' "$home/follow.log"
[ "$(count_log follow 'alpha was lost')" -eq 1 ] || fail 'the follower repeats an event'
murder "$follower"
murder "$broker"

#  The next leader of a cluster has the events of the last one
broker_wrapper=()
export STINT_BROKER=ipc://$home/broker.1,ipc://$home/broker.2,ipc://$home/broker.3
for index in 1 2 3; do
    launch_broker $index --cluster "ipc://$home/link.1,ipc://$home/link.2,ipc://$home/link.3"
done
await 'one broker may be lost' says '"spare":1' stint --json cluster
stint -q group pause mail --reason 'the first leader' || fail 'pause'
await 'the leader logs the pause' says 'broker' grep -l command=GROUP "$home"/broker.?.log
leader=$(stint ping) || fail 'no leader'
leader=${leader%% *}
murder "${brokers[${leader##*.}]}"
await 'another broker leads' tells 'the first leader'
in_order 'began to lead$' 'the first leader, by ann$' 'began to lead, .* after the last write$'

echo "e2e_events: $(grep -c '^  ' "$home/night.log") events of a night with three faults are in order"
