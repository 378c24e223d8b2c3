#!/bin/bash
#  Plants each bug of mutants.table, and expects the simulator to detect it at the seed of its row.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/sim/mutants.sh BUILD [NAME...]           make mutants: runs each bug at its seed
#         tests/sim/mutants.sh BUILD --renew [NAME...]   make seeds: also replaces decayed seeds
#         tests/sim/mutants.sh BUILD --none              make planted: only checks the rows
#
#  For each bug, a changed copy of its source file is compiled and linked into a simulator,
#  which stays in .build/mutants/NAME.sim if the bug is not caught. The environment must contain
#  OBJECTS (of the simulator), and the compiler options CC, COMPILE, LINK and LIBS. JOBS bugs
#  are tried at a time (one for each processor). MUTANTS_TABLE and MUTANTS_FOLDER replace the
#  table and .build/mutants.
#
#  A change of the broker or the simulator can turn a seed into another world, which no longer
#  shows its bug. --renew then tries the seeds that make test runs anyway, and SEEDS further ones
#  (50000) from FIRST_SEED (1). It writes a seed into the row if it catches the bug repeatedly
#  and passes on the true code.
#
#  The last line of the output has the number of bugs that lost a task, recorded a result
#  twice or caused other damage, which proves that the simulator counts these faults.

set -uo pipefail
cd "$(dirname "$0")/../.." || exit

build=$1 mode=''
shift
case ${1:-} in --renew | --none) mode=$1; shift ;; esac
table=${MUTANTS_TABLE:-tests/sim/mutants.table}
folder=${MUTANTS_FOLDER:-.build/mutants}
started=$SECONDS

#  Builds the simulator with one bug: build_mutant NAME
#  The linker takes the first definition of each symbol, so the changed file hides its original
#  in all.o. One world runs too briefly to repay optimization. ccache needs -MD.
#  shellcheck disable=SC2086
build_mutant ()
{
    local stem=$folder/$1
    $CC $COMPILE -O0 -g0 -w -MD -c -o "$stem.o" "$stem.c" &&
        $CC $LINK -s -pie -Wl,-z,muldefs -o "$stem.sim" "$stem.o" "$folder/all.o" $LIBS
}

#  Runs one world in a new process, so that no earlier world affects it: simulate PROGRAM SEED
simulate ()
{
    "$1" --mutant --processes 1 --seed "$2" --seeds 1
}

#  Succeeds if a seed shows a bug, and sets damage, check and kind: catches NAME SEED
catches ()
{
    local said
    [ "$2" -ne 0 ] || return
    said=$(simulate "$folder/$1.sim" "$2" 2> "$folder/$1.log")
    [ $? -eq 1 ] && [[ $said == [0-9]* ]] || return
    read -r _ damage check kind _ <<< "$said"
}

#  Like catches, but refuses a seed whose result depends on addresses or on uninitialized
#  memory, which glibc fills with MALLOC_PERTURB_: catches_always NAME SEED
catches_always ()
{
    local byte
    for byte in 0 85 255 0; do
        MALLOC_PERTURB_=$byte catches "$1" "$2" || return
        [ "$check" != hang ] || break  # each repetition would take the time limit of a world
    done
}

#  Prints the seeds of a search: candidates OLD_SEED
#  A rare bug needs certain parameters, so half of the further seeds are variants of the old one
#  (see sim_plan.h). A quarter has its remainder by 32, which chooses most kinds of worlds.
candidates ()
{
    tests/sim/sim.sh --list | awk -v old="$1" -v any="${FIRST_SEED:-1}" -v count="${SEEDS:-50000}" \
        -v step="$(sed -n 's/^#define SIM_VARIANT_STEP //p' tests/sim/sim_plan.h)" '
        function offer (seed) { if (!offered [seed = sprintf ("%.0f", seed)]++) print seed }
        { offer($1) }
        END {
            variant = old % step + (any - 1) % 1000000 * step
            alike = any - any % 32 + old % 32
            for (at = 0; at < count; at++)
                offer(!old || at % 4 == 0 ? any++ : at % 2 ? variant += step : (alike += 32))
        }'
}

#  Writes a seed into the table at once, so that an interrupted run keeps it: store NAME SEED
store ()
{
    flock "$folder" sed -i -E "s/^($1 +[^ ]+)( +[0-9]+)? /\1 $2 /" "$table"
}

#  Prints the result of a bug that was just caught: report WORD NAME SEED PROMISE
report ()
{
    printf '%-7s %-40s seed %-9s  %-9s  %-6s  %-10s  %s\n' "$1" "$2" "$3" "$damage" "$check" "$kind" "$4"
    rm -f "$folder/$2".{c,d,o,log,sim}
}

#  Keeps the seed of a bug or searches for a new one, and prints the result: renew NAME SEED PROMISE
renew ()
{
    local name=$1 old=$2 promise=$3 seed
    catches_always "$name" "$old" && { report caught "$@"; return; }
    echo "search  $name" >&2
    for seed in $(candidates "$old"); do
        catches_always "$name" "$seed" || continue
        if simulate "$build/sim" "$seed" > /dev/null; then
            store "$name" "$seed" && report renewed "$name" "$seed" "$promise"
        else
            echo "WRONG   $name: seed $seed fails without the bug, too; see $build/sim --seed $seed"
        fi
        return
    done
    echo "ALIVE   $name: no seed catches it; search further with SEEDS=n or FIRST_SEED=n, or add a check"
}

#  Prints the result of one bug: try NAME SEED PROMISE
try ()
{
    local name=$1 seed=$2 damage check kind
    if ! build_mutant "$name" 2> "$folder/$name.log"; then
        echo "WRONG   $name: it does not compile; see $folder/$name.log"
    elif [ "$mode" = --renew ]; then
        renew "$@"
    elif catches "$name" "$seed"; then
        report caught "$@"
    elif [ "$seed" -eq 0 ]; then
        echo "ALIVE   $name: its row has no seed; run make seeds MUTANT=$name"
    else
        echo "ALIVE   $name: seed $seed no longer catches it; run make seeds MUTANT=$name"
    fi
}

#  Tries the bugs on standard input in parallel.
try_all ()
{
    local name seed promise free=${JOBS:-$(nproc)}
    while read -r name seed promise; do
        ((free-- > 0)) || wait -n
        #  Background jobs ignore Ctrl-C unless they reset it.
        { trap - INT; try "$name" "$seed" "$promise"; } &
    done
    wait
}

#  Repeats the failures among the results, and prints the last line: summarize BUGS
summarize ()
{
    awk -v bugs="$1" -v seconds=$((SECONDS - started)) '
        /^(caught|renewed) / { caught++; count [$5]++; next }
        bugs > 1
        END {
            printf "mutants: %s: %d of %d caught: ", caught == bugs ? "ok" : "FAILED", caught, bugs
            printf "lost %d, doubled %d, silent corruption %d, broken otherwise %d; %d s\n",
                count ["lost"], count ["doubled"], count ["corrupted"], count ["otherwise"], seconds
            exit caught != bugs
        }' "$folder/results.txt"
}

if [ "$mode" = --none ]; then
    awk -f tests/sim/plant.awk "$table" > /dev/null && echo 'planted: ok'
    exit
fi

mkdir -p "$folder" || exit
rows=$(awk -v only="$*" -v folder="$folder" -f tests/sim/plant.awk "$table") ||
    { echo "mutants: FAILED: cannot plant the bugs of $table"; exit 1; }
#  shellcheck disable=SC2086
$CC -r -nostdlib -Wl,--strip-debug -o "$folder/all.o" $OBJECTS || exit
try_all <<< "$rows" | tee "$folder/results.txt"
summarize "$(wc -l <<< "$rows")"
