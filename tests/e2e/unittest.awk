#  Adds up logs of Python's unittest, and prints "N passed, N failed, N skipped".
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: awk -f tests/e2e/unittest.awk LOG...
#
#  A log without a summary counts as a failure. Exits with 1 if a test failed, or if none ran.

/^Ran [0-9]+ tests? in / { ran += $2; summaries++ }
/^(OK|FAILED) \(/ {
    for (at = split ($0, words, /[(=), ]+/); at > 1; at--) counts [words [at - 1]] += words [at]
}
END {
    failed = counts ["failures"] + counts ["errors"]
    passed = ran - failed - counts ["skipped"]  #  Too low if several subtests of a test failed
    failed += ARGC - 1 - summaries
    printf "%d passed, %d failed, %d skipped\n", (passed > 0 ? passed : 0), failed, counts ["skipped"]
    exit failed > 0 || ran == 0
}
