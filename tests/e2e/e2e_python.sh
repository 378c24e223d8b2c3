#!/bin/bash
#  Installs the Python package as users do, and tests the installed one.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs       (.build/release)
#    ONLY         only tests with this in their names   (optional)
#
#  Tier: clients
#  Start: first

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_python
root=$PWD
unset PYTHONPATH STINT_KEY_FILE
export PYTHONDONTWRITEBYTECODE=1 PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1 STINT_BIN=$bin

#  Installs the package from a source, outside the checkout and without a network. Git has the
#  last commit; from the other sources the files must be those of the checkout.
install ()
{
    (cd "$home" && "$PYTHON" -m pip --python "$run" install --no-index --force-reinstall \
        --no-deps "$1") > "$home/pip.log" 2>&1 || fail "pip install $1"
    (cd "$home" && "$run" -c 'import stint, sys
assert stint.__file__.startswith(sys.prefix), stint.__file__') || fail "import after $1"
    [ "${1#git}" != "$1" ] || diff -r -x __pycache__ client/python/stint \
        "$(echo "$home"/installed/lib/python3*/site-packages/stint)" > "$home/diff.log" ||
        fail "other files after $1"
}

if ! "$PYTHON" -m pip --version > /dev/null 2>&1; then
    echo 'skipped the installation: there is no pip' >&2
    export PYTHONPATH=$root/client/python
    run=$PYTHON
else
    #  The environment sees zmq and msgpack of the system, and has no pip of its own.
    "$PYTHON" -m venv --without-pip --system-site-packages "$home/installed" ||
        fail 'no environment'
    run=$home/installed/bin/python
    if git rev-parse HEAD > /dev/null 2>&1; then
        install "git+file://$root#subdirectory=client/python"
    fi
    install "$root/client/python"
    "$PYTHON" - "$home" > "$home/build.log" 2>&1 <<'END' || fail 'the archive of the sources is not built'
import sys
sys.path.insert(0, "client/python")
import backend
backend.build_sdist(sys.argv[1])
END
    install "$(echo "$home"/stint-*.tar.gz)"
fi

#  The test programs start brokers and workers of their own, and mostly wait for them. After a
#  failure the others still run to their end, because only they end what they have started.
declare -A tests=()
failed=''
for file in tests/python/test_*.py; do
    begin "$(basename "$file" .py)" "$run" "$file" ${ONLY:+-k "$ONLY"}
    tests[$file]=$last
done
for file in "${!tests[@]}"; do
    end "${tests[$file]}"
    [ "$code" -eq 0 ] || failed+=" $file"
done
[ -z "$failed" ] || fail "tests in$failed"
count=$(awk '/^Ran / { sum += $2 } END { print sum }' "$home"/test_*.log)
echo "the package is installed from a folder, git and an archive; $count tests"
