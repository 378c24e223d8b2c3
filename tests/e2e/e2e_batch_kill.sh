#!/bin/bash
#  Kills the broker repeatedly while a batch runs whose tasks depend on each other.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs            (.build/release)
#    SEED         repeats the tasks and the times of the kills
#    TASKS        number of tasks of the batch         (20000)
#    KILLS        minimum number of kills              (12)
#
#  A third of the tasks depend on others, and a third belong to an order. Three tasks
#  follow the batch: on success, in any case, and on failure. These three tasks are pushed
#  before the batch. The broker is killed during the pushes, during the run and during
#  recoveries. In the end each task must have one recorded result, and must have started
#  after its dependencies. The tasks that follow the batch on success and in any case must
#  have run after all tasks of the batch, and the task that follows on failure must be
#  cancelled.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_batch_kill crash_sets crash_order crash_worker
tasks=${TASKS:-20000}
KILLS=${KILLS:-12}
kills=0

start_broker ()
{
    begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER" --heartbeat 250ms
    broker=$last
}

#  Kills the broker, and in a quarter of the cases kills it again while it recovers.
kill_broker ()
{
    murder "$broker"
    kills=$((kills + 1))
    start_broker
    chance 4
    [ "$drawn" -eq 0 ] || return 0
    chance 30
    nap "$drawn"
    murder "$broker"
    kills=$((kills + 1))
    start_broker
}

#  Succeeds when at least the given number of tasks of the batch are done.
has_come_to ()
{
    local count
    count=$(stint --timeout 5s --json batch show all 2> /dev/null | number 'done')
    [ "${count:-0}" -ge "$1" ]
}

#  Prints the numbers of completed tasks at which the broker is killed.
plan ()
{
    for ((at = 0; at < KILLS - KILLS / 3; at++)); do
        chance "$tasks"
        echo "$drawn"
    done | sort -n
}

echo "SEED=$seed"
mkdir "$home/history"
start_broker
await 'the broker answers' answers
begin worker crash_worker "$STINT_BROKER" sets 64 "$home/history"
workers=("$last")
begin worker crash_worker "$STINT_BROKER" sets 64 "$home/history"
workers+=("$last")
begin pushed crash_sets "$STINT_BROKER" sets all "$tasks" "$seed"
pusher=$last
for ((at = 0; at < KILLS / 3; at++)); do  #  Most tasks are pushed in this time
    chance 600
    nap "$drawn"
    kill_broker
done
plan > "$home/plan"
while read -r -u 3 threshold; do
    await "$threshold tasks are done" has_come_to "$threshold"
    chance 40
    nap "$drawn"
    kill_broker
done 3< "$home/plan"
await 'all tasks are done' has_come_to "$tasks"
end "$pusher"
[ "$code" -eq 0 ] || fail "$(tail -n 1 "$home/pushed.log")"
mapfile -t followers < "$home/pushed.log"
stint --timeout 60s -q wait "${followers[@]:0:2}" || fail 'what follows did not end well'
stint --timeout 60s -q wait "${followers[2]}" 2> /dev/null && fail 'what follows a failure ran'
for pid in "${workers[@]}"; do
    kill -TERM "$pid"
    end "$pid"
    [ "$code" -eq 0 ] || fail "a worker ended with exit code $code"
done

#  The counters must match the tasks, also after another recovery
for when in before after; do
    stint --json batch show all > "$home/batch"
    for count in "\"pushed\":$tasks," "\"done\":$tasks," '"running":0,' '"dead":0,' \
        '"cancelled":0,' '"complete":1,'; do
        grep -qF "$count" "$home/batch" || fail "no $count $when a restart: $(cat "$home/batch")"
    done
    [ "$(status tasks)" -eq $((tasks + 3)) ] || fail "the broker has $(status tasks) tasks"
    murder "$broker"
    start_broker
    await 'the broker is back' answers
done
line=$(crash_order "$STINT_BROKER" "$(number batch < "$home/batch")" "$tasks" "$seed" \
    "$home/history" "${followers[@]}" 2>&1) || fail "$line"
echo "$tasks tasks that wait for each other, and what follows them, over $kills deaths of the" \
    "broker: one result each, all in order ($line); SEED=$seed; $SECONDS s"
