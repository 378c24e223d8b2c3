#!/bin/bash
#  Adds brokers to a running cluster and removes some, while tasks run.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_members
brokers=()

#  Prints the addresses of brokers, separated by commas: places PREFIX NUMBER...
places ()
{
    local prefix=$1 list=
    shift
    for index in "$@"; do list+=,ipc://$home/$prefix.$index; done
    echo "${list#,}"
}

#  Starts a broker with a list: start_broker INDEX NUMBER... It takes the first free address,
#  which is its own, because brokers are started one after another.
start_broker ()
{
    local -i index=$1
    shift
    rm -f "$home/link.$index"
    begin "broker.$index" stint-broker --store "$home/store.$index" --heartbeat 250ms \
        --listen "ipc://$home/broker.$index" --cluster "$(places link "$@")" 9>&-
    brokers[index]=$last
    await "broker $index has its address" test -S "$home/link.$index"
}

#  Fails unless a command ends with an exit code and prints a line: must CODE PATTERN COMMAND...
must ()
{
    local expected=$1 pattern=$2
    shift 2
    if ! says "$pattern" "$@" || [ "$code" -ne "$expected" ]; then
        fail "$* ends with $code, not $expected, and says: $(cat "$home/said")"
    fi
}

#  Succeeds if exactly these brokers are members, and all of them are well: members NUMBER...
members ()
{
    stint cluster > "$home/members" 2> /dev/null || return
    [ "$(grep -cE '^ipc.* (leader|standby) +yes ' "$home/members")" -eq $# ] || return
    for index in "$@"; do grep -q "link.$index " "$home/members" || return; done
}

#  Sets $leader to the number of the leader.
find_leader ()
{
    leader=$(stint --json cluster | sed -n 's/.*"leader":"[^"]*link.\([0-9]\)".*/\1/p')
    [ -n "$leader" ]
}

link=ipc://$home/link
export STINT_BROKER
STINT_BROKER=$(places broker 1 2 3 4 5)
for index in 1 2 3; do start_broker $index 1 2 3; done
await 'three brokers are a cluster' members 1 2 3

#  A command that is impossible is refused with the reason
must 65 'no broker runs there' stint cluster add "$link.4"
must 65 'already a member' stint cluster add "$link.2"
must 65 'no broker of the cluster has this address' stint cluster remove "$link.4"
begin stranger stint-broker --store "$home/store.6" --listen "ipc://$home/broker.6"
stranger=$last
await 'the single broker answers' stint -q -b "ipc://$home/broker.6" ping > /dev/null
stint -q -b "ipc://$home/broker.6" push other task > /dev/null || fail 'a push fails'
kill -TERM "$stranger"
end "$stranger"
start_broker 6 1 2 3 6
must 65 'tasks of its own' stint cluster add "$link.6"
murder "${brokers[6]}"

#  The cluster grows from three to five while a map runs
begin worker stint-worker upper --slots 8 --lines --coproc 'sed -u s/line/LINE/'
mkfifo "$home/lines"
# The inner shell expands the quoted text.
# shellcheck disable=SC2016
begin map bash -c 'stint map upper < "$0" > "$1"' "$home/lines" "$home/output"
map=$last
exec 9> "$home/lines"  # brokers that start later do not inherit it
parts=0
feed ()
{
    seq -f 'line %.0f' 2000 >&9
    parts=$((parts + 1))
}
feed
start_broker 4 1 2 3 4
must 0 "link.4 is a member" stint cluster add "$link.4"
feed
start_broker 5 1 2 3 5
must 0 "link.5 is a member" stint cluster add "$link.5"
await 'five brokers are a cluster' members 1 2 3 4 5

#  Two are removed, one of them the leader. Both end, and do not come back by themselves
feed
find_leader || fail 'there is no leader'
first=$leader
must 0 "link.$first is no longer a member" stint cluster remove "$link.$first"
feed
find_leader || fail 'there is no leader'
second=$((leader == 2 ? 3 : 2))
[ $second -ne "$first" ] || second=1
murder "${brokers[$second]}"
must 0 "link.$second is no longer a member" stint cluster remove "$link.$second"
start_broker "$second" 1 2 3
for index in "$first" "$second"; do
    end "${brokers[$index]}"
    [ "$code" -eq 0 ] || fail "removed broker $index ends with $code"
    grep -q 'cluster.removed' "$home/broker.$index.log" || fail "broker $index does not say why"
done
rest=()
for index in 1 2 3 4 5; do
    [ $index -eq "$first" ] || [ $index -eq "$second" ] || rest+=("$index")
done
await 'three brokers are left' members "${rest[@]}"

#  All restart with the first list, which lacks members and names removed brokers
feed
for index in "${rest[@]}"; do murder "${brokers[$index]}"; done
for index in "${rest[@]}"; do
    case $index in
        4 | 5) start_broker "$index" 1 2 3 "$index" ;;
        *) start_broker "$index" 1 2 3 ;;
    esac
done
await 'the cluster is back' members "${rest[@]}"
feed
exec 9>&-
end "$map"
[ "$code" -eq 0 ] || fail "the map ends with $code"
for ((part = 0; part < parts; part++)); do seq -f 'LINE %.0f' 2000; done |
    cmp - "$home/output" || fail 'a result is missing or wrong'

#  A removed broker comes back with an empty store, when it is told to
rm -r "$home/store.$first"
start_broker "$first" "$first" "${rest[@]}"
must 0 "link.$first is a member" stint cluster add "$link.$first"

#  A broker is not removed when the others could not go on
find_leader || fail 'there is no leader'
others=()
for index in "$first" "${rest[@]}"; do [ "$index" -eq "$leader" ] || others+=("$index"); done
murder "${brokers[${others[0]}]}"
gone ()
{
    says "link.${others[0]} *gone" stint cluster
}
await 'a broker is gone' gone
must 0 'no longer a member' stint cluster remove "$link.${others[1]}"
must 65 'too few of the other brokers run' stint cluster remove "$link.${others[2]}"
must 0 'no longer a member' stint cluster remove "$link.${others[0]}"
must 0 'no longer a member' stint cluster remove "$link.${others[2]}"
must 75 'no other broker can lead' stint cluster remove "$link.$leader"
must 0 '^LINE 1$' stint push --wait upper 'line 1'

#  A single broker moves to another machine while it runs, as stint-operations(7) says
murder "${brokers[leader]}"
rm -r "$home"/store.*
export STINT_BROKER=ipc://$home/broker.7
begin single stint-broker --store "$home/store.7" --listen "$STINT_BROKER"
single=$last
await 'the single broker answers' stint -q ping > /dev/null
stint -q push --delay 1d other moves > /dev/null || fail 'a push fails'
kill -TERM "$single"
end "$single"
start_broker 7 7
start_broker 8 7 8
STINT_BROKER=$(places broker 7 8)
must 0 'link.8 is a member' stint cluster add "$link.8"
must 0 'link.8 leads' stint cluster handover
must 0 'link.7 is no longer a member' stint cluster remove "$link.7"
must 0 'other *delayed' stint ls

echo "a cluster grew from 3 to 5 brokers and lost its leader and another one:" \
    "$((parts * 2000)) tasks, each with its result; $SECONDS s"
