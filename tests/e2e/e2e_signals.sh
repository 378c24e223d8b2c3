#!/bin/bash
#  Tests that signals end every waiting command and its tasks, also in a container.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_signals
. tests/e2e/patience.sh
checks=0

start_broker
start_worker commands --exec 'stint execute'

#  Succeeds when a group has the given number of tasks in a state: are GROUP STATE COUNT
are ()
{
    [ "$(stint --json ls "$1" | grep -c "\"state\":\"$2\"")" = "$3" ]
}

#  After a signal, a command that `stint run` has started at a worker must end as a local
#  command does.
for signal in INT TERM HUP; do
    begin run env --default-signal="$signal" stint run sh -c 'echo > "$0"; exec sleep 1000' "$home/$signal"
    run=$last
    await_from "$run" 'the command has begun' [ -e "$home/$signal" ]
    kill "-$signal" "$run"
    end "$run"
    [ "$code" -eq $((128 + $(kill -l "$signal"))) ] || fail "SIG$signal ends stint run with $code"
    checks=$((checks + 1))
    await "its command has ended by SIG$signal" are commands cancelled "$checks"
done
echo "ok: stint run ends its command by Ctrl-C, SIGTERM and SIGHUP"

#  If the parent process ignores a signal, stint must ignore it, too, as nohup requires.
begin hold env --ignore-signal=HUP stint push slow x --wait
push=$last
await_from "$push" 'a task waits' are slow ready 1
kill -HUP "$push"
kill -TERM "$push"
end "$push"
[ "$code" -eq 143 ] || fail "SIGTERM ends stint push --wait with $code, and SIGHUP was ignored"

begin_watched nohup env --ignore-signal=HUP stint-worker nohup --exec cat
worker=$last
[ "$(stint push nohup x --wait)" = x ] || fail 'the worker under nohup'
kill -HUP "$worker"
[ "$(stint push nohup y --wait)" = y ] || fail 'SIGHUP has ended a worker under nohup'
echo 'ok: programs that nohup has started ignore SIGHUP'

#  When a terminal is closed, the kernel sends SIGHUP only to the leader of its session. The
#  command under a lock must end, too, and release it: the lock of a lost holder stays taken.
begin terminal script -qec "exec stint lock tty --delay 1h -- sh -c 'echo > $home/tty; exec sleep 1000'" /dev/null
await_from "$last" 'the command has the lock' [ -e "$home/tty" ]
murder "$last"
stint lock tty --wait "${TEST_TIMEOUT}s" -- true || fail 'the lock is held without a terminal'
echo 'ok: a closed terminal ends the command under a lock'

#  Succeeds when the first process of the container waits for a signal.
waits ()
{
    first=
    { read -r first _ < "/proc/$box/task/$box/children"; } 2> /dev/null
    [ -n "$first" ] && grep -qs poll "/proc/$first/wchan"
}

#  The kernel ignores signals without a handler for the first process of a container.
task=$(stint push slow y) || fail 'push'
seq 3 > "$home/list"
commands=("push slow x --wait" "map slow $home/list" "run --group slow true" "wait $task"
    "logs -f $task" "status --watch" "lock busy -- sleep 1000")
container=(unshare --user --map-root-user --pid --fork --kill-child)
if ! "${container[@]}" true 2> /dev/null; then
    skip_check 'signals in a container need user and process namespaces'
    commands=()
fi
for command in "${commands[@]}"; do
    # shellcheck disable=SC2086
    begin box "${container[@]}" stint --timeout 1h $command
    box=$last
    await_from "$box" "$command: it waits" waits
    kill -TERM "$first"
    end "$box"
    checks=$((checks + 1))
done
echo "$checks commands that wait, ended by a signal: none is left"
