#!/bin/bash
#  Provides msgspec, which typed apps need, from Debian alone.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after scene.sh, in a script that needs curl and python3-dev:   . tests/e2e/msgspec.sh
#
#  Sets $msgspec to a folder for Python's path. Debian 12 has no package of msgspec, so unless
#  $PYTHON has the module, it is compiled from the source package of Debian 13. That is the oldest
#  version that stint supports.

#  The variables are those of scene.sh.
# shellcheck disable=SC2154

. tests/e2e/install.sh

#  Compiles the module: with_debian_source FOLDER PATH-ON-THE-SERVER SHA-256
with_debian_source ()
{
    local server headers
    # shellcheck disable=SC2016
    server=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
    headers=$("$PYTHON" -c 'import sysconfig; print(sysconfig.get_path("include"))')
    curl --fail --silent --show-error --location --retry 3 -o "$1/source.tar.gz" "${server%/}/$2" &&
        sha256sum --check <<< "$3 $1/source.tar.gz" &&
        tar -C "$1" -xzf "$1/source.tar.gz" --strip-components 1 --wildcards '*/msgspec' &&
        cc -shared -fPIC -I "$headers" -o "$1/msgspec/_core.so" "$1/msgspec/_core.c"
}

if "$PYTHON" -c 'import msgspec' 2> /dev/null; then
    msgspec=$("$PYTHON" -c 'import msgspec; print(msgspec.__path__[0].rpartition("/")[0])')
else
    mkdir -p .build
    msgspec=$PWD/.build/msgspec-$("$PYTHON" -c 'import sys; print(sys.implementation.cache_tag)')
    {
        flock 9
        install_once with_debian_source "$msgspec" \
            pool/main/p/python-msgspec/python-msgspec_0.19.0.orig.tar.gz \
            a58464c1cf3579ec32906992e1da6475f93951065e3818ac6b7db50aaa207e40
    } 9> "$msgspec.lock"
fi
