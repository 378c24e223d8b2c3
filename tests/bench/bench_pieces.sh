#!/bin/bash
#  Measures the memory of client, broker and worker in a mapreduce with any number of pieces.
#  SPDX-License-Identifier: MPL-2.0
#
#  The steps do nothing, so that this takes seconds instead of hours.
#
#  usage: tests/bench/bench_pieces.sh [PIECES/PARTITIONS...]      (default 16/4 160/40 1600/400,
#  those of 1, 10 and 100 GB)
#
#    STINT_BIN    directory of the programs     (.build/release)
#
#  Each line of the output is JSON: seconds, and the peak memory of each process in KiB, without the
#  pages of files.

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh bench_pieces stint-data
[ $# -gt 0 ] || set -- 16/4 160/40 1600/400

#  Updates the peak memory of a process: look NAME PID
declare -A peak
look ()
{
    local name rest sum=0
    while read -r name rest _; do
        [[ $name != Rss@(Anon|Shmem): ]] || sum=$((sum + rest))
    done 2> /dev/null < "/proc/$2/status"
    [ "$sum" -le "${peak[$1]}" ] || peak[$1]=$sum
}

for case in "$@"; do
    peak=([client]=0 [broker]=0 [worker]=0)
    begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER"
    broker=$last
    await 'the broker answers' answers
    begin worker stint-worker commands --slots 2 --coproc tests/bench/empty_steps.py
    worker=$last
    truncate -s "$((${case%/*} * 65536))" "$home/in"
    from=${EPOCHREALTIME/./}
    begin client stint mapreduce --quiet --split 64k --partitions "${case#*/}" \
        --shuffle "$home/shuffle" --count "$home/in"
    client=$last
    until has_ended "$client"; do
        look client "$client"
        look broker "$broker"
        look worker "$worker"
        nap 20
    done
    took=$((${EPOCHREALTIME/./} - from))
    end "$client"
    [ "$code" = 0 ] || fail "mapreduce ends with $code"
    printf '{"pieces":%d,"partitions":%d,"seconds":%d.%02d,"client":%d,"broker":%d,"worker":%d}\n' \
        "${case%/*}" "${case#*/}" $((took / 1000000)) $((took / 10000 % 100)) \
        "${peak[client]}" "${peak[broker]}" "${peak[worker]}"
    murder "$worker"
    murder "$broker"
    rm -rf "$home/store"
done
