#!/bin/sh
#  pages: runs a task of the group "page" for each URL in a file, and prints their results
#  SPDX-License-Identifier: MPL-2.0
set -e
stint step pages --map page < "$1"
