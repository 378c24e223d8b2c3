#!/bin/bash
#  Kills a map, its workers and its broker at random, and repeats the same command.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                 (.build/release)
#    SEED         repeats the choice of kills
#    KILLS        minimum number of kills                   (12)
#    LINES        lines of each input                       (500)
#
#  The output must always be that of xargs, byte for byte, and no task may start again after
#  its result was recorded. The broker reports the attempt of each result, and the programs
#  record all attempts that they start.
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_map
KILLS=${KILLS:-12}
lines=${LINES:-500}
export RUNS=$home/runs
declare -A deaths=([map]=0 [worker]=0 [broker]=0)
kills=0 rounds=0 begun=0

start_broker ()
{
    begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER" --heartbeat 250ms
    broker=$last
}

start_worker ()
{
    #  The program expands its own variables.
    #  shellcheck disable=SC2016
    begin worker stint-worker upper --slots 2 \
        --exec 'echo "$STINT_TASK_ID $((STINT_FENCE))" >> "$RUNS"; tr a-z A-Z'
    workers[$1]=$last
}

#  Starts the `stint map` command, which the test repeats after each kill.
start_map ()
{
    stint map upper --batch album < "$home/in" > "$home/out" 2>> "$home/map.log" &
    map=$!
    alive[$map]=1
}

#  Kills the map, a worker or the broker, and starts the killed process again.
kill_some ()
{
    chance 3
    case $drawn in
        0) victim=map && murder "$map" && start_map ;;
        1) victim=worker && murder "${workers[$((kills % 2))]}" && start_worker $((kills % 2)) ;;
        2) victim=broker && murder "$broker" && start_broker ;;
    esac
    deaths[$victim]=$((deaths[$victim] + 1))
    kills=$((kills + 1))
}

#  Succeeds if no task was started again after the attempt with its result. A task may start
#  before its push is durable. If the broker is then killed, the task exists again under a
#  new number, so attempts of task numbers that the broker does not know are ignored.
check_runs ()
{
    local after=0 before=-1
    : > "$home/recorded"
    while [ "$after" != "$before" ]; do
        before=$after
        stint -q --json ls upper --batch album --limit 1000 --after "$after" |
            sed -n 's/.*"task":\([0-9]*\).*"fence":\([0-9]*\).*/\1 \2/p' >> "$home/recorded"
        after=$(tail -n 1 "$home/recorded" | cut -d ' ' -f 1)
    done
    [ "$(wc -l < "$home/recorded")" -eq "$lines" ] ||
        fail "$(wc -l < "$home/recorded") of $lines tasks are known"
    awk 'FNR == NR { fence [$1] = $2; next }
        $1 in fence && $2 > fence [$1] { print "task " $1 " began again"; bad = 1 }
        END { exit bad }' "$home/recorded" "$RUNS"
}

#  Succeeds if the batch of two maps has this many tasks.
has_pushed ()
{
    stint --json batch show upper/pair 2> /dev/null | grep -q "\"pushed\":$1\\b"
}

echo "SEED=$seed"
start_broker
start_worker 0
start_worker 1
await 'the broker answers' answers
while [ "$kills" -lt "$KILLS" ]; do
    rounds=$((rounds + 1))
    for ((at = 0; at < lines; at++)); do echo "round $rounds line $at $RANDOM"; done > "$home/in"
    tr '\n' '\0' < "$home/in" | xargs -0 -n 1 echo | tr a-z A-Z > "$home/wanted"
    : > "$RUNS"
    start_map
    until has_ended "$map"; do
        chance 250
        nap "$drawn"
        if [ "$kills" -lt "$KILLS" ] && ! has_ended "$map"; then kill_some; fi
    done
    end "$map"
    [ "$code" -eq 0 ] || fail "the map ended with $code: $(tail -n 3 "$home/map.log")"
    cmp "$home/wanted" "$home/out" || fail 'the output is not that of xargs'
    check_runs > "$home/again" || fail "$(head -n 3 "$home/again")"
    begun=$((begun + $(wc -l < "$RUNS")))

    #  Another repetition must print the same output, and start no task
    start_map
    end "$map"
    cmp "$home/wanted" "$home/out" || fail 'the output of a map that was over is another one'
    check_runs > "$home/again" || fail "$(head -n 3 "$home/again")"
    stint -q batch drop upper/album > "$home/dropped" 2>&1 || fail "$(cat "$home/dropped")"
done

#  Of two maps that continue a batch at the same time, each prints all results, whichever of
#  them the broker sends them to. The second one knows only two tasks at a time.
seq 60 > "$home/in"
stint -q group pause upper
stint map upper --batch pair < "$home/in" > "$home/first" 2> "$home/first.log" &
first=$!
alive[$first]=1
await 'the first map has pushed' has_pushed 60
stint map upper --batch pair --window 2 < "$home/in" > "$home/second" 2> "$home/second.log" &
second=$!
alive[$second]=1
await 'the second map continues' grep -q continues "$home/second.log"
stint -q group resume upper
for map in "$first" "$second"; do
    end "$map"
    [ "$code" -eq 0 ] || fail "one of two maps ended with $code"
done
cat "$home/first" "$home/second" | cmp - <(cat "$home/in" "$home/in") ||
    fail 'one of two maps has not printed all results'

echo "$((rounds * lines)) lines in $rounds inputs over $kills deaths (${deaths[map]} of the map," \
    "${deaths[worker]} of workers, ${deaths[broker]} of the broker): the output of xargs each" \
    "time, $((begun - rounds * lines)) attempts lost with those who died, none begun after" \
    "its result; SEED=$seed; $SECONDS s"
