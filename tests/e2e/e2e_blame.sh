#!/bin/bash
#  Tests that tasks which kill their workers are identified, and other tasks are not blamed.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_blame crash_killer
. tests/e2e/clock.sh

#  Succeeds when the task has ended. Until then, restarts the worker each time the task
#  has killed it.
is_over ()
{
    if has_ended "$worker"; then
        end "$worker"
        miss_heartbeats
        workers=$((workers + 1))
        #  A restart of the broker must not forget the suspects
        if [ "$workers" = 3 ]; then
            stint -q push other > /dev/null || fail 'no push'  # makes the loss durable, too
            murder "$broker"
            start_broker "${mortal[@]}"
        fi
        begin worker crash_killer "$STINT_BROKER" poison 101
        worker=$last
    fi
    stint --json show "$1" | grep -q '"state":"dead"'
}

#  Pushes harmless tasks: innocent COUNT GROUP
innocent ()
{
    for number in $(seq "$1"); do stint push -q "$2" "$number" > /dev/null; done
}

#  Prints how many tasks of a group match: count GROUP PATTERN
count ()
{
    stint --json ls "$1" --limit 1000 | grep -c -- "$2"
}

all_done ()
{
    [ "$(count "$1" '"state":"done"')" = "$2" ]
}

#  A handler crashes on one of more than a hundred tasks
simulate_clock
start_broker "${mortal[@]}"
innocent 50 poison
killer=$(stint push poison kill)
innocent 50 poison
workers=1
begin worker crash_killer "$STINT_BROKER" poison 101
worker=$last
await 'the killer is dead' is_over "$killer"
await 'all others are done' all_done poison 100
[ "$(count poison '"failures":0')" = 101 ] || fail 'somebody was charged with a failure'
[ "$(count poison '"kills":')" = 1 ] || fail 'somebody else was charged'
stint show "$killer" | grep -q 'alone on it, 3 times so far' || fail "$(stint show "$killer")"
[ "$workers" -le 6 ] || fail "it took $workers workers"

#  A program kills stint-worker, and the pool starts another one; on the real clock
murder "$worker"
murder "$broker"
broker_wrapper=() broker_options=()
start_broker --store "$home/second"
stint group set pool max_kills=1 || fail 'max_kills is not known'
begin_watched pool stint-worker pool --slots 8 --min 1 --max 1 --exec 'read -r text
    if [ "$text" = kill ]; then kill -9 $PPID; fi'
innocent 20 pool
killer=$(stint push pool kill)
innocent 20 pool
is_dead () { stint --json show "$1" | grep -q '"state":"dead"'; }
await 'the program that kills is dead' is_dead "$killer"
await 'all other programs are done' all_done pool 40
[ "$(count pool '"kills":')" = 1 ] || fail 'another program was charged'

echo "e2e_blame: ok: 2 tasks died of $((workers - 1)) and 2 lost workers, 140 beside them did not"
