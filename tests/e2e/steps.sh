#!/bin/bash
#  Functions for tests of shell programs with steps. Use after scene.sh.
#  SPDX-License-Identifier: MPL-2.0

# scene.sh sets $home and $bin.
# shellcheck disable=SC2154

#  Starts a worker whose tasks are programs for bash: start_shell GROUP
start_shell ()
{
    PATH=$bin:$PATH start_worker "$1" --slots 2 --grace 1h --exec 'bash -s'
}

#  Pushes a program and waits for the end of its task. Its output is in $home/out, its error in
#  $home/err, and its number in $task: ends STATE OPTION... < PROGRAM
ends ()
{
    local state=${1/well/done} got
    shift
    cat > "$home/program"
    task=$(stint push shell --file "$home/program" --backoff 1ms "$@") || fail 'stint push'
    stint wait "$task" > "$home/out" 2>&1
    stint result "$task" > "$home/out" 2> "$home/err"
    got=$(stint --json show "$task" | sed -n 's/.*"state":"\([a-z]*\)".*/\1/p')
    [ "$got" = "$state" ] || fail "task $task is $got, not $state: $(cat "$home/program" "$home/err")"
}

#  Expects a matching line in the output or the error of the last command: has out|err PATTERN
has ()
{
    grep -qE -- "$2" "$home/$1" || fail "nothing like \"$2\" in: $(cat "$home/$1")"
}

#  Runs stint, and expects the given exit code: gives CODE ARGUMENT...
gives ()
{
    local right=$1 code
    shift
    stint "$@" > "$home/out" 2> "$home/err"
    code=$?
    [ "$code" -eq "$right" ] || fail "stint $*: exit code $code, not $right: $(cat "$home/err")"
}

#  Pushes a program, and waits until its task shows a line and runs nowhere:
#  waiting PATTERN [OPTION...]
waiting ()
{
    cat > "$home/program"
    task=$(stint push shell --file "$home/program" "${@:2}") || fail 'stint push'
    await "task $task waits: $1" says "$1" stint show "$task"
    await "task $task is delayed" says '^state     delayed' stint show "$task"
}
