#!/bin/sh
#  agent: lets a model use tools until it has an answer, and pays for each thought once
#  SPDX-License-Identifier: MPL-2.0
set -e
talk=$1
for n in $(seq 50); do
    thought=$(stint step "think-$n" -- ./think "$talk")
    case $thought in answer*) break ;; esac
    talk="$talk $thought $(stint step "tool-$n" -- ./tool "$thought")"
done
echo "$talk $thought"
