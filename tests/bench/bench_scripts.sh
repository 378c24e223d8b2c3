#!/bin/bash
#  Measures queues for Python and Node: stint beside Celery, RQ, Dask and BullMQ.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/bench/bench_scripts.sh
#
#    STINT_BIN    directory of the programs                  (.build/release)
#    BENCH_DIR    directory for the store, on a real disk    (.build)
#    TASKS        tasks for the quickest of them             (50000)
#
#  Prints a line of JSON for each queue, payload size and number of worker processes. Each
#  task returns its payload. stint syncs each task and each result to the disk. Redis, which
#  carries the tasks of Celery, RQ and BullMQ, and Dask keep them in memory only.

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
sh tests/packages.sh test scripts python3-zmq python3-msgpack || exit 69
. tests/e2e/scene.sh bench_scripts
store=$(mktemp -d "${BENCH_DIR:-$PWD/.build}/bench-XXXXXX") || exit 74
trap 'clean_up; rm -rf "$store"' EXIT
tasks=${TASKS:-50000}
export PYTHONPATH=$PWD/tests/peers:$PWD/client/python
export BENCH_REDIS=$home/redis.sock BENCH_MODULES=$PWD/.build/bullmq BENCH_STINT=$PWD/client/node/stint.mjs
workers=()

#  Starts worker processes: work COUNT COMMAND...
work ()
{
    local index count=$1
    shift
    for ((index = 0; index < count; index++)); do
        begin worker "$@"
        workers+=("$last")
    done
}

#  Ends all worker processes, and the processes that they have started.
stop_work ()
{
    local pid
    for pid in "${workers[@]}"; do
        kill -TERM "$pid"
        end "$pid"
    done
    workers=()
}

#  Runs tasks of both sizes: measure TASKS COMMAND...
measure ()
{
    local payload count=$1
    shift
    for payload in 64 1024; do
        timeout 120 "$@" "$count" $payload > "$home/line" 2> "$home/why" ||
            fail "$* $count $payload: $(tail -n 3 "$home/why")"
        sed "s/}/,\"workers\":$processes}/" "$home/line"
    done
}

if [ ! -d "$BENCH_MODULES/node_modules/ioredis" ]; then
    mkdir -p "$BENCH_MODULES"
    npm install --prefix "$BENCH_MODULES" bullmq ioredis > "$home/npm.log" 2>&1 || fail 'no bullmq'
fi
begin redis redis-server --port 0 --unixsocket "$BENCH_REDIS" --save '' --dir "$home"
begin broker stint-broker --store "$store/stint" --listen "$STINT_BROKER"
await 'redis listens' test -S "$BENCH_REDIS"
await 'the broker answers' answers

for processes in 1 4; do
    work $processes "$PYTHON" tests/peers/bench_scripts.py worker
    measure "$tasks" "$PYTHON" tests/peers/bench_scripts.py stint
    stop_work

    work 1 "$PYTHON" -m celery -A bench_scripts worker --concurrency $processes --loglevel error
    measure $((tasks / 10)) "$PYTHON" tests/peers/bench_scripts.py celery
    stop_work

    work $processes "$PYTHON" -m rq.cli worker --quiet --worker-class rq.SimpleWorker \
        --url "unix://$BENCH_REDIS"
    measure $((tasks / 10)) "$PYTHON" tests/peers/bench_scripts.py rq
    stop_work

    work $processes node tests/peers/bench_scripts.mjs stint worker
    measure "$tasks" node tests/peers/bench_scripts.mjs stint
    stop_work

    work $processes node tests/peers/bench_scripts.mjs bullmq worker
    measure $((tasks / 5)) node tests/peers/bench_scripts.mjs bullmq
    stop_work

    BENCH_WORKERS=$processes measure $((tasks / 10)) "$PYTHON" tests/peers/bench_scripts.py dask
done
