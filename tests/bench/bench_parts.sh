#!/bin/bash
#  The parts of tests/bench/bench_scale.sh: large numbers of tasks, workers and so on.
#  SPDX-License-Identifier: MPL-2.0
#
#  Sourced by tests/bench/bench_scale.sh, which describes the parts and defines their
#  functions.

# tests/bench/bench_scale.sh and tests/e2e/scene.sh assign and read variables used here.
# shellcheck disable=SC2034,SC2154

#  Pushes tasks until the given number waits in a group without workers.
fill ()
{
    [ "$1" -gt "$held" ] || return 0
    crash_fill "$STINT_BROKER" waiting $(($1 - held)) 64 || fail 'the tasks are not taken'
    held=$1
}

#  The first measurement with a new store is discarded, because its file still grows.
backlog ()
{
    local size base held=0 began
    start_large --store "$store/store"
    flow
    memory "$broker" RssAnon
    base=$found
    for size in "${sizes[@]}"; do
        say "$size tasks in another group"
        fill "$size"
        memory "$broker" RssAnon
        nap 1000  # time for the disk to finish the writes of the push
        flow
        tell backlog-other "$size" rate "$rate" cpu "$cpu" memory $(((found - base) * 1024))
    done
    say "recovery of $held tasks"
    murder "$broker"
    clock
    began=$now
    start_large --store "$store/store"
    clock
    tell recovery "$held" seconds "$(in_seconds $((now - began)))"
    stint --json status | sed 's/.*"group":"waiting"//' > "$home/status"
    [ "$(number ready < "$home/status")" = "$held" ] || fail "not all of $held tasks are there"
    stop_broker

    #  The waiting tasks count as in flight; the measurement without them must not sync less
    #  often
    start_large --store "$store/store"
    flow
    nap 1000
    for size in "${sizes[@]}"; do
        say "$size tasks in the same group"
        flow --backlog "$size" --window 16384
        tell backlog-same "$size" rate "$rate" cpu "$cpu"
    done
    stop_broker
}

crowd_is ()
{
    local accepted
    read -r accepted _ < "$home/progress" 2> /dev/null || return 1
    [ "${accepted:-0}" -eq "$1" ]
}

#  Measures the throughput while the given number of workers are idle. Skips this
#  measurement if a process may not open a file descriptor for each worker.
workers ()
{
    local count=$1 crowd began spent round
    if [ "$(ulimit -Hn)" != unlimited ] && [ "$(ulimit -Hn)" -lt $((count + 100)) ]; then
        echo "bench: no $count workers: only $(ulimit -Hn) open files, see ulimit -Hn" >&2
        return
    fi
    say "$count idle workers"
    start_large --store "$store/store"
    flow
    echo 0 > "$home/progress"
    begin crowd soak_workers "$STINT_BROKER" crowd "$count" "$home/progress" idle
    crowd=$last
    await "$count workers are there" crowd_is "$count"
    nap 1500
    processor "$broker"
    spent=$used
    nap $((idle * 1000))
    processor "$broker"
    spent=$((used - spent))
    for ((round = 0; round < rounds; round++)); do
        flow
        tell workers "$count" rate "$rate" cpu "$cpu"
    done
    murder "$broker"
    clock
    began=$now
    await 'the workers have noticed' crowd_is 0
    start_large --store "$store/store"
    await 'all workers are back' crowd_is "$count"
    clock
    tell workers "$count" idle $((spent / idle / 10)).$((spent / idle % 10)) \
        back "$(in_seconds $((now - began)))"
    has_ended "$crowd" && fail "$(tail -n 1 "$home/crowd.log")"
    murder "$crowd"
    stop_broker
}

#  Measures the throughput of a group while the given number of other groups exist, each
#  with a waiting task and without workers.
groups ()
{
    local count
    start_large --store "$store/store"
    flow
    for count in "${tribes[@]}"; do
        say "$count groups"
        [ "$count" = 0 ] || crash_fill "$STINT_BROKER" tribe "$count" 64 "$count" ||
            fail 'the tasks are not taken'
        nap 500
        flow
        tell groups "$count" rate "$rate" cpu "$cpu"
    done
    stop_broker
}

#  Measures the throughput of a group with and without limits of its own in turn, at the
#  same broker. In the second case the default limits of the broker apply. The
#  measurements are short and are repeated often in alternating order, because otherwise a
#  difference of two percent would not be visible.
limit ()
{
    local round set seconds=0.5
    start_large --ephemeral
    flow
    for ((round = 0; round < 5 * rounds; round++)); do
        for set in $((round % 2)) $((1 - round % 2)); do
            say "a limit of the group, $set"
            stint -q group set bench max_tasks=$((set * 3000000)) max_bytes=$((set * 3))G \
                > /dev/null || fail 'group set'
            flow
            tell limit "$set" rate "$rate" cpu "$cpu"
        done
    done
    stop_broker
}

#  Measures the throughput over TCP in turn without a key and with a key, which encrypts
#  all data. Then measures the number of handshakes per second, with client and broker on
#  this machine.
keyed ()
{
    local round set line port=17557 key=$home/bench.key
    export STINT_KEYS=$home/keys
    stint -q key init --listen "tcp://127.0.0.1:$port" && stint -q key new bench --role operator \
        --out "$key" || fail 'there is no key'
    for ((round = 0; round < rounds; round++)); do
        for set in $((round % 2)) $((1 - round % 2)); do
            say "over tcp, with $set keys"
            line=$(bench_tasks --peer stint --program stint-broker --socket "$socket" --port "$port" \
                --seconds "$seconds" $([ "$set" = 0 ] || echo --key-file "$key") 2> "$home/keyed.log") ||
                fail 'tasks are missing'
            cpu=${line#*\"cpu\":}
            tell keyed "$set" rate "$(number rate <<< "$line")" cpu "${cpu%%,*}"
        done
    done
    start_large --ephemeral --listen "tcp://127.0.0.1:$port"
    line=$(soak_handshake whole "$key" 500 < /dev/null) || fail 'no handshakes'
    line=${line##*: }
    tell handshakes 500 rate "${line%% *}"
    stop_broker
}

#  Measures lines per second through a command that reads them: lines NAME COMMAND...
lines ()
{
    local by=$1 began
    shift
    say "$tasks lines through $by"
    clock
    began=$now
    seq "$tasks" | "$@" > /dev/null 2>> "$home/lines.log" || fail "$by, $tasks lines"
    clock
    tell map "\"$by\"" rate $((tasks * 1000000 / (now - began)))
}

map ()
{
    local round at
    start_large --store "$store/store"
    for at in 1 2; do
        begin "map$at" stint-worker map --log warning -- true {}
    done
    await 'the workers are there' total_is workers 2
    for ((round = 0; round < rounds; round++)); do
        lines stint stint map map
        lines xargs xargs -P2 -n1 true
        if parallel --version 2> /dev/null | grep -q GNU; then
            lines parallel parallel --will-cite -j2 true
        fi
    done
    for pid in "${!alive[@]}"; do
        [ "$pid" -eq "$broker" ] || murder "$pid"
    done
    stop_broker
}

ping ()
{
    local count began
    say 'stint ping'
    start_large --store "$store/store"
    for ((count = 0; count < 40; count++)); do
        clock
        began=$now
        stint -q ping > /dev/null || fail 'no answer'
        clock
        tell ping 1 ms "$(in_seconds $(((now - began) * 1000)))"
    done
    stop_broker
}
