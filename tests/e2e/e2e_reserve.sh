#!/bin/bash
#  Tests that a task which needs a whole worker starts in a flood of small tasks.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  The script ends the oldest small task at each step of the simulated clock, so each takes 1 s.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_reserve
. tests/e2e/clock.sh

slots=8
ended=0

has_started () { [ -p "$home/gate.$1" ]; }
next_has_started () { has_started $((ended + 1)) || has_started large; }

step ()
{
    pass_time $((1000 / slots))
    ended=$((ended + 1))
    echo > "$home/gate.$ended"
    await "small task $ended ends" says "\"done\":$ended," stint --json status
    await 'another task runs' next_has_started
}

simulate_clock
start_broker
start_worker oven --name alpha --slots $slots --offers cpu=$slots \
    --exec "gate=$home/gate.\$(cat); mkfifo \$gate; cat \$gate"
seq 500 | stint map -q oven --needs cpu=1 --detach > /dev/null || fail 'the flood was refused'
for task in $(seq $slots); do await "small task $task starts" has_started "$task"; done
while [ $ended -lt $((3 * slots)) ]; do step; done

large=$(stint push oven --needs cpu=$slots large) || fail 'no push'
started=$((ended + slots))
until has_started large; do
    stint explain "$large" >> "$home/explained"
    step
done
for tense in 'will be' is; do
    grep -q "worker alpha $tense reserved for it.*; it should start in about" "$home/explained" ||
        fail "explain has not told the start: $(sort -u "$home/explained")"
done

#  Small tasks ran while the large one waited, none runs beside it, and they go on after it
[ $((ended - started)) -ge $slots ] || fail "only $((ended - started)) small tasks went first"
pass_time 1000
says '"running":1,' stint --json status || fail 'small tasks run beside the large one'
grep -q '"ready":[1-9]' "$home/said" || fail 'the flood was over'
echo > "$home/gate.large"
await 'small tasks go on' has_started $((ended + slots))
echo "e2e_reserve: ok: the large task started after $((ended - started)) small ones"
