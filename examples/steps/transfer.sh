#!/bin/sh
#  transfer: never sends money twice; if nobody knows whether it was sent, a person decides
#  SPDX-License-Identifier: MPL-2.0
set -e
stint step transfer --at-most-once -- ./transfer "$1"
