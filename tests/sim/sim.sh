#!/bin/bash
#  Runs the simulator with the fixed seeds of seeds.table.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: main
#  Needs: cluster

set -euo pipefail
cd "$(dirname "$0")/../.."

total=0
while read -r first count _; do
    "${STINT_BIN:-.build/release}/sim" --processes 1 --seed "$first" --seeds "$count"
    total=$((total + count))
done < <(grep '^[0-9]' tests/sim/seeds.table)
[ "$total" -gt 0 ] || { echo 'sim: FAILED: seeds.table has no seeds'; exit 1; }
echo "$total simulated worlds, no guarantee broken"
