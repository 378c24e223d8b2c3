#!/bin/bash
#  Kills broker and workers repeatedly, and checks the results of 200 000 tasks.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN       directory of the programs            (.build/release)
#    SEED            repeats the times of the kills
#    TASKS           minimum number of tasks in each part (200000)
#    BROKER_KILLS    kills of the broker in each part     (20)
#    WORKER_KILLS    kills of workers in the first part   (100)
#    HEARTBEAT       heartbeat interval of the second part; more for slow programs  (1s)
#
#  First part: broker and workers are killed with SIGKILL at random times. Each task must
#  have exactly one correct result. Second part: only the broker is killed. Running tasks
#  must continue at their workers, so no accepted task may run again. A quarter of the
#  broker's kills happen during a recovery.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_crash crash_client crash_worker crash_check
WORKERS=6 CAPACITY=32
workers=()                            # process numbers by slot
broker=''
broker_kills=0 worker_kills=0
tasks=0 all=0                         # tasks of the part, and of both parts
executions=0 again=0 never=0 lost=0 doubled=0 twice=0 unrun=0    # numbers of the last report

start_broker ()
{
    begin "$part.broker" stint-broker --store "$home/$part.store" \
        --listen "$STINT_BROKER" --heartbeat "$heartbeat"
    broker=$last
}

start_worker ()
{
    begin "$part.worker" crash_worker "$STINT_BROKER" crash $CAPACITY "$home/$part.starts"
    workers[$1]=$last
}

#  Reads how many tasks the client has pushed, and how many results it has received.
read_progress ()
{
    read -r pushed _ taken < "$home/$part.progress"
}

has_come_to ()
{
    ! has_ended "$client" || fail "part $part: $(tail -n 1 "$home/$part.client.log")"
    read_progress 2> /dev/null && [ "$taken" -ge "$1" ]
}

state_lines ()
{
    [ "$(count_log "$part.broker" broker.state)" -gt "$1" ]
}

#  Sends the broker the signal that makes it log its counters.
ask_state ()
{
    local lines
    lines=$(count_log "$part.broker" broker.state)
    kill -USR1 "$broker" || fail 'the broker has ended by itself'
    await 'the broker writes its state' state_lines "$lines"
}

#  Prints the sum of a counter over all restarts of the broker: total NAME
total ()
{
    sed -n "/broker.state/s/.* $1=\([0-9]*\).*/\1/p" "$home/$part.broker.log" |
        awk '{ sum += $1 } END { print sum + 0 }'
}

kill_broker ()
{
    ask_state
    murder "$broker"
    broker_kills=$((broker_kills + 1))
    start_broker
    chance 4
    if [ "$drawn" -eq 0 ]; then
        chance 30
        nap "$drawn"
        murder "$broker"
        broker_kills=$((broker_kills + 1))
        start_broker
    fi
    await 'the broker is back' answers
}

kill_worker ()
{
    chance $WORKERS
    murder "${workers[$drawn]}"
    worker_kills=$((worker_kills + 1))
    start_worker "$drawn"
}

#  Prints when processes are killed: each line has a number of results, and the process
#  that is killed when the client has received so many. The client continues until all
#  kills are done, even if they are late on a busy machine.
plan ()
{
    for ((at = 0; at < $2 + $3; at++)); do
        chance "$1"
        echo "$drawn $([ $at -lt "$2" ] && echo kill_broker || echo kill_worker)"
    done | sort -n
}

finish ()
{
    kill -TERM "$client"
    end "$client"
    [ "$code" -eq 0 ] || fail "part $part: $(tail -n 1 "$home/$part.client.log")"
    read_progress
    tasks=$pushed all=$((all + pushed))
    await 'nothing is left in the broker' status_is tasks 0
    ask_state
    for pid in "${workers[@]}"; do
        kill -TERM "$pid"
        end "$pid"
        [ "$code" -eq 0 ] || fail "a worker ended with exit code $code"
    done
    workers=()
    kill -TERM "$broker"
    end "$broker"
    [ "$code" -eq 0 ] || fail "the broker ended with exit code $code"
}

#  Prints a row of the result table, and sets a variable such as $again or $never for each
#  count of crash_check.
report ()
{
    local line
    line=$(crash_check "$home/$part.starts" "$home/$part.ends" "$tasks") || fail "$line"
    # shellcheck disable=SC2086
    declare -g $line
    printf '%-8s %7d %7d %8d %11d %8d %7d %8d %6d %5d %8d %8d\n' "$part" "$tasks" \
        "$broker_kills" "$worker_kills" "$executions" "$again" "$never" "$(total adopted)" \
        "$(total stale)" "$lost" "$doubled" $((SECONDS - began)) >> "$home/table"
    [ "$lost" -eq 0 ] || fail "part $part: $lost tasks are lost"
    [ "$doubled" -eq 0 ] || fail "part $part: $doubled results came twice"
    [ "$twice" -eq 0 ] || fail "part $part: $twice attempts ran twice"
    [ "$unrun" -eq 0 ] || fail "part $part: $unrun results of tasks that nobody ran"
}

#  Runs one part: run PART TASKS BROKER_KILLS WORKER_KILLS HEARTBEAT
run ()
{
    part=$1 heartbeat=$5
    began=$SECONDS broker_kills=0 worker_kills=0
    start_broker
    for ((slot = 0; slot < WORKERS; slot++)); do
        start_worker $slot
    done
    await 'all workers are there' status_is workers $WORKERS
    begin "$part.client" crash_client "$STINT_BROKER" crash "$2" "$seed" \
        "$home/$part.progress" "$home/$part.ends" 8192 on
    client=$last
    plan "$2" "$3" "$4" > "$home/$part.plan"
    while read -r -u 3 threshold act; do
        await "there are $threshold results" has_come_to "$threshold"
        chance 40
        nap "$drawn"
        $act
    done 3< "$home/$part.plan"
    finish
    report
}

echo "SEED=$seed"
printf '%-8s %7s %7s %8s %11s %8s %7s %8s %6s %5s %8s %8s\n' part tasks brokers workers \
    executions again never adopted stale lost doubled seconds > "$home/table"
run both "${TASKS:-200000}" "${BROKER_KILLS:-20}" "${WORKER_KILLS:-100}" 250ms
[ "$broker_kills" -ge "${BROKER_KILLS:-20}" ] || fail "the broker died $broker_kills times"
[ "$worker_kills" -ge "${WORKER_KILLS:-100}" ] || fail "$worker_kills workers died"
run living "${TASKS:-200000}" "${BROKER_KILLS:-20}" 0 "${HEARTBEAT:-1s}"
cat "$home/table"
[ "$again" -eq 0 ] || fail "$again tasks on living workers ran again"
adopted=$(total adopted)
[ "$adopted" -gt 0 ] || fail 'nothing was adopted'
echo "$all tasks over deaths of broker and workers, then of the broker alone: none lost, none" \
    "doubled; $adopted attempts adopted, none run again; SEED=$seed; $SECONDS s"
