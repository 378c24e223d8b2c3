//  pool_process: runs the function of a module for one task after another (pool.mjs)
//  SPDX-License-Identifier: MPL-2.0

import { Worker } from "node:worker_threads";

import { toBytes } from "./bodies.mjs";
import { packError } from "./errors.mjs";
import { hooks } from "./hooks.mjs";
import { handle } from "./payload.mjs";
import { Recorder } from "./recorder.mjs";

//  This process outlives its worker if the function never ends, unless a thread looks for it.
const WATCH = `setInterval(() => {
    if (process.ppid !== ${process.ppid}) process.kill(process.pid, "SIGKILL");
}, 1000);`;

new Worker(WATCH, { eval: true }).unref();

//  Ctrl-C and a service manager signal all processes. The worker decides when this one ends.
for (const name of ["SIGINT", "SIGTERM"]) process.on(name, () => {});
process.on("disconnect", () => process.exit());

const [endpoint, keyFile, measures, hasHooks] = JSON.parse(process.argv[3]);

//  Loads the function. After an error, the worker ends this process.
async function load() {
    const { default: handler } = await import(process.argv[2]);
    if (typeof handler !== "function")
        throw new TypeError(`the default export of ${process.argv[2]} is not a function`);
    if (hasHooks && !hooks.attempt.length)
        console.error(`stint: the hooks of the worker do not run for ${process.argv[2]}, which ` +
            "has a process of its own: add them in that module");
    return handler;
}

const loading = load();
loading.then(() => process.send({ ready: true }), fail);

const recorder = new Recorder(endpoint, keyFile);
let stop; //  Ends the current task

function answer(end) {
    process.send({ ...end, size: measures ? process.memoryUsage.rss() : 0 });
}

function fail(error) {
    answer({ error: packError(error instanceof Error ? error : new Error(error)) });
}

async function run({ payload, known }) {
    const own = (stop = new AbortController());
    const progress = (done, text) => own.signal.aborted || process.send({ done, text });
    try {
        const context = { recorder, stop, progress };
        const result = await handle(await loading, payload, known, context);
        answer({ result: toBytes(result ?? null, "the result") });
    } catch (error) {
        fail(error);
    }
}

process.on("message", (message) => {
    if (message.payload) run(message);
    else if (message.leave) process.exit();
    else stop?.abort(new Error(message.stop));
});
