//  trace: the trace that new tasks belong to (W3C Trace Context), a part of their metadata
//  SPDX-License-Identifier: MPL-2.0
//
//  It is that of the task whose function pushes them, otherwise that in $TRACEPARENT and
//  $TRACESTATE.

import { AsyncLocalStorage } from "node:async_hooks";

const ENTRIES_MOST = 16;
const BYTES_MOST = 1024; //  Of all names and values
const NAMES = ["traceparent", "tracestate"];
const IDS = "(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}"; //  Trace, span, flags
const PARENT = new RegExp(`^(00-${IDS}|(?!00|ff)[0-9a-f]{2}-${IDS}(-.*)?)$`, "s");
const VALUE = /^[^\p{Cc}\p{Cs}]+$/u;

const ofTask = new AsyncLocalStorage();

//  Calls a function for a task with this metadata, and returns what it returns. A task without
//  a trace hides the one of its worker.
export function runTraced(meta, work) {
    const needed = meta?.traceparent ?? process.env.TRACEPARENT;
    return needed === undefined ? work() : ofTask.run(meta ?? {}, work);
}

//  Returns whether metadata has a valid trace.
export const isTrace = (meta) => PARENT.test(meta?.traceparent);

//  Returns the trace of tasks that are pushed now, or undefined if there is no valid one.
export function findTrace() {
    const { TRACEPARENT: traceparent, TRACESTATE: tracestate } = process.env;
    const found = ofTask.getStore() ?? { traceparent, tracestate };
    return isTrace(found) ? found : undefined;
}

//  Returns metadata with a trace, if it names none and has room.
export function joinTrace(meta, trace) {
    let joined = meta ?? {};
    for (const name of NAMES) {
        if (name in joined || !VALUE.test(trace[name] ?? "")) break;
        const more = { ...joined, [name]: trace[name] };
        const entries = Object.entries(more);
        if (entries.length > ENTRIES_MOST || Buffer.byteLength(entries.flat().join("")) > BYTES_MOST)
            break;
        joined = more;
    }
    return joined;
}
