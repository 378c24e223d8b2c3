#!/bin/bash
#  Builds libzmq, CZMQ and libcurl with only the features that stint uses, into FOLDER/root.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: .packages/dist/libraries.sh FOLDER amd64|arm64      from the top of the sources, after fetch.sh

set -euo pipefail
. .packages/dist/toolchain.sh "$@"

export CFLAGS="-O2 -D_FORTIFY_SOURCE=2 -fstack-protector-strong -ffile-prefix-map=$folder/sources/="
export CXXFLAGS=$CFLAGS
LDFLAGS+=' -Wl,--as-needed,-z,relro,-z,now'

#  Builds and installs a source package: build NAME OPTION...
build ()
{
    local objects=$folder/objects/$1
    rm -rf "$objects"
    cmake -S "$folder/sources/$1" -B "$objects" -Wno-dev -DCMAKE_BUILD_TYPE=None -DBUILD_TESTING=OFF \
        -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR="$machine" -DCMAKE_SYSROOT="$root" \
        -DCMAKE_FIND_ROOT_PATH_MODE_{LIBRARY,INCLUDE,PACKAGE}=ONLY -DCMAKE_SKIP_RPATH=ON \
        -DCMAKE_{C,CXX}_COMPILER_LAUNCHER="$PWD/tests/cache.sh" \
        -DCMAKE_INSTALL_PREFIX=/usr -DCMAKE_INSTALL_LIBDIR=lib "${@:2}"
    cmake --build "$objects"
    DESTDIR=$root cmake --install "$objects"
}

#  expat and libstdc++ are linked statically, so that they can be given the functions that they miss.
mkdir -p "$folder/objects"
# shellcheck disable=SC2086
$CC $CFLAGS -std=c11 -fPIC -c -o "$folder/objects/arc4random.o" .packages/dist/arc4random.c
for archive in "$root/usr/lib/$machine-linux-gnu/libexpat.a" "$root"/usr/lib/gcc/*/*/libstdc++.a; do
    llvm-ar rs "$archive" "$folder/objects/arc4random.o"
done
rm -f "$root/usr/lib/$machine-linux-gnu/libexpat.so"

#  Without this header, stint calls the kernel itself, as it does with glibc 2.34.
rm -f "$root/usr/include/$machine-linux-gnu/sys/pidfd.h"

#  When it cross-compiles, libzmq omits the tests for the features in ZMQ_HAVE_*.
LDFLAGS+=' -static-libstdc++ -Wl,--exclude-libs,ALL' build zeromq3 \
    -DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=64 \
    -D{ENABLE_CURVE,WITH_LIBSODIUM}=ON -DENABLE_{DRAFTS,WS,CPACK,CLANG,LIBSODIUM_RANDOMBYTES_CLOSE}=OFF \
    -DWITH_{LIBBSD,DOCS,PERF_TOOL}=OFF -DBUILD_{STATIC,TESTS}=OFF \
    -DZMQ_HAVE_{EVENTFD_CLOEXEC,SOCK_CLOEXEC,O_CLOEXEC,SO_BINDTODEVICE,SO_KEEPALIVE,SO_PRIORITY}=1 \
    -DZMQ_HAVE_TCP_KEEP{CNT,IDLE,INTVL}=1

build czmq -DENABLE_DRAFTS=OFF -DCZMQ_BUILD_STATIC=OFF \
    -DCZMQ_WITH_{UUID,SYSTEMD,LZ4,LIBCURL,NSS,LIBMICROHTTPD}=OFF

#  libmicrohttpd needs GnuTLS anyway. remote_curl.c finds the certificates of other distributions.
build curl -DCMAKE_UNITY_BUILD=ON -DHTTP_ONLY=ON -DCURL_USE_GNUTLS=ON -DPICKY_COMPILER=OFF \
    -DCURL_CA_BUNDLE=/etc/ssl/certs/ca-certificates.crt -DCURL_CA_PATH=none \
    -DCURL_USE_{LIBPSL,LIBSSH2}=OFF -DUSE_{NGHTTP2,LIBIDN2}=OFF -DCURL_{ZLIB,BROTLI,ZSTD}=OFF \
    -DBUILD_{CURL_EXE,EXAMPLES,LIBCURL_DOCS,MISC_DOCS}=OFF -DENABLE_CURL_MANUAL=OFF
