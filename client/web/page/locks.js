//  locks: the views of all locks and of one
//  SPDX-License-Identifier: MPL-2.0

import { BROKEN, broken, button } from "./actions.js";
import { h, link, theirs, to } from "./elements.js";
import { heading, pages, part, table, titled } from "./parts.js";
import { lasted, number, plain, span } from "./texts.js";

//  The token makes sure that no later holder loses the lock.
function breakButton(lock, { by, token_text: token }) {
    return button("Break lock", { do: "break", lock, token }, () => broken(lock), {
        title: `Take the lock ${lock} away from ${plain(by) || "its holder"}?`, yes: "Break lock",
        text: BROKEN,
    });
}

export function lockTable(rows) {
    return table("Locks", rows, "lock", [
        ["Lock", (row) => link(to("lock/" + row.lock), theirs(row.lock))],
        ["Last holder", (row) => theirs(row.by)],
        ["Held for", (row) => row.held > 0 && lasted(row.longest ?? row.since, row.usual)],
        ["Held", (row) => `${number(row.held)} of ${number(row.count)}`, "number.more"],
        ["Waiting", (row) => number(row.waiting), "number"],
    ]);
}

export function locks({ locks: answer }, { query }) {
    return [h("section", {}, heading(titled("Locks", query)), answer.count ? lockTable(answer.rows)
        : h("p", {}, query.find ? "There are no such locks." : "Nobody holds a lock."),
    pages(answer, "locks", query, 100))];
}

const HOLDS = { holds: "holds it", awaited: "not reconnected since a restart", lost: "lost" };

export function lock({ lock: { lock: row } }, { name }) {
    const { holders = [], line = [], usual } = row ?? {};
    const who = ["Client", (one) => theirs(one.by) || "without a name"];
    return [h("section", {}, heading(["Lock ", theirs(name)]),
        holders.length ? table("Holders", holders, "token_text", [who,
            ["State", (one) => HOLDS[one.state] ?? one.state],
            ["Held for", (one) => lasted(one.since, usual)],
            ["Token", (one) => one.token_text, "number.more"],
            [h("span.unseen", {}, "Actions"),
                (one) => h("div.buttons", {}, breakButton(name, one))],
        ]) : h("p", {}, "Nobody holds this lock.")),
    line.length > 0 && part("Waiting", table("Waiting", line, undefined,
        [who, ["Waits for", (one) => span(one.since), "number"]]))];
}
