//  timers: the real clock and timers, also in a test that has replaced the global ones
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker does not share the fake clock of a test, so time-outs and heartbeats must not follow
//  it. Jest replaces only the globals of a test's own context. Other libraries also patch
//  node:timers, so its functions are copied when this module is loaded.

import * as timers from "node:timers";
import { runInThisContext } from "node:vm";

export const { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } = timers;

const main = runInThisContext("globalThis"); //  Of Node's main context
export const { queueMicrotask } = main;
export const { nextTick } = main.process;
const { uptime } = main.process; //  No library fakes it, unlike hrtime and performance.now

//  Returns the milliseconds since the start of the process, which are the same in all threads.
export const monotonic = () => 1000 * uptime();

//  Resolves after so many milliseconds, and does not keep the process running.
export const idle = (span) => new Promise((resolve) => setTimeout(resolve, span).unref());
