#!/bin/bash
#  Runs all tests of `make test` with programs that are already built, and prints one line
#  for each part and a summary. SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/run.sh RELEASE ASAN            such as .build/release .build/asan
#
#    E2E          only parts with this in their names, such as cluster     (optional)
#    E2E_SECONDS  time limit of a script                                   (optional, 600)
#    TOGETHER     number of parallel scripts       (optional, two for each processor)
#    PYTHON       a Python with the modules that the scripts import        (optional)
#    TSAN         a build for tests/house/tsan.sh
#    FUZZERS      a build for tests/fuzz/fuzz.sh
#    OBJECTS and the other variables of tests/sim/mutants.sh
#
#  The unit tests, the simulator, the planted bugs and e2e_overload need all processors or
#  measure time, so they run first, one after another. All other parts run beside each other,
#  the longest first: two for each processor, because most scripts wait for most of their
#  time. The unit tests and three end-to-end scripts use the programs in ASAN, and all other
#  tests the programs in RELEASE.
#
#  Long tests run in a short form in `make test`, and at full length in `make proof`. A
#  failure does not stop the other tests. The failed check of a part is printed below the
#  line of this part and again at the end, because some services show only the beginning and
#  the end of a long output. A sanitizer report is a failure, even if the program that wrote
#  it exits with 0.

set -uo pipefail
cd "$(dirname "$0")/.." || exit

. tests/house/sanitizers.sh

given=$1 release=$(cd "$1" && pwd) asan=$(cd "$2" && pwd) || exit
results=$release/results.log
began=$SECONDS
: > "$results"
: > "$release/units.log"
rm -f "$release"/*.failed

. tests/tools.sh

#  Prints 16 lines of a log: those around the first failed check, or the last ones.
excerpt ()
{
    local first
    first=$(grep -nm 1 -E 'FAILED: |\[FAIL\]|^(ALIVE|WRONG|wrong:)' "$1")
    first=${first%%:*}
    if [ -n "$first" ]; then
        sed -n "$((first > 5 ? first - 5 : 1)),$((first + 10))p" "$1"
    else
        tail -n 16 "$1"
    fi | cut -c 1-400 | sed 's/^/    /'
}

#  Runs a command with the programs of a build: run NAME BUILD COMMAND... The output of
#  the command is written to RELEASE/NAME.log. Prints the time that has passed, the processor
#  time of all processes, and the last line of that log, or the failed check, which is also
#  written to RELEASE/NAME.failed.
run ()
{
    local name=$1 build=$2 at=$SECONDS log=$release/$1.log status reports text word=ok
    local TIMEFORMAT='%U %S'
    shift 2
    sanitize_into "$release/$name"
    ASAN_OPTIONS+=:${leaks:-detect_leaks=1}
    {
        time STINT_BIN=$build timeout -k 10 "${E2E_SECONDS:-600}" "$@" < /dev/null > "$log" 2>&1
        status=$?
    } 2> "$release/$name.time"
    reports=$(sanitizer_faults "$release/$name")
    text=$(tail -n 1 "$log")
    if [ -n "$reports" ] || [ "$status" -ne 0 ]; then
        word=FAILED
        text="exit code $status, see $log $reports"
    fi
    text=$(printf '%-7s %-18s %4d s, processor %4d s  %s' "$word" "$name" \
        $((SECONDS - at)) "$(awk '{ printf "%d", $1 + $2 + 0.5 }' "$release/$name.time")" "$text")
    echo "$text" >> "$results"
    if [ "$word" = FAILED ]; then
        text+=$'\n'$(excerpt "$log"; [ -z "$reports" ] || head -n 30 "${reports%%$'\n'*}")
        echo "$text" > "$release/$name.failed"
    fi
    echo "$text"
}

#  Waits until fewer than $TOGETHER scripts are running, and then runs a command in the
#  background like `run`.
run_beside ()
{
    while [ "$(jobs -rp | wc -l)" -ge "${TOGETHER:-$((2 * $(nproc)))}" ]; do wait -n; done
    run "$@" &
}

#  The seed of the simulator, the planted bugs and the fuzz targets is derived from the
#  sources, so that a repeated run gives the same result, and each change uses new seeds.
tree=$(git rev-parse --quiet --verify 'HEAD^{tree}' 2> /dev/null || echo 1000000)
seed=SEED=${SEED:-$((16#${tree::7}))}

part ()
{
    case $1 in
        units) run "$1" "$asan" "$asan/check" ;;
        sim) run "$1" "$release" env "$seed" SIM_SECONDS=10 tests/sim/sim.sh "$release" ;;
        mutants) run "$1" "$release" env "$seed" SOME_SECONDS=10 tests/sim/mutants.sh "$given" --some ;;
        fuzz) run_beside "$1" "$release" env "$seed" REPEATABLE=yes TOGETHER=1 tests/fuzz/fuzz.sh "$FUZZERS" ;;
        house_test) run_beside "$1" "$release" tests/house/house_test.sh ;;
        tsan) run_beside "$1" "$release" tests/house/tsan.sh "$TSAN" ;;
        leak_test) run_beside "$1" "$release" tests/house/leak_test.sh "$asan" ;;
        e2e_overload) run "$1" "$release" bash "tests/e2e/$1.sh" ;;
        e2e_crash)  # make proof kills more often
            run_beside "$1" "$release" env TASKS=50000 BROKER_KILLS=8 WORKER_KILLS=30 bash "tests/e2e/$1.sh"
            ;;
        e2e_cli)  # starts hundreds of short processes, whose leaks are harmless
            leaks=detect_leaks=0 run_beside "$1" "$asan" bash "tests/e2e/$1.sh"
            ;;
        e2e_stop | e2e_examples | e2e_http | e2e_sqs)  # these scripts stop every process properly
            CC="${CC:-cc} -fsanitize=address,undefined" run_beside "$1" "$asan" bash "tests/e2e/$1.sh"
            ;;
        *) run_beside "$1" "$release" bash "tests/e2e/$1.sh" ;;
    esac
}

#  In the order of their start; scripts that are not named here are short
parts=(units sim mutants e2e_{overload,sessions,packages,ways,sqs_clients,page,python,cli,chaos,web,room,mapreduce_edges}
    tsan leak_test house_test e2e_{stop,steps_kill,node,mapreduce_out,pool,alerts,hour,map,remote,door,sqs,crash,faults} fuzz)
mapfile -t parts < <(printf '%s\n' "${parts[@]}" "$(cd tests/e2e && printf '%s\n' e2e_*.sh | sed 's/\.sh$//')" |
    awk -v some="${E2E:-}" 'index ($0, some) && !begun [$0]++')
for name in "${parts[@]}"; do part "$name"; done
wait

units=$(sed -n 's/^check: \([0-9]*\) passed.*/\1/p' "$release/units.log")
text="${units:-0} unit tests, $(grep -c e2e_ "$results") end-to-end scripts, $((SECONDS - began)) s"
failed=$(sed -n 's/^FAILED *\([^ ]*\).*/\1/p' "$results" | tr '\n' ' ')
if [ -n "$failed" ]; then
    cat "$release"/*.failed
    echo "test: FAILED: $failed($text)"
    exit 1
fi
echo "test: ok: $text"
