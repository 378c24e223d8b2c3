#!/bin/bash
#  Maps pieces of files: every record once, and no file that a worker does not offer.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs        (.build/release)
#    SEED         repeats the lines of the files
#
#  Tier: system
#  Needs: bzip2

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_split stint-data
. tests/e2e/patience.sh
data=$home/data
mkdir "$data" "$home/database" "$data/many"

#  Adds up the first numbers of all lines.
sum ()
{
    awk '{ sum += $1 } END { print sum + 0 }'
}

#  Compares two texts: same WHAT GIVEN WANTED
same ()
{
    [ "$2" = "$3" ] || fail "$1: \"$2\" instead of \"$3\""
}

#  Runs a command that must fail with a text on standard error: fails CODE TEXT COMMAND...
fails ()
{
    local code=$1 text=$2
    shift 2
    "$@" < /dev/null > "$home/out" 2> "$home/error"
    same "exit code of $*" $? "$code"
    grep -qF -- "$text" "$home/error" || fail "$*: \"$(cat "$home/error")\" lacks \"$text\""
}

#  Lines of 1 to 300 bytes, and rows of CSV whose quoted fields contain newlines.
awk -v seed="$seed" 'BEGIN {
    srand (seed)
    for (line = 1; line <= 20000; line++)
        printf "%d %*s\n", line, int (rand () * rand () * 300), "x"
}' > "$data/lines"
awk 'BEGIN {
    print "id,text"
    for (row = 1; row <= 9000; row++) printf "%d,\"line\nof %d, \"\"quoted\"\"\"\n", row, row
}' > "$data/rows.csv"
tr '\n' '\0' < "$data/lines" > "$data/nulls"
gzip -k "$data/lines"
bzip2 -k "$data/lines"
packed=(lines.gz lines.bz2)
head -n 3000 "$data/lines" > "$data/many/a"
tail -n +3001 "$data/lines" > "$data/many/b"
echo no > "$data/many/_SUCCESS"
echo secret > "$home/database/secret"
ln -s ../database/secret "$data/link"
size=$(wc -c < "$data/lines")

start_broker --ephemeral
start_worker count --slots 2 --data "$data" -- wc -lc
start_worker cat --slots 2 --data "$data" --exec cat
#  The program expands its own variables.
#  shellcheck disable=SC2016
start_worker one --slots 2 --data "$data" --memory-limit 1G --dir tmp -- \
    sh -c 'echo "$1 $(head -n 1 | wc -l) $(ls | wc -l)"' one '{/}'
start_worker plain --exec cat

#  The pieces together are the whole, in order.
for file in lines "${packed[@]}" many; do
    same "$file" "$(stint map count --split 400k "$data/$file" |
        awk '{ lines += $1; size += $2 } END { print lines, size }')" "20000 $size"
done
stint map cat --split 100k "$data/lines" > "$home/out" || fail 'map cat'
cmp "$home/out" "$data/lines" || fail 'the results are not the file'
pieces=$(stint map one --split 100k "$data/lines" | sort | uniq -c | sed 's/^ *//')
[[ $pieces =~ ^1[5-8]\ lines\ 1\ 0$ ]] || fail "programs that read one line: $pieces"
same 'records that end in null bytes' "$(cksum < "$data/nulls")" \
    "$(stint map cat -0 --split 1M < "$data/nulls" | cksum)"
tr '\n' ';' < "$data/lines" > "$data/semicolons"
same 'records that end in a character' "$(cksum < "$data/semicolons")" \
    "$(stint map cat --separator ';' --split 400k "$data/semicolons" | cksum)"
for size in 400k 32M; do
    for packer in gzip bzip2; do
        stint map --local --split $size -- $packer ::: "$data"/many/[ab] > "$home/out" ||
            fail "a map with $packer"
        $packer -d < "$home/out" | cmp - "$data/lines" || fail "pieces of $size through $packer"
    done
done
same 'empty results' 1 "$(stint map --local --split 400k -- sed -n '/^777 /p' ::: "$data/lines" | wc -l)"
same 'text without a newline' 20000 \
    "$(stint map --local --split 400k -- sh -c 'wc -l | tr -d "\n"' ::: "$data/lines" | sum)"
same 'rows' "$(stint map cat --csv --split 100k "$data/rows.csv" | cksum)" "$(cksum < "$data/rows.csv")"
same 'headers' "$(stint map cat --csv --header --split 100k "$data/rows.csv" | grep -c id,text)" \
    "$(stint map one --csv --split 100k "$data/rows.csv" | wc -l)"
same 'without a broker' "$(stint map --local --split 400k -- wc -l ::: "$data/lines" | sum)" 20000

#  The size of the examples works for a program that passes its lines on, and for a packed
#  file that has more text than a broker keeps as a result.
seq 9000000 | head -c -1 > "$home/long"
gzip -1 -k "$home/long"
for file in long long.gz; do
    same "all of $file" "$(stint map --local --split 64M -- cat ::: "$home/$file" | cksum)" \
        "$(cksum < "$home/long")"
done
stint map --local --split 64M --out "$home/parts" -- cat ::: "$home/long" || fail 'parts'
same 'parts' "$(cat "$home/parts"/* | cksum)" "$(cksum < "$home/long")"
rm -r "$home/long" "$home/long.gz" "$home/parts"
truncate -s 119M "$home/empty"
run=$(stint map nobody --split 64M --detach "$home/empty") || fail 'no pieces'
#  The last piece may be longer by a tenth, and have the rest of a long line
for task in $(stint -q ls nobody | awk 'NR > 1 { print $1 }'); do
    stint show "$task" --payload "$home/piece" > "$home/shown" && cut -d ' ' -f 1 "$home/piece"
done > "$home/pieces"
same 'sizes of pieces' "$(tr '\n' ' ' < "$home/pieces")" '0+59768832 59768832+65011712 '
stint batch cancel "$run" > "$home/out" 2>&1

#  A worker lists files that only the workers see, at a server or not.
begin_watched server "$PYTHON" tests/e2e/remote_server.py "$data"
await 'the server is ready' grep -qs web= "$home/server.log"
read -r web _ < "$home/server.log"
start_worker web --slots 2 --data "${web#web=}/lines" --exec cat
same 'a URL' "$(stint map web --split 400k "${web#web=}/lines" | cksum)" "$(cksum < "$data/lines")"
same 'files that only workers see' "$(stint map cat --at-worker --split 400k "$data/many" | cksum)" \
    "$(cksum < "$data/lines")"
fails 65 'not under a --data ROOT' stint map web --split 1M "${web#web=}/many/a"
fails 65 'not under a --data ROOT' stint map cat --at-worker --split 1M "$home/database"

#  A worker that is killed loses no piece, and a repeated command runs no piece again.
#  Only this broker has short heartbeats.
usual=$STINT_BROKER STINT_BROKER=ipc://$home/broker.2
start_broker 2 --ephemeral --heartbeat 250ms --liveness 8
begin_watched slow stint-worker slow --slots 2 --data "$data" \
    --exec "cat > $home/hold; while [ -e $home/hold ] && [ ! -e $home/go ]; do sleep 0.1; done"
slow=$last
stint map slow --batch all --split 400k "$data/lines" > "$home/out" 2> "$home/map.log" &
map=$!
alive[$map]=1
await_from "$map" 'programs run' test -e "$home/hold"
murder "$slow"
touch "$home/go"
begin_watched slow stint-worker slow --slots 2 --data "$data" --exec "echo >> $home/runs; wc -l"
end "$map"
same 'exit code after a killed worker' "$code" 0
same 'after a killed worker' "$(sum < "$home/out")" 20000
runs=$(wc -l < "$home/runs")
same 'repeated' "$(stint -q map slow --batch all --split 400k "$data/lines" | sum)" 20000
same 'programs of the repeated map' "$(wc -l < "$home/runs")" "$runs"
STINT_BROKER=$usual

#  Errors: files that changed, and wrong options.
cp "$data/lines" "$data/short"
stint group pause cat > /dev/null
stint map cat --split 300k --detach --batch short "$data/short" > /dev/null || fail 'detach'
truncate -s 1000 "$data/short"
stint group resume cat > /dev/null
stint batch wait cat/short > /dev/null 2>&1
says '"state":"dead"' stint --json ls cat --batch short --state dead ||
    fail 'a file that has shrunk gives no error'

#  A file that is replaced between two pieces is an error, not a mixture of both.
seq 100000 > "$data/two"
fails 1 'has changed since it was split' stint map --local -j 1 --split 200k \
    -- sh -c "tac '$data/two' > '$data/new' && mv '$data/new' '$data/two'; wc -l" ::: "$data/two"
fails 65 'No such file' stint map cat --split 1M "$data/none"
fails 65 'use larger ones' stint map cat --split 1 "$data/lines"
fails 64 'needs files that workers can open' stint map cat --split 1M
fails 65 'as in: stint map --local --split 64M' stint map --local --split 64M "$data/lines"

#  A worker gives its programs no other file, whoever pushes the task.
steal ()
{
    fails 1 "$2" stint push "$3" --wait --meta stint.piece=read "0+* lines $1"
}
for path in "$home/database/secret" "$data/link" "$data/../database/secret" \
    "file://$home/database/secret" /proc/self/environ; do
    steal "$path" 'not under a --data ROOT' cat
done
steal "$home/database/missing" 'not under a --data ROOT' cat
steal "$data/missing" 'No such file' cat
steal "${web#web=}$data/lines" 'not under a --data ROOT' cat
steal "$data/lines" 'only a stint-worker with --data' plain
fails 64 '--data cannot be used with --coproc' \
    stint-worker cat --data "$data" --coproc cat
begin map stint -q map plain --split 1M "$data/lines"
await 'the group has no worker for pieces' \
    sh -c "stint explain plain | grep -q 'stint-worker plain --data FOLDER'"

echo "the pieces of $((${#packed[@]} + 7)) files are the files; 11 tasks read no other file"
