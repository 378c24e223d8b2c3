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

begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER"
broker=$last
stint --timeout 20s -q ping > /dev/null || fail 'no broker comes up'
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

#  Other clients wait for the lock, or give up at once; a lock survives a kill of the broker
STINT_USER=ann begin holder stint lock crane -- sh -c 'sleep 60 & wait'
holder=$last
await 'ann has the crane' there_are 1 held crane
gives 75 lock crane --no-wait -- true
grep -q 'the lock "crane" is held by ann, for ' "$home/talk" || fail "not who: $(cat "$home/talk")"
for time in 100ms 1ms; do gives 75 lock crane --wait "$time" -- true; done
murder "$broker"
begin broker stint-broker --store "$home/store" --listen "$STINT_BROKER"
await 'the broker is back' answers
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
begin first examples/lock/lead.sh one:1 sh -c 'echo "$$" > "$0"; exec sleep 60' "$home/pid"
first=$last
await 'the first leads' is_led_by one:1
begin second examples/lock/lead.sh two:2 sleep 60
await 'the second waits' there_are 1 waiting leader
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

#  A killed holder keeps its place for the delay
begin killed stint lock dock --delay 500ms -- sleep 60
killed=$last
await 'the dock is held' there_are 1 held dock
murder "$killed"
gives 0 lock dock --wait 15s -- true
gives 65 lock show dock

#  However a holder is ended, all of its work ends before the next holder begins: also a process
#  in a session of its own that ignores SIGTERM
cat > "$home/work" << 'END'
#!/bin/sh
setsid sh -c 'trap "" TERM HUP INT; echo $$ > "$0"; exec sleep 60' "$1" &
wait
END
chmod +x "$home/work"

#  Ends a holder, and looks for its work under the lock: leaves_nothing PID_FILE SIGNAL HOLDER...
leaves_nothing ()
{
    begin yard "${@:3}"
    holder=$last
    await 'the work has begun' [ -s "$1" ]
    kill "-$2" "$holder"
    # shellcheck disable=SC2016
    gives 1 lock yard --wait 20s -- sh -c 'kill -0 "$(cat "$0")" 2> /dev/null' "$1"
    end "$holder"
}

for signal in TERM HUP INT KILL; do
    file=$home/$signal
    #  The shell lets programs in the background ignore SIGINT
    leaves_nothing "$file" $signal env --default-signal=INT \
        stint lock yard --delay 4s -- "$home/work" "$file"
done
leaves_nothing "$home/terminal" KILL \
    script -qec "exec stint lock yard -- $home/work $home/terminal" /dev/null

#  But a command that ends by itself may leave a daemon behind
# shellcheck disable=SC2016
gives 0 lock yard -- sh -c 'setsid sleep 60 > /dev/null 2>&1 & echo $! > "$0"' "$home/daemon"
kill "$(cat "$home/daemon")" || fail 'a daemon that was started under a lock is gone'

#  In a worker's program the lock ends with the attempt, for whatever reason that ends, and
#  others need not wait for the delay
holds_in_a_task ()
{
    begin worker stint-worker hold --exec "exec stint lock ship --delay 60s -- sh -c 'sleep 60 & wait'"
    worker=$last
    task=$(stint push "$@" hold x) || fail 'no task'
    await 'the task holds the lock' there_are 1 held ship
}

is_next ()
{
    gives 0 lock ship --wait 15s -- true
    kill -TERM "$worker" 2> /dev/null
    end "$worker"
}

holds_in_a_task
gives 0 cancel "$task"
is_next
holds_in_a_task --time-limit 3s --attempts 1
is_next
holds_in_a_task
murder "$worker"
gives 0 lock ship --wait 15s -- true
STINT_TASK_ID=$task STINT_FENCE=5 gives 125 lock ship -- true
grep -q 'the attempt that the lock "ship" is for has ended' "$home/talk" || fail "not why: $(cat "$home/talk")"
echo 'e2e_lock: ok'
