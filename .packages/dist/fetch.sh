#!/bin/bash
#  Downloads from Debian what make dist compiles with and bundles. It installs nothing.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: .packages/dist/fetch.sh FOLDER amd64|arm64
#
#    DEBIAN_MIRROR    a server of Debian's packages     (that of this system)
#
#  FOLDER/packages/NAME gets the files of each binary package, FOLDER/root those of all of them, and
#  FOLDER/sources/NAME each source package, with Debian's patches. Each NAME has a file NAME.origin
#  beside it, with the name and version of its source package.

set -euo pipefail

#  The libraries of Debian 12 use nothing of glibc after 2.34, except for the functions in arc4random.c.
BINARIES=(libc6 libc6-dev linux-libc-dev libgcc-s1 libgcc-12-dev libstdc++-12-dev gcc-12-base
    libsodium23 libsodium-dev liblmdb0 liblmdb-dev libxxhash0 libxxhash-dev libmsgpackc2 libmsgpack-dev
    libjansson4 libjansson-dev libnettle8 nettle-dev liblz4-1 liblz4-dev zlib1g zlib1g-dev
    libdeflate0 libdeflate-dev libbz2-1.0 libbz2-dev liblzma5 liblzma-dev libzstd1 libzstd-dev
    libmicrohttpd12 libmicrohttpd-dev libgnutls30 libgnutls28-dev libp11-kit0 libffi8 libidn2-0
    libunistring2 libtasn1-6 libhogweed6 libgmp10 libuv1 libuv1-dev libexpat1-dev
    libraft0/bookworm-backports libraft-dev/bookworm-backports)

#  Debian's builds of these would bring Kerberos, LDAP, PGM, NORM and systemd with them.
SOURCES=(zeromq3 czmq curl)

folder=$(realpath -m "$1") architecture=$2

#  Prints the server that this system uses for a part of Debian: server LABEL
server ()
{
    # shellcheck disable=SC2016
    apt-get indextargets --format '$(REPO_URI)' "Label: $1" | sed -n 1p
}

#  Gives apt sources and lists of its own, so that those of the system stay as they are.
configure_apt ()
{
    local main=${DEBIAN_MIRROR:-$(server Debian)} security signed
    if [ -z "$main" ]; then
        echo 'stint: apt knows no server of Debian; run apt-get update, or set DEBIAN_MIRROR' >&2
        exit 1
    fi
    security=${main%/}-security
    signed='[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]'
    mkdir -p "$folder/apt/lists/partial" "$folder/apt/none"
    cat > "$folder/apt/sources.list" << END
deb $signed $main bookworm main
deb $signed $main bookworm-backports main
deb $signed $security bookworm-security main
deb-src $signed $main trixie main
deb-src $signed $security trixie-security main
END
    options=(-qq -o "Dir::Etc::SourceList=$folder/apt/sources.list" -o "Dir::Etc::SourceParts=$folder/apt/none"
        -o "Dir::Etc::PreferencesParts=$folder/apt/none" -o "Dir::State::Lists=$folder/apt/lists"
        -o Dir::State::Status=/dev/null -o "Dir::Cache=$folder/apt" -o Dir::Cache::pkgcache=packages.bin
        -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture"
        -o "APT::Sandbox::User=$(id -un)" -o Acquire::Languages=none -o Acquire::Retries=3)
    apt-get "${options[@]}" --error-on=any update
}

unpack_binaries ()
{
    local file name link
    mkdir -p "$folder/packages" "$folder/root/usr/lib"
    ln -s usr/lib "$folder/root/lib"
    cd "$folder/packages"
    apt-get "${options[@]}" download "${BINARIES[@]}"
    for file in *.deb; do
        name=${file%%_*}
        dpkg-deb -x "$file" "$name"
        # shellcheck disable=SC2016
        dpkg-deb -W --showformat '${source:Package} ${source:Version}\n' "$file" > "$name.origin"
        tar -c -C "$name" . | tar -x --keep-directory-symlink -C "$folder/root"
    done
    #  An absolute link would lead to the libraries of this system.
    find "$folder/root" -lname '/*' | while read -r link; do
        ln -sfnr "$folder/root$(readlink "$link")" "$link"
    done
}

unpack_sources ()
{
    local name
    mkdir -p "$folder/sources"
    cd "$folder/sources"
    apt-get "${options[@]}" source --only-source --download-only "${SOURCES[@]}"
    for name in "${SOURCES[@]}"; do
        dpkg-source -q --no-check -x "$name"_*.dsc "$name"
        echo "$name $(dpkg-parsechangelog -l "$name/debian/changelog" -S Version)" > "$name.origin"
    done
}

rm -rf "$folder"/{packages,root,sources}
configure_apt
unpack_binaries
unpack_sources
