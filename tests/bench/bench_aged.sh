#!/bin/bash
#  Measures a broker whose limits are full of history, beside a new one.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs, with bench_aged            (.build/release)
#    TASKS        tasks that a round pushes and then runs               (1000000)
#    LIMIT        tasks: history fills limits/tasks; store: it fills store/size_max  (tasks)
#    CLUSTER      yes: three brokers, of which one runs for 20 ms in each second
#    AGE          rounds before the comparison                          (12)
#    ROUNDS       rounds of the old broker and of a new one, in turns   (3)
#
#  The limit holds about 1.2 times TASKS, so twelve rounds replace every task ten times. Each
#  line has tasks per second, the longest answer to a ping in wall time and in processor time of
#  the broker's loop, the broker's memory, and the size of the largest store.

# tests/e2e/scene.sh assigns and reads variables that are used here.
# shellcheck disable=SC2034,SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh bench_aged
. tests/e2e/cluster_scene.sh
tasks=${TASKS:-1000000}
broker_options=()
case ${LIMIT:-tasks} in
    tasks) export STINT_LIMITS_TASKS=$((tasks * 6 / 5)) ;;
    store) export STINT_STORE_SIZE_MAX=$((tasks * 1400)) ;;
    *) fail 'LIMIT is tasks or store' ;;
esac
declare -A endpoints pids throttles

#  Starts the broker 1 or 4, or a cluster of it and the next two: start_system NUMBER
start_system ()
{
    local index all=("$1" $(($1 + 1)) $(($1 + 2)))
    leader=$1
    if [ "${CLUSTER:-}" = yes ]; then
        for index in "${all[@]}"; do start_member "$index" "$(places link "${all[@]}")"; done
        STINT_BROKER=$(places broker "${all[@]}") await 'a cluster forms' has_members "${all[@]}"
        begin throttle throttle "${brokers[leader == $1 ? $1 + 1 : $1]}"
        throttles[$1]=$last
    else
        start_broker "$1"
    fi
    endpoints[$1]=ipc://$home/broker.$leader pids[$1]=${brokers[leader]}
}

end_new_system ()
{
    local index
    [ -z "${throttles[4]:-}" ] || murder "${throttles[4]}"
    for index in 4 5 6; do
        [ -z "${brokers[index]:-}" ] || kill_members "$index"
        rm -rf "$home/store.$index" "$home/broker.$index.log"
    done
}

#  measure NAME NUMBER
measure ()
{
    local figures disk
    figures=$(bench_aged "${endpoints[$2]}" "${pids[$2]}" "$tasks") || fail "$1 has failed"
    memory "${pids[$2]}" RssAnon
    disk=$(du -sm "$home"/store.["$2-$(($2 + 2))"] | sort -n | tail -n 1 | cut -f 1)
    # shellcheck disable=SC2086
    printf '%-8s %9s %9s %8s %8s %7s %7s\n' "$1" $figures $((found / 1024)) "$disk"
}

printf '%-8s %9s %9s %8s %8s %7s %7s\n' BROKER PUSH/s DRAIN/s PING-ms LOOP-ms RAM-MiB DISK-MiB
start_system 1
for ((round = 1; round <= ${AGE:-12}; round++)); do measure "round-$round" 1; done
for ((round = 0; round < ${ROUNDS:-3}; round++)); do
    start_system 4
    measure new 4
    end_new_system
    measure old 1
done
