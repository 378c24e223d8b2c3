#!/bin/bash
#  Lets a cluster work with a slow standby, a leader that clients cannot reach, and a full store.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: system
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_cluster_sick
. tests/e2e/cluster_scene.sh
STINT_BROKER=$(places broker 1 2 3)
export STINT_KEYS=$home/keys STINT_GROUP_DEFAULTS_RECORDS=no

stint key init > /dev/null 2>&1 || fail 'there are no keys'
stint key new app --push mail > "$home/app.key" 2> /dev/null || fail 'there is no key'
start_cluster
ask -q push mail kept > /dev/null || fail 'a task was not pushed'

#  240 MB pass through the cluster, at no more than 20 MB/s
slow=$((leader % 3 + 1))
head -c 2000000 /dev/zero > "$home/image"
begin throttle throttle "${brokers[slow]}"
throttle=$last
for ((count = 0; count < 120; count++)); do
    task=$(ask -q push images < "$home/image") || fail 'an image was not pushed'
    { ask -q cancel "$task" && ask -q drop "$task"; } > /dev/null || fail 'an image stays'
    sleep 0.1
done
size=$(du -smc "$home"/store.? | sed '$d' | sort -n | tail -n 1 | cut -f 1)
[ "$size" -le 128 ] || fail "without data, a store has $size MiB"
murder "$throttle"
kill -CONT "${brokers[slow]}"
await 'the slow standby catches up' is_replicated
hand_over "$slow"
must 0 kept stint ls mail

#  The socket of a killed broker replaces the leader's, which would renew a missing one
STINT_BROKER=ipc://$home/dead start_broker
murder "$broker"
await 'each broker could take over' is_whole
hidden=$leader
mv "$home/dead" "$home/broker.$hidden"
must 124 "only standbys answer; their leader .*broker.$hidden cannot be reached" \
    stint --timeout 1s push mail lost
await_text "^$link.$hidden  *leader" --timeout 1s cluster
[ "$code" -eq 69 ] || fail "stint cluster exits with $code without a leader"
must 77 'may not manage the cluster' stint -k "$home/app.key" --timeout 2s cluster handover
operate 0 ' leads$' handover
ask -q push mail found > /dev/null || fail 'the new leader takes no task'

#  Results pass through a small store five times, as fast as they can
kill_members 1 2 3
rm -r "$home"/store.?
STINT_STORE_SIZE_MAX=64M start_cluster
start_worker copy --slots 4 --lines --coproc cat
printf '%0300000d' 0 > "$home/line"
seq 560 | xargs -P 4 -I % stint -q --timeout "${TEST_TIMEOUT}s" push copy -f "$home/line" > /dev/null ||
    fail 'a full store refuses a push'
await 'all members have survived' is_replicated
echo "a slow standby fills no disk, and a hidden leader is replaced; $SECONDS s"
