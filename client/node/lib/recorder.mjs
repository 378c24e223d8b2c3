//  recorder: keeps the results of steps at the broker
//  SPDX-License-Identifier: MPL-2.0

import { readResults } from "./batch.mjs";
import { packBodies, toBytes, unpackBody } from "./bodies.mjs";
import { Refused } from "./errors.mjs";
import { unpackResult } from "./map.mjs";
import { Producers } from "./producers.mjs";
import { QUERY, STATES, STEP } from "./protocol.mjs";
import { Requests } from "./requests.mjs";
import { fromRecord, toRecord } from "./values.mjs";

//  Returns a result with the property `value`, which is decoded when it is first read.
export function withValue(result) {
    let known;
    const get = () => (known ??= [fromRecord(result)])[0];
    return Object.defineProperty(result, "value", { get, configurable: true });
}

//  Returns the result of a task that a test has made up.
const toDone = (body) => Object.assign(Buffer.from(toBytes(body, "an input")),
    { task: 0, place: 0, state: "done", attempts: 1 });

//  All tasks of a process share one recorder. It connects with the first step.
export class Recorder {
    #settings;
    #requests;
    #producers;

    constructor(endpoint, keyFile) {
        this.#settings = [endpoint, keyFile, null]; //  The thread of the worker logs
    }

    get requests() {
        return (this.#requests ??= new Requests(...this.#settings));
    }

    get producers() {
        return (this.#producers ??= new Producers(this.requests));
    }

    //  Sends a request of the protocol, and repeats it until a broker answers. Returns the state of
    //  a step, and the body that is recorded if that is "done". Throws Refused.
    async ask(fields, body) {
        const [t, frames] = packBodies(body ? [body] : []);
        const [answer, bodies] = await this.requests.ask(STEP, { ...fields, t }, { frames });
        const [, , state, , found] = answer.t?.[0] ?? [];
        return { state: STATES[state], body: unpackBody(bodies, found) };
    }

    //  Returns the results of the tasks of a batch that have ended.
    async results(batch) {
        const results = [];
        for await (const one of readResults((...request) => this.requests.ask(...request), batch))
            results.push(one);
        return results;
    }

    //  Returns the results of the tasks, and then of the batches, that a task has waited for.
    async inputs(task) {
        const [{ f }] = await this.requests.ask(QUERY, { o: "task", i: task });
        const sorted = (numbers = []) => numbers.sort((one, other) => Number(one - other));
        const results = await Promise.all(sorted(f.after).map((i) => this.#result(i)));
        const more = await Promise.all(sorted(f.after_batches).map((b) => this.results(b)));
        return [...results, ...more.flat()].map(withValue);
    }

    async #result(i) {
        try {
            const [{ t }, frames] = await this.requests.ask(QUERY, { o: "result", i });
            return unpackResult(frames, t[0]);
        } catch ({ message, code }) {
            throw new Refused(`the result of task ${i} cannot be read: ${message}`, { code });
        }
    }

    close() {
        this.#requests?.close();
    }
}

//  Answers like a broker, so that a test can call a handler without one. Waits end at once.
export class Rehearsal {
    #used = new Set(); //  Names of steps
    #values; //  Of steps and checkpoints, by their names
    #inputs;

    constructor(values = {}, inputs = []) {
        [this.#values, this.#inputs] = [values, inputs];
    }

    async ask({ o, n, f }, given) {
        const uses = ["begin", "wait", "children"].includes(o);
        if (uses && this.#used.has(n))
            throw new Refused("the program has used this name before: number the steps of a loop",
                { code: "used" });
        if (uses) this.#used.add(n);
        const known = Object.hasOwn(this.#values, n);
        const waits = o === "wait" && !known;
        const body = waits ? this.wait(n, f, given ?? "") : given;
        if (waits && body === undefined) return { state: "delayed" };
        if (waits || (o !== "wait" && body)) this.#values[n] = fromRecord(body);
        if (!known && o !== "wait") return { state: "running" };
        return { state: "done", body: toRecord(this.#values[n], n) };
    }

    //  Returns the body with which a step stops waiting, or undefined if it has to wait.
    wait(name, options, body) {
        return body;
    }

    //  Returns the ends of the children of a step, or undefined if it has to wait.
    children(name, group, bodies) {
        return bodies.map(toDone);
    }

    async inputs() {
        return this.#inputs.map((body) => withValue(toDone(body)));
    }
}
