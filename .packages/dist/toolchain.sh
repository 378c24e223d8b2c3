#!/bin/bash
#  Sets the variables with which make and CMake compile for the system that fetch.sh has unpacked.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: . .packages/dist/toolchain.sh FOLDER amd64|arm64
#
#  Also sets $folder, $root and $machine (x86_64 or aarch64). clang and lld compile for any processor,
#  and take headers and libraries only from $root, so the result does not depend on this system.

folder=$(realpath -m "$1")
root=$folder/root
case $2 in
    amd64) machine=x86_64 ;;
    arm64) machine=aarch64 ;;
esac

unset CPATH C_INCLUDE_PATH CPLUS_INCLUDE_PATH LIBRARY_PATH PKG_CONFIG_PATH LDLIBS
unset CPPFLAGS CFLAGS CXXFLAGS LDFLAGS
export CC="clang --target=$machine-linux-gnu --sysroot=$root"
export CXX="clang++ --target=$machine-linux-gnu --sysroot=$root"
export LDFLAGS='-fuse-ld=lld -s'
export CMAKE_POLICY_VERSION_MINIMUM=3.5  # CMake 4 refuses projects that name an older version
export PKG_CONFIG_SYSROOT_DIR=$root
export PKG_CONFIG_LIBDIR=$root/usr/lib/$machine-linux-gnu/pkgconfig:$root/usr/lib/pkgconfig
