#!/bin/bash
#  Runs the tests of tasks over HTTP in tests/http, each class with a broker of its own.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    KILLS        kills of the broker or the server               (8)
#    ONLY         only tests with this in their names             (optional)
#
#  Tier: sanitize
#  Needs: curl python3-boto3 python3-jsonschema openapi-specification cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_http stint-web stint-door
export PYTHONPATH=$PWD/tests/http STINT_BIN=$bin SEED=$seed

#  The parts run at the same time, because the tests of faults mostly wait. Each has two ports.
parts=(test_calls test_refusals test_repeats test_faults.{Restarts,Loss,Pair,Silence,Absence,Cluster,Kills}
    test_load.{Web,Door,Clients,Trickle})
pids=()
for at in "${!parts[@]}"; do
    [ $((at % 10)) != 0 ] || take_ports
    PORT=$((port + 2 * (at % 10))) begin "${parts[at]}" "$PYTHON" -m unittest ${ONLY:+-k "$ONLY"} "${parts[at]}"
    pids+=("$last")
done
for at in "${!parts[@]}"; do
    #  TEST_TIMEOUT limits each wait of a part, and not their sum
    wait "${pids[at]}"
    [ $? != 1 ] || echo "$scene: FAILED: ${parts[at]}"
    unset "alive[${pids[at]}]"
    cat "$home/${parts[at]}.log"
done
awk -f tests/e2e/unittest.awk "$home"/test_*.log
