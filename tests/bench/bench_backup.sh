#!/bin/bash
#  Measures stint backup, restore, export and import with many waiting tasks of 64 bytes.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#    TASKS        number of tasks            (1000000)

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh bench_backup
tasks=${TASKS:-1000000}

#  Prints how long a command takes, and the CPU time of the broker meanwhile: take NAME COMMAND...
take ()
{
    local name=$1 began=${EPOCHREALTIME/./} before
    shift
    processor "$broker"
    before=$used
    "$@" > "$home/out" 2>&1 || fail "$name: $(tail -n 1 "$home/out")"
    processor "$broker"
    printf '%-8s %6d ms, CPU time of the broker %6d ms\n' "$name" \
        $(((${EPOCHREALTIME/./} - began) / 1000)) $((used - before))
}

begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER"
broker=$last
await 'the broker answers' answers
seq -f '%064.0f' "$tasks" | stint -q map load --detach > "$home/out" || fail 'no tasks'
for _ in 1 2 3; do take backup stint backup "$home/copy"; done
take check stint backup --check "$home/copy"
take restore stint-broker --store "$home/new" --restore "$home/copy"
take export bash -c "stint export load > $home/lines"
STINT_BROKER=ipc://$home/other.sock
begin other stint-broker --store "$home/other" --listen "$STINT_BROKER"
broker=$last
await 'the other broker answers' answers
take import stint import "$home/lines"
echo "$tasks tasks, $(stat -c %s "$home/copy") bytes in the backup"
