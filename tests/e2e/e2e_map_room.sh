#!/bin/bash
#  Tests that maps in all languages use the room there is, and bound their memory.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                 (.build/release)
#
#  Tier: clients
#  Needs: python3-zmq python3-msgpack nodejs

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_map_room
. tests/e2e/patience.sh
export STINT_KEYS=$home/keys PYTHONPATH=$PWD/client/python PYTHONDONTWRITEBYTECODE=1
languages=(c python node)

cat > "$home/map.py" << 'END'
import sys, stint
with stint.Client() as client:
    for result in client.map(sys.argv[1], sys.stdin.read().split(), timeout=None):
        sys.stdout.buffer.write(result.rstrip() + b"\n")
END
cat > "$home/map.mjs" << END
import { readFileSync, writeSync } from "node:fs";
import { Client } from "$PWD/client/node/stint.mjs";
const client = new Client();
for await (const result of client.map(process.argv[2], readFileSync(0, "utf8").match(/.+/g)))
    writeSync(1, result.toString().trimEnd() + "\n");
await client.close();
END

#  Starts a map of $home/in, and sets $last to its pid: start_map LANGUAGE GROUP
start_map ()
{
    case $1 in
        c) set -- "$1" stint map "$2" ;;
        python) set -- "$1" "$PYTHON" "$home/map.py" "$2" ;;
        node) set -- "$1" "${NODE:-node}" "$home/map.mjs" "$2" ;;
    esac
    "${@:2}" < "$home/in" > "$home/$1.out" 2> "$home/$1.log" &
    alive[$!]=1 last=$!
}

#  Runs a map in each language, all at once, and expects the input as their output:
#  map_all WHAT GROUP
map_all ()
{
    local language
    declare -A pids
    for language in "${languages[@]}"; do
        start_map "$language" "$2"
        pids[$language]=$last
    done
    for language in "${languages[@]}"; do
        end "${pids[$language]}"
        [ "$code" = 0 ] || fail "$1: the map in $language has ended with $code"
        cmp "$home/in" "$home/$language.out" || fail "$1: wrong results in $language"
    done
}

take_ports
stint -q key init --address "tcp://127.0.0.1:$port" || fail 'the broker gets no key'
stint -q key new few --push echo --max-tasks 40 -o "$home/few.key" || fail 'no key'
STINT_LIMITS_TASKS=1000 start_broker --ephemeral --listen "tcp://127.0.0.1:$port" \
    --listen "$STINT_BROKER"
start_worker echo --lines --coproc cat
seq 3000 > "$home/in"
map_all 'a small table' echo
await 'no batch is open' lacks '\bopen\b' stint batch

seq 900 | stint -q map idle --detach > /dev/null || fail 'no tasks without a worker'
seq 1000 > "$home/in"
map_all 'a table that others fill' echo
stint -q cancel --group idle > /dev/null || fail 'the tasks without a worker are not cancelled'
stint -q drop --group idle > /dev/null || fail 'the tasks without a worker remain'
STINT_BROKER=tcp://127.0.0.1:$port STINT_KEY_FILE=$home/few.key map_all 'the quota of a key' echo

#  Payloads of this size travel in frames of their own.
for number in $(seq 200); do printf '%s%020000d\n' "$number" 0; done > "$home/in"
stint -q group set echo max_bytes=200K > /dev/null || fail 'no limit of bytes'
map_all 'the bytes of a group' echo

#  The first task waits until all others have ended, whose results have 400 MB together.
cat > "$home/slow.py" << 'END'
import os, sys, time
for line in sys.stdin:
    while line == "1\n" and not os.path.exists(sys.argv[1]):
        time.sleep(0.02)
    print(line.strip() + " " * 1000000 + ".", flush=True)
END
start_worker slow --slots 2 --lines --coproc -- "$PYTHON" "$home/slow.py" "$home/go"
seq 400 > "$home/in"
have_ended () { stint --json batch list slow 2> /dev/null | grep -q '"done":399\b'; }
for language in "${languages[@]}"; do
    rm -f "$home/go"
    TMPDIR=$home start_map "$language" slow
    await_from "$last" "the other tasks end in $language" have_ended
    memory "$last" RssAnon
    [ "$found" -lt 200000 ] || fail "the map in $language holds $found KiB"
    touch "$home/go"
    end "$last"
    [ "$code" = 0 ] || fail "the map in $language has ended with $code"
    tr -d ' .' < "$home/$language.out" | cmp - "$home/in" || fail "wrong results in $language"
    rm "$home/$language.out"
done
echo "map_room: four kinds of limits and a slow task, in three languages; $SECONDS s"
