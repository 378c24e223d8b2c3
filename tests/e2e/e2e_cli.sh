#!/bin/bash
#  Tests each command of stint: its output and its exit code.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: main sanitize

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
version=$(sed -n 's/^#define STINT_VERSION "\(.*\)"/\1/p' common/stint.h)
. tests/e2e/scene.sh e2e_cli
. tests/e2e/patience.sh
export STINT_KEYS=$home/keys
unset NO_COLOR XDG_RUNTIME_DIR
#  A search for leaks takes too long for hundreds of short processes
export ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0
checks=0
span='[0-9.]+ (m?s|min( [0-9]+ s)?)'

#  Runs stint, and checks its exit code. Output goes to $home/out, and messages to
#  $home/err: run CODE ARGUMENT...
run ()
{
    local wanted=$1 code
    shift
    timeout "$TEST_TIMEOUT" stint "$@" > "$home/out" 2> "$home/err"
    code=$?
    checks=$((checks + 1))
    [ "$code" -eq "$wanted" ] || fail "stint $*: exit code $code, not $wanted: $(< "$home/err")"
}

#  Expects exactly the given lines on standard output or standard error of the last
#  command: says out|err LINE...
says ()
{
    local file=$home/$1
    shift
    checks=$((checks + 1))
    drop_delay_notices "$home/err"
    [ $# -eq 0 ] || printf '%s\n' "$@" > "$home/right"
    [ $# -gt 0 ] || : > "$home/right"
    cmp -s "$home/right" "$file" || fail "wanted: $(cat "$home/right"), not: $(< "$file")"
}

#  Expects a matching line in the output or the messages: has out|err PATTERN
has ()
{
    checks=$((checks + 1))
    grep -qE -- "$2" "$home/$1" || fail "nothing like $2 in: $(< "$home/$1")"
}

#  Expects each line of the output or the messages to be JSON: is_json [out|err]
is_json ()
{
    checks=$((checks + 1))
    "$PYTHON" -c 'import json, sys
lines = sys.stdin.read().splitlines()
assert lines
[json.loads (line) for line in lines]' < "$home/${1:-out}" || fail 'that is not JSON'
}

#  Expects an error as one line of JSON on standard error, with --json: fails_in_json CODE
#  ARGUMENT...
fails_in_json ()
{
    run "$@"
    is_json_error "$1"
}

is_json_error ()
{
    local code=$1
    is_json err
    has err "^\{\"error\":\".+\",\"code\":$code\}\$"
    [ "$(wc -l < "$home/err")" -eq 1 ] || fail 'more than one line of error'
}

#  Succeeds if stint prints a matching line: shows PATTERN ARGUMENT...
shows () { stint "${@:2}" > "$home/shown" && grep -qE -- "$1" "$home/shown"; }

#  Succeeds if a group has this many tasks in a state: holds GROUP STATE COUNT
holds () { [ "$(stint --json ls "$1" --state "$2" | wc -l)" -eq "$3" ]; }

#  Waits for a process, and checks its exit code: ends_with CODE PID WHAT
ends_with ()
{
    end "$2"
    [ "$code" -eq "$1" ] || fail "$3: exit code $code, not $1: $(cat "$home/err" "$home/talk")"
}

#  ---------------------------------------------------------------------------------
#  Without a broker

run 0 --version
says out "stint $version"
says err
for program in stint stint-broker stint-worker; do
    for option in --version --vers -V; do
        [ "$("$bin/$program" $option)" = "$program $version" ] || fail "$program $option"
    done
    "$bin/$program" --help > "$home/out" || fail "$program --help"
    has out '^  -h, --help  +print this help$'
    has out '^  -V, --version  +print the version$'
done
run 0 help
commands=$(sed -n 's/^  \([a-z]*\)  .*/\1/p' "$home/out")
has out '^  version +print the version$'
has out '^    stint-broker '
has out '^    stint-worker '
has out '^Everyday commands:$'
has out '^Other:$'
for command in $commands; do
    run 0 "$command" --help
    has out "^usage: stint $command"
    says err
    run 0 help "$command"
    sed '/^Options/,$d' "$home/out" > "$home/examples"
    has examples "^    .*stint $command"
done

# Keys of a broker on this machine
take_ports
run 65 key
has err "^stint: there are no keys of a broker in $home/keys$"
has err '^       .*stint key init'
run 64 key init --listen 5570
run 0 key init --listen tcp://127.0.0.1:5570
has err 'other machines reach it at tcp://127\.0\.0\.1:5570'
run 65 key init
run 0 key init --address tcp://alpha:5570
run 0 key show broker
has out '^listens on +tcp://127\.0\.0\.1:5570$'
has out '^reached at +tcp://alpha:5570$'
run 0 key new beta --role worker --serve 'thumbs, etl-*' --max-tasks 7 --max-bytes 64M
checks=$((checks + 2))
[ "$(stat -c %a "$home/out" "$home/keys" "$home/keys/beta.key" | tr '\n' ' ')" = '600 700 600 ' ] ||
    fail 'others may read the keys'
grep -q secret-key "$home/keys/beta.key" && fail 'the broker has the secret half'
has out '^    broker = "tcp://alpha:5570"$'
cp -p "$home/out" "$home/beta.key"
run 65 key new beta
has err 'stint key rotate beta'
run 64 key new broken/name
run 64 key new other --role king
run 64 key new other --push 'a,b?'
run 64 key new other --scope some
has err 'not own or all'
run 64 key new other --max-bytes much
run 65 key new other --out "$home/beta.key"
run 65 key new broker
run 0 key list
has out '^beta +worker +([0-9a-f]{2}:){3}[0-9a-f]{2} +- +thumbs, etl-\* +- +7 +67\.1 MB +valid$'
run 0 key --json
is_json
run 0 key rotate beta --out "$home/next.key"
run 0 key show beta
has out '^former +([0-9a-f]{2}:){3}'
run 0 key rotate beta --finish
run 65 key rotate beta --finish
run 64 key revoke broker
run 0 key revoke beta
run 65 key revoke beta
run 0 key show beta
has out '^state +revoked$'
run 65 key show nobody
run 69 --timeout 50ms -b "tcp://127.0.0.1:$port" -k "$home/beta.key" ping
run 77 -b "tcp://127.0.0.1:$port" -k "$home/nonesuch.key" ping
has err 'nonesuch\.key: No such file'
chmod 644 "$home/beta.key"
run 77 -b "tcp://127.0.0.1:$port" -k "$home/beta.key" ping
has err 'chmod 600'
rm -r "$STINT_KEYS"

# --timeout replaces the default of 5 s. The end of this script checks how long the ping has tried.
begin longer stint --timeout 6s -b "ipc://$home/none.sock" ping
longer=$last
run_briefly 69 'start a broker' ping
has err "^stint: cannot reach the broker at $STINT_BROKER"
has err '^       start a broker: stint-broker .*from: \$STINT_BROKER'
says out
printf 'one\n' > "$home/one"
run 69 --timeout 50ms map upper "$home/one"
run 69 --timeout 50ms
run 64 -b nowhere ping
has err '^stint: "nowhere" \(from -b\) is not an endpoint$'

run 64 -b '' ping
has err '^stint: --broker: its ENDPOINT is empty; give one, or leave the option out$'

run 64 psuh upper
has err '^stint: "psuh" is not a command; did you mean "push"\?$'
run 64 push
run 64 push upper one two
run 64 map upper --windwo 3
has err 'did you mean --window'
run 64 map upper --window 0
run 64 --timeout 5 ping
run 64 ls --state ded
has err 'did you mean "dead"'
run 64 group set resize backof=5s
has err 'did you mean "backoff"'
run 64 group sett resize
run 64 group set
has err '^stint: group set: which group\?$'
run 64 group set resize
has err 'which setting\? there are max_tasks, max_bytes, max_attempts, backoff, backoff_max, keep_results, max_running, weight, key_running, key_tasks, key_bytes, time_limit, rate, burst, key_rate, key_burst, max_kills, max_dead, retry_budget, goal, put_off_max, records, late, keep_dead$'
run 64 group set resize max_attempts=1001
has err '^stint: "max_attempts=1001": max_attempts is a number from 1 to 1000, or 0 for'
run 64 group set resize max_bytes=65T
has err 'max_bytes is a size from 1 to 64T,'
run 64 group set resize max_tasks=10 keep_results=999ms
has err 'keep_results is a time from 1s to 365d,'
run 64 group set resize backoff
run 64 group set resize max_tasks=-1
run 65 show one
run 65 map upper "$home/nothing"
has err "^stint: cannot read $home/nothing: No such file"
run 65 push upper --file "$home/nothing"

fails_in_json 64 psuh upper --json
fails_in_json 64 --json map upper --window 0
fails_in_json 64 group set resize backof=5s --json
fails_in_json 65 show one --json
fails_in_json 69 --json --timeout 50ms ping
says out
run 64 push upper -- --json more  # after --, --json is an argument
has err '^stint: push: "more" is an unexpected argument$'

#  ---------------------------------------------------------------------------------
#  One task

start_broker
start_worker upper --slots 4 --exec 'tr a-z A-Z'
start_worker picky --slots 2 --exec \
    'read -r line; case $line in bad*) echo "no such page: $line" >&2; exit 65;;
     endless) while [ -d '"$home"' ]; do sleep 0.1; done;; esac; echo "$line"'

run 0 ping
has out "^$STINT_BROKER answered in [0-9]+\.[0-9]{2} ms$"
run 0 -v ping
has err "^stint: the broker at $STINT_BROKER \(from .STINT_BROKER\)$"

run 0 push upper hello
has out '^[0-9]+$'
task=$(cat "$home/out")
run 0 wait "$task"
says out
run 0 result "$task"
[ "$(cat "$home/out")" = HELLO ] || fail 'wrong result'
[ "$(wc -c < "$home/out")" -eq 5 ] || fail 'the result has grown'
run 0 show "$task"
has out '^state +done$'
has out '^payload +5 bytes$'
run 0 ls upper
has out "^ *$task +upper +done +1 .* 5 +5 +[^ ]+ .* hello$"
run 0 push --wait upper hello
[ "$(cat "$home/out")" = HELLO ] || fail 'wrong result'

# Payloads and results may contain any bytes, also zeros and line ends.
seeded_bytes 100000 > "$home/bytes"
start_worker bytes -- cat
run 0 push bytes --wait --file "$home/bytes"
cmp "$home/out" "$home/bytes" || fail 'other bytes came back'
stint push bytes --wait - < "$home/bytes" | cmp - "$home/bytes" ||
    fail 'other bytes came back'

run 1 push picky --wait 'bad one'
says out
has err '^stint: task [0-9]+ is dead after 1 attempt:$'
has err 'no such page: bad one'
run 0 ls picky --state dead
dead=$(awk 'NR == 2 { print $1 }' "$home/out")
run 1 wait "$task" "$dead"
run 1 result "$dead"
run 0 show "$dead"
has out '^state +dead$'
has out '^error +exit 65: no such page: bad one$'
has out '^ +bad one$'
run 0 show "$dead" --payload "$home/payload"
says out
[ "$(cat "$home/payload")" = 'bad one' ] || fail 'another payload'
run 0 show "$task" --payload "$home/payload"
[ "$(cat "$home/payload")" = hello ] || fail 'the record has another payload'
run 65 show 999999 --payload "$home/payload"
run 65 wait 999999
run 65 show 999999
run 65 cancel "$task"
has err "cannot cancel task $task"

run 0 push nobody one
waiting=$(cat "$home/out")
run_briefly 124 "^stint: task $waiting has not ended yet$" wait "$waiting"
has err "^       wait for it: stint wait $waiting$"
run_briefly 124 "^stint: task $waiting has not ended yet$" result "$waiting"
run 0 push nobody two
other=$(cat "$home/out")
run_briefly 124 "^stint: tasks $waiting $other have not ended yet$" \
    wait "$waiting" "$task" "$dead" "$other"
has err "^stint: task $dead is dead after 1 attempt:$"
has err "^       wait for them: stint wait $waiting $other$"
run_briefly 124 "tasks $waiting $other have" wait "$waiting" "$task" "$other" --json
has out "^\{\"task\":$task,\"state\":\"done\""
says err "{\"error\":\"tasks $waiting $other have not ended yet\",\"code\":124}"
run_briefly 124 '^stint: task [0-9]+ has not ended yet$' push --wait nobody three
run 0 cancel "$other" "$(sed -n 's/.*: stint wait //p' "$home/err")"
run 0 ls nobody
has out "^ *$waiting +nobody +ready "
run 0 cancel "$waiting"
run 65 push 'no group' x

#  ---------------------------------------------------------------------------------
#  Dead and cancelled tasks

run 0 retry "$waiting"
has err "^stint: task $waiting is ready again$"
run 0 retry "$waiting"
has err "^stint: task $waiting is waiting or running already$"
# A backup has all payloads: also a file that the shell has opened is for its user only.
run 0 backup -
[ "$(stat -c %a "$home/out")" = 600 ] || fail "others can read the backup: $(stat -c %A "$home/out")"

# The commands in hints reach the broker of the call.
run 65 -b "$STINT_BROKER" retry --group upper --reason nix
has err "^       reasons: stint -b $STINT_BROKER failures upper\$"

# A worker says when {} is not what it seems to be.
start_worker places --exec 'echo {}'
await 'a warning of {}' grep -q '{} is not replaced in a SHELL line' "$home/worker.log"
murder "$worker"
start_worker places -- sh -c 'wc {}'
await 'a warning of {} for sh' \
    grep -q '{} is in the program text of sh, so payloads can contain commands' "$home/worker.log"
murder "$worker"

run 65 drop "$waiting"
has err "^stint: cannot drop task $waiting: .*has not ended"
run 65 retry "$task" "$waiting"
has err "^stint: cannot retry task $task: .*ended well"
has err "^stint: task $waiting is waiting"
run 0 push upper gone
gone=$(cat "$home/out")
run 0 wait "$gone"
run 0 drop "$gone"
run 65 show "$gone"
run 64 retry
has err '^stint: retry: which tasks\?$'
run 64 retry 1 --group picky
run 64 drop --group picky --state dad
has err 'did you mean "dead"'
run 65 retry --group picky --state done
run 65 retry --group no-such-group
has err '^stint: there is no group "no-such-group"$'
run 65 retry --group picky --batch no-such-batch
has err '^stint: there is no batch "no-such-batch" in group "picky"$'
for page in one two three; do
    run 1 push picky --wait "bad $page"
done
run 0 retry --group picky --error-like 'no such page: bad two' --dry-run
has out '^[0-9]+$'
[ "$(wc -l < "$home/out")" -eq 1 ] || fail 'more than one task'
has err '^stint: would retry 1 task of picky$'
run 0 retry --group picky --error-like 'bad t' --json
says out '{"group":"picky","retried":2}'
await 'both are dead again' holds picky dead 4
run 0 drop --group picky --error-like 'bad t' --quiet
says err
run 0 push nobody one
run 0 cancel --group nobody --state ready
has err '^stint: cancelled [2-9] tasks of nobody$'
run 0 retry --group nobody --state cancelled
has err '^stint: retried [2-9] tasks of nobody$'
run 0 group purge nobody
has err '^stint: cancelled [2-9] and dropped [2-9] tasks of nobody$'
run 0 ls nobody
says out
run 0 group purge nobody --json
says out '{"group":"nobody","cancelled":0,"dropped":0}'
run 65 group purge no-such-group

#  ---------------------------------------------------------------------------------
#  Many tasks

printf 'one\ntwo\n' > "$home/in"
run 0 map upper "$home/in"
says out ONE TWO
says err
printf 'one\ntwo\n' | stint map upper > "$home/out" 2> "$home/err" ||
    fail 'map of a pipe'
says out ONE TWO
# A resident program does many small tasks in one process.
start_worker lines --slots 4 --lines --coproc cat
seq 1 500 > "$home/in"
run 0 map lines "$home/in"
cmp "$home/in" "$home/out" || fail 'the order is lost'
run 0 map lines --window 3 --unordered "$home/in"
sort -n "$home/out" | cmp - "$home/in" || fail 'results are lost'
run 0 map lines "$home/in" "$home/in" --json
is_json
[ "$(wc -l < "$home/out")" -eq 1000 ] || fail 'not a line a task'
printf 'a\nb\0c' > "$home/in"
run 0 map -0 bytes "$home/in"
says out a b c
run 0 map upper /dev/null
says out
{ printf 'one\ntwo\n'; head -c 70000000 /dev/zero | tr '\0' x; } > "$home/long"
run 65 map upper "$home/long"
has err "^stint: $home/long: line 3 is longer than 64 MiB, the limit for a task$"
has err '^       keep such tasks in files and push their names: stint map --files GROUP FILE'
has err '^stint: stopped; [0-2] tasks? continues? at the broker$'
run 65 push upper --file "$home/long"
has err "^stint: $home/long is too large: a payload has at most 64 MiB$"
rm "$home/long"

# The job log has a line for each task, with its worker and how it ended.
printf 'good\nbad cat\n' > "$home/in"
run 1 map picky --joblog "$home/runs" "$home/in"
grep -qE '^1\s[^-]\S+\s[0-9]{10}\.[0-9]{3}\s+[0-9.]+\s4\s5\s0\s0\sgood$' "$home/runs" ||
    fail "the joblog is $(cat "$home/runs")"
grep -qE '\s65\s0\sbad cat$' "$home/runs" || fail "the joblog is $(cat "$home/runs")"

# Tasks can be numbers, or rows of a table.
run 0 array bytes 1-3 007,10-20:10
says out 1 2 3 007 10 20
run 65 array bytes 3-1
has err '^stint: "3-1" is not a list of numbers$'
run 64 array bytes
printf 'name,size\n"a\nb",1\n' > "$home/in"
run 0 map bytes --csv --header "$home/in"
says out '"a' 'b",1'
run 64 map bytes --header "$home/in"
run 64 map bytes --csv --files "$home/in"

# Tasks can be names of files, and results can be written to files.
run 0 map upper --files x/one.txt two.txt
says out X/ONE.TXT TWO.TXT
run 0 map bytes --out "$home/results" --files a b
says out
[ "$(cd "$home/results" && ls)" = $'1\n2' ] || fail 'wrong files'
[ "$(cat "$home/results/2")" = b ] || fail 'wrong file'
run 74 map upper --files a --out "$home/in"
stint map upper --files a > /dev/full 2> "$home/err"
[ $? -eq 74 ] || fail 'a full disk was not told'
has err '^stint: cannot write to standard output: No space left'

# A map prints the results of successful tasks, and lists the failed tasks at the end.
printf 'good\nbad cat\nfine\n' > "$home/in"
run 1 map picky "$home/in"
says out good fine
has err '^stint: 1 of 3 tasks failed:$'
has err '^  task [0-9]+  bad cat  1 attempt  +exit 65: no such page: bad cat$'
run 1 map picky --json "$home/in"
is_json
has out '^\{"number":2,"task":[0-9]+,"state":"dead","attempts":1,"error":"exit 65: no such'

# A map that stopped early can be continued after a retry of the failed tasks.
run 1 map picky --batch halted --halt soon,fail=1 "$home/in"
has err '^stint: stopped by --halt soon,fail=1: [0-2] done, 1 failed, [0-2] cancelled$'
has err '^       retry: stint batch retry picky/halted; then repeat the command$'
run 0 batch retry picky/halted
run 1 map picky --batch halted "$home/in"
says out good fine
run 64 map picky --halt soon,fail=1 --detach "$home/in"

# A map prints results while its input is still open.
shows_lines () { [ "$(wc -l < "$home/live")" -ge "$1" ]; }
mkfifo "$home/fifo"
stint map upper > "$home/live" 2> "$home/err" < "$home/fifo" &
alive[$!]=1 mapper=$!
exec 9> "$home/fifo"
echo first >&9
await_from "$mapper" 'the first result' shows_lines 1
[ "$(cat "$home/live")" = FIRST ] || fail 'no result before the end of the input'
echo second >&9
exec 9>&-
ends_with 0 "$mapper" 'map of a pipe that was slow'
[ "$(cat "$home/live")" = $'FIRST\nSECOND' ] || fail 'wrong results'

# If the reader of its output closes the pipe early, the other tasks are cancelled.
{ echo endless; seq 1 5000; } > "$home/in"
{
    stint map picky --unordered --window 100 "$home/in" 2> "$home/err"
    echo $? > "$home/code"
} | head -n 1 > "$home/out"
says out 1
[ "$(cat "$home/code")" -eq 74 ] || fail "exit code $(cat "$home/code") for a closed pipe"
[ "$(wc -l < "$home/err")" -eq 1 ] || fail 'more than a last word'
has err '^stint: stopped because the output was closed; cancelled tasks: [0-9]+ \(with --batch NAME, they go on\)$'

# After Ctrl-C, a map reports which tasks continue to run.
env --default-signal=INT stint map nobody --files a b c \
    > "$home/out" 2> "$home/err" &
alive[$!]=1 mapper=$!
await_from "$mapper" 'the map has pushed' holds nobody ready 3
kill -INT "$mapper"
ends_with 130 "$mapper" 'another exit code after Ctrl-C'
has err '^stint: stopped; 3 tasks continue at the broker$'

# On a terminal a map shows its progress.
seq 1 200 > "$home/in"
TERM=xterm script -qec "stint map lines '$home/in' > /dev/null" /dev/null \
    < /dev/null > "$home/out"
has out 'lines  \[#+\]  100 %  200/200  0 running  [0-9.]+ '
TERM=xterm script -qec "stint -q map lines '$home/in' > /dev/null" /dev/null \
    < /dev/null > "$home/out"
says out

#  ---------------------------------------------------------------------------------
#  Commands

begin unserved stint run -g empty true
unserved=$last
start_worker commands --exec "stint execute"
run 7 run sh -c 'echo out; echo err >&2; exit 7' --json
says out out
says err err
run 7 run --json -- sh -c 'echo out; echo err >&2; exit 7'
has out '^\{"task":[0-9]+,"exit":7,"output":"out\\n","error":"err\\n"\}$'
run 0 run printf '%s|' 'a b' '' '$(id)'
[ "$(cat "$home/out")" = 'a b||$(id)|' ] || fail 'not the words'
[ "$(printf 'a\nb\n' | stint run --stdin tr a-z A-Z)" = $'A\nB' ] || fail 'not its input'
[ -z "$(echo a | stint run cat)" ] || fail 'an input that was not given'
run 127 run ./no-such-program
has err '^stint: cannot run ./no-such-program: No such file'
run 143 run sh -c 'kill $$'

#  A command has the folder and the variables of its client. Where the worker has no such
#  folder, it must not find the files of another one.
mkdir "$home/here"
touch "$home/here/build" "$home/here/keep"
there () { (cd "$home/here" && stint run "$@") > "$home/out" 2> "$home/err"; }
there rm build || fail "run in its folder: $(cat "$home/err")"
[ ! -e "$home/here/build" ] || fail 'run has removed a file of another folder'
MODE='a b' there sh -c 'echo "${MODE-none} $PWD"'
says out "none $home/here"
MODE='a b' there --env all sh -c 'echo "$MODE $STINT_WORKER"'
has out '^a b .+$'
MODE=a OTHER=b there --env OTHER,HOME sh -c 'echo "${MODE-none} $OTHER"'
says out 'none b'
! there --dir "$home/nowhere" pwd || fail 'run --dir of a folder that is not there'
has err "cannot use the folder $home/nowhere: No such file or directory$"
(cd "$home/here" && rm -r "$home/here" && "$bin/stint" --timeout "${TEST_TIMEOUT}s" run ls) \
    > "$home/out" 2> "$home/err"
has err "^stint: the worker on .* cannot use the folder $home/here: No such file or directory$"
has err '^ +the command runs in an empty one, .*; in the worker.s own: stint run --dir \. '
[ ! -s "$home/out" ] || fail 'run lists the files of another folder'
run 1 run -g empty --expires 100ms true
run 65 run -g upper true
has err "^ +start a worker for commands: stint-worker upper --exec 'stint execute'$"

#  The output of a command arrives before it ends, and so do its logs.
until_there='until [ -e "$0" ]; do sleep 0.05; done'
stint run sh -c "echo first; $until_there; echo second" "$home/second" > "$home/lines" &
alive[$!]=1 runner=$!
await_from "$runner" 'the first output' test -s "$home/lines"
[ "$(cat "$home/lines")" = first ] || fail 'not the first line'
touch "$home/second"
ends_with 0 "$runner" 'run of a command that takes its time'
[ "$(cat "$home/lines")" = $'first\nsecond' ] || fail 'not both lines'
start_worker talker --exec "echo begun >&2; set '$home/went'; until [ -e \"\$1\" ]; do sleep 0.05; done
    echo last >&2; echo printed; exit 65"
run 0 push talker x
talk=$(cat "$home/out")
stint logs -f "$talk" > "$home/logs" 2> /dev/null &
alive[$!]=1 follower=$!
await_from "$follower" 'the first output' test -s "$home/logs"
run_briefly 0 begun logs "$talk"
says out begun
run_briefly 0 begun logs "$talk" --json
says out "{\"task\":$talk,\"attempt\":1,\"from\":0,\"error\":\"begun\\n\"}"
touch "$home/went"
ends_with 1 "$follower" 'logs -f of a task that failed'
says logs begun last
run_briefly 1 '^       exit 65$' logs "$talk"
says out begun last
run_briefly 1 '^       exit 65$' logs "$talk" --output
says out printed
run_briefly 65 'there is no task' logs 999999

env --default-signal=INT stint run sh -c 'echo $$ > "$0"; exec sleep infinity' "$home/began" &
alive[$!]=1 runner=$!
await_from "$runner" 'the first output' test -s "$home/began"
kill -INT $runner
ends_with 130 "$runner" 'another exit code after Ctrl-C'
await 'Ctrl-C ends the command' has_ended "$(< "$home/began")"
await_from "$unserved" 'run reports the missing worker' \
    grep -qx 'stint: group "empty" waits: no worker serves the group' "$home/unserved.log"
murder "$unserved"

#  ---------------------------------------------------------------------------------
#  Groups, and all commands that print JSON

run 0 group set small max_tasks=2 backoff=5s max_bytes=1M keep_results=2h
run 0 group list
has out '^small +0 +2 +1M +[0-9]+ +5s +[0-9a-z]+ +2h +1 +3 +10000 +1s +1d +yes +2h$'
run 0 push small a
run 0 push small b
second=$(cat "$home/out")
run_briefly 75 '^stint: no room for a task of group "small": ' push small c
stint push small c > "$home/live" 2> "$home/talk" &
alive[$!]=1 pusher=$!
await_from "$pusher" 'push waits' grep -qs 'waiting for room in group "small" for up to ' "$home/talk"
run 0 cancel "$second"
ends_with 0 "$pusher" 'push fails, although there is room'
has live '^[0-9]+$'
run 65 group remove small
run 65 group remove nothing
run 0 group set gone max_tasks=5 max_attempts=1000
run 0 group list
has out '^gone +0 +5 .* 1000 '
run 0 group set gone max_tasks=0
run 0 group list
has out '^gone +0 +4000000 .* 1000 '
run 0 group remove gone
await 'the killed workers are gone' shows '  6 workers$' status
for command in '' status; do
    run 0 $command
    has out "^stint-broker $version  up .*  store .*  6 workers\$"
    has out '^GROUP +DELAYED +READY +OLDEST +RUNNING +DONE +DEAD '
    has out '^small +0 +2 '
    has out '^upper '
done
run 0 --color always status
grep -q "$(printf '\033\\[1m')GROUP" "$home/out" || fail 'no colour'
for line in 'status' 'ls' 'ls small' "show $dead" 'group list' 'ping' 'version' \
    'push upper x' 'push upper x --wait' 'explain upper' 'map upper --files a b'; do
    # The shell must split the line into the arguments of the command, so the variable is
    # not quoted.
    run 0 $line --json
    is_json
done
run 1 wait "$dead" --json
is_json
run 1 result "$dead" --json
is_json
fails_in_json 65 show 999999 --json
fails_in_json 65 cancel "$task" --json
run_briefly 75 'no room' push small c --json
is_json_error 75
run 0 push upper x --json
has out '^\{"task":[0-9]+\}$'
run 0 show "$dead" --json
has out '^\{"task":[0-9]+,.*"pushed_ms":[0-9]+,"until_ms":0,.*"error":"exit 65: no such page'
has out '"payload":7,'
run 0 show "$task" --json
has out '"payload":5,.*"record":1'
run 0 status --json
has out '"uptime_ms":[0-9]+,.*"oldest_ms":[0-9]+,.*"backoff_ms":5000,.*"keep_results_ms":7200000'
has out '\],"after":[0-9]+,"last":[0-9]+\}$'

# A paused group accepts tasks, reports the pause, and starts none.
run 0 group set later max_running=1 weight=3
run 0 group pause later
run 0 group list
has out '^later +0 .* 1 +3 +3 +10000 +1s +1d +yes +7d +paused( by .*)?$'
run 0 push later x
held=$(cat "$home/out")
start_worker later --slots 2 --exec cat
await 'the worker of a paused group is there' shows '^later[*] .* 1( *0)* +[0-9]+ [dh].*$' status
run 0 status
has out '^later\* +0 +1 '
run_briefly 124 'has not ended yet' wait "$held"
run 0 group resume later
run 0 wait "$held"
run 0 group list
has out '^later .* 3 +3 +10000 +1s +1d +yes +7d$'

# The author and the reason of a pause are stored, and survive a restart.
STINT_USER=ann run 0 group pause later --reason 'moving disks'
murder "$broker"
start_broker
run 0 group list
has out '^later .* paused by ann: "moving disks"$'
run 0 status
has out '^\*later, for '"$span"': paused by ann: "moving disks"$'
run 0 group list --json
has out '"paused_by":"ann","paused_reason":"moving disks","paused_at_ms":[0-9]+\}$'
run 65 group pause later --reason "$(printf 'two\nlines')"
has err 'the reason has at most 256 bytes, and the name of the user 64, of UTF-8 without control'
STINT_USER=$(printf '%065d' 0) run 65 group drain later
has err '^stint: .STINT_USER is a name of at most 64 bytes'
run 64 group resume later --reason x
has err '^stint: group resume: --reason is for pause and drain$'

# A draining group accepts no tasks, and completes the existing ones.
run 0 group drain later
run 0 group list
has out '^later .* paused, draining by '
run 75 push later y
has err '^stint: no task for group "later": the group drains: it accepts no tasks until'
has err '^       details: stint status      resume: stint group resume GROUP$'
run 75 map later --files a b
has err ': the group drains: it accepts no tasks until'
run 0 group resume later
run 0 push later y
held=$(cat "$home/out")
run 0 group drain later
run 0 wait "$held"
run 0 group resume later
run 0 push later --wait z
run 64 group set later weight=1001
has err 'weight is a number from 1 to 1000, or 0 for the broker.s default'
run 64 group paus later
has err 'did you mean "pause"'

# stint explain reports why tasks do not start.
run 0 push silent x
held=$(cat "$home/out")
run 0 push silent y
run 0 explain "$((held + 1))"
says out "$(sed -n 1p "$home/out")" '  no worker serves the group' \
    '  1 task is ahead of it in the queue' \
    '  the group is not paused; 0 running' \
    'try: stint-worker silent --exec COMMAND'
has out "^task $((held + 1)) \"silent\" ready, pushed $span ago, attempt 1 of [0-9]+\$"
STINT_USER=ann run 0 group pause silent --reason 'moving disks'
run 0 explain silent
has out '^group "silent": 2 ready, 0 delayed, 0 blocked, 0 running$'
has out '^  the group is paused by ann, for '"$span"': "moving disks"$'
has out '^try: stint group resume silent$'
run 0 explain "$held" --json
is_json
has out '"gates":\[\{"gate":"paused",.*"by":"ann","reason":"moving disks","since_ms":[0-9]+\}'
run 0 explain "$dead"
has out '^  it ended .* ago, dead after 1 attempt; it ran for .*; the broker keeps it for '
run 0 explain picky
has out '^[0-9]+ tasks? (is|are) dead: stint failures picky$'
run 0 push --delay 1h tomorrow x
run 0 explain tomorrow
has out '^  1 task waits for the end of a delay or back-off: stint ls --state delayed tomorrow$'
run 65 explain 999999
run 65 explain nothing
run 64 explain

# A drained worker completes its tasks, and exits.
start_worker leaving --name leaver --slots 1 --exec \
    "touch $home/busy; until [ -e $home/go ]; do sleep 0.02; done; cat"
leaver=$worker
run 0 push leaving x
held=$(cat "$home/out")
run 0 push leaving y
await 'the program runs' test -e "$home/busy"
run 0 worker
has out '^leaver .* busy$'
stint worker drain leaver --wait --json > "$home/live" 2> "$home/talk" &
alive[$!]=1 drainer=$!
await_from "$drainer" 'the worker is listed as draining' shows '^leaver .* draining$' worker
run 0 worker drain leaver
run 0 worker list
has out '^leaver +[0-9]+ +leaving +1 .* draining$'
run 0 worker --json
is_json
has out '"name":"leaver",.*"draining":1,"held_back":0,"until_ms":0\}$'
run 0 explain "$held"
has out 'attempt 1 is at worker leaver, for '
: > "$home/go"
ends_with 0 "$drainer" 'drain --wait'
[ "$(cat "$home/live")" = '{"workers":1}' ] || fail 'other words of drain --wait'
ends_with 0 "$leaver" 'a worker that drained'
run 0 result "$held"
run 0 ls leaving --state ready
has out "^ *$((held + 1)) "
run 0 explain "$((held + 1))"
has out '^  no worker serves the group; the last one, leaver, was heard '"$span"' ago$'
run 65 worker drain leaver
has err '^stint: no worker "leaver" is connected$'
run 64 worker drain
run 64 worker stop leaver
run 64 worker list --wait

start_worker leaving --name pool --min 2 --max 2 --exec cat
leaver=$worker
for name in pool pool/1 pool/2; do await "$name is there" is_connected $name; done
run 0 worker drain pool --wait
ends_with 0 "$leaver" 'a pool that drained'

# A map continues even if the group's limit is smaller than a push.
run 0 group set narrow max_tasks=5
start_worker narrow --slots 2 --exec cat
seq 1 300 > "$home/in"
run 0 map narrow "$home/in"
cmp "$home/out" "$home/in" || fail 'map through a narrow group is not what went in'

# A program reports its progress, and the last report is shown until it ends.
mkfifo "$home/turn"
start_worker pages --exec "echo nonsense >&3; echo progress 40.5 page 4 of 10 >&3; cat $home/turn"
run 0 push pages book
book=$(cat "$home/out")
await 'progress is shown' shows ^progress show "$book"
await 'a warning of nonsense' grep -q progress_ignored "$home/worker.log"
run 0 show "$book"
has out '^progress  40\.5 % \(page 4 of 10\), '"$span"' ago$'
run 0 show "$book" --json
is_json
has out '"progress":405,"note":"page 4 of 10","noted_ms":[0-9]+[,}]'
run 0 ls pages
has out "^ *$book +pages +running +1 +40\.5 % "
checks=$((checks + 1))
[ "$(grep -c 'progress_ignored.*nonsense' "$home/worker.log")" -eq 1 ] ||
    fail 'a line that says nothing is not warned of once'
echo read > "$home/turn"
run 0 wait "$book"
run 0 show "$book"
checks=$((checks + 1))
! grep -q '^progress' "$home/out" || fail 'a task that has ended shows progress'

#  ---------------------------------------------------------------------------------
#  A broker that is killed during a map

# The last task ends only after the kills.
start_worker slow --slots 2 --exec 'read -r n; sleep 0.005
    until [ "$n" != 300 ] || [ -e '"$home"'/killed ]; do sleep 0.02; done; echo "$n"'
seq 1 300 > "$home/in"
stint map slow "$home/in" > "$home/live" 2> "$home/err" &
alive[$!]=1 mapper=$!
for ((deaths = 1; deaths <= 3; deaths++)); do
    await_from "$mapper" 'more results' shows_lines $((deaths * 60))
    murder "$broker"
    start_broker
done
touch "$home/killed"
ends_with 0 "$mapper" 'map over the death of the broker'
cmp "$home/live" "$home/in" || fail 'results are lost or doubled'

# A broker without a store does not know the tasks after a restart.
murder "$broker"
start_broker --ephemeral
: > "$home/live"
stint map picky --unordered --files endless good > "$home/live" 2> "$home/talk" &
alive[$!]=1 mapper=$!
await_from "$mapper" 'the map knows that its tasks are accepted' shows_lines 1
murder "$broker"
start_broker --ephemeral
ends_with 65 "$mapper" 'map of a batch that is gone has another exit code'
has talk '^stint: batch batch-[0-9a-f]+: no such batch$'
says live good

# A schedule tells its next runs, and when it may surprise.
TZ=Europe/Berlin run 0 schedule set half small '30 */5 * * *'
has out '^half runs next at [0-9-]+ [0-9]+:30:00 UTC, in '
has out '^ +then at [0-9-]+ [0-9]+:30:00, [0-9-]+ [0-9]+:30:00, [0-9-]+ [0-9]+:30:00$'
has err 'not every 5 hours: each day restarts the count \(or .@every 5h.\)$'
has err 'times are in UTC; for local time: --zone Europe/Berlin$'
run 0 schedule set hourly small '*/90 * * * *'
has out '^ +then at [0-9-]+ [0-9]+:00:00, [0-9-]+ [0-9]+:00:00, [0-9-]+ [0-9]+:00:00$'
has err "not every 90 minutes: it matches only minute 0 of each hour \(or '@every 90m'\)$"
run 0 schedule remove hourly
run 64 schedule set never small '0 24 * * *'
has err "^ +as in: '0 0 \* \* \*'$"

# The hint of a client without a broker starts one that this client finds.
murder "$broker"
run_briefly 69 'start a broker: stint-broker  ' ping
begin_watched hinted stint-broker --ephemeral  # start_broker would add --listen
await 'the client finds this broker' answers
run_briefly 69 "start a broker: stint-broker --listen ipc://$home/other.sock  " \
    -b "ipc://$home/other.sock" ping

ends_with 69 "$longer" 'a ping without a broker'
has longer.log 'tried for ([6-9]|[0-9]{2,}) s'

echo "e2e_cli: ok: $checks checks"
