#!/bin/bash
#  Sends lists, tables and JSON Lines, saved in many ways, through each command that reads them.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_readers stint-data
. tests/e2e/patience.sh
cd "$home" || exit
checks=0

#  Expects the output of a way in, sorted, and no warning about a line: gives OUTPUT COMMAND...
gives ()
{
    checks=$((checks + 1))
    "${@:2}" > out 2> err || fail "$form, ${*:2}: exit code $?: $(< err)"
    [ "$(LC_ALL=C sort out)" = "$1" ] || fail "$form, ${*:2}: $(< out)"
    ! grep -qE 'line [0-9]+ of' err || fail "$form, ${*:2}: $(< err)"
}

#  Expects an exit code and a message: tells CODE PATTERN COMMAND...
tells ()
{
    checks=$((checks + 1))
    "${@:3}" > out 2> err
    code=$?
    [ "$code" -eq "$1" ] || fail "$form, ${*:3}: exit code $code, not $1: $(< err)"
    grep -qE -- "$2" err || fail "$form, ${*:3}: nothing like $2 in: $(< err)"
}

#  Copies standard input to the file `saved`, as some system would save it: save FORM
save ()
{
    case $1 in
        plain) cat ;;
        windows) printf '\357\273\277' && sed 's/$/\r/' ;;
        mac) tr '\n' '\r' ;;
        wide) sed 's/$/\r/' | iconv -f UTF-8 -t UTF-16 ;;
        wide_mac) tr '\n' '\r' | iconv -f UTF-8 -t UTF-16BE ;;
        unended) head -c -1 ;;
        padded) cat && printf '\n \n' ;;
        gzip) gzip ;;
        cut) gzip | head -c -6 ;;
    esac > saved
}

#  The ways in. Each reads the file `saved`.
named () { ask map "$@" saved; }
piped () { ask map "$@" < <(cat saved); }
locally () { env -u STINT_BROKER stint map --local -j 1 "$@" < <(cat saved); }
in_pieces () { ask map pieces --split 16 "$@" saved | grep .; }
reduced () { ask mapreduce --shuffle "$home/shuffle" --partitions 2 "$@" saved; }

#  Imports a file into a new batch, and prints the options of its tasks: imported FILE
imported ()
{
    local batch=import$checks
    ask -q import --batch "$batch" "$1" || return
    ask -q export mail | sed 's/.*"payload":"\([^"]*\)","batch":"[^"]*",\(.*\)}/\1 \2/'
    ask -q batch cancel "mail/$batch" > /dev/null 2>&1
}
imported_from_pipe () { imported - < <(cat saved); }

start_broker --ephemeral
mkdir shuffle
start_worker lines --exec cat
start_worker rows --csv -- echo '{1}={3}'
start_worker pieces --data "$home" -- tr -d '\r'
start_worker commands --slots 2 --exec 'stint execute'

#  ---------------------------------------------------------------------------------
#  Encodings and line ends

list=$'Müller\t1\nRome\t2\ncat one.jpg\t3'
tasks='{"group":"mail","payload":"Müller","attempts":1}
{"group":"mail","payload":"two","priority":7}'
for form in plain windows mac wide wide_mac unended padded; do
    save $form <<< "$list"
    gives "$list" named lines
    gives "$list" piped lines
    gives "$list" locally -- echo {}
    gives "$list" reduced --sum
    gives "$list" reduced --sum --map cat --split 20
    #  A program gets the blank lines of its piece
    [ $form = padded ] || gives "$list" in_pieces
    save $form <<< "$tasks"
    gives $'Müller "max_attempts":1\ntwo "priority":7' imported saved
    gives $'Müller "max_attempts":1\ntwo "priority":7' imported_from_pipe
done

form=Windows-1252
printf 'a\nM\374ller\n' > saved
tells 0 'line 2 of saved is not UTF-8' named lines
tells 0 'line 2 of standard input is not UTF-8' piped lines
tells 0 'line 2 of saved is not UTF-8' named lines --detach

form='the children of a step'
#  shellcheck disable=SC2016
start_worker steps --exec 'stint step all --map lines < "$(cat)"'
save windows <<< "$list"
gives "$list" ask push steps "$home/saved" --wait
save wide <<< "$list"
tells 1 'needs lines in UTF-8' ask push steps "$home/saved" --wait

#  ---------------------------------------------------------------------------------
#  Tables

#  Expects the same three rows in each way: table OPTION RECORDS
table ()
{
    local rows=$'Paris, FR=4\nParis, TX=3\nParis, TX=5'
    gives "$rows" named rows --csv ${1:+"$1"}
    gives "$rows" piped rows --csv ${1:+"$1"}
    gives "$rows" locally --csv ${1:+"$1"} -- echo '{1}={3}'
    gives $'Paris, FR\t4\nParis, TX\t8' reduced --records "$2" --sum
    gives $'Paris, FR\t1\nParis, TX\t2' reduced --records "$2" --count --split 30
}

commas=$'"Paris, TX",hot,3\n"Paris, FR",old,4\n"Paris, TX","a ""b""",5'
semicolons=$'Paris, TX;1,5;3\n;;\n"Paris, FR";old;"4"\n"Paris, TX";;5'
tabs=$'Paris, TX\thot, dry, flat\t3\nParis, FR\told\t4\n"Paris, TX"\t\t5'
for form in plain windows mac wide padded; do
    save $form <<< $'city,note,n\n'"$commas"
    table --header rows,header
done
form='other dialects'
for text in $'city;note;n\n'"$semicolons" $'\nsep=;\ncity;note, long, free;n\n'"$semicolons" \
    $'city\tnote, long, free\tn\n'"$tabs" $'city|note|n\n'"${tabs//$'\t'/|}" \
    $'city, note, n\n"Paris, TX", a, 3\n"Paris, FR", b, 4\n"Paris, TX", c, 5'; do
    save windows <<< "$text"
    table --header rows,header
done
form='no header'
for text in "$commas" "$tabs" "${tabs//$'\t'/;}"; do
    save plain <<< "$text"
    table '' rows
done

form='line breaks in quotes'
save plain <<< $'Rome,"two\nlines",3\nRome,,4'
gives $'Rome\t7' reduced --records rows --sum
save plain <<< $'Rome,"open,3\nRome,,4'
tells 1 'a quote that is never closed' reduced --records rows --count

form='keys in quotes'
save plain <<< "$commas"
gives $'"Paris, FR",4\n"Paris, TX",8' reduced --separator , --sum
gives $'"Paris, FR",1\n"Paris, TX",2' reduced --separator , --count --map 'cut -d , -f 1,2'
save plain <<< "$semicolons"
gives $'Paris, FR;old;"4"\nParis, TX;1,5;3\nParis, TX;;5' reduced --records rows --separator ';' --reduce cat
tells 0 'without --separator, the key of a row ends at a tab' reduced --records rows --reduce cat

form='an ambiguous separator'
save plain <<< 'a;1,5;3'
tells 0 'line 1 of saved is ambiguous.*by semicolons.*--separator ,' named rows --csv
tells 0 'line 1 of standard input is ambiguous.*by semicolons' piped rows --csv
tells 1 "may be separated by semicolons or by commas; add --separator ';'" reduced --records rows --sum
gives 'a;3' reduced --records rows --sum --separator ';'

form='a title'
save plain <<< $'Cities\n\ncity,note,n\n'"$commas"
tells 65 'if that is a title, remove it' named rows --csv --header
tells 65 'if that is a title, remove it' piped rows --csv --header
tells 1 'tasks failed' in_pieces --csv --header
await 'the worker names the title' grep -q 'if that is a title, remove it' worker.log
tells 1 'if that is a title, remove it' reduced --records rows,header --count
tells 1 'if that is a title, remove it' reduced --records rows --count

form='commas that are text'
save plain <<< $'a:b\n1:x, y\n2:z'
gives $'1:x, y\n2:z\na:b' in_pieces --csv --header --separator :

#  ---------------------------------------------------------------------------------
#  Input that has no lines, or cannot be read

form=gzip
save gzip <<< "$list"
gives "$list" in_pieces
gives "$list" reduced --sum
for way in 'named lines' 'piped lines' 'piped rows --csv' 'locally -- echo {}' 'imported saved' \
    imported_from_pipe; do
    # shellcheck disable=SC2086
    tells 65 'is not text: it is compressed with gzip' $way
    grep -q 'gzip -dc FILE' err || fail "$way has no remedy: $(< err)"
done
form='cut short'
save cut <<< "$list"
tells 1 'failed' in_pieces
await 'the worker names the damage' grep -q 'cut short' worker.log
tells 1 'cut short' reduced --sum

form='null bytes'
printf 'one\0two\0' > saved
tells 65 'if null bytes end the tasks, add -0' named lines
tells 65 'if null bytes end the tasks, add -0' piped lines
printf '%5000s\n\0{"group":"mail","payload":"a"}\n' '' > saved
tells 65 'saved:2: it has a null byte' imported saved

form='a directory'
tells 65 'Is a directory' ask map lines shuffle
tells 65 'Is a directory' ask import shuffle
tells 65 'Is a directory' ask import < shuffle

#  The import must stop reading by itself, because this line has no end.
form='an endless line'
tells 65 'standard input: line 2 is longer than 64 MiB' ask import \
    < <(printf '\n{"group":"mail","payload":"' && tr '\0' x < /dev/zero)

form='the longest payload'
{ printf '{"group":"large","payload_base64":"' && head -c 64M /dev/zero | base64 -w 0 && echo '"}'; } > saved
tells 0 'imported 1 task' ask import saved

form='a batch without settings'
tells 0 'standard input:1: "batch" has no effect' ask import <<< '{"group":"a","payload":"","batch":"may"}'

echo "e2e_readers: $checks checks of the same input through each way in"
