#!/bin/bash
#  Tests shell programs whose steps wait beside other jobs, are retried, and are caught.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: main
#  Needs: tzdata

# The programs of the tasks expand their own variables.
# shellcheck disable=SC2016

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_steps_jobs
. tests/e2e/patience.sh
. tests/e2e/steps.sh
export home

#  For programs: notes an effect, or waits for one
did () { echo "$1" >> "$home/effects.$STINT_TASK_ID"; }
after () { until grep -qsx "$1" "$home/effects.$STINT_TASK_ID"; do sleep 0.05; done; }
#  Waits until the main process of the program, which leads its process group, has ended
returned () { while grep -qs '^State:.[^Z]' "/proc/$(cut -d' ' -f5 /proc/$$/stat)/status"; do sleep 0.05; done; }
export BASH_ENV=$home/functions
declare -f did after returned > "$BASH_ENV"

#  Expects the effects of $task: effects WORDS
effects ()
{
    local got
    got=$(paste -sd' ' "$home/effects.$task")
    [ "$got" = "$1" ] || fail "effects \"$got\" instead of \"$1\": $(cat "$home/program")"
}

#  Sends a message to $task, and expects its result: replies NAME VALUE RESULT
replies ()
{
    gives 0 send "$task" "$1" "$2"
    gives 0 wait "$task"
    gives 0 result "$task"
    [ "$(cat "$home/out")" = "$3" ] || fail "the result is not \"$3\": $(cat "$home/out")"
}

start_broker
start_shell shell

#  ---------------------------------------------------------------------------------
#  A wait holds up only its own job

#  A job has the grace between its steps
waiting 'boss, waits' << 'END'
stint step boss --message approval &
stint step document -- sleep 1
sleep 1
stint step ask -- bash -c 'did asked'
wait
END
effects asked
replies approval yes yes

#  Any wait wakes the task, also inside a step and in a pipeline
waiting 'right, waits' << 'END'
stint step outer -- sh -c 'stint step left --message left | cat' &
stint step right --message right > /dev/null
stint step tell -- stint send "$STINT_TASK_ID" left both > /dev/null
wait
END
replies right go both

#  Waits end in the running program, and no step is cut off
ends well << 'END'
did start
stint step outer -- bash -c '{ stint step inner --delay 1s; did inner; } & after inner; after nap' &
stint step nap --delay 200ms; after inner; did nap
wait
END
effects 'start inner nap'

#  A job outside steps does not keep the worker until its time limit, nor does a redirected
#  descriptor 3
waiting 'boss, waits' --time-limit 8s --attempts 1 <<< 'sleep infinity > /dev/null 2>&1 & stint step boss --message approval'
replies approval yes yes
waiting 'boss, waits' <<< 'exec 3>&1; stint step one -- true; stint step boss --message approval'
replies approval yes yes

#  The polls of many waits do not keep the program from leaving
waiting 'waits' <<< 'for n in {1..100}; do stint step "nap-$n" --delay 1h & done; wait'
[ "$(stint --json show "$task" | grep -o '"kind":"waits"' | wc -l)" = 100 ] || fail 'not all jobs wait'

#  Waits that end close together lose no wake-up
ends well << 'END'
for job in 1 2 3 4; do
    for n in 1 2 3; do stint step "nap-$job-$n" --delay "$((job * n * 17))ms"; done &
done
wait
END

#  After the return, steps finish; neither a wait nor a failure counts, unless it is a doubt
ends well --attempts 1 << 'END'
stint step slow -- bash -c "did slow; returned; sleep 1; did finished" &
after slow
{ stint step never --message never; did on; } &
{ stint step bad -- bash -c "did bad; returned; false"; did on; } &
after bad
END
effects 'slow bad finished'
ends dead <<< 'stint step pay --at-most-once -- bash -c "did pay; returned; sleep 1; false" & after pay'
has err 'step pay: .*nobody knows'

#  A draining worker lets the running step finish, with its inner one, and begins no other
PATH=$bin:$PATH start_worker pages --exec 'bash -s'
old=$last
task=$(stint push pages --attempts 1 --backoff 1h - << 'END'
stint step one -- bash -c 'did one; after drains; stint step inner -- bash -c "did inner"'
stint step two -- bash -c 'did "two-$STINT_ATTEMPT"'
END
)
await 'the first step runs' test -e "$home/effects.$task"
kill "$old"
await 'the worker drains' says 'pages.*draining' stint worker list
echo drains >> "$home/effects.$task"
wait "$old"
PATH=$bin:$PATH start_worker pages --exec 'bash -s'
gives 0 wait "$task"
effects 'one drains inner two-2'

#  ---------------------------------------------------------------------------------
#  The first of several messages, and time stamps

waiting 'vote, waits' << 'END'
stint step vote --message yes --message no --at '2999-01-01 9:00' --zone Europe/Berlin
END
replies no 'too dear' $'no\ntoo dear'
ends well << 'END'
stint step past --at 2001-01-01T00:00:00Z
stint step soon --at "@$(($(date +%s) + 1))"
stint step vote --message yes --message no --within 1ms
stint step one --message yes --at 2001-01-01 --default late
END
[ "$(cat "$home/out")" = $'timeout\nlate' ] || fail "time-outs: $(cat "$home/out")"
waiting 'due, waits, 3 d 5 h left' <<< 'stint step due --at "$(TZ=Asia/Tokyo date -Is -d "+77 hours 20 min")"'

#  ---------------------------------------------------------------------------------
#  Failures

ends dead --attempts 1 << 'END'
stint step room -- sh -c 'echo room 812; echo error: no view >&2'
stint step taxi -- sh -c 'echo calling >&2; echo error: no taxi >&2; exit 3'
END
has err 'step taxi: exit 3: calling$'
! grep -qE 'room|view' "$home/err" || fail "the output of another step: $(cat "$home/err")"
gives 0 show "$task"
has out '^error +step taxi: exit 3: '
says 'step taxi: exit 3: error: no taxi' stint failures shell || fail "$(stint failures shell)"

#  Each try gets the whole input, keeps its inner steps, and costs the task no attempt
ends well --attempts 1 << 'END'
stint step hold -- bash -c 'did hold; after paid' &
after hold
echo card | stint step pay --stdin --attempts 3 --backoff 1ms -- bash -c '
    stint step inner -- bash -c "did inner"
    did "$(cat)"; [ "$(grep -c card "$home/effects.$STINT_TASK_ID")" = 3 ]'
did paid; wait
END
effects 'hold inner card card card paid'
ends dead <<< 'stint step a --attempts 2 -- sh -c "stint step b -- true; stint step b -- true"'
has err 'number the steps of a loop'
#  The worker ends the program before the outer step, which is stopped, has relayed that error
ends dead <<< 'stint step a -- sh -c "stint step b -- true; kill -STOP \$PPID; stint step b -- true"'
has err 'step b: exit 64: stint: .*number the steps of a loop'
ends dead <<< 'stint step a --at-most-once -- sh -c "kill -STOP \$PPID; stint step b --delay 1h"'
has err 'step b: exit 64: stint: .*cannot wait inside'
ends dead <<< 'stint step a -- sh -c "kill -STOP \$PPID; stint step b --at-most-once -- ls /absent"'
has err 'step b: exit 65: stint: nobody knows'
has err "stint retry $task --from b"
has err 'caused by exit 2: ls: .*/absent'
waiting 'pay, ' <<< 'stint step pay --attempts 2 --backoff 1h -- bash -c "did try; false"'
effects try
says 'step "pay" has failed 1 time' stint explain "$task" || fail 'the backoff is not explained'
lacks 'stint retry' stint explain "$task" || fail 'the advice for a backoff skips the step'

#  Later attempts get a caught failure again; a final exit code is the last failure
ends well << 'END'
stint step card --attempts 2 --backoff 200ms -- bash -c 'did card; exit 7' || card=$?
stint step cash --attempts 9 -- bash -c 'did cash; exit 65' || cash=$?
stint step bill -- bash -c 'did bill'
[ -e "$home/again" ] || { touch "$home/again"; exit 7; }
echo "$card $cash"
END
has out '^7 65$'
effects 'card card cash bill'

#  If nothing catches it, the task dies at once, and a retry runs the step again
ends dead --attempts 9 <<< 'set -e; did start; stint step pay --attempts 1 -- test -e "$home/mended"; did on'
has err 'step pay: exit 1$'
touch "$home/mended"
gives 0 retry "$task"
gives 0 wait "$task"
effects 'start start on'

#  Time limits: of a step with an inner one, with a late result, and without --attempts
ends dead --attempts 1 << 'END'
stint step hangs --attempts 1 --time-limit 300ms -- sh -c 'stint step in -- sleep infinity' || did $?
did "$(trap '' TERM; stint step late --time-limit 1ms -- sh -c 'sleep 0.3; echo late')"
stint step last --time-limit 100ms -- sleep infinity || did on
END
effects '124 late'
has err 'step last: time limit of 0.1 s'

#  A background process of a step keeps its standard error
ends well --attempts 1 << 'END'
stint step start -- bash -c '{ after started; echo log >&2 && did logged; } > /dev/null &'
did started; after logged
END

#  Children may print several lines or none. Only the first shift of lines is reported.
ends well << 'END'
printf '%s\n' 'echo a' true 'seq 2' 'seq 3 4' | stint step all --map shell 2>> "$home/shifted"
printf '%s\n' 'exit 65' 'echo b' | stint step other --map shell --default $'5\n6' 2>> "$home/shifted"
printf '%s\n' true 'echo c' | stint step even --map shell --default $'7\n8' 2>> "$home/shifted"
END
[ "$(paste -sd, "$home/out")" = a,,1,2,3,4,5,6,b,,c ] || fail "the lines of children: $(cat "$home/out")"
[ "$(sed -n 's/^stint: step \(.*\): .* line \([0-9]\) has several lines.*/\1 \2/p' "$home/shifted" |
    paste -sd,)" = 'all 3,other 1' ] || fail "the warnings: $(cat "$home/shifted")"
ends dead <<< 'stint step pay --at-most-once -- stint step nap --delay 1h'
has err 'cannot wait inside a step with --at-most-once'

export STINT_TASK_ID=0
gives 3 step one --attempts 2 --backoff 1h -- sh -c 'echo try >&2; exit 3'
[ "$(wc -l < "$home/err")" = 2 ] || fail "a trial: $(cat "$home/err")"
gives 64 step one --at 2027-02-30
gives 64 step one --backoff 1s -- true
gives 64 step one --attempts 2 --at-most-once -- true
gives 64 step one --attempts 2 --delay 1s
gives 64 step one --message a --message timeout
echo "$scene: ok"
