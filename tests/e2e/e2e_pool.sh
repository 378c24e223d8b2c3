#!/bin/bash
#  Tests that a pool grows from zero to eight workers in each burst and shrinks again.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#    BURSTS       number of bursts, each of up to 100 tasks  (2)
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_pool
. tests/e2e/patience.sh
bursts=${BURSTS:-2} pool=''

#  Prints how many workers the pool has, according to its last message "stint-worker:
#  pool: 2 -> 4 workers (...)".
members ()
{
    sed -n 's/.*-> \([0-9]*\) workers.*/\1/p' "$home/pool.log" | tail -n 1
}

members_are ()
{
    [ "$(members)" = "$1" ]
}

#  Prints how often the pool has changed between growing and shrinking.
turns ()
{
    sed -n 's/.*: \([0-9]*\) -> \([0-9]*\) workers.*/\1 \2/p' "$home/pool.log" |
        awk '{ up = $2 > $1 } NR > 1 && up != before { turns++ } { before = up }
             END { print turns + 0 }'
}

has_lines () { [ "$(wc -l < "$1")" -ge "$2" ]; }

#  Starts a map of numbers, and holds its programs until some of them run at once. Each program
#  adds its worker to $home/names: map_at_once GROUP TASKS PROGRAMS
map_at_once ()
{
    local map
    : > "$home/names"
    seq "$2" > "$home/in"
    flock "$gate"
    stint map "$1" "$home/in" > "$home/out" 2> "$home/map.log" &
    alive[$!]=1 map=$!
    await_from "$map" "$3 programs run at once" has_lines "$home/names" "$3"
    flock -u "$gate"
    end "$map"
    [ "$code" -eq 0 ] || fail "the map of $1, exit code $code"
    cmp "$home/in" "$home/out" || fail "the results of $1"
}
exec {gate}> "$home/gate"
gated="echo \$STINT_WORKER >> $home/names; exec flock -s $home/gate cat"

scale ()
{
    #  With this goal the demand falls steadily within a burst, however long the tasks take
    stint -q group set burst goal=1ms || fail 'group set'
    begin_watched pool stint-worker burst --name pool --max 8 --idle 1s --exec "$gated"
    pool=$last
    await 'the pool is there' is_connected pool
    for ((number = 1; number <= bursts; number++)); do
        chance 40
        map_at_once burst $((40 + drawn)) 8
        [ "$(sort -u "$home/names" | xargs)" = "$(echo pool/{1..8})" ] ||
            fail "the workers of burst $number: $(sort -u "$home/names")"
        await 'the pool is empty' members_are 0
    done
    grep -q -- '-> 8 workers' "$home/pool.log" || fail 'the pool never had eight workers'
    says '"lost":0' stint --json status || fail 'no status'
    ! grep -E '"(lost|retried)":[1-9]' "$home/said" ||
        fail 'a task has lost its worker, or was tried again'
    [ "$(turns)" -le $((2 * bursts)) ] || fail "the pool turned round $(turns) times"
    kill -TERM "$pool"
    end "$pool"
    [ "$code" -eq 0 ] || fail "the pool ended with exit code $code"
}

#  Tasks that run at the same time have different GPUs, in one worker and in a pool.
share ()
{
    # The shell that a worker starts for each task expands the quoted text.
    # shellcheck disable=SC2016
    local program='read -r _; echo "$CUDA_VISIBLE_DEVICES" >> '"$home"'/$STINT_GROUP
        while [ "$(sort -u '"$home"'/$STINT_GROUP | wc -l)" -lt 2 ]; do sleep 0.1; done'
    CUDA_VISIBLE_DEVICES=5,7 begin_watched gpu stint-worker render --slots 4 --offers gpu=2 --exec "$program"
    begin_watched gpu stint-worker film --max 2 --idle 1h --offers gpu=1 --exec "$program"
    for group in render film; do
        seq 2 | timeout "$TEST_TIMEOUT" stint map "$group" --needs gpu=1 > /dev/null ||
            fail "$group: two tasks have one GPU"
    done
    [ "$(sort "$home/render" | xargs)" = '5 7' ] || fail "devices: $(xargs < "$home/render")"
    [ "$(sort "$home/film" | xargs)" = '0 1' ] || fail "devices of a pool: $(xargs < "$home/film")"
    echo 'ok: each task has a GPU of its own'
}

#  Where few files may be open, a worker says how many slots it can have, and has them.
few_files ()
{
    local room
    (ulimit -n 512) 2> /dev/null || { skip_check 'many slots need 512 open files: raise ulimit -Hn'; return; }
    room=$(ulimit -n 512; stint-worker many --slots 400 -- cat 2>&1 | sed -n 's/.* \([0-9]*\) slots have room.*/\1/p')
    [ "${room:-0}" -gt 50 ] || fail "room for \"$room\" slots with 512 files"
    begin_watched many prlimit --nofile=512 stint-worker many --slots "$room" --exec "$gated"
    map_at_once many "$room" "$room"
    echo "ok: $room slots with 512 open files"
}

start_broker --heartbeat 500ms
share
scale
few_files
#  The pool of the group film has had no task during the bursts
! grep drained "$home/gpu.log" || fail 'a pool shrinks before its idle time is over'
echo "$bursts bursts from 0 to 8 workers and back: no task lost, $(turns) changes of direction"
