//  batches: the views of all batches and of one
//  SPDX-License-Identifier: MPL-2.0

import { pauseButton } from "./actions.js";
import { progress } from "./charts.js";
import { groupLink, h, link, theirs, to } from "./elements.js";
import { figure } from "./flow.js";
import { badge, facts, heading, pages, stopped, table, titled } from "./parts.js";
import { manyButtons } from "./tasks.js";
import { ago, capital, number, plain, since } from "./texts.js";

//  As in stint batch: a pause means nothing to a batch that is complete.
const batchState = (row) => (row.paused && !row.complete ? "paused"
    : ["aborted", "complete", "sealed"].find((state) => row[state]) ?? "open");

export function batchTable(rows) {
    return table("Batches", rows, "batch", [
        ["Batch", (row) => link(to("batch/" + row.batch), theirs(row.name || row.batch))],
        ["State", (row) => badge(row.aborted ? "bad" : "idle", batchState(row))],
        ["Ended", progress, "chart.more"],
        ["Group", (row) => groupLink(row.group), "more"],
        ["Tasks", (row) => number(row.pushed), "number"],
        ["Dead", (row) => figure("dead", row.dead, "bad"), "number"],
        ["Opened", (row) => ago(row.opened), "number.more"],
    ]);
}

export function batches({ batches: answer }, { query }) {
    return [h("section", {}, heading(titled("Batches", query)),
        answer.count ? batchTable(answer.rows)
            : h("p", {}, query.find ? "There are no such batches." : "There are no batches."),
        pages(answer, "batches", query, 100))];
}

export function batch({ batch: { batch: row } }) {
    const { batch: id, group, dead } = row;
    const name = row.name || String(id);
    return [h("section", {}, heading(["Batch ", theirs(name)],
        !row.complete && pauseButton({ batch: id }, plain(name), row.paused),
        dead > 0 && manyButtons({ group, state: "dead", batch: id }, dead, "dead")[0]),
    stopped(row), row.labels && h("p", {}, theirs(row.labels)),
    h("p.quiet", {}, `${capital(batchState(row))}, opened ${since(row.opened)}, group `,
        groupLink(group)),
    progress(row), facts("figures", [
        ["Tasks", link(to("tasks", { group, batch: id }), number(row.pushed))],
        ["Running", number(row.running)], ["Done", number(row.done)], ["Dead", number(dead)],
        ["Cancelled", number(row.cancelled)], ["Collected", number(row.collected)]]))];
}
