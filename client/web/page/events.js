//  events: the view of the event log
//  SPDX-License-Identifier: MPL-2.0

import { outcomeChart, percent } from "./charts.js";
import { groupLink, h, link, taskLink, theirs, to } from "./elements.js";
import { maintenanceButton, markList } from "./marks.js";
import { heading, part, table } from "./parts.js";
import { seen } from "./state.js";
import { many, number, plain, stamp, when } from "./texts.js";

const isTrouble = ({ kind }) => ["broker_crashed", "broker_stalled", "worker_lost", "attempt_lost",
    "task_dead", "limit", "alert_began"].includes(kind);
export const groupsOf = ({ group, groups }) => (groups?.split(" ") ?? [group])
    .filter((name) => name && name !== "*");

//  Events, the newest first
function eventTable(rows) {
    const cost = ({ lost, dead, refused }) => [[lost, "attempt", "lost"], [dead, "task", "dead"],
        [refused, "push", "refused", "pushes"]].filter(([count]) => count > 0)
        .map(([count, one, end, more]) => `${many(count, one, more)} ${end}`).join(", ");
    const about = (row) => [row.count > 1 && `${number(row.count)} times until ${when(row.last)}`,
        row.by && ["by ", theirs(row.by)], cost(row),
        row.task && link(to("task/" + row.task), "task ", row.task)].filter(Boolean);
    return table("Events", rows.toReversed(), "number", [
        ["Time", ({ at }) => h("time", { title: stamp(at) },
            stamp(at).slice(seen.at - at < 43200e3 ? -8 : 5))],
        ["Event", (row) => [
            h("p", {}, isTrouble(row) && h("span.mark.failed"),
                row.group && [groupLink(row.group), row.groups && " and others", ": "],
                theirs(row.text)),
            h("p.quiet", {}, about(row).map((one, at) => [at > 0 && " · ", one]))]],
    ]);
}

export const lastEvents = ({ events: rows = [] }, query) => rows.length > 0 && h("section.card", {},
    h("div.head", {}, h("h2", {}, "What happened"),
        h("a.aside", { href: to("events", query) }, "All events, and the last day and month")),
    eventTable(rows));

//  The counts of the last day or month, in the form of the history of the last hour
function periods({ span: step, periods: rows } = {}, length, now) {
    if (!step) return undefined;
    const [finished, retried, failed] = [0, 1, 2].map(() => Array(length / step).fill(0));
    for (const { at, done, retried: tries, dead } of rows) {
        const place = finished.length - 1 - Math.floor((now - at) / step);
        if (place in finished)
            [finished[place], retried[place], failed[place]] = [done, tries, dead];
    }
    return { step, finished, retried, failed, begun: now % step };
}

//  A chart with a tick for each event above it
function eventChart(name, history, { events: rows, now }) {
    if (!history?.finished?.length) return undefined;
    const { step, finished: { length }, begun = step } = history;
    //  Ticks of trouble are drawn last, so that no others hide them
    const back = (row) => (now - row.at + step - begun) / (step * length);
    const ticks = rows.filter((row) => back(row) <= 1).sort((a, b) => isTrouble(a) - isTrouble(b))
        .map((row) => h(isTrouble(row) ? "rect.failed" : "rect.other",
            { x: percent(1 - back(row)), y: -8, width: 2, height: 6 },
            h("title", {}, `${when(row.at)}: ${plain(row.text)}`)));
    return outcomeChart(history, name, ticks);
}

export function happened({ timeline, rates, marks, hour }, { query }) {
    const { events: rows } = timeline;
    const { group: name, worker, task: id, all } = query;
    const title = heading(["What happened", name && [" in ", groupLink(name)],
        worker && [" to worker ", theirs(worker)], id && [" to task ", taskLink(id)]],
    !name && !worker && !id && maintenanceButton("the broker", {}, "a broker does not answer"));
    if (!rows)
        return [h("section", {}, title, h("p", {}, "This broker is too old to keep a history."))];
    return [h("section", {}, title, markList(marks)), h("div.beside", {},
        part("Events, the newest first",
            rows.length ? eventTable(rows) : h("p", {}, "The broker has recorded no such event."),
            !all && rows.length === 100
                && h("p", {}, link(to("events", { ...query, all: 1 }), "Earlier events"))),
        part(name ? "Tasks of the group" : "Tasks of all groups", h("div.charts", {},
            eventChart("hour", hour, timeline),
            eventChart("day", periods(rates.day, 86400e3, rates.now), timeline),
            eventChart("month", periods(rates.month, 30 * 86400e3, rates.now), timeline)),
        h("p.quiet", {}, "The ticks above a chart are the listed events.",
            name && " A period counts only the 32 groups with the most failures and tasks.")))];
}
