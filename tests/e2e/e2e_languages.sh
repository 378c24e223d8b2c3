#!/bin/bash
#  Runs random tasks of Python and Node clients on Python and Node workers, and kills workers
#  and the broker meanwhile. SPDX-License-Identifier: MPL-2.0
#
#    ROUNDS       each has 8 calls of each client, and 6 kills        (1)
#    STINT_BIN    directory of the programs                           (.build/release)
#    SEED         repeats the choices of an earlier run
#
#  Each task says what its handler does: it returns text, raises, returns a number, blocks the
#  interpreter, or forks. Each client checks that each of its tasks ends as it should, once.
#
#  Tier: clients
#  Needs: nodejs python3-zmq python3-msgpack

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_languages
. tests/chaos/kills.sh
rounds=${ROUNDS:-1} kill_jitter_ms=300
calls=$((8 * rounds))
export PYTHONPATH=$PWD/client/python STINT_MODULE=$PWD/client/node/stint.mjs
ways=(threads processes async node)
clients=(python.{1,2} node.{1,2}) checked=0
broker_options=(--heartbeat 250ms)

#  Each way to run handlers has a group of its own.
launch_worker ()
{
    local way=${ways[$1]}
    if [ "$way" = node ]; then
        begin_watched worker node tests/chaos/any_worker.mjs node 8
    else
        begin_watched worker "$PYTHON" tests/chaos/any_worker.py "$way" 8 "$way"
    fi
}

launch_python ()
{
    begin_watched "client.python$1" "$PYTHON" tests/chaos/any_client.py "$seed$1" $calls "${ways[@]}"
}

launch_node ()
{
    begin_watched "client.node$1" node tests/chaos/any_client.mjs "$seed$1" $calls "${ways[@]}"
}

spawn broker worker.{0..3}
await 'the workers are there' says '"workers":4,' stint --json status
close_gate $((${#clients[@]} * calls))
spawn "${clients[@]}"
run_kills $((2 * rounds)) 'restart broker' "$rounds" 'restart worker.0' "$rounds" 'restart worker.1' \
    "$rounds" 'restart worker.2' "$rounds" 'restart worker.3'
expect_success "${clients[@]}"
for log in "$home"/client.*.log; do
    count=$(sed -n 's/^checked=//p' "$log")
    [ "${count:-0}" -gt 0 ] || fail "$log has no result"
    checked=$((checked + count))
done
echo "$checked random tasks of Python and Node ended as they should, over" \
    "$((deaths[broker] + deaths[worker])) kills; SEED=$seed; $SECONDS s"
