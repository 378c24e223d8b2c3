#!/bin/bash
#  Tests payloads and results whose transfer takes longer than a lease.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  The network connection transfers one megabyte per second, and a client, worker or
#  broker counts as lost after 5 seconds of silence. Heartbeats wait until the data sent
#  before them has been transferred.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_slow chaos_proxy
. tests/e2e/patience.sh

take_ports
start_broker --insecure --listen "tcp://127.0.0.1:$port" --listen "$STINT_BROKER" \
    --heartbeat 500ms --liveness 10
mkfifo "$home/tells"
chaos_proxy $((port + 1)) "$port" < "$home/tells" > "$home/hears" 2> "$home/proxy.log" &
alive[$!]=1
exec {tells}> "$home/tells"
echo "rate 1000000" >&$tells
await_from $! 'the line is slow' grep -qs ok "$home/hears"
far=tcp://127.0.0.1:$((port + 1))
"$PYTHON" -c "import random, sys; sys.stdout.buffer.write(random.Random($seed).randbytes(8000000))" \
    > "$home/large"
echo small > "$home/small"

#  Starts a task with a worker and a client of its own:
#  transfer GROUP WORKER_ENDPOINT CLIENT_ENDPOINT PAYLOAD RESULT
declare -A clients=() results=()
transfer ()
{
    start_worker "$1" --broker "$2" --exec "cmp - $home/$4 && cat $home/$5"
    begin "$1" sh -c "exec stint -b $3 push $1 --wait -f $home/$4 > $home/$1"
    clients[$1]=$last results[$1]=$5
}

#  Large payloads and results at once, with clients and workers behind the slow line
transfer to_worker "$far" "$STINT_BROKER" large small
transfer from_worker "$far" "$STINT_BROKER" small large
transfer from_client "$STINT_BROKER" "$far" large small
transfer to_client "$STINT_BROKER" "$far" small large
for way in "${!clients[@]}"; do
    end "${clients[$way]}"
    [ "$code" = 0 ] || fail "$way: exit code $code"
    cmp "$home/${results[$way]}" "$home/$way" || fail "$way: another result"
done
for task in 1 2 3 4; do
    says '"attempts":1,.*"lost":0' stint --json show $task || fail "task $task was lost"
done
echo "e2e_slow: 8 MB each way to a worker and a client at 1 MB/s, with 5 s of patience"
