#!/bin/bash
#  Compares the answers of stint-door with those of Amazon SQS: runs tests/sqs/test_*.py.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#    ONLY         only tests with this in their names         (all)
#
#  Tier: clients
#  Needs: python3-boto3 awscli

# tests/e2e/scene.sh and tests/sqs/door.sh assign variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_sqs_examples stint-door
. tests/sqs/door.sh

"$PYTHON" -m unittest discover -s tests/sqs -k "${ONLY:-test}" 2>&1 | tee "$home/tests"
awk -f tests/e2e/unittest.awk "$home/tests"
