#!/bin/bash
#  Runs the unit tests that mount file systems or act as other users.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: system sanitize
#  Needs: root mounts

exec "${STINT_BIN:-.build/release}/check" --root --filter "${ONLY:-*}"
