#!/bin/bash
#  Functions for all test scripts: a temporary directory, processes, brokers and waiting.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, from the root of the tree:   . tests/e2e/scene.sh NAME PROGRAM...
#
#    STINT_BIN     directory of the programs               (.build/release)
#    SEED          seed of the random choices              (1)
#    TEST_TIMEOUT  seconds after which a wait has hung     (see tests/tools.sh)
#    KEEP          1: keep the directory of the run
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
home=$(mktemp -d "${TMPDIR:-/tmp}/${scene#e2e_}-XXXX") || exit
export STINT_BROKER=ipc://$home/broker.sock
export LC_ALL=C
declare -A alive=()                   # running processes started by begin, by pid
declare -A watched=()                 # logs of the processes that must not fail, by pid
declare -A exit_codes=()              # of the processes in alive that have ended, by pid
noted_at=                             # second in which exit_codes was last updated
last=                                 # pid of the last process
brokers=()                            # pids of the brokers, by their numbers
broker_options=()                     # options for each broker
broker_wrapper=()                     # command that runs a broker, such as env NAME=VALUE
port_locks=()                         # files that reserve TCP ports
seed=${SEED:-1}
RANDOM=$seed
exec {silent}<> <(:)                   # a pipe without a writer

#  The pid of a process that has ended may soon belong to a process of another script.
is_child ()
{
    local stat
    { read -r stat < "/proc/$1/stat"; } 2> /dev/null && [[ ${stat##*) } == ?" $$ "* ]]
}

clean_up ()
{
    set +e
    trap - EXIT
    exec 2> /dev/null  # hides messages of the shell about killed processes
    for pid in "${!alive[@]}"; do
        is_child "$pid" || continue
        kill -CONT "$pid" 2> /dev/null
        kill -9 "$pid" 2> /dev/null
    done
    #  Wait only for the killed processes; others may never end
    [ ${#alive[@]} -eq 0 ] || wait "${!alive[@]}" 2> /dev/null
    [ -z "${mounted:-}" ] || umount -R "$mounted"
    rm -f "${port_locks[@]}"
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
    mapfile -t logs < <(ls -t "$home"/*.log 2> /dev/null)
    [ ${#logs[@]} -eq 0 ] || tail -n 20 "${logs[@]:0:5}"
    exit 1
}

#  Reports a check that cannot run on this machine; the script continues: skip_check REASON
skip_check ()
{
    echo "SKIP: $*"
}

#  Ends a script that cannot run on this machine: skip REASON
skip ()
{
    skip_check "$@"
    exit 77
}

#  Waits for some milliseconds. Tests may use this only between two checks of a condition,
#  or until the random time of a kill.
nap ()
{
    local rest
    printf -v rest '%d.%03d' $(($1 / 1000)) $(($1 % 1000))
    read -rt "$rest" -u "$silent" || true  # also with set -e
}

#  Repeats a command until it succeeds: await WHAT COMMAND... Fails at once if a watched
#  process fails, and otherwise after TEST_TIMEOUT.
await ()
{
    await_from '' "$@"
}

#  Like await, for a condition that one process must bring about before it ends:
#  await_from PID WHAT COMMAND...
await_from ()
{
    local await_pid=$1 await_what=$2 await_until=$((SECONDS + TEST_TIMEOUT)) await_error=''
    local await_ms=10
    shift 2
    #  The command runs once more after an error, because it may have become true meanwhile
    until "$@"; do
        [ -z "$await_error" ] || fail "$await_error: $await_what"
        #  A check often starts several processes, so the pauses grow with the wait
        nap $await_ms
        await_ms=$((await_ms < 200 ? await_ms * 5 / 4 : await_ms))
        [ "$SECONDS" -lt "$await_until" ] || await_error="not within $TEST_TIMEOUT s"
        [ -z "$await_pid" ] || ! has_ended "$await_pid" || await_error="process $await_pid ended before"
        [ "$noted_at" = "$SECONDS" ] || note_exit_codes
        check_watched
    done
}

#  Bash forgets an exit code when it uses the pid again, which can happen within a minute.
note_exit_codes ()
{
    local pid
    noted_at=$SECONDS
    [ "$BASHPID" = $$ ] || return 0
    for pid in "${!alive[@]}"; do
        [ -e "/proc/$pid" ] || reap "$pid" || true
    done
}

#  Waits for a process, and returns its exit code, also when it is called again.
reap ()
{
    local status=0
    if [ -z "${exit_codes[$1]:-}" ]; then
        wait "$1" 2> /dev/null || status=$?
        exit_codes[$1]=$status
    fi
    return "${exit_codes[$1]}"
}

#  Sets $await_error if a watched process has failed. A subshell cannot read exit codes.
check_watched ()
{
    local pid
    [ "$BASHPID" = $$ ] || return 0
    for pid in "${!watched[@]}"; do
        if [ -n "${alive[$pid]:-}" ] && has_ended "$pid"; then
            reap "$pid" || await_error="${watched[$pid]} exited with $? before"
        fi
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
    unset "exit_codes[$last]"
}

#  Like begin, for a server or a worker. Until `end`, `murder` or `unwatch` is called for the
#  process, each wait fails if the process has failed: begin_watched LOG COMMAND...
begin_watched ()
{
    begin "$@"
    watched[$last]=$1
}

#  Allows processes to fail: unwatch PID...
unwatch ()
{
    local pid
    for pid; do unset "watched[$pid]"; done
}

#  Starts a watched broker without waiting for it, and sets $broker to its pid:
#  launch_broker [NUMBER] [OPTION...]. Unless an option says otherwise, the broker listens at
#  $STINT_BROKER, and has $home/store and $home/broker.log. One of several brokers has a number:
#  it listens at $home/broker.NUMBER, has store.NUMBER and broker.NUMBER.log, and an entry in
#  $brokers. $broker_log replaces the name of the log.
#  shellcheck disable=SC2034,SC2120
launch_broker ()
{
    local number='' option previous='' store_flag listen_flag
    [[ ${1:-} != [0-9]* ]] || { number=$1; shift; }
    broker_endpoint=${number:+ipc://$home/broker.$number}
    : "${broker_endpoint:=$STINT_BROKER}"
    store_flag=(--store "$home/store${number:+.$number}") listen_flag=(--listen "$broker_endpoint")
    set -- "${broker_options[@]}" "$@"
    for option; do
        [[ $option != --store && $option != --ephemeral ]] || store_flag=()
        [ "$previous" != --listen ] || listen_flag=() broker_endpoint=$option
        previous=$option
    done
    begin_watched "${broker_log:-broker${number:+.$number}}" "${broker_wrapper[@]}" \
        stint-broker "${store_flag[@]}" "${listen_flag[@]}" "$@"
    broker=$last
    [ -z "$number" ] || brokers[number]=$last
}

#  Like launch_broker, and waits until the broker answers.
#  shellcheck disable=SC2120
start_broker ()
{
    launch_broker "$@"
    STINT_BROKER=$broker_endpoint await_from "$broker" 'the broker answers' answers
}

#  Starts a watched stint-worker, and sets $worker to its pid: start_worker GROUP OPTION...
#  shellcheck disable=SC2034
start_worker ()
{
    begin_watched worker stint-worker "$@"
    worker=$last
}

#  Sets $port to the first of twenty TCP ports that no other script uses meanwhile: a lock on
#  a file belongs to the script and its processes. The ports are below 32768, because the
#  kernel assigns ports from there on to other connections.
take_ports ()
{
    local number=$$ lock file
    while :; do
        port=$((20000 + number++ % 600 * 20))
        file=/tmp/stint-ports-$port
        #  The previous holder may have removed the file after it was opened here
        { exec {lock}> "$file"; } 2> /dev/null && flock -n "$lock" &&
            [ "$file" -ef "/dev/fd/$lock" ] && break
    done
    port_locks+=("$file")
}

#  Kills a process with SIGKILL.
murder ()
{
    { [ -z "${exit_codes[$1]:-}" ] && kill -9 "$1"; } || fail "process $1 has ended by itself"
    wait "$1" 2> /dev/null
    unset "alive[$1]" "watched[$1]"
}

#  Waits for the end of a process, and sets $code to its exit code: end PID
end ()
{
    unwatch "$1"
    await "process $1 ends" has_ended "$1"
    reap "$1"
    # Read by the scripts that source this file.
    # shellcheck disable=SC2034
    code=$?
    unset "alive[$1]" "exit_codes[$1]"
}

has_ended ()
{
    local state
    [ -z "${exit_codes[${1:-0}]:-}" ] || [ -z "${alive[$1]:-}" ] || return 0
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

#  Runs stint without its short default time-out.
ask ()
{
    stint --timeout "${TEST_TIMEOUT}s" "$@"
}

#  Succeeds if the broker answers at once; only for use with await.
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

#  Prints a number of the broker's status; of the last group, if groups have it: status NAME
status ()
{
    ask --json status 2> /dev/null | number "$1"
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
