#  Fails if a function is too long.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: awk -f tests/lint/length.awk FILE...
#
#  A function is found by its braces: in files formatted by clang-format, only the opening
#  and closing brace of a function stand alone in the first column.

BEGIN { function_max = 60 }

FNR == 1 {
    name = ""
    start = 0
}

/^[A-Za-z_][A-Za-z_0-9]* \(/ { name = $1 }

/^\{$/ { start = FNR }

/^\}$/ {
    if (start && FNR - start > function_max) {
        printf "%s:%d: %s has %d lines, more than %d\n", \
            FILENAME, start, name, FNR - start, function_max
        bad = 1
    }
    start = 0
}

END { exit bad }
