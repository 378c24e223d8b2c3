#  Fails unless the files that call each other are exactly those that the manual lists.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: nm -A OBJECT... | awk -v build=FOLDER -f tests/lint/cycles.awk - PAGE SOURCE...
#
#  A source and its header are one module. A module calls another one if it needs a symbol or
#  uses an inline function that the other defines. A cycle is a strongly connected component of
#  these calls (Tarjan, 1972). Each row of the table "Files | Reason" in the page lists one
#  cycle, by the ends of the paths of its modules.

#  Returns the first folder of a module: "client" for client/door/main.

function program_of (module) {
    return substr (module, 1, index (module, "/") - 1)
}

function add_call (from, to, name) {
    if (from == to || (from, to) in symbol)
        return
    symbol [from, to] = name
    callee [from, ++callees [from]] = to
}

function wrong (text) {
    print text
    bad = 1
}

#  Returns true if a row of the table names exactly the modules from stack [first] on.

function is_row (row, first,    names, count, at, i, found) {
    count = split (listed [row], names, ", ")
    for (at = first; at <= top; at++) {
        for (i = 1; i <= count; i++)
            found += stack [at] ~ "/" names [i] "$"
    }
    return found == count && count == top - first + 1
}

function judge (first,    row, from, to) {
    for (row in listed) {
        if (is_row(row, first)) {
            delete listed [row]
            return
        }
    }
    wrong("these files call each other; break the cycle, or give the reason in " page ":")
    for (from = first; from <= top; from++) {
        for (to = first; to <= top; to++) {
            if ((stack [from], stack [to]) in symbol)
                print "  " stack [from] " calls " symbol [stack [from], stack [to]] " of " stack [to]
        }
    }
}

#  Returns the earliest visit of a module on the stack that a module reaches.

function visit (module,    first, earliest, i, to, reached) {
    first = ++top
    stack [top] = module
    earliest = visited [module] = ++visits
    for (i = 1; (module, i) in callee; i++) {
        to = callee [module, i]
        reached = to in done ? earliest : to in visited ? visited [to] : visit(to)
        if (reached < earliest)
            earliest = reached
    }
    if (earliest < visited [module])
        return earliest
    if (top > first)
        judge(first)
    while (top >= first)
        done [stack [top--]]
    return earliest
}

FNR == 1 {
    kind = FILENAME ~ /[.]md$/ ? "page" : FILENAME ~ /[.][ch]$/ ? "source" : "symbols"
    mine = substr (FILENAME, 1, length (FILENAME) - 2)
}

kind == "symbols" {
    mine = substr ($1, length (build) + 2)
    sub (/[.]o:.*/, "", mine)
    if ($(NF - 1) == "U")
        needs [mine, $NF]
    else if ($(NF - 1) ~ /^[A-Z]$/)
        home [$NF] = home [$NF, program_of(mine)] = mine
}

kind == "page" {
    page = FILENAME
    table = $0 == "| Files | Reason |" || (table && /^[|]/)
    if (table && match ($0, /^[|] `[^|]*` /)) {
        listed [FNR] = substr ($0, 3, RLENGTH - 3)
        gsub (/`/, "", listed [FNR])
    }
}

kind == "source" {
    if (defines)
        inline_home [$1] = mine
    defines = /^static inline [^(]*$/ && FILENAME ~ /h$/
    sub (/\/\/.*/, "")
    for (i = 2; i <= NF; i++) {
        if ($i ~ /^[(]/ && match ($(i - 1), /[a-z0-9_]+$/))
            uses [mine, substr ($(i - 1), RSTART)]
    }
}

END {
    for (pair in needs) {
        split (pair, part, SUBSEP)
        own = part [2] SUBSEP program_of(part [1])
        if (part [2] in home)
            add_call(part [1], own in home ? home [own] : home [part [2]], part [2])
    }
    for (pair in uses) {
        split (pair, part, SUBSEP)
        if (part [2] in inline_home)
            add_call(part [1], inline_home [part [2]], part [2])
    }
    for (module in callees) {
        if (!(module in visited))
            visit(module)
    }
    for (row in listed)
        wrong(page ":" row ": no cycle has exactly the files " listed [row])
    exit bad
}
