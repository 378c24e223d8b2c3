//  cluster: the view of a cluster's brokers
//  SPDX-License-Identifier: MPL-2.0

import { h, theirs } from "./elements.js";
import { facts, heading, table } from "./parts.js";
import { ago, many, number } from "./texts.js";

export function cluster({ cluster: answer }) {
    const { members = [], leader, heir, spare, waiting = [] } = answer;
    if (!members.length)
        return [h("section", {}, heading("Cluster"), h("p", {}, "This is a single broker. Three"
            + " brokers can act as one, and continue when one is lost: see man stint-cluster."))];
    return [h("section", {}, heading("Cluster"), facts("figures", [["Leader", theirs(leader)],
        ["Next leader", heir ? theirs(heir) : "none can"],
        ["Failures tolerated", number(spare)]]),
    table("Brokers", members, "address", [
        ["Broker", (row) => theirs(row.address)],
        ["Role", ({ role, trouble }) => h("span", trouble || role === "gone"
            ? { class: "bad" } : {}, role, trouble && [", ", theirs(trouble)])],
        ["Behind", ({ behind }) => (behind === null ? "unknown" : many(behind, "block")), "number"],
        ["Last seen", (row) => (row.heard === null ? "" : ago(row.heard)), "number"],
    ]), waiting.length > 0 && h("p", {}, "Running, but not members: ",
        waiting.map((address) => [theirs(address), " "])))];
}
