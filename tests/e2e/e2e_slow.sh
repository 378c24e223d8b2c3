#!/bin/bash
#  Tests payloads and results whose transfer takes longer than a lease.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  The network connection transfers one megabyte per second, and a client, worker or
#  broker counts as lost after 1.2 seconds of silence. Heartbeats wait until the data sent
#  before them has been transferred.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_slow chaos_proxy

take_ports
begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER" --insecure \
    --listen "tcp://127.0.0.1:$port" --heartbeat 400ms --liveness 3
mkfifo "$home/tells"
chaos_proxy $((port + 1)) "$port" < "$home/tells" > "$home/hears" 2> "$home/proxy.log" &
alive[$!]=1
exec {tells}> "$home/tells"
echo "rate 1000000" >&$tells
await 'the line is slow' grep -q ok "$home/hears"
await 'the broker answers' answers
far=tcp://127.0.0.1:$((port + 1))
head -c 3000000 /dev/urandom > "$home/photo"

#  Large payloads in both directions at once, with a client and a worker behind the slow
#  line
begin far stint-worker far --broker "$far" --exec cat
begin near stint-worker near --exec cat
stint --timeout 60s push far --wait -f "$home/photo" > "$home/from_worker" &
alive[$!]=1
one=$!
stint -b "$far" --timeout 60s push near --wait -f "$home/photo" > "$home/from_client" &
alive[$!]=1
other=$!
end "$one"
[ "$code" = 0 ] || fail "a worker beyond a slow line: exit code $code"
end "$other"
[ "$code" = 0 ] || fail "a client beyond a slow line: exit code $code"
for way in worker client; do
    cmp "$home/photo" "$home/from_$way" || fail "the $way has another result"
done
for task in 1 2; do
    stint --json show $task | grep -q '"attempts":1,.*"lost":0' || fail "task $task was lost"
done
echo "e2e_slow: 3 MB each way to a worker and a client at 1 MB/s, with 1.2 s of patience"
