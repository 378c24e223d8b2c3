#!/bin/bash
#  Runs the unit tests.
#  SPDX-License-Identifier: MPL-2.0
#
#    ONLY    pattern for the SUITE/NAME of the tests, such as 'store/*'    (all)
#
#  Tier: main sanitize
#  Needs: tzdata

exec "${STINT_BIN:-.build/release}/check" --filter "${ONLY:-*}"
