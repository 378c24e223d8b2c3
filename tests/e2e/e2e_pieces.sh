#!/bin/bash
#  Reads files in pieces with stint-data, as the usual programs have written them, and compares
#  the pieces with the whole. SPDX-License-Identifier: MPL-2.0
#
#  Tier: system
#  Needs: bzip2 tabix xz-utils zstd

set -uo pipefail
. tests/e2e/scene.sh e2e_pieces stint-data
cd "$home" || exit
checked=0

#  Writes about 3 MB of text, the same for the same seed. Some lines are empty or long.
awk -v seed="$seed" 'BEGIN {
    srand (seed)
    for (line = 0; line < 30000; line++) {
        text = ""
        for (count = int (rand () * (line % 5000 ? 30 : 9000)); count > 0; count--)
            text = text int (rand () * 100000) " "
        print text
    }
}' > text
cp text copy
touch -d yesterday copy

#  Expects the exit code of the last command, and a text in error.log: expect CODE EXIT TEXT WHAT
expect ()
{
    [ "$1" = "$2" ] || fail "$4: exit code $1 instead of $2"
    grep -q -- "$3" error.log || fail "$4: $(cat error.log)"
}

#  Reads all pieces of a file one after another: pieces FILE OPTION...
pieces ()
{
    local piece
    stint-data list "${@:2}" "$PWD/$1" > pieces.txt || fail "list $*"
    while IFS= read -r piece; do
        stint-data read "$piece" || fail "read $piece"
    done < pieces.txt
}

#  Expects that the pieces are together as the original, and how many there are:
#  check FILE ORIGINAL LEAST MOST OPTION...
check ()
{
    local count
    pieces "$1" "${@:5}" > together
    cmp -s "$2" together || fail "the pieces of $1 differ from $2 (${*:5})"
    count=$(wc -l < pieces.txt)
    if [ "$count" -lt "$3" ] || [ "$count" -gt "$4" ]; then
        fail "$1 has $count pieces (${*:5})"
    fi
    checked=$((checked + count))
}

size=$((RANDOM * 5 + 200000))
check text text 5 50 --split $size
check text text 5 50 --split $size --records end=3020
check text text 5 50 --split $size --records bytes
[ "$(stint-data list --split 100M text)" = "0+$(stat -c %s text) lines $home/text" ] || fail 'one piece'

#  Compressed by the usual programs. gzip makes files of one piece.
pack ()
{
    local least=$1 most=$2 file=$3
    "${@:4}" < text > "$file" || fail "$4"
    check "$file" text "$least" "$most" --split "$size"
}
pack 1 1 text.gz gzip -c
pack 3 50 text.bgz bgzip -c
pack 3 50 text.bz2 bzip2 -1 -c
pack 3 50 text.xz xz -0 --block-size=200KiB -c
pack 1 1 text.xz xz -0 -c
pack 1 1 text.zst zstd -q -1 -c
split -n 9 text part- && zstd -q part-?? && cat part-??.zst > parts.zst
check parts.zst text 3 50 --split $size

#  Damaged and short files are errors that say where, and no task is tried again for them.
for file in text.gz text.bgz text.bz2 text.xz text.zst; do
    head -c 300000 "$file" > short
    stint-data read "0+* lines $home/short" > together 2> error.log
    expect $? 65 'cut short' "$file, cut short"
    { head -c 200000 "$file"; printf 'damaged, without any doubt'; tail -c +200027 "$file"; } > bad
    stint-data read "0+* lines $home/bad" > together 2> error.log
    expect $? 65 'byte [0-9]' "$file, damaged"
done

#  CSV with line breaks in fields, and a header for each piece.
awk 'BEGIN {
    print "name,text"
    for (row = 0; row < 20000; row++)
        printf "%d,\"a \"\"word\"\",\n%s\"\r\n", row, row % 3 ? "" : "and, more\n\n"
}' > rows.csv
check rows.csv rows.csv 5 50 --split 50k --records rows
pieces rows.csv --split 50k --records rows,header | grep -c '^name,text$' > headers
[ "$(cat headers)" = "$(wc -l < pieces.txt)" ] || fail "$(cat headers) headers in $(wc -l < pieces.txt) pieces"

#  So does the line with the separator, which spreadsheets write before the header.
{ printf 'sep=,\r\n'; cat rows.csv; } > sep.csv
stint-data list --split 50k --records rows,header sep.csv > pieces.txt
[ "$(stint-data read "$(sed -n 3p pieces.txt)" | head -n 2 | tr -d '\r')" = $'sep=,\nname,text' ] ||
    fail 'the header behind a separator'

#  A byte order mark is no part of the first record, nor of the header of other pieces. Bytes have it.
{ printf '\357\273\277'; cat rows.csv; } > marked.csv
check marked.csv rows.csv 5 50 --split 50k --records rows
check marked.csv rows.csv 5 50 --split 50k
check marked.csv marked.csv 5 50 --split 50k --records bytes
pieces marked.csv --split 50003 --records rows,header | grep -c '^name,text$' > headers
[ "$(cat headers)" = "$(wc -l < pieces.txt)" ] || fail "$(cat headers) headers behind a byte order mark"

#  A cut in a field that is too long is an error with the reason, also if the field has quotes
awk 'BEGIN {
    printf "a,\""
    for (line = 0; line < 150000; line++)
        print "he said \"\"yes\"\", then"
    print "\"\nb,c"
}' > long.csv
stint-data read "1000000+1500000 rows $home/long.csv" > together 2> error.log
expect $? 65 'a field of more than 1 MiB in quotes.*larger --split' 'a long field'
stint-data list --split 1G --records rows long.csv > pieces.txt
stint-data read "$(cat pieces.txt)" | cmp - long.csv || fail 'a larger --split does not help'

#  Folders: sorted, without hidden files, with those of folders below.
mkdir -p folder/b/c folder/_log && touch folder/empty
for name in a.txt b/c/1 b/2 _log/x .hidden c; do echo "$name" > "folder/$name"; done
[ "$(pieces folder | paste -sd' ')" = 'a.txt b/2 b/c/1 c' ] || fail "folder: $(cat pieces.txt)"

for command in $(stint-data --help | sed -n 's/^  \([a-z]*\)  .*/\1/p'); do
    stint-data "$command" --help > help.txt || fail "$command --help: exit code $?"
    grep -q "^    stint-data $command " help.txt || fail "$command --help has no example"
    grep -q "^usage: stint-data $command " help.txt || fail "$command --help: $(cat help.txt)"
done

#  Errors: refused EXIT TEXT ARGUMENT...
refused ()
{
    stint-data "${@:3}" > together 2> error.log
    expect $? "$1" "$2" "${*:3}"
}
printf '\377\376a\0\n\0' > wide
printf 'a\0b\0c\0d\0\n\0' > unmarked
printf 'PK\3\4 and so on' > archive
[ "$(stint-data read "0+* lines $home/wide")" = a ] || fail 'UTF-16 is not converted'
[ "$(stint-data read "0+* lines $home/unmarked")" = abcd ] || fail 'UTF-16 without a mark is not converted'
gzip wide
refused 65 'UTF-16; decompress it' read "0+* lines $home/wide.gz"
refused 65 'ZIP archive' read "0+* lines $home/archive"
refused 65 'ZIP archive' list archive

#  Archives are refused, also compressed ones, by the list and by the piece that begins the file
tar -cf text.tar text
gzip -k text.tar
bzip2 -k text.tar
for file in text.tar text.tar.gz text.tar.bz2; do
    refused 65 'a tar archive; .*unpack it' read "0+* lines $home/$file"
    refused 65 'a tar archive; .*unpack it' list "$file"
    refused 65 'a tar archive; .*unpack it' list --split 200k "$file"
    stint-data list --split 200k --records bytes "$file" > /dev/null || fail "bytes of $file"
done
printf 'PARENT,CHILD\nORC,1\n' > words
[ "$(stint-data read "0+* lines $home/words" | wc -l)" = 2 ] || fail 'a text that begins like a format'

#  Pieces that name the version of their file refuse another one of the same size, but not lines that
#  were added since
export STINT_PIECE_VERSIONS=1
stint-data list --split $size text > pieces.txt
mapfile -t versions < pieces.txt
stint-data read "${versions[1]%text}copy" > /dev/null || fail 'a copy from before is not read'
cp text grown && stint-data list --split $size grown > pieces.txt && echo more >> grown
while IFS= read -r piece; do stint-data read "$piece" || fail "read $piece"; done < pieces.txt > together
cmp -s grown together || fail 'a file that has grown is not read'
tac text > other && mv other text
refused 65 'has changed since it was split' read "${versions[1]}"
unset STINT_PIECE_VERSIONS

#  A file that is overwritten while it is read is an error, not a mixture
touch -d yesterday text  # two writes within a tick of the kernel have the same time
stint-data read "0+* lines $home/text" 2> error.log |
    { head -c 1 > together; printf x | dd of=text conv=notrunc status=none; cat > together; }
expect "${PIPESTATUS[0]}" 75 'has changed while it was read' 'an overwritten file'
refused 66 'No such file' read "0+* lines $home/none"
refused 66 'No such file' list none
refused 64 'is not a piece' read "0+* words $home/text"
refused 64 'larger --split' list --split 1 "$home/text" "$home/text" "$home/text"
refused 64 'must be lines' list --records words text
stint-data read "0+* lines $home/text" 2> error.log > /dev/full
expect $? 75 'No space left' 'a full disk'

#  A map without --split reads the same formats, and also streams that were joined
for packer in gzip bgzip bzip2 xz zstd; do
    { echo one | $packer && echo two | $packer; } > joined
    [ "$(env -u STINT_BROKER stint -q map --local -j 1 -- echo {} < joined)" = $'one\ntwo' ] ||
        fail "a map does not read $packer"
done

echo "$scene: $checked pieces are together as their files; $SECONDS s"
