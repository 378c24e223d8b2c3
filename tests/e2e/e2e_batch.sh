#!/bin/bash
#  Tests batches, their dependencies and following tasks with the commands of a user.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_batch
. tests/e2e/patience.sh

#  Expects the given exit code of stint; writes its output to $home/out and $home/talk: run
#  CODE ARGUMENT...
run ()
{
    local expected=$1 code
    shift
    stint "$@" > "$home/out" 2> "$home/talk"
    code=$?
    [ "$code" -eq "$expected" ] ||
        fail "stint $* ended with $code, not $expected: $(cat "$home/out" "$home/talk")"
}

#  Expects a line that matches a pattern in the output of the last command.
has ()
{
    grep -qE -- "$1" "$home/out" || fail "no line $1 in: $(cat "$home/out" "$home/talk")"
}

says ()
{
    grep -qE -- "$1" "$home/talk" || fail "nobody says $1 in: $(cat "$home/out" "$home/talk")"
}

#  Returns whether a task has the given state: is STATE TASK
is ()
{
    stint --json show "$2" 2> /dev/null | grep -q "\"state\":\"$1\""
}

#  Map and reduce: one task for each file, and one that reads all their results
start_broker
printf 'a rose is a rose\n' > "$home/one.txt"
printf 'is a rose\n' > "$home/two.txt"
printf 'a word\n' > "$home/three.txt"
begin_watched count stint-worker count --slots 2 --exec 'read -r file; tr " " "\n" < "$file"'
counter=$last
begin_watched merge stint-worker merge --exec 'stint inputs | sort | uniq -c | sort -rn | head -n 2'
ls "$home"/*.txt > "$home/files"
run 0 map count "$home/files" --batch words --then 'merge all'
says 'task [0-9]+ of group "merge" runs if all succeed'
merge=$(sed -n 's/.*task \([0-9]*\) of group "merge".*/\1/p' "$home/talk")
run 0 result "$merge"
[ "$(tr -s ' ' < "$home/out")" = $' 4 a\n 3 rose' ] || fail "not counted so: $(cat "$home/out")"

#  The client has exited, and the broker is killed before the first task runs
kill "$counter"
end "$counter"
run 0 map count "$home/files" --batch later --then merge --else oops --finally merge --detach
[ "$(cat "$home/out")" = count/later ] || fail "no name of the batch: $(cat "$home/out")"
mapfile -t followers < <(sed -n 's/^stint: task \([0-9]*\) of group.*/\1/p' "$home/talk")
[ ${#followers[@]} -eq 3 ] || fail "not three that follow: $(cat "$home/talk")"
run 0 show "${followers[0]}"
has '^after +count/later if all succeed, 1 unfinished$'
run 0 explain "${followers[0]}"
has 'it waits for batch'
run_briefly 124 '0 of 3 tasks of count/later have ended, and it is sealed' batch wait later
murder "$broker"
start_broker
is blocked "${followers[0]}" || fail 'it does not wait any more'
begin_watched count stint-worker count --exec 'read -r file; tr " " "\n" < "$file"'
run 0 batch wait later
run 0 wait "${followers[0]}" "${followers[2]}"
run 1 wait "${followers[1]}"
says 'ended well, and it was to run if not'
run 0 result "${followers[2]}"
[ "$(tr -s ' ' < "$home/out")" = $' 4 a\n 3 rose' ] || fail "not counted so: $(cat "$home/out")"

#  The results can be read in order as long as they are kept
run 0 result --batch later
[ "$(head -n 2 "$home/out")" = $'a\nrose' ] && [ "$(wc -l < "$home/out")" -eq 10 ] ||
    fail "not the results: $(cat "$home/out")"
run 0 result --batch count/later --out "$home/parts"
[ "$(cat "$home/parts/3")" = $'is\na\nrose' ] || fail "not in files: $(head "$home/parts"/*)"
run 0 --json result --batch later
has '^\{"number":2,"task":[0-9]+,"state":"done","attempts":1,"result":"a\\nword\\n"\}$'
run 65 inputs "${followers[0]}"
says 'waits for nothing, or has ended'

#  A map whose batch has no name takes its results with it; the error must say so
run 0 map count "$home/files"
taken=$(stint --json batch list count | sed -n 's/.*"name":"\(batch-[0-9a-f]*\)".*/\1/p' | head -n 1)
run 65 result --batch "$taken"
says '3 of 3 results are gone: they were collected'

#  Some tasks fail: tasks that require success are cancelled, others run, and a retry works
export BAD=$home/bad
echo 2 > "$BAD"
begin_watched odd stint-worker odd --exec 'read -r text; [ "$text" != "$(cat "$BAD")" ] && echo "$text"'
begin_watched told stint-worker told --exec 'stint inputs --json | grep -c dead; true'
stint group set odd max_attempts=1
printf '1\n2\n3\n' > "$home/numbers"
run 1 map odd "$home/numbers" --batch some --then told --else told
says '1 of 3 tasks failed'
says '^       retry: stint batch retry odd/some; then repeat the command$'
mapfile -t followers < <(sed -n 's/^stint: task \([0-9]*\) of group.*/\1/p' "$home/talk")
run 1 wait "${followers[0]}"
says 'is cancelled after 0 attempts'
says 'batch [0-9]+, which it waited for, did not end well'
run 0 result "${followers[1]}"
has '^1$'
run 1 batch wait some
says '^stint: odd/some: 1 of 3 did not succeed: 1 dead, 0 cancelled$'
says 'stint ls --batch odd/some --state dead +retry: stint batch retry odd/some$'
run 0 ls --batch odd/some --state dead
[ "$(wc -l < "$home/out")" -eq 2 ] || fail "not one dead task: $(cat "$home/out")"
run 1 result --batch some
[ "$(cat "$home/out")" = $'1\n3' ] || fail "not the two results: $(cat "$home/out")"
echo none > "$BAD"
run 0 batch retry some
says 'retried 1 task of odd/some'
run 0 batch wait some
run 0 batch show some
has '^state +complete$'
has '^progress +100 % of 3 tasks$'
run 0 wait "${followers[0]}"  # came back with the retried task

#  A map without a name says how to get the results of its failed tasks
echo 2 > "$BAD"
run 1 map odd "$home/numbers"
mapfile -t advice < <(sed -n 's/^ *retry: //p; s/^ *and then: //p' "$home/talk")
echo none > "$BAD"
bash -c "${advice[0]} && ${advice[1]}" > "$home/out" 2> "$home/talk" ||
    fail "${advice[*]}: $(cat "$home/talk")"
[ "$(cat "$home/out")" = 2 ] || fail "not the missing result: $(cat "$home/out")"

#  Too many tasks die: the others are cancelled
echo 1 > "$BAD"
printf '%s\n' 1 1 1 3 3 3 3 3 > "$home/numbers"
run 0 group pause odd
begin short stint map odd "$home/numbers" --batch short --max-failures 1
map=$last
has_tasks () { [ "$(stint --json batch show "$1" 2> /dev/null | number pushed)" = "$2" ]; }
await 'the map has pushed' has_tasks short 8
run 0 group resume odd
end "$map"
[ "$code" -eq 1 ] && ! grep -q 'not pushed' "$home/short.log" ||
    fail "an aborted map ends with $code: $(cat "$home/short.log")"
run 0 batch
has '^odd/short +aborted +8 '
run 0 --json batch show short
has '"max_failures":1,"sealed":1,"complete":1,"aborted":1,.*"percent":100,"left_ms":0}$'

#  The batch is aborted while the map has input left: cut_short GROUP OPTION...
mkfifo "$home/slow"
is_aborted () { stint --json batch list "$1" 2> /dev/null | grep -q '"aborted":1'; }
cut_short ()
{
    start_worker "$1" --exec 'read -r text; [ "$text" != 1 ] || exit 65; echo "$text"'
    stint map "$@" --max-failures 1 < "$home/slow" > "$home/out" 2> "$home/talk" &
    alive[$!]=1 map=$!
    exec 6> "$home/slow"
    printf '%s\n' 3 1 1 >&6
    await 'the batch is aborted' is_aborted "$1"
    seq 4 3000 >&6
    exec 6>&-
    end "$map"
    [ "$code" -eq 1 ] || fail "map $* ends with $code: $(cat "$home/talk")"
    says '^stint: stopped by --max-failures after 3 tasks: the rest of the input was not pushed$'
    ! grep -E 'continues|is open|repeat the command' "$home/talk" || fail "map $* misleads"
}
has_first_results ()
{
    [ "$(cat "$home/out")" = 3 ] || fail "not the one result: $(cat "$home/out")"
    says '^stint: 2 of 3 tasks failed'
}
cut_short unnamed
has_first_results
cut_short detached --detach
cut_short named --batch early-end
has_first_results
printf '%s\n' 3 1 1 4 5 > "$home/longer"
run 1 map named "$home/longer" --batch early-end
has_first_results
says 'after 3 tasks: the rest of the input was not pushed'
bash -c "$(sed -n 's/^ *start again: //p' "$home/talk")" 2> /dev/null
run 1 map named "$home/longer" --batch early-end
[ "$(cat "$home/out")" = $'3\n4\n5' ] || fail "the map does not start again: $(cat "$home/talk")"
run 0 --json batch show early-end
has '"aborted":0'

#  Single pushes into an open batch, and tasks that follow single tasks
run 0 batch set odd/slow labels='for ann' max_failures=5
run 0 push odd --batch slow 4
first=$(cat "$home/out")
run 0 push odd --batch slow 5 --then 'told x' --finally 'told y'
[ "$(wc -l < "$home/out")" -eq 3 ] || fail "not three numbers: $(cat "$home/out")"
mapfile -t chain < "$home/out"
run 0 wait "${chain[@]}"
run 0 push told --after "$first,${chain[0]}" --after-batch slow --when any
says 'batch slow takes tasks until it is sealed'
last_one=$(cat "$home/out")
run 0 batch show slow
has '^state +open$'
has '^labels +for ann$'
is blocked "$last_one" || fail 'it does not wait for a batch that is open'
run 0 batch seal slow
run 0 wait "$last_one"
run 65 push odd --batch slow 6
says 'sealed'

#  A paused batch is overtaken by others, even if the broker is killed meanwhile
echo none > "$BAD"
run 0 batch set odd/held
run 64 batch resume held --reason 'no need'
run 65 batch pause hold
run 0 batch pause held --reason 'moving disks'
run 0 push odd --batch held 8
held=$(cat "$home/out")
run 0 push odd --wait 9
run 0 explain "$held"
has "its batch odd/held is paused by .*: \"moving disks\"\$"
has '^try: stint batch resume odd/held$'
run 0 batch list odd
has '^odd/held +paused +1 '
murder "$broker"
start_broker
run 0 push odd --wait 10
run 0 batch show held
has '^state +open, paused .* ago by .*: "moving disks"$'
run 0 batch resume held
run 0 wait "$held"

#  Ctrl-C during a map leaves the batch open, and it can be sealed by hand
mkfifo "$home/pipe"
exec 4<> "$home/pipe"
begin map env --default-signal=INT stint map odd "$home/pipe" --batch cut --then told
map=$last
printf '7\n8\n' >&4
pushed () { [ "$(stint --json batch show cut 2> /dev/null | number 'done')" = 2 ]; }
await 'both tasks are done' pushed
kill -INT "$map"
end "$map"
[ "$code" -eq 130 ] || fail "Ctrl-C ends a map with $code"
grep -q 'cancel: stint batch cancel odd/cut' "$home/map.log" ||
    fail "$(cat "$home/map.log")"
follower=$(sed -n 's/^stint: task \([0-9]*\) of group.*/\1/p' "$home/map.log")
is blocked "$follower" || fail 'what follows does not wait for the seal'
run 0 batch seal cut
run 0 wait "$follower"

#  The results of an interrupted map are kept for as long as it says; later, the same command
#  runs all tasks again
run 0 group set kept keep_results=10m
begin kept env --default-signal=INT stint map kept "$home/numbers" --batch early
map=$last
pushed () { [ "$(stint --json batch show early 2> /dev/null | number pushed)" = 8 ]; }
await 'the map has pushed' pushed
kill -INT "$map"
end "$map"
grep -q 'continue: repeat the command, at most 10m after the batch is complete$' "$home/kept.log" ||
    fail "until when? $(cat "$home/kept.log")"
export RAN=$home/ran
begin_watched runs stint-worker kept --exec 'echo >> "$RAN"; cat'
ran () { [ "$(cat "$RAN" 2> /dev/null | wc -l)" = 8 ]; }
await 'the tasks have run' ran
run 0 map kept "$home/numbers" --batch early
cmp "$home/numbers" "$home/out" || fail 'the continued map has other results'
[ "$(wc -l < "$RAN")" = 8 ] || fail 'a continued map runs tasks again'
run 0 group set kept keep_results=1s
gone () { [ -z "$(stint -q ls --batch early)" ]; }
await 'the results are deleted' gone
run 0 group set kept keep_results=10m
run 0 map kept "$home/numbers" --batch early
says 'the results of an earlier batch kept/early were deleted: all tasks of this map run'
[ "$(wc -l < "$RAN")" = 16 ] || fail 'a map whose results were deleted does not run again'

#  The same command runs twice at once: each task exists once, and both print all results
seq 30 > "$home/thirty"
stint map twice "$home/thirty" --batch same > "$home/one" 2> "$home/one.log" &
alive[$!]=1 one=$!
pushed () { [ "$(stint --json batch show same 2> /dev/null | number pushed)" = 30 ]; }
await 'the first map has pushed' pushed
stint map twice "$home/thirty" --batch same > "$home/two" 2> "$home/two.log" &
alive[$!]=1 two=$!
await 'the second map goes on' grep -qs 'batch twice/same continues: it has 30 tasks' "$home/two.log"
begin_watched twice stint-worker twice --slots 4 --exec cat
for map in "$one" "$two"; do
    end "$map"
    [ "$code" -eq 0 ] || fail "one of two maps ends with $code: $(cat "$home/one.log" "$home/two.log")"
done
cmp "$home/thirty" "$home/one" && cmp "$home/thirty" "$home/two" || fail 'two maps differ'
await 'what was pushed is told' pushed

#  A map with --detach is killed and repeated: it continues, even with a different input
exec 5<> "$home/pipe"
begin detached stint map nobody "$home/pipe" --batch left --detach
seq 20 >&5
pushed () { [ "$(stint --json batch show left 2> /dev/null | number pushed)" = 20 ]; }
await 'what there is was pushed' pushed
murder "$last"
run 65 map nobody "$home/numbers" --batch left --detach --max-failures 3 < /dev/null
says 'line 2 of .* differs from the original input'
run 0 map nobody "$home/thirty" --batch left --detach
says 'batch nobody/left continues: it has 20 tasks'
run 0 --json batch show left
has '"pushed":30'
run 0 push nobody --batch mixed first
run 0 map nobody "$home/thirty" --batch mixed --detach
run 0 --json batch show mixed
has '"pushed":31'

#  A pipeline of batches, pushed before any of it runs, and then cancelled
run 0 map nobody "$home/numbers" --batch first --detach
run 0 map nobody "$home/numbers" --batch second --after-batch first --then told --detach
follower=$(sed -n 's/^stint: task \([0-9]*\) of group.*/\1/p' "$home/talk")
run 0 batch cancel first
says 'cancelled 8 tasks of nobody/first'
run 1 batch wait second
run 1 wait "$follower"
run 0 batch drop second
says 'dropped 8 tasks of nobody/second'

#  If the following task is refused, the task itself is not pushed either
tasks () { run 0 --json ls odd; wc -l < "$home/out"; }
before=$(tasks)
run 0 group drain told
run 75 push odd 7 --then 'told x'
says 'nothing is pushed: group "told" of --then drains'
run 75 push odd 7 --then 'merge x' --finally 'told x'
run 0 group resume told
run 0 group set told max_bytes=100
run 65 push odd 7 --delay 10m --finally 'merge x' --then "told $(printf '%0200d' 1)"
says 'so task [0-9]* is cancelled'
run 0 --json ls odd --state ready
[ ! -s "$home/out" ] || fail "a task is left: $(cat "$home/out")"
[ "$(tasks)" -le $((before + 1)) ] || fail 'tasks were pushed'
run 0 group set told max_bytes=0

#  A chain breaks: a retry of a later task names the one to retry, and the command of stint alerts
#  repairs the whole chain
begin_watched steps stint-worker steps --exec 'read -r step; [ -e "$RAN" ] || exit 65; echo "$step"'
rm "$RAN"
load=$(stint push steps load)
clean=$(stint push steps clean --after "$load")
publish=$(stint push steps publish --after "$clean")
report=$(stint push steps report --after "$publish" --when any)
run 1 wait "$load"
await 'the chain is cancelled' is dead "$report"
run 65 retry "$publish"
says "cannot retry task $publish: .* it waits for task $load, which did not end well: retry that one"
is cancelled "$publish" || fail 'a retry in vain changes the task'
run 0 retry --group steps --state cancelled
says '^stint: retried 0 tasks of steps$'
says '^       to see why a task was skipped: stint retry NUMBER$'
touch "$RAN"
run 0 retry "$load"
says "task $load is ready again, and so are 2 tasks that were cancelled because of it"
run 0 wait "$publish"
is dead "$report" || fail 'what ran meanwhile runs again'

#  Errors
run 65 batch show nix
says 'there is no batch "nix"'
run 0 batch set other/first
run 65 batch show first
says 'both have a batch "first": which one\?'
run 64 push odd --when any
run 65 push odd --after 999999
says 'is to run after a task that does not exist'
run 64 push odd --then '-x'
run 64 map odd "$home/numbers" --after 1 --then told
says 'needs --detach'
run 1 map odd "$home/numbers" --batch short
says 'batch odd/short is complete: no task runs, and the results are those of an earlier run'
run 65 map odd "$home/numbers" --batch short --detach
says 'batch "short" is sealed: it accepts no more tasks'
run 64 batch sael short
says 'did you mean "seal"\?'
run 64 inputs
echo 'map and reduce over a broker that was killed; then, else and finally; limits, seals,' \
    "retries, a pipeline of batches: all as told; $SECONDS s"
