#!/bin/bash
#  Holds many pending tasks of 1 KiB in little memory, and answers soon after a kill.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    FULL         1: a million tasks and a budget of 256 MiB      (100 000 and 16 MiB)
#
#  The broker may use as much memory as its setting for payloads allows, plus 128 bytes
#  per task, plus 64 MiB. Only its private memory counts: mapped pages of the store's file
#  (column `mapped`) belong to the cache of the kernel, which reuses them when needed.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_memory crash_fill crash_worker
. tests/e2e/patience.sh
TASKS=100000 BUDGET=16
if [ "${FULL:-0}" = 1 ]; then TASKS=1000000 BUDGET=256; fi
limit=$((BUDGET * 1024 + TASKS * 128 / 1024 + 64 * 1024))
broker_options+=(--memory "${BUDGET}M")
most=0

#  Records the highest memory use of the broker until the process PID has ended, or until
#  COMMAND succeeds: watch PID, or watch '' COMMAND...
watch ()
{
    memory "$broker" RssAnon
    [ "$found" -le "$most" ] || most=$found
    if [ -n "$1" ]; then has_ended "$1"; else shift; "$@"; fi
}

#  Prints a row of the table, and compares it with the limit: report WHAT MILLISECONDS
report ()
{
    memory "$broker" RssFile
    printf '%-28s %8d %8d %8d %8d\n' "$1" $((most / 1024)) $((limit / 1024)) \
        $((found / 1024)) "$2"
    [ "$most" -le "$limit" ] || fail "$1: $most KiB of memory, more than $limit"
    most=0
}

now ()
{
    echo $((${EPOCHREALTIME/./} / 1000))
}

has_finished ()
{
    local found
    found=$(status finished)
    [ -n "$found" ] && [ "$found" -ge "$1" ]
}

printf '%-28s %8s %8s %8s %8s\n' "$TASKS tasks of 1 KiB" 'own MiB' limit mapped ms
start_broker
began=$(now)
begin fill crash_fill "$STINT_BROKER" many $TASKS 1024
await 'all is pushed' watch "$last"
end "$last"
[ "$code" -eq 0 ] || fail "$(cat "$home/fill.log")"
status_is tasks $TASKS || fail "the broker holds $(status tasks) tasks"
watch '' true
report 'pushed' $(($(now) - began))

murder "$broker"
began=$(now)
start_broker
took=$(($(now) - began))
status_is tasks $TASKS || fail "the broker holds $(status tasks) tasks after its restart"
watch '' true
report 'killed and started again' $took
processor "$broker"
[ "$used" -le 3000 ] || fail "the restart took $used ms of CPU time, more than 3000"

began=$(now)
begin_watched worker crash_worker "$STINT_BROKER" many 256 "$home/starts"
begin_watched worker crash_worker "$STINT_BROKER" many 256 "$home/starts"
await 'a part of the tasks has ended' watch '' has_finished $((TASKS / 10))
report 'a tenth of it done' $(($(now) - began))
echo "$TASKS pending tasks of 1 KiB in ${BUDGET} MiB, 128 bytes each and 64 MiB;" \
    "served again $took ms after a kill, with $used ms of CPU time"
