#!/bin/sh
#  Starts the test runner with the Python of the tests; tests/run.sh --help explains it.
#  SPDX-License-Identifier: MPL-2.0

cd "$(dirname "$0")/.." || exit
. tests/tools.sh

#  Each script has a home directory of its own, but shares the user's cache.
BUILD_CACHE=$(tests/cache.sh --folder)
export BUILD_CACHE GOCACHE="${BUILD_CACHE:-$PWD/.build}/go"
exec "$PYTHON" tests/run.py "$@"
