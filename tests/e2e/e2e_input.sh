#!/bin/bash
#  Tests mistyped arguments, and files as other programs save them.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_input
. tests/e2e/patience.sh
unset XDG_RUNTIME_DIR
checks=0

#  Runs stint and checks its exit code. Output goes to $home/out, and messages to $home/err:
#  run CODE ARGUMENT...
run ()
{
    local wanted=$1 code
    shift
    timeout "$TEST_TIMEOUT" stint "$@" > "$home/out" 2> "$home/err"
    code=$?
    checks=$((checks + 1))
    [ "$code" -eq "$wanted" ] || fail "stint $*: exit code $code, not $wanted: $(< "$home/err")"
}

#  Expects a matching line in the output or the messages: has out|err PATTERN
has ()
{
    checks=$((checks + 1))
    grep -qE -- "$2" "$home/$1" || fail "nothing like $2 in: $(< "$home/$1")"
}

start_broker

#  ---------------------------------------------------------------------------------
#  Lists of tasks and batches

run 0 push odd one
first=$(< "$home/out")
run 0 push odd two
second=$(< "$home/out")
run 0 push odd three --after "$first, $second" --json
run 0 map odd --batch known --detach <<< one
run 0 push odd four --after-batch "known, odd/known"
for list in 1,x x 1,,x "$first,-1" "$first;$second"; do
    run 65 push odd five --after "$list"
    has err 'is not a task id'
done
for list in , ' '; do
    run 64 push odd five --after "$list"
    has err 'the list is empty'
done
run 0 cancel "$first-$second" "$first, $second"
[ "$(grep -c 'is cancelled' "$home/err")" -eq 4 ] || fail 'a list of tasks is another one'
run 65 retry "$first,x"
run 65 push odd five --after-batch known,nosuchthing
has err 'no batch "nosuchthing"'
run 65 map odd --after-batch nosuchthing <<< one

#  ---------------------------------------------------------------------------------
#  Payloads on standard input

#  Expects the given payload of the last pushed task: payload TEXT
payload ()
{
    run 0 show "$(< "$home/number")" --payload "$home/payload"
    [ "$(< "$home/payload")" = "$1" ] || fail "a payload is $(< "$home/payload"), not $1"
}

{ sleep 1.2; echo slow; } | stint push odd > "$home/number" || fail 'push behind |'
payload slow
stint push odd < "$home/number" > "$home/next" || fail 'push behind <'
mv "$home/next" "$home/number"
payload "$(($(< "$home/number") - 1))"
stint push odd < /dev/null > "$home/number" || fail 'push without input'
payload ''

#  push must not read the input of a script's loop, and must not wait for an open pipe
count=0
while read -r _; do
    timeout "$TEST_TIMEOUT" stint push odd > "$home/number" || fail 'push in a loop'
    count=$((count + 1))
done < <(printf 'one\ntwo\nthree\n')
payload ''
[ "$count" -eq 3 ] || fail 'push has read what the loop was to read'
mkfifo "$home/pipe"
exec 9<> "$home/pipe"
timeout "$TEST_TIMEOUT" stint push odd < "$home/pipe" > "$home/number" || fail 'push waits'
payload ''
stint push odd < "$home/pipe" > "$home/number" &
alive[$!]=1
end $!
[ "$code" -eq 0 ] || fail "push with a pipe that nobody closes: exit code $code"
exec 9>&-
payload ''
checks=$((checks + 8))

#  ---------------------------------------------------------------------------------
#  Tables and lists written by other programs

#  Expects `stint map` to give the same results for the file $home/table as for the first
#  table: same_table ARGUMENT...
same_table ()
{
    checks=$((checks + 1))
    env -u STINT_BROKER stint map --local --csv --header "$@" \
        -- echo '{file} at {size}' < "$home/table" > "$home/out" 2> "$home/err" ||
        fail "a table was refused: $(head -c 99 "$home/table")"
    [ "$(< "$home/out")" = $'cat.jpg at 50,5\nb c.jpg at 7' ] ||
        fail "another result of: $(head -c 99 "$home/table")"
}

printf 'file,size\ncat.jpg,"50,5"\nb c.jpg,7\n' > "$home/table"
same_table
printf '\357\273\277File;Size \r\ncat.jpg;50,5\r\nb c.jpg;7\r\n;\r\n' > "$home/table"
same_table
printf 'Photos of 2026\n\nfile\tsize\ncat.jpg\t50,5\nb c.jpg\t7\n' > "$home/table"
same_table
printf 'file;size\rcat.jpg;50,5\rb c.jpg;7\r' | iconv -t UTF-16 > "$home/table"
same_table
printf 'file|size\ncat.jpg|50,5\nb c.jpg|7\n' > "$home/table"
same_table --separator '|'

printf 'file,size\ncat.jpg,50\n' > "$home/table"
run 64 map --local --csv --header -- touch "$home/{nmae}" ::: file,size cat.jpg,50
has err '\{nmae\} is not a column; there are 2: file, size$'
run 64 map --local --csv --header -- touch "$home/{flie}" ::: file,size cat.jpg,50
has err 'did you mean \{file\}'
run 64 map --local --csv -- touch "$home/{file}" ::: file,size cat.jpg,50
has err 'add --header$'
checks=$((checks + 1))
[ ! -e "$home/{nmae}" ] && [ ! -e "$home/{file}" ] || fail 'a name was passed on'
run 65 map odd --csv "$bin/stint"
has err 'is not text'
run 65 map odd "$bin/stint"
has err 'stint map --files GROUP FILE'

#  ---------------------------------------------------------------------------------
#  Times, numbers and paths

run 0 schedule set ahead odd '0 7 * * sat-sun' --zone UTC+2 --json
has out '"zone":"\+02:00"'
run 0 schedule set ahead odd '0 7 * * *' --zone CET+1
has err '"CET\+1": it is behind UTC, as in POSIX'
run 64 schedule set often odd '@every 1h30'
has err '"1h30" is not a duration'
run 65 array odd 1:1000
has err '"1:1000" is not a list of numbers'
run 65 array odd 8-10,000

#  The commands in a log of failed tasks can be run again, or fail again
long=$(printf 'exit 3 # %0300d' 0)
checks=$((checks + 2))
env -u STINT_BROKER stint map --local -q -0 --joblog "$home/runs" -- sh -c {} \
    < <(printf '%s\0exit 4\n\0' "$long") 2> "$home/err"
[ "$(sed -n 2p "$home/runs" | cut -f 9)" = "$long" ] || fail 'the log has another command'
[ "$(sed -n 3p "$home/runs" | cut -f 9 | cut -c 1-7)" = 'false #' ] || fail 'half a command'

export HOME=$home/mine
mkdir "$HOME"
printf 'store\n    dir = ~/store\ngroups\n    odd\n        retry_budget = 20%%\n' \
    > "$home/broker.zpl"
checks=$((checks + 2))
"$bin/stint-broker" --config "$home/broker.zpl" --print-config > "$home/out" || fail 'config'
has out "^    dir = \"$HOME/store\""
has out '^        retry_budget = 20% '
(cd "$home" && run 0 map --local --out='~/results' -- echo {} ::: one) || exit
[ -s "$HOME/results/1" ] && [ ! -e "$home/~" ] || fail 'a folder has the name ~'

echo "e2e_input: $checks checks of what people type and how they save it"
