#!/bin/bash
#  Lets tasks wait for each reason that stint explain knows, and follows its advice literally.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_explain
. tests/e2e/patience.sh
start_broker --ephemeral
advised=0

has_gate () { stint --json explain "$1" 2> /dev/null | grep -q "\"gate\":\"$2\""; }

#  Succeeds if explain names this gate, and sets $advice to the command that it advises.
is_held ()
{
    has_gate "$@" && stint explain "$1" > "$home/said" 2>&1 && has_gate "$@" || return
    advice=$(sed -n 's/^try: //p' "$home/said" | head -n 1)
    [ -n "$advice" ]
}

is_done () { stint --json show "$1" 2> /dev/null | grep -q '"state":"done"'; }

#  Waits until a task is held up by a gate, fills in the advised command, runs it, and expects the
#  end of the task: follow TASK GATE [SED]
follow ()
{
    await "explain names $2 for task $1" is_held "$1" "$2"
    advice=$(sed "${3:-}" <<< "$advice")
    begin_watched advised bash -c "exec $advice"
    await "\"$advice\" helps against $2" is_done "$1"
    advised=$((advised + 1))
}

#  A program that runs until it is let go. It is never so quick that its worker prefetches tasks.
program="sh -c 'read -r wait; sleep 0.06; until [ -e \$wait ]; do sleep 0.05; done'"

task=$(stint push mail x)
follow "$task" no_worker 's/COMMAND/cat/'
stint -q group pause mail
task=$(stint push mail x)
follow "$task" paused
stint -q batch set mail/held
stint -q batch pause mail/held
task=$(stint push mail x --batch held)
follow "$task" batch_paused

begin_watched slow stint-worker slow --name slow --slots 2 --exec "$program"
await 'the worker is there' is_connected slow
stint -q group set slow max_running=1
stint push slow "$home/go" > /dev/null
task=$(stint push slow /)
follow "$task" max_running 's/=N/=2/'
stint push slow "$home/go" > /dev/null
task=$(stint push slow /)
stint -q group set slow max_running=0
follow "$task" full "s|COMMAND|true|"
touch "$home/go"

stint -q group set mail rate=1/h burst=1
stint push mail x --wait > /dev/null
task=$(stint push mail x)
follow "$task" rate 's/=N/=100/g'
stint -q group set mail key_rate=1/h key_burst=1
stint push mail x --key ann --wait > /dev/null
task=$(stint push mail x --key ann)
follow "$task" key_rate 's/=N/=100/g'

task=$(stint push mail x --needs gpu=1)
follow "$task" needs 's/COMMAND/cat/'
seq 100 > "$home/lines"
begin_watched plain stint-worker far --name plain --exec cat
await 'the worker is there' is_connected plain
begin map stint map far --split 1k "$home/lines"
map=$last
is_listed () { task=$(stint -q --json ls far 2> /dev/null | number task) && [ -n "$task" ]; }
await 'the map has pushed' is_listed
await 'explain names the need for files' is_held "$task" needs
advice=${advice/FOLDER/"$home"}
begin_watched reader bash -c "exec ${advice/COMMAND/cat}"
end "$map"
[ "$code" -eq 0 ] || fail "\"$advice\" does not help: the map ended with $code"

#  A program that puts off its task is asked for its reason
begin_watched later stint-worker later --exec 'echo "no licence" >&2; exit 75'
task=$(stint push later x --backoff 200ms)
await 'the task is put off' is_held later put_off
says 'no licence' bash -c "$advice" || fail "\"$advice\" does not say why: $(cat "$home/said")"

echo "$((advised + 2)) reasons why tasks wait, each ended by the command that explain advises"
