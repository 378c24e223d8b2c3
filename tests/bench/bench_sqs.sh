#!/bin/bash
#  Measures stint-door as a server of SQS, beside other servers that already run on 127.0.0.1.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/bench/bench_sqs.sh [NAME=PORT...]       such as moto=5000 elasticmq=9324
#
#    STINT_BIN    directory of the programs and of bench_sqs   (.build/release)
#    BENCH_DIR    directory for the store, on a real disk      (.build)
#    ROUNDS       measurements of each figure                  (3)
#    SPAN         seconds of each measurement                  (1.5)
#
#  Prints a table of medians; 32 x 10 means 32 connections and 10 messages in a call.
#  The servers take turns, after a first run of each that warms it up.
#  bench_sqs.c describes the load; `make .build/release/bench_sqs` builds it.

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh bench_sqs stint-door bench_sqs
store=$(mktemp -d "${BENCH_DIR:-$PWD/.build}/bench-XXXXXX") || exit 74
trap 'clean_up; rm -rf "$store"' EXIT
loads=('1 1' '32 1' '1 10' '32 10' '')  # connections and batch; nothing: latency

#  Starts a broker and its door: start NAME PORT OPTION...
start ()
{
    export STINT_BROKER=ipc://$home/$1.sock
    begin "$1" stint-broker --listen "$STINT_BROKER" "${@:3}"
    await 'the broker answers' answers
    begin "$1-door" stint-door --listen-sqs "127.0.0.1:$2"
}

#  Prints the median of the rounds: median NAME LOAD FIELD
median ()
{
    cut -d ' ' -f "$3" "$home/$1-$2" | sort -n | awk '{ all [NR] = $1 } END { print all [int ((NR + 1) / 2)] }'
}

#  Prints a row of the table: row TITLE LOAD FIELD
row ()
{
    printf '| %s |' "$1"
    for server in "${servers[@]}"; do printf ' %s |' "$(median "${server%=*}" "$2" "$3")"; done
    echo
}

take_ports
start durable "$port" --store "$store/stint"
start volatile $((port + 1)) --ephemeral
servers=("durable=$port" "volatile=$((port + 1))" "$@")

for server in "${servers[@]}"; do
    bench_sqs "${server#*=}" "${SPAN:-1.5}" 32 1 > /dev/null || fail "$server"
done
for ((round = 0; round < ${ROUNDS:-3}; round++)); do
    for load in "${loads[@]}"; do
        for server in "${servers[@]}"; do
            # shellcheck disable=SC2086  # a load is two arguments or none
            bench_sqs "${server#*=}" "${SPAN:-1.5}" $load >> "$home/${server%=*}-$load" || fail "$server"
        done
    done
done

echo "| |$(printf ' %s |' "${servers[@]%=*}")"
echo "|---|$(printf -- '---|%.0s' "${servers[@]}")"
for load in "${loads[@]::4}"; do
    row "sent a second, ${load% *} x ${load#* }" "$load" 1
    row "received and deleted a second, ${load% *} x ${load#* }" "$load" 2
done
row 'us from a send to a waiting receiver' '' 1
row 'us for a send and then a receive' '' 2
row 'messages that arrived twice, 32 x 10' '32 10' 3
