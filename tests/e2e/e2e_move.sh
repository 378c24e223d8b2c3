#!/bin/bash
#  Moves tasks from one broker to another with stint export and stint import, and kills the
#  import in between. SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#    TASKS        simple tasks among them                     (20000)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_move
. tests/e2e/patience.sh
tasks=${TASKS:-20000}
old=ipc://$home/old new=ipc://$home/new

old () { stint -q -b "$old" "$@"; }
new () { stint -q -b "$new" "$@"; }

#  Expects a text in the output of a command: has TEXT COMMAND...
has ()
{
    local text=$1 found
    shift
    found=$("$@" 2>&1)
    [[ $found == *"$text"* ]] || fail "no $text in $*: $found"
}

#  Pushes a task to the old broker, and sets $task to its number.
push () { task=$(old push "$@") || fail "not pushed: $*"; }

start_broker 1 --listen "$old"
start_broker 2 --listen "$new"

#  One task of each kind. Some wait for tasks of groups that are exported after their own
old group set mail max_attempts=3 backoff=500ms rate=10/s || fail 'no settings'
push mail --priority 9 --attempts 2 --meta 'who=Ann "B"' --key bob first
first=$task
printf 'x\0\xff\n"\\x' | old push mail > /dev/null || fail 'no bytes are pushed'
push mail --delay 5h --time-limit 3s later
push mail --unique $'key \xff' --unique-for 1h --prefers host=far one
push mail --unique $'key \xfe' --needs gpu=1 other
push zoo --order queue --expires 2h --deadline 3h second
push attic --after "$first,$task" --when any third
push zoo --after "$task" --unique late fourth
push attic --after "$task" fifth
push attic --after "$first" --delay 1h slow
push mail --batch may in-batch
old batch set mail/may max_failures=4 'labels=for "ann"' || fail 'no settings of the batch'
old batch pause mail/may --reason 'no paper' || fail 'the batch is not paused'
old batch seal mail/may || fail 'the batch is not sealed'
push report --after-batch mail/may --when failure sixth
push bulk --batch open early
seq "$tasks" | old map bulk --detach > /dev/null || fail 'the map is not pushed'

old export --settings > "$home/tasks" || fail 'no export'
[ "$(grep -c '"payload' "$home/tasks")" = $((tasks + 13)) ] || fail 'tasks are missing in the export'

grep -q '"payload":"slow","delay_ms":3[0-9]*,"after"' "$home/tasks" || fail 'the delay is lost'

#  The import is killed twice: among the simple tasks, and among those that wait for others
mkfifo "$home/pipe"
lines=$(wc -l < "$home/tasks")
has_bulk () { [ "$(new ls bulk --json --limit 1000 2> /dev/null | wc -l)" = 1000 ]; }
has_waiting () { [ -n "$(new ls attic --json 2> /dev/null)" ]; }
import_part ()
{
    exec {feed}<> "$home/pipe"
    begin import stint -b "$new" import "$home/pipe"
    head -n "$1" "$home/tasks" >&"$feed"
    await_from "$last" "the new broker $2" "$2"
    murder "$last"
    exec {feed}>&-
}
import_part $((lines / 2)) has_bulk
import_part $((lines - 2)) has_waiting
new import "$home/tasks" || fail 'the import does not continue'
has 'were imported before' stint -b "$new" import "$home/tasks"
new export --settings > "$home/again" || fail 'no second export'

#  Both files have the same tasks: numbers become payloads, and times may have passed
"$PYTHON" - "$home/tasks" "$home/again" << 'END_OF_PYTHON' || fail 'the tasks are not the same'
import json, sys

def read(name):
    rows = [json.loads(line) for line in open(name, encoding="utf-8")]
    tasks = [row for row in rows if "settings" not in row]
    bodies = {row["task"]: row.get("payload", row.get("payload_base64")) for row in tasks}
    batches = {row["settings"].pop("number"): row["batch"] for row in rows
               if "settings" in row and "batch" in row}
    found = []
    for row in rows:
        own = row.get("batch", "")
        if own.startswith(("import-", "map-")):
            if "settings" in row:
                continue
            del row["batch"]
        if "after" in row:
            row["after"] = sorted(bodies[task] for task in row["after"])
        if "after_batches" in row:
            row["after_batches"] = [batches[batch] for batch in row["after_batches"]]
        for time in "delay_ms", "expires_ms", "deadline_ms":
            if time in row:
                row[time] = -(-row[time] // 1800000)
        row.pop("task", None)
        found.append(json.dumps(row, sort_keys=True))
    return sorted(found)

before, after = map(read, sys.argv[1:])
for line in sorted(set(before) ^ set(after))[:20]:
    print("only", "before" if line in before else "after", line)
sys.exit(before != after)
END_OF_PYTHON

#  They run in their order at the new broker
start_worker mail,zoo,attic -b "$new" --slots 3 --offers gpu=1 --exec cat
none_waits () { [ -z "$(new ls zoo --state blocked --json; new ls attic --state blocked --json)" ]; }
await 'tasks that waited can run' none_waits

#  Results are for other programs
stint -b "$new" wait 1 > /dev/null || fail 'the first task has failed'
has '"state":"done","result":"first"' new export mail --results
has 'left out' stint -b "$old" import <(new export mail --results)

#  Files of earlier versions, in which batches were a note; and mistakes
cat > "$home/earlier" << 'END'
{"group":"past","task":3,"state":"ready","payload":"a","batch":"gone","priority":7}
{"group":"past","task":4,"state":"ready","payload":"b"}
END
new import "$home/earlier" || fail 'an earlier file is refused'
[ "$(new ls past --json | grep -c '"batch":[1-9]')" = 2 ] || fail 'an earlier file is not imported'

echo '{"group":"a","payload":"b","after":[7]}' > "$home/wrong"
has 'wrong:1: it waits for task 7, which no earlier line defines' \
    stint -b "$new" import "$home/wrong"
echo '{"group":"a","settings":{"max_atempts":"3"}}' > "$home/wrong"
has 'the setting "max_atempts" does not exist' stint -b "$new" import "$home/wrong"
has 'not exported' stint -b "$old" export report

#  An import waits for a group that is full, and lets the broker rest
refused ()
{
    found=$(new --json status) found=${found#*'"group":"tight"'} found=${found#*'"refused":'}
    found=${found%%,*}
    [ "$found" -ge 9 ]
}
new group set tight max_tasks=1 || fail 'no limit'
new push tight first > /dev/null || fail 'the group is full too early'
echo '{"group":"tight","payload":"second","unique":"x"}' > "$home/second"
since=${EPOCHREALTIME/./}
begin import stint -b "$new" import "$home/second"
await_from "$last" 'the broker refuses a task' refused
[ "$found" -le $(((${EPOCHREALTIME/./} - since) / 20000 + 1)) ] || fail "$found attempts at once"
new group set tight max_tasks=2 || fail 'the limit stays'
end "$last"
[ "$code" = 0 ] || fail "a group that was full: exit $code"

#  An interrupted import counts only the tasks that the broker has accepted
new group set narrow max_tasks=3 || fail 'no limit is set'
seq -f '{"group":"narrow","payload":"%g"}' 10 > "$home/ten"
begin narrow env --default-signal=INT stint -b "$new" --timeout 1s import "$home/ten"
await_from "$last" 'the import waits' grep -q 'waiting for room' "$home/narrow.log"
kill -INT "$last"
end "$last"
has 'imported 3 tasks; the same command continues there' cat "$home/narrow.log"

#  A key that another push holds is not the sign of an earlier import
new push narrower other --unique k > /dev/null || fail 'no task has the key'
found=$(stint -b "$new" import 2>&1 <<< '{"group":"narrower","payload":"a","unique":"k"}')
[ "$found" = 'stint: left out 1 task whose unique key is taken
stint: imported 0 tasks' ] || fail "a taken key: $found"

#  Lines with unique keys travel in lists, with the effect of single pushes
keyed () { seq -f '{"group":"keyed","payload":"x","unique":"%g"}' "$@"; }
keyed 2 2 3000 > "$home/even"
has '"imported":1500,"known":0' new --json import "$home/even"
{
    keyed 3000
    echo '{"group":"keyed","payload":"new","unique":"2","unique_then":"replace"}'
    keyed 3001 3002
    keyed 3001 3002
    echo '{"group":"keyed","payload":"x","unique":"named","task":7}'
    echo '{"group":"keyed","payload":"x","unique":"waits","after":[7]}'
} > "$home/keyed"
has '"imported":1505,"known":1502' new --json import "$home/keyed"
found=$(new export keyed | grep -o '"unique":"[^"]*' | cut -d'"' -f4 | xargs)
[ "$found" = "$({ seq 4 2 3000; seq 1 2 3000; } | xargs) 2 3001 3002 named waits" ] ||
    fail 'tasks with unique keys are missing, or out of order'
has "\"after\":[$(new --json show keyed/named | grep -o '"task":[0-9]*' | cut -d: -f2)]" \
    new --json show keyed/waits
{
    keyed 4001 4005
    echo '{"group":"keyed","payload":"x","unique":"bad","delay_ms":9,"expires_ms":5}'
    keyed 4006 4009
} > "$home/keyed"
has 'imported 5 tasks; the same command continues at line 6' stint -b "$new" import "$home/keyed"
has '"imported":4,"known":5' new --json import <(keyed 4001 4009)
#  A line does not wait for further input
mkfifo "$home/slow"
begin import stint -b "$new" import "$home/slow"
exec {slow}> "$home/slow"
keyed 5001 5002 >&"$slow"
is_there () { new show keyed/5002 > /dev/null 2>&1; }
await_from "$last" 'the lines are pushed' is_there
exec {slow}>&-
end "$last"

#  A schedule goes on at the new broker: each of its times is served once, by one of both. A
#  schedule that can still run at the old one is paused at the new one
old --json schedule set pulse beat '@every 1s' 'tick "1"' --missed all --priority 7 --meta from=old \
    > "$home/first" || fail 'no schedule'
hour=$(date -ud '14 hours' +%-H)  # half a day from now, in the zone of the schedule
old schedule set nightly beat "30 $hour * * *" --zone +02:00 --missed once > /dev/null || fail 'no schedule'
old schedule set idle beat @hourly > /dev/null || fail 'no schedule'
old schedule pause idle || fail 'the schedule is not paused'
old schedule set live loud @daily > /dev/null || fail 'no schedule'
ran () { [ "$("$1" --json schedule list | grep '"pulse"' | number runs)" -ge "$2" ]; }
await 'the schedule runs at the old broker' ran old 2
old group drain beat || fail 'the group does not drain'
stint -b "$old" export beat loud --settings > "$home/schedules" 2> "$home/said" || fail 'no export of schedules'
grep -q '1 schedule can still run here, such as live' "$home/said" || fail "no warning: $(cat "$home/said")"
has 'created 4 schedules' stint -b "$new" import "$home/schedules"
has 'were imported before' stint -b "$new" import "$home/schedules"
await 'the schedule runs at the new broker' ran new 3
new --json schedule list > "$home/later"
old --json schedule list > "$home/earlier"
"$PYTHON" - "$home/first" "$home/earlier" "$home/later" << 'END_OF_PYTHON' || fail "schedules: $(cat "$home/later")"
import json, sys

first, before, after = ({row["schedule"]: row for row in map(json.loads, open(name))}
                        for name in sys.argv[1:])
apart = after["pulse"]["next_at"] - first["pulse"]["next_at"]
times = round(apart / 1000)
runs = before["pulse"]["runs"] + after["pulse"]["runs"] - first["pulse"]["runs"]
print(apart, "ms apart", times, "times", runs, "runs")
same = ("group", "line", "zone", "missed", "by")
sys.exit(runs != times or not after["live"]["paused"] or not after["idle"]["paused"]
         or after["nightly"]["next_at"] != before["nightly"]["next_at"]
         or any(after[name][key] != before[name][key] for name in before for key in same))
END_OF_PYTHON
task=$(new --json ls beat --limit 9 | grep '"meta":{"from":"old"}' | grep '"priority":7' | number task)
has 'tick "1"' new show "$task"

#  A schedule that the new broker refuses is named by its line
printf '%s\n' '{"group":"beat","schedule":"odd","payload":"","settings":{"line":"61 * * * *","paused":true}}' > "$home/odd"
stint -b "$new" import "$home/odd" 2> "$home/said" && fail 'a wrong line was imported'
grep -q 'odd:1: .*the first field of a line, the minute, is 0 to 59' "$home/said" || fail "no line: $(cat "$home/said")"

#  While the tasks of bulk are written, one of them begins to wait for a task whose group was read
#  before. A file with only one of both could not be imported.
exec {feed}< <(exec stint -b "$old" export mail bulk 2> "$home/said")
line=
until [[ $line = *'"group":"bulk"'* ]]; do
    read -r line <&"$feed" || fail 'the export has no bulk'
done
push mail missed
push bulk --after "$task" late
cat <&"$feed" > "$home/live"
grep -q '"payload":"late"' "$home/live" && fail 'a task waits for one that is not in the file'
await 'the export tells what is missing' grep -q '1 task waits for .* left out' "$home/said"
tail -1 "$home/live" | new import 2> /dev/null && fail 'an import succeeds although a task is missing'

#  A description, in which the gateway for SQS keeps a queue, moves also without tasks, and does not
#  replace another one. The group for dead letters need not exist.
line='{"group":"queue","settings":{"description":"{\"tags\":1}","dead_letters":"failed"}}'
old import <<< "$line" || fail 'no description is imported'
for _ in 1 2; do
    old export queue --settings | stint -b "$new" import 2> "$home/said" || fail 'the description does not move'
    grep -q 'another description' "$home/said" && fail 'the same description counts as another one'
done
has 'queue has another description' stint -b "$new" import <<< "${line/1/2}"
has "$line" new export queue --settings

#  An export of all groups finds the tasks of many small ones in one pass. It writes the same as
#  an export of each group by its name, which costs a look at all tasks for each
start_broker 3 --sync none
many () { stint -q -b "$broker_endpoint" "$@"; }
seq 100000 | many map large --detach > /dev/null || fail 'the large group is not pushed'
for round in 1 2; do
    seq -f '{"group":"g%g","payload":"'$round'"}' 999
done | many import > /dev/null || fail 'the small groups are not imported'
many cancel --group g7 > /dev/null || fail 'a small group is not cancelled'
mapfile -t names < <(echo large; seq -f 'g%g' 999)
#  Sets $cost to the broker's CPU time for an export: export_to FILE ARGUMENT...
export_to ()
{
    processor "$broker"
    cost=$used
    many export "${@:2}" > "$home/$1" || fail "no export of $1"
    processor "$broker"
    cost=$((used - cost))
}
export_to named --settings "${names[@]}"
by_name=$cost
export_to all --settings
[ "$(grep -c '"payload"' "$home/all")" = 101996 ] || fail 'tasks of small groups are missing'
cmp "$home/all" "$home/named" || fail 'the tasks of small groups are exported differently'
[ $((2 * cost)) -lt "$by_name" ] || fail "all groups cost $cost ms, and $by_name ms by their names"
export_to all --state cancelled
[ "$(grep -c '"group":"g7"' "$home/all") $(wc -l < "$home/all")" = '2 2' ] || fail 'the state is ignored'

echo "e2e_move: ok: $((tasks + 13)) tasks"
