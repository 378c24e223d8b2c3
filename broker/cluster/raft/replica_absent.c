//  replica_absent: replaces the replica in a build without libraft
//  SPDX-License-Identifier: MPL-2.0
//
//  Such a broker refuses the setting broker/cluster, so it never creates a replica. The
//  other functions of replica.h exist only for the linker.

#include <stdbool.h>
#include <stdlib.h>

extern const bool replica_available;
const bool replica_available = false;

#define ABSENT(name)                                                                       \
    void name (void);                                                                      \
    void name (void)                                                                       \
    {                                                                                      \
        abort ();                                                                          \
    }

ABSENT (replica_knows_library)
ABSENT (replica_bootstrap)
ABSENT (replica_new)
ABSENT (replica_destroy)
ABSENT (replica_load)
ABSENT (replica_start)
ABSENT (replica_deadline)
ABSENT (replica_tick)
ABSENT (replica_defer_candidacy)
ABSENT (replica_receive)
ABSENT (replica_stored)
ABSENT (replica_submit)
ABSENT (replica_committed)
ABSENT (replica_last)
ABSENT (replica_role)
ABSENT (replica_term)
ABSENT (replica_leader)
ABSENT (replica_members)
ABSENT (replica_may_change)
ABSENT (replica_write_change)
ABSENT (replica_transfer_leadership)
ABSENT (replica_is_transferring)
ABSENT (replica_trim)
ABSENT (replica_match)
ABSENT (replica_is_current)
ABSENT (replica_lags)
ABSENT (replica_failed)
