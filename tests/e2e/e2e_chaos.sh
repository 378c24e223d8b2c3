#!/bin/bash
#  Tries to lose a task by kills, network faults, disk errors, power failures and the like.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/e2e/e2e_chaos.sh [--seconds N] [PART...]
#
#    N            repeat larger rounds for about so long  (one round of fixed size)
#    PART         kill stop net full limit sweep power rot  (all)
#    STINT_BIN    directory of the programs           (.build/release)
#    SEED         repeats the faults
#    KEEP         1: keep the directory of the run
#
#  The test uses real processes, histories in files that survive SIGKILL (history.h), and a
#  checker like Jepsen's total-queue (judge.h). After all faults, no accepted task may be
#  lost or recorded twice, and no task may exist that was not pushed. The test prints a
#  table of all faults, and exits with 1 if a task was lost.
#
#  Tier: system
#  Needs: mount

# Programs print numbers that become variables.
# shellcheck disable=SC2154

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
total=0
if [ "${1:-}" = --seconds ]; then
    total=$2
    shift 2
fi
parts=${*:-kill stop net full limit sweep power rot}
. tests/e2e/scene.sh e2e_chaos chaos_client chaos_check chaos_proxy chaos_sweep chaos_power \
    chaos_rot crash_worker io_fault.so chaos_disk.so
. tests/chaos/kills.sh
lease=600                             # heartbeat times liveness, milliseconds
workers=(worker.{0..3}) clients=(client.{0..2})
life=0                                # number of clients so far, the upper half of task numbers
listen=$STINT_BROKER
declare -A faults=() resume=() sums=()
rows=() round=0
all_acknowledged=0 all_executions=0 all_faults=0

work=$home/images
mkdir "$work"
ln -s "$bin/chaos_disk.so" "$home"  # LD_PRELOAD cannot hold a space

#  Adds numbers to a row of the table, and creates the row if necessary: row NAME NUMBER...
row ()
{
    local name=$1 column=0 number
    shift
    [ -n "${sums[$name:0]:-}" ] || rows+=("$name")
    for number in "$@"; do
        sums[$name:$column]=$((${sums[$name:$column]:-0} + number))
        column=$((column + 1))
    done
}

print_table ()
{
    local name column numbers
    printf '%-32s %8s %9s %7s %7s %9s %5s %5s %6s %6s\n' fault count accepted unknown \
        recov. executed lost dupl. unexp. silent
    for name in "${rows[@]}"; do
        numbers=()
        for column in 0 1 2 3 4 5 6 7 8; do numbers+=("${sums[$name:$column]:-}"); done
        printf '%-32s %8s %9s %7s %7s %9s %5s %5s %6s %6s\n' "$name" "${numbers[@]}"
    done
}

count ()
{
    faults[$1]=$((${faults[$1]:-0} + 1))
}

#  ---------------------------------------------------------------------------------
#  Participants

launch_worker ()
{
    begin_watched worker crash_worker "$STINT_BROKER" chaos 64 "$home/$part.history"
}

#  Starts a client that continues the batch of the previous client, and pushes a new range
#  of task numbers.
launch_client ()
{
    life=$((life + 1))
    begin_watched client chaos_client "$STINT_BROKER" chaos "$part-$1" $((life << 32)) 100000000 \
        "$seed" "$home/$part.history" "$window"
}

#  Starts a client with a fixed number of tasks: start_pusher TASKS WINDOW [PAUSE]
start_pusher ()
{
    life=$((life + 1))
    begin_watched client chaos_client "$STINT_BROKER" chaos "$part-$life" $((life << 32)) "$1" \
        "$seed" "$home/$part.history" "${@:2}"
    pids[pusher]=$last
}

#  Starts the broker of a part: open_part PART OPTION...
open_part ()
{
    part=$1 faults=() deaths=()
    mkdir -p "$home/$part.history" "$home/$part.store"
    broker_options=(--store "$home/$part.store" --listen "$listen" --heartbeat $((lease / 3))ms "${@:2}")
    spawn broker
    await 'the broker answers' answers
}

#  Like open_part, and starts the workers and clients.
begin_part ()
{
    open_part "$@"
    spawn "${workers[@]}" "${clients[@]}"
    #  A fault of the first moment may last as long as the part
    await 'a task is accepted' has_accepted 1
}

#  Succeeds if the clients have recorded at least so many tasks as accepted.
has_accepted ()
{
    [[ $(chaos_check "$home/$part.history" 2>&1) =~ acknowledged=([0-9]+) ]] &&
        [ "${BASH_REMATCH[1]}" -ge "$1" ]
}

nothing_is_left ()
{
    stint --json ls chaos > "$home/left" 2>&1 && ! grep -q '"task"' "$home/left"
}

#  Ends all faults; the clients collect the remaining results, and the histories are
#  checked.
end_part ()
{
    local line name names all=0
    : > "$home/$part.history/.stop"
    expect_success "${clients[@]}"
    await "$part: nothing is left in the broker" nothing_is_left
    crash "${workers[@]}"
    terminate broker
    line=$(chaos_check "$home/$part.history")
    code=$?
    # shellcheck disable=SC2086
    declare -g $line
    mapfile -t names < <(printf '%s\n' "${!faults[@]}" | sort)
    for name in "${names[@]}"; do
        row "$name" "${faults[$name]}"
        all=$((all + faults[$name]))
    done
        row "= $part" $all "$acknowledged" "$unknown" "$recovered" "$executions" "$lost" \
        "$duplicated" "$unexpected" 0
    all_faults=$((all_faults + all))
    all_acknowledged=$((all_acknowledged + acknowledged))
    all_executions=$((all_executions + executions))
    [ $code -eq 0 ] || fail "$part: $line"
    [ "$dead" -eq 0 ] || fail "$part: $dead tasks are dead, though no handler failed"
    [ "$acknowledged" -gt 0 ] || fail "$part: nothing was accepted"
    rm -rf "$home/$part.store"/* "$home/$part.history"
}

#  ---------------------------------------------------------------------------------
#  Killing

#  Kills the broker, a worker or a client: kill_one KIND [COUNT]
kill_one ()
{
    local before=${deaths[broker]:-0}
    if [ "$1" = broker ]; then restart_broker; else restart_any "$@"; fi
    count "kill -9 $1"
    [ "${deaths[broker]:-0}" -lt $((before + 2)) ] || count 'kill -9 broker recovering'
}

#  Prints the number of non-zero bytes that clients and workers have written.
size_of_histories ()
{
    cat "$home/$part.history"/* | tr -d '\0' | wc -c
}

histories_grow ()
{
    [ "$(size_of_histories)" -gt $(($1 + 100000)) ]
}

part_kill ()
{
    local series kill_jitter_ms=120
    begin_part kill
    for ((series = 0; series < 2 * scale; series++)); do
        run_kills 8 'kill_one broker' 6 "kill_one worker ${#workers[@]}" 2 "kill_one client ${#clients[@]}"
        # The broker must make progress even if its start takes long on this machine.
        await 'the broker answers' answers
        await 'the clients get on' histories_grow "$(size_of_histories)"
    done
    end_part
}

#  ---------------------------------------------------------------------------------
#  Suspending

#  Suspends the broker or a worker for up to three leases: stop_one KIND
stop_one ()
{
    local victim=$broker
    continue_due
    chance ${#workers[@]}
    [ "$1" = broker ] || victim=${pids[worker.$drawn]}
    kill -STOP "$victim" || fail "process $victim has ended by itself"
    chance $((3 * lease - 100))
    [ -z "${resume[$victim]:-}" ] || return 0
    resume[$victim]=$((${EPOCHREALTIME/./} / 1000 + 100 + drawn))
    count "SIGSTOP $1"
}

continue_due ()
{
    local now=$((${EPOCHREALTIME/./} / 1000))
    for pid in "${!resume[@]}"; do
        [ "${resume[$pid]}" -le $((now + ${1:-0})) ] || continue
        kill -CONT "$pid"
        unset "resume[$pid]"
    done
}

part_stop ()
{
    local kill_jitter_ms=250
    begin_part stop
    run_kills $((4 * scale)) 'stop_one broker' $((20 * scale)) 'stop_one worker'
    continue_due 1000000
    end_part
}

#  ---------------------------------------------------------------------------------
#  Bad networks between all peers and the broker

#  Gives the proxy a command, and waits until it was executed: tell COMMAND...
tell ()
{
    echo "$*" >&"$tells"
    read -rt "$TEST_TIMEOUT" -u "$hears" _ || fail "the proxy does not answer '$*'"
}

flap ()
{
    for _ in 1 2 3 4 5 6; do
        tell cut both
        chance 120
        nap "$drawn"
        tell heal
        chance 60
        nap "$drawn"
    done
}

start_proxy ()
{
    mkfifo "$home/tells" "$home/hears"
    chaos_proxy "$1" "$2" < "$home/tells" > "$home/hears" 2>> "$home/proxy.log" &
    proxy=$!
    alive[$proxy]=1 watched[$proxy]=proxy
    exec {tells}> "$home/tells" {hears}< "$home/hears"
    tell heal
}

#  Causes one of nine faults, and ends it: disturb NUMBER
disturb ()
{
    case $1 in
    0) tell cut both; count 'partition' ;;
    1) tell cut up; count 'partition, to the broker' ;;
    2) tell cut down; count 'partition, from the broker' ;;
    3) flap; count 'partition, flapping' ;;
    4) tell half; count 'half-open' ;;
    5) tell reset; count 'reset' ;;
    6) chance 300; tell delay "$drawn"; count 'delay up to 300 ms' ;;
    7) tell trickle; count '1 byte a second' ;;
    8) kill_one broker ;;
    esac
    # Interrupts the network many times for a short time, and sometimes for longer
    # than a lease.
    chance 3
    chance $((drawn ? lease / 3 : 2 * lease))
    nap "$drawn"
    tell heal
}

part_net ()
{
    local kind mix=() kill_jitter_ms=200
    take_ports
    listen=tcp://127.0.0.1:$port
    STINT_BROKER=tcp://127.0.0.1:$((port + 1))
    start_proxy $((port + 1)) "$port"
    begin_part net --insecure
    for kind in {0..8}; do mix+=("$scale" "disturb $kind"); done
    run_kills "${mix[@]}"
    await 'the broker answers' answers
    part_noise
    end_part
    murder "$proxy"
    exec {tells}>&- {hears}<&-
    rm "$home/tells" "$home/hears"
    listen=ipc://$home/broker.sock
    export STINT_BROKER=$listen
}

all_batches_are_open ()
{
    [ "$(stint --json batch list chaos | grep -c '"name"')" -eq ${#clients[@]} ]
}

#  A request with one changed bit is valid if it names another batch, and without keys the
#  broker must obey it. The checked clients have the batches 1 to 3, so this function uses up
#  the numbers to 23: those from 24 to 31 differ from theirs in at least two bits.
skip_similar_batches ()
{
    local number
    await 'each client has opened its batch' all_batches_are_open
    for number in {4..23}; do
        stint -q batch set "unused/$number" labels=unused || fail "batch $number cannot be created"
    done
}

#  Corrupts bytes on a line without keys, where TCP does not detect it. The client and the
#  worker on this connection may fail, but the broker and all other programs must not be
#  affected. A second proxy corrupts only the connection of this client and this worker;
#  all others use the first proxy.
part_noise ()
{
    local port=${listen##*:} noise line
    line=tcp://127.0.0.1:$((port + 2))
    skip_similar_batches
    mkdir -p "$home/noise"
    mkfifo "$home/noise/tells" "$home/noise/hears"
    chaos_proxy $((port + 2)) "$port" < "$home/noise/tells" > "$home/noise/hears" &
    noise=$!
    alive[$noise]=1
    exec {noisy}> "$home/noise/tells" {noised}< "$home/noise/hears"
    mkdir "$home/noise/history"
    for _ in 1 2 3; do
        begin noise chaos_client "$line" noise noise $((1 << 60)) 100000 1 \
            "$home/noise/history" 512
        local client=$last
        begin noise crash_worker "$line" noise 16 "$home/noise/history"
        echo heal >&"$noisy"; read -rt "$TEST_TIMEOUT" -u "$noised" _
        nap 200
        echo corrupt >&"$noisy"; read -rt "$TEST_TIMEOUT" -u "$noised" _
        count 'bytes changed on another line'
        nap 400
        kill -9 "$client" "$last" 2> /dev/null
        wait "$client" "$last" 2> /dev/null
        unset "alive[$client]" "alive[$last]"
        has_ended "$broker" && fail 'the broker ended over bytes that changed'
    done
    murder "$noise"
    exec {noisy}>&- {noised}<&-
    rm -rf "$home/noise"
}

#  ---------------------------------------------------------------------------------
#  Full disks and full stores

disk_is_full ()
{
    [ "$(status full)" = 1 ]
}

#  Fills a small file system: the broker must accept no more tasks, is killed now and then,
#  and must accept pushes again as soon as there is room.
part_full ()
{
    local size=16 pushed
    mkdir -p "$home/full.store"
    if ! mount -t tmpfs -o size=${size}m tmpfs "$home/full.store" 2> /dev/null; then
        skip_check 'no full disk, for a tmpfs cannot be mounted here (it takes root)'
        return
    fi
    mounted=$home/full.store
    window=1000000
    open_part full
    spawn "${clients[@]}"
    while :; do
        await 'the disk is full' disk_is_full
        count 'disk full, then larger'
        [ $size -lt $((16 + 4 * scale)) ] || break
        if ((size % 4 == 0)); then
            restart broker
            await 'the broker answers on the full disk' answers
        fi
        pushed=$(status pushed)
        size=$((size + 2))
        mount -o remount,size=${size}m "$mounted" || fail 'the tmpfs cannot be made larger'
        await 'the broker takes pushes again' status_grows pushed "$pushed"
    done
    : > "$home/full.history/.stop"
    mount -o remount,size=512m "$mounted"
    spawn "${workers[@]}"
    end_part
    umount "$mounted"
    mounted=''
    rm -rf "$home/full.store" "$home/full.history"
    window=2048
}

#  Fills the store up to its configured size limit. Pushes must then be answered with
#  FULL, no process may exit, and pushes must be accepted again when there is room.
part_limit ()
{
    local filled pushed small=$seed
    # The payloads are large, so that they fill half of the store and leave the other half
    # for results.
    seed=$((seed + (1 << 40)))
    printf '%s\n' store '    size_max = 16M' > "$home/limit.zpl"
    window=50000
    begin_part limit --config "$home/limit.zpl"
    for ((filled = 0; filled < scale; filled++)); do
        crash "${workers[@]}"
        await 'the full store refuses pushes' status_grows refused "$(status refused)"
        pushed=$(status pushed)
        count 'store at its size limit'
        spawn "${workers[@]}"
        await 'the broker takes pushes again' status_grows pushed "$pushed"
    done
    end_part
    window=2048
    seed=$small
}

#  Succeeds if a number of the broker's status is greater: status_grows NAME NUMBER
status_grows ()
{
    local now
    now=$(status "$1")
    [ -n "$now" ] && [ "$now" -gt "$2" ]
}

#  ---------------------------------------------------------------------------------
#  Separate programs

#  Reads variables from the last line of a log: numbers_of LOG
numbers_of ()
{
    # shellcheck disable=SC2046
    declare -g $(tail -n 1 "$home/$1.log" | grep -o '[a-z]*=[0-9]*')
}

#  Runs the test that makes each disk call of the broker fail in turn (chaos_sweep).
part_sweep ()
{
    local kind met
    chaos_sweep "$bin" "$home/sweep" "$seed" > "$home/sweep.log" 2>&1
    code=$?
    [ $code -eq 0 ] || fail "sweep: $(grep WRONG "$home/sweep.log" | head -n 3)"
    while read -r _ kind met acknowledged executions; do
        row "disk: $kind" "$met" "$acknowledged" 0 0 "$executions" 0 0 0 0
        all_faults=$((all_faults + met))
        all_acknowledged=$((all_acknowledged + acknowledged))
        all_executions=$((all_executions + executions))
    done < <(grep '^row ' "$home/sweep.log")
    rm -rf "$home/sweep"
}

kill_recorded ()
{
    crash broker
    # Like the log after a kill in the middle of an entry
    head -c 20 "$home/$part.disk" >> "$home/$part.disk"
    spawn broker
}

#  Records all disk operations of a run, with kills of the broker in it: record PART SYNC TASKS
record ()
{
    local broker_wrapper=(env CHAOS_DISK_PATH="$home/$1.store" CHAOS_DISK_LOG="$home/$1.disk"
        LD_PRELOAD="$home/chaos_disk.so")
    open_part "$1" --sync "$2"
    close_gate "$3"
    spawn worker
    start_pusher "$3" 512 2
    run_kills 4 kill_recorded
    expect_success pusher
    crash broker worker
}

#  Reconstructs and checks disk images: power_images NAME SYNC TASKS IMAGES
power_images ()
{
    rm -rf "${work:?}/$1"
    mkdir "$work/$1"
    record "$1" "$2" "$3"
    chaos_power "$home/$1.disk" "$home/$1.history" "$seed" $((seed + round)) "$4" "$2" \
        "$work/$1" "$bin/stint-broker" > "$home/$1.log" 2>&1
    code=$?
    numbers_of "$1"
    rm -rf "$home/$1.disk" "$home/$1.history" "$home/$1.store"
}

part_power ()
{
    local sync
    for sync in always interval; do
        power_images power-$sync $sync 6000 $((30 * scale))
        [ $code -eq 0 ] || fail "power, sync $sync: $(head -n 3 "$home/power-$sync.log")"
        [ "$durable" -gt 0 ] || fail "power, sync $sync: no accepted task was ever synced"
        [ "$total" -eq 0 ] || [ "$late" -le $((images / 2)) ] ||
            fail "power, sync $sync: the disk is not synced for a second and more"
        row "power lost, sync $sync" "$images" "$accepted" 0 0 0 "$lost" "$duplicated" \
            "$unexpected" 0
        echo "power lost, sync $sync: $images images in $ms ms, $unsure writes not synced," \
            "$tasks tasks in them, $real given to the real broker"
        all_faults=$((all_faults + images))
    done

    # Proves that the check detects losses: when the broker does not sync, tasks must be
    # lost in a power failure.
    power_images power-none none 4000 60
    if [ $code -ne 1 ] || [ "$lost" -eq 0 ]; then
        fail 'a store without syncs seems to survive a loss of power: nothing is checked'
    fi
    echo "planted: without syncs $((images - opened)) of $images images are refused," \
        "in the others $lost tasks are missing"
}

#  Checks the store, and so many damaged copies of it: rot_images IMAGES
rot_images ()
{
    rm -rf "$work/rot"
    mkdir "$work/rot"
    chaos_rot "$home/rot.store" "$home/rot.history" "$seed" $((seed + round)) "$1" "$work/rot" \
        "$bin/stint-broker" > "$home/rot.log" 2>&1
}

part_rot ()
{
    open_part rot
    spawn worker
    start_pusher 3000 3000
    expect_success pusher
    await 'the results are deleted' nothing_is_left
    terminate worker
    # The last block of the store must also contain an acknowledged task, so that damage
    # to any block can be detected.
    start_pusher 3000 3000
    await 'all tasks are accepted' has_accepted 6000
    await 'LMDB has all blocks of the log' rot_images 0
    crash broker pusher
    rot_images $((50 * scale))
    code=$?
    numbers_of rot
    row 'store file damaged' "$images" "$tasks" 0 0 0 "$lost" "$duplicated" "$unexpected" \
        "$missed"
    all_faults=$((all_faults + images))
    [ $code -eq 0 ] || fail "rot: $(head -n 3 "$home/rot.log")"
    echo "rot: $images damaged files in $ms ms: $refused refused, $harmless harmless," \
        "$crashed ended a process, $real given to the real broker"
    rm -rf "$home/rot.history" "$home/rot.store"
}

#  ---------------------------------------------------------------------------------

#  Runs all parts of the test once; $scale multiplies their numbers of faults.
do_round ()
{
    local name began
    round=$((round + 1))
    for name in $parts; do
        [[ $name =~ ^(kill|stop|net|full|limit|sweep|power|rot)$ ]] || fail "there is no part $name"
        began=$SECONDS
        "part_$name"
        echo "round $round, $name: $((SECONDS - began)) s"
    done
}

echo "SEED=$seed"
window=2048 scale=$((total < 90 ? 1 : 4))
while [ $round -eq 0 ] || [ $SECONDS -lt $((total - 45)) ]; do
    do_round
    [ "$total" -le 90 ] || print_table > "$home/table.$round"
done
echo
print_table
echo
echo "$all_faults faults over $all_acknowledged accepted tasks, $all_executions executions: none" \
    "lost, none duplicated, nothing unexpected or silent; SEED=$seed; $SECONDS s"
