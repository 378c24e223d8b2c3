#!/bin/sh
#  Builds the Debian packages of this tree. It installs nothing and needs no network.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: .packages/build.sh FOLDER
#
#    DEBFULLNAME, DEBEMAIL   who builds the packages        (optional)
#    OBJECTS                 a build whose objects are used, so that only the linker runs; for
#                            tests, as they lack the flags of Debian   (optional)
#    REVISION                added to the version, as in ~rc1 or +local2    (optional)
#
#  The packages are built in a copy of the sources, because Debian's tools expect a folder
#  debian/ at the top. They end up in FOLDER, those with debugging symbols in FOLDER/debug.

set -eu
cd "$(dirname "$0")/.."
mkdir -p "$1"
to=$(cd "$1" && pwd)
version=$(sed -n 's/^#define STINT_VERSION "\(.*\)"/\1/p' common/stint.h)${REVISION:-}
maintainer="${DEBFULLNAME:-stint maintainers} <${DEBEMAIL:-maintainers@stint.invalid}>"
source=$to/stint-$version

rm -rf "$source" "$to/debug" "$to"/*.deb "$to"/*.changes "$to"/*.buildinfo
mkdir -p "$source" "$to/debug"
tar -cf - --exclude=node_modules --exclude=__pycache__ Makefile LICENSE README.md broker \
    worker client common examples tests | tar -xf - -C "$source"
cp -r .packages/debian "$source/debian"
sed -i "s/@MAINTAINER@/$maintainer/" "$source/debian/control"
cat > "$source/debian/changelog" << END
stint ($version) unstable; urgency=medium

  * See https://semver.org for the meaning of versions, and CHANGELOG.md of the
    sources for the changes.

 -- $maintainer  $(date -R -d "@${SOURCE_DATE_EPOCH:-$(stat -c %Y common/stint.h)}")
END

if [ -n "${OBJECTS:-}" ]; then
    mkdir -p "$source/.build/release"
    cp -p "$OBJECTS"/flags.* "$OBJECTS/raft" "$source/.build/release/"
    for folder in broker worker client common; do
        cp -rp "$OBJECTS/$folder" "$source/.build/release/"
    done
fi

echo "stint: building the packages takes some minutes; its output is in $to/build.log" >&2
if ! (cd "$source" && env -u MAKEFLAGS -u MAKELEVEL dpkg-buildpackage -b -us -uc) \
    > "$to/build.log" 2>&1; then
    tail -n 40 "$to/build.log" >&2
    echo "stint: the packages were not built; all output is in $to/build.log" >&2
    exit 1
fi
mv "$to"/*-dbgsym_*.deb "$to/debug/" 2> /dev/null || true
rm -rf "$source"
ls "$to"/*.deb
