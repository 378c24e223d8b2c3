#!/bin/bash
#  Passes large payloads through shared memory while workers and the broker are killed.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#    SEED         repeats the sizes of a run
#
#  Every result is compared. A process that may not create files of 128 MiB (ulimit -f) has
#  no shared memory, and must work through the socket. If the script runs as root, it also
#  starts broker, worker and client as three different users.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_shm
. tests/e2e/patience.sh
large=(large --slots 4 --exec 'tr a-z A-Z')

#  Succeeds if a process has a shared memory: shares PID
shares ()
{
    grep -q 'memfd:stint' "/proc/$1/maps"
}

shares_none ()
{
    ! shares "$1"
}

has_finished ()
{
    local found
    found=$(status finished)
    [ -n "$found" ] && [ "$found" -ge "$1" ]
}

#  Maps the lines of a file, and compares the results: map_lines FILE
map_lines ()
{
    stint map large < "$1" > "$home/got" 2> "$home/map.log" ||
        fail "the map of $1 has failed"
    cmp "$home/got" "$1.upper" || fail "wrong results for $1"
}

#  Writes lines of 4 KiB to 400 KiB, whose letters depend on their position.
write_lines ()
{
    awk -v seed="$seed" -v count="$1" 'BEGIN {
        srand (seed)
        text = "stint"
        while (length (text) < 500000)
            text = text "-" length (text) text
        for (; count > 0; count--)
            print count substr (text, 1 + int (rand () * 50000), 4096 + int (rand () * 405504))
    }'
}

write_lines 120 > "$home/many"
write_lines 30 > "$home/few"
for file in "$home/many" "$home/few"; do
    tr '[:lower:]' '[:upper:]' < "$file" > "$file.upper"
done

start_broker --liveness 4
start_worker "${large[@]}"
first=$last
map_lines "$home/few"
await 'the broker has shared memory' shares "$broker"
await 'the worker has shared memory' shares "$first"

stint map large --batch all "$home/many" > "$home/got" 2> "$home/map.log" &
map=$!
alive[$map]=1
await 'some tasks are done' has_finished 40
murder "$first"
start_worker "${large[@]}"
second=$last
await 'more tasks are done' has_finished 70
murder "$broker"
start_broker --liveness 4
end "$map"
[ "$code" -eq 0 ] || fail "the map has ended with $code"
cmp "$home/got" "$home/many.upper" || fail 'wrong results after the kills'

murder "$second"
await 'the broker returns the memory of lost peers' shares_none "$broker"

begin_watched worker prlimit --fsize=102400000 stint-worker "${large[@]}"
third=$last
(ulimit -f 100000 && map_lines "$home/few") || exit 1
shares_none "$third" || fail 'the limit of the worker had no effect'
shares_none "$broker" || fail 'the limit of the client had no effect'

murder "$third"
murder "$broker"

#  Runs a command as another user, who is a member of the socket's group: as USER COMMAND...
as ()
{
    setpriv --reuid="$1" --regid="$1" --groups=daemon -- "${@:2}"
}

#  Maps the lines of a file as the user sys, and compares the results.
map_as_sys ()
{
    as sys stint --timeout "${TEST_TIMEOUT}s" map large < "$1" > "$home/got" 2> "$home/map.log" ||
        fail "the map of $1 as another user has failed"
    cmp "$home/got" "$1.upper" || fail "wrong results for $1 as another user"
}

if [ "$(id -u)" -ne 0 ]; then
    users=''
    skip_check 'shared memory between different users needs root'
else
    users='; 60 more between three users'
    #  These users may not be able to read the tree
    install -D -t "$home/bin" "$bin"/stint{,-broker,-worker} && cd "$home" || exit
    PATH=$home/bin:$PATH
    shared=$home/stint
    export STINT_BROKER=ipc://$shared/broker.sock
    mkdir "$shared" && chown daemon: "$shared" && chmod 711 "$home" || exit
    broker_wrapper=(setpriv --reuid=daemon --regid=daemon --clear-groups --)
    broker_options+=(--store "$shared/store" --socket-group daemon)
    start_broker
    begin_watched worker setpriv --reuid=bin --regid=bin --groups=daemon -- stint-worker "${large[@]}"
    fourth=$last
    map_as_sys "$home/few"
    await 'the broker shares memory with another user' shares "$broker"
    await 'the worker of another user has shared memory' shares "$fourth"

    #  The next broker replaces both sockets
    murder "$broker"
    start_broker
    map_as_sys "$home/few"
    await 'the second broker shares memory with another user' shares "$broker"
fi

echo "e2e_shm: ok: 180 payloads of 4 to 400 KiB, 2 workers and a broker killed$users (SEED=$seed)"
