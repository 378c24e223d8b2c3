#!/bin/sh
#  Chooses the interpreters and compilers for the tests, and the limit that detects hangs.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: . tests/tools.sh
#
#  tests/packages.sh and the tests both read this file, so they agree. The compilers and Node are
#  the first in $PATH. Debian's modules are visible only to Debian's interpreters, so folders with
#  other interpreters move to the end. Setting PYTHON chooses another Python, whose modules the user
#  installs.

#  Prints $PATH in that order.
debian_interpreters_first ()
(
    IFS=: first='' last=''
    set -f
    for folder in $PATH; do
        for name in python3 ruby php perl lua5.4; do
            if [ -x "$folder/$name" ] && [ "$folder" != /usr/bin ]; then
                last=$last:$folder
                continue 2
            fi
        done
        first=$first:$folder
    done
    echo "${first#:}${first:+:}/usr/bin$last"
)

if command -v apt-get > /dev/null; then
    PATH=$(debian_interpreters_first)
    PYTHON=${PYTHON:-/usr/bin/python3}
fi
PYTHON=$(command -v "${PYTHON:-python3}" || echo "${PYTHON:-python3}")
case $PYTHON in /*) ;; */*) PYTHON=$PWD/$PYTHON ;; esac

#  The examples of the manual call python3 by its name. Servers are in /usr/sbin.
case $PYTHON in /usr/bin/*) ;; /*) PATH=${PYTHON%/*}:$PATH ;; esac
export PYTHON PATH="$PATH:/usr/sbin" PYTHONNOUSERSITE=1 PYTHONDONTWRITEBYTECODE=1
unset PYTHONHOME PYTHONPATH

#  Each test has a home folder of its own, in which rustup would find no compiler.
export RUSTUP_HOME="${RUSTUP_HOME:-${HOME:-}/.rustup}"

#  Seconds after which a test that waits for something fails.
export TEST_TIMEOUT="${TEST_TIMEOUT:-180}"

#  A slow sync on a busy machine must not count as a stalled disk.
export STINT_STORE_STALL_AFTER=1h
