#!/bin/bash
#  Kills and restarts processes a fixed number of times during a fixed amount of work.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after tests/e2e/scene.sh:   . tests/chaos/kills.sh
#
#  A process is named KIND or KIND.NUMBER. The workload defines `launch_KIND [NUMBER]`, which
#  starts it with begin_watched.
#
#  A gate keeps the work from ending before the last kill, however slow this script is. For each
#  unit of work, a program appends one byte to $KILLS_GATE/count, and then waits while that file
#  is larger than $KILLS_GATE/limit. Without the second file, the gate is open.

#  tests/e2e/scene.sh assigns variables that are used here.
#  shellcheck disable=SC2154

declare -A pids=()                    # running processes, by name
declare -A deaths=()                  # numbers of kills, by kind
kill_jitter_ms=10                     # longest random delay before a kill

#  Random kills and a starved worker may hit the same task several times.
export STINT_GROUP_DEFAULTS_MAX_KILLS=10

#  Starts processes: spawn NAME...
spawn ()
{
    local name
    for name; do
        if [[ $name = *.* ]]; then "launch_${name%.*}" "${name#*.}"; else "launch_$name"; fi
        pids[$name]=$last
    done
}

#  Kills processes with SIGKILL, and counts the kills: crash NAME...
crash ()
{
    local name
    for name; do
        murder "${pids[$name]}"
        deaths[${name%.*}]=$((${deaths[${name%.*}]:-0} + 1))
    done
}

#  Kills processes, and starts them again: restart NAME...
restart ()
{
    crash "$@"
    spawn "$@"
}

#  Restarts one of the processes KIND.0 to KIND.(COUNT - 1): restart_any KIND COUNT
restart_any ()
{
    chance "$2"
    restart "$1.$drawn"
}

#  Restarts the broker. The first of every four calls kills it again while it recovers.
restart_broker ()
{
    restart broker
    [ $((deaths[broker] % 5)) -eq 1 ] || return 0
    chance 30
    nap "$drawn"
    restart broker
}

#  Waits until processes have ended with exit code 0: expect_success NAME...
expect_success ()
{
    local name
    for name; do
        end "${pids[$name]}"
        [ "$code" -eq 0 ] || fail "$name ended with exit code $code"
    done
}

#  Shuts processes down gracefully, one after the other: terminate NAME...
terminate ()
{
    local name
    for name; do
        kill -TERM "${pids[$name]}"
        expect_success "$name"
    done
}

#  Closes the gate for the processes that start from now on: close_gate UNITS. They must pass it
#  at least so many times.
close_gate ()
{
    export KILLS_GATE=$home/gate
    gate_units=$1
    mkdir -p "$KILLS_GATE"
    : > "$KILLS_GATE/count"
    : > "$KILLS_GATE/limit"
}

gate_has_counted ()
{
    [ "$(stat -c %s "$KILLS_GATE/count")" -gt "$1" ]
}

#  Runs each command so many times, in a random order: run_kills [COUNT COMMAND]... If the gate
#  is closed, each command gets an equal slice of the work, and runs at a random point in the
#  first half of it. The gate opens for one more slice at the end.
run_kills ()
{
    local plan=() turn slice
    while [ $# -gt 0 ]; do
        for ((turn = 0; turn < $1; turn++)); do
            chance $((${#plan[@]} + 1))
            plan=("${plan[@]:0:drawn}" "$2" "${plan[@]:drawn}")
        done
        shift 2
    done
    for turn in "${!plan[@]}"; do
        if [ -n "${KILLS_GATE:-}" ]; then
            slice=$((gate_units / (${#plan[@]} + 1)))
            truncate -s $(((turn + 1) * slice)) "$KILLS_GATE/limit"
            chance $((slice / 2 + 1))
            await "the work reaches kill $((turn + 1))" gate_has_counted $((turn * slice + drawn))
        fi
        chance "$kill_jitter_ms"
        nap "$drawn"
        ${plan[turn]}
    done
    [ -z "${KILLS_GATE:-}" ] || rm "$KILLS_GATE/limit"
    unset KILLS_GATE
}
