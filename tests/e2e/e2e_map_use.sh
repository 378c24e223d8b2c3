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

keeps_quiet ()
{
    ! grep -qE -- "$1" "$home/talk" || fail "\"$1\" is in: $(cat "$home/talk")"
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

#  A second run overwrites the results of the first one, and warns of those that remain.
printf 'a1\nb1\nc1\n' > "$home/first"
printf 'a2\nbad2\n' > "$home/second"
run 0 stint map text --out "$home/results" "$home/first"
[ "$(find "$home/results" -type f | wc -l)" -eq "$(wc -l < "$home/first")" ] || fail 'a file of --out is no result'
run 0 stint map text --out "$home/results" "$home/first"
talks 'results has results of another run, which this one overwrites$'
keeps_quiet 'also has'
touch -d '1 hour ago' "$home/results"/*
run 1 stint map text --out "$home/results" "$home/second"
talks 'results also has results of another run, such as [23]$'
[ "$(cat "$home/results"/*)" = $'a2\nb1\nc1' ] || fail 'the results are not overwritten'
rm "$home/results"/*
run 1 stint map text --batch second --out "$home/results" "$home/second"
keeps_quiet 'another run'
[ "$(ls "$home/results")" = 1 ] || fail 'not the results of the second run'

#  The same batch writes its results again without a warning, and another one with it.
run 1 stint map text --batch second --out "$home/results" "$home/second"
keeps_quiet 'another run'
run 1 stint result --batch text/second --out "$home/results"
keeps_quiet 'another run'
run 0 stint map text --batch third --detach "$home/first"
run 0 stint batch wait text/third
run 0 stint result --batch text/third --out "$home/results"
talks 'results has results of another run, which this one overwrites$'
cat "$home/results"/* | cmp - "$home/first" || fail 'not the results of the third run'
mkdir -p "$home/mine/2026"
echo mine > "$home/mine/notes"
run 0 stint map text --out "$home/mine" "$home/first"

#  While a command writes into a folder, only the same batch may do so, too. A refused map keeps
#  the log of the earlier one.
run 0 flock "$home/results" stint map text --batch third --out "$home/results" "$home/first"
run 0 stint map text --joblog "$home/log" "$home/first"
run 75 flock "$home/results" stint map text --joblog "$home/log" --out "$home/results" "$home/first"
[ "$(wc -l < "$home/log")" -eq 4 ] || fail "the log of the first run is lost: $(cat "$home/log")"

#  Programs of one task after another can read their inputs into the same folder, and are
#  warned if those of another task remain.
begin_watched sums stint-worker sums --exec "stint inputs --out $home/parts 2> $home/warned && cat $home/parts/*"
for words in 'one two' 'three four'; do
    tasks=$(for word in $words; do stint push text "$word"; done | paste -sd ,)
    run 0 stint push sums all --after "$tasks" --wait
    [ "$(tr '\n' ' ' < "$home/out")" = "$words " ] || fail "the inputs are $(cat "$home/out")"
done
lacks 'another run' cat "$home/warned" || fail "a needless warning: $(< "$home/warned")"
touch -d '1 hour ago' "$home/parts"/*
run 0 stint push sums all --after "$(stint push text five)" --wait
grep -q 'parts also has results of another run, such as 2' "$home/warned" || fail 'no warning'

#  A reader that has enough ends the tasks of a map, but not those of a batch with a name.
rm "$home/go"
{ stint map text 2> "$home/talk" <<< $'one\ntwo\nlate\nlate\nlate\nlate'; echo $? > "$home/code"; } |
    head -n 1 > "$home/out"
[ "$(cat "$home/out" "$home/code")" = $'one\n74' ] || fail "map | head: $(cat "$home/code")"
talks '^stint: stopped because the output was closed; cancelled tasks: [4-5] \(with --batch NAME, they go on\)$'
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

#  Options without an effect are accepted with a warning.
run 0 stint map pair -j1 --window 2 --out "$home/results" --joblog "$home/log" --detach "$home/first"
for option in jobs window out joblog; do talks "^stint: --$option has no effect with --detach$"; done
talks 'max_running'
keeps_quiet 'another run'
run 0 stint map --local --then 'pair x' --needs gpu=1 --backoff 1s -- cat ::: 1
[ "$(cat "$home/out")" = 1 ] || fail "the result is $(cat "$home/out")"
for option in 'then' needs backoff; do talks "^stint: --$option.* has no effect with --local$"; done
keeps_quiet 'runs if'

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
