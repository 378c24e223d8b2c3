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
    #  Both workers, the pool and its client, and stint status
    await 'the second pool is there' status_is sessions 5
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
    kill -INT "$pool"
    end "$pool"
    await 'no line is left' have_ended
    echo 'ok: who cannot be launched, and who does not come, is tried again later'
}

# The shell that runs the command expands the quoted text.
# shellcheck disable=SC2016
here='sh -c "exec $STINT_LAUNCH" & echo $! >> '$launched
start_broker
bursts
successor
nobody
echo "$(wc -l < "$launched") lines ran, nothing is left"
trap clean_up EXIT  # other processes may have these numbers by now
