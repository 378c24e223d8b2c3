#!/bin/bash
#  Runs the releases' tests of the HTTP API on the present programs.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs             (.build/release)
#    FULL         yes: also the tests that a newer version has word for word
#    ONLY         only tests with this in their names   (optional)
#
#  Tier: clients
#  Needs: history git cluster curl python3-boto3 python3-jsonschema openapi-specification
#  Needs: golang-go default-jdk-headless

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh released_http
. tests/released/releases.sh

run_old_scripts e2e_http e2e_http_workers e2e_leases
