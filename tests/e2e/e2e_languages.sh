#!/bin/bash
#  Runs random tasks of Python and Node clients on Python and Node workers, and kills workers
#  and the broker meanwhile. SPDX-License-Identifier: MPL-2.0
#
#    SECONDS_EACH how long the clients push tasks                     (12)
#    STINT_BIN    directory of the programs                           (.build/release)
#    SEED         repeats the choices of an earlier run
#
#  Each task says what its handler does: it returns text, raises, returns a number, blocks the
#  interpreter, or forks. Each client checks that each of its tasks ends as it should, once.
#
#  Tier: clients

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_languages
seconds=${SECONDS_EACH:-12}
export PYTHONPATH=$PWD/client/python STINT_MODULE=$PWD/client/node/stint.mjs
ways=(threads processes async node)
workers=() clients=() kills=0 checked=0

start_broker ()
{
    begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER" --heartbeat 250ms
    broker=$last
}

#  Each way to run handlers has a group of its own.
start_worker ()
{
    local way=${ways[$1]}
    if [ "$way" = node ]; then
        begin worker node tests/chaos/any_worker.mjs node 8
    else
        begin worker "$PYTHON" tests/chaos/any_worker.py "$way" 8 "$way"
    fi
    workers[$1]=$last
}

#  Kills the broker, or one of the workers; the next one starts at once.
kill_one ()
{
    chance $((${#ways[@]} + 2))
    if [ "$drawn" -lt ${#ways[@]} ]; then
        murder "${workers[$drawn]}"
        start_worker "$drawn"
    else
        murder "$broker"
        start_broker
    fi
    kills=$((kills + 1))
}

#  Succeeds when all clients have ended.
all_ended ()
{
    local client
    for client in "${clients[@]}"; do has_ended "$client" || return 1; done
}

start_broker
for index in "${!ways[@]}"; do start_worker "$index"; done
await 'the broker answers' answers
for index in 1 2; do
    begin "client.python$index" "$PYTHON" tests/chaos/any_client.py "$seed$index" "$seconds" "${ways[@]}"
    clients+=("$last")
    begin "client.node$index" node tests/chaos/any_client.mjs "$seed$index" "$seconds" "${ways[@]}"
    clients+=("$last")
done
while [ $SECONDS -lt "$seconds" ]; do
    chance 3000
    nap $((1000 + drawn))
    kill_one
done
await 'all clients end' all_ended
for client in "${clients[@]}"; do
    end "$client"
    [ "$code" -eq 0 ] || fail "a client has found a mistake"
done
for log in "$home"/client.*.log; do
    count=$(sed -n 's/^checked=//p' "$log")
    [ "${count:-0}" -gt 0 ] || fail "$log has no result"
    checked=$((checked + count))
done
echo "$checked random tasks of Python and Node ended as they should, over $kills kills; SEED=$seed; $SECONDS s"
