#  Compares the measurements of tests/bench/bench.sh with the targets of the design.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: see bench.awk, whose functions and figures are used here
#
#  Each output line compares a measurement with its target and with a more ambitious goal.
#  Missing measurements are skipped.

function verdict (have, sign, want) {
    if (want == "")
        return ""
    return (sign == "<=" ? have <= want : have >= want) ? "yes" : "NO"
}

function json_verdict (key, have, sign, want, count) {
    if (want == "")
        return ""
    return sprintf (",\"%s\":%.*f,\"%s_met\":%s", key, count, want, key, \
        verdict(have, sign, want) == "yes" ? "true" : "false")
}

#  Prints one comparison line, whose numbers have `count` decimals.
function target (what, have, sign, want, goal, count,    text) {
    if (json) {
        if (have != "")
            printf "{\"target\":\"%s\",\"have\":%.*f%s%s}\n", what, count, have, \
                json_verdict("want", have, sign, want, count), \
                json_verdict("goal", have, sign, goal, count)
        return
    }
    if (have == "")
        text = sprintf ("%-64s %11s", what, "not measured")
    else
        text = sprintf ("%-64s %12s   %2s %10s %-4s %10s %-4s", what, digits(have, count), \
            sign, digits(want, count), verdict(have, sign, want), digits(goal, count), \
            verdict(have, sign, goal))
    sub (/ +$/, "", text)
    print text
}

#  Compares the throughput of a row with its target, which is relative to the fastest
#  other queue of equal durability.
function peer_target (section, way, want,    row, part_of) {
    row = fastest(section, way == "stint+")
    split (row, part_of, SUBSEP)
    target(name [section] (way == "stint+" ? ", durable" : ", volatile") \
        ", of the fastest" (row == "" ? "" : ": " title [part_of [4]]), \
        part(section SUBSEP way, row, "rate"), ">=", want, "", 2)
}

#  Compares the throughput with its targets, for small and for large tasks.
function carrying_targets (    section, at, want) {
    peer_target(SMALL, "stint", 2)
    target("64 B volatile, of the relay with 64 a message", \
        part(small "stint", small "packed", "rate"), ">=", 0.5, 1, 2)
    peer_target(SMALL, "stint+", 3)
    target("64 B durable, of the durable epoll relay", \
        part(small "stint+", small "epoll+", "rate"), ">=", "", 0.8, 2)
    split ("1024 65536", want, " ")
    for (at = 1; at <= 2; at++) {
        section = want [at] SUBSEP "ipc" SUBSEP 2
        peer_target(section, "stint", 1)
        peer_target(section, "stint+", 1)
        target(name [want [at]] " volatile, of the best libzmq relay", \
            part(section SUBSEP "stint", best_relay(section), "rate"), ">=", "", 0.8, 2)
    }
}

#  Returns the faster of the two relay rows, with one or with 64 tasks per message.
function best_relay (section) {
    return rate [section, "packed"] + 0 > rate [section, "relay"] + 0 \
        ? section SUBSEP "packed" : section SUBSEP "relay"
}

#  Compares the latency with its targets. A durable task may take a multiple of the
#  relay's latency, plus one sync.
function latency_targets (    bare, sync) {
    target("one in flight, volatile, p50, of the relay", \
        part(small "stint", small "relay", "p50"), "<=", 1.5, 1.15, 2)
    target("one in flight, volatile, p99, of the relay", \
        part(small "stint", small "relay", "p99"), "<=", 1.5, 1.15, 2)
    bare = median(small "relay", "p50")
    if (count [small "epoll+", "p50"]) {
        sync = median(small "epoll+", "p50") - median(small "epoll", "p50")
        target("one in flight, durable, p50, us; the relay's and one sync", \
            median(small "stint+", "p50"), "<=", 1.5 * bare + sync, 1.15 * bare + sync, 0)
    }
    target("broker CPU, s a million small tasks, volatile", \
        median(small "stint", "cpu"), "<=", 2, 1, 2)
    target("broker CPU, s a million small tasks, durable", \
        median(small "stint+", "cpu"), "<=", 2, 1, 2)
}

#  Compares stint with the relay and with other queues, all over tcp.
function tcp_targets (    tcp, large) {
    tcp = 64 SUBSEP "tcp" SUBSEP 2 SUBSEP
    large = 65536 SUBSEP "tcp" SUBSEP 2 SUBSEP
    target("tcp, one in flight, volatile, p50, of the relay", \
        part(tcp "stint", tcp "relay", "p50"), "<=", 1.15, "", 2)
    target("tcp, one in flight, durable, p50, of Redis", \
        part(tcp "stint+", tcp "redis+", "p50"), "<=", 1, "", 2)
    target("tcp, 64 B volatile, of redis-pop", \
        part(tcp "stint", tcp "redis-pop", "rate"), ">=", 1, "", 2)
    target("tcp, 64 KiB volatile, of gearmand", \
        part(large "stint", large "gearmand", "rate"), ">=", 1, "", 2)
}

BEGIN {
    SMALL = 64 SUBSEP "ipc" SUBSEP 2
    small = SMALL SUBSEP ""
}

END {
    if (plot)
        exit
    if (!json)
        printf "%-64s %12s   %13s %-4s %10s %-4s\n", "what the design wants", "have", \
            "target", "met", "goal", "met"
    if (count [small "stint", "rate"]) {
        carrying_targets()
        latency_targets()
        tcp_targets()
    }
    if (cluster_rows)
        cluster_targets()
    if (scale_rows)
        scale_targets()
}
