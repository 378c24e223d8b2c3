#!/bin/bash
#  Tests that the simulator detects all planted bugs that are not rare: see mutants.sh.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: mutants
#  Needs: cluster
#  Start: alone

cd "$(dirname "$0")/../.." || exit
exec make -s PACKAGES= B="$(realpath --relative-to=. "${STINT_BIN:-.build/release}")" \
    mutants MUTANT="${ONLY:---common}"
