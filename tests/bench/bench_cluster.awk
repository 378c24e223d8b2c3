#  Prints the table of clusters of three servers from the output of bench_tasks.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: see bench.awk, whose functions and figures are used here
#
#  All systems are durable. The title of a row says when its servers acknowledge a task. The
#  single broker is shown for comparison. "stint is" gives the throughput and the median
#  latency of the three brokers, relative to the row.

function cluster_row (payload, way) {
    return "cluster" SUBSEP payload SUBSEP way
}

#  Returns the row of the other cluster with the best median of a key, or "" if there is none.
#  A latency is better if it is lower.
function best_cluster (payload, key,    at, row, best, higher) {
    best = ""
    for (at = 3; at in cluster_order; at++) {
        row = cluster_row(payload, cluster_order [at])
        if (count [row, key] == 0)
            continue
        higher = best != "" && median(row, key) > median(best, key)
        if (best == "" || higher == (key == "rate"))
            best = row
    }
    return best
}

function show_cluster (payload, way,    row, ours, faster, quicker, text) {
    row = cluster_row(payload, way)
    if (count [row, "rate"] == 0)
        return
    ours = cluster_row(payload, "stint")
    faster = way == "stint" ? "" : part(ours, row, "rate")
    quicker = way == "stint" ? "" : part(ours, row, "p50")
    if (json) {
        printf "{\"cluster\":\"%s\",\"payload\":%d,\"rate\":%.0f", way, payload, \
            median(row, "rate")
        print pair("spread", spread(row), 3) pair("stint_rate", faster, 3) \
            pair("cpu", median(row, "cpu"), 3) pair("memory", median(row, "memory"), 1) \
            pair("p50", median(row, "p50"), 0) pair("p99", median(row, "p99"), 0) \
            pair("p999", median(row, "p999"), 0) pair("stint_p50", quicker, 3) "}"
        return
    }
    text = sprintf (cluster_line, name [payload], cluster_title [way], \
        thousands(median(row, "rate")), percent(spread(row)), digits(faster, 2), \
        digits(median(row, "cpu"), 2), digits(median(row, "memory"), 0), \
        digits(median(row, "p50"), 0), digits(median(row, "p99"), 0), \
        digits(median(row, "p999"), 0), digits(quicker, 2))
    sub (/ +$/, "", text)
    print text
}

#  Compares the cluster with those of other queues, and with the single broker.
function cluster_targets (    payload, ours) {
    for (payload = 64; payload <= 1024; payload *= 16) {
        ours = cluster_row(payload, "stint")
        target(name [payload] ", three brokers, of the fastest other cluster", \
            part(ours, best_cluster(payload, "rate"), "rate"), ">=", "", 1, 2)
        target(name [payload] ", three brokers, of the single broker", \
            part(ours, cluster_row(payload, "single"), "rate"), ">=", "", 0.5, 2)
        target(name [payload] ", three brokers, p50, of the quickest other cluster", \
            part(ours, best_cluster(payload, "p50"), "p50"), "<=", "", 1, 2)
    }
}

BEGIN {
    split ("single stint redis redis-sure nats rabbitmq", cluster_order, " ")
    cluster_title ["single"] = "single broker: synced"
    cluster_title ["stint"] = "stint: synced by two"
    cluster_title ["redis"] = "Redis, WAIT 1: synced by one, received by another"
    cluster_title ["redis-sure"] = "Redis, WAIT 1, replicas sync: synced by two"
    cluster_title ["nats"] = "JetStream R3: received by two"
    cluster_title ["rabbitmq"] = "RabbitMQ, quorum queues: synced by two"
    cluster_line = "%-7s %-49s %10s %6s %6s %8s %6s %7s %7s %7s %7s"
}

value("nodes") + 0 > 1 {
    cluster_rows++
    note_line(cluster_row(value("payload"), value("peer")))
}

#  The single broker: a durable one with the same clients and workers.
value("nodes") + 0 < 2 && value("peer") == "stint" && value("durable") == 1 &&
value("by") == "tcp" && value("workers") == 2 && (value("window") == 1 || value("window") + 0 > 4096) {
    note_line(cluster_row(value("payload"), "single"))
}

END {
    if (cluster_rows && !plot) {
        if (!json) {
            printf cluster_line "\n", "", "", "", "", "stint", "CPU s", "peak", "one in", \
                "flight,", "us", "stint"
            printf cluster_line "\n", "payload", "three servers: a task is acknowledged when", \
                "tasks/s", "spread", "is", "/million", "MiB", "p50", "p99", "p99.9", "is"
        }
        for (payload = 64; payload <= 1024; payload *= 16)
            for (at = 1; at in cluster_order; at++)
                show_cluster(payload, cluster_order [at])
        if (!json)
            print ""
    }
}
