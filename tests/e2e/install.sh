#!/bin/bash
#  Installs software of other projects into .build, where the next run finds it.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after scene.sh:   . tests/e2e/install.sh

#  The variables are those of scene.sh.
# shellcheck disable=SC2154

export PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_ROOT_USER_ACTION=ignore
python_version=$(< .python-version)

#  Runs "COMMAND FOLDER NAME..." with an empty folder, unless the folder has these names from an
#  earlier run: install_once COMMAND FOLDER NAME...
install_once ()
{
    [ "$(cat "$2/installed" 2> /dev/null)" != "${*:3}" ] || return 0
    echo "installing into $2: ${*:3}" >&2
    rm -rf "$2"
    mkdir -p "$2"
    "$@" > "$home/install.log" 2>&1 || fail "the installation of ${*:3}"
    echo "${*:3}" > "$2/installed"
}

#  Creates a virtual environment of Python $python_version with packages from PyPI:
#  with_pip FOLDER NAME...
with_pip ()
{
    "python$python_version" -m venv "$1" && "$1/bin/python" -m pip install "${@:2}"
}

#  Fills FOLDER/programs with packages from conda-forge: with_conda FOLDER NAME...
with_conda ()
{
    micromamba create --quiet --yes --root-prefix "$1/cache" --prefix "$1/programs" \
        --override-channels --channel conda-forge "${@:2}" && rm -rf "$1/cache"
}

#  Fills FOLDER/node_modules: with_npm FOLDER NAME...
with_npm ()
{
    npm install --no-audit --no-fund --prefix "$@"
}

#  Puts the Python package of a tree into a folder, with its bytecode:
#  install_stint PYTHON TREE FOLDER
install_stint ()
{
    "$1" -m pip install --no-index --no-deps --target "$3" "$2/client/python" \
        > "$home/install.log" 2>&1 || fail "the installation of $2/client/python"
}
