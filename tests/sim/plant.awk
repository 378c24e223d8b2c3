#  Reads a table of planted bugs, checks its rows, and writes the changed source files.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: awk [-v only='NAME...'] [-v folder=FOLDER] -f tests/sim/plant.awk TABLE
#
#  Prints NAME SEED PROMISE for each bug, with the seed 0 if its row has none, and writes its
#  source file to FOLDER/NAME.c. Fails if a name is unknown or repeated, or if the quoted lines
#  do not occur exactly once.

function wrong (name, text) {
    printf "WRONG   %s: %s\n", name, text > "/dev/stderr"
    bad = 1
}

function trim (text) {
    sub (/^[ \t]+/, "", text)
    sub (/[ \t]+$/, "", text)
    return text
}

#  Reads the file of the current row, and indexes the numbers of its lines by their text.
function load (    text, at) {
    while ((getline text < file) > 0) {
        source [file, ++at] = text
        text = trim(text)
        numbers [file, text] = numbers [file, text] " " at
    }
    close (file)
    lines [file] = at
}

#  Returns the number of the first quoted line, or 0 unless the lines occur exactly once.
function locate (    starts, each, at, found, first) {
    split (numbers [file, old [1]], starts)
    for (each in starts) {
        for (at = 1; at < olds && trim(source [file, starts [each] + at]) == old [at + 1]; at++)
            continue
        if (at == olds) {
            found++
            first = starts [each]
        }
    }
    return found == 1 ? first : 0
}

function write (first, copy,    at) {
    for (at = 1; at <= lines [file]; at++) {
        if (at == first)
            printf "%s", replacement > copy
        if (at < first || at >= first + olds)
            print source [file, at] > copy
    }
    close (copy)
}

function finish (    first) {
    if (name == "" || (only != "" && !index (" " only " ", " " name " ")))
        return
    if (!(file in lines))
        load()
    first = locate()
    if (!first)
        wrong(name, "its lines do not occur exactly once in " file)
    else if (folder != "")
        write(first, folder "/" name ".c")
    print name, seed, promise
}

/^(#|$)/ { next }
/^-/ { old [++olds] = trim(substr ($0, 2)); next }
/^[+]/ { replacement = replacement substr ($0, 3) "\n"; next }

{
    finish()
    name = $1
    file = $2
    seed = olds = 0
    replacement = $1 = $2 = ""
    if ($3 ~ /^[0-9]+$/) {
        seed = $3
        $3 = ""
    }
    promise = trim($0)
    if (rows [name]++)
        wrong(name, "two rows have this name")
}

END {
    finish()
    split (only, wanted)
    for (each in wanted) {
        if (!(wanted [each] in rows))
            wrong(wanted [each], "no row has this name")
    }
    exit bad
}
