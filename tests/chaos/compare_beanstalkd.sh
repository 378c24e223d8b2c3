#!/bin/bash
#  Compares the tasks that beanstalkd and stint lose after one disk error and a kill.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/chaos/compare_beanstalkd.sh     make compare installs beanstalkd first
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    TASKS        number of tasks, pushed one after another                 (5000)
#    NTH          number of the write after the start that fails once with EIO   (500)
#
#  Both servers sync to disk before they answer (beanstalkd: -b DIR -f0). io_fault.so
#  makes one write fail. Then the server is killed with SIGKILL and restarted without the
#  fault, and the acknowledged tasks are compared with the existing ones. Exits with 1 if
#  stint has lost an acknowledged task. Uses only the loopback interface, and kills only
#  its own processes.

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh compare_beanstalkd crash_push io_fault.so
tasks=${TASKS:-5000}
nth=${NTH:-500}
ln -s "$bin/io_fault.so" "$home"  # LD_PRELOAD cannot hold a space
command -v beanstalkd > /dev/null || PATH=$PATH:/usr/sbin
command -v beanstalkd > /dev/null || fail 'there is no beanstalkd; make compare installs it'
version=$(beanstalkd -v | tr -dc '0-9.')

#  Sets $faulty to a wrapper that makes one write to a file below a directory fail: plan_fault DIR.
#  The number of writes during a start without a fault is in $writes.
plan_fault ()
{
    mkdir -p "$1"
    faulty=(env LD_PRELOAD="$home/io_fault.so" IO_FAULT_PATH="$1" IO_FAULT_COUNT="$home/count"
        IO_FAULT_NTH=$((writes ? writes + nth : 0)) 'IO_FAULT_CALL=write,pwrite,writev,pwritev')
}

#  Counts the writes that a server makes until it answers for the first time.
count_start ()
{
    murder "$last"
    writes=$(cat "$home/count")
    rm -r "$1"
}

#  ---------------------------------------------------------------------------------
#  beanstalkd

#  Connects to beanstalkd and waits until it answers, because it already listens before
#  its log is ready. The first attempt runs in a subshell, because a failed connection may
#  end the shell.
dial ()
{
    local reply
    (exec 3<> "/dev/tcp/127.0.0.1/$port") 2> /dev/null || return 1
    exec 3<> "/dev/tcp/127.0.0.1/$port"
    printf 'ignore default\r\n' >&3
    read -rt "$TEST_TIMEOUT" reply <&3 && [ "$reply" = $'NOT_IGNORED\r' ]
}

#  Starts beanstalkd on a free port: start_beanstalkd [COMMAND...], where COMMAND is a
#  wrapper.
start_beanstalkd ()
{
    take_ports
    begin_watched beanstalkd "$@" beanstalkd -l 127.0.0.1 -p "$port" -b "$home/binlog" -f0
    await 'beanstalkd answers' dial
}

#  Pushes all jobs to beanstalkd, with their numbers as bodies, and writes the numbers of
#  the acknowledged jobs to a file. Sends a hundred jobs at a time, because single jobs
#  would be delayed by 40 ms.
put_all ()
{
    local number=1 answered=1 reply puts
    while [ $number -le "$tasks" ]; do
        puts=''
        for (( ; number <= tasks && number < answered + 100; number++)); do
            puts+="put 0 0 60 ${#number}"$'\r\n'"$number"$'\r\n'
        done
        printf '%s' "$puts" >&3
        for (( ; answered < number; answered++)); do
            read -rt "$TEST_TIMEOUT" reply <&3 || fail "beanstalkd does not answer put $answered"
            case $reply in
            INSERTED*) echo $answered >> "$home/inserted" ;;
            *) echo "$answered ${reply%% *}" >> "$home/others" ;;
            esac
        done
    done
}

#  Reserves all jobs that exist in beanstalkd, and writes their numbers to a file.
reserve_all ()
{
    local reply id body
    while printf 'reserve-with-timeout 0\r\n' >&3 && read -rt "$TEST_TIMEOUT" reply id _ <&3; do
        [ "$reply" = RESERVED ] || break
        read -rt "$TEST_TIMEOUT" body <&3
        echo "${body%$'\r'}" >> "$home/reserved"
        printf 'delete %s\r\n' "$id" >&3
        read -rt "$TEST_TIMEOUT" reply <&3
    done
}

#  Prints how many lines of the first file are missing in the second file.
missing ()
{
    comm -23 <(sort "$1") <(sort "$2") | wc -l
}

run_beanstalkd ()
{
    writes=0
    : > "$home/others"
    plan_fault "$home/binlog"
    start_beanstalkd "${faulty[@]}"
    exec 3>&-
    count_start "$home/binlog"
    plan_fault "$home/binlog"
    start_beanstalkd "${faulty[@]}"
    put_all
    [ "$(cat "$home/count")" -ge $((writes + nth)) ] || fail 'beanstalkd did not write so often'
    has_ended "$last" && fail 'beanstalkd has ended by itself'
    exec 3>&-
    murder "$last"
    start_beanstalkd
    reserve_all
    exec 3>&-
    murder "$last"
    theirs_accepted=$(wc -l < "$home/inserted")
    theirs_kept=$(wc -l < "$home/reserved")
    theirs_lost=$(missing "$home/inserted" "$home/reserved")
}

#  ---------------------------------------------------------------------------------
#  stint

list_all ()
{
    local after=0
    : > "$home/kept"
    while stint --timeout "${TEST_TIMEOUT}s" --json ls compare --limit 1000 --after "$after" \
        > "$home/page" 2> /dev/null &&
        grep -q '"task"' "$home/page"; do
        sed -n 's/.*"task":\([0-9]*\).*/\1/p' "$home/page" >> "$home/kept"
        after=$(tail -n 1 "$home/kept")
    done
}

run_stint ()
{
    local pusher
    writes=0
    plan_fault "$home/store"
    broker_wrapper=("${faulty[@]}")
    start_broker
    count_start "$home/store"
    plan_fault "$home/store"
    broker_wrapper=("${faulty[@]}")
    start_broker
    begin push crash_push "$STINT_BROKER" compare "$tasks" "$home/accepted"
    pusher=$last
    end "$broker"
    ours_code=$code
    ours_first=$(wc -l < "$home/accepted")
    #  The same client continues with the restarted broker
    broker_wrapper=()
    start_broker
    end "$pusher"
    [ "$code" -eq 0 ] || fail "$(tail -n 1 "$home/push.log")"
    murder "$broker"
    start_broker
    list_all
    murder "$last"
    ours_accepted=$(wc -l < "$home/accepted")
    ours_kept=$(wc -l < "$home/kept")
    ours_lost=$(missing "$home/accepted" "$home/kept")
}

#  ---------------------------------------------------------------------------------

line ()
{
    printf '| %-35s | %-23s | %-24s |\n' "$1" "$2" "$3"
}

run_beanstalkd
run_stint
read -r theirs_first theirs_reply < "$home/others"
line "one write of the log fails with EIO" "beanstalkd $version -f0" "$(stint --version)"
line --- --- ---
line "acknowledged before that, of $tasks" "$((theirs_first - 1))" "$ours_first"
line 'what it does' "answers $theirs_reply, goes on" "stops with exit code $ours_code"
line 'acknowledged in the end' "$theirs_accepted" "$ours_accepted, once started again"
line 'found after kill -9 and a restart' "$theirs_kept" "$ours_kept"
line '**acknowledged and lost**' "**$theirs_lost**" "**$ours_lost**"
[ "$ours_code" -eq 74 ] || fail "the broker ended with exit code $ours_code, not 74"
[ "$ours_lost" -eq 0 ] || fail "stint has lost $ours_lost"
