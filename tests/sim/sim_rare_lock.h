//  sim_rare_lock: the rare events of locks; see sim_rare.h
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_RARE_LOCK_H
#define SIM_RARE_LOCK_H

#define SIM_RARE_LOCKS(X)                                                                  \
    X (RARE_LOCK_WAITED, "somebody waited for a lock")                                     \
    X (RARE_LOCK_LOST, "lock was lost with its holder")                                    \
    X (RARE_LOCK_ENDED, "lock was lost with the attempt that it was for")                  \
    X (RARE_LOCK_KEPT, "holder of a lock was back after a restart")                        \
    X (RARE_LOCK_RENEWED, "lease of a lock was renewed after a restart")                   \
    X (RARE_LOCK_EXPIRED, "lease of a lock ran out")                                       \
    X (RARE_LOCK_BROKEN, "lock was broken")                                                \
    X (RARE_LOCK_VALUE, "value of a lock was written")                                     \
    X (RARE_LOCK_STALE, "stale token was refused")

#endif
