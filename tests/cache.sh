#!/bin/sh
#  Runs a compiler through ccache, in the cache that all clones and their linters share.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/cache.sh COMPILER ARGUMENT...
#         tests/cache.sh --folder       prints the folder of the cache, or nothing if there is none
#
#    BUILD_CACHE    the folder; if empty, there is no cache     (~/.cache/stint-build)
#
#  The folder may be deleted at any time. It is used only if it is the user's own and writable, so
#  that sudo leaves no files of root in it. Without a cache or ccache, the compiler runs directly.

base=${XDG_CACHE_HOME:-${HOME:+$HOME/.cache}}
folder=${BUILD_CACHE-${base:+$base/stint-build}}

#  Only some shells expand the tilde in an argument of make. ccache would expand a dollar sign.
case $folder in \~ | \~/*) folder=$HOME${folder#\~} ;; esac
case $folder in *\$*) folder='' ;; esac

#  Succeeds if a folder exists or can be created, and is the user's own: is_usable FOLDER
is_usable ()
{
    { [ -d "$1" ] || mkdir -p "$1" 2> /dev/null; } && [ -O "$1" ] && [ -w "$1" ]
}

is_usable "$folder" && is_usable "$folder/ccache/tmp" || folder=''

if [ "$1" = --folder ]; then
    [ -z "$folder" ] || realpath -m "$folder"
    exit
fi
[ -n "$folder" ] || exec "$@"
command -v ccache > /dev/null || exec "$@"

#  Precompiled headers need this sloppiness, and no source uses __DATE__ or __TIME__.
export CCACHE_DIR="$folder/ccache" CCACHE_SLOPPINESS=pch_defines,time_macros

#  ccache reads the checksum in NAME.gch.sum, and not the 15 MB of a precompiled header.
export CCACHE_PCH_EXTSUM=1

#  With -MD the compiler lists all headers, also the system's, which saves ccache a preprocessor run.
case " $* " in *' -MD '*) export CCACHE_DEPEND=1 ;; esac
exec ccache "$@"
