#!/bin/bash
#  Measures the bytes of memory for each kind of task, and for a reserved key.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs             (.build/release)
#    COUNTS       numbers of tasks                      (100000 10000000)
#    KINDS        see tests/e2e/memory_flood.py         (all)
#
#  Prints the growth of the broker's anonymous memory, divided by the number of entries: with
#  the default settings, and without the blocks of the journal in the cache. The growth is
#  measured from a broker that has had a few thousand such entries already, so that it omits
#  buffers.

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh bench_memory
export STINT_KEYS=$home/keys STINT_GROUP_DEFAULTS_MAX_TASKS=100000000 STINT_LIMITS_TASKS=100000000

#  Sets $all and $cache, in bytes.
measure ()
{
    nap 1000
    memory "$broker" RssAnon
    all=$((found << 10)) cache=$(status memory)
}

echo 'kind count bytes without_cache'
for count in ${COUNTS:-100000 10000000}; do
    for kind in ${KINDS:-plain delayed metadata unique order key waiting steps remembered}; do
        start_broker --liveness 100
        "${PYTHON:-/usr/bin/python3}" tests/e2e/memory_flood.py "$kind" 20000 > /dev/null
        measure
        before=$all cache_before=$cache
        "${PYTHON:-/usr/bin/python3}" tests/e2e/memory_flood.py "$kind" "$count" > "$home/count"
        [ "$(cat "$home/count")" = "$count" ] || fail "the flood has stopped: $(cat "$home/count")"
        measure
        echo "$kind $count $(((all - before) / count)) $(((all - before - cache + cache_before) / count))"
        murder "$broker"
        rm -r "$home/store"
    done
done
