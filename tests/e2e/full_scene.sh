#!/bin/bash
#  Functions for scripts in which results fill a store. Source it after scene.sh.
#  SPDX-License-Identifier: MPL-2.0

#  shellcheck disable=SC2034,SC2154
broker_options=(--heartbeat 30s)

is_halted ()
{
    says 'no room for results' ask explain "$newest"
}

#  Pushes a large task that never runs, so that compaction has to copy it. Then runs tasks with
#  results of 500 kB: make_results TASKS
make_results ()
{
    tasks=$1
    : > "$home/runs"
    head -c 3000000 /dev/urandom > "$home/payload"
    idle=$(ask -q push --file "$home/payload" idle) || fail 'the large task is refused'
    seq 2 "$tasks" | ask -q map scan --detach --batch night > /dev/null || fail 'the tasks are refused'
    newest=$(ask -q push scan 1) || fail 'the last task is refused'
    start_worker scan --slots 2 --exec "echo >> '$home/runs'; head -c 500000 /dev/urandom"
}

#  Like make_results, and waits until no more tasks start.
fill_with_results ()
{
    make_results "$1"
    await 'no task starts on the full disk' is_halted
}

drops_last ()
{
    ask -q drop --group scan --state 'done' > "$home/drop.log" 2>&1 || fail 'a deletion waits for room'
    says '"group":"scan","delayed":0,"ready":0,"running":0,"done":0,' ask --json status
}

#  Drops results until all tasks have ended, and expects that none ran twice.
empty_by_dropping ()
{
    await 'deletions make room for all results' drops_last
    [ "$(wc -l < "$home/runs")" = "$tasks" ] || fail "$tasks tasks ran $(wc -l < "$home/runs") times"
    ask -q push mail x > /dev/null || fail 'no task is accepted after the deletions'
    ask -q cancel "$idle" > /dev/null || fail 'the large task is lost'
    murder "$worker"
}
