#!/bin/bash
#  Runs the programs of examples/steps, in shell and Python, while workers and brokers are killed.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN      directory of the programs                  (.build/release)
#    BROKERS        1, or 3 for a cluster                      (both, one after the other)
#    STEPS_SECONDS  time of the kills, for each of both        (6)
#
#  The programs run as they are. tests/chaos/steps_world.* stand for the services that they call,
#  steps_client.py pushes their tasks, and steps_judge.py checks the logs of both.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
if [ -z "${BROKERS:-}" ]; then
    alone=$(BROKERS=1 bash tests/e2e/e2e_steps_kill.sh) || { echo "$alone"; exit 1; }
    echo "$alone"
    BROKERS=3 exec bash tests/e2e/e2e_steps_kill.sh
fi
. tests/e2e/scene.sh e2e_steps_kill
root=$PWD seconds=${STEPS_SECONDS:-6}
export STINT_BIN=$bin DAY_MS=400 PYTHONDONTWRITEBYTECODE=1 root
export PYTHONPATH=$root/client/python:$root/examples/steps
brokers=() workers=() cluster=() broker_kills=0 worker_kills=0
if [ "$BROKERS" = 3 ]; then
    cluster=(--cluster "ipc://$home/link.0,ipc://$home/link.1,ipc://$home/link.2")
    STINT_BROKER=ipc://$home/broker.0,ipc://$home/broker.1,ipc://$home/broker.2
else
    STINT_BROKER=ipc://$home/broker.0
fi

start_broker ()
{
    begin "broker.$1" stint-broker --store "$home/store.$1" --listen "ipc://$home/broker.$1" \
        --heartbeat 250ms "${cluster[@]}"
    brokers[$1]=$last
}

#  Two workers run scripts, two Python, and one the children. Scripts outlive their killed worker,
#  so they hold a lock on the file "programs", and have a time limit in case this test fails.
start_worker ()
{
    # shellcheck disable=SC2016
    local script='read -r STEPS_TASK; export STEPS_TASK PATH=$PWD:$PATH
        exec timeout -s KILL 120 flock -s programs \
            "$root/examples/steps/${STEPS_TASK%%.*}.sh" "$STEPS_TASK"'
    case $1 in
        0 | 1) begin shell stint-worker shell --slots 4 --exec "$script" ;;
        2) begin python "$PYTHON" "$root/tests/chaos/steps_world.py" threads ;;
        3) begin python "$PYTHON" "$root/tests/chaos/steps_world.py" processes ;;
        4) begin page stint-worker page --slots 3 -- ./page {} ;;
    esac
    workers[$1]=$last
}

#  Kills a worker, and half of the time its programs, too, as the loss of its machine would.
kill_worker ()
{
    local programs=() program
    chance ${#workers[@]}
    [ $((RANDOM % 2)) -eq 0 ] ||
        read -ra programs < "/proc/${workers[drawn]}/task/${workers[drawn]}/children"
    murder "${workers[drawn]}"
    for program in "${programs[@]}"; do kill -9 -- "-$program" 2> /dev/null; done
    start_worker "$drawn"
    worker_kills=$((worker_kills + 1))
}

#  Kills the leader; in a cluster sometimes any one broker instead, or all.
kill_brokers ()
{
    local index victims
    victims=$(grep -H broker.ready broker.?.log | sort -t: -k2 | tail -n 1 | cut -d. -f2)
    chance 6
    [ "$drawn" -ne 0 ] || victims=${!brokers[*]}
    [ "$drawn" -ne 1 ] || victims=$((RANDOM % BROKERS))
    for index in $victims; do murder "${brokers[index]}"; done
    chance 300
    nap "$drawn"
    for index in $victims; do
        start_broker "$index"
        broker_kills=$((broker_kills + 1))
    done
    await 'a broker answers again' answers
}

cd "$home" || exit
mkdir logs
for name in stint ask book charge fetch finished free load mail page report submit think tool \
    transfer; do
    ln -s "$root/tests/chaos/steps_world.sh" $name
done
for ((index = 0; index < BROKERS; index++)); do start_broker $index; done
await 'a broker answers' answers
for group in 'shell max_attempts=1000' 'python max_attempts=1000' 'page max_attempts=2'; do
    # shellcheck disable=SC2086
    stint -q --timeout 60s group set $group backoff=10ms backoff_max=100ms || fail "group $group"
done
for index in 0 1 2 3 4; do start_worker $index; done
await 'the workers are there' says '"workers":5,' stint --json status
begin client "$PYTHON" "$root/tests/chaos/steps_client.py" "$seed" "$seconds"
client=$last

until=$((SECONDS + seconds))
while [ $SECONDS -lt $until ] || [ $broker_kills -eq 0 ] || [ $worker_kills -lt 4 ]; do
    ! has_ended "$client" || break
    chance 1200
    nap "$drawn"
    chance 5
    if [ "$drawn" -eq 0 ]; then kill_brokers; else kill_worker; fi
done
touch enough
end "$client"
[ "$code" -eq 0 ] || fail "the client: $(tail -n 5 client.log)"
await 'the programs of killed workers have ended' flock -n programs true
stint --timeout 60s --json status > status.json || fail 'stint status'
! grep -qE '"(ready|delayed|running|blocked)":[1-9]' status.json || fail 'children have not ended'
verdict=$("$PYTHON" "$root/tests/chaos/steps_judge.py" logs 2>&1) || fail "$verdict"
echo "$scene: ok: $verdict; $worker_kills kills of workers, $broker_kills kills of brokers" \
    "(BROKERS=$BROKERS SEED=$seed)"
