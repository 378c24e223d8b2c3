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
bursts=${BURSTS:-2} pool='' first_most=0

start_broker ()
{
    begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER"
    await 'the broker answers' answers
}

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

#  Pushes tasks to a pool without workers, some of them a second later, and waits until it
#  has no workers again.
burst ()
{
    local count pushed begun first
    chance 40
    count=$((40 + drawn))
    : > "$home/begun"
    pushed=$(date +%s%N)
    seq "$count" | stint map burst > "$home/out" 2> "$home/map.log" || fail "burst $1"
    seq "$count" | cmp -s - "$home/out" || fail "results of burst $1"
    begun=$(head -n 1 "$home/begun")
    first=$(((begun - pushed) / 1000000))
    [ "$first" -le "$first_most" ] || first_most=$first
    nap 500
    stint map burst < "$home/out" > /dev/null 2> "$home/map.log" || fail "burst $1, again"
    await 'the pool is empty' members_are 0
    echo "ok: burst $1: $((2 * count)) tasks, the first began after $first ms"
}

scale ()
{
    # The shell that a worker starts for each task expands the quoted text.
    # shellcheck disable=SC2016
    begin pool stint-worker burst --name pool --max 8 --idle 5s --exec \
        'date +%s%N >> '"$home"'/begun; read -r task; sleep 0.2; echo "$task";
         echo "$STINT_WORKER" >> '"$home"'/names'
    pool=$last
    await 'the pool is there' status_is sessions 2
    for ((number = 1; number <= bursts; number++)); do burst $number; done
    grep -q -- '-> 8 workers' "$home/pool.log" || fail 'the pool never had eight workers'
    grep -qx 'pool/8' "$home/names" || fail 'workers of the pool have other names'
    await 'no task has lost its worker' status_is lost 0
    await 'no task was tried again' status_is retried 0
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
    CUDA_VISIBLE_DEVICES=5,7 begin gpu stint-worker render --slots 4 --offers gpu=2 --exec "$program"
    begin gpu stint-worker film --max 2 --offers gpu=1 --exec "$program"
    for group in render film; do
        seq 2 | timeout 60 stint map "$group" --needs gpu=1 > /dev/null || fail "$group: two tasks have one GPU"
    done
    [ "$(sort "$home/render" | xargs)" = '5 7' ] || fail "devices: $(xargs < "$home/render")"
    [ "$(sort "$home/film" | xargs)" = '0 1' ] || fail "devices of a pool: $(xargs < "$home/film")"
    echo 'ok: each task has a GPU of its own'
}

#  Where few files may be open, a worker says how many slots it can have, and has them.
few_files ()
{
    local room
    room=$(ulimit -n 512; stint-worker many --slots 400 -- cat 2>&1 | sed -n 's/.* \([0-9]*\) slots have room.*/\1/p')
    [ "${room:-0}" -gt 50 ] || fail "room for \"$room\" slots with 512 files"
    begin many bash -c "ulimit -n 512; exec stint-worker many --slots $room -- sh -c 'sleep 1; echo \$1' sh {}"
    seq "$room" | timeout 60 stint map many | cmp -s - <(seq "$room") || fail "$room slots do not work"
    echo "ok: $room slots with 512 open files"
}

start_broker
scale
share
few_files
echo "$bursts bursts: 0 tasks ended, $(turns) changes of direction, first task after" \
    "at most $first_most ms"
