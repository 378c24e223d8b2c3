#!/bin/bash
#  Tests that stint shows the time, the processor and the memory of running tasks.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_usage
. tests/e2e/patience.sh

#  Prints a number of a task: of TASK NAME
of ()
{
    stint --json show "$1" | number "$2"
}

#  Succeeds when a number of a task is within limits: is_within TASK NAME LEAST MOST
is_within ()
{
    local value
    value=$(of "$1" "$2")
    [ -n "$value" ] && [ "$value" -ge "$3" ] && [ "$value" -le "$4" ]
}

start_broker
export HOLD=$home/hold
: > "$HOLD"
#  A grandchild of the program has 64 MiB, and waits; the program itself computes. Both end
#  without the file, so also after a failure of this script
cat > "$home/program" << 'END'
read -r kind
case $kind in
    large) (head -c 64M /dev/zero | tail -c 64M | while [ -e "$HOLD" ]; do sleep 0.5; done) ;;
    busy) while [ -e "$HOLD" ]; do :; done ;;
esac
END
start_worker oven --slots 2 -- sh "$home/program"
stint push oven --wait quick || fail 'a quick task has failed'
large=$(stint push oven large)
busy=$(stint push oven busy)

await 'the memory of a grandchild' is_within "$large" memory $((64 << 20)) $((200 << 20))
await 'a program that computes' is_within "$busy" processor 3 110
await 'a program that waits' is_within "$large" processor 0 1
is_within "$busy" memory 1 $((32 << 20)) || fail "$(stint show "$busy")"
[ "$(of "$busy" ran_ms)" -ge 3000 ] || fail "$(stint show "$busy")"
[ -z "$(of "$busy" progress)" ] || fail 'a measurement counts as progress'
says '^ran  *[0-9].*; usually [0-9]' stint show "$large" || fail "$(stint show "$large")"
says '^uses  *[0-9]* % of a processor, [0-9.]* MB' stint show "$large" || fail "$(stint show "$large")"
says 'RAN  *USUAL  *CPU  *MEMORY' stint ls --state running || fail "$(stint ls --state running)"

rm "$HOLD"
stint result "$busy" > /dev/null || fail 'the task has not ended'
[ -z "$(of "$busy" memory)" ] || fail 'a task that has ended uses memory'

echo 'e2e_usage: ok'
