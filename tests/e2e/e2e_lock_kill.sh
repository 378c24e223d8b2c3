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
. tests/chaos/kills.sh
kills=${KILLS:-60} kill_jitter_ms=150
locks=(crane dock)
holders=(holder.{0..5})
declare -A stopped=()                 # time to resume a suspended holder, in microseconds, by name

launch_holder ()
{
    local lock=${locks[$(($1 % ${#locks[@]}))]}
    begin_watched holder crash_lock "$STINT_BROKER" "$lock" "$home/$lock"
}

#  Resumes the holders whose time is over, and suspends a random holder.
suspend_holder ()
{
    local name now=${EPOCHREALTIME/./}
    for name in "${!stopped[@]}"; do
        [ "$now" -ge "${stopped[$name]}" ] || continue
        kill -CONT "${pids[$name]}"
        unset "stopped[$name]"
    done
    chance ${#holders[@]}
    name=holder.$drawn
    kill -STOP "${pids[$name]}"
    chance 400000
    : "${stopped[$name]:=$((now + 450000 + drawn))}"
}

has_lines ()
{
    [ -e "$1" ] && [ "$(wc -l < "$1")" -ge "$2" ]
}

#  Waits for ten more holders of each lock.
await_holders ()
{
    local lock
    for lock in "${locks[@]}"; do
        touch "$home/$lock/held"
        await "$lock is held" has_lines "$home/$lock/held" $(($(wc -l < "$home/$lock/held") + 10))
    done
}

resume_holders ()
{
    local name
    for name in "${holders[@]}"; do kill -CONT "${pids[$name]}"; done
}

is_refused_when_resumed ()
{
    resume_holders
    [ -s "$home/crane/refused" ]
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

#  The example of the documentation runs meanwhile, with a broker that is not killed. It needs its
#  own session: the end of `stint lock` orphans the process group, and the kernel sends SIGHUP to
#  such a group if it has a suspended process.
start_broker 1 --liveness 4
STINT_BROKER=$broker_endpoint begin paused setsid -w examples/lock/paused.sh
pids[example]=$last

#  A lease lasts 300 ms, and the place of a lost holder is kept for 100 ms.
broker_options=(--heartbeat 100ms)
mkdir "${locks[@]/#/$home/}"
spawn broker "${holders[@]}"
await_holders

#  One holder is certain to write after it has lost the lock.
touch "$home/crane/suspend"
await 'a holder suspends itself' test ! -e "$home/crane/suspend"
await_holders
await 'the register refuses a stale token' is_refused_when_resumed

restarts=$((kills / 15)) murders=$((kills / 3))
stops=$((kills - restarts - murders))
run_kills $restarts 'restart broker' $murders "restart_any holder ${#holders[@]}" $stops suspend_holder
resume_holders
await_holders
crash "${holders[@]}"
for lock in "${locks[@]}"; do judge "$lock"; done

expect_success example
grep -q '^cat > report: the report is old$' "$home/paused.log" || fail "no harm: $(cat "$home/paused.log")"
grep -q 'save.sh report: the report is new$' "$home/paused.log" || fail "harm: $(cat "$home/paused.log")"
echo "$kills kills: $murders holders and the broker $restarts times with SIGKILL," \
    "$stops SIGSTOPs of holders; $(count told) tokens, each higher than the last," \
    "$(count register) writes, $(count refused) stale ones refused, and the register never went back"
