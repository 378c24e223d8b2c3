#!/bin/bash
#  Runs the last release's tests of the HTTP API on the present programs.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs             (.build/release)
#    ONLY         only tests with this in their names   (optional)
#
#  Tier: clients
#  Needs: history git cluster curl python3-boto3 python3-jsonschema openapi-specification

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh released_http
. tests/released/releases.sh

run_old_scripts e2e_http e2e_leases
