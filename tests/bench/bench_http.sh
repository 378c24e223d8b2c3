#!/bin/bash
#  Measures pushes over HTTP beside webdis, a gateway to Redis that here syncs each write.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#    BENCH_DIR    directory for both stores, on a real disk   (.build)
#    ROUNDS       measurements of each row                    (3)
#    SPAN         seconds of each measurement                 (3)
#
#  wrk sends payloads of 64 B over connections that stay open. Each line has the round, the
#  server, the connections, the tasks in a request, the tasks per second and the median latency
#  of a request. The last row of a round is a worker: one take and one done for each task.

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
sh tests/packages.sh http || exit 69
. tests/e2e/scene.sh bench_http stint-web
store=$(mktemp -d "${BENCH_DIR:-$PWD/.build}/bench-XXXXXX") || exit 74
trap 'clean_up; rm -rf "$store"' EXIT
export XDG_STATE_HOME=$home
take_ports

cat > "$home/push.lua" << 'END'
function init (words)
    local payload = string.rep ("x", 64)
    local bodies = {stint = words [2] == "1" and payload
                            or string.rep ('{"payload":"' .. payload .. '"}\n', words [2]),
                    webdis = "LPUSH/bench" .. string.rep ("/" .. payload, words [2])}
    text = wrk.format ("POST", nil, {["X-Stint"] = "1"}, bodies [words [1]])
end
function request () return text end
END
cat > "$home/work.lua" << 'END'
function request ()
    local path = receipt and "/api/done/" .. receipt or "/api/take/bench"
    return wrk.format ("POST", path, {["X-Stint"] = "1"}, receipt and "result" or "")
end
function response (_, headers) receipt = headers ["Stint-Receipt"] end
END
printf '{"redis_host": "127.0.0.1", "redis_port": %d, "http_host": "127.0.0.1", "http_port": %d,
    "threads": 1, "daemonize": false, "verbosity": 0, "logfile": "%s"}\n' \
    $((port + 1)) $((port + 2)) "$home/webdis.log" > "$home/webdis.json"

#  Prints a line, and sets $requests: measure SERVER CONNECTIONS TASKS URL SCRIPT
measure ()
{
    wrk --threads 1 --connections "$2" --duration "${SPAN:-3}s" --latency --script "$home/$5.lua" \
        "$4" -- "$1" "$3" > "$home/wrk.log" || fail wrk
    ! grep -q 'Non-2xx\|Socket errors' "$home/wrk.log" || fail 'requests have failed'
    requests=$(awk '/requests in/ { print $1 }' "$home/wrk.log")
    awk -v row="$round $1 $2 $3" -v tasks="$3" '$1 == "50%" { median = $2 }
        /^Requests.sec/ { printf "%s %d %s\n", row, $2 * tasks, median }' "$home/wrk.log"
}

#  Starts both servers with empty stores.
start ()
{
    rm -rf "${store:?}"/*
    printf 'limits\n    tasks = 20000000\ngroup_defaults\n    max_tasks = 20000000\n' > "$home/broker.zpl"
    begin broker stint-broker --config "$home/broker.zpl" --store "$store/stint" --listen "$STINT_BROKER"
    begin web stint-web --listen "127.0.0.1:$port"
    begin redis redis-server --bind 127.0.0.1 --port $((port + 1)) --dir "$store" --save '' \
        --appendonly yes --appendfsync always --auto-aof-rewrite-percentage 0
    await 'Redis answers' says PONG redis-cli -p $((port + 1)) ping
    begin webdis webdis "$home/webdis.json"
    await 'webdis answers' says PONG curl -s "http://127.0.0.1:$((port + 2))/PING"
    await 'stint-web answers' says ok curl -s "http://127.0.0.1:$port/readyz"
}

for ((round = 1; round <= ${ROUNDS:-3}; round++)); do
    start
    pushed=0 listed=0
    for row in '1 1 push' '64 1 push' '8 100 push-lines'; do
        read -r connections tasks call <<< "$row"
        measure stint "$connections" "$tasks" "http://127.0.0.1:$port/api/$call/bench" push
        pushed=$((pushed + requests * tasks))
        measure webdis "$connections" "$tasks" "http://127.0.0.1:$((port + 2))/" push
        listed=$((listed + requests * tasks))
    done
    [ "$(status tasks)" -ge $pushed ] || fail 'the broker lacks tasks'
    [ "$(redis-cli -p $((port + 1)) llen bench)" -ge $listed ] || fail 'Redis lacks tasks'
    measure worker 1 0.5 "http://127.0.0.1:$port/" work
    for pid in "${!alive[@]}"; do murder "$pid"; done
done
