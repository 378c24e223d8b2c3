#!/bin/bash
#  Tries to lose a task by kills, network faults, disk errors, power failures and the like.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/e2e/e2e_chaos.sh [--seconds N] [PART...]
#
#    N            approximate total duration (20); more than 90 is split into rounds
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
#  Start: first

# Programs print numbers that become variables.
# shellcheck disable=SC2154

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
total=20
if [ "${1:-}" = --seconds ]; then
    total=$2
    shift 2
fi
parts=${*:-kill stop net full limit sweep power rot}
. tests/e2e/scene.sh e2e_chaos chaos_client chaos_check chaos_proxy chaos_sweep chaos_power \
    chaos_rot crash_worker io_fault.so chaos_disk.so
CLIENTS=3 WORKERS=4
lease=600                             # heartbeat times liveness, milliseconds
broker='' proxy='' workers=() clients=()
life=0                                # number of clients so far, the upper half of task numbers
listen=$STINT_BROKER
options=()                            # options of the broker
declare -A faults=() resume=() sums=()
rows=() round=0
all_acknowledged=0 all_executions=0 all_faults=0 skipped=

fast=/dev/shm
[ -w $fast ] || fast=/tmp
work=$(mktemp -d "$fast/stint-chaos-XXXXXX") || exit
trap 'if [ "${KEEP:-0}" = 1 ]; then echo "kept: $work"; else rm -rf "$work"; fi; clean_up' EXIT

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

start_broker ()
{
    begin broker stint-broker --store "$home/$part.store" --listen "$listen" \
        --heartbeat $((lease / 3))ms "${options[@]}"
    broker=$last
}

start_worker ()
{
    begin worker crash_worker "$STINT_BROKER" chaos 64 "$home/$part.history"
    workers[$1]=$last
}

#  Starts a client that continues the batch of the previous client, and pushes a new range
#  of task numbers.
start_client ()
{
    life=$((life + 1))
    begin client chaos_client "$STINT_BROKER" chaos "$part-$1" $((life << 32)) 100000000 \
        "$seed" "$home/$part.history" "$window"
    clients[$1]=$last
}

begin_part ()
{
    part=$1
    faults=()
    rm -rf "$home/$part.history"
    mkdir -p "$home/$part.history" "$home/$part.store"
    start_broker
    await 'the broker answers' answers
    for ((slot = 0; slot < WORKERS; slot++)); do start_worker $slot; done
    for ((slot = 0; slot < CLIENTS; slot++)); do start_client $slot; done
    #  A fault of the first moment may last as long as the part
    await 'a task is accepted' has_tasks
}

has_tasks ()
{
    [ "$(status tasks)" -gt 0 ] 2> /dev/null
}

nothing_is_left ()
{
    stint --timeout 2s --json ls chaos > "$home/left" 2>&1
    ! grep -q '"task"' "$home/left" && answers
}

#  Ends all faults; the clients collect the remaining results, and the histories are
#  checked.
end_part ()
{
    local line name names all=0
    : > "$home/$part.history/.stop"
    for pid in "${clients[@]}"; do
        end "$pid"
        [ "$code" -eq 0 ] || fail "$part: a client ended with $code: $(tail -n 2 "$home/client.log")"
    done
    await "$part: nothing is left in the broker" nothing_is_left
    for pid in "${workers[@]}"; do murder "$pid"; done
    kill -TERM "$broker"
    end "$broker"
    [ "$code" -eq 0 ] || fail "$part: the broker ended with exit code $code"
    line=$(chaos_check "$home/$part.history")
    code=$?
    # shellcheck disable=SC2086
    declare -g $line
    [ ${#faults[@]} -gt 0 ] || fail "$part: there was no time for any fault"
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
    workers=() clients=()
    rm -rf "$home/$part.store"/* "$home/$part.history"
}

#  ---------------------------------------------------------------------------------
#  Killing

kill_broker ()
{
    murder "$broker"
    count 'kill -9 broker'
    start_broker
    chance 4
    [ "$drawn" -eq 0 ] || return
    chance 30
    nap "$drawn"
    murder "$broker"
    count 'kill -9 broker recovering'
    start_broker
}

kill_worker ()
{
    chance $WORKERS
    murder "${workers[$drawn]}"
    count 'kill -9 worker'
    start_worker "$drawn"
}

kill_client ()
{
    chance $CLIENTS
    murder "${clients[$drawn]}"
    count 'kill -9 client'
    start_client "$drawn"
}

#  Prints the number of non-zero bytes that clients and workers have written.
size_of_histories ()
{
    cat "$home/$part.history"/* | tr -d '\0' | wc -c
}

histories_grow ()
{
    [ "$(size_of_histories)" -gt $(($1 + 1000)) ]
}

part_kill ()
{
    local until=$((SECONDS + $1)) acts=0 before
    begin_part kill
    while [ $SECONDS -lt $until ]; do
        chance 10
        case $drawn in
        [0-4]) kill_broker ;;
        [5-8]) kill_worker ;;
        *) kill_client ;;
        esac
        acts=$((acts + 1))
        chance 120
        nap "$drawn"
        # Sometimes the broker is not killed until it has answered, so that it makes
        # progress even if its start takes long on this machine.
        if [ $((acts % 15)) -eq 0 ]; then
            await 'the broker answers' answers
            before=$(size_of_histories)
            await 'the clients get on' histories_grow "$before"
            nap 300
        fi
    done
    end_part
}

#  ---------------------------------------------------------------------------------
#  Suspending

stop_for ()
{
    kill -STOP "$1" || fail "process $1 has ended by itself"
    resume[$1]=$((${EPOCHREALTIME/./} / 1000 + $2))
    count "$3"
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
    local until=$((SECONDS + $1)) span
    begin_part stop
    while [ $SECONDS -lt $until ]; do
        continue_due
        chance $((3 * lease - 100))
        span=$((drawn + 100))
        chance 5
        if [ "$drawn" -eq 0 ] && [ -z "${resume[$broker]:-}" ]; then
            stop_for "$broker" $span 'SIGSTOP broker'
        elif [ "$drawn" -gt 0 ] && [ -z "${resume[${workers[$((drawn - 1))]}]:-}" ]; then
            stop_for "${workers[$((drawn - 1))]}" $span 'SIGSTOP worker'
        fi
        chance 250
        nap "$drawn"
    done
    continue_due 1000000
    end_part
}

#  ---------------------------------------------------------------------------------
#  Bad networks between all peers and the broker

#  Gives the proxy a command, and waits until it was executed: tell COMMAND...
tell ()
{
    echo "$*" >&"$tells"
    read -rt 10 -u "$hears" _ || fail "the proxy does not answer '$*'"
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
    alive[$proxy]=1
    exec {tells}> "$home/tells" {hears}< "$home/hears"
    tell heal
}

part_net ()
{
    local until=$((SECONDS + $1))
    take_ports
    listen=tcp://127.0.0.1:$port
    options=(--insecure)
    STINT_BROKER=tcp://127.0.0.1:$((port + 1))
    start_proxy $((port + 1)) "$port"
    begin_part net
    while [ $SECONDS -lt $until ]; do
        chance 9
        case $drawn in
        0) tell cut both; count 'partition' ;;
        1) tell cut up; count 'partition, to the broker' ;;
        2) tell cut down; count 'partition, from the broker' ;;
        3) flap; count 'partition, flapping' ;;
        4) tell half; count 'half-open' ;;
        5) tell reset; count 'reset' ;;
        6) chance 300; tell delay "$drawn"; count 'delay up to 300 ms' ;;
        7) tell trickle; count '1 byte a second' ;;
        8) kill_broker ;;
        esac
        # Interrupts the network many times for a short time, and sometimes for longer
        # than a lease.
        chance 3
        chance $((drawn ? lease / 3 : 2 * lease))
        nap "$drawn"
        tell heal
        chance 200
        nap "$drawn"
    done
    part_noise 2
    end_part
    murder "$proxy"
    exec {tells}>&- {hears}<&-
    rm "$home/tells" "$home/hears"
    listen=ipc://$home/broker.sock
    export STINT_BROKER=$listen
    options=()
}

#  Corrupts bytes on a line without keys, where TCP does not detect it. The client and the
#  worker on this connection may fail, but the broker and all other programs must not be
#  affected. A second proxy corrupts only the connection of this client and this worker;
#  all others use the first proxy.
part_noise ()
{
    local port=${listen##*:} noise line
    line=tcp://127.0.0.1:$((port + 2))
    mkdir -p "$home/noise"
    mkfifo "$home/noise/tells" "$home/noise/hears"
    chaos_proxy $((port + 2)) "$port" < "$home/noise/tells" > "$home/noise/hears" &
    noise=$!
    alive[$noise]=1
    exec {noisy}> "$home/noise/tells" {noised}< "$home/noise/hears"
    local until=$((SECONDS + $1))
    mkdir "$home/noise/history"
    while [ $SECONDS -lt $until ]; do
        begin noise chaos_client "$line" noise noise $((1 << 60)) 100000 1 \
            "$home/noise/history" 512
        local client=$last
        begin noise crash_worker "$line" noise 16 "$home/noise/history"
        echo heal >&"$noisy"; read -rt 10 -u "$noised" _
        nap 200
        echo corrupt >&"$noisy"; read -rt 10 -u "$noised" _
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

start_clients ()
{
    for ((slot = 0; slot < CLIENTS; slot++)); do start_client $slot; done
}

disk_is_full ()
{
    [ "$(status full)" = 1 ]
}

#  Fills a small file system: the broker must accept no more tasks, is killed now and then,
#  and must accept pushes again as soon as there is room.
part_full ()
{
    local until=$((SECONDS + $1)) size=16 pushed
    part=full
    faults=()
    mkdir -p "$home/full.history" "$home/full.store"
    if ! mount -t tmpfs -o size=${size}m tmpfs "$home/full.store" 2> /dev/null; then
        skipped='; no full disk, for a tmpfs cannot be mounted here (it takes root)'
        return
    fi
    mounted=$home/full.store
    window=1000000
    start_broker
    await 'the broker answers' answers
    start_clients
    while :; do
        await 'the disk is full' disk_is_full
        count 'disk full, then larger'
        if [ $SECONDS -ge $until ] || [ $size -ge 200 ]; then break; fi
        if ((size % 4 == 0)); then
            murder "$broker"
            start_broker
            await 'the broker answers on the full disk' answers
        fi
        pushed=$(status pushed)
        size=$((size + 2))
        mount -o remount,size=${size}m "$mounted" || fail 'the tmpfs cannot be made larger'
        await 'the broker takes pushes again' status_grows pushed "$pushed"
    done
    mount -o remount,size=512m "$mounted"
    for ((slot = 0; slot < WORKERS; slot++)); do start_worker $slot; done
    end_part
    umount "$mounted"
    mounted=''
    rm -rf "$home/full.store" "$home/full.history"
    window=2048
}

#  Succeeds if the number of tasks in the broker ($held) has not changed for a moment.
quiet ()
{
    local before=$held
    nap 150
    held=$(status tasks)
    [ -n "$held" ] && [ "$held" -gt 0 ] && [ "$held" = "$before" ]
}

#  Fills the store up to its configured size limit. Pushes must then be answered with
#  FULL, no process may exit, and pushes must be accepted again when there is room.
part_limit ()
{
    local until=$((SECONDS + $1)) held pushed small=$seed
    # The payloads are large, so that they fill half of the store and leave the other half
    # for results.
    seed=$((seed + (1 << 40)))
    printf '%s\n' store '    size_max = 16M' > "$home/limit.zpl"
    options=(--config "$home/limit.zpl")
    window=50000
    begin_part limit
    while :; do
        for pid in "${workers[@]}"; do murder "$pid"; done
        held=
        nap 300
        await 'the store is full' quiet
        pushed=$(status pushed)
        count 'store at its size limit'
        for ((slot = 0; slot < WORKERS; slot++)); do start_worker $slot; done
        await 'the broker takes pushes again' status_grows pushed "$pushed"
        nap 300
        has_ended "$broker" && fail 'limit: the broker has ended'
        [ $SECONDS -lt $until ] || break
    done
    end_part
    options=()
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

#  Runs the test that makes each disk call of the broker fail in turn (chaos_sweep). It
#  ends by itself; the time limit is only for the case that it hangs.
part_sweep ()
{
    local kind met
    chaos_sweep "$bin" "$home/sweep" "$seed" $(($1 + 60)) > "$home/sweep.log" 2>&1
    code=$?
    [ $code -eq 0 ] || fail "sweep: $(grep WRONG "$home/sweep.log" | head -n 3)"
    numbers_of sweep
    [ "$early" -eq 0 ] || fail "sweep: $early kinds of faults were not swept to their end"
    while read -r _ kind met acknowledged executions; do
        row "disk: $kind" "$met" "$acknowledged" 0 0 "$executions" 0 0 0 0
        all_faults=$((all_faults + met))
        all_acknowledged=$((all_acknowledged + acknowledged))
        all_executions=$((all_executions + executions))
    done < <(grep '^row ' "$home/sweep.log")
    rm -rf "$home/sweep"
}

#  Starts the broker of a part, and records all its disk operations.
start_recorded ()
{
    begin broker env CHAOS_DISK_PATH="$home/$part.store" CHAOS_DISK_LOG="$home/$part.disk" \
        LD_PRELOAD="$bin/chaos_disk.so" stint-broker --store "$home/$part.store" \
        --listen "$listen" --heartbeat $((lease / 3))ms --sync "$1"
    broker=$last
}

#  Records a run, with kills of the broker in it: record PART SYNC TASKS
record ()
{
    part=$1
    mkdir "$home/$part.history" "$home/$part.store"
    start_recorded "$2"
    start_worker 0
    life=$((life + 1))
    begin client chaos_client "$STINT_BROKER" chaos "$part" $((life << 32)) "$3" "$seed" \
        "$home/$part.history" 512 2
    clients=("$last")
    for _ in 1 2 3 4; do
        chance 500
        nap $((drawn + 100))
        murder "$broker"
        # Like the log after a kill in the middle of an entry
        head -c 20 "$home/$part.disk" >> "$home/$part.disk"
        start_recorded "$2"
    done
    end "${clients[0]}"
    [ "$code" -eq 0 ] || fail "$part: the client ended with $code"
    murder "$broker"
    murder "${workers[0]}"
    workers=() clients=()
}

#  Reconstructs and checks disk images: power_images NAME SYNC TASKS SECONDS
power_images ()
{
    rm -rf "${work:?}/$1"
    mkdir "$work/$1"
    record "$1" "$2" "$3"
    chaos_power "$home/$1.disk" "$home/$1.history" "$seed" $((seed + round)) 1000000 "$4" "$2" \
        "$work/$1" "$bin/stint-broker" > "$home/$1.log" 2>&1
    code=$?
    numbers_of "$1"
    rm -rf "$home/$1.disk" "$home/$1.history" "$home/$1.store"
}

part_power ()
{
    local seconds=$(($1 / 4 > 0 ? $1 / 4 : 1)) sync
    for sync in always interval; do
        power_images power-$sync $sync 6000 $seconds
        [ $code -eq 0 ] || fail "power, sync $sync: $(head -n 3 "$home/power-$sync.log")"
        row "power lost, sync $sync" "$images" "$accepted" 0 0 0 "$lost" "$duplicated" \
            "$unexpected" 0
        echo "power lost, sync $sync: $images images in $ms ms, $unsure writes not synced," \
            "$tasks tasks in them, $real given to the real broker"
        all_faults=$((all_faults + images))
    done

    # Proves that the check detects losses: when the broker does not sync, tasks must be
    # lost in a power failure.
    power_images power-none none 4000 5
    if [ $code -ne 1 ] || [ "$lost" -eq 0 ]; then
        fail 'a store without syncs seems to survive a loss of power: nothing is checked'
    fi
    echo "planted: without syncs $((images - opened)) of $images images are refused," \
        "in the others $lost tasks are missing"
}

part_rot ()
{
    local held=
    part=rot
    rm -rf "${work:?}/rot"
    mkdir "$home/rot.history" "$home/rot.store" "$work/rot"
    start_broker
    start_worker 0
    window=3000
    start_client 0
    nap 700
    murder "${workers[0]}"
    await 'the store is quiet' quiet
    # The last block of the store must also contain an acknowledged task, so that damage
    # to any block can be detected.
    life=$((life + 1))
    begin client chaos_client "$STINT_BROKER" chaos rot $((life << 32)) 1 "$seed" \
        "$home/rot.history"
    await 'one more task' status_is tasks $((held + 1))
    nap 200
    murder "$last"
    murder "$broker"
    murder "${clients[0]}"
    workers=() clients=()
    window=2048
    chaos_rot "$home/rot.store" "$home/rot.history" "$seed" $((seed + round)) 1000000 "$1" "$work/rot" \
        "$bin/stint-broker" > "$home/rot.log" 2>&1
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

#  Percentage of the total time that each part of the test gets.
declare -A share=([kill]=24 [stop]=16 [net]=24 [full]=4 [limit]=1 [sweep]=1 [power]=16 [rot]=6)

#  Runs all parts of the test once, in about the given number of seconds.
do_round ()
{
    local name began seconds
    round=$((round + 1))
    for name in $parts; do
        [ -n "${share[$name]:-}" ] || fail "there is no part $name"
        began=$SECONDS
        seconds=$(($1 * share[$name] / 100))
        "part_$name" $((seconds > 0 ? seconds : 1))
        echo "round $round, $name: $((SECONDS - began)) s"
    done
}

echo "SEED=$seed"
window=2048
while [ $round -eq 0 ] || [ $SECONDS -lt $((total - 45)) ]; do
    do_round $((total < 90 ? total : 90))
    [ "$total" -le 90 ] || print_table > "$home/table.$round"
done
echo
print_table
echo
echo "$all_faults faults over $all_acknowledged accepted tasks, $all_executions executions: none" \
    "lost, none duplicated, nothing unexpected or silent; SEED=$seed; $SECONDS s$skipped"
