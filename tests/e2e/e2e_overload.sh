#!/bin/bash
#  A short run of tests/chaos/soak.sh: overload, slow and hostile peers, 2000 workers.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#
#  Tier: system
#  Start: alone

cd "$(dirname "$0")/../.." || exit
SOAK_NAME=e2e_overload SOAK_SECONDS=0 exec bash tests/chaos/soak.sh
