#!/bin/bash
#  Runs many test programs, a few at a time.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after scene.sh:   . tests/e2e/programs.sh
#
#  The programs start brokers and workers of their own, and mostly wait for them. All at once would
#  starve each other, because Linux gives all processes of a script one share of the processors.

#  The variables are those of scene.sh.
# shellcheck disable=SC2154

declare -A programs=()                # pids of the running programs, by the names of their logs

#  Prints the size of the log of each running program.
log_sizes ()
{
    local name
    for name in "${!programs[@]}"; do stat -c %s "$home/$name.log"; done
}

#  Succeeds if a program has ended, or has reported a further test: has_advanced LOG_SIZES
has_advanced ()
{
    local pid
    for pid in "${programs[@]}"; do ! has_ended "$pid" || return 0; done
    [ "$(log_sizes)" != "$1" ] || { nap 500; false; }
}

#  Waits until at most so many programs run. For each one that has ended, sets $code and calls the
#  script's function `report NAME`: await_programs COUNT
await_programs ()
{
    local name
    while [ ${#programs[@]} -gt "$1" ]; do
        #  A wait inside a test fails earlier, with a better message
        TEST_TIMEOUT=$((3 * TEST_TIMEOUT)) await "one of ${!programs[*]} advances" \
            has_advanced "$(log_sizes)"
        for name in "${!programs[@]}"; do
            has_ended "${programs[$name]}" || continue
            end "${programs[$name]}"
            unset "programs[$name]"
            report "$name"
        done
    done
}

#  Starts a program as soon as there is room for it: begin_program NAME COMMAND...
begin_program ()
{
    await_programs $((3 * $(nproc) - 1))
    : > "$home/$1.log"
    begin "$@"
    programs[$1]=$last
}
