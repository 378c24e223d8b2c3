#!/bin/bash
#  Measures the performance with many tasks, workers and so on; prints lines of JSON.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/bench/bench_scale.sh            bench.sh prints a table of its output
#
#    STINT_BIN    directory of the programs                            (.build/release)
#    BENCH_DIR    directory for stores, on a real disk                         (.build)
#    BENCH, SCALE as for tests/bench/bench.sh
#    PARTS        some of: backlog workers groups limit keyed map ping (all)
#
#  backlog  Throughput in completed tasks per second, with tasks waiting in another group,
#           and in the same one, where the workers need not wait for the client; memory per
#           waiting task; time from a restart after kill -9 to the first answer.
#  workers  CPU time of the broker for the heartbeats of idle workers, throughput of two
#           active ones beside them, and time until all have reconnected after kill -9.
#  groups   Throughput with a task waiting in each of many other groups.
#  limit    Throughput with limits of the group that are never reached.
#  keyed    Throughput over TCP without and with a key, and handshakes per second.
#  map      Lines per second through the program `true`, compared with GNU parallel and
#           xargs.
#  ping     Duration of a complete `stint ping` process.
#
#  All parts except limit and keyed use a durable store. Errors are reported, and the exit
#  code is then 1.

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh bench_scale bench_scale bench_tasks crash_fill soak_workers soak_handshake
socket=$home/broker.sock
store=$(mktemp -d "${BENCH_DIR:-$PWD/.build}/bench-XXXXXX") || exit 74
trap 'clean_up; rm -rf "$store"' EXIT
broker=''

sizes=(0 10000 100000 1000000) crowds=(10 1000 10000) tribes=(0 1000 10000) rounds=2 seconds=1 idle=5 tasks=500
case ${BENCH:-} in
quick) sizes=(0 10000 100000) crowds=(10 1000) tribes=(0 1000) rounds=1 seconds=0.5 idle=2 tasks=200 ;;
long)  SCALE=yes rounds=3 seconds=3 idle=10 tasks=2000 ;;
esac
[ "${SCALE:-}" != yes ] || sizes=(0 10000 100000 1000000 10000000)

#  Shows the current step on a terminal; the next message replaces it.
say ()
{
    [ ! -t 2 ] || printf '\r\033[Kbench, %s' "$*" >&2
}

#  Prints a measurement: tell KIND N NAME NUMBER...
tell ()
{
    printf '{"scale":"%s","n":%s' "$1" "$2"
    shift 2
    while [ $# -gt 0 ]; do
        printf ',"%s":%s' "$1" "$2"
        shift 2
    done
    echo '}'
}

#  Starts a broker: start_large --ephemeral, or start_large --store DIR. The limits of
#  this broker are high enough for all measurements.
start_large ()
{
    STINT_LIMITS_GROUPS=$((tribes[-1] + 100)) STINT_LIMITS_TASKS=$((sizes[-1] + 4000000)) \
        STINT_GROUP_DEFAULTS_MAX_TASKS=$((sizes[-1] + 4000000)) \
        launch_broker --log warning --listen "$STINT_BROKER" "$@"
    bench_scale --socket "$socket" --answer || fail 'the broker does not answer'
}

stop_broker ()
{
    kill -TERM "$broker"
    end "$broker"
    [ "$code" -eq 0 ] || fail "the broker ended with exit code $code"
    rm -rf "$store/store"
}

#  Runs the program bench_scale with the broker, and sets $rate and $cpu to the measured
#  throughput and CPU time.
flow ()
{
    local line
    line=$(bench_scale --socket "$socket" --server "$broker" --seconds "$seconds" "$@") ||
        fail 'tasks are missing'
    rate=$(number rate <<< "$line")
    cpu=${line#*\"cpu\":}
    cpu=${cpu%%[,\}]*}
}

#  Sets $now to the time in microseconds since 1970.
clock ()
{
    now=${EPOCHREALTIME/./}
}

#  Succeeds if a number of the broker's status, outside its groups, has the given value:
#  total_is NAME NUMBER
total_is ()
{
    [ "$(stint --timeout 5s --json status 2> /dev/null | sed 's/"groups".*//' | number "$1")" = "$2" ]
}

in_seconds ()
{
    printf '%d.%03d' $(($1 / 1000000)) $(($1 / 1000 % 1000))
}

. tests/bench/bench_parts.sh
for part in ${PARTS:-backlog workers groups limit keyed map ping}; do
    case $part in
    backlog | groups)
        for ((round = 0; round < rounds; round++)); do
            $part
        done ;;
    workers)
        for crowd in "${crowds[@]}"; do
            workers "$crowd"
        done ;;
    *) $part ;;
    esac
done
