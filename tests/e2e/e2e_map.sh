#!/bin/bash
#  Kills a map, its workers and its broker at random, and repeats the same command.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                 (.build/release)
#    SEED         repeats the choice of kills
#    KILLS        kills of each of the three                (4)
#    TASKS        lines of the input                        (260)
#
#  The output must always be that of xargs, byte for byte, and no task may start again after
#  its result was recorded. The broker reports the attempt of each result, and the programs
#  record all attempts that they start.
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_map
. tests/chaos/kills.sh
kills=${KILLS:-4} lines=${TASKS:-260}
export RUNS=$home/runs
broker_options=(--heartbeat 250ms)

#  The program records its attempt, and passes the gate.
launch_worker ()
{
    #  shellcheck disable=SC2016
    start_worker upper --slots 2 --exec '
        echo "$STINT_TASK_ID $((STINT_FENCE))" >> "$RUNS"
        cd "$KILLS_GATE" && echo >> count
        while set -- $(stat -c %s count limit 2> /dev/null); [ $# = 2 ] && [ "$1" -gt "$2" ]; do
            sleep 0.05
        done
        exec tr a-z A-Z'
}

#  Replaces its subshell with a map: exec_map OUTPUT OPTION...
exec_map ()
{
    exec stint --timeout "${TEST_TIMEOUT}s" map upper "${@:2}" < "$home/in" > "$home/$1"
}

launch_map ()
{
    begin_watched map exec_map out --batch album
}

#  Succeeds if no task was started again after the attempt with its result. Each attempt
#  must have the number of a task that the broker knows, also after a kill of the broker.
check_runs ()
{
    local after=0 before=-1
    : > "$home/recorded"
    while [ "$after" != "$before" ]; do
        before=$after
        ask -q --json ls upper --batch album --limit 1000 --after "$after" |
            sed -n 's/.*"task":\([0-9]*\).*"fence":\([0-9]*\).*/\1 \2/p' >> "$home/recorded"
        after=$(tail -n 1 "$home/recorded" | cut -d ' ' -f 1)
    done
    [ "$(wc -l < "$home/recorded")" -eq "$lines" ] ||
        fail "$(wc -l < "$home/recorded") of $lines tasks are known"
    awk 'FNR == NR { fence [$1] = $2; next }
        !($1 in fence) { print "task " $1 " is unknown"; bad = 1; next }
        $2 > fence [$1] { print "task " $1 " began again"; bad = 1 }
        END { exit bad }' "$home/recorded" "$RUNS"
}

echo "SEED=$seed"
for ((at = 0; at < lines; at++)); do echo "line $at $RANDOM"; done > "$home/in"
xargs -d '\n' printf '%s\n' < "$home/in" | tr '[:lower:]' '[:upper:]' > "$home/wanted"
close_gate "$lines"
spawn broker worker.{0,1} map
run_kills "$kills" 'restart map' "$kills" 'restart_any worker 2' "$kills" restart_broker

#  Another repetition must print the same output, and start no task
for which in killed repeated; do
    [ $which = killed ] || spawn map
    expect_success map
    cmp "$home/wanted" "$home/out" || fail "the output of the $which map is not that of xargs"
    check_runs || fail "the $which map has started a task that had a result"
done
begun=$(wc -l < "$RUNS")
ask -q batch drop upper/album || fail 'the batch cannot be dropped'

#  Of two maps that continue a batch at the same time, each prints all results, whichever of
#  them the broker sends them to. The second one knows only two tasks at a time. The name of the
#  dropped batch is free for another input.
seq 60 > "$home/in"
ask -q group pause upper || fail 'group pause'
begin_watched first exec_map first --batch album
pids[first]=$last
await_from "$last" 'the first map has pushed' says '"pushed":60\b' stint --json batch show upper/album
begin_watched second exec_map second --batch album --window 2
pids[second]=$last
await_from "$last" 'the second map continues' grep -qs continues "$home/second.log"
ask -q group resume upper || fail 'group resume'
expect_success first second
cat "$home/first" "$home/second" | cmp - <(cat "$home/in" "$home/in") ||
    fail 'one of two maps has not printed all results'

echo "$lines lines over ${deaths[map]} kills of the map, ${deaths[worker]} of workers and" \
    "${deaths[broker]} of the broker: the output of xargs; $((begun - lines)) attempts lost," \
    "none begun after its result; SEED=$seed; $SECONDS s"
