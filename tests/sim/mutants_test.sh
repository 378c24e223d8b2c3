#!/bin/bash
#  Tests that the simulator detects each planted bug at its seed: see mutants.sh.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: mutants
#  Needs: cluster

cd "$(dirname "$0")/../.." || exit
exec make -s PACKAGES= B="$(realpath --relative-to=. "${STINT_BIN:-.build/release}")" \
    mutants MUTANT="${ONLY:-}"
