#!/bin/bash
#  Runs the releases' tests of the Node package on the present one.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs             (.build/release)
#    FULL         yes: also the tests that a newer version has word for word
#
#  Tier: clients
#  Needs: history git nodejs npm node-typescript node-tweetnacl esbuild tzdata registry

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh released_node
. tests/released/releases.sh

run_old_scripts e2e_node
