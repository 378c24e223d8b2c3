#!/bin/bash
#  Tests a broker with overload and with harmful peers, and prints a table.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/chaos/soak.sh                   needs the built tree
#
#    STINT_BIN      directory of the programs                          (.build/release)
#    SOAK_SECONDS   approximate duration; a short run below 120        (600)
#    SOAK_WORKERS   number of workers       (10000; 2000 in a short run)
#    SOAK_PARTS     some of: overload slow workers files endless   (all)
#
#  A short run does a fixed amount of work, and has no bounds on speed or on the memory's slope.
#
#  overload  Workers with a fixed time per task get three times the load that they can
#            handle. At least 90 % of their capacity must be used, and excess tasks
#            answered with FULL. The limit of the group also limits how long accepted
#            tasks wait, and no accepted task may be lost. The broker's memory must not
#            rise (slope.awk).
#  slow      Half of the workers are suspended with tasks. One client pushes tasks and reads
#            nothing, a second collects results without acknowledging them, and a third
#            requests long answers and never reads them. The broker must serve all other
#            clients and workers, and its memory must stay limited.
#  workers   Thousands of connected workers: measures round trips, memory and CPU time. Then
#            the broker is killed, and all workers must reconnect within 30 s.
#  files     More clients connect than the broker has file descriptors. The broker must
#            report this, and serve the connected clients.
#  endless   A message without an end, which libzmq 4.3.4 buffers regardless of its limits;
#            LimitDATA (ulimit -d) bounds it.

# The function `take` assigns load_, slow_ and slope_.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh "${SOAK_NAME:-soak}" soak_load soak_handler soak_workers soak_hostile crash_fill
total=${SOAK_SECONDS:-600}
short=0
[ "$total" -ge 120 ] || short=1
broker='' handlers=() table=() wrong=0 most=0
ulimit -c 0

#  ---------------------------------------------------------------------------------
#  Brokers and their resources

#  Starts a broker under an option of ulimit, such as '-n 100': limited_broker LIMIT OPTION...
limited_broker ()
{
    local broker_wrapper=(bash -c "ulimit $1 && exec \"\$@\"" _)
    start_broker "${@:2}"
}

#  Succeeds if a number of the broker's status, outside its groups, has the given value:
#  total_is NAME NUMBER
total_is ()
{
    [ "$(stint --timeout 5s --json status 2> /dev/null | sed 's/"groups".*//' | number "$1")" = "$2" ]
}

start_handlers ()
{
    local group=$1 count=$2 capacity=$3 milliseconds=$4
    handlers=()
    for ((at = 0; at < count; at++)); do
        begin_watched handler soak_handler "$STINT_BROKER" "$group" "$capacity" "$milliseconds"
        handlers+=("$last")
    done
    await 'the workers are there' total_is workers "$count"
}

#  Stops all processes that a part of the test has started.
clear_stage ()
{
    for pid in "${handlers[@]}"; do
        kill -CONT "$pid"
        murder "$pid"
    done
    handlers=()
    kill -TERM "$broker"
    end "$broker"
    [ "$code" -eq 0 ] || fail "the broker ended with exit code $code"
    rm -rf "$home/store"
}

#  Sets $now to the time in milliseconds since 1970.
clock ()
{
    now=$((${EPOCHREALTIME/./} / 1000))
}

#  Records the broker's memory use, raises $most to it (KiB), and runs a command: sampled COMMAND...
sampled ()
{
    nap 100
    memory "$broker" RssAnon 2> /dev/null
    clock
    [ "$found" -le "$most" ] || most=$found
    echo "$now $found" >> "$home/$part.samples"
    "$@"
}

#  Samples until a load of so many seconds has succeeded: await_load PID SECONDS
await_load ()
{
    TEST_TIMEOUT=$((TEST_TIMEOUT + $2)) await 'the load ends' sampled has_ended "$1"
    end "$1"
    [ "$code" -eq 0 ] || fail "the load ended with exit code $code"
}

#  Sets variables with a prefix from the output of soak_load or slope.awk, which is
#  NAME=VALUE...: take PREFIX LINE
take ()
{
    local pair
    for pair in $2; do
        declare -g "$1_${pair%%=*}=${pair#*=}"
    done
}

#  Prints a row of the table, and checks a limit: promise WHAT FIGURE COMPARISON BOUND
#  [UNIT]
promise ()
{
    local verdict=ok
    if ! awk "BEGIN { exit !($2 $3 $4) }"; then
        verdict=WRONG
        wrong=$((wrong + 1))
    fi
    table+=("$(printf '%-10s %-44s %9s  %2s %6s %-8s %s' "$part" "$1" "$2" "$3" "$4" "${5:-}" \
        "$verdict")")
}

#  Prints a row of measurements for a part of the test.
report ()
{
    printf '%-10s %s\n' "$part" "$*"
}

#  ---------------------------------------------------------------------------------
#  The parts

overload ()
{
    local limit=2000
    # Small tables and a small budget for payloads, because the index of four million tasks
    # alone has 32 MiB, which are touched gradually
    STINT_LIMITS_TASKS=100000 start_broker --memory 8M --liveness 100
    stint --timeout "${TEST_TIMEOUT}s" -q group set overload max_tasks=$limit || fail 'group set'
    if [ $short = 1 ]; then flood; else measure_overload; fi
    await 'nothing is left in the broker' total_is tasks 0
    clear_stage
}

#  The workers start when the group is full, so that it overflows on any machine.
flood ()
{
    begin_watched load soak_load "$STINT_BROKER" overload 8000
    local load=$last
    await_from "$load" 'a push is answered with FULL' grep -qsx full "$home/load.log"
    promise 'tasks in a full group' "$(status tasks)" '<=' $limit
    start_handlers overload 8 2 4
    await_load "$load" 0
    take load "$(tail -n 1 "$home/load.log")"
    report "$load_done tasks done, $load_refused refused with $load_full FULL, none lost"
}

measure_overload ()
{
    local offer=50 rounds=$((total < 180 ? 1 : total / 60 - 2))
    start_handlers overload 8 2 4
    begin_watched load soak_load "$STINT_BROKER" overload 1000 3 10 $offer $rounds
    await_load "$last" $((90 * rounds))
    take load "$(tail -n 1 "$home/load.log")"
    report "$load_capacity tasks/s; then offered $load_offered/s for $((offer * rounds)) s: done\
 $load_goodput/s, $load_refused refused with $load_full FULL, accepted ones took p50 $load_p50,\
 p99 $load_p99 ms (the group holds $limit), $load_backlog left were done in $load_drain ms,\
 none lost"
    promise 'done, of what the workers can do' "$load_percent" '>=' 90 %
    promise 'pushes answered with FULL' "$load_full" '>' 0
    # The machine may be slower at times, so p99 has twice the limit
    promise 'accepted tasks took, p50' "$load_p50" '<=' $((1250 * limit / load_goodput + 250)) ms
    promise 'accepted tasks took, p99' "$load_p99" '<=' $((2500 * limit / load_goodput + 250)) ms
    take slope "$(awk -f tests/chaos/slope.awk "$home/overload.samples")"
    if [ "$slope_rises" = unknown ]; then
        skip_check "the slope of the memory needs a run of at least 360 seconds"
        return
    fi
    report "memory $slope_mib MiB over $slope_minutes min, slope $slope_percent %/h, standard\
 error $slope_error, rises: $slope_rises"
    promise 'memory rises (1: clearly above noise)' "$(grep -cvx no <<< "$slope_rises")" '<=' 0
}

slow ()
{
    local budget=32 bound=192 hoarder deaf load at most=0
    start_broker --memory ${budget}M --heartbeat 500ms --liveness $((short ? 12 : 3))
    stint --timeout "${TEST_TIMEOUT}s" -q group set slow max_tasks=2000 || fail 'group set'
    stint --timeout "${TEST_TIMEOUT}s" -q group set deaf max_tasks=50000 || fail 'group set'
    start_handlers slow 8 16 4
    begin_watched hoard soak_handler "$STINT_BROKER" hoard 4 0
    handlers+=("$last")
    if [ $short = 0 ]; then
        begin_watched slow.load soak_load "$STINT_BROKER" slow 1000 1 2 30 1
        nap 2500  # the capacity is measured first
    fi
    for ((at = 0; at < 4; at++)); do
        kill -STOP "${handlers[at]}"
    done
    if [ $short = 1 ]; then
        seq 5000 > "$home/lines"
        begin_watched slow.load stint --timeout "${TEST_TIMEOUT}s" -q map slow --unordered \
            --window 1000 "$home/lines"
    fi
    load=$last
    begin_watched deaf soak_hostile deaf "$STINT_BROKER" deaf 20000
    deaf=$last
    begin_watched hoarder soak_hostile hoarder "$STINT_BROKER" hoard 4000
    hoarder=$last
    await_load "$load" 32
    await 'the deaf client is through' sampled grep -qs . "$home/deaf.log"
    await 'the hoarder is through' sampled grep -qs outcomes "$home/hoarder.log"
    if [ $short = 1 ]; then
        grep -x '[0-9]*' "$home/slow.load.log" | sort -n | cmp - "$home/lines" || fail 'wrong results'
    else
        take slow "$(tail -n 1 "$home/slow.load.log")"
        report "$slow_goodput of $slow_capacity tasks/s"
        promise 'done with half of the workers stopped' "$slow_percent" '>=' 35 %
    fi
    report "4 of 8 workers stopped: none lost; a deaf client $(tail -n 1 "$home/deaf.log"); a\
 hoarder: $(tail -n 1 "$home/hoarder.log"); at most $((most / 1024)) MiB with $budget for payloads"
    promise 'memory with deaf clients' $((most / 1024)) '<=' $bound MiB
    murder "$deaf"
    murder "$hoarder"
    asker
    clear_stage
}

#  The broker disconnects a client that never reads after 10 000 answers, which are long
#  in this test. It may keep up to 64 MiB of the memory that they needed (host.h).
asker ()
{
    local count=3000 peak before
    memory "$broker" RssAnon
    before=$((found / 1024))
    [ $short = 1 ] || count=30000
    begin_watched asker soak_hostile asker "$STINT_BROKER" deaf $count
    await 'the asker is through' grep -qs . "$home/asker.log"
    await 'the answers are there' stands_still
    await 'the broker answers' answers
    memory "$broker" RssAnon
    peak=$((found / 1024))
    murder "$last"
    [ $short = 1 ] || await 'the memory is given back' gives_back $((before + 80))
    memory "$broker" RssAnon
    report "$count questions for 1000 tasks each, no answer read: $peak MiB\
$([ $short = 1 ] || echo ", and $((found / 1024)) MiB when it had gone")"
    promise 'memory with one that asks and never reads' $peak '<=' 2048 MiB
}

#  Succeeds if the broker's memory has not grown for a second.
stands_still ()
{
    local before
    memory "$broker" RssAnon
    before=$found
    nap 1000
    memory "$broker" RssAnon
    [ "$found" -le $((before + 1024)) ]
}

gives_back ()
{
    memory "$broker" RssAnon
    [ $((found / 1024)) -le "$1" ]
}

all_are_there ()
{
    local accepted
    read -r accepted _ < "$home/progress" 2> /dev/null || return 1
    [ "$accepted" -eq "$count" ]
}

#  Succeeds if the client of the crowd has made so many round trips.
has_trips ()
{
    local trips
    read -r _ trips _ < "$home/progress" && [ "$trips" -ge "$1" ]
}

workers ()
{
    local count=${SOAK_WORKERS:-$([ $short = 1 ] && echo 2000 || echo 10000)}
    local crowd first p50 p99 spent trips began back base
    start_broker
    memory "$broker" RssAnon
    base=$found
    clock
    began=$now
    echo 0 > "$home/progress"
    begin_watched crowd soak_workers "$STINT_BROKER" crowd "$count" "$home/progress"
    crowd=$last
    await "$count workers are there" all_are_there
    clock
    first=$((now - began))
    [ $short = 1 ] || nap 1000
    kill -USR1 "$crowd"
    processor "$broker"
    spent=$used
    clock
    began=$now
    read -r _ trips _ < "$home/progress"
    await 'the crowd works' has_trips $((trips + (short ? 100 : 1000)))
    clock
    processor "$broker"
    spent=$(((used - spent) * 1000 / (now - began + 1)))
    read -r _ _ p50 p99 _ < "$home/progress"
    memory "$broker" RssAnon
    murder "$broker"
    clock
    began=$now
    await 'the workers have noticed' all_are_gone
    start_broker
    await 'all workers are back' all_are_there
    clock
    back=$((now - began))
    has_ended "$crowd" && fail "$(tail -n 1 "$home/crowd.log")"
    await 'the restarted broker counts them' total_is workers "$count"
    report "$count connected in $first ms: round trip p50 $p50 ms, p99 $p99 ms,\
 $(((found - base) / 1024)) MiB, $((spent / 10)).$((spent % 10)) % of a core for heartbeats; the\
 broker killed: all back in $back ms"
    [ $short = 1 ] || promise "round trip with $count workers, p99" "$p99" '<=' 1000 ms
    [ $short = 1 ] || promise "$count workers back after a kill" "$back" '<=' 30000 ms
    murder "$crowd"
    clear_stage
}

all_are_gone ()
{
    local accepted
    read -r accepted _ < "$home/progress"
    [ "$accepted" -eq 0 ]
}

#  Succeeds if the broker's last report about its file descriptors has this word.
files_are ()
{
    [ "$(grep -oE 'broker.(crowded|roomy)' "$home/files.broker.log" | tail -n 1)" = "broker.$1" ]
}

#  Opens $count connections of a kind every few seconds, and succeeds when the broker reports
#  them: crowds KIND. The broker checks only at intervals, and closes silent connections.
crowds ()
{
    if [ ${#peers[@]} -eq 0 ] || [ $SECONDS -gt $((opened + 3)) ]; then
        begin_watched "$1" soak_hostile "$1" "$endpoint" x "$count"
        peers+=("$last") opened=$SECONDS
    fi
    files_are crowded
}

kill_peers ()
{
    for pid in "${peers[@]}"; do murder "$pid"; done
    peers=()
}

served ()
{
    [ "$(stint --timeout 5s push "$1" hello --wait 2> /dev/null)" = hello ]
}

files ()
{
    local room=100 count=150
    [ $short = 1 ] || count=400
    local peers=() opened after left endpoint
    limited_broker "-n $room" --listen 'tcp://127.0.0.1:*' --listen "$STINT_BROKER" --insecure
    endpoint=$(sed -n 's/.*broker.ready.*endpoint=\(tcp:[^ ]*\).*/\1/p' "$home/files.broker.log")
    start_handlers files 1 4 0
    await 'the broker says that it is crowded' crowds idle
    clock
    after=$now
    await 'a new client is served' served files
    clock
    after=$((now - after))
    kill_peers
    await 'the broker has room again' files_are roomy
    await 'the broker is crowded again' crowds greeted
    kill_peers
    clock
    left=$now
    await 'a new client is served' served files
    clock
    left=$((now - left))
    report "$count silent tcp connections, $room open files: the log says so, a new client was\
 served after $after ms; $count that shake hands and stay: $left ms after they had left"
    [ $short = 1 ] || promise 'new client served, files used up' "$after" '<=' 30000 ms
    [ $short = 1 ] || promise 'new client served when they had left' "$left" '<=' 10000 ms
    clear_stage
}

#  Runs a harmful client: talk KIND COUNT. Sets $most to the memory in MiB that the broker
#  has used for this client.
talk ()
{
    begin_watched "$1" soak_hostile "$1" "$STINT_BROKER" endless "$2"
    hostile=$last
    most=0
    await "$1 is through" sampled grep -qs . "$home/$1.log"
    most=$((most / 1024))
}

endless ()
{
    local mib=200 limit hostile free cut rest kept
    start_broker
    crash_fill "$STINT_BROKER" endless 1000 64 || fail 'the tasks are not taken'
    memory "$broker" VmData
    limit=$((found + 256 * 1024))
    talk endless $mib
    free=$most
    murder "$hostile"
    murder "$broker"
    rm "$home/endless.log"

    limited_broker "-d $limit"
    talk endless 2000
    cut=$(sed 's/[^0-9]//g' "$home/endless.log" | tail -n 1)
    grep -q 'cut off' "$home/endless.log" || fail 'the endless message was not cut off'
    await 'the broker answers' answers
    memory "$broker" RssAnon
    rest=$((found / 1024))
    murder "$hostile"

    unwatch "$broker"
    talk crumbs 30000
    end "$broker"
    [ "$code" -eq 134 ] || fail "the broker ended with exit code $code, not by SIGABRT"
    murder "$hostile"
    limited_broker "-d $limit"
    kept=$(status tasks)
    report "$free MiB of memory for $mib MiB of one message; with LimitDATA 256 MiB above the\
 start: its peer is cut off after $cut MiB, $rest MiB are left; in frames of an octet: the broker\
 aborts, and has its 1000 tasks when it is started again"
    promise 'endless message, until its peer is cut off' "$cut" '<=' 300 MiB
    promise 'tasks lost when the broker aborts' $((1000 - kept)) '<=' 0
    clear_stage
}

for part in ${SOAK_PARTS:-overload slow workers files endless}; do
    [[ $part =~ ^(overload|slow|workers|files|endless)$ ]] || fail "there is no part $part"
    broker_log=$part.broker
    $part
done
echo
printf '%s\n' "${table[@]}"
[ $wrong -eq 0 ] || { echo "$scene: FAILED: $wrong bounds are not kept"; exit 1; }
echo "$scene: ok: ${#table[@]} bounds kept, $SECONDS s"
