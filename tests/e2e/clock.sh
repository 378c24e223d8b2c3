#!/bin/bash
#  Gives real brokers a simulated clock, which the script advances.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after scene.sh:   . tests/e2e/clock.sh

#  The variables are those of scene.sh.
# shellcheck disable=SC2154,SC2034

. tests/e2e/patience.sh

#  Gives the brokers that start from now on a clock that only pass_time and move_clock advance.
#  Such a broker sends no heartbeats by itself, so their interval is long.
simulate_clock ()
{
    ${CC:-cc} -shared -fPIC -o "$home/clock.so" tests/e2e/clock_shim.c || fail 'cannot build the clock'
    clock_ms=$((EPOCHSECONDS * 1000))
    move_clock 0
    broker_wrapper=(env "LD_PRELOAD=$home/clock.so" "CLOCK_FILE=$home/clock")
    broker_options+=(--heartbeat 30s)
}

#  Advances the simulated clock atomically: move_clock MILLISECONDS
move_clock ()
{
    clock_ms=$((clock_ms + $1))
    touch -d "@${clock_ms%???}.${clock_ms: -3}" "$home/clock.new"
    mv "$home/clock.new" "$home/clock" || fail 'cannot move the clock'
}

#  Like move_clock, and wakes the broker.
pass_time ()
{
    move_clock "$1"
    stint -q ping > /dev/null || fail 'the broker does not answer'
}

#  Advances the clock a little, and runs a command; for use with await. The step is
#  small, because a broker takes more than 500 ms for a stall, and extends the leases.
ticking ()
{
    pass_time 400
    "$@"
}

#  Lets time pass until a broker with the options $mortal has lost its only worker, which was
#  killed with a task.
mortal=(--heartbeat 1s --liveness 8)
miss_heartbeats ()
{
    await 'the worker is lost' ticking lacks '"running":[1-9]' stint --json status
}
