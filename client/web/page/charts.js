//  charts: draws counts over time as SVG
//  SPDX-License-Identifier: MPL-2.0

import { h } from "./elements.js";
import { seen } from "./state.js";
import { moment, number, span, stamp } from "./texts.js";

const LEAST_STEPS = 20; //  Of a chart, while stint-web has not run for an hour
const TICKS = [1, 2, 5, 10, 15, 30, 60, 120, 240, 360, 1440, 2880, 7200, 10080]; //  Minutes

export const sum = (counts) => counts.reduce((total, count) => total + count, 0);
export const percent = (share) => `${(100 * share).toFixed(2)}%`;

//  A series is [class, counts, words]. These are all attempts that succeeded or failed.
const outcomes = ({ finished, retried, failed }) => [["finished", finished, "succeeded"],
    ["retried", retried, "failed, retried"], ["failed", failed, "failed, dead"]];

const highest = (series) =>
    Math.max(...series[0][1].map((_, at) => sum(series.map(([, counts]) => counts[at]))));

//  Stacked bars, from below, in a box that is 100 high. The least bar is high enough to be seen.
function bars(series, top) {
    const levels = series[0][1].map(() => 100);
    return series.map(([kind, counts]) => h("path." + kind, { d: counts.map((count, at) => {
        if (!count) return "";
        const height = Math.max(1.5, (100 * count) / top);
        levels[at] -= height;
        return `M${at + 0.1} ${levels[at].toFixed(1)}h.8v${height.toFixed(1)}h-.8z`;
    }).join("") }));
}

const stretched = (steps) => ({ viewBox: `0 0 ${steps} 100`, preserveAspectRatio: "none" });
const described = (series) =>
    series.map(([, counts, words]) => `${number(sum(counts))} ${words}`).join("; ");

//  Leaves out the time before stint-web has started.
function recorded(history) {
    const { finished } = history;
    const start = Math.max(0,
        Math.min(finished.lastIndexOf(null) + 1, finished.length - LEAST_STEPS));
    return Object.fromEntries(Object.entries(history).map(([name, value]) =>
        [name, value.slice?.(start) ?? value]));
}

//  The outcomes of attempts, for a row of a table
export function sparkline(history) {
    if (!history?.finished?.length) return undefined;
    const series = outcomes(recorded(history));
    return h("svg", { ...stretched(series[0][1].length), role: "img",
        "aria-label": described(series) }, bars(series, highest(series)));
}

//  The least round number from 10 on that is not below a count, and whose half is whole
function roundUp(count) {
    const power = 10 ** Math.floor(Math.log10(Math.max(10, count)));
    return [1, 1.2, 1.6, 2, 3, 4, 5, 6, 8, 10].map((digit) => Math.round(digit * power))
        .find((top) => top >= count && top % 2 === 0);
}

const brief = (count) => (count >= 1e6 ? `${count / 1e6}M` : count >= 1e4 ? `${count / 1e3}k`
    : String(count));

const countAxis = (top) => [0, 0.5, 1].map((share) => [
    h("line.grid", { x2: "100%", y1: percent(1 - share), y2: percent(1 - share) }),
    h("text.count", { x: -8, y: percent(1 - share), dy: 4 }, brief(top * share))]);

//  Round local times, or dates, of the `length` milliseconds up to `end`
function timeAxis(end, length) {
    const every = 60e3 * (TICKS.find((minutes) => minutes * 60e3 * 6 >= length) ?? TICKS.at(-1));
    const local = end - new Date(end).getTimezoneOffset() * 60e3;
    const labels = [h("text.now", { x: "100%", y: "100%", dy: 17 }, "now")];
    for (let back = local % every; back <= length; back += every)
        if (back > length / 6)
            labels.push(h("text", { x: percent(1 - back / length), y: "100%", dy: 17 },
                stamp(end - back).slice(...every < 86400e3 ? [11, 16] : [5, 10])));
    return labels;
}

//  A line in the same box, which is left out where it would lie on the axis
const level = ([kind, counts], top) => h("path.level." + kind, { d: counts.map((count, at) =>
    (count ? `${counts[at - 1] ? "L" : "M"}${at} ${100 - (100 * count) / top}h1` : "")).join("") });

//  A chart with a title, a legend and both axes. The series `lines` are not stacked. `over` is
//  drawn on top of all.
function chart({ title, unit, legend, label, series, lines = [], step, over }) {
    const [[, first]] = series;
    const top = roundUp(Math.max(highest(series), ...lines.flatMap(([, counts]) => counts)));
    const unknown = first.lastIndexOf(null) + 1;
    const hint = (at) => `${moment((first.length - 1 - at) * step)}: ${at < unknown
        ? "stint-web did not run, or had no broker"
        : [...series, ...lines].map(([, all, words]) => `${number(all[at])} ${words}`).join("; ")}`;
    return h("figure", {},
        h("figcaption", {}, h("span", {}, h("b", {}, title), " ", h("span.quiet", {}, unit)),
            h("span.legend", {}, legend)),
        h("svg.tall", { role: "img", "aria-label": label },
            h("rect.unknown", { width: percent(unknown / first.length), height: "100%" }),
            countAxis(top), timeAxis(seen.at, step * first.length),
            unknown > first.length / 3
                && h("text", { x: percent(unknown / first.length / 2), y: "30%" }, "not recorded"),
            h("svg", stretched(first.length), bars(series, top),
                lines.map((one) => level(one, top)), first.map((_, x) =>
                    h("rect.hint", { x, width: 1, height: 100 }, h("title", {}, hint(x))))),
            over));
}

const isKnown = (count) => count !== null;

//  The sums in the legend name their period, because the totals above them cover a longer one.
export function outcomeChart(history, period, over) {
    const series = outcomes(history);
    const covered = `Last ${period ?? span(history.step * sum(history.failed.map(isKnown)))}`;
    return chart({
        title: period ? covered : "Attempts", series, step: history.step, over,
        unit: `${period ? "attempts " : ""}per ${span(history.step)}`,
        label: `${covered}: ${described(series)}`,
        legend: [!period && h("span.quiet", {}, covered + ":"),
            series.map(([kind, counts, words]) => h("span", {}, h("span.mark." + kind),
                h("b", { "data-figure": "chart-" + kind }, number(sum(counts))), " ", words))],
    });
}

//  A retrying task may also be ready, so the two are not stacked.
function backlogChart({ ready, retrying, step }) {
    const both = [["ready", ready, "ready"], ["retried", retrying, "retrying"]];
    return chart({
        title: "Backlog", unit: "waiting tasks", series: [both[0]], lines: [both[1]], step,
        legend: both.map(([kind, , words]) => h("span", {}, h("span.mark." + kind), words)),
        label: both.map(([, counts, words]) =>
            `${number(counts.at(-1))} ${words}, at most ${number(Math.max(...counts))}`).join("; "),
    });
}

//  The two charts of the last hour
export const charts = (history) => history?.finished?.length > 0
    && h("div.charts", {}, outcomeChart(recorded(history)), backlogChart(recorded(history)));

//  The part of a batch that has ended
export function progress({ pushed, done, dead, cancelled }) {
    const [good, bad] = [done, dead + cancelled].map((count) => (100 * count) / (pushed || 1));
    return h("svg.progress", {
        ...stretched(100), role: "img", "aria-label": `${Math.floor(good + bad)} % ended`,
    }, h("rect.rest", { width: 100, height: 100 }),
    h("rect.finished", { width: good, height: 100 }),
    h("rect.failed", { x: good, width: bad, height: 100 }));
}
