#  Fails if a file includes a header that its folder may not use.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: awk -v order=... -v features=... -v pure=FOLDERS -v installed=HEADERS \
#             -f tests/lint/order.awk -f tests/lint/layers.awk FILE...
#
#  order.awk explains which folders a file may use; tests and examples may use all. Function
#  calls between folders are checked by calls.awk.
#
#  Files of the folders in "pure" must not include the headers of clocks, sockets, files and
#  threads. If stint has a wrapper for a library, only the wrapper may include the header of
#  the library. Project headers are included with their path from the top of the tree. Only the
#  installed headers, which end up in one folder, include each other without a path.

BEGIN {
    if (order == "" || pure == "") {
        print "layers: -v order=... or -v pure=... is missing"
        bad = 1
        exit
    }
    folders = split (pure, folder, " ")
    for (i = 1; i <= folders; i++)
        is_pure [folder [i]] = 1
    impure = "^(zmq|czmq|lmdb|time|unistd|stdio|pthread|threads|signal|poll|fcntl|dirent|" \
             "netdb|sys/.*|arpa/.*|netinet/.*)[.]h$"
    for (i = split (installed, headers, " "); i > 0; i--) {
        is_installed [headers [i]] = 1
        path [substr (headers [i], length (folder_of(headers [i])) + 2)] = headers [i]
    }
}

function wrong (text) {
    printf "%s:%d: %s\n", FILENAME, FNR, text
    bad = 1
}

FNR == 1 {
    mine = layer_of(FILENAME)
    free = mine ~ /^(tests|examples)(\/|$)/
    clean = mine in is_pure \
            || FILENAME ~ /^common\/.*\/stint_(list|heap|map|index|peer|pack|wire)[.]/
    if (!free && !(mine in known))
        wrong("the order of the folders in the Makefile has no " mine)
}

free { next }

/^[ \t]*#[ \t]*include[ \t]*"/ {
    split ($0, part, "\"")
    theirs = layer_of(FILENAME in is_installed ? path [part [2]] : part [2])
    if (!(theirs in known) && !(FILENAME in is_installed))
        wrong("include " part [2] " with its path, from a folder of the product")
    else if (mine in known && !((mine, theirs) in may_use))
        wrong(mine " may not include " part [2])
}

/^[ \t]*#[ \t]*include[ \t]*</ {
    split ($0, part, /[<>]/)
    header = part [2]
    if (clean && header ~ impure)
        wrong("a pure file may not include <" header ">")
    if (header ~ /^lmdb/ && FILENAME !~ /(^|\/)(store_lmdb[a-z_]*|lmdb_file)[.][ch]$/)
        wrong("only the LMDB engine may include <" header ">")
    if (header ~ /^raft[.]/ && FILENAME !~ /broker\/cluster\/raft\//)
        wrong("only a replica may include <" header ">")
    if (header ~ /^msgpack/ && FILENAME !~ /(^|\/)stint_pack[.][ch]$/)
        wrong("only stint_pack may include <" header ">")
}

END { exit bad }
