#!/bin/bash
#  Collects the programs, their libraries, the licenses and the manual in a relocatable tree.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: .packages/dist/bundle.sh FOLDER amd64|arm64 TREE PROGRAM...      from the top of the sources
#
#  The libraries are in libexec, because pip install --target drops the folder lib of a wheel.

set -euo pipefail
. .packages/dist/toolchain.sh "$1" "$2"
tree=$3
shift 3
licenses=$tree/share/doc/stint/licenses

#  Libraries that programs may load with dlopen.
LOADED=(libzmq.so.5 libczmq.so.4 libsodium.so.23 libcurl.so.4 libmicrohttpd.so.12)

#  Every system with glibc has these.
OF_THE_SYSTEM='^(lib(c|m|dl|rt|pthread|gcc_s)\.so|ld-linux)'

#  Adds the license of a package of fetch.sh, and names its source: credit PACKAGE PART
credit ()
{
    local copyright=$root/usr/share/doc/$1/copyright origin=$folder/packages/$1.origin source version
    [ -e "$origin" ] || copyright=$folder/sources/$1/debian/copyright origin=$folder/sources/$1.origin
    read -r source version < "$origin"
    install -D -m 644 "$copyright" "$licenses/$source"
    printf '%-28s %s=%s\n' "$2" "$source" "$version" >> "$folder/credits"
}

#  Adds a library, and those that it needs: add_library SONAME
add_library ()
{
    local file package
    [[ ! $1 =~ $OF_THE_SYSTEM && ! -e $tree/libexec/stint/$1 ]] || return 0
    case $1 in
        libzmq.*) package=zeromq3 file=$root/usr/lib/$1 ;;
        libczmq.*) package=czmq file=$root/usr/lib/$1 ;;
        libcurl.*) package=curl file=$root/usr/lib/$1 ;;
        *)  file=$(find "$folder/packages" -name "$1")
            [ -n "$file" ] || { echo "no package in fetch.sh has $1"; exit 1; }
            package=${file#"$folder/packages/"} ;;
    esac
    install -D -m 644 "$file" "$tree/libexec/stint/$1"
    credit "${package%%/*}" "$1"
    add_needed "$file"
}

#  Adds the libraries that a program or a library is linked with: add_needed FILE
add_needed ()
{
    local name
    for name in $(llvm-readelf -d "$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
        add_library "$name"
    done
}

write_notice ()
{
    cat << END
stint is licensed under the Mozilla Public License 2.0; see LICENSE.

This distribution also contains the software below. The folder licenses has the copyright notices
and terms of each source package, and licenses/common the texts that they refer to as
/usr/share/common-licenses. The shared libraries are in libexec/stint, where you may replace them.

All sources are Debian's, without further changes. Get them with "apt-get source PACKAGE=VERSION",
or from Debian's snapshot archive. libzmq, CZMQ and libcurl were compiled with the options in
.packages/dist/libraries.sh of stint's sources; the others are Debian's binaries.

END
    printf '%-28s %s\n' PART PACKAGE=VERSION
    sort "$folder/credits"
}

rm -rf "$tree" "$folder/credits"
for program; do
    install -D -t "$tree/bin" "$folder/programs/$program"
    add_needed "$tree/bin/$program"
done
for library in "${LOADED[@]}"; do
    add_library "$library"
done
credit libexpat1-dev 'expat (static)'
credit libmsgpack-dev 'msgpack-c (inline)'
credit libstdc++-12-dev 'libstdc++, libgcc (static)'
credit libc6-dev 'glibc (start-up code)'
grep -ohE 'common-licenses/[A-Za-z0-9.-]*[A-Za-z0-9]' "$licenses"/* | sort -u | while read -r text; do
    install -D -m 644 -t "$licenses/common" "/usr/share/$text"
done
write_notice > "$tree/share/doc/stint/NOTICE"
install -m 644 -t "$tree/share/doc/stint" LICENSE

for page in "$folder"/programs/man/*.[178]; do
    install -D -m 644 -t "$tree/share/man/man${page##*.}" "$page"
done
install -D -m 644 -t "$tree/share/stint" client/web/{rules.yml,grafana.json}
install -D -t "$tree/share/stint/examples" examples/demo.sh
install -D -t "$tree/share/stint/examples/wordcount" examples/wordcount/*.sh

if llvm-readelf --dyn-syms "$tree"/bin/* "$tree"/libexec/stint/* | grep -E 'GLIBC_2\.(3[5-9]|[4-9][0-9])'; then
    echo 'these symbols are newer than glibc 2.34'
    exit 1
fi
