#!/bin/bash
#  Plants each bug of mutants.table, and expects the simulator to detect it.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/sim/mutants.sh BUILD [NAME | --common | --none]   run by make mutants
#
#  For each bug, a changed copy of its source file is compiled, and linked with the
#  unchanged objects into a simulator in .build/mutants/NAME. This simulator tries up to
#  SEEDS seeds (5000). The environment must contain OBJECTS (of the simulator), and the
#  compiler options CC, COMPILE, LINK and LIBS. The script fails if a bug is not detected, or
#  if the table quotes a line that does not occur exactly once in its source file. Each
#  processor tries one bug at a time.
#
#  The search begins with the seed in mutants.seeds, which has shown the bug before, or else
#  with 1. A change of the broker or the simulator can outdate these seeds, which only costs
#  time. To renew them after make test-mutants, copy .build/mutants/seeds over that file.
#
#  A bug that the simulator finds only once in hundreds or thousands of seeds is marked
#  "(rare: SEED)" in the table. Its search begins with this seed, which has shown the bug, and has
#  ten times as many seeds in case the simulation has changed. After RARE_SECONDS, that search begins
#  no further seed; a bug that it has not reached is counted separately.
#
#  --common: tries all bugs that are not rare.
#  --none: only checks the quoted lines, as part of make check.
#
#  The last line of the output has the number of bugs that lost a task, recorded a result
#  twice or caused other damage, which proves that the simulator counts these faults.

set -uo pipefail
cd "$(dirname "$0")/../.." || exit

build=$1 objects=$OBJECTS only=${2:-}
table=tests/sim/mutants.table
place=.build/mutants
started=$SECONDS
declare -A known=()  # seeds that have shown the bugs, by their names
while read -r name seed; do known[$name]=$seed; done < tests/sim/mutants.seeds

#  Writes a copy of a file with the bug: plant NAME FILE COPY
plant ()
{
    awk -v name="$1" '
        function bare (line) { gsub (/^[ \t]+|[ \t]+$/, "", line); return line }
        FNR == NR {
            if (/^#/ || /^$/) mine = 0
            else if (/^-/) { if (mine) old [++olds] = bare(substr ($0, 2)) }
            else if (/^[+]/) { if (mine) new [++news] = substr ($0, 3) }
            else mine = $1 == name
            next
        }
        { line [FNR] = $0; lines = FNR }
        END {
            for (at = 1; at + olds - 1 <= lines; at++) {
                for (i = 1; i <= olds && bare(line [at + i - 1]) == old [i]; i++) ;
                if (i > olds) { found++; place = at }
            }
            if (found != 1) exit 3
            for (at = 1; at <= lines; at++) {
                if (at == place) for (i = 1; i <= news; i++) print new [i]
                if (at < place || at >= place + olds) print line [at]
            }
        }' "$table" "$2" > "$3"
}

compile ()
{
    #  shellcheck disable=SC2086
    $CC $COMPILE -O1 -g0 -w -c "$@"
}

#  Builds and runs a simulator with one bug: try NAME FILE PROMISE
try ()
{
    local name=$1 file=$2 promise=$3 dir=$place/$1 seeds=${SEEDS:-5000} said status
    local limit='' first=${known[$1]:-1} include=()
    if [[ $promise =~ ^\(rare:\ ([0-9]+)\) ]]; then
        first=${BASH_REMATCH[1]} seeds=$((seeds * 10)) limit=${RARE_SECONDS:-}
    fi
    mkdir -p "$dir"
    if ! plant "$name" "$file" "$dir/$(basename "$file")"; then
        echo "WRONG   $name: its lines do not stand in $file exactly once" > "$dir/result"
        return
    fi
    [[ $file != broker/core/* ]] || include=(-include "$place/precompiled.h")
    #  shellcheck disable=SC2086
    if ! compile "${include[@]}" \
            -o "$dir/mutant.o" "$dir/$(basename "$file")" 2> "$dir/log" ||
        ! $CC $LINK -s -pie -o "$dir/sim" "$dir/mutant.o" \
            ${objects/"$build/${file%.c}.o"/} $LIBS 2>> "$dir/log"; then
        echo "WRONG   $name does not compile, see $dir/log" > "$dir/result"
        return
    fi
    local began=$SECONDS
    said=$("$dir/sim" --mutant --processes 1 --seed "$first" --seeds "$seeds" ${limit:+--within "$limit"} 2> "$dir/log")
    status=$?
    if [ "$status" -eq 1 ] && [ -n "$said" ]; then
        #  shellcheck disable=SC2086
        set -- $said
        printf 'caught  %-28s %5s seeds  %-9s  %-6s  %s\n' "$name" "$1" "$2" "$3" "$promise" \
            > "$dir/result"
        [[ $1 != [1-9]* ]] || first=$((first + $1 - 1))  # a crash gives no count, or 0
        echo "$first" > "$dir/seed"
        rm -f "$dir/sim" "$dir/mutant.o"
    elif [ "$status" -eq 0 ] && [ -n "$limit" ] && [ $((SECONDS - began)) -ge "$limit" ]; then
        echo "unseen  $name: not reached within $limit s" > "$dir/result"
    else
        echo "ALIVE   $name: $promise ($file, exit code $status)" > "$dir/result"
    fi
}

#  Prints the entries of the table: NAME FILE PROMISE.
entries ()
{
    local all
    all=$(grep -E '^[a-z]' "$table")
    case $only in
        --common) grep -vF ' (rare: ' <<< "$all" ;;
        '' | --none) echo "$all" ;;
        *) grep "^$only " <<< "$all" ;;
    esac
}

if [ "$only" != --none ]; then
    mkdir -p $place
    echo '#include "broker/core/state/state.h"' > $place/precompiled.h
    compile -o $place/precompiled.h.gch $place/precompiled.h || exit
fi

names=()
wrong=0
while read -r name file promise; do
    if [ "$only" = --none ]; then
        plant "$name" "$file" /dev/null && continue
        echo "WRONG   $name: its lines do not stand in $file exactly once"
        wrong=$((wrong + 1))
        continue
    fi
    names+=("$name")
    rm -f "$place/$name/result"
    while [ "$(jobs -rp | wc -l)" -ge "$(nproc)" ]; do wait -n; done
    { try "$name" "$file" "$promise"; cat "$place/$name/result"; } &
done < <(entries)
wait

if [ "$only" = --none ]; then
    [ "$wrong" -eq 0 ] && echo 'planted: ok'
    exit
fi

caught=0 unseen=0
declare -A kinds=([lost]=0 [doubled]=0 [corrupted]=0 [otherwise]=0)
for name in "${names[@]}"; do
    [ -s "$place/$name/result" ] || echo "WRONG   $name has no result"
    if read -r word _ _ _ kind _ 2> /dev/null < "$place/$name/result" && [ "$word" = caught ]; then
        caught=$((caught + 1))
        kinds[$kind]=$((kinds[$kind] + 1))
        known[$name]=$(< "$place/$name/seed")
    elif grep -qs '^unseen' "$place/$name/result"; then
        unseen=$((unseen + 1))
    fi
done
for name in "${!known[@]}"; do
    [ "${known[$name]}" -eq 1 ] || ! grep -qP "^$name \S+ (?!\(rare)" "$table" || echo "$name ${known[$name]}"
done | LC_ALL=C sort > "$place/seeds"
text="$caught of ${#names[@]} caught"
[ "$unseen" -eq 0 ] || text+=", $unseen rare ones not reached within $RARE_SECONDS s each"
text+=": lost ${kinds[lost]}, doubled ${kinds[doubled]}, "
text+="silent corruption ${kinds[corrupted]}, broken otherwise ${kinds[otherwise]}; "
text+="$((SECONDS - started)) s"
if [ $((caught + unseen)) -lt "${#names[@]}" ] || [ "$caught" -eq 0 ] || [ "$wrong" -gt 0 ]; then
    echo "mutants: FAILED: $text"
    exit 1
fi
echo "mutants: ok: $text"
