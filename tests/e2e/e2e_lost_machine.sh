#!/bin/bash
#  Counts words and joins tables on two machines, and loses one of them during the map steps,
#  between the steps, and during the reduce steps. SPDX-License-Identifier: MPL-2.0
#
#    bash tests/e2e/e2e_lost_machine.sh [SIZE]    SIZE of the input, as 200M or 10G
#
#  Without a SIZE, the input is small and the loss is noticed early, so that the test is quick.
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    SEED         repeats the input
#    TMPDIR       folder for the input and all files: 4 times SIZE  (/tmp)
#
#  A machine is a network namespace with its own process namespace, in a user namespace, so
#  that no root privileges are needed. A lost machine is silent: its network is down and its
#  processes are stopped. The machines share only the folder with the input.
#
#  Tier: system
#  Needs: namespaces mounts iproute2

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
if [ "${1:-}" != inside ]; then
    apart=(unshare -rnpf --kill-child --mount-proc)
    if ! "${apart[@]}" true 2> /dev/null; then
        echo 'SKIP: needs user, network and process namespaces'
        exit 77
    fi
    exec "${apart[@]}" bash "$0" inside "${1:-}"
fi
size=${2:-3M}
notice=(--liveness 3)
if [ -z "$2" ]; then
    notice=(--heartbeat 250ms --liveness 8)
    export STINT_REMOTE_STALL=1s
else
    export TEST_TIMEOUT=${TEST_TIMEOUT:-3000}
fi
. tests/e2e/scene.sh e2e_lost_machine stint-data
. tests/e2e/patience.sh
tab=$'\t'

#  ---------------------------------------------------------------------------------
#  Machines, connected by a bridge

declare -A machines=()  # the first process of each machine
declare -A workers=()   # its worker
declare -A links=()     # the network device that leads to it
{ ip link set lo up && ip link add net0 type bridge && ip link set net0 up; } || fail 'no bridge'

there_is ()
{
    [ "$(readlink "/proc/${machines[$1]}/ns/net")" != "$(readlink /proc/self/ns/net)" ]
}

#  Starts a machine with a worker: start_machine NUMBER
start_machine ()
{
    local number=$1 inside
    links[$number]=link$number.$((++started))
    begin_watched "machine$number" unshare -n sleep infinity
    machines[$number]=$last
    inside=(nsenter -t "$last" -n)
    await "machine $number is there" there_is "$number"
    #  A replacement has the same MAC address, so that the other machine's ARP cache stays valid
    {
        ip link add "${links[$number]}" type veth peer name eth0 address "2:0:0:0:0:$number" netns "$last" &&
            ip link set "${links[$number]}" master net0 up &&
            "${inside[@]}" ip address add "10.0.0.$number/24" dev eth0 &&
            "${inside[@]}" ip link set eth0 up && "${inside[@]}" ip link set lo up
    } || fail "no network for machine $number"
    begin_watched "worker$number" "${inside[@]}" stint-worker commands --slots 2 \
        --share "10.0.0.$number:7120" --share-dir "$home/shelf$number" --exec 'stint execute'
    workers[$number]=$last
}

#  Runs `kill` for all processes of a machine: signal_machine SIGNAL NUMBER
signal_machine ()
{
    local net process
    net=$(readlink "/proc/${machines[$2]}/ns/net")
    for process in /proc/[0-9]*; do
        [ "$(readlink "$process/ns/net" 2> /dev/null)" != "$net" ] ||
            kill "-$1" "${process#/proc/}" 2> /dev/null
    done
}

lose_machine ()
{
    signal_machine STOP "$1"
    ip link set "${links[$1]}" down || fail "machine $1 has no network"
}

#  Replaces a lost machine by a new one without its files.
replace_machine ()
{
    signal_machine KILL "$1" 2> /dev/null
    wait "${machines[$1]}" "${workers[$1]}" 2> /dev/null
    unset "alive[${machines[$1]}]" "alive[${workers[$1]}]"
    rm -r "$home/shelf$1"
    start_machine "$1"
}

has_workers () { [ "$(stint --json group list 2> /dev/null | number workers)" = "$1" ]; }
has_lines () { [ -e "$1" ] && [ "$(wc -l < "$1")" -ge "$2" ]; }

#  ---------------------------------------------------------------------------------

#  Runs a mapreduce and loses a machine when a file has a number of lines:
#  lose_during NUMBER FILE LINES WANTED ARGUMENT...
lose_during ()
{
    local number=$1 file=$2 lines=$3 wanted=$4 begun=${EPOCHREALTIME/./} lost
    shift 4
    rm -f "$home/maps" "$home/reduces"
    touch "$file.hold$lines"
    stint mapreduce --out "$home/result" "$@" > "$home/names" 2> "$home/talk" &
    driver=$!
    alive[$driver]=1
    await_from "$driver" "$file has $lines lines" has_lines "$file" "$lines"
    lost=${EPOCHREALTIME/./}
    lose_machine "$number"
    rm "$file.hold$lines"
    end "$driver"
    [ "$code" = 0 ] || fail "a lost machine ends the run: $code $(cat "$home/talk")"
    times+=" $(((${EPOCHREALTIME/./} - begun) / 1000000))"
    after+=" $(((${EPOCHREALTIME/./} - lost) / 1000000))"
    xargs cat < "$home/names" | sort -S 256M | cmp - "$wanted" ||
        fail "wrong lines after machine $number was lost: $(cat "$home/talk")"
    rm -r "$home/result"
    replace_machine "$number"
    await 'the machine is replaced' has_workers 2
}

#  Each step appends a line to a file. From line N on, steps wait while FILE.holdN exists, so that
#  the run cannot end before the machine is lost.
cat > "$home/step" << 'END'
echo >> "$1"
for hold in "$1".hold*; do
    while [ -e "$hold" ] && [ "$(wc -l < "$1")" -ge "${hold##*.hold}" ]; do sleep 0.1; done
done
END

"$PYTHON" examples/large/make_data.py "$home/in" "$size" "$seed" > "$home/made" || fail 'no input'

#  The expected counts: each file by itself, because sorting 10 GB at once takes an hour.
count_words ()
{
    tr -cs '[:lower:]' '\n' < "$1" | sort -S 1G | uniq -c > "$home/counts/${1##*/}"
}
export -f count_words
export home
mkdir "$home/counts"
# shellcheck disable=SC2016  # bash -c expands it
printf '%s\0' "$home"/in/text/* | xargs -0 -n 1 -P "$(nproc)" bash -c 'count_words "$1"' count ||
    fail 'the words cannot be counted'
awk '{ count[$2] += $1 } END { for (word in count) printf "%s\t%d\n", word, count[word] }' \
    "$home"/counts/* | sort > "$home/words"
join -t "$tab" <(cat "$home"/in/orders/* | sort -S 256M -t "$tab" -k 1,1) \
    <(sort -t "$tab" -k 1,1 "$home/in/customers.tsv") | sort -S 256M > "$home/joined"

started=0 times='' after=''
start_broker "${notice[@]}"
start_machine 1
start_machine 2
await 'there are two workers' has_workers 2

bytes=$(cat "$home"/in/text/* | wc -c)
split=$((bytes / 20 + 1))  # 20 pieces or more, and less than 64 MB
[ "$split" -lt 64000000 ] || split=64000000
pieces=$((bytes / split))
words=(--split "$split" --partitions 8 --map "sh $home/step $home/maps; tr -cs a-z '\n'" --count)
lose_during 1 "$home/maps" $((pieces / 2)) "$home/words" "${words[@]}" "$home/in/text"
lose_during 2 "$home/maps" "$pieces" "$home/words" "${words[@]}" "$home/in/text"
lose_during 1 "$home/reduces" 2 "$home/joined" --partitions 8 \
    --reduce "sh $home/step $home/reduces; join -t '$tab' {1} {2}" \
    "$home/in/orders" ::: "$home/in/customers.tsv"
echo "lost machines: $size three times as sort, uniq and join; s in all:$times, after the loss:$after"
