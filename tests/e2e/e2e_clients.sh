#!/bin/bash
#  Tests clients and workers in all languages while the broker and workers are killed.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs       (.build/release)
#    LINES        tasks for each client           (1200; 500 take a second)
#
#  Tier: clients
#  Needs: python3-zmq python3-msgpack nodejs

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_clients
lines=${LINES:-1200} broker='' workers=()
export PYTHONPATH=$PWD/examples PYTHONDONTWRITEBYTECODE=1 NODE_NO_WARNINGS=1

#  Each group is used by programs in its own language. A client prints the result of a task
#  and the error of another one, then the results of its lines in order, and finally the
#  number of results that it received in the order of completion.
groups=(sync async node shell bare)

cat > "$home/sync_worker" <<'END'
import stint
client = stint.Client()
def upper(payload):
    if payload == b"bad":
        raise stint.Refused("no such word")
    if payload == b"lock":
        with client.lock("hall", attempt=payload) as lock:
            return str(lock.token)
    return payload.upper()
stint.serve("sync", upper, slots=100)
END
cat > "$home/sync_client" <<'END'
import stint, sys
client = stint.Client()
print(client.wait(client.push("sync", "one")).decode())
try:
    client.wait(client.push("sync", "bad", priority=9, delay=1))
except stint.Failed as error:
    print(error.results[0].decode())
lines = sys.stdin.read().splitlines()
for result in client.map("sync", lines):
    print(result.decode())
print(len(set(client.map("sync", lines, ordered=False))))
END
cat > "$home/async_worker" <<'END'
import asyncio, stint
async def upper(payload):
    if payload == b"bad":
        raise stint.Refused("no such word")
    return payload.upper()
asyncio.run(stint.serve_async(["async"], upper, slots=100))
END
cat > "$home/async_client" <<'END'
import asyncio, stint, sys
async def main():
    client = stint.AsyncClient()
    print((await client.wait(await client.push("async", "one"))).decode())
    try:
        await client.wait(await client.push("async", "bad"))
    except stint.Failed as error:
        print(error.results[0].decode())
    lines = sys.stdin.read().splitlines()
    async for result in client.map("async", lines):
        print(result.decode())
    tasks = await asyncio.gather(*(client.push("async", line) for line in lines))
    print(len(set(await asyncio.gather(*map(client.wait, tasks)))))
asyncio.run(main())
END
cat > "$home/node_worker.mjs" <<END
import { Client, Refused, serve } from "$PWD/examples/stint.mjs";
const client = new Client();
await serve("node", async (payload) => {
    if (String(payload) === "bad") throw new Refused("no such word");
    if (String(payload) === "lock")
        return client.lock("hall", async (token) => String(token), { attempt: payload });
    return String(payload).toUpperCase();
}, { slots: 100 });
END
cat > "$home/node_client.mjs" <<END
import { Client } from "$PWD/examples/stint.mjs";
import { readFileSync } from "node:fs";
const client = new Client();
console.log(String(await client.wait(await client.push("node", "one"))));
await client.push("node", "bad", { priority: 9, delay: 1 }).then((task) => client.wait(task))
    .catch((error) => console.log(String(error.results[0])));
const lines = String(readFileSync(0)).trimEnd().split("\n");
for await (const result of client.map("node", lines)) console.log(String(result));
const all = new Set();
for await (const result of client.map("node", lines, { ordered: false })) all.add(String(result));
console.log(all.size);
END

#  Each lock client increments a shared number a hundred times while it holds a lock. Then
#  it repeatedly changes the value of a second lock until the test breaks this lock, and
#  prints the error.
cat > "$home/sync_locker" <<'END'
import stint, sys, time
client = stint.Client()
for _ in range(100):
    with client.lock("sum") as lock:
        number = int(open("sum").read())
        open("tokens", "a").write(f"{lock.token}\n")
        open("sum", "w").write(str(number + 1))
try:
    with client.lock("sync") as lock:
        client.put("sync", lock.token, "here")
        while not lock.lost:
            time.sleep(0.01)
        client.put("sync", lock.token, "there")
except stint.Refused as error:
    print(error, client.get("sync").decode())
END
cat > "$home/async_locker" <<'END'
import asyncio, stint
async def main():
    client = stint.AsyncClient()
    async def add():
        async with client.lock("sum") as lock:
            number = int(open("sum").read())
            await asyncio.sleep(0)
            open("tokens", "a").write(f"{lock.token}\n")
            open("sum", "w").write(str(number + 1))
    await asyncio.gather(*(add() for _ in range(100)))
    try:
        async with client.lock("async") as lock:
            await client.put("async", lock.token, "here")
            await asyncio.Event().wait()
    except stint.Refused as error:
        print(error, (await client.get("async")).decode())
asyncio.run(main())
END
cat > "$home/node_locker.mjs" <<END
import { Client } from "$PWD/examples/stint.mjs";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { once } from "node:events";
const client = new Client();
const add = async (token) => {
    const number = Number(readFileSync("sum"));
    await new Promise(setImmediate);
    appendFileSync("tokens", token + "\n");
    writeFileSync("sum", String(number + 1));
};
await Promise.all(Array.from({ length: 100 }, () => client.lock("sum", add)));
await client.lock("node", async (token, signal) => {
    await client.put("node", token, "here");
    if (!signal.aborted) await once(signal, "abort");
    await client.put("node", token, "there");
}).catch(async (error) => console.log(error.message, String(await client.get("node"))));
END
cat > "$home/shell_worker" <<'END'
exec stint-worker shell --slots 4 --exec 'read -r line
    [ "$line" != bad ] || { echo "no such word" >&2; exit 100; }
    echo "$line" | tr a-z A-Z'
END
cat > "$home/shell_client" <<'END'
stint () { command stint --timeout "${TEST_TIMEOUT}s" "$@"; }
stint push --wait shell one
stint result "$(stint push shell bad)" 2>&1 | grep -o 'no such word'
cat > "$0.lines"
stint map shell "$0.lines"
stint map --unordered shell "$0.lines" | sort -u | wc -l
END

#  Sets $command to the command line of a program: command_of GROUP KIND
command_of ()
{
    case $1 in
        sync | async) command=("$PYTHON" "$home/$1_$2") ;;
        node) command=(node "$home/node_$2.mjs") ;;
        shell) command=(sh "$home/shell_$2") ;;
        bare) command=("$PYTHON" "examples/$2.py" "$STINT_BROKER" bare) ;;
    esac
}

start_workers ()
{
    workers=()
    for group in "${groups[@]}"; do
        command_of "$group" worker
        begin_watched "$group.worker" "${command[@]}"
        workers+=("$last")
    done
}

#  Succeeds when each client has ended, or has received results since the last start of
#  the broker.
have_results ()
{
    local group
    stint --timeout 1s --json status > "$home/status" 2> /dev/null || return 1
    for group in "${groups[@]}"; do
        has_ended "${clients[$group]}" ||
            grep -q "\"group\":\"$group\"[^}]*\"finished\":[1-9]" "$home/status" ||
            return 1
    done
}

have_workers ()
{
    [ "$(stint --timeout 1s --json worker list 2> /dev/null | wc -l)" = ${#groups[@]} ]
}

#  Prints short, empty and long lines. The longest lines are so large that stint sends
#  each in a message frame of its own. Shell workers start a process for each task, so
#  they get fewer tasks.
print_lines ()
{
    local count=$lines
    [ "$1" != shell ] || count=$((lines / 10))
    [ "$1" != bare ] || count=$((lines * 2))
    printf 'one\n\ntwo words\n'
    for size in 4096 4097 65536 65537 100000; do
        head -c $size /dev/zero | tr '\0' 'x'
        echo
    done
    seq -f 'line %.0f' "$count"
}

start_clients ()
{
    for group in "${groups[@]}"; do
        print_lines "$group" > "$home/$group.in"
        {
            [ "$group" = bare ] || printf '%s\n' ONE 'no such word'
            tr '[:lower:]' '[:upper:]' < "$home/$group.in"
            [ "$group" = bare ] || wc -l < "$home/$group.in"
        } > "$home/$group.right"
        command_of "$group" client
        "${command[@]}" < "$home/$group.in" > "$home/$group.out" 2> "$home/$group.log" &
        clients[$group]=$!
        alive[$!]=1
    done
}

have_added ()
{
    [ "$(wc -l < "$home/tokens")" -gt 20 ]
}

is_here ()
{
    [ "$(stint lock get "$1" 2> /dev/null)" = here ]
}

#  Tests locks in all languages: although the broker is killed, no increment of the shared
#  number may be lost, and the tokens of a lock must increase.
share_locks ()
{
    local group
    (cd "$home" && echo 0 > sum && : > tokens) || fail 'no place for the sum'
    for group in sync async node; do
        command_of "$group" locker
        begin "$group.locker" env -C "$home" "${command[@]}"
        clients[$group]=$last
    done
    await 'they add' have_added
    murder "$broker"
    start_broker --liveness 100  # a slow holder must not lose its lock
    for group in sync async node; do
        await_from "${clients[$group]}" "$group has a value" is_here "$group"
        ask -q lock break "$group" || fail "$group holds no lock"
        end "${clients[$group]}"
        grep -Eqx '(the lock was broken by another client|the lock is not held under .*) here' "$home/$group.locker.log" ||
            fail "the lock of $group does not end as it should"
    done
    for group in sync node; do
        [ "$(ask push --wait "$group" lock)" -gt 0 ] || fail "no lock for an attempt of $group"
    done
    [ "$(cat "$home/sum")" = 300 ] || fail "300 were added, and the sum is $(cat "$home/sum")"
    sort -C -n -u "$home/tokens" || fail 'tokens do not grow'
}

#  Runs a client with a fake broker whose first answer announces one field less than it
#  contains: misread COMMAND...
misread ()
{
    local endpoint=ipc://$home/misread.sock
    begin_watched misread "$PYTHON" -c '
import msgpack, sys, zmq
router = zmq.Context().socket(zmq.ROUTER)
router.bind(sys.argv[1])
result, more = b"wrong", b"\xa1k\x01"
while True:
    peer, header = router.recv_multipart()[:2]
    if header[4] == 0x03:
        text = {"r": msgpack.unpackb(header[5:])["r"], "t": [[5, 0, 4, 1, result]]}
        router.send_multipart([peer, b"STP\1\x63" + msgpack.packb(text) + more])
        result, more = b"right", b""' "$endpoint"
    STINT_BROKER=$endpoint says '^right$' timeout "$TEST_TIMEOUT" "$@" ||
        fail "$1 does not ask again after an unreadable answer: $(cat "$home/said")"
    murder "$last"
}

for program in client worker; do
    [ "$(wc -l < examples/$program.py)" -lt 40 ] || fail "$program.py has 40 lines or more"
done
declare -A clients=()
misread "$PYTHON" -c 'import stint; print(stint.Client().wait(5).decode())'
misread node --input-type=module -e "import { Client } from './examples/stint.mjs';
    console.log(String(await new Client().wait(5)));"
start_broker
for group in "${groups[@]}"; do
    ask -q group set "$group" rate=500/s burst=5 || fail "no rate for $group"
done
murder "$broker"

#  The clients and workers are started before the broker and wait for it. Later the
#  workers and the broker are killed.
start_workers
start_clients
start_broker
await 'all have results' have_results
for worker in "${workers[@]}"; do murder "$worker"; done
start_workers
await 'all workers are back' have_workers
murder "$broker"
start_broker
for group in "${groups[@]}"; do
    end "${clients[$group]}"
    [ "$code" -eq 0 ] || fail "the client of $group ended with exit code $code"
    cmp "$home/$group.out" "$home/$group.right" || fail "the client of $group prints something else"
done

#  At the end no map may have left tasks in the broker, and workers must exit after
#  SIGTERM.
for group in sync node shell; do
    [ "$(ask --json ls "$group" | wc -l)" = 2 ] || fail "$group has left tasks at the broker"
done
share_locks
unwatch "${workers[@]}"
kill -TERM "${workers[@]:0:4}"
for worker in "${workers[@]:0:4}"; do
    end "$worker"
done
echo "${groups[*]}: everything came back, over the death of the broker and of all workers;" \
    'locks are one for all'
