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
#  Needs: mount

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_faults crash_client crash_worker io_fault.so
TASKS=6000 MANY=14000
WRITES=write,pwrite,writev,pwritev SYNCS=fdatasync,fsync,msync
broker='' client='' workers=()
lives=0 cases=0
store=$home/store
ln -s "$bin/io_fault.so" "$home"  # LD_PRELOAD cannot hold a space

#  Starts the broker, with a new log each time: next_broker [VARIABLE=VALUE...]
next_broker ()
{
    lives=$((lives + 1))
    broker_wrapper=(env "$@") broker_log=broker.$lives
    launch_broker --store "$store" --heartbeat 250ms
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
    begin_watched client crash_client "$STINT_BROKER" faults "$1" "$seed" "$home/progress" \
        "$home/ends" "$1" flush
    client=$last
}

start_workers ()
{
    for _ in 1 2; do
        begin_watched worker crash_worker "$STINT_BROKER" faults 64 "$home/starts"
        workers+=("$last")
    done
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
    kill -STOP "$client"
    read_progress
    next_broker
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
    next_broker LD_PRELOAD="$home/io_fault.so" IO_FAULT_PATH="$store" IO_FAULT_CALL="$1" \
        IO_FAULT_NTH="$2" IO_FAULT_ERRNO="$3" IO_FAULT_FOREVER="$4" \
        IO_FAULT_COUNT="$home/count"
    unwatch "$broker"
    await "$name: the broker starts" is_ready_or_dead
    start_client $TASKS
    [ "$5" = 0 ] || start_workers
    expect_death "$name"
    expect_recovery "$name"
    clear_stage
}

has_results ()
{
    read_progress
    [ "$taken" -ge "$1" ]
}

#  Runs without faults, and sets $certain to a number of calls that every run makes: count CALLS.
#  After the start, each chunk of 64 tasks needs two writes. Only the first sync is certain,
#  because LMDB commits at intervals.
count ()
{
    mkdir -p "$store"
    next_broker LD_PRELOAD="$home/io_fault.so" IO_FAULT_PATH="$store" IO_FAULT_CALL="$1" \
        IO_FAULT_COUNT="$home/count"
    await 'the broker starts' log_has broker.ready
    certain=$(($(cat "$home/count") + 1))
    [ "$1" = $SYNCS ] || certain=$((certain + TASKS / 32 - 10))
    start_client $TASKS
    start_workers
    end "$client"
    [ "$code" -eq 0 ] || fail "without a fault: $(tail -n 1 "$home/client.log")"
    echo "$1: $(($(cat "$home/count"))) calls for $TASKS tasks; one of the first $certain will fail"
    clear_stage
}

#  Chooses at random which disk call will fail.
draw ()
{
    chance $((certain - 2))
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
        skip_check 'no full disk: a tmpfs cannot be mounted here'
        return
    fi
    mounted=$home/disk
    mkdir "$store"
    next_broker
    await 'the broker has reserved space, which it does before its first answer' answers
    head -c 32M /dev/zero > "$home/disk/others" 2> /dev/null
    start_client $MANY
    await 'the disk is full' disk_is_full
    read_progress
    local before=$accepted
    start_workers
    await 'the workers make room' has_results 1000
    murder "$broker"
    next_broker
    await 'the broker is up again on the full disk' is_ready_or_dead
    end "$client"
    [ "$code" -eq 0 ] || fail "full disk: $(tail -n 1 "$home/client.log")"
    client=''
    clear_stage
    echo "full disk: $before accepted before it was full, and $MANY ended on it"
}

for calls_of in $WRITES $SYNCS; do
    count "$calls_of"
    fault "$calls_of" 1 EIO 1 0
    fault "$calls_of" 2 EIO 0 0
    fault "$calls_of" 6 ENOSPC 0 1
    for work in 0 1; do
        draw
        fault "$calls_of" $drawn EIO 0 $work
        draw
        fault "$calls_of" $drawn EIO 1 $work
    done
    draw
    fault "$calls_of" $drawn ENOSPC 1 1
done
fill_disk
echo "$cases faults of the disk, one line and exit code 74 each, nothing accepted lost"
