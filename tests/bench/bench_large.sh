#!/bin/bash
#  Measures word count and a join over large files: stint beside GNU parallel and Dask.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/bench/bench_large.sh [SIZE [NAME...]]   SIZE as 500M or 10G (default 1G)
#
#    STINT_BIN    directory of the programs                  (.build/release)
#    BENCH_DIR    directory for data and results             (.build)
#
#  NAME is a contestant below: count_stint, join_stint, and so on; without one all run.
#  examples/large/make_data.py writes the input once. Each line of the output is JSON:
#  seconds, processor seconds and peak memory of all processes. All results of a job must be
#  equal: they are sorted and compared by checksum afterwards, outside of the measured time.

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/tools.sh
sh tests/packages.sh test scripts python3-zmq python3-msgpack || exit 69
size=${1:-1G}
shift
folder=${BENCH_DIR:-$PWD/.build}/large-$size
export PATH=${STINT_BIN:-$PWD/.build/release}:$PATH LC_ALL=C TMPDIR=$folder/tmp
export folder tab=$'\t'
mkdir -p "$folder/out" "$TMPDIR"
[ -e "$folder/whole" ] || { examples/large/make_data.py "$folder" "$size" > /dev/null && touch "$folder/whole"; } || exit

#  The contestants. Each writes its result to the file $1: a word or an order on each line.

count_stint ()
{
    stint mapreduce --quiet --local --map "tr -cs A-Za-z '\n'" --count "$folder"/text/* > "$1"
}

join_stint ()
{
    #  shellcheck disable=SC2016
    stint mapreduce --quiet --local --reduce 'join -t "$tab" {1} {2}' \
        "$folder"/orders/* ::: "$folder/customers.tsv" > "$1"
}

#  One mawk for each block, and one that adds up.
count_parallel ()
{
    local files
    mapfile -t files < <(printf -- '-a\n%s\n' "$folder"/text/*)
    parallel --pipe-part --block 64M "${files[@]}" \
        "tr -cs A-Za-z '\n' | mawk '{ c[\$0]++ } END { for (w in c) print w \"\t\" c[w] }'" |
        mawk -F '\t' '{ c[$1] += $2 } END { for (w in c) printf "%s\t%d\n", w, c[w] }' > "$1"
}

#  The way of most tutorials: sort and uniq for each block, and a merge.
count_sort ()
{
    local files
    mapfile -t files < <(printf -- '-a\n%s\n' "$folder"/text/*)
    parallel --pipe-part --block 64M "${files[@]}" \
        "tr -cs A-Za-z '\n' | sort | uniq -c" |
        mawk '{ c[$2] += $1 } END { for (w in c) printf "%s\t%d\n", w, c[w] }' > "$1"
}

join_sort ()
{
    join -t "$tab" <(sort --parallel="$(nproc)" -S 2G -t "$tab" -k1,1 "$folder"/orders/*) \
        <(sort -t "$tab" -k1,1 "$folder/customers.tsv") > "$1"
}

count_dask ()
{
    "$PYTHON" tests/peers/large_dask.py count "$folder" "$1" 2> /dev/null
}

join_dask ()
{
    "$PYTHON" tests/peers/large_dask.py join "$folder" "$1" 2> /dev/null && cat "$1".* > "$1"
    rm -f "$1".*
}

all=(count_stint count_parallel count_sort count_dask join_stint join_sort join_dask)
[ $# -gt 0 ] || set -- "${all[@]}"
export -f "${all[@]}"
declare -A sums=()
for name in "$@"; do
    out=$folder/out/$name
    cat "$folder"/text/* "$folder"/orders/* | head -c 4G > /dev/null  # the same cache for all
    line=$(tests/bench/peak.py bash -c "$name '$out'" 2>&1 | tail -n 1)
    sum=$(sort -S 2G "$out" | sha256sum)
    echo "{\"job\":\"$name\",\"size\":\"$size\",\"lines\":$(wc -l < "$out"),${line#\{}"
    sums[${name%%_*} $sum]=1
    rm -f "$out"
done
kinds=$(printf '%s\n' "${!sums[@]}" | cut -d ' ' -f 1 | sort | uniq -d)
[ -z "$kinds" ] || { echo "bench_large: FAILED: the results of $kinds differ"; exit 1; }
