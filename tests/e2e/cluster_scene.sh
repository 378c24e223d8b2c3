#!/bin/bash
#  Functions for the test scripts that run several brokers.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after scene.sh:   . tests/e2e/cluster_scene.sh
#
#  The times of a cluster are fixed: a stall of one second starts an election or ends a
#  handover, and after three seconds a broker is shown as gone. So a script cannot rely on the
#  leader staying the same, and waits for each state that it expects in `stint cluster`.

#  These variables are shared with scene.sh and the scripts.
# shellcheck disable=SC2034,SC2154

link=ipc://$home/link  # with ".NUMBER": the address of a broker in its cluster
log_starts=()          # bytes of each broker's log that `logged` ignores
old_leaders=()         # leaders that the earlier processes of each broker have logged
broker_options=(--heartbeat 250ms --liveness 100)

#  Prints endpoints, separated by commas: places link|broker NUMBER...
places ()
{
    local index list=
    for index in "${@:2}"; do list+=,ipc://$home/$1.$index; done
    echo "${list#,}"
}

#  Fails unless a command ends with an exit code and prints a line: must CODE PATTERN COMMAND...
must ()
{
    if ! says "${@:2}" || [ "$code" -ne "$1" ]; then
        fail "${*:3} ends with $code and says: $(cat "$home/said"); expected: $1, $2"
    fi
}

#  Changes a byte of a file, whatever its value is: change_byte FILE OFFSET
change_byte ()
{
    dd if="$1" bs=1 skip="$2" count=1 status=none | tr '\0-\377' '\1-\377\0' |
        dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

#  ---------------------------------------------------------------------------------
#  Brokers and their logs

#  Makes `logged` ignore the lines that a broker has logged so far: forget_log NUMBER
forget_log ()
{
    : >> "$home/broker.$1.log"
    log_starts[$1]=$(wc -c < "$home/broker.$1.log")
}

#  Succeeds if a broker has logged a matching line since its start or forget_log:
#  logged NUMBER PATTERN
logged ()
{
    tail -c "+$((log_starts[$1] + 1))" "$home/broker.$1.log" | grep -c -- "$2" > /dev/null
}

#  Succeeds if the present process of a broker has heard a leader: has_joined NUMBER
has_joined ()
{
    [ "$(count_log "broker.$1" ' cluster.leader ')" -gt "${old_leaders[$1]}" ]
}

#  Waits until a broker logs a matching line: await_log NUMBER PATTERN
await_log ()
{
    await_from "${brokers[$1]}" "broker $1 logs $2" logged "$@"
}

#  Starts a broker of a cluster without waiting: launch_member NUMBER [LIST [OPTION...]]
launch_member ()
{
    forget_log "$1"
    old_leaders[$1]=$(count_log "broker.$1" ' cluster.leader ')
    launch_broker "$1" --cluster "${2:-$(places link 1 2 3)}" "${@:3}"
}

#  Like launch_member, and waits until the broker has the address with its number. A broker
#  with an empty store takes the first free address of its list.
start_member ()
{
    rm -f "$home/link.$1"
    launch_member "$@"
    await_from "$broker" "broker $1 has its address" test -S "$home/link.$1"
}

start_cluster ()
{
    local index
    for index in 1 2 3; do start_member $index; done
    await 'three brokers are a cluster' is_whole
}

#  Kills brokers with SIGKILL: kill_members NUMBER...
kill_members ()
{
    local index
    for index; do
        murder "${brokers[index]}"
        brokers[index]=
    done
}

#  Lets a process run for 20 ms in each second: throttle PID
throttle ()
{
    while kill -STOP "$1" && sleep 1 && kill -CONT "$1"; do sleep 0.02; done
}

#  Shuts brokers down, one after another: stop_members NUMBER...
stop_members ()
{
    local index
    for index; do
        kill -TERM "${brokers[index]}"
        end "${brokers[index]}"
        [ "$code" -eq 0 ] || fail "broker $index has exited with $code"
    done
}

#  ---------------------------------------------------------------------------------
#  The state of the cluster

#  Sets $view to the leader's description of the cluster, and $leader to the last digit of its
#  address. Only for use with await.
look ()
{
    view=$(stint --json cluster 2> /dev/null) && [[ $view =~ \"leader\":\"[^\"]*([0-9])\" ]] &&
        leader=${BASH_REMATCH[1]}
}

#  Prints how often a text is in $view.
count_view ()
{
    grep -oF -- "$1" <<< "$view" | wc -l
}

#  Succeeds if the cluster consists of these brokers, and each could take over:
#  has_members NUMBER... The view alone is not enough, because it shows a killed broker as
#  healthy for three seconds.
has_members ()
{
    local index
    for index; do has_joined "$index" || return; done
    look && [[ $view == *'"changing":0'* ]] &&
        [ "$(count_view '"votes":') $(count_view '"votes":1') $(count_view '"trouble":""')" = "$# $# $#" ]
}

is_whole ()
{
    has_members 1 2 3
}

#  Succeeds if three brokers vote and have all blocks.
is_replicated ()
{
    is_whole && [ "$(count_view '"behind":0')" = 3 ]
}

#  Waits until a command prints a matching line: await_text PATTERN ARGUMENT...
await_text ()
{
    await "stint ${*:2} says: $1" says "$1" stint "${@:2}"
}

#  Prints the highest term in which a broker was elected.
last_term ()
{
    sed -n 's/.* cluster\.leader .* term=\([0-9]*\).*/\1/p' "$home"/broker.*.log | sort -n | tail -n 1
}

#  ---------------------------------------------------------------------------------
#  Commands of an operator

#  Like must, for `stint cluster`: operate CODE PATTERN ARGUMENT... Repeats the command only
#  after a time-out, or if the leader has missed a broker. A longer time-out would not help,
#  because the leader gives up a handover after one second.
operate ()
{
    local first_term repeated=0
    first_term=$(last_term)
    await "stint cluster ${*:3} says: $2" try_to_operate "$@"
}

try_to_operate ()
{
    local missed='does not run, or|no broker runs there|no other broker can lead|too few of the other'
    says "$2" stint cluster "${@:3}" && [ "$code" -eq "$1" ] && return
    #  A request whose answer was lost may have taken effect
    if [ "$1" = 0 ] && { [ "$repeated" = 1 ] || [ "$(last_term)" != "$first_term" ]; }; then
        case $3:$(< "$home/said") in
            add:*'already a member'* | remove:*'has this address'*) return 0 ;;
        esac
    fi
    [[ $code == @(69|124) ]] || grep -qE "$missed|it leads;" "$home/said" ||
        fail "stint cluster ${*:3} ends with $code and says: $(cat "$home/said")"
    echo "repeating stint cluster ${*:3}: $(head -n 1 "$home/said")"
    repeated=1
    return 1
}

#  Lets one of three brokers lead: hand_over NUMBER. Sets $term to the term in which it leads
#  if no other election comes in between.
hand_over ()
{
    term=$(last_term)
    await 'each broker could take over' is_whole
    term=$((term + (leader != $1)))
    operate 0 "^$link.$1 leads" handover "$link.$1"
}

#  Succeeds if a broker was elected after $term.
had_election ()
{
    [ "$(last_term)" -gt "$term" ]
}

#  ---------------------------------------------------------------------------------
#  A map that runs during the changes of a cluster

#  Starts a worker and the map. Only a helper holds the map's input open, so that brokers that
#  start later do not inherit it.
start_map ()
{
    start_worker upper --slots 8 --lines --coproc 'sed -u s/line/LINE/'
    mkfifo "$home/lines"
    # The inner shell expands the quoted text.
    # shellcheck disable=SC2016
    begin_watched map bash -c 'exec stint --timeout "${TEST_TIMEOUT}s" map upper < "$0" > "$1"' \
        "$home/lines" "$home/output"
    map=$last
    begin input sleep infinity 9> "$home/lines"
    map_input=$last map_lines=0
}

feed_map ()
{
    ! has_ended "$map" || fail 'the map has ended before its input'
    seq -f 'line %.0f' $((map_lines + 1)) $((map_lines += 2000)) > "$home/lines"
}

has_map_results ()
{
    [ "$(wc -l < "$home/output")" -ge "$1" ]
}

#  Ends the input, and expects each result once and in order. On a slow machine, the remaining
#  tasks together take longer than one wait.
end_map ()
{
    local count
    murder "$map_input"
    for ((count = 2000; count < map_lines; count += 2000)); do
        await_from "$map" "the map has $count results" has_map_results $count
    done
    end "$map"
    [ "$code" -eq 0 ] || fail "the map ends with $code"
    seq -f 'LINE %.0f' "$map_lines" | cmp - "$home/output" || fail 'a result is missing or wrong'
}
