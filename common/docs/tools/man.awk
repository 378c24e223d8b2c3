#  Rewrites a page of the manual as Markdown that reads well in a terminal.
#  SPDX-License-Identifier: MPL-2.0
#
#  The title becomes the NAME section, links become references to man pages, and tables become
#  definition lists, which fit any width. Comments and images are removed.

#  Returns "NAME(SECTION)" for a relative link to a page of the manual, or "".
function man_name(target,    path, line, word)
{
    if (target !~ /\.md$/) return ""
    path = FILENAME
    sub (/[^\/]*$/, "./" target, path)
    getline line < path
    close (path)
    split (line, word, /[ .:]/)
    return line ~ /^<!-- man / ? word [3] "(" word [4] ")" : ""
}

function reference(text, target,    name, bare)
{
    if (target ~ /^https?:/) return text " (" target ")"
    sub (/#.*/, "", target)
    if (target == "") return text
    name = man_name(target)
    if (name == "") {
        name = target
        if (!sub (/^\.\.\/\.\.\//, "", name)) sub (/^\.\./, "common", name)
    }
    bare = text
    gsub (/`/, "", bare)
    if (index (name, bare "(") == 1 || name == bare) return "`" name "`"
    return text " (`" name "`)"
}

function without_links(line,    done, link, middle)
{
    gsub (/!\[[^]]*\]\([^)]*\)/, "", line)
    while (match (line, /\[[^][]*\]\([^) ]+\)/)) {
        done = done substr (line, 1, RSTART - 1)
        link = substr (line, RSTART + 1, RLENGTH - 2)
        line = substr (line, RSTART + RLENGTH)
        middle = index (link, "](")
        done = done reference(substr (link, 1, middle - 1), substr (link, middle + 2))
    }
    return done line
}

#  Splits a table row into `cell`, and returns the number of cells.
function split_row(row, cell,    count, at)
{
    gsub (/\\\|/, SUBSEP, row)
    sub (/^\| */, "", row)
    sub (/ *\| *$/, "", row)
    count = split (row, cell, / *\| */)
    for (at = 1; at <= count; at++) gsub (SUBSEP, "|", cell [at])
    return count
}

#  In a table with more than two columns, cells are labelled with their column heading.
function print_row(row,    cell, at, text, label)
{
    split_row(row, cell)
    for (at = 2; at <= columns; at++) {
        if (cell [at] == "") continue
        label = columns > 2 && heading [at] !~ /^(Description|Meaning)?$/ ? "*" heading [at] "*: " : ""
        text = text " " label cell [at] (columns > 2 && cell [at] !~ /[.?]$/ ? "." : "")
    }
    print cell [1] (text == "" ? "" : "\n:" text) "\n"
}

NR == 1 {
    sub (/^<!-- man /, ""); sub (/\.[1378]: /, " - "); sub (/ -->$/, "")
    print "# NAME\n\n" $0 "\n"
    next
}
/^```/ { fenced = !fenced }
fenced { print; next }
/^<!--.*-->$/ { print ""; next }
{ $0 = without_links($0) }
/^\|[-:| ]*$/ && columns { next }
/^\|/ { if (columns) print_row($0); else columns = split_row($0, heading); next }
{ columns = 0 }
/^# / { print "# DESCRIPTION"; next }
/^##/ { $0 = substr ($0, 2); if (/^# / && !/`/) $0 = toupper ($0); gsub (/`/, "") }
{ print }

END { if (FILENAME !~ /README/) print "\n# MANUAL\n\n`stint-manual(7)` lists all pages." }
