#!/bin/bash
#  Runs the last release's tests of the Node package on the present one.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs             (.build/release)
#
#  Tier: clients
#  Needs: history git nodejs npm node-typescript node-tweetnacl esbuild tzdata registry

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh released_node
. tests/released/releases.sh

run_old_scripts e2e_node
