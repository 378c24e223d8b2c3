#!/bin/sh
#  poll: submits a file to another system, and looks after each --backoff whether it is ready
#  SPDX-License-Identifier: MPL-2.0
set -e
ticket=$(stint step submit -- ./submit "$1")
./finished "$ticket" > /dev/null || exit 75
echo "$ticket"
