#!/bin/bash
#  Floods a broker that has little memory, alone and as three, until it refuses.
#  SPDX-License-Identifier: MPL-2.0
#
#    FULL     yes: larger floods
#    LIMIT    memory of each broker, in MiB                   (40; with FULL 64)
#    KINDS    what to flood with: see memory_flood.py         (all)
#    ONLY     alone, cluster, data, burst, too_large or lag   (all; lag only with FULL)
#
#  Each broker has default settings and a cgroup of its own. Without the right to create
#  cgroups, it has LIMIT as its budget instead, and its size is checked when it refuses.
#
#  Tier: system
#  Needs: cluster python3-zmq python3-msgpack

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_budget
. tests/e2e/cluster_scene.sh
export STINT_KEYS=$home/keys
broker_options=(--heartbeat 1s --liveness 100)
limit=${LIMIT:-40} burst=250000 stored=200000
[ "${FULL:-}" != yes ] || limit=${LIMIT:-64} burst=500000 stored=300000
kinds=${KINDS:-plain unique order key delayed waiting steps remembered}
parts="alone cluster data burst too_large"
[ "${FULL:-}" != yes ] || parts+=" lag"
cgroups=()

#  Lets the next broker run with LIMIT MiB: confine NAME
confine ()
{
    local folder file=memory.limit_in_bytes
    folder=/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)
    if [ ! -d /sys/fs/cgroup/memory ]; then
        folder=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup) file=memory.max
    fi
    folder+=/${home##*/}-$1
    broker_wrapper=(env "STINT_LIMITS_MEMORY_BUDGET=${limit}M")
    mkdir -p "$folder" 2> /dev/null || return 0
    cgroups+=("$folder")
    [ -e "$folder/$file" ] && echo $((limit << 20)) > "$folder/$file" || return 0
    # shellcheck disable=SC2016
    broker_wrapper=(bash -c 'echo $$ > "$0" && exec "$@"' "$folder/cgroup.procs")
}
trap 'clean_up; rmdir "${cgroups[@]}"' EXIT

#  Sets $count and $refusal: flood KIND [COUNT]
flood ()
{
    rm -f "$home/flood.log"
    begin flood "${PYTHON:-/usr/bin/python3}" tests/e2e/memory_flood.py "$@"
    TEST_TIMEOUT=$((TEST_TIMEOUT + limit)) await "the flood of $1 ends" has_ended "$last"
    reap "$last" || return
    { read -r count; read -r refusal || true; } < "$home/flood.log"
}

#  Fails if a broker that refuses is too large, or has wasted its memory: check_size PID
check_size ()
{
    memory "$1" RssAnon
    [ "$found" -lt $((limit << 10)) ] || fail "$kind: the broker has $found KiB"
    [[ $refusal == *[/_]tasks* ]] || [ $((count * 500)) -gt $((limit << 19)) ] ||
        fail "$kind: only $count are accepted: $refusal"
    echo "$kind: $count with $((found >> 10)) MiB; $refusal"
}

#  Deletes the flood.
drain ()
{
    await "the group $kind is removed" ask -q group remove --force "$kind" 2> /dev/null
    ask -q push other x > /dev/null || fail "$kind: the drained broker refuses a push"
}

flood_alone ()
{
    local held
    confine alone
    start_broker
    for kind in $kinds; do
        flood "$kind" || fail "the flood of $kind has failed"
        check_size "$broker"
        if [[ $refusal == *limits/memory_budget* ]]; then
            says '"id":"memory"' ask --json alerts || fail "$kind: no alert"
            says '"id":"table_full:memory"' ask --json alerts || fail "$kind: no refusal is shown"
            await 'the log has a warning' grep -q 'warning broker.memory_short' "$home/broker.log"
        fi
        held=$(status tasks)
        murder "$broker"
        start_broker --liveness 2 --heartbeat 100ms
        [ "$(status tasks)" = "$held" ] || fail "$kind: tasks are missing after a restart"
        drain
        murder "$broker"
        start_broker
        ask -q group purge other
    done
    murder "$broker"
}

#  A flood ends early when a busy machine causes an election, and then goes on at the new leader.
flood_leader ()
{
    local -x STINT_BROKER
    look || return
    STINT_BROKER=ipc://$home/broker.$leader
    [ "$leader" != "${flooded:-}" ] || nap 1000
    flooded=$leader
    flood "$kind"
}

start_confined_members ()
{
    local index
    for index in 1 2 3; do
        confine $index
        start_member $index
    done
}

flood_cluster ()
{
    local index
    local -x STINT_BROKER
    STINT_BROKER=$(places broker 1 2 3)
    start_confined_members
    for kind in $kinds; do
        await 'three brokers are a cluster' is_whole
        await "the cluster refuses $kind" flood_leader
        await 'all brokers have all blocks' is_replicated
        for index in 1 2 3; do
            memory "${brokers[index]}" RssAnon
            [ "$found" -lt $((limit << 10)) ] || fail "$kind: broker $index has $found KiB"
        done
        echo "$kind, as three: $count; $refusal"
        index=$leader
        kill_members "$index"
        confine "$index"
        start_member "$index"
        await 'the killed broker is a member again' is_whole
        drain
    done
    kill_members 1 2 3
}

#  Succeeds if a member last logged that it has enough memory: has_ample_memory NUMBER
has_ample_memory ()
{
    [[ $(grep 'broker\.memory_' "$home/broker.$1.log" | tail -n 1) = *memory_ample* ]]
}

#  The deletion of a flood makes the leader rewrite its journal. A standby that was stopped
#  meanwhile gets all these blocks at once, while its tables are still full. With less than 64 MiB
#  there are too few blocks to endanger it.
flood_lag ()
{
    local index kind=remembered
    local -x STINT_BROKER
    STINT_BROKER=$(places broker 1 2 3)
    start_confined_members
    await 'three brokers are a cluster' is_whole
    await "the cluster refuses $kind" flood_leader
    await 'all brokers have all blocks' is_replicated
    index=$((leader == 3 ? 2 : 3))
    kill -STOP "${brokers[index]}"
    drain
    kill -CONT "${brokers[index]}"
    await 'the standby has all blocks' is_replicated
    await 'the standby has applied them' has_ample_memory $index
    kill_members 1 2 3
}

#  The sum that the security policy prescribes for LimitDATA gives the budget.
flood_data ()
{
    local base
    base=$(sed -n 's/.*budget) plus \([0-9]*\) MiB.*/\1/p' .github/SECURITY.md)
    says 'raise LimitDATA' bash -c 'ulimit -d 65536 && exec stint-broker --ephemeral' ||
        fail "a broker without room for its data says: $(cat "$home/said")"
    broker_wrapper=(bash -c "ulimit -d $(((limit + base) << 10)) && exec \"\$@\"" _)
    start_broker --store "$home/data"
    [ "$(status budget)" = $((limit << 20)) ] || fail "the budget is $(status budget)"
    for kind in unique plain; do
        flood $kind || fail "the flood of $kind has failed"
        check_size "$broker"
        drain
    done
    murder "$broker"
}

#  Succeeds if the broker has at most so many KiB.
has_shrunk ()
{
    memory "$broker" RssAnon
    [ "$found" -le "$1" ]
}

flood_burst ()
{
    local idle
    broker_wrapper=()
    start_broker --store "$home/burst"
    memory "$broker" RssAnon
    idle=$found kind=unique
    flood $kind $burst || fail 'the burst has failed'
    memory "$broker" RssAnon
    drain
    await 'the memory of the burst comes back' has_shrunk $((idle + (found - idle) / 5))
    murder "$broker"
}

flood_too_large ()
{
    local needed
    broker_wrapper=()
    start_broker --store "$home/large"
    flood key $stored || fail 'the flood has failed'
    murder "$broker"
    STINT_LIMITS_MEMORY_BUDGET=32M says 'budget is 32M, and this store needs up to' \
        timeout "$TEST_TIMEOUT" stint-broker --store "$home/large" --listen "$STINT_BROKER"
    needed=$(sed -n 's/.*needs up to \([0-9]*\)M.*/\1/p' "$home/said")
    [[ $code = 78 && $needed -lt 256 ]] || fail "the store is not refused: $(cat "$home/said")"
    STINT_LIMITS_MEMORY_BUDGET=${needed}M start_broker --store "$home/large"
    [ "$(status tasks) $(status budget_level)" = "$stored 0" ] || fail "${needed}M is too little"
    murder "$broker"
}

for part in ${ONLY:-$parts}; do
    "flood_$part"
done
echo "no broker has outgrown $limit MiB; $SECONDS s"
