#!/bin/bash
#  Measures many tasks that wait with two steps each: memory, recovery, and messages to them.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs, with bench_waits  (.build/release)
#    TASKS        number of tasks                              (1000000)

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh bench_waits
tasks=${TASKS:-1000000}
messages=$((tasks / 100))

#  Starts the broker, and sets $took to the milliseconds until it answers.
time_start ()
{
    local began=${EPOCHREALTIME/./}
    launch_broker
    await 'the broker is ready' grep -q broker.ready "$home/broker.log"
    took=$(((${EPOCHREALTIME/./} - began) / 1000))
    mv "$home/broker.log" "$home/before.log"
}

#  Runs workers until no task is ready: serve WORKERS
serve ()
{
    local pids=() pid
    for _ in $(seq "$1"); do
        begin worker bench_waits serve
        pids+=("$last")
    done
    for pid in "${pids[@]}"; do
        TEST_TIMEOUT=1800 end "$pid"
        [ "$code" -eq 0 ] || fail 'a worker has failed'
    done
}

expect ()
{
    says "\"$1\":$2," stint --json status || fail "not $2 tasks are $1"
}

time_start
stint -q group set orders max_tasks="$tasks" || fail 'no group'
seq -f '%064.0f' "$tasks" | stint -q map orders --detach > "$home/out" || fail 'no tasks'
began=$SECONDS
serve 64
expect delayed "$tasks"
memory "$broker" RssAnon
echo "$tasks tasks wait after $((SECONDS - began)) s: $((found / 1024)) MiB of memory," \
    "$(du -sm "$home/store" | cut -f1) MiB of disk"

murder "$broker"
time_start
expect delayed "$tasks"
memory "$broker" RssAnon
echo "recovery after kill -9: $took ms, $((found / 1024)) MiB of memory"

processor "$broker"
before=$used
each=$(bench_waits send "$messages") || fail 'no messages'
processor "$broker"
echo "a message: $each us, $(((used - before) * 1000 / messages)) us of the broker's CPU time"
serve 8
expect 'done' "$messages"
expect delayed $((tasks - messages))
