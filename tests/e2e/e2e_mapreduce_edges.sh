#!/bin/bash
#  Tests the temporary files of a killed stint mapreduce, results that are too large for the
#  broker, and many small files. SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                 (.build/release)
#
#  Tier: system

# Programs of steps expand their own variables.
# shellcheck disable=SC2016
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_mapreduce_edges stint-data
. tests/e2e/patience.sh
export TMPDIR=$home/tmp STUCK=$home/stuck
place=$home/shuffle
tab=$'\t'
mkdir "$TMPDIR" "$place"
seq 100000 > "$home/in"

#  Files of Windows and others have the same keys and numbers
printf 'a\t1\nb\t2\n' > "$home/unix"
printf '\357\273\277a\t3\r\nb\t4\r\n' > "$home/windows"
[ "$(stint mapreduce --quiet --local --sum "$home/unix" "$home/windows")" = "a${tab}4
b${tab}6" ] || fail 'the sums of files of Windows are wrong'
[ "$(stint mapreduce --quiet --local --count --map 'cut -f 1,3' --key 0 "$home/unix" "$home/windows")" = \
    "a${tab}2
b${tab}2" ] || fail 'the counts of files of Windows are wrong'

#  Records become lines: keys that end in null bytes or CR are found, and no field is cut in two
printf 'a\0b\0a\0' > "$home/names"
[ "$(stint mapreduce --quiet --local --count --records end=00 "$home/names")" = "a${tab}2
b${tab}1" ] || fail 'the counts of names that end in null bytes are wrong'
printf 'a,"x\ny"\nb,c\n' > "$home/rows"
stint mapreduce --quiet --local --separator , --records rows "$home/rows" > "$home/out" 2> "$home/talk" &&
    fail "a row of two lines: $(cat "$home/out")"
grep -q 'a record contains a line break' "$home/talk" || fail "no reason: $(cat "$home/talk")"

#  A step that is tried again later says so at once
begin later stint mapreduce --local --map 'echo no room; echo no room >&2; exit 75' "$home/unix"
await_from "$last" 'the user is told of another attempt' grep -qs 'no room; trying again' "$home/later.log"
kill -INT "$last"
end "$last"
begin silent stint mapreduce --local --map 'cat > /dev/null; exit 75' "$home/unix"
await_from "$last" 'the user is told the exit code' grep -qs 'exit code 75; trying again' "$home/silent.log"
kill -INT "$last"
end "$last"

#  ---------------------------------------------------------------------------------
#  Files of lost runs

#  Without a broker: a crash leaves a folder without a lock, and a live run has locked its own
mkdir "$TMPDIR"/stint-shuffle-{lost,live}
touch "$TMPDIR"/stint-shuffle-{lost,live}/m0.0
exec {lock}< "$TMPDIR/stint-shuffle-live"
flock "$lock" || fail 'no lock'
stint mapreduce --quiet --local "$home/in" > "$home/out" || fail "exit $?"
[ "$(ls "$TMPDIR")" = stint-shuffle-live ] || fail "after a crash, there is: $(ls "$TMPDIR")"
[ -e "$TMPDIR/stint-shuffle-live/m0.0" ] || fail 'a live run has lost its files'
exec {lock}<&-

start_broker
start_worker commands --slots 2 --exec 'stint execute'

#  Starts a run of which 6 pieces end, and all others wait until they are killed.
launch_run ()
{
    : > "$STUCK"
    begin run stint mapreduce --shuffle "$place" --split 50k --partitions 3 \
        --map 'read -r first; [ "$first" -lt 50000 ] || { echo >> "$STUCK"; exec sleep 1000; }; cat' \
        "$@" "$home/in"
    run=$last
}

#  Returns when the run has so many files: await_run FILES
await_run ()
{
    await_from "$run" 'there are temporary files' has_files "$1"
    await_from "$run" 'no slot writes files any more' are_stuck
    guard=$(pgrep -P "$run") || fail 'there is no guard'
}
start_run () { launch_run "${@:2}"; await_run "$1"; }
are_stuck () { [ "$(wc -l < "$STUCK")" -ge 2 ]; }
has_no_runs () { [ -z "$(find "$1" -name 'stint-*')" ]; }
has_files () { [ "$(find "$place" -type f | wc -l)" -ge "$1" ]; }
is_clean () { has_ended "$guard" && [ -z "$(ls "$place")" ] && status_is ready 0 && status_is running 0; }

#  The guard of a killed run cancels its tasks and deletes its files
start_run 6
murder "$run"
await 'the files of a killed run are deleted, and its tasks cancelled' is_clean

#  So does one whose broker is away: it waits for the broker, and keeps no file of its caller open
runs_or_ends () { has_files 1 || has_ended "$run"; }
for ((limit = 3; ; limit *= 2)); do  # a slow broker makes the command give up at its start
    launch_run --timeout ${limit}s
    await 'a step runs' runs_or_ends
    has_ended "$run" || break
    end "$run"
    [[ $code = @(69|124) && $limit -lt $TEST_TIMEOUT ]] || fail "no step runs: exit code $code"
done
await_run 6
has_closed ()
{
    local files=("/proc/$guard/fd"/*)
    [ ${#files[@]} = 3 ]
}
await 'the guard has only its own files' has_closed
murder "$broker"
murder "$run"
stint --timeout $((2 * limit + 1))s -q ping 2> /dev/null && fail 'the broker is not away'
start_broker
await 'the guard cleans up when the broker is back' is_clean

#  With --batch, the files remain for the next run
start_run 6 --batch words
murder "$run"
has_files 6 || fail 'a killed run with --batch cannot be continued'
stint batch cancel commands/words > /dev/null || fail 'the batch cannot be cancelled'

#  The machine of the command fails: a task at the broker deletes the files a day later
start_run 12
kill -STOP "$guard"
murder "$run"
kill -9 "$guard"
stint --json ls --state delayed commands 2> /dev/null | tail -n 1 > "$home/task"
runs=("$place"/*)
[ ${#runs[@]} = 2 ] || fail "not two runs have files: ${runs[*]}"
stint show --payload "$home/payload" "$(number task < "$home/task")" || fail 'there is no task'
stint execute < "$home/payload" > /dev/null || fail 'the task fails'
runs=("$place"/*)
[[ ${#runs[@]} = 1 && ${runs[0]} = */stint-words-* ]] || fail "not only one run is left: ${runs[*]}"
stint cancel --group commands > /dev/null 2>&1
kill "$worker"
end "$worker"

#  ---------------------------------------------------------------------------------
#  Results that are too large for the broker, from a worker whose files only workers can read

start_worker commands --slots 2 --share 127.0.0.1:0 --share-dir "$home/shelf" \
    --exec 'stint execute'

#  A small input with a large output: it is noticed when the broker refuses the result
lines="yes 'a line that is long enough to be one of not too many' | head -c 70000000"
stint mapreduce --quiet --partitions 1 --reduce "cat > '$home/input'; $lines" "$home/in" \
    > "$home/out" || fail "a large result ends the run: $?"
cmp <(eval "$lines") "$home/out" || fail 'the large result is wrong'
sort "$home/in" | cmp - "$home/input" || fail 'the input of the large result is wrong'
[ "$(status failed)" = 1 ] || fail "not one task has failed: $(status failed)"

#  A large input: its output is a file from the beginning. The worker is lost with this file before
#  it is fetched.
await 'the temporary files are deleted' has_no_runs "$home/shelf"
"$PYTHON" -c "import random, sys; sys.stdout.buffer.write(random.Random($seed).randbytes(16 << 20))" |
    base64 > "$home/in"
stint mapreduce --quiet --partitions 1 --key 0 --reduce "echo >> '$home/reduces'
    until [ -e '$home/go' ]; do sleep 0.1; done; cat" "$home/in" > "$home/out" &
run=$!
alive[$run]=1
await_from "$run" 'the second step runs' test -e "$home/reduces"
kill -STOP "$run"
touch "$home/go"
await 'the second step ends' status_is running 0
murder "$worker"
await 'the broker gives the killed worker no more tasks' status_is workers 0
start_worker commands --slots 2 --share 127.0.0.1:0 --share-dir "$home/shelf2" \
    --exec 'stint execute'
kill -CONT "$run"
end "$run"
[ "$code" = 0 ] || fail "a lost result ends the run: $code"
sort "$home/in" | cmp - "$home/out" || fail 'the result of a large input is wrong'
[ "$(wc -l < "$home/reduces")" -ge 2 ] || fail 'the result was not lost'
[ "$(status failed)" = 1 ] || fail 'a task has failed, although its input is large'
await 'the temporary files are deleted' has_no_runs "$home/shelf2"

#  Ctrl-C while the result is fetched: the message tells what has become of the tasks, and how to go
#  on. A paused group keeps the fetch waiting: interrupt ARGUMENT...
interrupt ()
{
    rm -f "$home/go" "$home/reduces"
    begin run stint mapreduce --partitions 1 --key 0 --reduce "echo >> '$home/reduces'
        until [ -e '$home/go' ]; do sleep 0.1; done; cat" "$@" "$home/in"
    run=$last
    await_from "$run" 'the second step runs' test -e "$home/reduces"
    stint group pause commands > /dev/null || fail 'the group cannot be paused'
    touch "$home/go"
    await_from "$run" 'a task that fetches the result waits' status_is ready 1
    : > "$home/run.log"
    kill -INT "$run"
    await_from "$run" 'the command says what it has done' grep -q 'cancelled\|continue' "$home/run.log"
    stint group resume commands > /dev/null || fail 'the group cannot be resumed'
    end "$run"
    [ "$code" = 130 ] || fail "Ctrl-C ends the run with $code"
    ! grep -q 'continues at the broker' "$home/run.log" || fail "not true: $(cat "$home/run.log")"
}
interrupt
grep -q 'cancelled the tasks of this run' "$home/run.log" || fail "no message: $(cat "$home/run.log")"
interrupt --batch large
grep -q 'continue: repeat the command' "$home/run.log" || fail "no advice: $(cat "$home/run.log")"
begins=$(wc -l < "$home/reduces")
stint mapreduce --quiet --batch large --partitions 1 --key 0 --reduce "echo >> '$home/reduces'
        until [ -e '$home/go' ]; do sleep 0.1; done; cat" "$home/in" > "$home/out" ||
    fail "the run cannot be continued: $?"
sort "$home/in" | cmp - "$home/out" || fail 'the result of a continued run is wrong'
[ "$(wc -l < "$home/reduces")" = "$begins" ] || fail 'a step that had ended runs again'

#  ---------------------------------------------------------------------------------
#  Many small files, of which a task maps several

#  Their task has many bytes of words, which are not read one by one
reads=$({ printf '4\0sh\0-c\0grep syscr /proc/$PPID/io\0'; printf '%0100000d\0' 0; } | stint-data execute |
    sed -n 's/syscr: //p')
[ "$reads" -lt 1000 ] || fail "a command of 100 kB takes $reads reads"

mkdir "$home/small"
seq 130 | split -l 1 -a 3 - "$home/small/f"
cat "$home"/small/f* | sed "s/$/$tab""1/" | sort > "$home/wanted"
stint mapreduce --quiet --count "$home/small" > "$home/out" || fail "small files: exit $?"
sort "$home/out" | cmp - "$home/wanted" || fail 'wrong numbers for small files'
stint mapreduce --map 'if grep 121; then echo no piece >&2; exit 64; fi' "$home/small" \
    > "$home/out" 2> "$home/talk"
[ $? = 1 ] || fail "a failing program: exit $?"
grep -q "map failed: $(grep -lx 121 "$home"/small/*) (exit code 64" "$home/talk" ||
    fail "the failing file is not named: $(cat "$home/talk")"
! grep -q older "$home/talk" || fail "an error of the program is taken for that of an older worker"
kill "$worker"
end "$worker"

#  An older worker refuses such a task: each file then has its own
cat > "$home/older" << 'end'
#!/bin/bash
mapfile -d '' words
if [[ ${words[*]} = *$'\n0+'* || ${words[*]} = *+[0-9]*@*' lines '* ]]; then
    printf 'err 16\nis not a piece.\nexit 64\n'
    exit
fi
{
    printf '%s\0' "${words[@]::${#words[@]}-1}"
    printf '%s' "${words[-1]}"
    [[ ${words[*]} = *'stint-data reduce'* ]] || printf '\0'  # that task ends with its input
} | stint execute
end
chmod +x "$home/older"
start_worker commands --slots 2 --share 127.0.0.1:0 --share-dir "$home/shelf" \
    --exec "$home/older"
stint mapreduce --count "$home/small" > "$home/out" 2> "$home/talk" || fail "older worker: exit $?"
sort "$home/out" | cmp - "$home/wanted" || fail 'wrong numbers from an older worker'
grep -q 'a worker has an older stint' "$home/talk" || fail "no notice: $(cat "$home/talk")"

#  It gets the pieces of a larger file without the version of the file
seq 1000 > "$home/in"
stint mapreduce --key 0 --partitions 1 --split 1k "$home/in" > "$home/out" 2> "$home/talk" ||
    fail "older worker and versions: exit $?: $(cat "$home/talk")"
sort "$home/in" | cmp - "$home/out" || fail 'a wrong result from an older worker'
grep -q 'changes to the input during this run are not detected' "$home/talk" ||
    fail "no notice of versions: $(cat "$home/talk")"

#  With --batch, too. The same command then finds the results, which have another form than its own
for attempt in first second; do
    stint mapreduce --count --batch older "$home/small" > "$home/out" 2> "$home/talk" ||
        fail "older worker with --batch, $attempt time: exit $?: $(cat "$home/talk")"
    sort "$home/out" | cmp - "$home/wanted" || fail "wrong numbers of a batch, $attempt time"
done
grep -q 'batch commands/older is complete: no task runs' "$home/talk" ||
    fail "not continued: $(cat "$home/talk")"
echo "mapreduce_edges: lost runs, a result of 70 MB, and 130 small files; $SECONDS s"
