#!/bin/bash
#  Checks what users learn about ended tasks that expire or are evicted.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_retention

shows ()
{
    says "$1" stint "${@:2}" || fail "stint ${*:2} says: $(cat "$home/said"); expected: $1"
}

start_broker
start_worker sweep,busy -- cat
start_worker nightly -- false

#  A detached map names its time, and a late reader learns the cause
ask -q group set sweep keep_results=2s
seq 3 > "$home/rows"
shows 'keep_results' map sweep --detach --batch friday < "$home/rows"
await 'the results expire' says '3 of 3 results are gone: 3 expired' stint result --batch friday

#  A limit cuts a retention short
ask -q group set busy keep_results=7d max_tasks=2
first=$(ask -q push busy one)
for payload in two three four; do ask -q push busy "$payload" > /dev/null; done
shows 'evicted before its time, because max_tasks' result "$first"
shows 'results of "busy" are evicted after .* instead of 7d: raise its max_tasks' alerts
[ "$code" = 0 ] || fail "this alert makes stint alerts end with $code"
shows 'busy.*max_tasks' status

#  A named map that can never fit says so
ask -q group set sweep max_tasks=100
begin large bash -c 'seq 150 | exec stint --timeout 1s map sweep --detach --batch large'
await 'the map names the cause' grep -q 'waiting for room.*results of this batch' "$home/large.log"

#  After keep_results, a dead task only waits for a person
ask -q group set nightly max_attempts=1 keep_results=1s keep_dead=1h
dead=$(ask -q push nightly report)
await 'the dead task is old' says '"old_dead":1' stint --json status
ask -q wait --group nightly || fail 'an old dead task fails a wait'
! says nightly stint alerts || fail "an old dead task raises an alert: $(cat "$home/said")"
shows dead show "$dead"
shows "$dead" ls nightly --state dead
ask -q retry "$dead" || fail 'an old dead task cannot be retried'
echo "the causes of missing results are told; $SECONDS s"
