//  signals: lets any number of calls wait for one AbortSignal
//  SPDX-License-Identifier: MPL-2.0
//
//  A signal gets one listener while calls use it. Node warns about more than ten listeners, and
//  compares each new one with all others.

import { clearTimeout, setTimeout } from "./timers.mjs";

const waiting = new WeakMap(); //  By signal: the functions to call

function tellAll({ target }) {
    for (const call of waiting.get(target)) call();
}

//  Calls a function when the signal, which may be undefined, is aborted from now on. Returns a
//  function that ends this wait.
export function onAbort(signal, call) {
    if (!signal) return () => {};
    if (!waiting.has(signal)) waiting.set(signal, new Set());
    const calls = waiting.get(signal);
    if (calls.size === 0) signal.addEventListener("abort", tellAll);
    calls.add(call);
    return () => {
        if (calls.delete(call) && calls.size === 0) signal.removeEventListener("abort", tellAll);
    };
}

//  Waits for so many milliseconds, or throws the reason of the signal.
export function sleep(span, signal) {
    return new Promise((resolve, reject) => {
        signal?.throwIfAborted();
        const end = () => {
            clearTimeout(timer);
            forget();
            if (signal?.aborted) reject(signal.reason);
            else resolve();
        };
        const [timer, forget] = [setTimeout(end, span), onAbort(signal, end)];
    });
}
