#!/bin/sh
#  Starts the test runner with the Python of the tests; tests/run.sh --help explains it.
#  SPDX-License-Identifier: MPL-2.0

cd "$(dirname "$0")/.." || exit
. tests/tools.sh
exec "$PYTHON" tests/run.py "$@"
