#!/bin/sh
#  nightly: loads two tables at the same time, and then makes a report
#  SPDX-License-Identifier: MPL-2.0
set -e
stint step users -- ./load users > /dev/null &
stint step orders -- ./load orders > /dev/null &
wait
stint step report -- ./report "$1"
