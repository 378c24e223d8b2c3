//  overview: the first screen
//  SPDX-License-Identifier: MPL-2.0

import { attention } from "./alerts.js";
import { charts } from "./charts.js";
import { h, link, to } from "./elements.js";
import { groupTable } from "./groups.js";
import { command, facts, part } from "./parts.js";
import { seen } from "./state.js";
import { number, size, speed } from "./texts.js";

export function overview({ groups, history }) {
    const { ready, running, delayed, dead, workers, busy, slots, rate } = seen.totals ?? {};
    const { store } = seen.broker ?? {};
    const sorted = { address: (sort) => to("groups", { sort }) };
    //  Groups with dead tasks first, and otherwise by name, so that rows do not move all the time
    const rows = [...groups.rows].sort((a, b) => !a.dead - !b.dead || (a.group < b.group ? -1 : 1));
    if (!seen.at) return attention(); //  The broker has told nothing yet
    if (!groups.count)
        return [attention(), part("Groups",
            h("p", {}, "There are none yet. The first push creates a group:"),
            command("stint push mygroup hello"))];
    return [attention(),
        h("section", {}, h("h2", {}, "Tasks"), facts("figures", [
            ["Finished per second", speed(rate?.finished)], ["Ready", number(ready)],
            ["Running", link(to("tasks", { state: "running" }), number(running))],
            ["Delayed", number(delayed)], ["Dead", number(dead)],
            ["Workers", number(workers)], ["Slots in use", `${number(busy)} of ${number(slots)}`],
            ["Store", store?.bytes > 0 ? size(store.bytes) : ""],
            ["Free on disk", store?.free > 0 ? size(store.free) : ""]]),
        charts(history)),
        h("section", {}, h("div.head", {},
            h("h2", {}, groups.count > rows.length ? "Busiest groups" : "Groups"),
            groups.count > rows.length && link("#/groups", `all ${number(groups.count)}`)),
        groupTable(rows, sorted))];
}
