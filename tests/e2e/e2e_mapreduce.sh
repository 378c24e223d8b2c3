#!/bin/bash
#  Tests stint mapreduce: its results, a lost worker with its files, and a killed command.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                 (.build/release)
#    SEED         repeats the words of the input
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_mapreduce stint-data
. tests/e2e/patience.sh
export TMPDIR=$home/tmp
mkdir "$TMPDIR" "$home/in"
tab=$'\t'

#  Runs stint mapreduce, and expects the given exit code: run CODE ARGUMENT...
run ()
{
    local expected=$1 code
    shift
    timeout "$TEST_TIMEOUT" stint mapreduce "$@" > "$home/out" 2> "$home/talk"
    code=$?
    [ "$code" -eq "$expected" ] ||
        fail "mapreduce $* ended with $code, not $expected: $(cat "$home/talk")"
}

#  The output must have the same lines as a file: same FILE WHAT
same ()
{
    sort "$home/out" | cmp -s - "$1" || fail "$2: $(sort "$home/out" | diff - "$1" | head -n 5)"
}

declare -A workers=()  # processes of the workers

#  Input: words, whose numbers sort and uniq know, and two tables
awk -v seed="$seed" -v file="$home/in/text" 'BEGIN { srand (seed); for (line = 0; line < 60000; line++)
    print "w" int (rand () * 500), "w" int (rand () * rand () * 5000) > (file int (line / 20000)) }'
tr ' ' '\n' < <(cat "$home"/in/*) | sort | uniq -c | awk '{ print $2 "\t" $1 }' | sort > "$home/words"
awk 'BEGIN { for (i = 0; i < 3000; i++) print i * 7 % 400 "\torder " i }' > "$home/orders"
awk 'BEGIN { for (i = 0; i < 300; i++) print i "\tcustomer " i }' > "$home/customers"
join -t "$tab" <(sort "$home/orders") <(sort "$home/customers") | sort > "$home/joined"
split=(--split 100k --partitions 6)

#  Without a broker
run 0 --local "${split[@]}" --map "tr ' ' '\n'" --count "$home/in"
same "$home/words" 'the words are not those of uniq'
run 0 --local --reduce "join -t '$tab' {1} {2}" "$home/orders" ::: "$home/customers"
same "$home/joined" 'the lines are not those of join'
run 1 --local --attempts 2 --map 'echo oops >&2; exit 3' "$home/orders"
grep -q "^stint: map failed: .*/orders (exit code 3, attempt 2): oops$" "$home/talk" ||
    fail "the failure is not explained: $(cat "$home/talk")"
run 65 --local --count "$home/nothing"
run 64 --local --count --sum "$home/orders"
[ -z "$(ls "$TMPDIR")" ] || fail "something is left: $(ls "$TMPDIR")"

#  Two workers that serve their files to each other
start_sharing ()
{
    start_worker commands --name "worker$1" --slots 2 --share 127.0.0.1:0 \
        --share-dir "$home/shelf$1" --exec 'stint execute'
    workers[$1]=$worker
    await "worker $1 is there" is_connected "worker$1"
}
start_broker --liveness 8  # the tasks of the killed worker wait for this lease
start_sharing 1
start_sharing 2
has_lines () { [ -e "$1" ] && [ "$(wc -l < "$1")" -ge "$2" ]; }

#  One of them is killed between the two steps: only its pieces run again.
#  The first pieces wait until all four slots are busy, so that both workers have files.
begun="\$(wc -l < '$home/maps')"
run=("${split[@]}" --map "echo >> '$home/maps'
    until [ $begun -ge 4 ]; do sleep 0.01; done; tr ' ' '\n'")
wait_for_go="echo >> '$home/reduces'; until [ -e '$home/go' ]; do sleep 0.01; done; uniq -c"
stint mapreduce "${run[@]}" --reduce "$wait_for_go" "$home/in" > "$home/counts" 2> "$home/talk" &
driver=$!
alive[$driver]=1
await_from "$driver" 'the second step runs' has_lines "$home/reduces" 4
pieces=$(wc -l < "$home/maps")
murder "${workers[2]}"
rm -r "$home"/shelf2/stint-*
touch "$home/go"
end "$driver"
[ "$code" = 0 ] || fail "a lost worker ends the run: $code $(cat "$home/talk")"
awk '{ print $2 "\t" $1 }' "$home/counts" > "$home/out"
same "$home/words" 'the words are wrong after a worker was lost'
again=$(($(wc -l < "$home/maps") - pieces))
[[ $again -gt 0 && $again -lt $pieces ]] || fail "$again of $pieces pieces ran again"
grep -q "^stint: a machine with parts is gone: $again of $pieces pieces run again$" "$home/talk" ||
    fail "the loss is not told: $(cat "$home/talk")"
start_sharing 2

#  A killed command is repeated: what has ended does not run again. The last pieces wait for the kill.
rm "$home/maps" "$home/go"
run=("${split[@]}" --map "echo >> '$home/maps'
    until [ $begun -lt $pieces ] || [ -e '$home/go' ]; do sleep 0.01; done; tr ' ' '\n'")
most_are_done () { [[ $(stint --json batch show words 2>&1 | number 'done') -ge $((pieces - 4)) ]]; }
stint mapreduce --batch words "${run[@]}" --count "$home/in" > /dev/null 2>&1 &
driver=$!
alive[$driver]=1
await_from "$driver" 'some pieces have ended' most_are_done
murder "$driver"
touch "$home/go"
run 0 --batch words "${run[@]}" --count "$home/in"
same "$home/words" 'the words are wrong after the command was killed'
ran=$(wc -l < "$home/maps")
[ "$ran" -le $((pieces + 4)) ] || fail "$ran pieces ran, and there are $pieces"
run 0 --batch words "${run[@]}" --count "$home/in"
same "$home/words" 'the third time it prints something else'
[ "$(wc -l < "$home/maps")" = "$ran" ] || fail 'pieces run again after the end'
run 65 --batch words "${run[@]}" --sum "$home/in"

#  Nothing temporary is left, and --out has the results
run 0 --count --out "$home/result" --map "tr ' ' '\n'" "$home/in"
xargs cat < "$home/out" > "$home/counts" && mv "$home/counts" "$home/out"
same "$home/words" 'the files of --out have something else'
run 64 --count --out "$home/result" "$home/in"
is_clean () { [ -z "$(find "$home/shelf1" "$home/shelf2" -name 'stint-*')" ]; }
await 'the workers have deleted their files' is_clean
echo "mapreduce: as sort, uniq and join; $again of $pieces pieces again after a lost worker; $SECONDS s"
