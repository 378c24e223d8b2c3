#!/bin/sh
#  crawl: fetches the URLs in a file, and goes on at the line that it has reached
#  SPDX-License-Identifier: MPL-2.0
set -e
count=$(stint checkpoint line)
tail -n "+$((count + 1))" "$1" | while read -r url; do
    ./fetch "$url" < /dev/null > /dev/null
    count=$((count + 1))
    stint checkpoint line "$count"
done
