#!/bin/bash
#  Tests the metadata of tasks with the commands of a user: from stint push over a killed
#  broker into the program of a worker, and back to the user. SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_meta
. tests/e2e/patience.sh

trace=4bf92f3577b34da6a3ce929d0e0e4736
parent=00-$trace-00f067aa0ba902b7-01

#  Expects a text in the output of a command: has TEXT COMMAND...
has ()
{
    local text=$1 found
    shift
    found=$("$@" 2>&1)
    [[ $found == *"$text"* ]] || fail "no $text in $*: $found"
}

start_broker --store "$home/store"
export TRACEPARENT=$parent TRACESTATE=vendor=1
task=$(stint push env --meta customer=42 --meta 'source=the "shop"' x) || fail 'not pushed'
follower=$(stint push late --after "$task" --meta a=b x) || fail 'not pushed'
stint schedule set often env '@every 1h' --meta customer=7 > /dev/null || fail 'not set'
unset TRACEPARENT TRACESTATE
murder "$broker"
start_broker --store "$home/store"

#  The variables of the worker itself are not those of its tasks
TRACEPARENT=00-$(printf '%032d' 7)-00f067aa0ba902b7-01 \
    start_worker env --exec 'env | grep -E "^(TRACE|STINT_META)" | sort'
stint wait "$task" || fail "task $task has failed"
cat > "$home/wanted" << END
STINT_META={"customer":"42","source":"the \"shop\"","traceparent":"$parent","tracestate":"vendor=1"}
STINT_META_CUSTOMER=42
STINT_META_SOURCE=the "shop"
TRACEPARENT=$parent
TRACESTATE=vendor=1
END
stint result "$task" | diff "$home/wanted" - || fail 'the program has other variables'
plain=$(stint push env x)
stint wait "$plain" || fail "task $plain has failed"
[ -z "$(stint result "$plain")" ] || fail "a task without metadata has $(stint result "$plain")"

#  Where people look, also after the end of the task
has 'customer=42' stint show "$task"
has '"meta":{"customer":"42"' stint ls env --json
begin_watched refuser stint-worker late --exec 'exit 65'
stint wait "$follower" 2> /dev/null && fail 'the task has not failed'
await 'the broker logs the trace' grep -q "task.dead.*id=$follower .*$trace" "$home/broker.log"
await 'the worker logs the trace' grep -q "task.failed.*$trace" "$home/refuser.log"

#  A resident program gets the metadata if it asks for it
cat > "$home/resident" << 'END'
while read -r size _ _ _ group meta; do
    payload=$(head -c "$size")
    printf 'done %d\n%s' $((${#payload} + ${#meta} + ${#group} + 2)) "$payload $group $meta"
done
END
begin_watched resident stint-worker stays --coproc "bash $home/resident" --with-meta
begin_watched lines stint-worker lines --coproc cat --lines --with-meta
for group in stays lines; do
    TRACEPARENT=$parent stint push "$group" --meta 'who=Ann B' x --wait \
        > "$home/$group" || fail "the task in $group has failed"
done
wanted='{"who":"Ann\u0020B","traceparent":"'$parent'"}'
[ "$(cat "$home/stays")" = "x stays $wanted" ] || fail "resident: $(cat "$home/stays")"
[ "$(cat "$home/lines")" = "$wanted"$'\tx' ] || fail "lines: $(cat "$home/lines")"

#  Many tasks, and bad values
TRACEPARENT=$parent stint map env <<< $'1\n2' > "$home/map" || fail 'the map has failed'
[ "$(grep -c "^TRACEPARENT=$parent$" "$home/map")" = 2 ] || fail "map: $(cat "$home/map")"
has 'has no value' stint push env --meta customer x
has 'a name in meta' stint push env --meta 'a b=1' x
has 'control characters' stint push env --meta $'a=1\n2' x
has 'more than 1024 bytes' stint push env --meta "a=$(printf '%01024d' 0)" x
many=()
for number in {1..17}; do many+=(--meta "n$number=x"); done
has 'at most 16 entries' stint push env "${many[@]}" x

echo 'e2e_meta: ok'
