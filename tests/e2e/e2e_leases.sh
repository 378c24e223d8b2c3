#!/bin/bash
#  Tests receipts at several gateways and across restarts: runs the cases in lease_cases.py.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#    ONLY         only tests with this in their names         (optional)
#
#  Tier: sanitize
#  Needs: python3-boto3 cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_leases stint-door stint-web
take_ports
unset STINT_KEY_FILE
export SCENE_HOME=$home PORT=$port PYTHONPATH=$PWD/tests/e2e

#  The parts run at the same time, because they mostly wait.
pids=()
for part in Http Sqs Fifo; do
    begin "cases-$part" "$PYTHON" -m unittest ${ONLY:+-k "$ONLY"} "lease_cases.$part"
    pids+=("$last")
done
for pid in "${pids[@]}"; do
    wait "$pid"
    unset "alive[$pid]"
done
cat "$home"/cases-*.log
awk -f tests/e2e/unittest.awk "$home"/cases-*.log
