#!/bin/bash
#  Tests locks with the commands of a user: mutual exclusion, crashes, and stale holders.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_lock
. tests/e2e/patience.sh

start_broker
export FILE=$home/file

#  Expects the given number of holders or waiting clients: there_are COUNT held|waiting LOCK
there_are ()
{
    [ "$(stint -q --json lock show "$3" 2> /dev/null | number "$2")" = "$1" ]
}

#  Runs stint, and expects the given exit code. With `stint lock`, it is that of the
#  command that runs under the lock, unless stint itself fails: gives CODE ARGUMENT...
gives ()
{
    local right=$1 code
    shift
    stint "$@" > "$home/out" 2> "$home/talk"
    code=$?
    [ "$code" -eq "$right" ] || fail "stint $*: exit code $code, not $right: $(cat "$home/talk")"
}

#  A counter that would lose increments if two processes changed it at once
echo 0 > "$FILE"
# The command expands its own variables.
# shellcheck disable=SC2016
add='read -r n < "$FILE"; sleep 0.01; echo $((n + 1)) > "$FILE"'
for _ in 1 2 3 4; do
    # shellcheck disable=SC2016
    begin add sh -c 'for i in 1 2 3 4 5; do stint lock sum -- sh -c "$0" || exit; done' "$add"
    adders+=("$last")
done
for adder in "${adders[@]}"; do
    end "$adder"
    [ "$code" -eq 0 ] || fail "an adder ends with $code"
done
[ "$(cat "$FILE")" = 20 ] || fail "20 were added, and the sum is $(cat "$FILE")"

#  Exit codes
gives 7 lock sum -- sh -c 'exit 7'
gives 143 lock sum -- sh -c 'kill $$'
gives 127 lock sum -- no-such-program
gives 65 lock 'a b' -- true

#  A lock inside itself is refused at once, also below another lock. Its places can be shared
gives 65 lock sum -- stint lock crane -- stint lock sum -- true
grep -q 'runs under the lock "sum" already, and would wait for itself' "$home/talk" ||
    fail "not why: $(cat "$home/talk")"
gives 0 lock seats -c 2 -- stint lock seats -c 2 -- true
gives 65 lock seats -c 2 -- stint lock seats -c 2 -- stint lock seats -c 2 -- true

#  It waits if the wait has a limit, or if another client has one of the places
gives 75 lock sum -- stint lock sum --wait 100ms -- true
gives 65 lock sum -- stint lock crane --wait 1h -- stint lock sum -- true
begin guest stint lock seats -c 2 -- sh -c "until [ -e '$home/leave' ]; do sleep 0.05; done"
guest=$last
await 'the guest has a seat' there_are 1 held seats
begin nested stint lock seats -c 2 -- stint lock seats -c 2 -- true
await_from "$last" 'the inner command waits' there_are 1 waiting seats
touch "$home/leave"
end "$last"
[ "$code" = 0 ] || fail "the inner command ends with $code: $(cat "$home/nested.log")"
end "$guest"

#  Other clients wait for the lock, or give up at once; a lock survives a kill of the broker
STINT_USER=ann begin holder stint lock crane --delay 1h -- sh -c 'sleep 3600 & wait'
holder=$last
await 'ann has the crane' there_are 1 held crane
gives 75 lock crane --no-wait -- true
grep -q 'the lock "crane" is held by ann, for ' "$home/talk" || fail "not who: $(cat "$home/talk")"
for time in 100ms 1ms; do gives 75 lock crane --wait "$time" -- true; done
murder "$broker"
start_broker
await 'ann is back' eval 'stint lock show crane 2> /dev/null | grep -q "^holds .* ann$"'
gives 75 lock crane --wait 100ms -- true

#  A suspended holder misses its heartbeats and loses the lock to another; it is told later
begin next stint lock crane -- true
next=$last
await 'one waits' there_are 1 waiting crane
kill -STOP "$holder"
gives 0 lock break crane
end "$next"
[ "$code" -eq 0 ] || fail "the next holder ends with $code"
kill -CONT "$holder"
end "$holder"
[ "$code" -eq 125 ] || fail "who has lost its lock ends with $code"
grep -q 'the lock "crane" is lost' "$home/holder.log" || fail 'it does not say so'

#  Only the holder can write the value, which outlives the lock
gives 64 lock put leader x
gives 65 lock get leader
gives 0 lock leader -- stint lock put leader alpha:80
[ "$(stint lock get leader)" = alpha:80 ] || fail "no leader: $(stint lock get leader 2>&1)"
STINT_TOKEN=$(stint --json lock get leader | number writer) gives 125 lock put leader beta:80
grep -q 'not held under token' "$home/talk" || fail "not stale: $(cat "$home/talk")"
printf 'gamma:80' | stint lock leader -- stint lock put leader - || fail 'not from standard input'
[ "$(stint lock get leader)" = gamma:80 ] || fail 'the next leader is not there'

#  A leader and its followers, and a barrier that three processes reach twice
is_led_by ()
{
    [ "$(stint lock get leader 2> /dev/null)" = "$1" ]
}

have_come ()
{
    [ "$(stint lock get steps 2> /dev/null)" = "$1" ]
}

# shellcheck disable=SC2016
begin first examples/lock/lead.sh one:1 sh -c 'echo "$$" > "$0"; exec sleep 3600' "$home/pid"
first=$last
await 'the first leads' is_led_by one:1
begin second examples/lock/lead.sh two:2 sleep 3600
await 'the second waits' there_are 1 waiting leader
await 'the service of the first runs' test -s "$home/pid"
kill "$(cat "$home/pid")"
await 'the second leads' is_led_by two:2
end "$first"
for party in 1 2 3 4 5; do
    begin party examples/lock/meet.sh steps 3
    parties[party]=$last
    await "$party have come" have_come "$party"
done
for party in 1 2 3; do end "${parties[party]}"; done
has_ended "${parties[4]}" && fail 'the fourth did not wait for the sixth'
examples/lock/meet.sh steps 3 || fail 'the sixth waits'
for party in 4 5; do end "${parties[party]}"; done

#  A killed holder keeps its place for the delay. Only this second broker misses heartbeats soon
strict=ipc://$home/broker.2
start_broker 2 --liveness 3
begin killed stint -b "$strict" lock dock --delay 500ms -- sleep 3600
killed=$last
STINT_BROKER=$strict await 'the dock is held' there_are 1 held dock
murder "$killed"
gives 0 -b "$strict" lock dock --wait "${TEST_TIMEOUT}s" -- true
gives 65 -b "$strict" lock show dock

#  However a holder is ended, all of its work ends before the next holder begins: also a process
#  in a session of its own that ignores SIGTERM
cat > "$home/work" << 'END'
#!/bin/sh
setsid sh -c 'trap "" TERM HUP INT; echo $$ > "$0"; exec sleep 3600' "$1" &
wait
END
chmod +x "$home/work"

#  Ends a holder, and starts a client that looks for its work under the lock:
#  end_holder LOCK SIGNAL HOLDER...
declare -A holders=() successors=()
end_holder ()
{
    begin yard "${@:3}"
    holders[$1]=$last
    await_from "$last" 'the work has begun' [ -s "$home/$1" ]
    kill "-$2" "$last"
    # shellcheck disable=SC2016
    begin yard stint lock "$1" -- sh -c '! kill -0 "$(cat "$0")" 2> /dev/null' "$home/$1"
    successors[$1]=$last
}

#  The work gets SIGKILL after a quarter of the delay, at most 5 s. Only the successor of a killed
#  holder waits for the delay. The results are checked at the end of the script
STINT_BROKER=$strict end_holder KILL KILL stint lock KILL --delay 8s -- "$home/work" "$home/KILL"
for signal in TERM HUP INT; do
    #  The shell lets programs in the background ignore SIGINT
    end_holder $signal $signal env --default-signal=INT \
        stint lock $signal --delay 1h -- "$home/work" "$home/$signal"
done
end_holder terminal KILL \
    script -qec "exec stint lock terminal --delay 1h -- $home/work $home/terminal" /dev/null

#  But a command that ends by itself may leave a daemon behind
# shellcheck disable=SC2016
gives 0 lock yard -- sh -c 'setsid sleep 3600 > /dev/null 2>&1 & echo $! > "$0"' "$home/daemon"
kill "$(cat "$home/daemon")" || fail 'a daemon that was started under a lock is gone'

#  In a worker's program the lock ends with the attempt, for whatever reason that ends, and
#  others need not wait for the delay
holds_in_a_task ()
{
    rm -f "$home/held"
    start_worker hold --exec "[ -e $home/held ] ||
        exec stint lock ship --delay 1h -- sh -c 'sleep 3600 & touch $home/held; wait'"
    task=$(stint push "$@" hold x) || fail 'no task'
    await 'the task holds the lock' test -e "$home/held"
}

is_next ()
{
    gives 0 lock ship --wait "${TEST_TIMEOUT}s" -- true
    kill -TERM "$worker" 2> /dev/null
    end "$worker"
}

holds_in_a_task
gives 0 cancel "$task"
is_next
holds_in_a_task --time-limit 3s --attempts 100 --backoff 1ms  # a slow attempt may not reach the lock
gives 0 wait "$task"
is_next
STINT_BROKER=$strict
holds_in_a_task
murder "$worker"
gives 0 lock ship --wait "${TEST_TIMEOUT}s" -- true
STINT_TASK_ID=$task STINT_FENCE=5 gives 125 lock ship -- true
grep -q 'the attempt that the lock "ship" is for has ended' "$home/talk" || fail "not why: $(cat "$home/talk")"

for lock in "${!successors[@]}"; do
    end "${successors[$lock]}"
    [ "$code" = 0 ] || fail "the next holder after $lock ends with $code; 1: work was left"
    end "${holders[$lock]}"
done
echo 'e2e_lock: ok'
