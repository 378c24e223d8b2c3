#!/bin/bash
#  Tests stint-door with clients and workers that speak as those of the ZeroMQ guide do.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#
#  Tier: clients
#  Needs: python3-zmq

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_door stint-door
front=ipc://$home/front.sock
back=ipc://$home/back.sock

peer () { timeout "$TEST_TIMEOUT" "$PYTHON" -u tests/e2e/door_peers.py "$@"; }
start_door () { begin_watched door stint-door --listen "$front" --listen-pirates "$back"; }

#  Starts a worker of the guide: start_peer LOG ARGUMENT...
start_peer ()
{
    local log=$1
    shift
    begin_watched "$log" "$PYTHON" -u tests/e2e/door_peers.py "$@"
}

#  Expects the reply of a client: expect WHAT REPLY ARGUMENT...
expect ()
{
    local what=$1 wanted=$2 got
    shift 2
    got=$(peer "$@" 2>&1)
    [ "$got" = "$wanted" ] || fail "$what: \"$got\" instead of \"$wanted\""
}

#  Succeeds when a log has a number of lines with a pattern: logs LOG PATTERN COUNT
logs ()
{
    local count
    count=$(count_log "$1" "$2")
    [ "${count:-0}" -ge "$3" ]
}

start_broker --liveness 100
start_door
door=$last
await 'the door finds the broker' logs door broker.found 1

echo precious > "$home/notes"
says 'not a socket' stint-door --listen "ipc://$home/notes" --listen-pirates none || fail 'the address of a file'
[ "$(cat "$home/notes")" = precious ] || fail 'a door replaced a file by its socket'

#  Clients and workers of the guide
start_peer worker "$front" mdp-worker echo
first=$last
start_peer pirate "$back" pirate-worker
await 'both workers are ready' logs door worker.ready 2
expect 'one frame' hello "$front" mdp-client echo hello
expect 'several frames' '3||1' "$front" mdp-client echo 1 '' 3
expect 'a service with another name' 404 "$front" mdp-client mmi.service a/b
expect 'a lazy pirate' 17 "$front" req-client 17
expect 'several frames for a pirate worker' '1||3' "$front" req-client 1 '' 3
await 'the broker knows the worker' says 200 peer "$front" mdp-client mmi.service echo
expect 'an unknown question' 501 "$front" mdp-client mmi.workers echo
expect 'many requests before the first reply' all "$front" flood echo 3000

#  A client and a worker of stint reach the programs of the guide
start_worker upper --exec 'tr a-z A-Z'
expect 'a worker of stint' HELLO "$front" mdp-client upper hello
got=$(printf 'one\ntwo\n' | ask map echo) || fail 'stint map'
[ "$got" = $'one\ntwo' ] || fail "a client of stint got \"$got\""

#  Peers with the same routing id: two clients that wait at the same time, and a worker that
#  is killed and comes back
cat > "$home/both" << 'END'
read -r name
: > "$name"
until [ -e one ] && [ -e two ]; do sleep 0.05; done
echo "$name"
END
start_worker both --slots 2 --exec "cd $home && bash both"
export IDENTITY=6B8B-327B
start_peer twin "$front" mdp-worker twin
twin=$last
await 'the worker is ready' logs door 'ready group=twin' 1
peer "$front" mdp-client both one > "$home/first" 2>&1 &
client=$!
expect 'the second client' two "$front" mdp-client both two
wait "$client"
[ "$(cat "$home/first")" = one ] || fail "the first client: $(cat "$home/first")"
expect 'a client with the routing id of its worker' hello "$front" mdp-client twin hello
murder "$twin"
start_peer twin "$front" mdp-worker twin
await 'the worker is back' logs door 'ready group=twin' 2
expect 'a worker that came back' hello "$front" mdp-client twin hello
unset IDENTITY

#  A door for some groups, at a port of the loopback
take_ports
few=tcp://127.0.0.1:$port
begin_watched few stint-door --listen "$few" --listen-pirates none --groups 'echo, up*'
last_few=$last
expect 'a group of the list, whose worker is behind another door' hello "$few" mdp-client echo hello
expect 'a group that the list describes' HELLO "$few" mdp-client upper hello
expect 'a group that is not in the list' 404 "$few" mdp-client mmi.service both
peer "$few" leave both 1
await 'the request is refused' logs few 'request.dropped group=both why="--groups' 1
start_peer barred "$few" mdp-worker both
await 'the worker is refused' logs few 'worker.refused.*--groups' 1

#  Other users of this machine, which only root can be
as_nobody ()
{
    setpriv --reuid 65534 --regid 65534 --clear-groups "$PYTHON" - "$@" \
        < tests/e2e/door_peers.py
}
if [ "$(id -u)" -eq 0 ]; then
    as_nobody "$few" mdp-client echo hello > "$home/nobody" 2>&1 &
    nobody=$!
    await 'another user is refused' logs few 'peer.refused user=65534' 1
    murder "$last_few"
    begin_watched few stint-door --listen "$few" --listen-pirates none --all-users
    wait "$nobody"
    [ "$(cat "$home/nobody")" = hello ] || fail "--all-users: $(cat "$home/nobody")"
else
    skip_check 'a client of another user needs root'
fi

#  How the tasks of clients look: several frames, the group of a service, and turns
start_worker shape --exec 'head -n 1'
expect 'several frames for a worker of stint' 'zmq-frames 5 3' "$front" mdp-client shape hello you
peer "$front" leave orders/new 1
await 'the log names the group' logs door 'service.renamed service=orders/new group=orders-new-' 1
peer "$front" leave turns 2
peer "$front" leave turns 1
await 'all requests are tasks' says '^turns *0 *3' stint status
[ "$(ask --json ls turns | grep -o '"key":"[^"]*"' | sort | uniq -c | awk '{print $1}' | sort | xargs)" = '1 2' ] ||
    fail 'the clients do not take turns'

#  Failed requests do not fill their group
ask -q group set picky max_tasks=150 max_attempts=1 || fail 'group set'
cat > "$home/picky" << 'END'
while read -r size _ && read -rN "$size" body; do
    [ "$body" = leave ] && echo 'refuse no' || printf 'done %s\n%s' "$size" "$body"
done
END
start_worker picky --slots 2 --coproc -- bash "$home/picky"
peer "$front" leave picky 400
expect 'after 400 failed requests' hello "$front" mdp-client picky hello

#  A worker that is killed with a task
start_peer stuck "$front" stuck-worker frail
stuck=$last
peer "$front" mdp-client frail hello > "$home/frail" 2>&1 &
client=$!
await 'the first worker has the task' logs stuck request 1
start_peer second "$front" mdp-worker frail
await 'the second worker is ready' logs door 'ready group=frail' 2
murder "$stuck"
wait "$client"
[ "$(cat "$home/frail")" = hello ] || fail "after the loss of a worker: $(cat "$home/frail")"

#  A worker hangs: after the time limit of the group, another worker gets the task. On a slow
#  machine, that worker may reach the limit, too
ask -q group set slow time_limit=500ms max_attempts=1000 || fail 'group set'
start_peer hangs "$front" stuck-worker slow
peer "$front" mdp-client slow hello > "$home/slow" 2>&1 &
client=$!
await 'the first worker has the task' logs hangs request 1
start_peer quick "$front" mdp-worker slow
wait "$client"
[ "$(cat "$home/slow")" = hello ] || fail "after a worker that hangs: $(cat "$home/slow")"

#  A request that makes each worker crash is dead after 5 attempts
peer "$front" leave bad 1
for _ in 1 2 3 4 5; do peer "$front" frail-worker bad > /dev/null; done
await 'the request is dead' says 'bad *1 .*worker behind stint-door was lost' stint failures bad

#  Requests that no worker has started are cancelled
begin_watched second stint-door --listen "ipc://$home/second.sock" --listen-pirates none --expires 200ms
peer "ipc://$home/second.sock" leave idle 1
await 'the request is cancelled' says 'idle *cancelled' stint ls idle

#  The broker is killed with a request in its queue
peer "$front" mdp-client late hello > "$home/late" 2>&1 &
client=$!
await 'the task is at the broker' says '^late *0 *1' stint status
murder "$broker"
start_peer late "$front" mdp-worker late
start_broker  # with the default liveness, to notice the kill of the door below
wait "$client"
[ "$(cat "$home/late")" = hello ] || fail "after a restart of the broker: $(cat "$home/late")"

#  Messages without meaning, then the door is killed
peer "$front" garbage "$seed" || fail 'garbage'
peer "$back" garbage "$seed" || fail 'garbage'
expect 'after messages without meaning' hello "$front" mdp-client echo hello
await 'the log of the door mentions them' logs door peer.foreign 1
murder "$door"
start_door
door=$last
expect 'after a restart of the door' hello "$front" mdp-client echo hello

#  A peer of the guide at the address of the broker, and then messages without meaning, of
#  which the log has only the first ones
peer "$STINT_BROKER" leave echo 1
await 'the log of the broker has a hint' logs broker 'MDP, as a client.*stint-door' 1
peer "$STINT_BROKER" garbage "$seed"
await 'the broker answers' answers
kill "$door" && end "$door"
[ "$code" -eq 0 ] || fail "the door ended with $code"
! has_ended "$first" || fail 'the first worker has ended'

#  Exit codes of a door that cannot start
exits ()
{
    says "$2" timeout "$TEST_TIMEOUT" "${@:3}" || fail "${*:3}: $(cat "$home/said")"
    [ "$code" -eq "$1" ] || fail "${*:3}: exit code $code instead of $1"
}
export STINT_DOOR_LISTEN=$front STINT_DOOR_LISTEN_PIRATES=none
exits 64 '--nonsense is not an option' stint-door --nonsense
exits 69 'cannot listen' stint-door --listen "$few"
exits 77 'cannot read the key file' stint-door -k "$home/none"
exits 78 'STINT_DOOR_EXPIRES' env STINT_DOOR_EXPIRES=soon stint-door
echo "$scene: ok: clients and workers of the ZeroMQ guide, with those of stint and without"
