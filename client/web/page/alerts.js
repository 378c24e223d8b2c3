//  alerts: the list of alerts, with their actions
//  SPDX-License-Identifier: MPL-2.0

import { BROKEN, CANCELLED, DELETED, DRAINED, RETRIED, again, broken, button, changed, deleted,
    drained } from "./actions.js";
import { h, link, theirs, to } from "./elements.js";
import { markButton, markText, unmarkButton } from "./marks.js";
import { badge, command, excerpt } from "./parts.js";
import { seen } from "./state.js";
import { capital, many, moment, number, plain } from "./texts.js";

const SEVERITIES = [["stopped", "idle"], ["waiting", "wait"], ["failing", "bad"]]; //  Class, tone
//  The badge of an alert names its kind, with the words that the states of groups have for it.
const KIND_WORDS = { dead: "dead tasks", batch_aborted: "aborted", batch_open: "not sealed",
    broker_gone: "no broker", standby: "cluster", worker_gone: "no worker", needs: "no worker",
    unable: "cannot run", put_off: "deferred", batch_paused: "paused", schedule_paused: "paused" };
const WORST = 5; //  Alerts on the first screen

//  The request for an action of an alert, what to say afterwards, and what to say before.
//  Has none for an action whose command the user must complete.
function alertRequest(action, alert) {
    const { kind, subject, group, reason, task, number_text: id } = alert;
    const which = kind === "schedule" ? { task } : alert.number ? { group, batch: id }
        : { group, state: "dead", reason: reason || undefined };
    const held = kind.startsWith("schedule") ? { schedule: subject }
        : alert.number ? { batch: id } : { group };
    return {
        retry: ["dead", "schedule", "batch_aborted"].includes(kind)
            ? [{ do: "retry", ...which }, again, RETRIED] : [],
        drop: [{ do: "drop", ...which }, deleted, DELETED],
        cancel: [{ do: "cancel", task }, () => `Task ${task} is cancelled.`, CANCELLED],
        pause: [{ do: "pause", group }, () => `${group} is paused.`,
            "Running tasks continue. Resume the group when its workers are mended."],
        resume: [{ do: "resume", ...held }, () => `${plain(subject)} continues.`],
        drain: [{ do: "drain", worker: id }, () => drained(subject), DRAINED],
        break: [{ do: "break", lock: subject, token: id }, () => broken(subject), BROKEN],
        raise: kind === "full" && alert.number > 0
            ? [{ do: "set", group, setting: reason, to: id }, () => changed(reason, group)] : [],
    }[action];
}

const PROGRAM = "Replace COMMAND with the program for these tasks, on a machine that has it. "
    + "If they call functions, start the worker of their app instead.";

const isLink = ({ action }) => action === "input" || action === "show";

//  The button for an action of an alert; nothing if only its command can do it
function alertButton({ action, label, question, command: line }, alert) {
    const name = capital(label);
    if (isLink({ action })) return h("a.button", { href: to("task/" + alert.task) }, name);
    const [request, said, text] = alertRequest(action, alert) ?? [];
    return request && button(name, request, said, { title: capital(plain(question)), yes: name,
        text: [h("p", {}, text), h("p.quiet", {}, "The same in a shell: ", excerpt(line))] });
}

//  Leads to what a person should see before a change
function lookButton({ kind, subject, group, task }) {
    const [label, path] = kind === "lock" ? ["Show the holder", "lock/" + subject]
        : task ? ["Show the task", "task/" + task]
            : group ? ["Show the group", "group/" + group] : [];
    return label && h("a.button", { href: to(path) }, label);
}

function seenButton({ key, group, text, seen: mark, maintenance }) {
    const which = { kind: "seen", alert: key, group: group || undefined };
    if (mark) return unmarkButton("Unacknowledge", which);
    return key && !maintenance && markButton("Acknowledge", which, {
        title: "Acknowledge this alert?", why: "Comment", hours: 4,
        text: [h("p", {}, theirs(text)), "The alert is listed last until the time below."],
    });
}

//  The line below the text of an alert, with the links that its buttons do not have
function alertFacts(alert, buttons) {
    const { kind, group, reason, task, since: began, example, count } = alert;
    const unless = (path, ...words) => !buttons.some((one) => one?.hash === to(path))
        && link(to(path), words);
    return h("p.quiet", {}, [began > 0 && `Since ${moment(began)}`,
        example && count > 1 && !alert.text.includes(example) && ["the last one: ", theirs(example)],
        kind === "dead" && group
            ? link(to("tasks", { group, state: "dead", reason }), "show them")
            : group && unless("group/" + group, "group ", theirs(group)),
        task > 0 && unless("task/" + task, "task ", task),
    ].filter(Boolean).map((one, at) => [at > 0 && " · ", one]));
}

//  What a person can do about a cause, or about one of its parts. The first step has the filled
//  button, which changes nothing. An action without a button, as the start of a worker, is shown
//  as its command.
function alertHelp(alert, cause) {
    const actions = (alert.actions ?? [{ label: "try", command: alert.advice }])
        .filter(({ action }) => action !== "open");
    const buttons = actions.map((action) => alertButton(action, alert));
    const look = cause && actions[0]?.action && !isLink(actions[0]) && lookButton(alert);
    if (cause && (look || buttons[0])?.href) (look || buttons[0]).classList.add("main");
    return [alertFacts(alert, [look, ...buttons]),
        actions.map((action, at) => !buttons[at] && command(action.command, action.label)),
        cause && actions.some((action) => action.command?.endsWith(" --exec COMMAND"))
            && h("p.quiet", {}, PROGRAM),
        h("div.buttons", {}, look, buttons, cause && seenButton(alert))];
}

function alertParts({ parts = [], part_count: count = 0, group }) {
    const noun = parts.every((one) => one.kind === "dead" && one.group === group) ? "reasons"
        : new Set(parts.map((one) => one.group)).size === parts.length ? "groups" : "alerts";
    return count > 1 && h("details", {}, h("summary", {}, `Show the ${number(count)} ${noun}`),
        h("ul", {}, parts.map((one) => h("li.alert.help", { "data-key": one.id },
            h("p.text", {}, theirs(one.text)), alertHelp(one, false)))),
        count > parts.length && h("p.quiet", {}, `The first ${parts.length} are shown.`));
}

//  The sentence of an alert, in which the first mention of its subject stands out
function alertText({ text, subject }) {
    const name = [`"${subject}"`, ` ${subject} `].find((one) => text.includes(one));
    const [before, ...others] = text.split(name);
    return h("bdi", {}, plain(before), h("b", {}, name && plain(name)), plain(others.join(name)));
}

//  One line, which opens to its actions
function showAlert(alert) {
    const [severity, tone] = SEVERITIES[alert.severity] ?? SEVERITIES[1];
    const word = KIND_WORDS[alert.kind] ?? alert.kind.replaceAll("_", " ");
    const known = alert.maintenance ? "planned" : alert.seen && "seen";
    const classes = `li.alert.${severity}${known ? ".known" : ""}`;
    return h(classes, { "data-key": alert.id }, h("details", {},
        h("summary", {}, badge(known ? "idle" : tone, known || word),
            h("span.text", {}, alertText(alert), ["maintenance", "seen", "note"].map((kind) =>
                alert[kind] && h("span.wait", {}, markText({ kind, ...alert[kind] })))),
            h("span.opener", {}, h("span.more", {}, "Actions"))),
        h("div.help", {}, alertHelp(alert, true), alertParts(alert))));
}

export const needs = (count) => many(count, "active alert");
export const unseen = (overview) => overview.unseen_count ?? overview.alert_count;

//  The worst alerts, or with `all` as many as stint-web sends
export function alertList(all) {
    const { alerts = [], alert_count: count = 0 } = seen;
    return count > 0 && h("section.card.alerts", { "data-key": "alerts" },
        h("div.head", {},
            h("h2", {}, unseen(seen) ? "Alerts" : "All alerts are acknowledged or silenced"),
            h("span.quiet", {}, "the worst first"),
            count > WORST && h("a.aside", { href: to("", { all: !all && 1 }) },
                all ? "Show the five worst" : `Show all ${number(count)}`)),
        h("ul", {}, alerts.slice(0, all ? count : WORST).map(showAlert)),
        all && count > alerts.length
            && h("p.quiet", {}, `The ${alerts.length} most urgent ones are shown.`));
}
