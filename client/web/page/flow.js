//  flow: says whether work flows, in one group or in all, and shows the totals
//  SPDX-License-Identifier: MPL-2.0

import { h, to } from "./elements.js";
import { badge } from "./parts.js";
import { capital, number, span, speed } from "./texts.js";

//  An attempt has failed if it was retried, or if its task has died of it. This works for
//  counters and for rates.
export const failedAttempts = ({ retried = 0, failed = 0 } = {}) => retried + failed;

//  Returns [tone, word, sentence] for the row of a group, or for the totals. Rates cover the last
//  10 to 20 seconds; where no attempt has ended in that time, the waiting tasks decide.
export function flow({ rate, running, ready, retrying, workers, paused, draining, failing, full }) {
    const [good, bad] = [rate?.finished ?? 0, failedAttempts(rate)];
    if (paused) return ["idle", "paused", "Work is paused"];
    if (ready > 0 && !workers) return ["wait", "no worker", "Work is stuck: there is no worker"];
    if (bad > good || failing > 0)
        return ["bad", "failing", good ? "Most attempts are failing" : "Every attempt is failing"];
    if (full < 60e3) return ["wait", "full", "Pushes are refused"];
    if (draining) return ["idle", "draining", "Work is draining"];
    if (good > 0) return ["good", "flowing", "Work is flowing"];
    if (running > 0) return ["good", "running", "Work is running"];
    if (retrying > 0) return ["wait", "retrying", "Work is waiting to be retried"];
    return ready > 0 ? ["wait", "waiting", "Work is waiting: no task is running"]
        : ["idle", "idle", "No task is ready or running"];
}

export const flowBadge = (row) => badge(...flow(row));

//  A number with its name, by which programs find it. Unless it is 0, it has the colour `tone`.
export const figure = (name, value = 0, tone = "") => h("span",
    { "data-figure": name, class: value > 0 ? tone : "zero" }, number(value));

//  The totals of all groups, or of the group in `query`. Each leads to its tasks.
export function totals(row, query = {}) {
    const { rate, blocked, oldest, slots } = row;
    const tile = (title, href, value, ...note) => h("li", {}, h("a", { href },
        h("span.name", {}, title), h("b", {}, value), h("span.note", {}, note)));
    const state = (name, tone, ...note) => tile(capital(name),
        to("tasks", { ...query, state: name }), figure(name, row[name], tone), note);
    const perSecond = (value, tone) => [h("span.more", {}, "in total, "),
        h("span", { class: value > 0 && tone }, `${speed(value)}/s now`)];
    return h("ul.totals", { "aria-label": "Totals" },
        tile("Succeeded", to("tasks", { ...query, state: "done" }),
            figure("succeeded", row.finished), perSecond(rate?.finished)),
        tile("Failed attempts", to("events", query), figure("failed-attempts", failedAttempts(row)),
            perSecond(failedAttempts(rate), "bad")),
        state("running", "", "tasks at workers"),
        state("ready", "", row.ready > 0 && oldest > 0 ? `oldest ${span(oldest)}` : "for a worker"),
        state("retrying", "wait", "after a failure"),
        state("delayed", "", blocked > 0 ? ["and ", figure("blocked", blocked), " blocked"]
            : "retries included"),
        state("dead", "bad", "failed for good"),
        tile("Workers", to("workers", { find: query.group }), figure("workers", row.workers),
            figure("slots", slots), slots === 1 ? " slot" : " slots"));
}
