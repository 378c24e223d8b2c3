#!/bin/sh
#  order: charges a card, and does not charge it again if the mail fails
#  SPDX-License-Identifier: MPL-2.0
set -e
receipt=$(stint step charge -- ./charge "$1")
stint step mail -- ./mail "$1" "$receipt"
