#!/bin/bash
#  Tests that a task which needs a whole worker starts in a flood of small tasks.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#    SMALL        seconds of a small task, give or take 10 %  (0.3)
#
#  The last line has the use of the worker from the push of the large task to its start, by
#  the clocks of the programs. It is a measurement: a loaded machine lowers it.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_reserve

slots=8

has_run ()
{
    [ "$(wc -l < "$TIMES")" -ge "$1" ]
}

#  Succeeds when the large task has started. Notes what the broker says until then.
large_has_started ()
{
    stint explain "$large" >> "$home/explained"
    [ "$(grep -c '^large' "$TIMES")" -ge "$round" ]
}

begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER"
export TIMES=$home/times
: > "$TIMES"
#  shellcheck disable=SC2016
begin worker stint-worker oven --name alpha --slots $slots --offers cpu=$slots -- bash -c \
    'read -r kind span; began=$EPOCHREALTIME; sleep "$span"; echo "$kind $began $EPOCHREALTIME" >> "$TIMES"'
await 'the broker' answers

#  The first tasks have different times, so that the others do not end together
LC_ALL=C awk -v small="${SMALL:-0.3}" -v slots=$slots 'BEGIN {
        for (n = 1; n <= 5000; n++)
            printf "small %.3f\n", small * (n <= slots ? n / slots : 0.9 + n * 37 % 21 / 100)
    }' | stint map -q oven --needs cpu=1 --detach > /dev/null || fail 'the flood was refused'
await 'small tasks have run' has_run $((3 * slots))

#  When the machine stalls, all small tasks end together, and the large one needs no reservation
round=0
: > "$home/explained"
until grep -q 'worker alpha \(is\|will be\) reserved for it.*; it should start in about' "$home/explained"; do
    [ $((++round)) -le 10 ] || fail "explain has not told the start: $(sort -u "$home/explained")"
    pushed=$EPOCHREALTIME
    large=$(stint push oven --needs cpu=$slots 'large 0')
    await 'the large task starts' large_has_started
done
ran=$(wc -l < "$TIMES")
await 'small tasks go on' has_run $((ran + slots))
stint --json status | grep -q '"ready":[1-9]' || fail 'the flood was over'

#  No small task ran beside the large one
result=$(tr , . < "$TIMES" | LC_ALL=C awk -v pushed="${pushed/,/.}" -v slots=$slots '
    $1 == "large" { start = $2; end = $3; next }
    { began [NR] = $2; ended [NR] = $3 }
    END {
        for (n in began) {
            if (began [n] < end && ended [n] > start) exit 1
            if (began [n] > start || ended [n] < pushed) continue
            used += ended [n] - (began [n] > pushed ? began [n] : pushed)
            count += began [n] > pushed
        }
        printf "it started after %.1f s and %d small ones; the slots were used to %.1f %%",
            start - pushed, count, 100 * used / slots / (start - pushed)
    }') || fail "small tasks ran beside the large one: $(cat "$TIMES")"
echo "e2e_reserve: ok: $result"
