//  sim_rare_cluster: rare events of a cluster of brokers
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_RARE_CLUSTER_H
#define SIM_RARE_CLUSTER_H

#define SIM_RARE_CLUSTERS(X)                                                               \
    X (RARE_CLUSTER_ELECTED, "another broker became the leader")                           \
    X (RARE_CLUSTER_CUT, "broker replaced blocks that were never committed")               \
    X (RARE_CLUSTER_INSTALLED, "broker was so far behind that it began anew")              \
    X (RARE_CLUSTER_RESTORED, "cluster was founded with a store that had blocks")          \
    X (RARE_CLUSTER_GREW, "broker joined a cluster")                                       \
    X (RARE_CLUSTER_REPLACED, "broker with an empty disk took the place of another")       \
    X (RARE_CLUSTER_STATE_LOST, "member lost the file with its vote")                      \
    X (RARE_CLUSTER_ROLLED_BACK, "member was started from an older copy of its store")     \
    X (RARE_CLUSTER_REMOVED, "broker was removed from its cluster")                        \
    X (RARE_CLUSTER_ADDED, "removed broker was added again, with an empty disk")           \
    X (RARE_CLUSTER_UPGRADED, "broker of a cluster was upgraded")                          \
    X (RARE_CLUSTER_HANDED, "leader handed over to another broker")                        \
    X (RARE_CLUSTER_STOOD, "leader stood still, and another one took over")                \
    X (RARE_CLUSTER_ALL_DOWN, "all brokers of a cluster were down at once")                \
    X (RARE_CLUSTER_CLOCK, "leader on another machine continued the time of the last one") \
    X (RARE_CLUSTER_COVERED, "store had all blocks of another one")                        \
    X (RARE_CLUSTER_SURVIVED, "healthy cluster lost as many brokers as it survives")       \
    X (RARE_STANDBY_TOOK_OVER, "standby took over with the blocks that it had applied")    \
    X (RARE_STANDBY_TRIMMED, "standby trimmed blocks")                                     \
    X (RARE_STANDBY_RESTORED, "backup was restored as the first broker of a cluster")      \
    X (RARE_STANDBY_MEMBERS, "change of the members was written among the tasks")

#endif
