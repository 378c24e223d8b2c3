#!/bin/bash
#  Tests a pool that starts its workers with a shell command.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#
#  The shell command of this test starts the worker in the background on the same machine,
#  and exits.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_launch
. tests/e2e/patience.sh
launched=$home/launched  # file with the process numbers of started workers
: > "$launched"
export HOLD=$home/hold  # while this file exists, no task ends

#  Kills the workers by their process numbers, because they are not child processes of
#  this script.
end_launched ()
{
    local pid
    while read -r pid; do kill -9 "$pid" 2> /dev/null; done < "$launched"
    clean_up
}
trap end_launched EXIT

#  Starts a pool of at most four workers: start_pool LOG LINE OPTION...
start_pool ()
{
    local log=$1 line=$2
    shift 2
    # The shell that a worker starts for each task expands the quoted text.
    # shellcheck disable=SC2016
    begin_watched "$log" stint-worker burst --name far --max 4 --launch "$line" "$@" \
        --exec 'read -r task; while sleep 0.2; [ -e "$HOLD" ]; do :; done; echo "$task"'
    pool=$last
}

stop_pool ()
{
    kill -TERM "$pool"
    end "$pool"
    [ "$code" -eq 0 ] || fail "the pool ended with exit code $code"
}

logged ()
{
    local count
    count=$(count_log "$1" "$2")
    [ "${count:-0}" -ge "${3:-1}" ]
}

have_ended ()
{
    local pid
    while read -r pid; do has_ended "$pid" || return 1; done < "$launched"
}

bursts ()
{
    local number
    start_pool bursts "$here" --idle 2s
    for number in 1 2; do
        touch "$HOLD"
        begin "map$number" stint -q map burst <(seq 24)
        await_from "$last" 'four workers have tasks' status_is running 4
        rm "$HOLD"
        end "$last"
        [ "$code" = 0 ] || fail "burst $number"
        seq 24 | cmp -s - "$home/map$number.log" || fail "results of burst $number"
        await 'all workers have left' status_is workers 0
        await 'the pool knows it' logged bursts '-> 0 workers (left)' "$number"
    done
    logged bursts '-> 4 workers' || fail 'there never were four workers'
    [ "$(status lost)$(status retried)" = 00 ] || fail 'a task was ended'
    stop_pool
    echo 'ok: two bursts: none, four workers, and none, and no task was ended'
}

#  When the pool is killed, its minimum number of workers continues to run. These workers
#  end when the next pool with the same name ends.
successor ()
{
    start_pool first "$here" --min 2
    await 'both workers are there' status_is workers 2
    : > "$home/none"
    murder "$pool"
    start_pool second "echo \$STINT_WORKER >> $home/none" --min 2
    await 'the first pool is gone' logged broker worker.lost
    await 'the second pool has both' logged second '0 -> 2 workers (adopted)'
    stop_pool
    await 'they have left' have_ended
    [ ! -s "$home/none" ] || fail "the second pool has launched $(cat "$home/none")"
    echo 'ok: a pool takes over what one of its name has left, and ends it'
}

explains () { says "$1" stint explain burst; }

#  Tests pools whose workers never start, because the start command fails or does nothing.
nobody ()
{
    start_pool fails 'echo "no such host" >&2; exit 7' --min 1
    await 'it is said' logged fails 'far/1 could not be launched, exit 7; .* in 1s'
    await 'clients are told' explains 'the pool far cannot start any: exit 7: no such host'
    stop_pool
    start_pool waits "echo \$\$ >> $launched; exec sleep 1000" --min 1 --launch-limit 1s
    await 'it is given up' logged waits 'far/1 has not connected within 1s; .* in 1s'
    await 'its line is ended' have_ended
    kill -TERM "$pool"
    kill -INT "$pool" 2> /dev/null  # it may have nothing left to wait for
    end "$pool"
    await 'no line is left' have_ended
    echo 'ok: who cannot be launched, and who does not come, is tried again later'
}

lists () { says "$1" stint worker; }
queue_has () { [ "$(find "$QUEUE" -type f | wc -l)" = "$1" ]; }

dead_host ()
{
    touch "$HOLD" "$home/down"
    start_pool hosts "[ \$STINT_WORKER = far/1 ] && [ -e $home/down ] && exit 255; $here"
    seq 4 | stint -q map burst --detach > /dev/null
    await 'the other hosts work' status_is running 3
    await 'the dead host is shown' lists '^far/1 .* failed'
    rm "$home/down"
    await 'it is used again' status_is running 4
    rm "$HOLD"
    stop_pool
    echo 'ok: a dead host holds up no other one, and is used when it is back'
}

#  The jobs of this pool are files that never start.
start_queue ()
{
    # shellcheck disable=SC2016
    start_pool "$1" 'mktemp "$QUEUE/${STINT_WORKER#*/}.XXXXXX"' --idle 1s --launch-limit 1h \
        --recall 'rm -f "$QUEUE/${STINT_WORKER#*/}".*'
}

recalls ()
{
    export QUEUE=$home/queue
    mkdir "$QUEUE"
    start_queue queue
    seq 9 | stint -q map burst --detach > /dev/null
    await 'four jobs are queued' queue_has 4
    await 'they are shown' lists '^far/4 .* queued'
    stint -q group pause burst
    await 'they are recalled without demand' queue_has 0
    says 'launch far/4 is recalled' stint events || fail 'the recall is no event'
    stint -q group resume burst
    await 'they are queued again' lists '^far/4 .* queued'
    await 'all of them' queue_has 4
    murder "$pool"
    stint -q group pause burst
    start_queue heir
    await 'a successor recalls the jobs of a killed pool' queue_has 0
    stint -q group resume burst
    await 'it queues its own' queue_has 4
    stop_pool
    queue_has 0 || fail 'a stopped pool has left jobs'
    stint -q cancel --group burst > /dev/null
    echo 'ok: queued launches are recalled without demand, after a kill, and at a stop'
}

replaced ()
{
    local old
    touch "$HOLD"
    start_pool old "$here"
    old=$pool
    stint push burst long > /dev/null
    await 'the old pool is busy' status_is running 1
    start_pool new "echo >> $home/new; $here"
    await 'the new pool stands by' logged new 'earlier pool of the same name'
    kill -TERM "$old"
    await 'the old worker drains' lists '^far/1 .* draining'
    seq 3 | stint -q map burst --detach > /dev/null
    await 'the new pool uses the other places' status_is running 4
    lists '^far/[234] .* draining' && fail 'the old pool drains new workers'
    [ "$(wc -l < "$home/new")" = 3 ] || fail 'the new pool has not launched three workers'
    rm "$HOLD"
    end "$old"
    stop_pool
    echo 'ok: a pool replaces a draining one of its name'
}

surge ()
{
    local old
    touch "$HOLD"
    start_pool full "$here" --max 1
    old=$pool
    stint push burst long > /dev/null
    await 'the old pool is full' status_is running 1
    start_pool surge "$here" --max 1 --surge 1
    kill -TERM "$old"
    stint push burst next > /dev/null
    await 'the new pool works beside the old worker' status_is running 2
    rm "$HOLD"
    end "$old"
    stop_pool
    echo 'ok: with --surge, a new pool does not wait for the long tasks of the old one'
}

# The shell that runs the command expands the quoted text.
# shellcheck disable=SC2016
here='sh -c "exec $STINT_LAUNCH" & echo $! >> '$launched
start_broker
bursts
successor
dead_host
recalls
replaced
surge
nobody
echo "$(wc -l < "$launched") lines ran, nothing is left"
trap clean_up EXIT  # other processes may have these numbers by now
