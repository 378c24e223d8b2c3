#!/bin/bash
#  Runs a program of judge.py, which comes as a script on standard input. With arguments, it is
#  the command of a step.
#  SPDX-License-Identifier: MPL-2.0

export LEDGER POINT LEADER=${LEADER:-$$}

note ()
{
    echo "$STINT_ATTEMPT $1 $2" >> "$LEDGER"
    if ((POINT > 0 && $(wc -l < "$LEDGER") >= POINT)) && ln -s "$STINT_ATTEMPT" "$LEDGER.killed" 2> /dev/null; then
        kill -KILL -- "-$LEADER" $$
    fi
}

toss ()
{
    note ran "$1"
    return $((($(grep -c "ran $1$" "$LEDGER") + ${1#s}) % 2))
}

do_step () { stint step "$1" -- "$0" note ran "$1" && note got "$1"; }
do_first () { do_step "$1"; }
do_sleep () { stint step "$1" --delay 300ms && note got "$1"; }
do_catch () { stint step "$1" --attempts 1 -- "$0" toss "$1"; }
do_children () { printf '%s\n' "$LEDGER $1"{a,b} | stint step "$1" --map child && note got "$1"; }

#  The message that loses is there for all later attempts.
do_race ()
{
    local winner
    winner=$(stint step "$1" --message "$1" --within 50ms --default late)
    stint send "$STINT_TASK_ID" "$1" punctual
    [ "$winner" = punctual ]
}

if (($#)); then "$@"; else eval "$(cat)"; fi
