#  Writes the manual page of a public header, in mdoc(7).
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: awk -v date='.Dd December 22, 2026' -v examples=FILE -f common/docs/tools/manual.awk HEADER
#
#  The page has the comments and declarations of the header in their order. A comment belongs
#  to the declarations that follow it without an empty line between them, and an indented part
#  of a comment is shown as it is. A line that this script does not understand is an error, so
#  that no declaration is missing from a page. The section NAME lists all functions, and `make
#  install` creates a link for each. EXAMPLES is the header's section of the Markdown FILE.

function trim (text) {
    gsub (/^ +| +$/, "", text)
    return text
}

function put (line) {
    body = body line "\n"
}

#  Returns a line that roff takes for text.
function plain (line) {
    gsub (/\\/, "&e", line)
    while (match (line, /`[^`]*`/))
        line = substr (line, 1, RSTART - 1) "\\fI" substr (line, RSTART + 1, RLENGTH - 2) "\\fP" \
               substr (line, RSTART + RLENGTH)
    return (line ~ /^[.']/ ? "\\&" : "") line
}

#  Returns a text as one argument of a macro.
function quoted (text) {
    gsub (/"/, "\\(dq", text)
    return "\"" trim(text) "\""
}

#  Writes a paragraph with a line for each sentence. The explanation of a status begins a line
#  of the page.
function put_paragraph (text,    count, sentences, at) {
    gsub (/[.] +/, ".\n", text)
    count = split (text, sentences, "\n")
    for (at = 1; at <= count; at++) {
        if (at > 1 && sentences [at] ~ /^STINT_(OK|ERR_[A-Z_]+):/)
            put(".br")
        put(plain(sentences [at]))
    }
}

#  Writes a comment, whose lines are separated by line feeds.
function put_comment (text,    count, blocks, at) {
    sub (/\n+$/, "", text)
    count = split (text, blocks, /\n\n+/)
    for (at = 1; at <= count; at++) {
        if (blocks [at] ~ /^  /)
            put(".Bd -literal\n" plain(blocks [at]) "\n.Ed")
        else {
            if (at > 1)
                put(".Pp")
            gsub (/\n */, " ", blocks [at])
            put_paragraph(blocks [at])
        }
    }
}

#  Begins the entry of a declaration. Declarations that share a comment share an entry.
function put_head (head) {
    if (!listing)
        put(".Pp\n.Bl -tag -width 4n -compact")
    else if (!declared)
        put(".Pp")
    put(".It " head)
    listing = declared = 1
}

#  Writes the comment that has been read: behind its declarations, or else outside the list.
function end_entry () {
    if (comment != "" && !declared) {
        put(listing ? ".El\n.Pp" : ".Pp")
        listing = 0
    }
    put_comment(comment)
    comment = ""
    declared = apart = divides = 0
}

#  Writes a function or the type of a function, from its text up to the last parenthesis.
function put_function (text,    typed, name, count, arguments, at, head) {
    gsub (/ +/, " ", text)
    typed = text ~ /^typedef/
    if (typed) {
        sub (/\(/, "", text)
        sub (/\)/, "", text)
    }
    match (text, /[a-z0-9_]+ \(/)
    name = substr (text, RSTART, RLENGTH - 2)
    head = "Ft " quoted(substr (text, 1, RSTART - 1)) " Fn " name
    count = split (substr (text, RSTART + RLENGTH), arguments, ",")
    for (at = 1; at <= count; at++)
        head = head " " quoted(arguments [at])
    put_head(head)
    if (!typed)
        names = names " ,\n.Nm " name
}

#  Adds the members that have been read to the list of their struct or enum. Members below a
#  comment share an entry.
function end_members (    at, head) {
    for (at = 1; at <= member_count; at++)
        head = head (at > 1 ? ", " : "") member [at]
    if (above != "" && member_count) {
        put(".It Li " quoted(head))
        put_comment(above)
    }
    for (at = 1; at <= member_count; at++) {
        if (above == "")
            put(".It Li " quoted(member [at]))
        else if (beside [at] != "")
            put(".br\n.Li " quoted(member [at]) " :")
        put_paragraph(beside [at])
    }
    above = ""
    member_count = 0
}

#  Reads a struct or an enum, whose name is in its last line, and writes it.
function read_type (kind,    before, members, code, text) {
    before = body
    body = ""
    while ((getline) > 0 && !/^}/) {
        code = text = $0
        sub (/\/\/.*/, "", code)
        text = trim(substr (text, length (code) + 3))
        code = trim(code)
        sub (/[,;]$/, "", code)
        if (code != "") {
            member [++member_count] = code
            beside [member_count] = text
        }
        else if (/^     /)
            beside [member_count] = beside [member_count] " " text
        else {
            if (member_count)
                end_members()
            above = above (text == "" ? "" : text "\n")
        }
    }
    end_members()
    members = body
    body = before
    sub (/;/, "")
    put_head("Vt " quoted(kind " " $2))
    end_entry()
    body = body ".Bl -tag -width 4n -compact\n" members ".El\n"
}

function print_example (    line, inside, in_code) {
    while ((getline line < examples) > 0) {
        if (line ~ /^## /) {
            inside = line == "## `" header "`"
            if (inside)
                print ".Sh EXAMPLES"
        }
        else if (inside && line ~ /^```/) {
            in_code = !in_code
            print (in_code ? ".Bd -literal" : ".Ed")
        }
        else if (inside && (in_code || line != ""))
            print plain(line)
    }
}

FNR == 1 {
    header = FILENAME
    sub (/.*\//, "", header)
    summary = $0
    sub (/^[^:]*: /, "", summary)
    next
}

FNR == 2 || /^#(endif|else|ifdef|include <)|^#define [A-Z_]*_H$|^struct [a-z_]*;/ { next }

/^#define STINT_EXPORT/ { comment = ""; next }

/^#ifndef/ { end_entry(); next }

/^#include "/ {
    gsub (/"/, "")
    others = others ".Xr " $2 " 3 ,\n"
    next
}

/^\/\/  ---/ { end_entry(); divides = 1; next }

/^\/\// {
    if (declared || apart)
        end_entry()
    if (comment != "" || NF > 1)
        comment = comment substr ($0, 5) "\n"
    next
}

#  An empty line may stand between a comment and its type.
/^$/ {
    if (declared || divides)
        end_entry()
    apart = comment != ""
    next
}

/^#define/ {
    text = $0
    if (sub (/^[^\/]*\/\/ */, "", text))
        comment = comment text
    sub (/ *\/\/.*/, "")
    put_head("Li " quoted($0))
    next
}

/^typedef (struct|enum) [{]/ { read_type($1 " " $2); next }

/^typedef struct [a-z_]* [a-z_]*;/ {
    sub (/;/, "")
    put_head("Vt " quoted($0))
    next
}

/^(STINT_EXPORT|static inline|typedef) / {
    text = $0
    last = /^static/ ? "^}" : ";"
    while ($0 !~ last && (getline) > 0)
        text = text " " $0
    sub (/^(STINT_EXPORT|static inline) +/, "", text)
    sub (/\) *[;{].*/, "", text)
    put_function(text)
    next
}

{
    printf "%s:%d: common/docs/tools/manual.awk does not understand this line\n", FILENAME, FNR > "/dev/stderr"
    exit failed = 1
}

END {
    if (failed)
        exit 1
    end_entry()
    sub (/^[.]Pp\n/, "", body)
    print ".\\\"  Generated from " header " by common/docs/tools/manual.awk"
    print date "\n.Dt " toupper (header) " 3\n.Os"
    print ".Sh NAME\n.Nm " header names "\n.Nd " summary
    print ".Sh SYNOPSIS\n.In " header "\n.Pp\nCompile and link with the flags of"
    print ".Ql pkg-config --cflags --libs stint ."
    printf ".Sh DESCRIPTION\n%s%s", body, listing ? ".El\n" : ""
    print_example()
    print ".Sh SEE ALSO\n.Xr stint 3 ,\n" others ".Xr stint-concepts 7"
}
