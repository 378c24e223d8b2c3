#!/bin/bash
#  Tests that stint run passes on output of any size, at the pace of its reader.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                 (.build/release)
#
#  Tier: system

#  The commands expand their own variables.
#  shellcheck disable=SC2016
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_run
. tests/e2e/patience.sh

#  Starts stint run, and sets $runner to its pid: start_run OUTPUT ARGUMENT...
start_run ()
{
    env --default-signal=INT stint run "${@:2}" > "$1" 2> "$home/talk" &
    alive[$!]=1 runner=$!
}

#  Expects the exit code of the last start_run: ends_with CODE
ends_with ()
{
    end "$runner"
    [ "$code" = "$1" ] || fail "stint run ended with $code, not $1: $(head -c 999 "$home/talk")"
}

#  Succeeds if a process has written 8 MiB, and waits for its reader: is_held FILE_WITH_PID
is_held ()
{
    local pid
    [ -s "$1" ] && pid=$(< "$1") && [ "$(sed -n 's/^wchar: //p' "/proc/$pid/io")" -ge 8000000 ] &&
        grep -q '^State:.S' "/proc/$pid/status"
}

is_small ()
{
    memory "$2" VmHWM
    [ "$found" -lt 60000 ] || fail "$1 has used $found KiB"
}

start_broker
start_worker commands --exec 'stint execute'
mkfifo "$home/first" "$home/pipe"
lines=10000000  # 79 MB, which is more than a result can have
wanted=$(seq $lines | cksum)

#  A reader that pauses holds up the command, and gets every byte, also across a restart of
#  the broker and while somebody else looks at the output.
start_run "$home/first" sh -c 'echo $$ > "$0"; exec seq "$1"' "$home/slow" $lines
exec {reader}< "$home/first"
await_from "$runner" 'the command waits for the reader' is_held "$home/slow"
await 'the output can be seen' says '^[0-9]' stint logs --output 1
murder "$broker"
start_broker
head -c 70000000 <&"$reader" > "$home/out"
is_small 'the client' "$runner"
[ "$(cat "$home/out" - <&"$reader" | cksum)" = "$wanted" ] || fail 'the output has changed'
exec {reader}<&-
ends_with 0
is_small 'the worker' "$worker"
is_small 'the broker' "$broker"

#  Standard error counts, too, and the exit code comes behind it.
start_run "$home/out" sh -c 'seq "$0" >&2; echo end; exit 3' $lines
ends_with 3
[ "$(grep -x '[0-9]*' "$home/talk" | cksum)" = "$wanted" ] || fail 'standard error has changed'
[ "$(< "$home/out")" = end ] || fail 'the last line is missing'

#  An endless command ends with its reader, with a full disk, and by Ctrl-C while nobody reads.
start_run "$home/pipe" sh -c 'echo $$ > "$0"; exec yes' "$home/endless"
head -n 1 "$home/pipe" > /dev/null
ends_with 74
await 'the command without a reader ends' has_ended "$(< "$home/endless")"
start_run /dev/full yes
ends_with 74
[ "$(grep -c 'cannot write to standard output: No space' "$home/talk")" = 1 ] ||
    fail "of a full disk: $(< "$home/talk")"
start_run "$home/pipe" sh -c 'echo $$ > "$0"; exec yes' "$home/unread"
exec {reader}< "$home/pipe"
await_from "$runner" 'the command waits for the reader' is_held "$home/unread"
kill -INT "$runner"
ends_with 130
exec {reader}<&-
await 'the interrupted command ends' has_ended "$(< "$home/unread")"

#  A worker that shuts down returns its task, which runs again under the number of the same
#  attempt. Its output is printed from the beginning, whether it is short or long.
for count in 3 $lines; do
    rm -f "$home/once" "$home/out"
    start_run "$home/out" sh -c \
        '[ -e "$0" ] && exec seq "$1"; touch "$0"; echo 0; exec sleep 9999' "$home/once" "$count"
    await_from "$runner" 'the first output' test -s "$home/out"
    kill "$worker"
    await 'the worker drains' says ' draining$' stint worker list
    kill "$worker"
    end "$worker"
    start_worker commands --exec 'stint execute'
    ends_with 0
    seq 0 "$count" | cmp - "$home/out" || fail "the output of two runs is mixed"
    grep -q 'it runs again, from its beginning' "$home/talk" || fail "no notice: $(< "$home/talk")"
done

#  An endless command does not outlive a killed worker.
start_run /dev/null sh -c 'echo $$ > "$0"; exec yes' "$home/orphan"
await_from "$runner" 'the command begins' test -s "$home/orphan"
murder "$worker"
await 'the command without a worker ends' has_ended "$(< "$home/orphan")"
kill -INT "$runner"
ends_with 130
start_worker commands --exec 'stint execute'

#  With --attempts a failed command runs again, with its input: attempt STATUS GOOD OPTION...
attempt ()
{
    rm -f "$home/runs"
    echo input | stint run --stdin --backoff 1ms "${@:3}" -- sh -c \
        'cat >> "$0"; run=$(wc -l < "$0"); echo "$run"; [ "$run" = "$2" ] || exit "$1"' \
        "$home/runs" "$1" "$2" 2> "$home/talk" | tr '\n' ' '
    echo "ends with ${PIPESTATUS[1]}"
}
[ "$(attempt 3 never --attempts 3)" = '1 2 3 ends with 3' ] || fail "three attempts: $(< "$home/talk")"
[ "$(attempt 3 2 --attempts 3)" = '1 2 ends with 0' ] || fail "a second attempt: $(< "$home/talk")"
[[ $(attempt 3 2 --attempts 3 --json) == *'"exit":0,"output":"1\n2\n"'* ]] || fail 'attempts in JSON'
[[ $(attempt 65 2 --attempts 3) = '1 ends with 65' && $(< "$home/talk") = *'rules out'* ]] ||
    fail "a final exit code: $(< "$home/talk")"
[[ $(attempt 3 2) = '1 ends with 3' && $(< "$home/talk") = *'no effect without --attempts'* ]] ||
    fail "one attempt: $(< "$home/talk")"

#  Where the output is not streamed, the message names the reason.
start_run "$home/out" --json seq $lines
ends_with 1
grep -q 'longer than 64 MiB, the limit with --json' "$home/talk" ||
    fail "of --json: $(< "$home/talk")"
mkdir "$home/results"
start_worker kept --results "$home/results" --exec 'stint execute'
start_run "$home/out" -g kept true
ends_with 65
grep -q 'without --results' "$home/talk" || fail "of --results: $(< "$home/talk")"
echo "run: 79 MB to a slow reader and to standard error, lost readers, second runs; $SECONDS s"
