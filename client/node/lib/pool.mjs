//  pool: runs a module in processes of its own, which can be ended
//  SPDX-License-Identifier: MPL-2.0
//
//  Each slot has one process after another. While it has none that has loaded the module, it takes
//  no task, whose time limit would run meanwhile.

import { fork } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { Later, unpackError } from "./errors.mjs";
import { findFile } from "./files.mjs";
import { hooks } from "./hooks.mjs";
import { showThrown } from "./text.mjs";

const GRACE = 1000; //  Milliseconds for the end of a function after its signal
const BACKOFF_FIRST = 1000; //  Milliseconds after a process has failed without a task
const BACKOFF_LAST = 60_000;

//  A process has the options of this one, such as loaders, but not those of "node -e".
const EVALUATION = /^(-e|-p|--eval|--print|--input-type)/;
const OPTIONS =
    process.execArgv.some((option) => EVALUATION.test(option)) ? [] : process.execArgv;

const describeEnd = (code, name) =>
    new Error(`its process ended with ${name ?? `exit code ${code}`}`);

//  A process, as the worker sees it.
class Child {
    tasks = 0; //  Number of tasks that it has got
    size = 0; //  Resident memory after the last task, if it is measured
    #process;

    //  `ended` gives an error that says how it has ended. `loaded` throws what the module throws.
    constructor(program, args) {
        this.#process = fork(program, args, { serialization: "advanced", execArgv: OPTIONS });
        this.#process.on("error", () => {}); //  "close" follows
        this.ended = new Promise((resolve) => this.#process.once("close", (code, name) =>
            resolve(describeEnd(code, name))));
        this.loaded = new Promise((resolve, reject) => {
            this.#process.once("message",
                ({ error }) => (error ? reject(unpackError(error)) : resolve()));
            this.ended.then(({ message }) => reject(new Error(`${args[0]}: ${message}`)));
        });
    }

    get connected() {
        return this.#process.connected;
    }

    run(payload, signal, progress) {
        const child = this.#process;
        this.tasks++;
        return new Promise((resolve, reject) => {
            let clock;
            const stop = () => {
                child.send({ stop: String(signal.reason?.message) }, () => {});
                clock = setTimeout(() => child.kill("SIGKILL"), GRACE);
            };
            const settle = (how, value) => {
                clearTimeout(clock);
                signal.removeEventListener("abort", stop);
                child.off("message", hear).off("close", end);
                how(value);
            };
            const hear = ({ result, error, size = 0, done, text }) => {
                this.size = size;
                if (done !== undefined) progress(done, text);
                else if (error) settle(reject, unpackError(error));
                else settle(resolve, result);
            };
            const end = (code, name) => settle(reject, describeEnd(code, name));
            child.on("message", hear).once("close", end);
            signal.addEventListener("abort", stop);
            const { group, task, fence, attempt, meta, timeLimit } = payload;
            const known = { group, task, fence, attempt, meta, timeLimit };
            child.send({ payload, known }, () => {});
        });
    }

    //  Lets the process exit, and kills it if it does not.
    end() {
        if (this.connected) this.#process.send({ leave: true }, () => {});
        setTimeout(() => this.#process.kill("SIGKILL"), GRACE).unref();
    }
}

export class Pool {
    #program;
    #args;
    #slots;
    #renewal;
    #log;
    #resize;
    #all = new Set(); //  Processes that have not ended
    #usable = new Set(); //  Processes that have loaded the module, and take further tasks
    #free = []; //  Usable processes without a task
    #waiting = []; //  Tasks without a process: the end of one may take a moment
    #trouble = ""; //  Why the last process has failed without a task
    #closed = false;

    //  `resize` gets the number of usable processes, and the last failure.
    constructor(module, { slots, endpoint, keyFile }, { renewal, log, resize }) {
        const program = findFile("pool_process.mjs");
        if (!program)
            throw new Error("serve cannot run a module from a bundle: leave the package stint " +
                "out of it, as with esbuild --external:stint");
        this.#program = fileURLToPath(program);
        const settings = [endpoint, keyFile, renewal.size > 0, hooks.attempt.length > 0];
        this.#args = [module.href, JSON.stringify(settings)];
        [this.#slots, this.#renewal, this.#log, this.#resize] = [slots, renewal, log, resize];
    }

    //  Starts all processes. Throws what the module throws when it is loaded.
    async start() {
        const children = await Promise.all(Array.from({ length: this.#slots }, () => this.#add()));
        for (const child of children) this.#keep(child);
    }

    //  Returns a new process when it has loaded the module.
    async #add() {
        const child = new Child(this.#program, this.#args);
        this.#all.add(child);
        child.ended.then(() => this.#all.delete(child));
        await child.loaded.catch((error) => {
            child.end();
            throw error;
        });
        this.#trouble = "";
        this.#resize(this.#usable.add(child).size, "");
        this.#release(child);
        return child;
    }

    //  Replaces the process of a slot whenever it ends.
    async #keep(first) {
        for (let next = first, pause = BACKOFF_FIRST; ; next = this.#add()) {
            try {
                const child = await next;
                const end = await child.ended;
                this.#withdraw(child);
                if (child.tasks === 0) throw end;
                pause = BACKOFF_FIRST;
            } catch (error) {
                if (!this.#closed) await this.#backOff(error, pause);
                pause = Math.min(2 * pause, BACKOFF_LAST);
            }
            if (this.#closed) return;
        }
    }

    async #backOff(error, pause) {
        this.#log?.error(`stint: a process has failed; the next one starts in ${pause / 1000} s:`,
            showThrown(error));
        this.#trouble = `the module cannot be loaded: ${error.message}`;
        this.#resize(this.#usable.size, this.#trouble);
        for (const give of this.#waiting.splice(0)) give();
        await sleep(pause, undefined, { ref: false });
    }

    #withdraw(child) {
        this.#free = this.#free.filter((other) => other !== child);
        if (this.#usable.delete(child)) this.#resize(this.#usable.size, this.#trouble);
    }

    //  Gives a process to the next task, or ends it at a limit of renewal.
    #release(child) {
        const [{ tasks, size }, renewal] = [child, this.#renewal];
        const due = tasks > 0 && (tasks === renewal.tasks || renewal.isTooLarge(size, tasks));
        if (due || !child.connected) {
            this.#withdraw(child);
            child.end();
        } else if (this.#waiting.length) this.#waiting.shift()(child);
        else this.#free.push(child);
    }

    //  Runs one task. Throws what the function throws, or says how its process has ended.
    async run(payload, signal, progress) {
        let child = this.#free.pop();
        if (!child && !this.#trouble) child = await new Promise((give) => this.#waiting.push(give));
        if (!child) throw new Later(this.#trouble, { delay: BACKOFF_FIRST });
        try {
            signal.throwIfAborted();
            return await child.run(payload, signal, progress);
        } finally {
            this.#release(child);
        }
    }

    close() {
        this.#closed = true;
        for (const child of this.#all) child.end();
    }
}
