#!/bin/bash
#  Tests workers whose broker is restarted, and workers whose pool is killed.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#    WORKERS      size of the pool                        (20)
#    KILLS        kills of the broker                     (3)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_return
. tests/e2e/patience.sh
workers=${WORKERS:-20} kills=${KILLS:-3} broker='' pool='' longest=0 sum=0
export HOLD=$home/hold  # while the file HOLD.N exists, task N does not end

start_pool ()
{
    # The shell that a worker starts for each task expands the quoted text.
    # shellcheck disable=SC2016
    begin_watched pool stint-worker crowd --min "$workers" --max "$workers" --idle 1h --exec \
        'read -r task; echo >> "$HOLD"; while sleep 0.3; [ -e "$HOLD.$task" ]; do :; done; echo "$task"'
    pool=$last
    await 'all workers are there' status_is workers "$workers"
}

#  Succeeds when the given number of workers have completed a task since the last start of
#  the broker.
have_worked ()
{
    [ "$(stint worker list --json 2> /dev/null | grep -c '"done":[1-9]')" = "$1" ]
}

#  Prints the process numbers of the pool's workers.
members ()
{
    cat /proc/[0-9]*/stat 2> /dev/null |
        sed 's/ (.*) / /' | awk -v pool="$1" '$2 != "Z" && $3 == pool { print $1 }'
}

have_ended ()
{
    local member
    for member in "$@"; do has_ended "$member" || return 1; done
}

#  Waits until each worker runs a task of a round, which has one task for each: await_round NUMBER
await_round ()
{
    await_from "$map" "round $1 runs" awk "END { exit NR < $1 * $workers }" "$HOLD"
}

#  Lets the tasks of a round end: release_round NUMBER
release_round ()
{
    seq -f "$HOLD.%g" $((($1 - 1) * workers + 1)) $(($1 * workers)) | xargs rm
}

kill_broker ()
{
    local since spent
    await_round $((2 * $1 - 1))
    murder "$broker"
    #  In every other round, the tasks may end while the broker is away
    (($1 % 2)) || release_round $((2 * $1 - 1))
    since=${EPOCHREALTIME/./}
    start_broker
    await 'all workers are back' status_is workers "$workers"
    spent=$(((${EPOCHREALTIME/./} - since) / 1000))
    ! (($1 % 2)) || release_round $((2 * $1 - 1))
    await_round $((2 * $1))
    release_round $((2 * $1))
    await 'each worker has ended a task' have_worked "$workers"
    [ "$(status lost)$(status retried)" = 00 ] || fail "kill $1: an attempt was lost"
    sum=$((sum + spent))
    [ "$spent" -le "$longest" ] || longest=$spent
    echo "ok: kill $1: all back after $spent ms, and at work"
}

#  Starts a map of the given number of tasks for the pool: load COUNT
load ()
{
    seq "$1" > "$home/in"
    seq -f "$HOLD.%g" "$1" | xargs touch
    : > "$HOLD"  # gets a line for each started task
    stint map crowd "$home/in" > "$home/out" 2> "$home/map.log" &
    map=$!
    alive[$map]=1
}

end_load ()
{
    end "$map"
    [ "$code" -eq 0 ] || fail "map ended with exit code $code"
    cmp -s "$home/in" "$home/out" || fail 'the results are not what went in'
    [ "$(status lost)$(status retried)" = 00 ] || fail 'an attempt was lost'
}

come_back ()
{
    load $((workers * kills * 2))
    for ((number = 1; number <= kills; number++)); do kill_broker $number; done
    end_load
}

#  Kills the pool, whose workers must complete their tasks and exit.
kill_pool ()
{
    local orphans
    mapfile -t orphans < <(members "$pool")
    [ "${#orphans[@]}" -eq "$workers" ] || fail "the pool has ${#orphans[@]} workers"
    load "$workers"
    await_round 1
    murder "$pool"
    release_round 1
    end_load
    await 'the workers of a pool that was killed end' have_ended "${orphans[@]}"
    echo "ok: $workers workers ended what they ran when their pool was killed, and left"
}

start_broker
start_pool
come_back
kill_pool
echo "$kills kills of the broker, $workers workers: all back after $((sum / kills)) ms," \
    "at most $longest ms; 0 tasks lost"
