#!/bin/bash
#  Measures whole commands, from their start to their exit, as a script runs them.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                           (.build/release)
#    ROUNDS       number of rounds, in which the commands take turns  (5)
#
#  The broker is durable, and Redis syncs every write. Both listen on a Unix socket.

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
sh tests/packages.sh scripts python3-zmq python3-msgpack || exit 69
. tests/e2e/scene.sh bench_start
export PYTHONPATH=$PWD/client/python PYTHONPYCACHEPREFIX=$home/cache
unset PYTHONDONTWRITEBYTECODE
seq 3000 > "$home/numbers"
begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER"
begin redis redis-server --port 0 --unixsocket "$home/redis" --dir "$home" --save '' \
    --appendonly yes --appendfsync always
# The worker's shell expands the variables.
# shellcheck disable=SC2016
begin worker stint-worker steps --exec 'for n in $(seq 100); do stint step s$n -- true || exit; done'
await 'the broker starts' answers
await 'Redis starts' says PONG redis-cli -s "$home/redis" ping

#  Notes the mean time of a command in microseconds: measure LABEL RUNS SHARES COMMAND...
#  Each run counts as SHARES operations.
measure ()
{
    local label=$1 runs=$2 shares=$3 began=${EPOCHREALTIME/./} run
    shift 3
    for ((run = 0; run < runs; run++)); do
        "$@" < "$home/numbers" > /dev/null || fail "$label has failed"
    done
    echo $(((${EPOCHREALTIME/./} - began) / runs / shares)) >> "$home/times.$label"
    [ "$round" != 1 ] || labels+=("$label")
}

labels=()
for ((round = 1; round <= ${ROUNDS:-5}; round++)); do
    measure true 200 1 /bin/true
    measure 'stint push' 200 1 stint push idle payload
    measure 'redis-cli lpush' 200 1 redis-cli -s "$home/redis" lpush idle payload
    measure 'stint step' 1 100 stint push steps payload --wait
    measure 'python -c pass' 10 1 "$PYTHON" -c pass
    measure 'import stint' 10 1 "$PYTHON" -c 'import stint'
    measure 'a push from Python' 3 1 "$PYTHON" -c 'import stint; stint.Client().push("idle", "x")'
    measure 'map --local -j2' 1 1 stint -q map --local -j2 -- /bin/echo '{}'
    measure 'xargs -P2' 1 1 xargs -P2 -n1 /bin/echo
done

printf '%-20s %9s %9s %9s\n' milliseconds min median max
for label in "${labels[@]}"; do
    sort -n "$home/times.$label" | awk -v label="$label" '{ times [NR] = $1 / 1000 }
        END { printf "%-20s %9.2f %9.2f %9.2f\n", label, times [1], times [int((NR + 1) / 2)], times [NR] }'
done
