//  sim_rare_disk: rare events of a disk that other programs fill, and of backups
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_RARE_DISK_H
#define SIM_RARE_DISK_H

#define SIM_RARE_DISKS(X)                                                                  \
    X (RARE_FILE_REFUSED, "store with a lost or replaced file was refused")                \
    X (RARE_FILE_HARMLESS, "store with a lost or replaced file was complete")              \
    X (RARE_ENOSPC, "disk was full")                                                       \
    X (RARE_DISK_BAD_START, "start failed because the disk still did")                     \
    X (RARE_FULL_REFUSED, "push was refused because others had filled the disk")           \
    X (RARE_FULL_ENDED, "task ended on a full disk")                                       \
    X (RARE_FULL_STUCK, "block waited for room on a full disk")                            \
    X (RARE_FULL_EMPTIED, "disk that results had filled was emptied by deletions")         \
    X (RARE_FULL_OVER, "disk that was full had room again")                                \
    X (RARE_BACKUP, "backup was read in one piece")                                        \
    X (RARE_BACKUP_PIECES, "backup was read in several pieces, beside load")               \
    X (RARE_BACKUP_FAILED, "backup was ended by a restart or a bad disk")                  \
    X (RARE_RESTORED, "backup was restored")

#endif
