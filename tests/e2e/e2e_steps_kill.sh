#!/bin/bash
#  Runs the programs of examples/steps, in shell and Python, while workers and brokers are killed.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN      directory of the programs                  (.build/release)
#    BROKERS        1, or 3 for a cluster                      (both, one after the other)
#    KILLS          kills, for each of both; at least 5        (10)
#    TASKS          tasks, for each of both; at least 20       (12 for each kill)
#
#  The programs run as they are. tests/chaos/steps_world.* stand for the services that they call,
#  steps_client.py pushes their tasks, and steps_judge.py checks the logs of both.
#
#  Tier: system
#  Needs: cluster python3-zmq python3-msgpack tzdata

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
if [ -z "${BROKERS:-}" ]; then
    BROKERS=1 bash tests/e2e/e2e_steps_kill.sh || exit
    BROKERS=3 exec bash tests/e2e/e2e_steps_kill.sh
fi
. tests/e2e/scene.sh e2e_steps_kill
. tests/chaos/kills.sh
root=$PWD kills=${KILLS:-10} kill_jitter_ms=300
tasks=${TASKS:-$((12 * kills))}
export STINT_BIN=$bin DAY_MS=400 PYTHONDONTWRITEBYTECODE=1 root
export PYTHONPATH=$root/client/python:$root/examples/steps
broker_options=(--heartbeat 250ms) members=(broker.0)
if [ "$BROKERS" = 3 ]; then
    members=(broker.{0..2})
    broker_options+=(--cluster "ipc://$home/link.0,ipc://$home/link.1,ipc://$home/link.2")
    STINT_BROKER=ipc://$home/broker.0,ipc://$home/broker.1,ipc://$home/broker.2
else
    STINT_BROKER=ipc://$home/broker.0
fi

#  Two workers run scripts, two Python, and one the children. Scripts can outlive their worker,
#  so they hold a lock on the file "programs", and have a time limit in case this test fails.
launch_worker ()
{
    # shellcheck disable=SC2016
    local script='read -r STEPS_TASK; export STEPS_TASK PATH=$PWD:$PATH
        exec timeout -s KILL "$TEST_TIMEOUT" flock -s programs \
            "$root/examples/steps/${STEPS_TASK%%.*}.sh" "$STEPS_TASK"'
    case $1 in
        0 | 1) start_worker shell --slots 4 --exec "$script" ;;
        2) begin_watched python "$PYTHON" "$root/tests/chaos/steps_world.py" threads ;;
        3) begin_watched python "$PYTHON" "$root/tests/chaos/steps_world.py" processes ;;
        4) start_worker page --slots 3 -- ./page {} ;;
    esac
}

#  Kills a worker and its programs, as the loss of its machine would. Half of the time it kills the
#  worker's guard instead of the programs, which then run beside the next attempt.
kill_worker ()
{
    local programs=() program name=worker.$((RANDOM % 5))
    if [ $((RANDOM % 2)) -eq 0 ]; then
        pkill -9 -P "${pids[$name]}" -x stint-guard
    else
        read -ra programs < "/proc/${pids[$name]}/task/${pids[$name]}/children"
    fi
    crash $name
    for program in "${programs[@]}"; do kill -9 -- "-$program" 2> /dev/null; done
    spawn $name
}

#  Kills the leader; in a cluster sometimes any one broker instead, or all.
kill_brokers ()
{
    local victims
    victims=("$(grep -H broker.ready broker.?.log | sort -t: -k2 | tail -n 1 | cut -d. -f1,2)")
    chance 6
    [ "$drawn" -ne 0 ] || victims=("${members[@]}")
    [ "$drawn" -ne 1 ] || victims=("broker.$((RANDOM % BROKERS))")
    crash "${victims[@]}"
    chance 300
    nap "$drawn"
    spawn "${victims[@]}"
    await 'a broker answers again' answers
}

cd "$home" || exit
mkdir logs
for name in stint ask book charge fetch finished free load mail page report submit think tool \
    transfer; do
    ln -s "$root/tests/chaos/steps_world.sh" $name
done
spawn "${members[@]}"
await 'a broker answers' answers
for group in 'shell max_attempts=1000' 'python max_attempts=1000' 'page max_attempts=2'; do
    # shellcheck disable=SC2086
    ask -q group set $group backoff=10ms backoff_max=100ms || fail "group $group"
done
spawn worker.{0..4}
await 'the workers are there' says '"workers":5,' stint --json status
close_gate "$tasks"
begin_watched client "$PYTHON" "$root/tests/chaos/steps_client.py" "$seed" "$tasks"
pids[client]=$last
run_kills $((kills / 5)) kill_brokers $((kills - kills / 5)) kill_worker
expect_success client
await 'the programs of killed workers have ended' flock -n programs true
ask --json status > status.json || fail 'stint status'
! grep -qE '"(ready|delayed|running|blocked)":[1-9]' status.json || fail 'children have not ended'
verdict=$("$PYTHON" "$root/tests/chaos/steps_judge.py" logs 2>&1) || fail "$verdict"
echo "$scene: ok: $verdict; ${deaths[worker]} kills of workers, ${deaths[broker]} kills of brokers" \
    "(BROKERS=$BROKERS SEED=$seed)"
