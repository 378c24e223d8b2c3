#!/bin/bash
#  Functions for tests that harm a cluster of three brokers: tests/e2e/e2e_cluster*.sh.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after scene.sh:   . tests/chaos/cluster.sh
#
#  Without `make_machines` the brokers run on this machine and use ipc. With it each broker
#  runs on a machine of its own, which is a network namespace, and has one network to the
#  clients and one to the other brokers. A client pushes tasks all the time, and a worker runs
#  them. After each fault a new client pushes one more task, and the time until the cluster
#  has accepted it is written to $home/times with the kind of the fault.
#
#  The disk operations of each broker are recorded (chaos_disk.h), so that a fault can
#  replace a store by an image of it after a power failure.

#  These variables belong to scene.sh.
# shellcheck disable=SC2034,SC2154

. tests/e2e/cluster_scene.sh

RECORD_MAX=$((64 << 20))   #  Bytes of a record that the next start of its broker continues
RECORD_FULL=$((512 << 20)) #  Bytes of a record after which its broker loses power next
BROKERS=(1 2 3)
broker_options=(--heartbeat 250ms)  # clients must notice a stopped or cut off leader
machines=() accepted=() pushed=0 taken=0
disk=0  # Number of the broker whose disk can be filled, 0: none
list=$(places link 1 2 3)
stores=(0 "$home/store.1" "$home/store.2" "$home/store.3")
listens=(0 "ipc://$home/broker.1" "ipc://$home/broker.2" "ipc://$home/broker.3")
STINT_BROKER=$(places broker 1 2 3)
: > "$home/times"
mkdir "$home/records"
cp "$bin/chaos_disk.so" "$home"  # LD_PRELOAD cannot hold a path with a space

#  ---------------------------------------------------------------------------------
#  Machines

there_is ()
{
    [ "$(readlink "/proc/${machines[$1]}/ns/net")" != "$(readlink /proc/self/ns/net)" ]
}

make_machine ()
{
    begin "machine.$1" unshare -n sleep infinity
    machines[$1]=$last
    await_from "$last" "machine $1 is there" there_is "$1"
    on "$1" ip link set lo up
    for net in 1 2; do
        {
            ip link add "to$1.$net" type veth peer name "eth$net" netns "${machines[$1]}" &&
                ip link set "to$1.$net" master "net$net" up &&
                on "$1" ip address add "10.0.$net.$1/24" dev "eth$net" &&
                on "$1" ip link set "eth$net" up
        } || fail "there is no machine $1"
    done
}

#  Creates a machine for each broker, with keys. The third one has a small disk. The script
#  must have its own namespaces for the network and for mounted file systems.
make_machines ()
{
    ip link set lo up
    for net in 1 2; do
        { ip link add "net$net" type bridge && ip link set "net$net" up; } || fail 'no network'
    done
    ip address add 10.0.1.9/24 dev net1 || fail 'no network for clients'
    for index in "${BROKERS[@]}"; do make_machine "$index"; done
    list=tcp://10.0.2.1:5571,tcp://10.0.2.2:5571,tcp://10.0.2.3:5571
    listens=(0 tcp://10.0.1.1:5570 tcp://10.0.1.2:5570 tcp://10.0.1.3:5570)
    export STINT_BROKER=tcp://10.0.1.1:5570,tcp://10.0.1.2:5570,tcp://10.0.1.3:5570
    export STINT_KEYS=$home/keys STINT_KEY_FILE=$home/client.key
    {
        stint -q key init --address "$STINT_BROKER" &&
            stint -q key new client --role operator > "$STINT_KEY_FILE" &&
            stint -q key new worker --role worker --serve crash > "$home/worker.key"
    } || fail 'there are no keys'
    mkdir "$home/disk"
    {
        mount -t tmpfs -o size=256m tmpfs "$home/disk" && mount -t tmpfs tmpfs "$home/records"
    } || fail 'there is no small disk'
    trap 'umount -l "$home/disk" "$home/records"; clean_up' EXIT
    stores[3]=$home/disk/store.3
    disk=3
}

#  Runs a command on the machine of a broker: on NUMBER COMMAND...
on ()
{
    if [ -n "${machines[$1]:-}" ]; then
        nsenter -t "${machines[$1]}" -n "${@:2}"
    else
        "${@:2}"
    fi
}

#  Discards packets that a machine sends or hears in a network, 1 with the clients or 2 with
#  the other brokers: mute NUMBER NET, deafen NUMBER NET
mute ()
{
    on "$1" tc qdisc add dev "eth$2" root blackhole
}

deafen ()
{
    tc qdisc add dev "to$1.$2" root blackhole
}

heal ()
{
    for net in 1 2; do
        on "$1" tc qdisc del dev "eth$net" root
        tc qdisc del dev "to$1.$net" root
    done 2> /dev/null
}

#  ---------------------------------------------------------------------------------
#  Processes

record_size ()
{
    stat -c %s "$home/records/$1" 2> /dev/null || echo 0
}

#  Continues the record of the disk, unless the record is large: then what a killed broker
#  has written counts as synced.
launch_recorded ()
{
    local broker broker_wrapper=()
    [ -z "${machines[$1]:-}" ] || broker_wrapper=(nsenter -t "${machines[$1]}" -n)
    mkdir -p "${stores[$1]}"
    [ "$(record_size "$1")" -lt $RECORD_MAX ] || rm "$home/records/$1"
    broker_wrapper+=(env LD_PRELOAD="$home/chaos_disk.so" CHAOS_DISK_PATH="${stores[$1]}"
        CHAOS_DISK_LOG="$home/records/$1")
    launch_member "$1" "$list" --store "${stores[$1]}" --listen "${listens[$1]}"
    [ "$1" != "$disk" ] || unwatch "$broker"
}

#  Expects that all brokers run that should. Only a full disk may end one.
mind_brokers ()
{
    local index
    for index in "${BROKERS[@]}"; do
        if [ -n "${brokers[$index]}" ] && has_ended "${brokers[$index]}"; then
            end "${brokers[$index]}"
            [ "$index.$code" = "$disk.74" ] || fail "broker $index ended with exit code $code"
            brokers[index]=
        fi
    done
}

#  Starts a broker again that a full disk has ended.
revive_brokers ()
{
    mind_brokers
    [ "$disk" = 0 ] || [ -n "${brokers[disk]}" ] || launch_recorded "$disk"
}

#  Like is_whole, but leaves $leader unchanged.
has_recovered ()
{
    local leader
    revive_brokers
    is_whole
}

start_brokers ()
{
    for index in "${BROKERS[@]}"; do launch_recorded "$index"; done
    await 'three brokers are a cluster' is_whole
}

#  Starts a worker, and the client that pushes tasks until it is told to end. Further workers
#  would take processor time that the brokers need for elections.
start_load ()
{
    local key=()
    [ ! -e "$home/worker.key" ] || key=(env STINT_KEY_FILE="$home/worker.key")
    begin_watched worker "${key[@]}" crash_worker "$STINT_BROKER" crash 32 "$home/starts"
    await 'the worker is there' status_is workers 1
    begin client crash_client "$STINT_BROKER" crash 1000 "$seed" "$home/progress" \
        "$home/ends" 2048 on
    client=$last
    await 'the first results arrive' has_come_to 500
}

#  Reads the progress of the client.
has_come_to ()
{
    ! has_ended "$client" || fail "$(tail -n 1 "$home/client.log")"
    { read -r pushed _ taken < "$home/progress"; } 2> /dev/null && [ "$taken" -ge "$1" ]
}

#  Expects all tasks that were accepted during the faults.
check_accepted ()
{
    local page after=0
    while page=$(ask -q ls other --limit 1000 --after "$after" | awk '$1 ~ /^[0-9]+$/ {print $1}'); do
        [ -n "$page" ] || break
        echo "$page"
        after=${page##*$'\n'}
    done | sort > "$home/present"
    printf '%s\n' "${accepted[@]}" | sort | comm -23 - "$home/present" > "$home/lost"
    [ ! -s "$home/lost" ] || fail "accepted tasks are lost: $(head -n 5 "$home/lost")"
}

#  Ends the load, and checks that each task had exactly one result. Sets $verdict.
end_load ()
{
    check_accepted
    kill -TERM "$client"
    end "$client"
    [ "$code" -eq 0 ] || fail "$(tail -n 1 "$home/client.log")"
    read -r pushed _ taken < "$home/progress"
    verdict=$(crash_check "$home/starts" "$home/ends" "$pushed") || fail "$verdict"
    case $verdict in *lost=0\ doubled=0*twice=0\ unrun=0*) ;; *) fail "$verdict" ;; esac
}

#  ---------------------------------------------------------------------------------
#  Faults

push ()
{
    local id
    mind_brokers
    id=$(stint --timeout 8s push other task 2> /dev/null) && accepted+=("$id")
}

#  Waits until the cluster accepts a task again, and notes how long that took: accept_again KIND
accept_again ()
{
    local since=${EPOCHREALTIME/./}
    await "a task is accepted: $1" push
    printf '%d\t%s\t%s\n' $(((${EPOCHREALTIME/./} - since) / 1000)) "$1" \
        "$(date -u +%T.%3N -d "@${since::-6}.${since: -6}")" >> "$home/times"
}

#  Sets $leader to the broker that began to lead last.
find_leader ()
{
    local newest='' line
    leader=1
    for index in "${BROKERS[@]}"; do
        line=$(grep 'broker.ready' "$home/broker.$index.log" | tail -n 1)
        [[ "${line%% *}" > "$newest" ]] && newest=${line%% *} && leader=$index
    done
}

#  Sets $broker to a random broker, or one with the given role or number, and $role to its
#  role: choose [leader|standby|NUMBER]
choose ()
{
    find_leader
    chance 6
    case ${1:-} in
        [123]) broker=$1 ;;
        leader) broker=$leader ;;
        standby) broker=$(((leader + drawn % 2) % 3 + 1)) ;;
        *) broker=$((drawn % 3 + 1)) ;;
    esac
    role=standby
    [ "$broker" != "$leader" ] || role=leader
}

#  Replaces the stores of killed brokers by images after a power failure: lose_power BROKER...
lose_power ()
{
    local images=()
    for index in "$@"; do
        chance 1000000
        begin "outage.$index" chaos_outage "$home/records/$index" "${stores[$index]}" "$drawn"
        images+=("$last")
    done
    for image in "${images[@]}"; do
        end "$image"
        [ "$code" -eq 0 ] || fail "no image of a store: $(cat "$home"/outage.*.log)"
    done
    for index in "$@"; do rm "$home/records/$index"; done
}

pause ()
{
    chance "$1"
    nap "$drawn"
}

fault_kill ()
{
    choose "$@"
    kill_members "$broker"
    accept_again "kill -9, $role"
    pause 500
    launch_recorded "$broker"
}

fault_stop ()
{
    choose "$@"
    kill -STOP "${brokers[$broker]}"
    accept_again "SIGSTOP, $role"
    pause 1000
    kill -CONT "${brokers[$broker]}"
}

#  Kills two brokers at once, which run again at once: without them there is no majority.
fault_two ()
{
    choose
    local others=($((broker % 3 + 1)) $(((broker + 1) % 3 + 1)))
    kill_members "${others[@]}"
    for index in "${others[@]}"; do launch_recorded "$index"; done
    accept_again "kill -9, two brokers, spared the $role"
}

fault_all ()
{
    kill_members "${BROKERS[@]}"
    for index in "${BROKERS[@]}"; do launch_recorded "$index"; done
    accept_again 'kill -9, all brokers'
}

#  Kills the leader, and another broker while both others elect a new one.
fault_election ()
{
    local first
    choose leader
    first=$broker
    kill_members "$first"
    chance 2
    broker=$(((first + drawn) % 3 + 1))
    chance 1500
    nap $((700 + drawn))
    kill_members "$broker"
    launch_recorded "$first"
    launch_recorded "$broker"
    accept_again 'kill -9 during an election'
}

fault_empty ()
{
    choose "$@"
    await 'each broker could take over' has_recovered
    kill_members "$broker"
    rm -rf "${stores[$broker]:?}"/* "$home/records/$broker"
    launch_recorded "$broker"
    accept_again "empty disk, $role"
    await 'the broker with an empty store has a vote' has_recovered
}

#  A broker that has only just been started may have no record of its disk yet.
fault_power ()
{
    choose "$@"
    await "broker $broker has opened its store" has_joined "$broker"
    kill_members "$broker"
    accept_again "power loss, $role"
    lose_power "$broker"
    launch_recorded "$broker"
    #  The leader must hear before the next fault whether this broker has lost its vote
    await 'the broker is back after a power loss' has_recovered
}

fault_power_all ()
{
    for index in "${BROKERS[@]}"; do await "broker $index has opened its store" has_joined "$index"; done
    kill_members "${BROKERS[@]}"
    lose_power "${BROKERS[@]}"
    for index in "${BROKERS[@]}"; do launch_recorded "$index"; done
    accept_again 'power loss, all brokers'
}

#  Loses a disk while no broker runs. The others have all blocks that were committed.
fault_all_empty ()
{
    choose
    await 'each broker could take over' has_recovered
    kill_members "${BROKERS[@]}"
    rm -rf "${stores[$broker]:?}"/* "$home/records/$broker"
    for index in "${BROKERS[@]}"; do launch_recorded "$index"; done
    accept_again 'kill -9, all brokers, and an empty disk'
    await 'the broker with an empty store has a vote' has_recovered
}

#  Stops the leader, and kills the next one when the first runs again.
fault_swap ()
{
    local first
    choose leader
    first=$broker
    kill -STOP "${brokers[$first]}"
    accept_again 'SIGSTOP, leader'
    choose leader
    kill -CONT "${brokers[$first]}"
    kill_members "$broker"
    accept_again 'kill -9, leader, after SIGSTOP of the last one'
    launch_recorded "$broker"
}

#  Lets another broker lead, and kills one of both meanwhile.
fault_handover ()
{
    local order
    choose leader
    begin handover stint --timeout 8s cluster handover
    order=$last
    pause 60
    choose
    kill_members "$broker"
    accept_again 'kill -9 during a handover'
    launch_recorded "$broker"
    end "$order"
}

#  Ends a broker properly, which lets another one lead first.
fault_term ()
{
    local pid
    choose "$@"
    pid=${brokers[$broker]}
    brokers[broker]=
    unwatch "$pid"
    kill -TERM "$pid"
    accept_again "SIGTERM, $role"
    end "$pid"
    #  143: it had just started, and did not handle signals yet
    [ "$code" -eq 0 ] || [ "$code" -eq 143 ] || fail "broker $broker ended with exit code $code"
    launch_recorded "$broker"
}

#  Succeeds when the broker has noticed its full disk, or the client has this many results.
disk_is_full ()
{
    mind_brokers
    [ -z "${brokers[$disk]}" ] || logged "$disk" store.full || has_come_to "$1"
}

#  Fills the disk of a broker, which goes on as long as its store has free pages.
fault_full ()
{
    forget_log "$disk"
    choose "$disk"
    head -c 1G /dev/zero > "$home/disk/others" 2> /dev/null
    has_come_to 0
    await 'the free pages of the store are used' disk_is_full $((taken + 20000))
    accept_again "full disk, $role"
    has_come_to 0
    await 'results arrive while a disk is full' has_come_to $((taken + 300))
    rm "$home/disk/others"
    await 'the broker has room again' has_recovered
}

#  Cuts a broker off until the cluster has accepted a task and the client has results:
#  fault_cut [WHICH [WAY]]
fault_cut ()
{
    local ways=(apart deaf mute alone) each name
    choose "${1:-}"
    chance 4
    case ${2:-${ways[drawn]}} in
        apart) set -- 'cut off from the others' 'mute 2' 'deafen 2' ;;
        deaf) set -- 'hears no other broker' 'deafen 2' ;;
        mute) set -- 'not heard by the others' 'mute 2' ;;
        alone) set -- 'no network' 'mute 1' 'deafen 1' 'mute 2' 'deafen 2' ;;
    esac
    name=$1
    for each in "${@:2}"; do "${each% *}" "$broker" "${each#* }"; done
    accept_again "$name, $role"
    has_come_to 0
    await "further results arrive: $name" has_come_to $((taken + 300))
    heal "$broker"
}

#  Does a fault and expects further results: harm KIND [ARGUMENT...]
harm ()
{
    local index
    revive_brokers
    for index in "${BROKERS[@]}"; do
        [ "$(record_size "$index")" -lt $RECORD_FULL ] || set -- power "$index"
    done
    "fault_$1" "${@:2}"
    has_come_to 0
    await "further results arrive after $1" has_come_to $((taken + 300))
}

#  Does random faults: harm_at_random COUNT KIND...
harm_at_random ()
{
    local kinds=("${@:2}")
    for ((number = 0; number < $1; number++)); do
        chance ${#kinds[@]}
        harm "${kinds[drawn]}"
        [ "${VERBOSE:-0}" = 0 ] || echo "$SECONDS s $(tail -n 1 "$home/times")"
    done
}

#  Prints the times until a task was accepted, by kind of fault.
print_times ()
{
    printf '%-44s %6s %9s %9s %9s\n' 'time to the next accepted task, ms' faults median p99 longest
    { sort -t$'\t' -k2,2 -k1,1n "$home/times"; sort -n "$home/times" | sed 's/\t.*/\tall/'; } |
        awk -F '\t' '
        function show () {
            if (count)
                printf "%-44s %6d %9d %9d %9d\n", kind, count, time [int ((count + 1) / 2)],
                    time [int (count * .99 + .999)], time [count]
        }
        $2 != kind { show(); kind = $2; count = 0 }
        { time [++count] = $1 }
        END { show() }'
}

print_verdict ()
{
    print_times
    echo "$pushed tasks over $(wc -l < "$home/times") faults of a cluster: $verdict; SEED=$seed; $SECONDS s"
}
