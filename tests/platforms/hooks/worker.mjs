//  The Node worker of test_libraries.py; $RECIPE, $GROUP and $WAY say what it does
//  SPDX-License-Identifier: MPL-2.0

import { appendFileSync } from "node:fs";

import { SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { NodeTracerProvider, SimpleSpanProcessor } from "@opentelemetry/sdk-trace-node";
import { App, Later, current, inPlace, serve } from "stint";

const { RECIPE, GROUP, WAY } = process.env;

function write(spans, done) {
    for (const span of spans) {
        const { traceId, spanId, traceState } = span.spanContext();
        appendFileSync("spans", `${JSON.stringify({
            name: span.name, trace: traceId, id: spanId, parent: span.parentSpanContext?.spanId,
            kind: SpanKind[span.kind], failed: span.status.code === SpanStatusCode.ERROR,
            attributes: span.attributes, state: traceState?.serialize() ?? "" })}\n`);
    }
    done({ code: 0 });
}

if (RECIPE === "tracing") {
    const exporter = { export: write, shutdown: async () => {} };
    new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register();
}
const recipe = import(`./${RECIPE}.mjs`); //  The option --import has loaded it
const app = new App(GROUP);
const inSpan = (name, work) =>
    trace.getTracer("shop").startActiveSpan(name, (span) => work().finally(() => span.end()));

function failOnce() {
    if (current().attempt === 1) throw new RangeError("no mail server");
}

const order = app.function("order", async () => {
    await current().step("charge", () => inSpan("query", async () => {}));
    await current().step("mail", failOnce);
});
const child = app.function("child", () => {});
app.function("parent", () =>
    current().step("outer", () => current().children("all", GROUP, [child.prepare()])));
app.function("forward", async (group, name) => (await new App(group).named(name).push()).task);
app.function("tenant", async () => (await recipe).tenant.getStore());
app.function("flaky", async () => {
    failOnce();
    if (await current().checkpoint("asked")) return;
    await current().checkpoint("asked", true);
    throw new Later("busy", { delay: 1 });
});
app.function("sql", async (...statements) => {
    const connection = (await recipe).connection.getStore();
    let rows;
    for (const text of statements) ({ rows } = await connection.query(text));
    return rows.map(Object.values);
});

export default app.handler;

if (WAY === "in_place") {
    inPlace();
    inSpan("request", () => order.options({ attempts: 2 }).push());
} else if (!process.send) //  No attempt may belong to the span around the worker
    inSpan("worker", () =>
        serve(GROUP, WAY === "plain" ? app.handler : new URL(import.meta.url),
            WAY === "renewed" ? { renewTasks: 1 } : {}));
