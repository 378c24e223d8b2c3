#!/bin/bash
#  Lets steps wait, reads what explain, show, ls and the alerts say, and follows their advice.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: system

# The programs of the tasks expand their own variables.
# shellcheck disable=SC2016

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_waits
. tests/e2e/patience.sh
export home STINT_KEYS=$home/keys

#  Waits until a line of a command's output matches: sees PATTERN COMMAND...
sees ()
{
    await "${*:2} says: $1" says "$@"
}

#  Fails if a line of a command's output matches: never PATTERN COMMAND...
never ()
{
    ! says "$@" || fail "${*:2} says: $(cat "$home/said")"
}

#  Runs the commands that the last output has advised after these words: follow WORDS [SED]
follow ()
{
    local advice
    advice=$(sed -n "s/^ *$1: //p" "$home/said" | sed "${2:-}")
    [ -n "$advice" ] || fail "no advice: $(cat "$home/said")"
    bash -ec "$advice" > "$home/said" 2>&1 || fail "$advice: $(cat "$home/said")"
}

#  Expects that the task succeeds with this result.
ends_with ()
{
    stint wait "$task" > "$home/said" 2>&1 || fail "task $task: $(cat "$home/said")"
    [ "$(stint result "$task")" = "$1" ] || fail "task $task has the result $(stint result "$task")"
}

stint -q key init > /dev/null || fail 'no key is made'
(umask 077 && stint -q key new eye --role viewer > "$home/eye.key") || fail 'no key is made'
(umask 077 && stint -q key new server --serve shell > "$home/server.key") || fail 'no key is made'
start_broker --keys "$STINT_KEYS"
stint -q group set shell put_off_max=1s
start_worker shell --slots 8 --exec 'bash -s'

#  A time and a message with a limit, which are no alert
limited=$(stint push shell 'stint step nap --delay 3d & stint step ok --message go --within 2d; wait')
sees '^  step "nap" waits until its time, for 2 d 23 h more$' stint explain "$limited"
sees '^  step "ok" waits for the message "go", for 1 d 23 h more at most$' stint explain "$limited"
soon=$(stint push shell 'stint step ok --message go --within 2d')
sees '^ready  *in .* at the latest; it waits for a message$' stint show "$soon"

#  A message without a limit
task=$(stint push shell 'stint step boss --message approval')
sees '^ready  *after a message$' stint show "$task"
sees "^ *$task  *shell  *delayed  *message " stint ls
begin waiter stint wait "$task"
sees "send it: stint send $task approval VALUE" cat "$home/waiter.log"
sees '^  1 task waits in step "boss" for the message "approval", without a limit, for .* so far$' \
    stint explain shell
never 'back-off\|put off' stint explain shell
sees '^waits  *1 task of "shell" waits for a message without a limit, for .*: "approval" in step "boss"$' \
    stint alerts
follow try s/VALUE/yes/
ends_with yes
sees '^no active alerts' stint alerts
task=$limited
stint explain "$task" > "$home/said"
follow try s/VALUE/gone/
grep -q "the step of task $task has its result now" "$home/said" || fail "retry: $(cat "$home/said")"
ends_with gone
stint -q cancel "$soon"

#  No step waits for a message that nobody can send
task=$(stint push shell 'stint step boss --message "o k"')
sees 'the name of a message is 1 to 64 of' stint show "$task"

#  A map does not announce a start that nobody knows
echo 'stint step ask --message answer' > "$home/programs"
begin map stint map shell "$home/programs"
sees 'no task of this map runs now: 1 task waits in step "ask"' cat "$home/map.log"
stint explain shell > "$home/said"
follow try
follow try

#  Children
task=$(stint push shell 'seq 3 | stint step pages --map page')
sees '^  step "pages" waits for its children: 3 of 3 tasks of batch "page/[^"]*" have not ended, 0 running$' \
    stint explain "$task"
follow try
grep -q 'no worker serves the group' "$home/said" || fail "children: $(cat "$home/said")"
sees '^ready  *after the end of its children$' stint show "$task"
batch=$(sed -n 's/.*pages, waits for its children, batch //p' "$home/said")
stint batch show "$batch" > /dev/null || fail "show names no batch: $(cat "$home/said")"
sees '1 task waits in step "pages" for children' stint explain shell
stint -q cancel "$task"
sees '^ *[0-9]*  *page  *cancelled' stint ls page
sees 'pages, has waited for its children' stint show "$task"
never aborted stint alerts
task=$(stint push shell 'echo "exit 65" | stint step bad --map shell')
sees '^state  *dead' stint show "$task"
grep -q 'bad, has children, batch shell/' "$home/said" || fail "failed children: $(cat "$home/said")"

#  Many tasks, and more names than are counted
for ((number = 1; number <= 80; number++)); do
    echo "stint step $( ((number <= 10)) && echo nap || echo "nap-$number") --delay 1d"
done > "$home/programs"
stint -q map --detach shell < "$home/programs" > /dev/null || fail 'no map'
sees '^  63 more tasks wait in steps$' stint explain shell
sees '^  10 tasks wait in step "nap" for a time, the first one for .* so far$' stint explain shell
stint -q cancel --group shell
never 'wait' stint explain shell

#  A step that may run only once, and a name that changes
program='stint step pay --at-most-once -- test -e "$home/bank"'
for choice in 'if it has happened' 'if it has not'; do
    task=$(stint push shell "$program")
    sees 'nobody knows whether step "pay" has happened, which may run only once' stint explain "$task"
    result=RESULT
    [ "$choice" = 'if it has happened' ] || { touch "$home/bank"; result=; }
    follow "$choice"
    ends_with "$result"
done
task=$(stint push shell 'stint step "pay-$STINT_ATTEMPT" -- true; exit 1' --attempts 2 --backoff 1ms)
sees '^state  *dead' stint show "$task"
sees "^waits  *task $task of .* has not used its last step: a step may have been renamed" stint alerts
sed -i '/stint retry/d' "$home/said"  # the advice for the dead task
follow try
grep -q 'without using step "pay-1"' "$home/said" || fail "renamed: $(cat "$home/said")"
stint -q drop "$task"
never renamed stint alerts

#  A program whose key may not record steps
stint -q group set shell put_off_max=1h
begin_watched cat stint-worker copy --exec cat
for key in eye server; do
    task=$(stint push shell --backoff 50ms "[ -e \$home/$key ] || export STINT_KEY_FILE=\$home/$key.key
        stint step first -- true; echo paid | stint step pay --map copy")
    sees "^waits  *the program of task $task of \"shell\" was refused a step: its key may not serve" stint alerts
    sees 'the key may not' stint show "$task"
    sees '^attempts .* 0 failed' stint show "$task"
    touch "$home/$key"
    ends_with paid
    never 'refused a step' stint alerts
done

echo 'waits for times, messages and children are explained, and ended by the advised commands'
