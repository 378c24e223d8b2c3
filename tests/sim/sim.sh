#!/bin/bash
#  Simulates a fixed sample of worlds, and the seeds of all planted bugs, on the true code.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/sim/sim.sh [--list]            --list only prints the seeds
#
#  Tier: main
#  Needs: cluster

set -euo pipefail
cd "$(dirname "$0")/../.."

sim=${STINT_BIN:-.build/release}/sim
table=${MUTANTS_TABLE:-tests/sim/mutants.table}

#  The sample guards against no particular bug. A regression belongs in mutants.table.
sample=(
    {1..200}
    256 896 1402 1488 1752 5402 6738 10404 13549 13674 15599 34668 50524 100546 101481 101976
    102523 107024 107962 108776 701665 702664 704672 47967982 150622790 206896625 441482018
    441491440 441520152 441522073 441522484 441530522 441532725 441540194 441547582 441554274
    441556276 441572095 441587821 441588506 441611648 441634267 441649867 491108314
)

seeds=$({
    printf '%s\n' "${sample[@]}"
    awk '/^[^-+#]/ && $3 ~ /^[0-9]+$/ { print $3 }' "$table"
} | sort -nu)
[ "${1:-}" != --list ] || { echo "$seeds"; exit; }

#  Each world has a process of its own, as it has with a planted bug.
for seed in $seeds; do
    said=$("$sim" --processes 1 --seed "$seed" --seeds 1) && continue
    echo "$said"
    awk -v seed="$seed" '/^[^-+#]/ && $3 == seed { print FILENAME ":" FNR ": " $0 }' "$table"
    echo "sim: FAILED: seed $seed"
    exit 1
done
echo "$(wc -l <<< "$seeds") simulated worlds, no guarantee broken"
