#!/bin/bash
#  Tests that no key steers the calls of another one through SQS: runs tests/sqs/origins.py.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#    ONLY         only tests with this in their names         (optional)
#
#  Tier: sanitize
#  Needs: python3-boto3

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_sqs_origins stint-door
take_ports

SCENE_HOME=$home PORT=$port PYTHONPATH=tests/e2e:tests/sqs \
    "$PYTHON" -B -m unittest ${ONLY:+-k "$ONLY"} origins 2>&1 | tee "$home/origins.log"
awk -f tests/e2e/unittest.awk "$home/origins.log"
