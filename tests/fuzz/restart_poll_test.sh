#!/bin/bash
#  Tests that the timer of libFuzzer does not make a fuzz target with sockets fail.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: sanitize

cd "$(dirname "$0")/../.." || exit

#  The fuzzer ignores the signal until it has installed its handler.
trap '' ALRM
.build/fuzz/fuzz_zap -seed=1 -runs=200000 -artifact_prefix=.build/fuzz/signals- &
fuzzer=$! signals=0
while kill -ALRM $fuzzer 2> /dev/null; do
    signals=$((signals + 1))
    sleep 0.001
done
wait $fuzzer && echo "fuzz_zap has answered each request during $signals signals"
