//  parts: tables, headings and other parts that several views have
//  SPDX-License-Identifier: MPL-2.0

import { tell } from "./actions.js";
import { callText } from "./calls.js";
import { h, link, theirs, to } from "./elements.js";
import { ago, capital, number, plain, size } from "./texts.js";

//  A table. Each column is [title, cell of a row, classes, name for sorting]; the first one
//  names the row. `sorted` has the address of the view and the name of the present column.
//  Columns that narrow windows do not show are left out everywhere while they are empty.
export function table(label, rows, key, columns, sorted) {
    const cells = columns.map(([, cell]) => rows.map(cell));
    const used = columns.map((column, at) => ({ column, at, cells: cells[at] })).filter(
        (one) => !one.column[2]?.includes("more") || one.cells.flat(4).some(Boolean));
    const kind = (name, classes) => name + (classes ? "." + classes : "");
    const title = ({ column: [text, , classes, sort] }) => h(kind("th", classes), {
        scope: "col",
        "aria-sort": sort && sort === sorted?.by && (sort === "name" ? "ascending" : "descending"),
    }, sort && sorted ? link(sorted.address(sort), text) : text);
    const line = (row, place) => h("tr", { "data-key": row[key] }, used.map((one, at) => (at === 0
        ? h("th", { scope: "row" }, one.cells[place])
        : h(kind("td", one.column[2]), { "data-key": "column " + one.at }, one.cells[place]))));
    return h("div.table", {}, h("table", { "aria-label": label },
        h("thead", {}, h("tr", {}, used.map(title))), h("tbody", {}, rows.map(line))));
}

export const heading = (text, ...buttons) => h("div.head", {}, h("h1", { tabindex: -1 }, text),
    h("div.buttons", {}, buttons));
export const titled = (title, { find }) => (find ? [title, " with ", theirs(find)] : title);
export const part = (title, ...children) => h("section.card", {}, h("h2", {}, title), ...children);

//  Names and values: facts("figures", [[name, value]...]). Values that are missing are left out.
export const facts = (kind, pairs) => h("dl." + kind, {},
    pairs.filter(([, value]) => value !== undefined && value !== "")
        .map(([name, value]) => h("div", { "data-key": name }, h("dt", {}, name),
            h("dd", {}, value))));

//  "51 to 100 of 10 000", with links to the pages before and after
export function pages({ count, rows, more }, path, query, step) {
    const from = Number(query.from) || 0;
    if (count <= rows.length) return undefined;
    const turn = (text, start) => link(to(path, { ...query, from: start }), text);
    return h("p.head", {},
        rows.length > 0 && h("span.quiet", {}, `${number(from + 1)} to ${
            number(from + rows.length)} of ${more ? "more than " : ""}${number(count)}`),
        from > 0 && turn("Previous", Math.max(0, from - step)),
        from + rows.length < count && turn("Next", from + step));
}

export function command(text, label) {
    //  A long list of groups wraps behind a comma, and not inside a name
    const code = h("code", {}, plain(text).split(",").map((word, at) =>
        [at > 0 && [",", h("wbr")], word]));
    return h("div.command", {}, label && h("span", {}, capital(label) + ":"), code, h("button", {
        "aria-label": "Copy the command",
        onclick: async (event) => {
            const shown = event.target.previousSibling;
            //  Browsers offer the clipboard only over https and on the same machine
            getSelection().selectAllChildren(shown);
            const copied = await navigator.clipboard?.writeText(text).then(() => true, () => false)
                || document.execCommand("copy");
            tell(copied ? "Copied." : "The command is selected.");
        },
    }, "Copy"));
}

export const stopped = ({ paused, paused_by: by, paused_reason: why, paused_at: at }) =>
    paused > 0 && h("p.wait", {}, "Paused", by && [" by ", theirs(by)],
        at !== undefined && `, ${ago(at)}`, why && [": ", theirs(why)]);

//  Bytes of a task, as text if they are one
export function body(title, content, kind = "pre") {
    const { size: length, text, base64, cut } = content ?? {};
    const shown = text ?? base64;
    if (!shown && !length) return undefined;
    const note = [length && size(length), base64 && "not a text, shown as base64",
        cut && (shown ? "only the beginning is shown" : "too large to be shown here")];
    return h("section.card", {}, h("div.head", {}, h("h2", {}, title),
        h("span.quiet", {}, note.filter(Boolean).join(", "))),
    shown && h(kind, { tabindex: 0, role: "region", "aria-label": title, dir: "auto" },
        plain(shown)));
}

export const excerpt = (text) => text && h("code", {}, theirs(text));

//  A word for a state. Tones are "good", "wait", "bad", "busy" and "idle".
export const badge = (tone, word) => h(`span.badge.${tone}`, {}, word);

//  A payload, as a call if it is one
export const payloadText = (text, cut) =>
    callText(cut ? text.replace(/\u2026$/, "") : text, cut) ?? text;
