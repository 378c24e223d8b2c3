#!/bin/bash
#  Kills broker and workers repeatedly, and checks the results of all tasks.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN       directory of the programs            (.build/release)
#    SEED            repeats the times of the kills
#    TASKS           number of tasks in each part         (50000)
#    BROKER_KILLS    kills of the broker in each part     (8)
#    WORKER_KILLS    kills of workers in the first part   (30)
#
#  First part: broker and workers are killed with SIGKILL at random times. Each task must
#  have exactly one correct result. Second part: only the broker is killed. Running tasks
#  must continue at their workers, so no accepted task may run again. A quarter of the
#  broker's kills are followed by another one during the recovery.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_crash crash_client crash_worker crash_check
. tests/chaos/kills.sh
WORKERS=6 CAPACITY=32
tasks=${TASKS:-50000}
executions=0 again=0 never=0 lost=0 doubled=0 twice=0 unrun=0    # numbers of the last report

launch_worker ()
{
    begin_watched "$part.worker" crash_worker "$STINT_BROKER" crash $CAPACITY "$home/$part.starts"
}

launch_client ()
{
    begin_watched "$part.client" crash_client "$STINT_BROKER" crash "$tasks" "$seed" \
        "$home/$part.progress" "$home/$part.ends"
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
    restart_broker
    await 'the broker is back' answers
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
        "${deaths[broker]}" "${deaths[worker]:-0}" "$executions" "$again" "$never" \
        "$(total adopted)" "$(total stale)" "$lost" "$doubled" $((SECONDS - began)) >> "$home/table"
    [ "$lost" -eq 0 ] || fail "part $part: $lost tasks are lost"
    [ "$doubled" -eq 0 ] || fail "part $part: $doubled results came twice"
    [ "$twice" -eq 0 ] || fail "part $part: $twice attempts ran twice"
    [ "$never" -eq 0 ] || fail "part $part: $never tasks ran under a number that no client got"
    [ "$unrun" -eq 0 ] || fail "part $part: $unrun results of tasks that nobody ran"
}

#  Runs one part: run PART WORKER_KILLS BROKER_OPTION...
run ()
{
    local workers
    mapfile -t workers < <(seq -f worker.%.0f 0 $((WORKERS - 1)))
    part=$1 began=$SECONDS deaths=()
    broker_log=$part.broker broker_options=(--store "$home/$part.store" "${@:3}")
    close_gate "$tasks"
    spawn broker "${workers[@]}"
    await 'all workers are there' status_is workers $WORKERS
    spawn client
    run_kills "${BROKER_KILLS:-8}" kill_broker "$2" "restart_any worker $WORKERS"
    expect_success client
    await 'nothing is left in the broker' status_is tasks 0
    await 'all workers are back' status_is workers $WORKERS
    ask_state
    terminate "${workers[@]}" broker
    report
}

echo "SEED=$seed"
printf '%-8s %7s %7s %8s %11s %8s %7s %8s %6s %5s %8s %8s\n' part tasks brokers workers \
    executions again never adopted stale lost doubled seconds > "$home/table"
run both "${WORKER_KILLS:-30}" --heartbeat 250ms
run living 0 --liveness 100  # a starved worker keeps its tasks
cat "$home/table"
[ "$again" -eq 0 ] || fail "$again tasks on living workers ran again"
adopted=$(total adopted)
[ "$adopted" -gt 0 ] || fail 'nothing was adopted'
echo "$((2 * tasks)) tasks over deaths of broker and workers, then of the broker alone: none" \
    "lost, none doubled; $adopted attempts adopted, none run again; SEED=$seed; $SECONDS s"
