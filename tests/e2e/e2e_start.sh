#!/bin/bash
#  A command at a local broker runs without libzmq, and loads it when it is needed.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_start

#  Runs a command, and succeeds if it does and has not loaded libzmq. A broker that is slow to
#  accept the connection is left to libzmq, so this is a condition to wait for.
runs_lightly ()
{
    rm -f "$home"/loaded.*
    LD_DEBUG=files LD_DEBUG_OUTPUT=$home/loaded "$@" > "$home/out" || fail "$* failed"
    grep -qs 'file=libc\.' "$home"/loaded.* || fail 'the dynamic linker lists no libraries'
    ! grep -q 'file=libc\?zmq' "$home"/loaded.*
}

take_ports
export STINT_KEYS=$home/keys
both=(--listen "tcp://127.0.0.1:$port" --listen "$STINT_BROKER")
ask -q key init --address "tcp://127.0.0.1:$port" > /dev/null || fail 'no keys'
ask -q key new far > "$home/far.key" || fail 'no key'
start_broker "${both[@]}"
await 'a push without libzmq' runs_lightly ask push idle one
await 'a status without libzmq' runs_lightly ask status

#  Payloads of all sizes, in frames and in shared memory; and enough messages for a direct connection
start_worker copy --exec cat
seq 400000 > "$home/large"
await 'a large task without libzmq' runs_lightly ask push copy --wait --file "$home/large"
cmp -s "$home/large" "$home/out" || fail 'the large result differs'
seq 300 > "$home/numbers"
await 'a map without libzmq' runs_lightly ask -q map copy "$home/numbers"
cmp -s "$home/numbers" "$home/out" || fail 'the results of the map differ'

#  The same messages pass through libzmq over TCP
far=(--broker "tcp://127.0.0.1:$port" --key-file "$home/far.key")
! runs_lightly ask "${far[@]}" push copy --wait --file "$home/large" || fail 'TCP without libzmq'
cmp -s "$home/large" "$home/out" || fail 'the large result differs over TCP'

#  A command that waits outlives its connection
task=$(ask push late two)
begin result stint --timeout 1h result "$task"
waiter=$last
has_socket () { [ -n "$(find "/proc/$waiter/fd" -lname 'socket:*' 2> /dev/null)" ]; }
await_from "$waiter" 'the command connects' has_socket
murder "$broker"
await_from "$waiter" 'the command loads libzmq' grep -q libzmq "/proc/$waiter/maps"
start_broker "${both[@]}"
start_worker late --exec 'tr a-z A-Z'
end "$waiter"
if [ "$code" != 0 ] || ! grep -q TWO "$home/result.log"; then fail "no result after a restart: $code"; fi

#  A library that cannot be loaded is named
mkdir "$home/broken"
echo 'not a library' > "$home/broken/libzmq.so.5"
LD_LIBRARY_PATH=$home/broken says 'cannot load libc\?zmq.*broken/libzmq' ask "${far[@]}" ping ||
    fail "a broken libzmq: $(cat "$home/said")"
[ "$code" = 69 ] || fail "a broken libzmq gave exit code $code"

echo 'local commands without libzmq; TCP, and a lost connection, with it'
