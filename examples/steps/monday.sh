#!/bin/sh
#  monday: makes a report next Monday at nine, and holds no worker until then
#  SPDX-License-Identifier: MPL-2.0
set -e
stint step monday --at '0 9 * * mon' --zone Europe/Berlin > /dev/null
stint step report -- ./report "$1"
