#!/bin/bash
#  Tests the metadata of tasks in blocks that a cluster has copied.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: system
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_meta_cluster
. tests/e2e/patience.sh

#  In a cluster a broker with an empty disk gets copies of the blocks. When it leads, it
#  reads the metadata from them, also of a task that has ended
list=ipc://$home/link.1,ipc://$home/link.2,ipc://$home/link.3
export STINT_BROKER=ipc://$home/broker.1,ipc://$home/broker.2,ipc://$home/broker.3

start_member ()
{
    launch_broker "$1" --cluster "$list"
    await "broker $1 has its address" test -S "$home/link.$1"
}

is_whole ()
{
    stint --json cluster > "$home/view" 2> /dev/null &&
        [ "$(grep -o '"votes":1,"behind":0' "$home/view" | wc -l)" = 3 ]
}

leads ()
{
    stint --timeout 10s -q cluster handover "ipc://$home/link.3" > /dev/null 2>&1
    grep -q "\"leader\":\"ipc://$home/link.3\"" <(stint --json cluster 2> /dev/null)
}

for number in 1 2 3; do start_member "$number"; done
await 'all brokers vote' is_whole
begin_watched baker stint-worker bread --exec cat
ended=$(stint push bread --meta shop=ann rye) || fail 'the cluster takes no metadata'
stint wait "$ended" || fail "task $ended has failed"
waiting=$(stint push cake --meta shop=bob plum) || fail 'the cluster takes no metadata'
murder "${brokers[3]}"
rm -r "$home/store.3" "$home/link.3"
start_member 3
await 'the empty broker has all blocks' is_whole
await 'it leads' leads
says 'shop=ann' stint show "$ended" || fail "no metadata: $(< "$home/said")"
says 'shop=bob' stint show "$waiting" || fail "no metadata: $(< "$home/said")"

echo 'a new leader reads metadata from copied blocks'
