#!/bin/bash
#  Makes the broker's disk fail; expects one clear message, exit code 74, no lost task.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#    SEED         repeats the choice of failing calls
#
#  A client pushes tasks, in half of the cases with workers running. The n-th write or sync
#  of the store fails (io_fault.h), once or from then on. The broker must exit at once, with
#  one line of error and exit code 74. The tasks that it had accepted are compared with
#  those that it finds after a restart. Then the client continues, and each of its tasks
#  must get exactly one correct result.
#
#  In the second part a small tmpfs stays full. The broker must continue, refuse tasks until
#  workers have made room, survive a kill, and complete each task exactly once.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_faults crash_client crash_worker io_fault.so
TASKS=6000 MANY=14000
WRITES=write,pwrite,writev,pwritev SYNCS=fdatasync,fsync,msync
broker='' client='' workers=()
lives=0 cases=0 skipped=''
store=$home/store

#  Starts the broker, with a new log each time: start_broker [VARIABLE=VALUE...]
start_broker ()
{
    lives=$((lives + 1))
    begin "broker.$lives" env "$@" stint-broker --store "$store" --listen "$STINT_BROKER" \
        --heartbeat 250ms
    broker=$last
}

log_has ()
{
    grep -qs "$1" "$home/broker.$lives.log"
}

is_ready_or_dead ()
{
    has_ended "$broker" || log_has broker.ready
}

read_progress ()
{
    accepted=0 taken=0
    [ ! -s "$home/progress" ] || read -r _ accepted taken < "$home/progress"
}

start_client ()
{
    rm -f "$home/progress"
    begin client crash_client "$STINT_BROKER" faults "$1" "$seed" "$home/progress" \
        "$home/ends" "$1" flush
    client=$last
}

start_workers ()
{
    for _ in 1 2; do
        begin worker crash_worker "$STINT_BROKER" faults 64 "$home/starts"
        workers+=("$last")
    done
}

#  Succeeds if the client has not received any new result for a moment.
client_is_quiet ()
{
    local before
    read_progress
    before="$accepted $taken"
    nap 100
    read_progress
    [ "$before" = "$accepted $taken" ]
}

#  Expects exit code 74, and one line with the reason: expect_death CASE
expect_death ()
{
    local log=$home/broker.$lives.log lines
    end "$broker"
    [ "$code" -eq 74 ] || fail "$1: the broker ended with exit code $code"
    lines=$(grep -vc -e ' info ' -e ' warning ' "$log")
    [ "$lines" -eq 1 ] || fail "$1: $lines lines of error: $(cat "$log")"
    tail -n 1 "$log" | grep -q "$store" || fail "$1: the last line does not name the store"
}

#  Restarts the broker, which must have all accepted tasks and complete them.
expect_recovery ()
{
    local held
    await 'the client is quiet' client_is_quiet
    kill -STOP "$client"
    read_progress
    start_broker
    await 'the broker is up again' is_ready_or_dead
    log_has broker.ready || fail "$1: the broker does not start: $(cat "$home/broker.$lives.log")"
    held=$(sed -n 's/.*broker.ready.* tasks=\([0-9]*\).*/\1/p' "$home/broker.$lives.log")
    [ "$held" -ge $((accepted - taken)) ] ||
        fail "$1: $accepted accepted, $taken collected, but $held held"
    kill -CONT "$client"
    [ ${#workers[@]} -gt 0 ] || start_workers
    end "$client"
    [ "$code" -eq 0 ] || fail "$1: $(tail -n 1 "$home/client.log")"
    client=''
    printf '%-44s accepted %5d  held %5d\n' "$1" "$accepted" "$held"
    cases=$((cases + 1))
}

#  Stops the workers and the broker, and deletes the store.
clear_stage ()
{
    for pid in "${workers[@]}"; do
        murder "$pid"
    done
    workers=()
    kill -TERM "$broker"
    end "$broker"
    [ "$code" -eq 0 ] || fail "the broker ended with exit code $code"
    rm -rf "${store:?}"/*
}

#  Tests one fault: fault CALLS NTH ERRNO FOREVER WORKERS
fault ()
{
    local name="$1 $2 $3"
    [ "$4" = 0 ] || name+=' for ever'
    [ "$5" = 0 ] || name+=', workers'
    mkdir -p "$store"
    start_broker LD_PRELOAD="$bin/io_fault.so" IO_FAULT_PATH="$store" IO_FAULT_CALL="$1" \
        IO_FAULT_NTH="$2" IO_FAULT_ERRNO="$3" IO_FAULT_FOREVER="$4" \
        IO_FAULT_COUNT="$home/count"
    await "$name: the broker starts" is_ready_or_dead
    start_client $TASKS
    [ "$5" = 0 ] || start_workers
    expect_death "$name"
    expect_recovery "$name"
    clear_stage
}

all_accepted ()
{
    read_progress
    [ "$accepted" -eq $TASKS ]
}

#  Counts the calls in a run without faults: $pushing when all tasks are accepted, $working
#  when all have ended: count CALLS
count ()
{
    mkdir -p "$store"
    start_broker LD_PRELOAD="$bin/io_fault.so" IO_FAULT_PATH="$store" IO_FAULT_CALL="$1" \
        IO_FAULT_COUNT="$home/count"
    start_client $TASKS
    await 'all tasks are accepted' all_accepted
    pushing=$(cat "$home/count")
    start_workers
    end "$client"
    [ "$code" -eq 0 ] || fail "without a fault: $(tail -n 1 "$home/client.log")"
    working=$(cat "$home/count")
    echo "$1: $pushing calls to accept $TASKS tasks, $working to end them"
    clear_stage
}

#  Chooses at random which disk call will fail, among the calls that a run makes. With
#  workers there may be fewer calls than were counted: draw WORKERS
draw ()
{
    chance $(($([ "$1" = 1 ] && echo "$((working / 2))" || echo "$pushing") / 2))
    drawn=$((drawn + 3))
}

disk_is_full ()
{
    log_has store.full
}

#  Creates a small file system, and fills it with another file.
fill_disk ()
{
    store=$home/disk/store
    mkdir "$home/disk"
    if ! mount -t tmpfs -o size=16m tmpfs "$home/disk" 2> /dev/null; then
        skipped=', no full disk: a tmpfs cannot be mounted here'
        return
    fi
    mounted=$home/disk
    mkdir "$store"
    start_broker
    await 'the broker starts' is_ready_or_dead
    head -c 32M /dev/zero > "$home/disk/others" 2> /dev/null
    start_client $MANY
    await 'the disk is full' disk_is_full
    read_progress
    start_workers
    nap 1000
    murder "$broker"
    start_broker
    await 'the broker is up again on the full disk' is_ready_or_dead
    end "$client"
    [ "$code" -eq 0 ] || fail "full disk: $(tail -n 1 "$home/client.log")"
    client=''
    clear_stage
    echo "full disk: $accepted accepted before it was full, and $MANY ended on it"
}

for calls_of in $WRITES $SYNCS; do
    count "$calls_of"
    fault "$calls_of" 1 EIO 1 0
    fault "$calls_of" 2 EIO 0 0
    fault "$calls_of" 6 ENOSPC 0 1
    for work in 0 1; do
        draw $work
        fault "$calls_of" $drawn EIO 0 $work
        draw $work
        fault "$calls_of" $drawn EIO 1 $work
    done
    draw 1
    fault "$calls_of" $drawn ENOSPC 1 1
done
fill_disk
echo "$cases faults of the disk, one line and exit code 74 each, nothing accepted lost$skipped"
