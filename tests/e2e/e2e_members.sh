#!/bin/bash
#  Adds brokers to a running cluster and removes some, while tasks run.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: system
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_members
. tests/e2e/cluster_scene.sh

#  Starts a broker with a list: start_listed NUMBER MEMBER...
start_listed ()
{
    start_member "$1" "$(places link "${@:2}")"
}

#  Succeeds if exactly these brokers are members, and all of them are well: members NUMBER...
members ()
{
    local index
    has_members "$@" || return
    for index; do [[ $view == *"\"address\":\"$link.$index\""* ]] || return; done
}

#  Expects that removed brokers end, and say why: expect_removed NUMBER...
expect_removed ()
{
    local index
    for index; do
        end "${brokers[index]}"
        [ "$code" -eq 0 ] || fail "removed broker $index ends with $code"
        logged "$index" cluster.removed || fail "broker $index does not say why"
    done
}

STINT_BROKER=$(places broker 1 2 3 4 5)
start_cluster

#  A command that is impossible is refused with the reason
operate 65 'no broker runs there' add "$link.4"
operate 65 'already a member' add "$link.2"
operate 65 'no broker of the cluster has this address' remove "$link.4"
start_broker 6
ask -q -b "ipc://$home/broker.6" push other task > /dev/null || fail 'a push fails'
stop_members 6
start_listed 6 1 2 3 6
operate 65 'tasks of its own' add "$link.6"
murder "${brokers[6]}"

#  The cluster grows from three to five while a map runs
start_map
feed_map
start_listed 4 1 2 3 4
operate 0 "link.4 is a member" add "$link.4"
feed_map
start_listed 5 1 2 3 5
operate 0 "link.5 is a member" add "$link.5"
await 'five brokers are a cluster' members 1 2 3 4 5

#  Two are removed, one of them the leader. Both end, and do not come back by themselves
feed_map
await 'a broker leads' look
first=$leader
operate 0 "link.$first is no longer a member" remove "$link.$first"
feed_map
await 'a broker leads' look
second=$((leader == 2 ? 3 : 2))
[ $second -ne "$first" ] || second=1
murder "${brokers[$second]}"
operate 0 "link.$second is no longer a member" remove "$link.$second"
launch_member "$second"
expect_removed "$first" "$second"
rest=()
for index in 1 2 3 4 5; do
    [ $index -eq "$first" ] || [ $index -eq "$second" ] || rest+=("$index")
done
await 'three brokers are left' members "${rest[@]}"

#  All restart with the first list, which lacks members and names removed brokers
feed_map
kill_members "${rest[@]}"
for index in "${rest[@]}"; do
    case $index in
        4 | 5) start_listed "$index" 1 2 3 "$index" ;;
        *) start_listed "$index" 1 2 3 ;;
    esac
done
await 'the cluster is back' members "${rest[@]}"
feed_map
end_map

#  A removed broker comes back with an empty store, when it is told to
rm -r "$home/store.$first"
start_listed "$first" "$first" "${rest[@]}"
operate 0 "link.$first is a member" add "$link.$first"

#  A broker is not removed when the others could not go on
await 'four brokers are a cluster' members "$first" "${rest[@]}"
others=()
for index in "$first" "${rest[@]}"; do [ "$index" -eq "$leader" ] || others+=("$index"); done
murder "${brokers[${others[0]}]}"
await_text "link.${others[0]} *gone" cluster
operate 0 'no longer a member' remove "$link.${others[1]}"
operate 65 'too few of the other brokers run' remove "$link.${others[2]}"
operate 0 'no longer a member' remove "$link.${others[0]}"
operate 0 'no longer a member' remove "$link.${others[2]}"
expect_removed "${others[@]:1}"
operate 75 'no other broker can lead' remove "$link.$leader"
must 0 '^LINE 1$' ask push --wait upper 'line 1'

#  A single broker moves to another machine while it runs, as stint-operations(7) says
murder "${brokers[leader]}"
rm -r "$home"/store.* "$home"/broker.*.log
export STINT_BROKER=ipc://$home/broker.7
start_broker 7
ask -q push --delay 1d other moves > /dev/null || fail 'a push fails'
stop_members 7
start_listed 7 7
start_listed 8 7 8
STINT_BROKER=$(places broker 7 8)
operate 0 'link.8 is a member' add "$link.8"
term=$(last_term)
await 'two brokers are a cluster' members 7 8
operate 0 ' leads' handover
grep -q "link.$((leader == 7 ? 8 : 7)) leads" "$home/said" || [ "$(last_term)" -gt $((term + 1)) ] ||
    fail "the other broker does not lead: $(cat "$home/said")"
operate 0 'link.7 is no longer a member' remove "$link.7"
must 0 'other *delayed' ask ls

echo "a cluster grew from 3 to 5 brokers and lost its leader and another one:" \
    "$map_lines tasks, each with its result; $SECONDS s"
