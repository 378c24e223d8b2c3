#!/bin/bash
#  Functions for all tests/e2e/e2e_*.sh: a temporary directory, processes and waiting.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, from the root of the tree:   . tests/e2e/scene.sh NAME PROGRAM...
#
#    STINT_BIN    directory of the programs  (.build/release)
#    SEED         repeats the random choices of a run
#    KEEP         1: keep the directory of the run
#
#  Sets $bin, $home (a directory that is removed at the end) and $STINT_BROKER (a socket in
#  it). Only processes started by `begin` are killed.

. tests/tools.sh

scene=$1
shift
bin=${STINT_BIN:-$PWD/.build/release}
PATH=$bin:$PATH
for program in stint stint-broker stint-worker "$@"; do
    [ -e "$bin/$program" ] || { echo "$scene: no $bin/$program; make scenes" >&2; exit 1; }
done
home=$(mktemp -d "/tmp/stint-${scene#e2e_}-XXXXXX") || exit
export STINT_BROKER=ipc://$home/broker.sock
export LC_ALL=C
declare -A alive=()                   # running processes started by begin, by pid
last=                                 # pid of the last process
seed=${SEED:-$(od -An -N2 -tu2 /dev/urandom)}
seed=${seed// /}
RANDOM=$seed
exec {silent}<> <(:)                   # a pipe without a writer

clean_up ()
{
    set +e
    trap - EXIT
    exec 2> /dev/null  # hides messages of the shell about killed processes
    for pid in "${!alive[@]}"; do
        kill -CONT "$pid" 2> /dev/null
        kill -9 "$pid" 2> /dev/null
    done
    #  Wait only for the killed processes; others may never end
    [ ${#alive[@]} -eq 0 ] || wait "${!alive[@]}" 2> /dev/null
    [ -z "${mounted:-}" ] || umount "$mounted"
    if [ "${KEEP:-0}" = 1 ]; then echo "kept: $home"; else rm -rf "$home"; fi
}
trap clean_up EXIT
trap 'exit 143' TERM
trap 'exit 130' INT

fail ()
{
    echo "$scene: FAILED: $* (SEED=$seed)"
    stint --timeout 1s --json status 2> /dev/null
    stint --timeout 1s --json ls 2> /dev/null | head -n 5
    local logs
    mapfile -t logs < <(ls -t "$home"/*.log)
    tail -n 20 "${logs[@]:0:5}"
    exit 1
}

#  Waits for some milliseconds. Tests may use this only between two checks of a condition,
#  or until the random time of a kill.
nap ()
{
    local rest
    printf -v rest '%d.%03d' $(($1 / 1000)) $(($1 % 1000))
    read -rt "$rest" -u "$silent" || true  # also with set -e
}

#  Repeats a command until it succeeds: await SECONDS WHAT COMMAND... The seconds are those
#  of an idle machine. Three times as many may pass, because other tests run beside this one.
await ()
{
    local seconds=$(($1 * 3)) what=$2 until=$((${EPOCHREALTIME/./} + $1 * 3000000))
    shift 2
    until "$@"; do
        [ "${EPOCHREALTIME/./}" -lt "$until" ] || fail "not within $seconds s: $what"
        nap 10
    done
}

#  Starts a process, and appends its output to a log: begin LOG COMMAND...
begin ()
{
    local log=$home/$1.log
    shift
    "$@" < /dev/null >> "$log" 2>&1 &
    last=$!
    alive[$last]=1
}

#  Sets $port to the first of twenty TCP ports that no other script uses meanwhile: a lock on
#  a file belongs to the script and its processes. The ports are below 32768, because the
#  kernel assigns ports from there on to other connections.
take_ports ()
{
    local number=$$ lock
    while :; do
        port=$((20000 + number % 600 * 20))
        { exec {lock}> "/tmp/stint-ports-$port"; } 2> /dev/null && flock -n "$lock" && return
        number=$((number + 1))
    done
}

#  Kills a process with SIGKILL.
murder ()
{
    kill -9 "$1" || fail "process $1 has ended by itself"
    wait "$1" 2> /dev/null
    unset "alive[$1]"
}

#  Waits for the end of a process, and sets $code to its exit code: end SECONDS PID
end ()
{
    await "$1" "process $2 ends" has_ended "$2"
    wait "$2" 2> /dev/null
    # Read by the scripts that source this file.
    # shellcheck disable=SC2034
    code=$?
    unset "alive[$2]"
}

has_ended ()
{
    local state
    { read -r state < "/proc/$1/stat"; } 2> /dev/null || return 0
    state=${state##*) }
    [ "${state%% *}" = Z ]
}

#  Sets $found to a value from a process's memory status, in KiB: memory PID NAME
# shellcheck disable=SC2034
memory ()
{
    local name rest
    found=0
    while read -r name rest _; do
        [ "$name" != "$2:" ] || found=$rest
    done < "/proc/$1/status"
}

#  Sets $used to a process's CPU time in milliseconds: processor PID
processor ()
{
    local fields
    read -r fields < "/proc/$1/stat"
    # shellcheck disable=SC2086
    set -- ${fields##*) }
    # Read by the scripts that source this file.
    # shellcheck disable=SC2034
    used=$(((${12} + ${13}) * 1000 / $(getconf CLK_TCK)))
}

#  Sets $drawn to a random number below a limit: chance LIMIT
chance ()
{
    # Read by the scripts that source this file.
    # shellcheck disable=SC2034
    drawn=$(((RANDOM << 15 | RANDOM) % $1))
}

#  Succeeds when the broker answers.
answers ()
{
    stint --timeout 1s -q ping > /dev/null 2>&1
}

#  Prints a number from JSON: number NAME < JSON
number ()
{
    sed -n "s/.*\"$1\":\([0-9]*\).*/\1/p" | head -n 1
}

#  Runs a command, keeps its output in $home/said and its exit code in $code, and succeeds if
#  a line of the output matches: says PATTERN COMMAND...
# shellcheck disable=SC2034
says ()
{
    local pattern=$1
    shift
    "$@" > "$home/said" 2>&1
    code=$?
    grep -q -- "$pattern" "$home/said"
}

#  Prints a number of the broker's status, or nothing if it does not answer: status NAME
status ()
{
    stint --timeout 2s --json status 2> /dev/null | number "$1"
}

#  Succeeds if a field of the broker's status has the given value: status_is NAME NUMBER
status_is ()
{
    [ "$(status "$1")" = "$2" ]
}

#  Counts matching lines of a log: count_log LOG PATTERN
count_log ()
{
    [ ! -e "$home/$1.log" ] || grep -c -- "$2" "$home/$1.log"
}
