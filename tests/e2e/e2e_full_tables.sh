#!/bin/bash
#  Fills tables of the broker, and types the advice of the alerts and of the refused commands.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  test_alert_table.c tests the tables whose remedy is to stop or close a program.
#
#  Tier: system
#  Needs: python3-zmq python3-msgpack nodejs

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_full_tables
. tests/e2e/clock.sh
export STINT_KEYS=$home/keys STINT_BROKER=ipc://$home/broker.sock PYTHONPATH=$PWD/client/python
unset STINT_KEY_FILE
python=${PYTHON:-/usr/bin/python3} count=0
simulate_clock

#  Replaces the broker by an empty one: limit NAME=NUMBER
limit ()
{
    [ -z "${broker:-}" ] || murder "$broker"
    local -x "STINT_LIMITS_$1"
    start_broker --ephemeral
}

must ()
{
    ask -q "$@" > "$home/said" 2>&1 || fail "stint $*: $(cat "$home/said")"
}

is_reported ()
{
    says "\"id\":\"table_full:$1\"" ask --json alerts
}

is_over ()
{
    ! is_reported "$1" && [ "$code" -le 2 ]
}

#  Waits for the alert of a table, and sets $advice to its command: alerted TABLE [OPTION...]
alerted ()
{
    await "an alert for the table $1" is_reported "$1"
    ask "${@:2}" alerts "table_full:$1" > "$home/alert"
    advice=$(sed -n 's/^ *try: //p' "$home/alert" | head -n 1)
}

#  Types the command of an alert with this name in it. Only its options lead to the broker.
heed ()
{
    alerted "$1" -b "$STINT_BROKER"
    advice=${advice//GROUP/$2}
    STINT_BROKER=ipc://$home/nowhere eval "${advice//NAME/$2}" > "$home/said" 2>&1 ||
        fail "$advice: $(cat "$home/said")"
}

recovers ()
{
    await "the alert for the table $1 ends" ticking is_over "$1"
    count=$((count + 1))
}

#  Expects that a request is refused with the advice of the alert, that this advice ends the
#  alert, and that the request is then accepted: check TABLE NAME REQUEST...
check ()
{
    await "the table $1 refuses" says 'or raise limits/' stint --timeout 1s "${@:3}"
    cp "$home/said" "$home/refusal"
    alerted "$1"
    grep -qF -- ": $advice   " "$home/refusal" || fail "not \"$advice\": $(cat "$home/refusal")"
    heed "$1" "$2"
    recovers "$1"
    must "${@:3}"
}

#  Tasks, for a group that does not exist yet
limit TASKS=2
must push a x
must push a x
check tasks a push b x

#  Keys. Their group has more than the broker releases for one request
limit TASKS=17001
must push few x --unique u --unique-for 1d
"$python" - <<'END' || fail 'no keys are reserved'
import stint
with stint.Client() as client:
    client.push_many("many", ["x"] * 17000, each=[{"unique": str(n)} for n in range(17000)],
                     unique_for="1d")
END
must group purge many
must group purge few
must push many x
await 'Python gives the advice' says 'limits/tasks allows; to make room, .*remove --force GROUP; or' \
    "$python" -c 'import stint; stint.Client(timeout=1).push("b", "x", unique="u")'
await 'Node gives the advice' says 'limits/tasks allows; to make room, .*remove --force GROUP; or' \
    node --input-type=module -e "import { Client } from '$PWD/client/node/stint.mjs';
        await new Client(undefined, { timeout: '1s' }).push('b', 'x', { unique: 'u' })"
alerted keys
grep -q 'group "many" has reserved the most, 17000 keys' "$home/alert" || fail "$(cat "$home/alert")"
says 'group "many" has reserved the most' ask status || fail "$(cat "$home/said")"

#  A group that cannot be removed keeps its tasks
must schedule set s many @yearly
says 'a schedule pushes to' ask group remove --force many || fail "$(cat "$home/said")"
must schedule remove s
must group pause many
start_worker many --exec true
await 'the worker connects' says many ask worker
says 'workers serve' ask group remove --force many || fail "$(cat "$home/said")"
says ready ask ls many || fail 'a removal that is refused deletes tasks'
kill "$worker"
end "$worker"
check keys many push b x --unique u

limit TASKS=5
must push a x
must push a x
must push w x --after 1,2
must push w x --after 1,2
check dependencies w push b x --after 1,2

#  Evictions
limit TASKS=1
must push a x
must cancel 1
await 'the ended task is evicted' ticking ask -q --timeout 100ms push a x > /dev/null 2>&1
says 'results of a stay only .*: raise limits/tasks' ask status || fail "$(cat "$home/said")"

limit GROUPS=1
must push a x
check groups a push b x

limit BATCHES=1
must push a --batch one x
await 'both commands of the advice reach the broker' \
    says 'needs --manage: stint -b .* && stint -b ' ask -b "$STINT_BROKER" --timeout 1s batch set a/two
check batches one push a --batch two x

limit SCHEDULES=1
must schedule set one a @yearly
check schedules one schedule set two a @yearly

limit LOCKS=1
must lock one -- stint lock put one value
check locks one lock two -- true

#  Steps
limit TASKS=10
begin_watched steps "$python" -c 'import stint
def count(payload):
    for number in range(int(payload.decode())):
        payload.step(f"s{number}", int)
stint.serve(["a", "b"], count)'
worker=$last
must push a 5000
heed steps a
recovers steps
must push b 500 --wait
murder "$worker"

#  Children
limit BATCHES=2
start_worker parent --slots 2 --exec 'stint step words --map child'
must push parent x
must push parent y
alerted children
start_worker child --exec cat
await 'both parents end' ticking says '"group":"parent"[^}]*"done":2' ask --json status
recovers children

echo "$count full tables raise an alert whose advice makes room; $SECONDS s"
