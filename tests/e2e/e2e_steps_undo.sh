#!/bin/bash
#  Tests that no work follows a clean-up, and that a doubt about a step is kept.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: clients
#  Needs: nodejs python3-zmq python3-msgpack

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_steps_undo
. tests/e2e/patience.sh
export home PYTHONPATH=$PWD/client/python PYTHONDONTWRITEBYTECODE=1 PATH=$bin:$PATH

#  Expects a matching line in the output of stint: tells PATTERN ARGUMENT...
tells ()
{
    says "$1" stint "${@:2}" || fail "stint ${*:2} does not say \"$1\": $(cat "$home/said")"
}

#  Waits until a task has a state: reaches TASK STATE
reaches ()
{
    await "task $1 is $2" says "^state *$2" stint show "$1"
}

start_broker
start_worker undo -- true

#  ---------------------------------------------------------------------------------
#  A clean-up waits for a handler that outlives its time limit, also over a restart

cat > "$home/book.py" << 'END'
import os, stint, time
def book():
    while not os.path.exists(os.environ["home"] + "/python.ends"):
        time.sleep(0.02)
stint.serve("python", lambda task: book())
END
cat > "$home/book.mjs" << END
import { existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { serve } from "$PWD/client/node/stint.mjs";
await serve("node", async () => { while (!existsSync("$home/node.ends")) await setTimeout(20); });
END
begin_watched python /usr/bin/python3 "$home/book.py"
begin_watched node node "$home/book.mjs"
for group in python node; do
    task=$(stint push "$group" x --attempts 1 --time-limit 1s --else 'undo x' | sed -n 1p)
    reaches "$task" dead
    tells 'wait for an old program' explain "$task"
    murder "$broker"
    start_broker
    await 'the worker is back' says 'if that hangs, stop worker' stint explain "$task"
    stint -q push undo other --wait || fail 'no task runs after the restart'
    tells '^state *blocked' show $((task + 1))
    touch "$home/$group.ends"
    reaches $((task + 1)) 'done'
done

#  ---------------------------------------------------------------------------------
#  The children of an undone task run again only with it

start_worker orders --exec 'echo a | stint step ship --map ship'
task=$(stint push orders x --else 'undo x' | sed -n 1p)
reaches "$task" delayed
stint -q cancel "$task"
reaches $((task + 1)) 'done'
tells "it works for task $task, .* retry that task --from" retry $((task + 2))
stint retry --group ship --state cancelled > /dev/null 2>&1
tells '^state *cancelled' show $((task + 2))
start_worker ship -- true
stint -q retry "$task" --from "else-$((task + 1))"
reaches "$task" 'done'

#  ---------------------------------------------------------------------------------
#  A cancelled child is named, and a retry can replace a clean-up that has not started

start_worker trips --exec 'echo a | stint step seat --map seats'
task=$(stint push trips x --else 'refunds x' | sed -n 1p)
reaches "$task" delayed
stint -q cancel $((task + 2))
reaches "$task" dead
tells "failed: task $((task + 2)) was cancelled" show "$task"
stint -q cancel $((task + 1))
stint -q retry "$task" --from "else-$((task + 1))"
reaches "$task" delayed
second=$(stint push undo x --after "$task" --when failure)
tells '^state *blocked' show "$second"
stint -q cancel "$task"
reaches "$second" 'done'
tells '^state *cancelled' show $((task + 1))
tells "task $second cleans up after it" retry "$task"

#  ---------------------------------------------------------------------------------
#  An undecided task outlasts the collection of its batch, a restart, its time and a full group

start_worker pay --exec 'grep -q free || stint step transfer --at-most-once -- false'
task=$(stint push pay 100)
reaches "$task" dead
echo 200 | stint map pay > /dev/null 2>&1
murder "$broker"
start_broker
stint -q group set pay keep_results=1s
other=$(stint push pay free)
await 'a later task has expired' eval "! stint show $other > /dev/null 2>&1"
stint -q group set pay max_tasks=2
overflows 'undecided at-most-once step' pay free
for id in "$task" $((task + 1)); do
    tells 'until you retry or drop it' explain "$id"
done
tells 'ended during an at-most-once step' alerts
stint -q drop $((task + 1))
stint -q retry "$task" --step transfer=paid
await 'the decided task has expired' eval "! stint show $task > /dev/null 2>&1"
! says at-most-once stint alerts || fail 'the alert outlasts the decision'
echo "$scene: ok"
