#!/bin/sh
#  Chooses the interpreters and compilers for the tests, and the limit that detects hangs.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: . tests/tools.sh
#
#  tests/packages.sh and the tests both read this file, so they agree. Debian's modules are
#  visible only to Debian's Python, Go, Rust, Java and Node; these therefore come first in
#  $PATH. Setting PYTHON chooses another Python, whose modules the user installs.

if command -v apt-get > /dev/null; then
    PATH=/usr/bin:$PATH
    PYTHON=${PYTHON:-/usr/bin/python3}
    unset GOROOT JAVA_HOME RUSTC RUSTUP_TOOLCHAIN
fi
PYTHON=$(command -v "${PYTHON:-python3}" || echo "${PYTHON:-python3}")
case $PYTHON in /*) ;; */*) PYTHON=$PWD/$PYTHON ;; esac

#  The examples of the manual call python3 by its name. Servers are in /usr/sbin.
case $PYTHON in /*) PATH=${PYTHON%/*}:$PATH ;; esac
export PYTHON PATH="$PATH:/usr/sbin" PYTHONNOUSERSITE=1 PYTHONDONTWRITEBYTECODE=1
unset PYTHONHOME PYTHONPATH

#  Seconds after which a test that waits for something fails.
export TEST_TIMEOUT="${TEST_TIMEOUT:-180}"

#  A slow sync on a busy machine must not count as a stalled disk.
export STINT_STORE_STALL_AFTER=1h
