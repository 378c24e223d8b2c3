//  tasks: the view that lists tasks
//  SPDX-License-Identifier: MPL-2.0

import { CANCELLED, DELETED, RETRIED, again, button, deleted } from "./actions.js";
import { groupLink, h, link, taskLink, theirs, to } from "./elements.js";
import { excerpt, heading, table } from "./parts.js";
import { get } from "./state.js";
import { WAITS } from "./steps.js";
import { ago, capital, lasted, many, number, size } from "./texts.js";

const STATES = ["ready", "running", "delayed", "blocked", "dead", "cancelled", "done"];

//  Numbers of tasks by state, with links to these tasks
export const states = (row, query) => STATES.filter((state) => row[state] > 0 || state === "ready")
    .map((state) => [capital(state),
        link(to("tasks", { ...query, state }), h("span", state === "dead" && row.dead
            ? { class: "bad" } : {}, number(row[state])))]);

//  Asks how many tasks of a group, a batch or a reason are in a state. Resolves with undefined if
//  the broker does not count them.
async function countOf({ group, batch, reason }, state) {
    const found = await get(batch ? `api/batch/${batch}` : `api/group/${group}`).catch(() => ({}));
    if (!reason) return (found.batch ?? found.group)?.[state];
    return found.failures?.find((row) => row.reason === reason)?.count;
}

//  Buttons for many tasks: those of a group, a batch or a reason, in a state. Without a `count`,
//  they ask for it when they are pressed.
export function manyButtons(which, count, state) {
    const all = count ? "" : "all ";
    const them = (known) => `${known === undefined ? `all ${state} tasks`
        : many(known, state + " task")} of ${which.batch ? `batch ${which.batch} of ` : ""}group ${
        which.group}`;
    const change = (verb, label, title, text, said) => button(label, { do: verb, ...which }, said,
        async () => ({ title: title(them(count || await countOf(which, state))), yes: label,
            text: [which.reason && h("p", {}, "Reason: ", theirs(which.reason)), text] }));
    if (state === "dead" || state === "cancelled")
        return [
            change("retry", `Try ${all}again`, (tasks) => `Try ${tasks} again?`, RETRIED, again),
            change("drop", `Delete ${all}`.trim(), (tasks) => `Delete ${tasks}?`, DELETED, deleted),
        ];
    return ["ready", "delayed", "blocked", "running"].includes(state)
        && change("cancel", `Cancel ${all}tasks`, (tasks) => `Cancel ${tasks}?`, CANCELLED,
            (count) => `${many(count, "task")} cancelled.`);
}

export const stateOf = ({ state, waits }) => (waits ? `${state}, waits for ${WAITS[waits]}` : state);

export const taskState = (row) => h("span", row.state === "dead" ? { class: "bad" } : {}, stateOf(row));
export const uses = ({ processor, memory }) => (processor === undefined ? undefined
    : `${number(processor)} % of a core, ${size(memory)}`);

export function taskTable(rows) {
    return table("Tasks", rows, "task", [
        ["Task", (row) => taskLink(row.task)],
        ["State", (row) => [taskState(row), row.ended !== undefined && `, ${ago(row.ended)}`,
            row.ran !== undefined && ` for ${lasted(row.ran, row.usual)}`,
            uses(row) && h("div.quiet", {}, uses(row)),
            row.error_text && h("div", {}, excerpt(row.error_text))]],
        ["Payload", (row) => excerpt(row.payload_text) || (row.payload > 0 && row.state !== "done"
            && h("span.quiet", {}, size(row.payload)))],
        ["Result", (row) => excerpt(row.result_text), "more"],
        ["Group", (row) => groupLink(row.group), "more"],
        ["Pushed", (row) => ago(row.pushed), "number.more"],
        ["Attempts", (row) => number(row.attempts), "number.more"],
        ["Worker", (row) => theirs(row.worker ?? ""), "more"],
        ["Progress", (row) => [row.progress !== undefined && `${Math.floor(row.progress / 10)} % `,
            theirs(row.note ?? "")], "more"],
    ]);
}

export function tasks({ tasks: answer }, { query }) {
    const { group: name, state, reason, batch } = query;
    const filter = (text, change) => h("a", { href: to("tasks", { ...query, after: "", ...change }),
        "aria-current": change.state === (state ?? "") && "true" }, text);
    const which = { group: name, state, reason, batch: batch && Number(batch) };
    return [h("section", {},
        heading([state ? `${capital(state)} tasks` : "Tasks", name && [" of ", groupLink(name)]],
            answer.rows.length > 0 && name && manyButtons(which, 0, state)),
        reason && h("p", {}, "Reason: ", theirs(reason), " ",
            filter("all reasons", { reason: "" })),
        state === "dead" && name && !reason
            && h("p", {}, link(to("group/" + name), "Show them by reason")),
        batch && h("p", {}, "Batch: ", link(to("batch/" + batch), batch)),
        h("p.head", {}, filter("all", { state: "" }),
            STATES.map((word) => filter(word,
                { state: word, reason: word === "dead" ? reason : "" }))),
        answer.rows.length ? taskTable(answer.rows) : h("p", {}, answer.more
            ? "None of the scanned tasks match." : "There are no such tasks."),
        answer.more && h("p", {}, link(to("tasks", { ...query, after: answer.after }), "Next")))];
}
