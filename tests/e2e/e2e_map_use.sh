#!/bin/bash
#  Uses maps as people do: results in files, readers that have enough, second runs.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                 (.build/release)
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_map_use
. tests/e2e/patience.sh

#  Runs a command that must end with this exit code: run CODE COMMAND...
run ()
{
    local expected=$1 code
    shift
    timeout "$TEST_TIMEOUT" "$@" > "$home/out" 2> "$home/talk"
    code=$?
    [ "$code" -eq "$expected" ] || fail "$* ended with $code, not $expected: $(cat "$home/talk")"
}

talks ()
{
    grep -qE -- "$1" "$home/talk" || fail "\"$1\" is missing in: $(cat "$home/talk")"
}

#  Succeeds if a folder has this many results.
has_results ()
{
    [ -d "$1" ] && [ "$(find "$1" -name '[0-9]*' | wc -l)" -eq "$2" ]
}

start_broker --ephemeral
#  The programs expand their own variables.
#  shellcheck disable=SC2016
start_worker text --slots 2 --exec \
    'read -r word; case $word in bad*) exit 65 ;; late) until [ -e '"$home"'/go ]; do sleep 0.02; done ;; esac; echo "$word"'

#  A file of --out is there when its task ends, also while the first task still runs, and
#  behind more tasks than the window has.
(echo late; seq 30) > "$home/list"
stint map text --window 10 --out "$home/early" "$home/list" 2> "$home/talk" &
alive[$!]=1
map=$!
await_from "$map" 'the files of the other tasks' has_results "$home/early" 30
run 0 stint -q status
touch "$home/go"
end "$map"
[ "$code" -eq 0 ] || fail "map --out ended with $code: $(cat "$home/talk")"
cat "$home/early"/{1..31} | cmp - "$home/list" || fail 'the files are not the results'

#  A second run never mixes its results with those of the first one.
printf 'a1\nb1\nc1\n' > "$home/first"
printf 'a2\nbad2\n' > "$home/second"
run 0 stint map text --out "$home/results" "$home/first"
[ "$(find "$home/results" -type f | wc -l)" -eq "$(wc -l < "$home/first")" ] || fail 'a file of --out is no result'
run 64 stint map text --out "$home/results" "$home/second"
talks 'results already has results, such as [1-3]$'
run 64 stint map text --batch second --out "$home/results" "$home/second"
[ "$(cat "$home/results"/*)" = $'a1\nb1\nc1' ] || fail 'a refused map has changed the results'
rm "$home/results"/*
run 1 stint map text --batch second --out "$home/results" "$home/second"
[ "$(ls "$home/results")" = 1 ] || fail 'not the results of the second run'

#  The same batch may write its results again, and another one may not.
run 1 stint map text --batch second --out "$home/results" "$home/second"
run 1 stint result --batch text/second --out "$home/results"
run 0 stint map text --batch third --detach "$home/first"
run 0 stint batch wait text/third
run 64 stint result --batch text/third --out "$home/results"
run 0 stint batch drop text/second
run 64 stint map text --batch second --out "$home/results" "$home/first"
[ "$(cat "$home/results"/*)" = a2 ] || fail 'the results of two runs are mixed'
mkdir -p "$home/mine/2026"
echo mine > "$home/mine/notes"
run 0 stint map text --out "$home/mine" "$home/first"

#  A refused map keeps the log of the earlier one.
run 0 stint map text --joblog "$home/log" "$home/first"
run 64 stint map text --joblog "$home/log" --out "$home/results" "$home/first"
[ "$(wc -l < "$home/log")" -eq 4 ] || fail "the log of the first run is lost: $(cat "$home/log")"

#  Programs of one task after another can read their inputs into the same folder, and never
#  get those of another task.
begin_watched sums stint-worker sums --exec "stint inputs --out $home/parts && cat $home/parts/*"
for words in 'one two' 'three four'; do
    tasks=$(for word in $words; do stint push text "$word"; done | paste -sd ,)
    run 0 stint push sums all --after "$tasks" --wait
    [ "$(tr '\n' ' ' < "$home/out")" = "$words " ] || fail "the inputs are $(cat "$home/out")"
done
run 1 stint push sums all --after "$(stint push text five)" --wait
talks 'parts also has results of another run, such as 2'

#  A reader that has enough ends the tasks of a map, but not those of a batch with a name.
rm "$home/go"
{ stint map text 2> "$home/talk" <<< $'one\ntwo\nlate\nlate\nlate\nlate'; echo $? > "$home/code"; } |
    head -n 1 > "$home/out"
[ "$(cat "$home/out" "$home/code")" = $'one\n74' ] || fail "map | head: $(cat "$home/code")"
talks '^stint: stopped because the output was closed; cancelled tasks: [4-5]$'
await 'no task is left' status_is ready 0
stint map text --batch kept 2> "$home/talk" <<< $'one\ntwo\nlate\nlate\nlate\nlate' | head -n 1 > "$home/out"
talks 'cancel: stint batch cancel text/kept$'
touch "$home/go"
await 'the tasks of a batch with a name go on' \
    says '"done":6,.*"cancelled":0' stint --json batch show text/kept

#  -j limits the tasks of a map without --local, too.
begin_watched pair stint-worker pair --slots 3 --exec "echo >> $home/began; sleep 0.1; wc -l < $home/began; sleep 0.1"
run 0 stint map pair -j1 <<< $'1\n2\n3'
[ "$(tr -d ' \n' < "$home/out")" = 123 ] || fail "-j1 ran several at once: $(cat "$home/out")"
run 64 stint map pair -j1 --detach "$home/first"
talks 'max_running'
run 64 stint map pair --out "$home/none" --detach "$home/first"
run 64 stint map --local --then 'pair x' -- cat ::: 1
run 64 stint map --local --needs gpu=1 -- cat ::: 1

#  A failed task is listed with its own number, and a finished map leaves no open batch.
start_worker ends --exec 'grep -v bad || exit 65'
printf 'good\nbad\n' > "$home/ends"
run 1 stint map ends "$home/ends"
talks "^  task $(stint --json ls ends --state dead | number task)  bad "
run 1 stint map --local -- test {} = good ::: good bad
talks '^  input 2  bad '
run 0 stint array ends 1-3
lacks '\bopen\b' stint batch list ends || fail "an open batch remains: $(< "$home/said")"

#  A batch that only repeats its results says so, and its hint makes it run again.
run 0 stint array ends 1-3 --batch over
run 0 stint array ends 1-3 --batch over
talks 'batch ends/over is complete: no task runs, and the results are those of an earlier run'
talks 'run it again: stint batch drop ends/over; then repeat the command'
run 0 stint batch drop ends/over
run 0 stint array ends 1-3 --batch over
talks 'all tasks of this map run again'

#  A map tells what its tasks wait for.
begin_watched delayed stint map text --delay 1h "$home/first"
begin_watched unable stint map text --needs gpu=1 "$home/first"
: > "$home/bar"
begin_watched shown env TERM=xterm script -qec "stint map text --needs gpu=1 '$home/first'" "$home/bar"
await 'the delay is told' grep -q 'no task of this map runs now: next start in [0-9]* min' "$home/delayed.log"
await 'the missing gpu is told' grep -q 'runs now: no connected worker offers gpu=1' "$home/unable.log"
await 'the progress display tells it' grep -q '0 running  no connected worker' "$home/bar"

#  It asks for that once a second, and a late answer is no error.
kill -STOP "$broker"
nap 3500  # longer than the interval and the time-outs of two queries
kill -CONT "$broker"
! grep 'wait longer' "$home/delayed.log" || fail 'a map that goes on has printed an error'

echo "a map: files at once, no mixed results, and no work for nobody; $SECONDS s"
