//  serve: runs a function, or a module in processes of its own, for each task of a group
//  SPDX-License-Identifier: MPL-2.0
//
//  The function runs in this thread, and worker_thread.mjs has the connection to the broker.

import os from "node:os";

import { findBroker, splitBrokers } from "./address.mjs";
import { join, split, toBytes } from "./bodies.mjs";
import { failsUnknownFunctions } from "./dispatch.mjs";
import { Later, Refused, findBlamed, tell, unpackError } from "./errors.mjs";
import { readKey } from "./key.mjs";
import { checkName, checkWorker } from "./names.mjs";
import { SERVE, warnMisnamed } from "./options.mjs";
import { watchOrphans } from "./orphans.mjs";
import { handle } from "./payload.mjs";
import { Pool } from "./pool.mjs";
import { Renewal, takeSettings } from "./pooled.mjs";
import { DONE, FAILED, LATER, LIST_MOST, REASON_MOST, REFUSED } from "./protocol.mjs";
import { Recorder } from "./recorder.mjs";
import { onAbort } from "./signals.mjs";
import { toSpan } from "./terms.mjs";
import { cut, show, showThrown } from "./text.mjs";
import { startThread } from "./thread.mjs";

const STEP = 10; //  Milliseconds for the beginning of tasks until results are sent
const DELAY_MOST = 2 ** 40; //  Milliseconds until the next attempt
const NOTE_MOST = 128; //  Bytes of the text that goes with the progress
const LINGER = 10_000; //  Milliseconds for the exit of a process whose worker has left its pool

let serving = 0; //  Number of workers in this process

//  Returns the verdict of a failed attempt, its reason, and the delay of the next one.
export function judge(error) {
    const text = error instanceof Refused || error instanceof Later ? error.message : tell(error);
    const verdict = error instanceof Refused ? REFUSED : error instanceof Later ? LATER : FAILED;
    const delay = verdict === LATER ? Math.min(error.delay, DELAY_MOST) : 0;
    const step = findBlamed(error);
    const prefix = step ? `${verdict === LATER ? "repeat " : ""}step ${step}: ` : "";
    return [verdict, cut(prefix + text, REASON_MOST), delay];
}

class Server {
    #thread;
    #settings;
    #handler;
    #log;
    #recorder;
    #running = new Map(); //  By fence: how to stop the attempt, unless it was stopped
    #ended = []; //  Results that are sent together
    #renewal; //  Limits of this process; undefined if the handler runs in others
    #begun = 0; //  Number of attempts
    #finished = 0;
    #spent = false; //  Whether this process is at one of these limits

    constructor(settings, handler, log, renewal) {
        [this.#settings, this.#handler, this.#log] = [settings, handler, log];
        this.#renewal = renewal;
        this.#recorder = new Recorder(settings.endpoint, settings.keyFile);
    }

    //  Returns when the worker has left.
    run() {
        return new Promise((resolve, reject) => {
            this.#thread = startThread("connectWorker", this.#settings);
            this.#thread.on("message", (message) => {
                if (message.end?.failed) reject(unpackError(message.end.failed));
                else if (message.end) resolve();
                else this.#hear(message);
            });
            this.#thread.on("error", reject);
        }).finally(() => this.#recorder.close());
    }

    leave() {
        this.#thread?.postMessage({ leave: true });
    }

    //  Holds up to so many tasks from now on. Without a slot, the broker shows the trouble.
    resize(slots, trouble) {
        const unable = slots ? "" : String(cut(trouble.replace(/\p{C}+/gu, " "), NOTE_MOST));
        this.#thread?.postMessage({ resize: [slots, unable] });
    }

    //  Leaves, and has the thread return the tasks that have not begun.
    #renew() {
        if (!this.#spent) this.#thread.postMessage({ spent: true });
        this.#spent = true;
    }

    #hear({ call, tasks, stop, reason, warning, ready, ...rest }) {
        if (ready) this.#announce(ready);
        if (call) this.#thread.postMessage({});
        if (warning) this.#log?.warn(show(warning));
        for (const fence of stop ?? []) this.#stop(fence, reason ?? "the task was taken away");
        if (tasks) this.#begin(tasks, rest);
    }

    #stop(fence, reason) {
        const stop = this.#running.get(fence);
        this.#running.delete(fence);
        stop?.abort(new Error(reason));
    }

    //  Tells that the worker is ready: on standard error, unless the user has a log.
    #announce(endpoint) {
        const [{ groups, slots }, log] = [this.#settings, this.#log];
        const names = groups.map((group) => `"${group}"`).join(", ");
        const text = `stint: ready: ${slots} slot${slots > 1 ? "s" : ""} for ` +
            `group${groups.length > 1 ? "s" : ""} ${names}, broker ${endpoint}`;
        if (log === console) log.error(show(text));
        else log?.info?.(show(text));
    }

    //  Functions that compute for long would keep the results of others back, so there is a
    //  pause after some time.
    async #begin(tasks, { group, bytes, claims }) {
        const bodies = split(bytes, tasks.map(([, , , size]) => size));
        let since = performance.now();
        for (const [at, [task, fence, attempt, , meta, timeLimit]] of tasks.entries()) {
            if (performance.now() > since + STEP) {
                await new Promise(setImmediate);
                since = performance.now();
            }
            if (this.#spent) return;
            if (Atomics.compareExchange(claims, at, 0, 1) !== 0) continue; //  Taken back
            if (++this.#begun === this.#renewal?.tasks) this.#renew();
            this.#attempt(bodies[at], { group, task, fence, attempt, meta, timeLimit });
        }
    }

    async #attempt(body, known) {
        const { fence } = known;
        const stop = new AbortController();
        this.#running.set(fence, stop);
        const progress = (done, text = "") => this.#report(fence, done, text);
        let end;
        try {
            const context = { recorder: this.#recorder, stop, progress, forwards: !this.#renewal };
            const result = await handle(this.#handler, body, known, context);
            end = [DONE, toBytes(result ?? null, "the result"), 0];
        } catch (error) {
            end = judge(error);
            if (this.#running.has(fence)) this.#tell(known, end[0], error);
        }
        this.#running.delete(fence);
        const size = this.#renewal?.size && process.memoryUsage.rss();
        if (size && this.#renewal.isTooLarge(size, ++this.#finished)) this.#renew();
        if (this.#ended.push([fence, ...end]) === 1) setImmediate(() => this.#flush());
    }

    #tell({ task, group, attempt }, verdict, error) {
        if (verdict === FAILED)
            this.#log?.error(`stint: task ${task} of ${group} failed, attempt ${attempt}:`,
                showThrown(error));
    }

    #flush() {
        const results = this.#ended.splice(0);
        const bytes = join(results.map(([, , body]) => body));
        const ended = results.map(
            ([fence, verdict, { length }, delay]) => [fence, verdict, length, delay]);
        this.#thread.postMessage({ ended, bytes }, [bytes.buffer]);
    }

    #report(fence, done, text) {
        if (!(done >= 0 && done <= 1))
            throw new RangeError(`the progress is ${done}; it must be from 0 to 1`);
        const progress = { fence, done: Math.round(1000 * done), text: cut(text, NOTE_MOST) };
        this.#thread.postMessage({ progress });
    }
}

function readSettings(groups, options) {
    const { slots = 1, endpoint, keyFile, name, offers, idle, ...others } = options;
    warnMisnamed(others, SERVE);
    failsUnknownFunctions(); //  A wrong value is reported here, and not by a task
    if (!Number.isInteger(slots) || slots < 1 || slots > LIST_MOST)
        throw new RangeError(`slots is ${slots}; it must be a number from 1 to ${LIST_MOST}`);
    const key = keyFile ?? process.env.STINT_KEY_FILE;
    const brokers = endpoint ?? findBroker(key);
    if (key) for (const broker of splitBrokers(brokers)) readKey(key, broker);
    return {
        groups: [groups].flat().map((group) => checkName(group, "group")),
        slots,
        endpoint: brokers,
        keyFile: key,
        name: checkWorker(name ?? `${os.hostname()}/${process.pid}`.slice(0, 64)),
        offers: typeof offers === "object"
            ? Object.entries(offers).map((pair) => pair.join("=")).join(" ") : offers,
        idle: idle === undefined ? undefined : toSpan(idle, "idle"),
    };
}

//  Ends a process of a pool that an open connection or a timer keeps alive without a worker. It
//  would occupy its machine for ever.
function exitSoon(log) {
    setInterval(() => {
        if (serving) return;
        log?.warn("stint: the worker has left its pool, so this process exits; close your " +
            "connections after serve to exit sooner");
        process.exit();
    }, LINGER).unref();
}

//  Calls the handler with each payload. What it returns is the result. What it throws is the
//  reason for another attempt; after Refused there is none. Its signal is aborted when the
//  result is not needed any more, or when the time of the attempt is over.
//
//  A handler that is a URL names a module, whose default export is the function. It runs in
//  `slots` processes, and a process that goes on after the end of its attempt is killed.
//
//  Returns when the broker drains the worker, when `signal` is aborted, or after SIGTERM or
//  Ctrl-C. Running tasks are finished before.
export async function serve(groups, handler, { signal, log = console, ...options } = {}) {
    if (typeof handler !== "function" && !(handler instanceof URL))
        throw new TypeError("the handler must be a function, or the URL of a module: " +
            'new URL ("./resize.mjs", import.meta.url)');
    const pooled = takeSettings();
    const { renewTasks, renewMemory, ...others } = { ...options, ...pooled };
    const settings = readSettings(groups, others);
    const renewal = new Renewal(log, renewTasks, renewMemory);
    const resize = (...room) => server.resize(...room);
    const pool =
        handler instanceof URL ? new Pool(handler, settings, { renewal, log, resize }) : undefined;
    const server = pool ? new Server(settings, (...task) => pool.run(...task), log)
        : new Server(settings, handler, log, renewal);
    let leaving = false;
    const leave = () => {
        leaving = true; //  The server may not have started yet
        server.leave();
    };
    process.once("SIGTERM", leave).once("SIGINT", leave);
    const forget = onAbort(signal, leave);
    const clock = process.pid === 1 && process.platform === "linux" && watchOrphans(log);
    serving++;
    try {
        await pool?.start();
        const end = server.run();
        if (leaving || signal?.aborted) leave();
        await end;
        if (pooled) exitSoon(log);
    } finally {
        serving--;
        process.off("SIGTERM", leave).off("SIGINT", leave);
        forget();
        pool?.close();
        clearInterval(clock);
    }
}
