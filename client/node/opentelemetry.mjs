//  opentelemetry: spans for pushes, attempts and steps (common/docs/hooks.md)
//  SPDX-License-Identifier: MPL-2.0
//
//  The names and attributes are those of the semantic conventions for messaging. This module needs
//  the package @opentelemetry/api, and uses the global tracer provider.

import * as api from "@opentelemetry/api";

import { Later, isError, tell } from "./lib/errors.mjs";
import { addHook } from "./lib/hooks.mjs";
import { findTrace, isTrace, runTraced } from "./lib/trace.mjs";

const { ROOT_CONTEXT, SpanKind, SpanStatusCode, context, trace } = api;

const FUNCTION = /^\{"function": ?"([\w.-]{1,64})"/; //  The beginning of a call
const OPEN = api.createContextKey("stint: the spans of an attempt that have not ended");

//  Returns a context with the span that a traceparent and a tracestate name, if they are valid.
function extract(carrier, base) {
    if (!isTrace(carrier)) return base;
    const [, traceId, spanId, flags] = carrier.traceparent.split("-");
    const traceState = carrier.tracestate ? api.createTraceState(carrier.tracestate) : undefined;
    return trace.setSpanContext(base,
        { traceId, spanId, traceFlags: parseInt(flags, 16), traceState, isRemote: true });
}

function toCarrier({ traceId, spanId, traceFlags, traceState }) {
    const flags = traceFlags.toString(16).padStart(2, "0");
    return { traceparent: `00-${traceId}-${spanId}-${flags}`, tracestate: traceState?.serialize() };
}

//  Returns the context of the active span, or else that of the inherited trace.
function findParent() {
    const active = context.active();
    const span = trace.getSpanContext(active);
    return span && trace.isSpanContextValid(span) ? active : extract(findTrace(), active);
}

function noteError(span, error) {
    if (error instanceof Later) return span.setAttribute("stint.deferred", true);
    const { name, message } = isError(error) ? error : { name: "_OTHER", message: "" };
    span.recordException(isError(error) ? error : tell(error));
    span.setAttribute("error.type", name);
    return span.setStatus({ code: SpanStatusCode.ERROR, message });
}

//  Runs work (span) in a span, which is also the parent of the tasks that the work pushes.
async function runSpan(name, options, parent, work) {
    const span = trace.getTracer("stint").startSpan(name, options, parent);
    const carrier = toCarrier(span.spanContext());
    const run = () => context.with(trace.setSpan(parent, span), work, undefined, span);
    try {
        await (isTrace(carrier) ? runTraced(carrier, run) : run());
    } catch (error) {
        if (span.isRecording()) noteError(span, error);
        throw error;
    } finally {
        if (span.isRecording()) span.end();
    }
}

const describe = (operation, group) => ({
    "messaging.system": "stint",
    "messaging.destination.name": group,
    "messaging.operation.name": operation,
    "messaging.operation.type": operation,
});

function tracePush(push, next) {
    const attributes = describe("send", push.group);
    if (push.count !== 1) attributes["messaging.batch.message_count"] = push.count;
    const options = { kind: SpanKind.PRODUCER, attributes };
    return runSpan(`send ${push.group}`, options, findParent(), async (span) => {
        await next();
        if (push.count === 1) span.setAttribute("messaging.message.id", String(push.tasks[0]));
    });
}

//  The function of a step never returns if the attempt ends at a wait inside it, so the attempt
//  ends the spans of such steps.
function traceAttempt(payload, next) {
    const { group, task, attempt, meta } = payload;
    const attributes = { ...describe("process", group), "messaging.message.id": String(task),
        "stint.attempt": attempt };
    const [, name] = FUNCTION.exec(payload.toString("latin1", 0, 100)) ?? [];
    if (name) attributes["stint.function"] = name;
    const open = new Set();
    const parent = extract(meta, ROOT_CONTEXT).setValue(OPEN, open);
    return runSpan(`process ${group}`, { kind: SpanKind.CONSUMER, attributes }, parent, () =>
        next().finally(() => {
            for (const span of open) span.setAttribute("stint.deferred", true).end();
        }));
}

function traceStep(name, next) {
    const open = context.active().getValue(OPEN);
    return runSpan(`step ${name}`, { attributes: { "stint.step": name } }, findParent(), (span) => {
        open?.add(span);
        return next().finally(() => open?.delete(span));
    });
}

//  Makes each push, attempt and step of this process a span. Returns the function that ends this.
function addHooks() {
    const removers =
        [addHook("push", tracePush), addHook("attempt", traceAttempt), addHook("step", traceStep)];
    return () => removers.forEach((remove) => remove());
}

//  Under Jest, the hooks belong to the copy of the package that `require` loads (lib/jest.cjs).
export const instrument =
    import.meta.jest?.requireActual("./opentelemetry.cjs").instrument ?? addHooks;
