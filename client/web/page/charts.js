//  charts: draws counts as SVG
//  SPDX-License-Identifier: MPL-2.0

import { h } from "./elements.js";
import { moment, number, span } from "./texts.js";

//  Draws counts as stacked bars, from below: bars("tall", text, top, [[class, counts]...]).
//  The least bar is high enough to be seen. `hint` returns what a pointer over a step shows.
function bars(kind, label, top, series, hint) {
    const steps = series[0][1].length;
    const paths = series.map(() => "");
    for (let at = 0; at < steps; at++) {
        let y = 100;
        series.forEach(([, counts], which) => {
            if (!counts[at]) return;
            const height = Math.min(y, Math.max(6, (100 * counts[at]) / top)).toFixed(1);
            paths[which] += `M${at} ${y.toFixed(1)}v-${height}h.8v${height}z`;
            y -= height;
        });
    }
    //  Nothing is known of a time without stint-web, which must not look like a quiet one.
    const unknown = kind === "tall" && series[0][1].map((count, at) =>
        (count === null ? `M${at} 0h1v100h-1z` : "")).join("");
    return h("svg." + kind, {
        viewBox: `0 0 ${steps} 100`, preserveAspectRatio: "none", role: "img", "aria-label": label,
    }, unknown && h("path.unknown", { d: unknown }), paths.map((d, which) => d && h("path." + series[which][0], { d })),
    hint && series[0][1].map((count, x) => h("rect.hint", { x, width: 1, height: 100 },
        h("title", {}, hint(x)))));
}

export const sum = (counts) => counts.reduce((total, count) => total + count, 0);

//  The tasks of the last hour that succeeded and failed, as a line of a table or large
export function endings(history, kind = "small", hint = undefined, period = "hour") {
    const { finished = [], failed = [] } = history ?? {};
    const top = Math.max(1, ...finished.map((count, at) => count + failed[at]));
    const label = `Last ${period}: ${number(sum(finished))} finished, ${number(sum(failed))} failed`;
    return finished.length > 0
        && bars(kind, label, top, [["finished", finished], ["failed", failed]], hint);
}

function figure(title, chart, top, history) {
    return h("figure", {}, h("figcaption", {}, title, h("span.quiet", {}, top)), chart,
        h("p.axis", {}, h("span", {}, span(history.step * history.finished.length) + " ago"),
            history.finished.includes(null) && h("span", {}, "grey: not recorded"),
            h("span", {}, "now")));
}

//  The text that appears when the pointer is over a step of a chart
const stepHint = ({ step, finished }, at, text) => `${moment((finished.length - 1 - at) * step)}: ${
    finished[at] === null ? "stint-web did not run, or had no broker" : text}`;

export function endingsFigure(history, period, below) {
    const { step, finished, failed } = history;
    const top = Math.max(...finished.map((count, at) => count + failed[at]));
    const title = [below && h("b", {}, `Last ${period}`), " ",
        h("span", {}, h("span.mark"), `${number(sum(finished))} finished`), " ",
        h("span", {}, h("span.mark.failed"), `${number(sum(failed))} failed`),
    ];
    return figure(h("span.head", {}, title), [endings(history, "tall", (at) => stepHint(history, at,
        `${number(finished[at])} finished, ${number(failed[at])} failed`), period), below],
    `at most ${number(top)} in ${span(step)}`, history);
}

export function charts(history) {
    if (!history?.finished?.length) return undefined;
    const { ready } = history;
    const most = Math.max(0, ...ready ?? []);
    return h("div.charts", {}, endingsFigure(history, "hour"),
        ready && figure("Ready tasks",
            bars("tall", `Ready tasks in the last hour: at most ${number(most)}, at the end ${
                number(ready.at(-1))}`, most || 1, [["ready", ready]],
            (at) => stepHint(history, at, `${number(ready[at])} ready`)),
            `at most ${number(most)}`, history));
}

//  The part of a batch that has ended
export function progress({ pushed, done, dead, cancelled }) {
    const [good, bad] = [done, dead + cancelled].map((count) => (100 * count) / (pushed || 1));
    return h("svg", {
        viewBox: "0 0 100 10", preserveAspectRatio: "none", role: "img",
        "aria-label": `${Math.floor(good + bad)} % ended`,
    }, h("rect.rest", { width: 100, height: 10 }), h("rect.finished", { width: good, height: 10 }),
    h("rect.failed", { x: good, width: bad, height: 10 }));
}
