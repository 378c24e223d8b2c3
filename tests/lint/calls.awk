#  Fails when a function calls one of a folder that its own may not use.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: nm -A OBJECT... | awk -v order=... -v features=... -v build=FOLDER \
#                               -f tests/lint/order.awk -f tests/lint/calls.awk
#
#  The variable "order" is explained in order.awk. A call is a symbol that one object file
#  needs and another defines; programs that define the same function each call their own. A
#  call through a function pointer or a copied declaration is therefore detected, too.

#  Returns the first folder of the source: "client" for client/door.

function program_of (folder) {
    sub (/\/.*/, "", folder)
    return folder
}

{
    object = substr ($1, length (build) + 2)
    sub (/:.*/, "", object)
    if ($(NF - 1) == "U")
        needs [object, $NF]
    else if ($(NF - 1) ~ /^[A-Z]$/)
        home [$NF] = home [$NF, program_of(layer_of(object))] = layer_of(object)
}

END {
    for (pair in needs) {
        split (pair, part, SUBSEP)
        if (!(part [2] in home))
            continue
        mine = layer_of(part [1])
        own = part [2] SUBSEP program_of(mine)
        theirs = own in home ? home [own] : home [part [2]]
        if ((mine, theirs) in may_use)
            continue
        file = part [1]
        sub (/o$/, "c", file)
        print file ": calls " part [2] " of " theirs ", which " mine " may not use"
        bad = 1
    }
    exit bad
}
