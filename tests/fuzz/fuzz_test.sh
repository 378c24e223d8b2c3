#!/bin/bash
#  Runs each fuzz target with a fixed seed and a fixed number of inputs.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: sanitize

FUZZ=${ONLY:-} SEED=${SEED:-1} REPEATABLE=yes TOGETHER=1 exec "$(dirname "$0")/fuzz.sh" .build/fuzz
