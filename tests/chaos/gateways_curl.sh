#!/bin/bash
#  Pushes or serves tasks over HTTP with curl, for tests/e2e/e2e_gateways.sh.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: gateways_curl.sh send|serve NUMBER

set -u
RANDOM=$((SEED * 100 + $2))
body=$RECORDS/body.$$
calls=0

#  Makes a call, and sets $start (the first fields of its record), $outcome, $status and $given
#  (a new receipt): call PATH BODY [OPTION...]
call ()
{
    local sent=${EPOCHREALTIME/./} written
    written=$(curl -s -m "$TEST_TIMEOUT" -H "Authorization: Bearer $TOKEN" -d "$2" "${@:3}" \
        -o "$body" -w '%{http_code} %header{stint-receipt}' "$API/$1") || written=000
    start="curl-$$-$((calls += 1)) $((sent / 1000)) $((${EPOCHREALTIME/./} / 1000))"
    read -r status given <<< "$written"
    case $status in
        2*) outcome=ok ;;
        4*) outcome=refused && echo "$1: $status $(< "$body")" ;;
        *) outcome=unknown ;;
    esac
    [ $outcome = ok ] || sleep 0.1
}

#  Records the last call: record VERB MESSAGE RECEIPT SECONDS
record ()
{
    echo "$start $1 $outcome ${*:2}" >> "$RECORDS/curl.calls"
}

#  Like call and record, until the outcome is known: insist VERB MESSAGE RECEIPT PATH [OPTION...]
insist ()
{
    outcome=unknown
    while [ $outcome = unknown ]; do
        call "$4" "$2" "${@:5}"
        record "${@:1:3}" -
    done
}

#  Succeeds in a percentage of the calls, and never while the queues are drained.
sometimes ()
{
    [ ! -e "$RECORDS/drain" ] && ((RANDOM % 100 < $1))
}

send ()
{
    local number=0
    until [ -e "$RECORDS/drain" ]; do
        insist send "curl/$((number += 1))" - 'push/tasks?max_attempts=1000&backoff=10ms&backoff_max=10ms' \
            -H "Idempotency-Key: $number"
        sleep 0.3
    done
}

#  Renews the leases of some tasks, and abandons some tasks.
serve ()
{
    local seconds receipt
    until [ -e "$RECORDS/stop" ]; do
        seconds=$((RANDOM % 2 ? 3 : 8))
        call "take/tasks?wait=1s&lease=${seconds}s" ''
        [ $outcome = ok ] || record receive - - $seconds
        [ "$status" = 200 ] || continue
        receipt=$given
        record receive "$(< "$body")" "$receipt" $seconds
        while sometimes 40; do
            sleep "$((RANDOM % 2)).$((RANDOM % 10))"
            call "keep/$receipt" ''
            record extend - "$receipt" $seconds
        done
        sometimes 10 || insist delete - "$receipt" "done/$receipt"
    done
}

"$1"
