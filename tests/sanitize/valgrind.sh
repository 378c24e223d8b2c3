#!/bin/bash
#  Runs broker, worker and client under valgrind, and fails on any report.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/sanitize/valgrind.sh BUILD [SCRIPT]      such as .build/debug
#  tests/e2e/e2e_hello.sh
#
#  Creates wrappers in BUILD/valgrind that start the real programs under valgrind, and runs
#  SCRIPT, or the short run below, with these wrappers as STINT_BIN.

set -uo pipefail
cd "$(dirname "$0")/../.." || exit

build=$(cd "$1" && pwd)
script=${2:-}
wrapped=$build/valgrind
rm -rf "$wrapped" && mkdir -p "$wrapped"
for program in stint stint-broker stint-worker; do
    cat > "$wrapped/$program" << END
#!/bin/sh
export LD_PRELOAD='$build/pidfd.so'
exec valgrind --quiet --leak-check=full --show-leak-kinds=definite,indirect \\
    --errors-for-leak-kinds=definite,indirect --error-exitcode=99 \\
    --log-file='$wrapped/$program.%p.log' '$build/$program' "\$@"
END
    chmod +x "$wrapped/$program"
done
export STINT_BIN=$wrapped

#  Valgrind has less address space than a store may reserve by default.
export STINT_STORE_SIZE_MAX=4G

#  Runs a broker with a durable store, a worker, and `stint map` with 200 lines, during
#  which the broker is killed and restarted. Then runs every command of the client once,
#  and stops all programs with SIGTERM.
short_run ()
{
    local mapper status=0
    . tests/e2e/scene.sh valgrind
    start_broker
    start_worker upper --slots 2 --exec 'tr a-z A-Z'
    seq -f 'line %g' 200 | stint map upper > "$home/got" &
    mapper=$!
    await_from "$mapper" 'the first result' test -s "$home/got"
    murder "$broker"
    start_broker
    wait "$mapper" || status=1
    seq -f 'LINE %g' 200 | cmp - "$home/got" || status=1
    every_command || status=1
    kill -TERM "$worker" && wait "$worker" || status=1
    kill -TERM "$broker" && wait "$broker" || status=1
    return "$status"
}

every_command ()
{
    local id
    [ "$("$STINT_BIN/stint" push upper one --wait)" = ONE ] || return
    id=$("$STINT_BIN/stint" push later two) || return
    "$STINT_BIN/stint" show "$id" && "$STINT_BIN/stint" ls later \
        && "$STINT_BIN/stint" cancel "$id" && "$STINT_BIN/stint" --json status \
        && "$STINT_BIN/stint" group set later max_tasks=10 \
        && ! "$STINT_BIN/stint" result 999999
}

if [ -n "$script" ]; then
    bash "$script"
else
    short_run
fi
status=$?

logs=("$wrapped"/*.log)
reports=$(find "$wrapped" -name '*.log' -size +0)
for report in $reports; do
    echo "--- $report"
    head -60 "$report"
done
if [ -n "$reports" ] || [ "$status" -ne 0 ] || [ ! -e "${logs[0]}" ]; then
    echo "valgrind: FAILED, exit code $status, logs in $wrapped"
    exit 1
fi
echo "valgrind: ok, ${#logs[@]} processes and no report"
