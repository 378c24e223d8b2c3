#!/bin/bash
#  Runs the multithreaded parts, and whole programs that are killed, under ThreadSanitizer.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/sanitize/tsan.sh [BUILD]           (.build/tsan)
#
#    TASKS    tasks in each part of e2e_crash.sh    (optional, 10000)
#
#  A report of ThreadSanitizer from any process is a failure. The system libraries were
#  built without ThreadSanitizer, and it cannot see the locks with which libzmq passes
#  memory between threads. Memory accesses inside these libraries are therefore ignored
#  (ignore_noninstrumented_modules); no other report is suppressed. A planted race first
#  proves that races in stint itself are still detected.
#
#  Tier: sanitize

set -uo pipefail
cd "$(dirname "$0")/../.." || exit

build=$(cd "${1:-.build/tsan}" && pwd) || exit
home=$(mktemp -d -t stint-tsan-XXXXXX) || exit
trap 'rm -rf "$home"' EXIT
began=$SECONDS

fail ()
{
    echo "tsan: FAILED: $*"
    head -n 60 "$home"/report.* 2> /dev/null
    grep -h FAILED "$home"/*.log
    tail -n 20 "$home"/*.log
    exit 1
}

look ()
{
    ! compgen -G "$home/report.*" > /dev/null || fail "reports of $1"
}

export TSAN_OPTIONS="log_path=$home/report ignore_noninstrumented_modules=1"
mkdir "$home/planted" "$home/parts"
"$build/tsan_parts" "$home/planted" race > "$home/planted.log" 2>&1 && fail 'a planted race is not seen'
grep -q 'data race' "$home"/report.* || fail 'a planted race is not reported'
rm -f "$home"/report.*

"$build/tsan_parts" "$home/parts" > "$home/parts.log" 2>&1 || fail 'tsan_parts fails'
look tsan_parts
STINT_BIN=$build TASKS=${TASKS:-10000} BROKER_KILLS=2 WORKER_KILLS=4 \
    bash tests/e2e/e2e_crash.sh > "$home/crash.log" 2>&1 || fail 'e2e_crash.sh fails'
look e2e_crash.sh
echo "no report; $(tail -n 1 "$home/parts.log"); $(tail -n 1 "$home/crash.log"); $((SECONDS - began)) s"
