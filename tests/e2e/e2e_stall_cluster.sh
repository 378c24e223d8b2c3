#!/bin/bash
#  Freezes the disk of one broker of a cluster, as a standby and as the leader.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: system
#  Needs: cluster root mount e2fsprogs

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_stall_cluster
. tests/e2e/cluster_scene.sh
. tests/e2e/freeze.sh
STINT_BROKER=$(places broker 1 2 3)
#  A client leaves a blocked leader when it misses its heartbeats
broker_options=(--heartbeat 250ms --liveness 12)

#  Broker 3 is not watched: a deposed leader exits if its disk stays stalled for 10 seconds.
start_third ()
{
    launch_member 3 '' --store "$disk/store"
    unwatch "$broker"
}

has_recovered ()
{
    ! has_ended "${brokers[3]}" || start_third
    is_whole && answers
}

#  Lets a broker lead, and freezes the disk of broker 3 before a push: stall LEADER
stall ()
{
    hand_over "$1"
    forget_log 3
    freeze
    ask -q push bread flour > /dev/null || fail 'the two other brokers accept no task'
}

resume ()
{
    thaw
    await 'the cluster is whole again' has_recovered
}

is_blocked ()
{
    logged 3 'broker.blocked\|store.failed'
}

says_unless_blocked ()
{
    is_blocked || says "$1" stint "${@:2}"
}

#  Fails if broker 3 had to write Raft's state meanwhile, for example in an election: it then
#  counts as gone, and cannot report its disk.
try_standby ()
{
    stall 1
    await_log 3 'store.stalled\|broker.blocked'
    await 'an alert names the standby' says_unless_blocked 'link.3 has a disk that does not respond' alerts
    kill_members 2
    await 'ping fails without a majority' says_unless_blocked 'too many disks of its cluster' ping
    local blocked=0
    ! is_blocked || blocked=1
    start_member 2
    resume
    return $blocked
}

start_member 1
start_member 2
start_third
await 'three brokers are a cluster' is_whole
await 'a standby reports its disk' try_standby

stall 3
await_log 3 'store.stalled\|broker.blocked'
await_text 'link.3 .*does not \(answer\|respond\)' cluster
resume
echo 'e2e_stall_cluster: a frozen disk of a standby or the leader is reported, and the others go on'
