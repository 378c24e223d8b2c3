#!/bin/bash
#  Moves a broker between two endpoints while clients and workers use a list of both.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs       (.build/release)
#    LINES        tasks for each client                     (1500)
#
#  The broker is killed and started again with the same store at the other endpoint.
#  Clients and workers see this as a cluster whose leader changes. The list also has a
#  standby, which is a script that names the leader, and an endpoint at which no broker
#  ever listens. The workers in Python and Node know only the standby.
#
#  Tier: system
#  Needs: nodejs python3-zmq python3-msgpack

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_brokers
lines=${LINES:-1500}
export PYTHONPATH=$PWD/examples PYTHONDONTWRITEBYTECODE=1 NODE_NO_WARNINGS=1
places=("ipc://$home/one" "ipc://$home/two")
export STINT_BROKER=ipc://$home/standby.sock,${places[0]},ipc://$home/dead,${places[1]}

cat > "$home/standby" <<'END_OF_FILE'
import msgpack, sys, zmq
router = zmq.Context().socket(zmq.ROUTER)
router.bind(sys.argv[1])
while True:
    peer = router.recv_multipart()[0]
    fields = {"o": "standby", "m": "it follows", "n": open(sys.argv[2]).read()}
    router.send_multipart([peer, b"STP\1\x42" + msgpack.packb(fields)])
END_OF_FILE

cat > "$home/python_worker" <<'END_OF_FILE'
import stint, time
stint.serve("python", lambda payload: (time.sleep(0.004), payload.upper())[1], slots=2)
END_OF_FILE
cat > "$home/python_client" <<'END_OF_FILE'
import stint, sys
for result in stint.Client().map("python", sys.stdin.read().splitlines()):
    print(result.decode())
END_OF_FILE
cat > "$home/node_worker.mjs" <<END_OF_FILE
import { serve } from "$PWD/examples/stint.mjs";
import { setTimeout as sleep } from "node:timers/promises";
const upper = async (payload) => (await sleep(4), String(payload).toUpperCase());
await serve("node", upper, { slots: 2 });
END_OF_FILE
cat > "$home/node_client.mjs" <<END_OF_FILE
import { Client } from "$PWD/examples/stint.mjs";
import { readFileSync } from "node:fs";
const lines = String(readFileSync(0)).trimEnd().split("\n");
for await (const result of new Client().map("node", lines)) console.log(String(result));
END_OF_FILE

move_broker ()
{
    printf %s "${places[$1]}" > "$home/leader"
    start_broker --listen "${places[$1]}" --liveness 30
    [ "$(stint --timeout "${TEST_TIMEOUT}s" ping | cut -d ' ' -f 1)" = "${places[$1]}" ] ||
        fail 'another broker answers'
}

#  Succeeds when each client has received at least the given number of results, or has
#  ended.
have_results ()
{
    local group
    for group in shell python node; do
        has_ended "${clients[$group]}" ||
            [ "$(wc -l < "$home/$group.out")" -ge "$1" ] || return 1
    done
}

printf %s "${places[0]}" > "$home/leader"
begin_watched standby "$PYTHON" "$home/standby" "ipc://$home/standby.sock" "$home/leader"
move_broker 0
seq "$lines" | sed 's/^/line /' > "$home/lines"
seq "$lines" | sed 's/^/LINE /' > "$home/expected"
start_worker shell --slots 2 --lines --coproc -- \
    sed -u 's/line/LINE/'
STINT_BROKER=ipc://$home/standby.sock begin_watched python_worker "$PYTHON" "$home/python_worker"
STINT_BROKER=ipc://$home/standby.sock begin_watched node_worker node "$home/node_worker.mjs"

#  A command holds a lock during the whole test. It ends when the test removes a file.
touch "$home/held"
begin_watched lock stint -q --timeout "${TEST_TIMEOUT}s" lock hall --delay 1h -- \
    sh -c "touch '$home/began'; while [ -e '$home/held' ]; do sleep 0.1; done; echo kept"
lock=$last
await 'the lock is held' test -e "$home/began"

declare -A clients
touch "$home"/{shell,python,node}.out
begin_watched shell sh -c "exec stint -q --timeout ${TEST_TIMEOUT}s map shell '$home/lines' > '$home/shell.out'"
clients[shell]=$last
begin_watched python sh -c "exec '$PYTHON' '$home/python_client' < '$home/lines' > '$home/python.out'"
clients[python]=$last
begin_watched node sh -c "exec node '$home/node_client.mjs' < '$home/lines' > '$home/node.out'"
clients[node]=$last
for change in 1 2 3; do
    await "results before change $change" have_results $((lines * change / 5))
    murder "$broker"
    move_broker $((change % 2))
done
for group in shell python node; do
    end "${clients[$group]}"
    [ "$code" = 0 ] || fail "the $group client has exited with $code"
    cmp -s "$home/expected" "$home/$group.out" || fail "the $group client has other results"
done
rm "$home/held"
end "$lock"
[ "$code $(cat "$home/lock.log")" = '0 kept' ] || fail "the lock was lost: $code"
[ "$(status evicted_tasks)" = 0 ] || fail 'the broker has deleted tasks'
echo "e2e_brokers: ok: 3 clients and 3 workers followed 3 changes of the broker"
