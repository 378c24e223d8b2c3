#!/bin/bash
#  Runs the tests of tasks over HTTP in tests/http, each class with a broker of its own.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    HTTP_SECONDS how long brokers and servers are killed         (4)
#    ONLY         only tests with this in their names             (optional)
#
#  Tier: sanitize

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_http stint-web
export PYTHONPATH=$PWD/tests/http PYTHONDONTWRITEBYTECODE=1 STINT_BIN=$bin


#  The parts run at the same time, because the tests of faults mostly wait.
parts=(test_calls test_refusals test_faults.{Restarts,Silence,Absence,Cluster,Kills})
pids=() count=0
for part in "${parts[@]}"; do
    begin "$part" "$PYTHON" -m unittest ${ONLY:+-k "$ONLY"} "$part"
    pids+=("$last")
done
for at in "${!parts[@]}"; do
    TEST_TIMEOUT=$((TEST_TIMEOUT + ${HTTP_SECONDS:-0})) end "${pids[at]}"
    log=$home/${parts[at]}.log
    [ "$code" = 0 ] || { cat "$log"; echo "e2e_http: FAILED: ${parts[at]}"; exit 1; }
    count=$((count + $(sed -n 's/^Ran \([0-9]*\) .*/\1/p' "$log")))
done
echo "$count tests of calls, refusals and faults"
