//  recorder: keeps the results of steps at the broker
//  SPDX-License-Identifier: MPL-2.0

import { packBodies, unpackBody } from "./bodies.mjs";
import { Refused } from "./errors.mjs";
import { Producers } from "./producers.mjs";
import { STATES, STEP } from "./protocol.mjs";
import { Requests } from "./requests.mjs";
import { fromRecord, toRecord } from "./values.mjs";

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

    close() {
        this.#requests?.close();
    }
}

//  Answers like a broker, so that a test can call a handler without one. Waits end at once.
export class Rehearsal {
    #used = new Set(); //  Names of steps
    #values; //  Of steps and checkpoints, by their names

    constructor(values = {}) {
        this.#values = values;
    }

    async ask({ o, n }, body) {
        const uses = ["begin", "wait", "children"].includes(o);
        if (uses && this.#used.has(n))
            throw new Refused("the program has used this name before: number the steps of a loop",
                { code: "used" });
        if (uses) this.#used.add(n);
        const known = Object.hasOwn(this.#values, n);
        if (o === "wait" ? !known : body) this.#values[n] = fromRecord(body ?? "");
        if (!known && o !== "wait") return { state: "running" };
        return { state: "done", body: toRecord(this.#values[n], n) };
    }
}
