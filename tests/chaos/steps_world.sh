#!/bin/bash
#  Stands for all commands that the scripts in examples/steps call, and logs what they do.
#  SPDX-License-Identifier: MPL-2.0
#
#  Called as `stint`, it runs the real one, but a day has only $DAY_MS milliseconds. Called by
#  another name, it is a service that takes some time and sometimes fails. steps_world.py does the
#  same for Python, and steps_judge.py explains the log.
#
#    STEPS_TASK    name of the task, and of its log in the folder "logs"

note ()
{
    echo "$EPOCHREALTIME $STINT_TASK_ID $STINT_FENCE $*" >> "logs/$STEPS_TASK"
}

#  Runs `stint step` or `stint checkpoint`, and logs the request and what the program gets.
watch ()
{
    local word words=() output value
    for word in "$@"; do
        [[ $word != [0-9]d ]] || word=$((${word%d} * DAY_MS))ms
        [[ $word != *' mon' || $STEPS_TASK != *.minute ]] || word='* * * * *'
        #  The person who decides waits for this lock, until the command cannot act any more
        [ "$word" != --at-most-once ] || { exec 4>> "logs/$STEPS_TASK" && flock -s 4; }
        words+=("$word")
    done
    if [ "$1 $#" = 'checkpoint 3' ]; then note write "$2" "$3"; else note ask "$2"; fi
    output=$(STEP=$2 "$STINT_BIN/stint" "${words[@]}" && echo .) || { note returned "$2"; exit 1; }
    output=${output%.}
    value=${output%$'\n'}
    [ "$3" != --map ] || value=$(printf %s "$output" | md5sum)
    if [ "$1 $#" = 'checkpoint 3' ]; then note wrote "$2" "$3"; else note got "$2" "${value%% *}"; fi
    printf %s "$output"
}

#  Succeeds in so many of a hundred calls.
often ()
{
    [ $((SRANDOM % 100)) -lt "$1" ]
}

serve ()
{
    local name=${STEP:-$service} value=$service-$SRANDOM fails=6
    case $service in
        page | fetch) name=$1 ;;
        book) [ "$1" = room ] || often 60 || value=none ;;
        think) often 65 || value=answer-$SRANDOM ;;
        finished) fails=40 ;;
        transfer) fails=25 ;;
    esac
    note run "$name"
    [ "$service" != transfer ] || ! often 20 || { note later "$name"; exit 75; }
    ! often $fails || { note fail "$name"; exit 1; }
    note effect "$name" "$value"
    [ "$service" = page ] || sleep "0.0$((SRANDOM % 6))"
    ! often $fails || { note fail "$name"; exit 1; }
    echo "$value"
}

service=${0##*/}
[ "$service" != page ] || STEPS_TASK=${1%/*}
if [ "$service" = stint ]; then watch "$@"; else serve "$@"; fi
