//  settings: the settings of a group
//  SPDX-License-Identifier: MPL-2.0

import { button, changed } from "./actions.js";
import { h } from "./elements.js";
import { command, table } from "./parts.js";
import { capital } from "./texts.js";

//  The settings of a group: name, kind of value, example and purpose
//  begin table group_names_page: make tables
const SETTINGS = [
    ["max_tasks", "COUNT", "1000",
        "maximum number of tasks in the group, including ended ones"],
    ["max_bytes", "SIZE", "64M",
        "maximum total size of payloads and results in the group"],
    ["max_attempts", "COUNT", "5",
        "maximum attempts; a task that fails this often is dead"],
    ["backoff", "DURATION", "500ms",
        "delay before the first retry; doubles with each retry, with jitter"],
    ["backoff_max", "DURATION", "5m",
        "maximum delay between attempts"],
    ["keep_results", "DURATION", "1d",
        "retention time of ended tasks and their results; a map deletes the results that it has collected"],
    ["max_running", "COUNT", "10",
        "maximum number of running tasks in the group"],
    ["weight", "COUNT", "3",
        "relative share of workers that serve several groups: weight 3 gets three times as many tasks as weight 1"],
    ["key_running", "COUNT", "2",
        "maximum number of running tasks per key"],
    ["key_tasks", "COUNT", "1000",
        "maximum number of unfinished tasks per key; further pushes are refused"],
    ["key_bytes", "SIZE", "64M",
        "maximum payload bytes of unfinished tasks per key; further pushes are refused"],
    ["time_limit", "DURATION", "30s",
        "time limit for each attempt"],
    ["rate", "RATE", "100/s",
        "rate limit on task starts, such as 100/s, 10/m or 5/h"],
    ["burst", "COUNT", "20",
        "number of tasks that may start at once under the rate limit"],
    ["key_rate", "RATE", "10/m",
        "rate limit per key"],
    ["key_burst", "COUNT", "5",
        "burst size per key"],
    ["max_kills", "COUNT", "3",
        "worker crashes that a task may cause in isolation before it is dead"],
    ["max_dead", "COUNT", "1000",
        "maximum number of dead tasks kept outside batches; the oldest are deleted"],
    ["retry_budget", "PERCENT", "20%",
        "maximum retries per 100 successful tasks; one retry per second is always allowed"],
    ["goal", "DURATION", "10m",
        "target time to finish the backlog; pools scale to meet it, and stint status shows the slots needed"],
    ["put_off_max", "DURATION", "3d",
        "raise an alert when a task is deferred, or waits for a message without a timeout, for longer than this"],
    ["records", "FLAG", "no",
        "keep the payload, attempts and log of each successful task"],
    ["late", "DURATION", "10m",
        "raise an alert when a ready task has waited for longer than this"],
    ["keep_dead", "DURATION", "30d",
        "retention time of dead tasks; unless it is set, a keep_results that is set holds for them too"],
];
//  end table

//  A value of a setting, as stint group set reads it
function written(kind, value) {
    if (kind === "FLAG") return value === 1 ? "yes" : "no";
    const units = { SIZE: [[2 ** 40, "T"], [2 ** 30, "G"], [2 ** 20, "M"], [1024, "k"], [1, ""]],
        DURATION: [[86400e3, "d"], [3600e3, "h"], [60e3, "m"], [1000, "s"], [1, "ms"]],
        RATE: [[3600, "/s"], [60, "/m"], [1, "/h"]], PERCENT: [[1, "%"]], COUNT: [[1, ""]] };
    const [worth, name] = units[kind].find(([one]) => value % one === 0);
    return value / worth + name;
}

function setButton(label, group, setting, value) {
    const [, , example, purpose] = SETTINGS.find(([name]) => name === setting);
    return button(label, { do: "set", group, setting }, () => changed(setting, group), {
        title: `Change ${setting} of group ${group}?`, text: `${capital(purpose)}.`, yes: "Change",
        fields: { to: `New value, as in ${example}; 0 for the default of the broker` },
        values: { to: value },
    });
}

export function settings(row) {
    const rows = SETTINGS.map(([name, kind, , purpose]) => {
        const value = row[kind === "RATE" ? name + "_hourly" : name];
        return { name, purpose, value: value > 0 ? written(kind, value) : "" };
    });
    const named = ({ name, value }) => {
        const change = setButton("Change", row.group, name, value);
        change?.setAttribute("aria-label", `Change ${name}`);
        return h("div.buttons", {}, change);
    };
    return h("details.card", {}, h("summary", {}, "Limits, rates and other settings"),
        table("Settings", rows, "name", [
            ["Setting", (one) => one.name],
            ["Value", (one) => one.value || h("span.quiet", {}, "not set"), "number"],
            ["Meaning", (one) => h("span.quiet", {}, one.purpose), "more"],
            [h("span.unseen", {}, "Actions"), named],
        ]), command(`stint group set ${row.group} NAME=VALUE`));
}
