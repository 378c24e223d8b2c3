//  keys: finds tasks that are named as GROUP/KEY, by the option `unique` of their push
//  SPDX-License-Identifier: MPL-2.0

import { Refused } from "../errors.mjs";
import { checkName, checkTask } from "../names.mjs";
import { QUERY } from "../wire/protocol.mjs";

//  Returns the group and the key, which may contain further slashes.
export function splitKey(task) {
    const [, group, key] = /^([^/]*)\/(.+)$/s.exec(task) ?? [];
    if (!key)
        throw new TypeError(`the task is "${task}"; it must be the number of a task, or GROUP/KEY`);
    return [checkName(group, "group"), key];
}

//  Returns the number of a task.
export async function findTask(requests, task, { until, signal }) {
    if (typeof task !== "string") return checkTask(task);
    const [g, m] = splitKey(task);
    try {
        return (await requests.ask(QUERY, { o: "key", g, m }, { until, signal }))[0].f.task;
    } catch (error) {
        const text = {
            unknown: `no task of the group ${g} has the unique key ${JSON.stringify(m)}`,
            invalid: "the broker is too old to find a task by its key; upgrade it, or use the id",
        }[error?.code];
        throw text ? new Refused(text, { code: error.code, causeCode: error.causeCode }) : error;
    }
}

//  Returns the details of the task that has a key. If the task is done, its key may have passed to a
//  successor since the lookup.
export async function showByKey(requests, name, limit) {
    for (let i = await findTask(requests, name, limit); ; ) {
        const [{ f: shown }] = await requests.ask(QUERY, { o: "task", i }, limit);
        if (shown.state === "done") i = await findTask(requests, name, limit);
        if (i === shown.task) return shown;
    }
}

export const hasKeys = ({ after }) => after?.some((task) => typeof task === "string");

//  Replaces the keys of the tasks that a task waits for by their numbers.
export async function numberTasks(requests, { after = [] }, limit) {
    for (const [at, task] of after.entries())
        if (typeof task === "string") after[at] = await findTask(requests, task, limit);
}
