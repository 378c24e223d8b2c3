#!/bin/bash
#  Tests stint-data map and reduce with the commands of a user: word counts, joins and sorts,
#  compared with sort, uniq and join. SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_shuffle stint-data

tab=$'\t'
partitions=3
shelf=$home/shelf

#  Maps a file in two pieces, and keeps what is printed: map SIDE FILE OPTION...
map ()
{
    local side=$1 file=$2 half size
    shift 2
    size=$(stat -c %s "$file")
    half=$((size / 2))
    for piece in "0+$half" "$half+*"; do
        stint-data map --piece "$piece lines $file" --partitions $partitions \
            --store "$shelf" --name "$side-$piece" "$@" |
            sed "s/^/$side$tab/" >> "$home/maps" || fail "map $file: exit $?"
    done
}

#  Prints the lines that reduce reads for a partition
parts ()
{
    local side location sizes size at from
    while IFS=$tab read -r side location sizes; do
        at=0 from=0
        for size in $sizes; do
            [ $((at++)) -ne "$1" ] || echo "$side $from $size $location"
            from=$((from + size))
        done
    done < "$home/maps"
}

#  Reduces all partitions to $home/got: reduce OPTION...
reduce ()
{
    : > "$home/got"
    for ((partition = 0; partition < partitions; partition++)); do
        parts "$partition" | stint-data reduce "$@" >> "$home/got" || fail "reduce: exit $?"
    done
    rm "$home/maps"
}

same () { sort "$home/got" | cmp - "$home/wanted" || fail "$1"; }

#  Expects an exit code and a text in the message: refuses CODE TEXT COMMAND...
refuses ()
{
    local wanted=$1 text=$2 found code
    shift 2
    found=$("$@" 2>&1 < "${input:-/dev/null}")
    code=$?
    [ $code = "$wanted" ] || fail "exit $code, not $wanted: $*: $found"
    [[ $found == *"$text"* ]] || fail "no \"$text\" in: $found"
}

#  Words with a few frequent ones, in lines of eight
awk -v seed="$seed" 'BEGIN {
    srand(seed)
    for (line = 0; line < 40000; line++) {
        for (word = 0; word < 8; word++)
            printf "%s ", substr("theoryofeverythingandnothing", 1 + 27 * rand() ^ 3, 1 + 9 * rand())
        print "- " line % 977
    }
    printf "no newline at the end"
}' > "$home/text"

#  --- word count, in the three ways that give the same numbers
words="tr -cs A-Za-z '\\n'"
sh -c "$words" < "$home/text" | sort | uniq -c | sed 's/^ *\([0-9]*\) \(.*\)/\2\t\1/' |
    sort > "$home/wanted"
map 1 "$home/text" --map "$words" --count
reduce --count
same 'word count'
map 1 "$home/text" --map "$words"
reduce --reduce "uniq -c | sed 's/^ *\\([0-9]*\\) \\(.*\\)/\\2\\t\\1/'"
same 'word count with uniq'
map 1 "$home/text" --map "$words" --combine "uniq -c | awk '{ print \$2 \"\\t\" \$1 }'"
reduce --sum
same 'word count with a combine program'
map 1 "$home/text" --map "$words" --count --memory 1M
reduce --sum --memory 1M
same 'word count with little memory'

#  --- several pieces at once: the program runs for each, and an error names the piece
half=$(($(stat -c %s "$home/text") / 2))
pieces="0+$half lines $home/text"$'\n'"$half+* lines $home/text"
several=(stint-data map --partitions 3 --store "$shelf" --name several --piece)
"${several[@]}" "$pieces" --map "echo >> '$home/runs'; $words" --count | sed "s/^/1$tab/" > "$home/maps"
reduce --count
same 'word count of several pieces'
[ "$(wc -l < "$home/runs")" = 2 ] || fail "the program ran $(wc -l < "$home/runs") times"
refuses 3 "this was in $half+* lines $home/text" "${several[@]}" "$pieces" \
    --map "if grep -q 'no newline at the end'; then exit 3; fi"
refuses 64 '"x" is not a piece' "${several[@]}" "$pieces"$'\nx'
rm "$shelf/several"

#  --- the same input gives the same bytes, and no file is left beside them
cp "$shelf/1-0+$(($(stat -c %s "$home/text") / 2))" "$home/before"
map 1 "$home/text" --map "$words" --count
cmp "$home/before" "$shelf/1-0+$(($(stat -c %s "$home/text") / 2))" || fail 'other bytes'
[ "$(find "$shelf" -type f | wc -l)" = 2 ] || fail "files are left: $(ls -A "$shelf")"
rm "$home/maps"

#  --- sort: a single partition has the order of sort
partitions=1
map 1 "$home/text" --key 0 --memory 1M
reduce --key 0
{ cat "$home/text"; echo; } | sort | cmp - "$home/got" || fail 'sort'
partitions=3

#  --- join by the first field
awk -v seed="$seed" 'BEGIN {
    srand(seed)
    for (at = 0; at < 50000; at++) print int(20000 * rand()) "\tleft " at
}' > "$home/left"
seq 5000 30000 | sed 's/$/\tright/' > "$home/right"
join -t "$tab" <(sort "$home/left") <(sort "$home/right") | sort > "$home/wanted"
map 1 "$home/left"
map 2 "$home/right"
reduce --reduce "join -t '$tab' {1} {2}"
same join

#  --- a program that reads one line, one that fails, and an output that is stored
map 1 "$home/left"
cp "$home/maps" "$home/kept"
parts 0 > "$home/parts"
[ "$(stint-data reduce --reduce 'head -n 1' < "$home/parts" | wc -l)" = 1 ] || fail 'head'
stint-data reduce --out "$home/out/0" < "$home/parts" > "$home/said" || fail 'no output stored'
[ "$(cat "$home/said")" = "$home/out/0$tab$(stat -c %s "$home/out/0")" ] || fail "$(cat "$home/said")"
cmp "$home/out/0" <(stint-data reduce < "$home/parts") || fail 'another output is stored'
input=$home/parts
refuses 3 'exit code 3' stint-data reduce --reduce 'cat > /dev/null; exit 3' --out "$home/out/1"
[ ! -e "$home/out/1" ] || fail 'the output of a failed program is stored'
refuses 65 'another --key' stint-data reduce --key 2

#  --- lost and damaged parts are named, and nothing else is printed
first=$(head -n 1 "$home/parts" | cut -d ' ' -f 4-)
printf damaged | dd of="$first" bs=1 seek=100 conv=notrunc status=none
rm "$(tail -n 1 "$home/parts" | cut -d ' ' -f 4-)"
stint-data reduce < "$home/parts" > "$home/lost" 2> "$home/why"
[ $? = 80 ] || fail 'a lost part is not reported'
cut -d ' ' -f 4- "$home/parts" | sed 's/^/lost /' | cmp - "$home/lost" || fail "$(cat "$home/lost")"

#  --- a place where all users can write: a link is not used; see also e2e_shuffle_owner.sh
mkdir -m 1777 "$home/open" && mkdir "$home/other"
run=$home/open/stint-words-7-9f0c2a11
store () { stint-data map --piece "0+* lines $home/left" --store "$run" --name m0.0; }
store > /dev/null || fail 'nothing can be stored where all can write'
[ "$(stat -c %A "$run" | cut -c 8-)" = --- ] || fail "others can read $(ls -ld "$run")"
rm -r "$run"
ln -s "$home/other" "$run"
refuses 64 'belongs to another user' store
[ -z "$(find "$home/other" "$run/" -type f)" ] || fail 'a file was stored in the folder of another user'

#  --- a full disk, which a limit for the size of files stands for
full ()
{
    (trap '' XFSZ; ulimit -f 100; exec stint-data map --piece "0+* lines $home/text" \
        --store "$shelf" --name full "$@")
}
refuses 75 'output file' full
refuses 75 'set TMPDIR' full --memory 1M
[ ! -e "$shelf/full" ] || fail 'a file is stored although the disk is full'

#  --- wrong command lines and input
input=/dev/null
refuses 64 'is not a piece' stint-data map --piece x --store "$shelf" --name a
refuses 64 'are necessary' stint-data map --piece "0+* lines $home/text"
refuses 64 'choose one' stint-data map --count --combine cat
refuses 64 '4096' stint-data map --partitions 4097
refuses 66 'No such file' stint-data map --piece '0+* lines /none' --store "$shelf" --name a
refuses 65 'does not end in a whole number' \
    stint-data map --piece "0+* lines $home/text" --store "$shelf" --name a --sum
refuses 65 'has changed a key' stint-data map --piece "0+* lines $home/text" \
    --store "$shelf" --name a --partitions 9 --combine 'sed s/^/x/'
refuses 5 'exit code 5' stint-data map --piece "0+* lines $home/text" \
    --store "$shelf" --name a --combine 'cat; exit 5'
refuses 4 'exit code 4' \
    stint-data map --piece "0+* lines $home/text" --store "$shelf" --name a --map 'exit 4'
[ ! -e "$shelf/a" ] || fail 'a failed map has stored a file'
echo 'x' > "$home/bad"
input=$home/bad
refuses 64 'line 1 of standard input' stint-data reduce

echo 'e2e_shuffle: ok'
