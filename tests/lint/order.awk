#  Reads the order of the layers, for layers.awk and calls.awk.
#  SPDX-License-Identifier: MPL-2.0
#
#  The variable "order" has lines of folders, separated by commas. A file may use its own
#  folder, and those that stand before it in a line.
#
#  The folders in the variable "features" cut across the layers beside them. A file there belongs
#  to the layer with which its name begins: apply, policy, query (also explain) or commands. All
#  others belong to state.

BEGIN {
    lines = split (order, line, ",")
    for (i = 1; i <= lines; i++) {
        folders = split (line [i], folder, " ")
        for (j = 1; j <= folders; j++) {
            known [folder [j]] = 1
            for (k = 1; k <= j; k++)
                may_use [folder [j], folder [k]] = 1
        }
    }
    for (i = split (features, folder, " "); i > 0; i--)
        is_feature [folder [i]] = 1
}

function folder_of (path) {
    sub (/\/[^\/]*$/, "", path)
    return path
}

#  Returns the folder that stands for a file in the order.

function layer_of (path,    parent, name) {
    parent = folder_of(path)
    if (!(parent in is_feature))
        return parent
    name = substr (path, length (parent) + 2)
    sub (/[_.].*/, "", name)
    sub (/^explain$/, "query", name)
    return folder_of(parent) "/" (name ~ /^(apply|policy|query|commands)$/ ? name : "state")
}
