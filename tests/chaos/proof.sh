#!/bin/bash
#  Runs all tests that try to lose a task, and writes a table of the results.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/chaos/proof.sh                  needs the trees built by make proof
#
#    PROOF_SECONDS  approximate duration (3600); below 600 it takes longer
#    SEED           repeats the random choices of a run (a new one)
#    STINT_BIN      directory of the programs          (.build/release)
#    FUZZERS        directory of the fuzz targets      (.build/fuzz)
#
#  Runs the simulator, planted bugs, replays of the journal, kills under load and with
#  locks or steps, faults of a cluster, of its network and of its disks, the other faults of
#  e2e_chaos.sh, the soak test, floods, the comparison with beanstalkd, and the fuzz targets.
#  The output of each part is written to .build/proof/PART.log, and the table to
#  .build/proof/table.md. Exits with 1 and without a table if a part has failed.

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/tools.sh

bin=${STINT_BIN:-$PWD/.build/release}
fuzzers=${FUZZERS:-.build/fuzz}
total=${PROOF_SECONDS:-3600}
logs=.build/proof
rm -rf $logs
mkdir -p $logs
began=$SECONDS
rows=()

#  Runs one part, and lists the checks that it has skipped: part NAME COMMAND...
part ()
{
    local name=$1 since=$SECONDS
    shift
    if "$@" > "$logs/$name.log" 2>&1 < /dev/null; then
        printf 'ok      %-10s %5d s  %s\n' "$name" $((SECONDS - since)) "$(tail -n 1 "$logs/$name.log")"
    else
        printf 'FAILED  %-10s %5d s  see %s\n' "$name" $((SECONDS - since)) "$logs/$name.log"
        echo "$name" >> $logs/failed
    fi
    sed -n "s/^SKIP: /skipped $name: /p" "$logs/$name.log"
}

#  Prints the number before a text in the log of a part, or 0: before PART TEXT
before ()
{
    local number
    number=$(grep -oE "[0-9.]+ $2" "$logs/$1.log" | tail -n 1)
    echo "${number%% *}" | grep . || echo 0
}

#  Prints the number after a text in the log of a part, or 0: behind PART TEXT
behind ()
{
    local number
    number=$(grep -oE "$2 [0-9.]+" "$logs/$1.log" | tail -n 1)
    echo "${number##* }" | grep . || echo 0
}

#  Prints the sum of a column in the chaos table, for faults with a matching name: faults
#  PATTERN [COLUMN]. Column 1, the default, is the number of faults. Names are 32 characters
#  wide.
faults ()
{
    sed -n '/^fault  /,/^$/p' "$logs/chaos.log" |
        awk -v pattern="$1" -v column="${2:-1}" \
            'substr($0, 1, 32) ~ pattern {split (substr($0, 33), n); all += n[column]} END {print all + 0}'
}

#  Prints the sum of a column in the table of kills under load: 2 tasks, 3 brokers, 4
#  workers.
deaths ()
{
    awk -v column="$1" '/^(both|living) / {all += $column} END {print all + 0}' "$logs/crash.log"
}

#  Formats 1234567 as 1,234,567.
readable ()
{
    echo "$1" | sed -e :a -e 's/\([0-9]\)\([0-9]\{3\}\)\($\|,\)/\1,\2\3/;ta'
}

#  Adds a row to the table: row WHAT TEXT
row ()
{
    rows+=("| $1 | $2 |")
}

of_simulator ()
{
    row 'simulated events' "$(readable "$(before simulator events)")"
    row 'simulated time' "$(behind simulator simulated) years"
    row 'simulated recoveries from a crash' "$(readable "$(before simulator recoveries)")"
    row 'tasks accepted in the simulation' "$(readable "$(before simulator accepted)")"
    row 'damaged blocks on simulated disks' "$(readable "$(before simulator damaged)")"
    row 'planted bugs' "$(tail -n 1 "$logs/mutants.log" | sed 's/.*ok: //; s/: lost.*//')"
}

of_processes ()
{
    local kills
    kills=$(($(faults '^kill -9') + $(deaths 3) + $(deaths 4)))
    row 'real processes: kill -9' "$(readable $kills)"
    row 'stopped with SIGSTOP' "$(readable "$(faults SIGSTOP)")"
    row 'partitions and other cuts' "$(readable "$(faults '^(partition|half|reset|delay|1 byte|bytes)')")"
    row 'disks and stores full' "$(readable "$(faults '(disk full|size limit)')")"
    row 'disk errors' "$(readable "$(faults '^disk: ')")"
    row 'faults of a cluster' \
        $(($(before cluster 'faults of a cluster') + $(before network 'faults of a cluster')))
    row 'disk images after a power failure' "$(readable "$(faults '^power lost')")"
    row 'damaged store files' "$(readable "$(faults '^store file damaged')")"
    row 'store files lost, replaced or rolled back' "$(before files passed)"
    row 'tasks accepted by real brokers meanwhile' \
        "$(readable $(($(before chaos 'accepted tasks') + $(deaths 2))))"
    row 'lock holders and their brokers killed or stopped' "$(readable "$(before locks kills)")"
    row 'writes with a stale fencing token, all refused' "$(readable "$(before locks 'stale ones')")"
    row 'steps recorded while workers and brokers were killed' \
        "$(readable "$(grep -oE '[0-9]+ steps' "$logs/steps.log" | awk '{all += $1} END {print all}')")"
}

of_losses ()
{
    row 'fuzzed inputs' "$(readable "$(before fuzz executions)"), crashes 0"
    row '**tasks lost**' "**$(($(faults . 6) + $(behind simulator 'lost')))**"
    row '**results recorded twice**' "**$(($(faults . 7) + $(behind simulator 'doubled')))**"
    row '**tasks that nobody had pushed**' "**$(faults . 8)**"
    row '**undetected damage**' "**$(($(faults . 9) + $(behind simulator 'silent corruption')))**"
}

write_table ()
{
    of_simulator
    of_processes
    of_losses
    {
        echo "$(date -u +%Y-%m-%d), commit $(git describe --always --dirty 2> /dev/null || echo unknown)," \
            "$(nproc) cores, $(((SECONDS - began + 30) / 60)) minutes:"
        echo
        echo '| what | count |'
        echo '|---|---|'
        printf '%s\n' "${rows[@]}"
    } > $logs/table.md
    echo
    cat $logs/table.md
}

#  Installs the packages that the scripts below need
scripts=$(grep -o 'e2e_[a-z_]*' tests/chaos/proof.sh | grep -v '_$' | sort -u | paste -sd '|')
tests/run.sh --only "($scripts)\$" --packages all | xargs sh tests/packages.sh suites || exit

export STINT_BIN=$bin SEED=${SEED:-$((RANDOM * 32768 + RANDOM + 1))}
echo "proof: SEED=$SEED"
kills=$((total / 18 > 20 ? total / 18 : 20))

simulate ()
{
    local each targets=(tests/fuzz/corpus/*/)
    part simulator "$bin/sim" --seed "$SEED" --seconds $((total * 25 / 100))
    part mutants make --no-print-directory mutants
    part replay env TEST_TIMEOUT="$((total + TEST_TIMEOUT))" STORIES=$((total * 5)) "$bin/check" --filter 'replay/*'

    #  The fuzz targets run two at a time, and share the remaining time.
    each=$(((total - (SECONDS - began)) / ((${#targets[@]} + 1) / 2) + 1))
    part fuzz env SECONDS_EACH=$((each > total / 120 ? each : total / 120 + 1)) bash tests/fuzz/fuzz.sh "$fuzzers"
}

break_processes ()
{
    part crash env TASKS=$((kills * 10000)) BROKER_KILLS=$kills WORKER_KILLS=$((kills * 5)) bash tests/e2e/e2e_crash.sh
    part locks env KILLS=$((kills * 5)) bash tests/e2e/e2e_lock_kill.sh
    part steps env KILLS=$((total / 18 + 5)) bash tests/e2e/e2e_steps_kill.sh
    part programs env PROGRAMS=2 bash tests/e2e/e2e_steps_programs.sh
    part floods env FULL=yes bash tests/e2e/e2e_budget.sh
    part demo bash examples/demo.sh
    part released env FULL=yes bash tests/e2e/e2e_released.sh
    part libraries bash tests/suites/suites.sh
}

break_clusters ()
{
    part cluster env FAULTS=$((total / 80)) bash tests/e2e/e2e_cluster.sh
    part network env FAULTS=$((total / 10)) bash tests/e2e/e2e_cluster_net.sh
}

break_disks ()
{
    part compare bash tests/chaos/compare_beanstalkd.sh
    #  Only this part has bounds on speed, so it gets priority where the user may raise it
    part soak nice -n -10 env SOAK_SECONDS=$((total / 8)) bash tests/chaos/soak.sh
    part chaos bash tests/e2e/e2e_chaos.sh --seconds $((total * 28 / 100))
    part files env FULL=yes bash tests/e2e/e2e_store_files.sh
}

#  Real processes mostly wait for time-outs, so the four series run at the same time. Unlike
#  background jobs, the parts of a pipeline end with Ctrl-C.
{ simulate >&3 | break_processes >&3 | break_clusters >&3 | break_disks; } 3>&1
if [ -s $logs/failed ]; then
    echo "proof: FAILED: $(xargs < $logs/failed)"
    exit 1
fi
write_table
