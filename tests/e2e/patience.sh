#!/bin/bash
#  Lengthens the time limits of stint and its brokers, so that a slow machine only costs time.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after scene.sh:   . tests/e2e/patience.sh
#
#  The stint in $PATH then waits for TEST_TIMEOUT, unless a call has its own --timeout. A peer
#  may miss 100 heartbeats, so a script that waits for a lost worker passes a lower --liveness.

#  The variables belong to scene.sh.
#  shellcheck disable=SC2034,SC2154

mkdir "$home/patient"
ln -s "$(realpath "$bin")" "$home/patient/bin"
printf '#!/bin/sh\nexec %s --timeout %ss "$@"\n' "$home/patient/bin/stint" "$TEST_TIMEOUT" \
    > "$home/patient/stint"
chmod +x "$home/patient/stint"
PATH=$home/patient:$PATH
broker_options=(--liveness 100)

#  Runs stint with a --timeout that may expire, and expects an exit code and a matching line in
#  $home/out or $home/err: run_briefly CODE PATTERN ARGUMENT... The same option limits each answer
#  of the broker, so it doubles if the command gave up too early. Any other error fails at once.
run_briefly ()
{
    local wanted=$1 pattern=$2 limit_ms code
    shift 2
    for ((limit_ms = 200; limit_ms < TEST_TIMEOUT * 1000; limit_ms *= 2)); do
        stint --timeout "${limit_ms}ms" "$@" > "$home/out" 2> "$home/err"
        code=$?
        [ "$code" -eq "$wanted" ] && grep -qE -- "$pattern" "$home/out" "$home/err" &&
            ! grep -q 'waiting for it to come back' "$home/err" && return
        [[ $code = 69 || $code = 124 ]] || break
        echo "$limit_ms ms were too short for stint $*: $(< "$home/err")"
    done
    fail "stint $*: exit code $code, wanted $wanted and $pattern: $(< "$home/err")"
}

#  Removes the notices about a late broker or worker from a file: drop_delay_notices FILE
drop_delay_notices ()
{
    sed -i '/; waiting for it to come back$/d; /waits: no worker serves the group$/,+1d' "$1"
}

#  Succeeds if the broker lists a worker: is_connected NAME
is_connected ()
{
    [[ $(stint -q --json worker list) == *"\"name\":\"$1\""* ]]
}

#  Prints arbitrary bytes that depend only on the seed: seeded_bytes COUNT
seeded_bytes ()
{
    "$PYTHON" -c "import random, sys; sys.stdout.buffer.write(random.Random($seed).randbytes($1))"
}

#  Succeeds if a command succeeds, and no line of its output matches: lacks PATTERN COMMAND...
lacks ()
{
    ! says "$@" && [ "$code" = 0 ]
}

#  Expects a push to be refused for lack of room, and keeps the message in $home/said:
#  overflows PATTERN ARGUMENT... A client waits for room during its whole time-out, so that is
#  short, and the push is repeated if the broker has not answered.
overflows ()
{
    await "a push is refused with: $1" is_refused "$@"
}

is_refused ()
{
    says "$1" stint -q --timeout 300ms push "${@:2}"
    local matched=$?
    [ "$code" != 0 ] || fail "stint push ${*:2} was accepted"
    return $matched
}
