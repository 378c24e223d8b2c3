#!/bin/bash
#  Mounts a file system at $disk that a script can freeze, so that all writes to it hang.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after scene.sh:   . tests/e2e/freeze.sh

#  These variables are shared with scene.sh.
# shellcheck disable=SC2034,SC2154

freeze ()
{
    fsfreeze -f "$disk" || fail 'cannot freeze the file system'
}

thaw ()
{
    fsfreeze -u "$disk"
}

export STINT_STORE_STALL_AFTER=300ms
disk=$home/disk
mkdir "$disk"
truncate -s 400M "$home/image"
mkfs.ext4 -q "$home/image" || fail 'cannot make a file system'
mount -o loop "$home/image" "$disk" || skip 'needs a loop device'
mounted=$disk
#  A process that waits for a frozen file system cannot be killed
trap 'thaw 2> /dev/null; clean_up' EXIT
