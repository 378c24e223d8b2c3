//  sim_rare_room: rare events of full tables
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_RARE_ROOM_H
#define SIM_RARE_ROOM_H

#define SIM_RARE_ROOM(X)                                                                   \
    X (RARE_GROUP_GONE, "group was removed")                                               \
    X (RARE_BATCH_GONE, "batch was forgotten")                                             \
    X (RARE_TASK_EVICTED, "ended task was forgotten early to make room")                   \
    X (RARE_MEMORY_FULL, "the memory budget had no room for a push")                       \
    X (RARE_GROUP_EVICTED, "group was forgotten early to make room")                       \
    X (RARE_BATCH_EVICTED, "batch was forgotten early to make room")                       \
    X (RARE_PRODUCER_EVICTED, "silent producer was forgotten early to make room")

#endif
