//  scopes: tells any code which attempt, and which step, has started it
//  SPDX-License-Identifier: MPL-2.0

import { AsyncLocalStorage } from "node:async_hooks";

//  The running handler or try of a step, with its `attempt`, `step` and `branches` (attempt.mjs)
export const scopes = new AsyncLocalStorage();

let isNeeded = false;

//  Notes that this process has steps, or a client that can take locks.
export const needScopes = () => (isNeeded = true);

//  Calls a handler. Before Node 24 a scope slows all promises down, so it gets one only if needed.
export function runHandler(scope, start) {
    if (isNeeded || scope.branches) return scopes.run(scope, start);
    scopes.disable();
    return start();
}

export const never = () => new Promise(() => {});

//  Resolves to whether this runtime keeps a scope across `await`.
export const keepsScopes = () => scopes.run({}, async () => Boolean(await null ?? scopes.getStore()));

//  Calls a function if the caller's attempt ends without its handler, whose `finally` blocks then
//  never run. The attempt waits for its promise. Returns a function that cancels the call.
export function onCutOff(release) {
    const releases = scopes.getStore()?.attempt?.releases;
    releases?.add(release);
    return () => releases?.delete(release);
}
