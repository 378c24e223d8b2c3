#!/bin/bash
#  Kills and suspends holders of locks, and the broker; checks that locks stay exclusive.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs            (.build/release)
#    SEED         repeats the times of the kills
#    KILLS        kills, and suspensions for longer than a lease and the delay   (60)
#
#  Holders of a lock write to a register outside the broker. It refuses a token that is
#  lower than the last one, so that a holder which was suspended and has lost the lock
#  cannot write any more. Tokens must increase from one holder to the next, and two
#  clients must never be told at once that they hold a lock.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_lock_kill crash_lock
kills=${KILLS:-60}
locks=(crane dock)
holders=()                            # process numbers of the lock's holders
declare -A stopped=()                 # time to resume a suspended holder, in microseconds, by pid
broker='' murders=0 stops=0 deaths=0

#  A lease lasts 300 ms, and the place of a lost holder is kept for 100 ms.
start_broker ()
{
    begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER" --heartbeat 100ms
    broker=$last
}

start_holder ()
{
    local lock=${locks[$(($1 % ${#locks[@]}))]}
    begin holder crash_lock "$STINT_BROKER" "$lock" "$home/$lock"
    holders[$1]=$last
}

#  Resumes the suspended processes whose waiting time is over, or all suspended processes
#  if an argument is given.
let_go_on ()
{
    local pid
    for pid in "${!stopped[@]}"; do
        [ -n "${1:-}" ] || [ "${EPOCHREALTIME/./}" -ge "${stopped[$pid]}" ] || continue
        kill -CONT "$pid"
        unset "stopped[$pid]"
    done
}

has_lines ()
{
    [ -e "$1" ] && [ "$(wc -l < "$1")" -ge "$2" ]
}

hit ()
{
    chance ${#holders[@]}
    local place=$drawn pid=${holders[$drawn]}
    chance 16
    if [ "$drawn" -eq 0 ]; then
        murder "$broker"
        start_broker
        deaths=$((deaths + 1))
    elif [ "$drawn" -lt 6 ]; then
        murder "$pid"
        unset "stopped[$pid]"
        start_holder "$place"
        murders=$((murders + 1))
    elif [ -z "${stopped[$pid]:-}" ]; then
        kill -STOP "$pid"
        chance 400000
        stopped[$pid]=$((${EPOCHREALTIME/./} + 450000 + drawn))
        stops=$((stops + 1))
    fi
}

#  Checks by recorded times that the broker has confirmed the lock of each holder for the
#  last time before the next holder got its token.
judge ()
{
    local place=$home/$1
    sort -C -n "$place/register" || fail "the register of $1 goes back"
    [ -z "$(sort "$place/told" | uniq -d)" ] || fail "a token of $1 was told twice"
    sort -n "$place/held" | awk -v lock="$1" '
        $2 <= until { print "token " $1 " of " lock " was told before " before " was let go"; exit 1 }
        { before = $1; until = $3 }' || fail 'two hold a lock at once'
}

count ()
{
    cat "$home"/*/"$1" | wc -l
}

mkdir "${locks[@]/#/$home/}"
start_broker
for place in 0 1 2 3 4 5; do start_holder $place; done
for lock in "${locks[@]}"; do await "$lock is held" has_lines "$home/$lock/held" 10; done
#  Continues until enough faults have occurred, and the register has refused a holder that
#  had lost its lock.
while [ $((murders + stops + deaths)) -lt "$kills" ] || [ "$(count refused)" -eq 0 ]; do
    [ $((murders + stops + deaths)) -lt $((kills * 5)) ] || fail 'nobody ever comes too late'
    hit
    chance 150
    nap "$drawn"
    let_go_on
done
let_go_on all
for lock in "${locks[@]}"; do
    lines=$(wc -l < "$home/$lock/held")
    await "$lock is held again" has_lines "$home/$lock/held" $((lines + 10))
done
for pid in "${holders[@]}"; do murder "$pid"; done
for lock in "${locks[@]}"; do judge "$lock"; done

#  The example of the documentation must work as described.
examples/lock/paused.sh > "$home/paused" 2>&1 || fail 'paused.sh fails'
grep -q '^cat > report: the report is old$' "$home/paused" || fail "no harm: $(cat "$home/paused")"
grep -q 'save.sh report: the report is new$' "$home/paused" || fail "harm: $(cat "$home/paused")"
echo "$((murders + stops + deaths)) kills: $murders holders and the broker $deaths times with SIGKILL," \
    "$stops holders stopped beyond their lease; $(count told) tokens, each higher than the last," \
    "$(count register) writes, $(count refused) stale ones refused, and the register never went back"
