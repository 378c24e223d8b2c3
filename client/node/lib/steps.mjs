//  steps: runs the steps of an attempt, so that each has one result in all attempts of its task
//  SPDX-License-Identifier: MPL-2.0
//
//  Only results return to the handler. When the attempt must end instead, the promise of the step
//  never settles, and the attempt ends without the handler. It waits for steps that run beside this
//  one: the next attempt then has their results, and does not run them again.

import { AsyncLocalStorage } from "node:async_hooks";

import { Children } from "./children.mjs";
import { Later, Refused, TimedOut } from "./errors.mjs";
import { checkName } from "./names.mjs";
import { RECEIVE, SLEEP, STEP, misnamed } from "./options.mjs";
import { random } from "./producers.mjs";
import { toSpan } from "./terms.mjs";
import { fromRecord, toRecord } from "./values.mjs";
import { readZone } from "./zone.mjs";

const PAUSE = 60_000; //  Milliseconds until a task starts again that cannot have steps now

//  Codes of errors that a person must mend, before another attempt can go on
const LATER = ["denied", "command", "draining"];
const TOO_OLD = "the broker is too old: upgrade it";

const ofStep = new AsyncLocalStorage(); //  The step whose function makes a call

function checkOptions(others, known) {
    for (const name of Object.keys(others)) throw misnamed(name, known);
}

//  Returns whether a step may begin only once, as the protocol has it.
function checkStep(name, work, options) {
    if (typeof work !== "function")
        throw new TypeError(`the step "${name}" needs a function, such as () => charge (card)`);
    const { atMostOnce, ...others } = options;
    checkOptions(others, STEP);
    return atMostOnce ? 1 : undefined;
}

//  Returns what ends a task when only a person can find out whether a step has had its effect.
const doubt = ({ task }, { n }, { message }) =>
    new Refused(`nobody knows whether the step "${n}" has happened: ${message}\n` +
        `it has: stint retry ${task} --step ${n}=RESULT      ` +
        `it has not: stint retry ${task} --from ${n}`);

//  Returns what ends an attempt when the broker refuses a step. An outdated attempt has failed,
//  should the broker still know it.
function toReason(attempt, step, error) {
    const { code, message } = error;
    if (code === "begun")
        return doubt(attempt, step, { message: "an earlier attempt has begun it" });
    const text = `the step "${step.n}": ${code === "command" ? TOO_OLD : message}`;
    if (LATER.includes(code)) return new Later(text, { delay: PAUSE });
    if (["moved", "later"].includes(code) || error instanceof TimedOut) return new Later(text);
    if (code === undefined) return error;
    return ["stale", "unknown"].includes(code) ? new Error(text) : new Refused(text, { code });
}

export class Steps {
    #recorder;
    #attempt;
    #begun = new Set(); //  Steps that can still end
    #failure; //  What the first failed step has thrown
    #over = false; //  Whether steps neither begin nor return, unless they are a part of another one
    #end; //  Ends the attempt without the handler. Missing if a test has called the handler
    #idle; //  Called when all steps have ended

    constructor(recorder, { task, fence }) {
        this.#recorder = recorder;
        this.#attempt = { task, fence };
    }

    //  Calls the handler, and returns its result. Aborts `stop` if the handler never ends.
    async run(handler, stop) {
        let left = false;
        const ended = new Promise((resolve, reject) => {
            this.#end = (reason) => {
                left = true;
                reject(reason);
            };
            Promise.resolve(handler()).then(resolve, reject);
        });
        await ended.catch(() => {});
        this.#over = true;
        if (this.#begun.size) await new Promise((idle) => (this.#idle = idle));
        if (left) stop.abort(new Error("the attempt has ended"));
        const result = await ended;
        if (this.#failure) throw this.#failure.error;
        return result;
    }

    //  Returns the result of a step. The function runs unless the result is recorded.
    step(name, work, options = {}) {
        return this.#begin(name, async (step) => {
            const once = checkStep(name, work, options);
            const recorded = await this.#ask(step, "begin", { once });
            if (recorded.state === "done") return fromRecord(recorded.body);
            const body = await (once ? this.#runOnce(step, work) : this.#run(step, work));
            await this.#ask(step, "end", {}, body);
            return fromRecord(body);
        });
    }

    //  Returns the value of a checkpoint, or writes it if there is one.
    checkpoint(name, ...values) {
        return this.#begin(name, async (step) => {
            if (values.length) {
                const body = toRecord(values[0], `the checkpoint "${name}"`);
                await this.#ask(step, "write", {}, body);
                return undefined;
            }
            const { state, body } = await this.#ask(step, "read");
            return state === "done" ? fromRecord(body) : undefined;
        });
    }

    //  Returns after a time, or at the next time of day that { at, zone } describes.
    sleep(name, time) {
        return this.#wait(name, () => {
            if (typeof time !== "object") return [{ delay: toSpan(time, "sleep") }];
            const { at: line, zone, ...others } = time;
            checkOptions(others, SLEEP);
            return [{ line, ...readZone(zone) }];
        });
    }

    //  Returns the value of a message, or after the time `within` the value `default`.
    receive(name, message, { within, default: value, ...others } = {}) {
        return this.#wait(name, () => {
            checkOptions(others, RECEIVE);
            const delay = within === undefined ? undefined : toSpan(within, "within");
            const options = { message: checkName(message, "message"), delay };
            return [options, toRecord(value, "the default value")];
        });
    }

    //  Returns the value with which a wait has ended. Until then, the task holds no worker: its
    //  attempt ends, and another one begins after the wait.
    #wait(name, describe) {
        return this.#begin(name, async (step) => {
            const { state, body } = await this.#ask(step, "wait", ...describe());
            if (state === "done") return fromRecord(body);
            return this.#leave(step, new Later(`it waits: ${name}`));
        });
    }

    //  Returns the results of a task for each payload.
    children(name, group, payloads, { default: other, ...terms } = {}) {
        return this.#begin(name, async (step) => {
            const children = new Children(this.#recorder, group, payloads, terms);
            step.g = children.group;
            const answer = await this.#openChildren(step, children);
            if (answer.state === "done") return fromRecord(answer.body);
            let results;
            try {
                results = await children.run(name, answer, () => this.#ask(step, "join"), other);
            } catch (error) {
                return this.#leave(step, toReason(this.#attempt, step, error));
            }
            const body = toRecord(results, `the result of the step "${name}"`);
            await this.#ask(step, "end", {}, body);
            return fromRecord(body);
        });
    }

    //  Returns the results of the tasks that this one has waited for.
    inputs() {
        return this.#recorder.inputs(this.#attempt.task);
    }

    async #run(step, work) {
        return toRecord(await ofStep.run(step, work), `the result of the step "${step.n}"`);
    }

    async #runOnce(step, work) {
        try {
            return await this.#run(step, work);
        } catch (error) {
            if (!(error instanceof Later)) throw doubt(this.#attempt, step, error);
            await this.#ask(step, "undo"); //  It says that it has done nothing
            throw error;
        }
    }

    //  Returns what `work` returns for a new step. Its error fails the attempt, even if the handler
    //  catches it: the next attempt could decide otherwise. The function of another step can catch
    //  it, because what that returns is recorded.
    #begin(name, work) {
        const step = { n: name, w: random(), outer: ofStep.getStore() };
        const result = (async () => {
            if (this.#isOver(step)) return this.#leave(step);
            this.#begun.add(step);
            try {
                checkName(name, "step");
                const value = await work(step);
                return this.#isOver(step) ? this.#leave(step) : value;
            } catch (error) {
                if (!this.#begun.has(step.outer)) {
                    this.#failure ??= { error };
                    this.#over = true;
                }
                throw error;
            } finally {
                this.#forget(step);
            }
        })();
        result.catch(() => {}); //  The attempt fails, whether or not the handler awaits the step
        return result;
    }

    #isOver({ outer }) {
        return this.#over && !this.#begun.has(outer);
    }

    #request({ n, w, g }, o, options, body) {
        const { task: i, fence } = this.#attempt;
        return this.#recorder.ask({ o, i, n, w, g, f: { fence, ...options } }, body);
    }

    async #ask(step, o, options, body) {
        try {
            return await this.#request(step, o, options, body);
        } catch (error) {
            return this.#leave(step, toReason(this.#attempt, step, error));
        }
    }

    async #openChildren(step, children) {
        try {
            return await this.#request(step, "children", { sum: children.sum });
        } catch (error) {
            if (error.code === "ended")
                return this.#ask(step, "children", { sum: children.legacySum });
            return this.#leave(step, toReason(this.#attempt, step, error));
        }
    }

    //  Ends the attempt, and never returns to the step, nor to those around it.
    async #leave(step, reason = this.#failure?.error) {
        if (!this.#end) throw reason;
        this.#over = true;
        this.#end(reason);
        for (let one = step; one; one = one.outer) this.#forget(one);
        return new Promise(() => {});
    }

    #forget(step) {
        this.#begun.delete(step);
        if (this.#begun.size === 0) this.#idle?.();
    }
}
