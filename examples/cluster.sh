#!/bin/bash
#  cluster: three brokers act as one, and continue when the leader is killed
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: examples/cluster.sh             needs the built programs
#
#    STINT_BIN     directory of stint, stint-broker and stint-worker  (.build/release)
#
#  All three brokers run on this machine. On three machines, each runs one broker with the
#  same list of tcp addresses: see man stint-cluster.

set -uo pipefail
cd "$(dirname "$0")/.." || exit
PATH=${STINT_BIN:-$PWD/.build/release}:$PATH
home=$(mktemp -d /tmp/stint-cluster-XXXXXX) || exit
pids=()
trap 'kill -9 "${pids[@]}" 2> /dev/null; wait 2> /dev/null; rm -rf "$home"' EXIT

# At the addresses in --cluster the brokers reach each other. Clients and workers have a list
# of their own, and find the leader on it.
cluster=ipc://$home/link.1,ipc://$home/link.2,ipc://$home/link.3
export STINT_BROKER=ipc://$home/broker.1,ipc://$home/broker.2,ipc://$home/broker.3
for number in 1 2 3; do
    stint-broker --cluster "$cluster" --store "$home/store.$number" \
        --listen "ipc://$home/broker.$number" 2> "$home/broker.$number.log" &
    pids[number]=$!
done
stint --timeout 20s ping > /dev/null || exit

# A pool of up to three workers converts each line to upper case.
stint-worker upper --slots 4 --min 1 --max 3 --exec 'tr a-z A-Z' 2> "$home/pool.log" &
pids+=($!)
seq -f 'line %.0f' 600 > "$home/input"
stint map upper < "$home/input" > "$home/output" 2> "$home/map.log" &
map=$!

# In the middle, kill the leader. It is the broker that answers.
until [ "$(wc -l < "$home/output")" -ge 200 ]; do
    kill -0 $map 2> /dev/null || break
    sleep 0.1
done
leader=$(stint ping) || exit
leader=${leader%% *}
broker=${pids[${leader##*.}]}
{ kill -9 "$broker" && wait "$broker"; } 2> /dev/null
echo "killed the leader after $(wc -l < "$home/output") of 600 results"

# Another broker leads within seconds, and the map ends as if nothing had happened.
wait $map || exit
tr '[:lower:]' '[:upper:]' < "$home/input" | cmp - "$home/output" || exit
echo 'the results are complete and in order'
stint status
