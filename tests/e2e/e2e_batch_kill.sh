#!/bin/bash
#  Kills the broker repeatedly while a batch runs whose tasks depend on each other.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs            (.build/release)
#    SEED         repeats the tasks and the times of the kills
#    TASKS        number of tasks of the batch         (20000)
#    KILLS        kills, without those in a recovery   (12)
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
. tests/chaos/kills.sh
tasks=${TASKS:-20000}
broker_options=(--heartbeat 250ms)

launch_worker ()
{
    begin_watched worker crash_worker "$STINT_BROKER" sets 64 "$home/history"
}

launch_pusher ()
{
    begin_watched pushed crash_sets "$STINT_BROKER" sets all "$tasks" "$seed"
}

echo "SEED=$seed"
mkdir "$home/history"
close_gate $((2 * tasks))  # each task is pushed, and runs
spawn broker worker.{0,1} pusher
run_kills "${KILLS:-12}" restart_broker
expect_success pusher
mapfile -t followers < "$home/pushed.log"
await 'all tasks are done' says "\"done\":$tasks," stint --json batch show all
ask -q wait "${followers[@]:0:2}" || fail 'what follows did not end well'
ask -q wait "${followers[2]}" 2> /dev/null && fail 'what follows a failure ran'
terminate worker.{0,1}

#  The counters must match the tasks, also after another recovery
for when in before after; do
    ask --json batch show all > "$home/batch"
    for count in "\"pushed\":$tasks," "\"done\":$tasks," '"running":0,' '"dead":0,' \
        '"cancelled":0,' '"complete":1,'; do
        grep -qF "$count" "$home/batch" || fail "no $count $when a restart: $(cat "$home/batch")"
    done
    [ "$(status tasks)" -eq $((tasks + 3)) ] || fail "the broker has $(status tasks) tasks"
    restart broker
    await 'the broker is back' answers
done
line=$(crash_order "$STINT_BROKER" "$(number batch < "$home/batch")" "$tasks" "$seed" \
    "$home/history" "${followers[@]}" 2>&1) || fail "$line"
echo "$tasks tasks that wait for each other, and what follows them, over ${deaths[broker]}" \
    "deaths of the broker: one result each, all in order ($line); SEED=$seed; $SECONDS s"
