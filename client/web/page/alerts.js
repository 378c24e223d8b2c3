//  alerts: the list of alerts, with their actions
//  SPDX-License-Identifier: MPL-2.0

import { BROKEN, CANCELLED, DELETED, DRAINED, RETRIED, again, broken, button, changed, deleted,
    drained } from "./actions.js";
import { h, link, theirs, to } from "./elements.js";
import { markButton, markText, unmarkButton } from "./marks.js";
import { command, excerpt, heading } from "./parts.js";
import { seen } from "./state.js";
import { capital, many, moment, number, plain } from "./texts.js";

const WORDS = [["stopped", "Stopped"], ["waiting", "Waiting"], ["failing", "Failing"]];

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
        resume: [{ do: "resume", ...held }, () => `${plain(subject)} continues.`],
        drain: [{ do: "drain", worker: id }, () => drained(subject), DRAINED],
        break: [{ do: "break", lock: subject, token: id }, () => broken(subject), BROKEN],
        raise: kind === "full" && alert.number > 0
            ? [{ do: "set", group, setting: reason, to: id }, () => changed(reason, group)] : [],
    }[action];
}

const PROGRAM = "Replace COMMAND with the program for these tasks, on a machine that has it.";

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
        : task ? ["Show the task", "task/" + task] : group ? ["Show the group", "group/" + group] : [];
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
        example && count > 1 && ["the last one: ", theirs(example)],
        kind === "dead" && group
            ? link(to("tasks", { group, state: "dead", reason }), "show them")
            : group && unless("group/" + group, "group ", theirs(group)),
        task > 0 && unless("task/" + task, "task ", task),
    ].filter(Boolean).map((one, at) => [at > 0 && " · ", one]));
}

//  One cause, or one of its parts. The first step has the filled button, which changes nothing. An
//  action without a button, as the start of a worker, is shown as its command.
function showAlert(alert, cause) {
    const { id, severity, text, advice, parts = [], part_count: count = 0 } = alert;
    const [name, word] = WORDS[severity] ?? WORDS[1];
    const known = alert.seen || alert.maintenance;
    const actions = (alert.actions ?? [{ label: "try", command: advice }])
        .filter(({ action }) => action !== "open");
    const buttons = actions.map((action) => alertButton(action, alert));
    const noun = parts.every((one) => one.kind === "dead" && one.group === alert.group) ? "reasons"
        : new Set(parts.map((one) => one.group)).size === parts.length ? "groups" : "alerts";
    const look = cause && actions[0]?.action && !isLink(actions[0]) && lookButton(alert);
    if (cause && !known && (look || buttons[0])?.href) (look || buttons[0]).classList.add("main");
    return h(`li.alert.${name}${known ? ".known" : ""}`, { "data-key": id },
        h("div", {}, h("p.text", {}, cause && h("b", {}, word + ": "), theirs(text)),
            cause && ["maintenance", "seen", "note"].map((kind) => alert[kind]
                && h("p.wait", {}, markText({ kind, ...alert[kind] }))),
            alertFacts(alert, [look, ...buttons]),
            actions.map((action, at) => !buttons[at]
                && command(action.command, action.label, at === 0 && cause && !known)),
            cause && actions.some((action) => action.command?.endsWith(" --exec COMMAND"))
                && h("p.quiet", {}, PROGRAM)),
        h("div.buttons", {}, look, buttons, cause && seenButton(alert)),
        count > 1 && h("details.below", {}, h("summary", {}, `Show the ${number(count)} ${noun}`),
            h("ul", {}, parts.map((one) => showAlert(one, false))),
            count > parts.length && h("p.quiet", {}, `The first ${parts.length} are shown.`)));
}

//  What the list of alerts means is said by the broker's side: "nothing needs a person", or
//  that a part of it is not known.
export const needs = (count) => (count === 1 ? "1 active alert" : `${number(count)} active alerts`);

export const unseen = (overview) => overview.unseen_count ?? overview.alert_count;

export function attention() {
    const { alerts = [], alert_count: count = 0, clear, totals = {}, at, broker } = seen;
    if (count === 0 && !at)
        return h("section", {}, heading("Waiting for the broker"),
            h("p.quiet", {}, plain(broker?.endpoint)));
    if (count === 0)
        return h("section", {}, heading(capital(clear)), h("p.quiet", {},
            `${many(totals.workers, "worker")} connected, ${many(totals.running, "task")} running,`
            + ` ${many(totals.ready, "task")} ready.`));
    return h("section", {},
        heading(unseen(seen) ? needs(unseen(seen)) : "All alerts are acknowledged or silenced"),
        h("p.quiet", {}, "The most urgent comes first.",
            seen.may?.length > 0 && " The buttons here ask before they change a task, group, worker or lock.",
            seen.marks && seen.may?.includes("mark")
            && ' "Acknowledge" tells your colleagues that you are working on it.'),
        h("ul", {}, alerts.map((alert) => showAlert(alert, true))),
        count > alerts.length
            && h("p.quiet", {}, `The ${alerts.length} most urgent ones are shown.`));
}
