//  errors: what a call of this package throws, besides TypeError and RangeError
//  SPDX-License-Identifier: MPL-2.0

import { types } from "node:util";

import { isOwnFrame } from "./files.mjs";
import { toSpan } from "./terms.mjs";
import { show } from "./text.mjs";

//  The broker does not do what was asked. `code` is its error code, `causeCode` the finer Cause,
//  and `task` the number of the task that prevents it, if there is one. A worker function throws
//  it to refuse a task for good, unless its code is that of a refusal that passes (isFinal).
export class Refused extends Error {
    constructor(message, { code, causeCode, task, ...options } = {}) {
        super(message, options);
        if (code !== undefined) this.code = code;
        if (causeCode !== undefined) this.causeCode = causeCode;
        if (task !== undefined) this.task = task;
    }
}

//  Tasks did not succeed: `results` has one for each, with its text, state and number.
export class Failed extends Error {
    constructor(results) {
        const [first, ...more] = results;
        super(`task ${first.task} is ${first.state}: ${show(first, "\n\t") || "no reason was given"}` +
            (more.length ? ` (and ${more.length} more)` : ""));
        this.results = results;
    }
}

//  A call has not ended within its time-out. `sent` is false if no broker can have received
//  the request; if it is true, the request may have had its effect.
export class TimedOut extends Error {
    constructor(message, { sent = false, causeCode, ...options } = {}) {
        super(message, options);
        if (causeCode !== undefined) this.causeCode = causeCode;
        this.sent = sent;
    }
}

//  A worker function throws it to get the task again later. The attempt does not count.
export class Later extends Error {
    constructor(message = "later", { delay = 0, ...options } = {}) {
        super(message, options);
        this.delay = toSpan(delay, "delay");
    }
}

const OWN = [Refused, Failed, TimedOut, Later];
for (const own of OWN)
    Object.defineProperty(own.prototype, "name", { value: own.name, configurable: true });

//  Under Jest, the errors of Node's own modules are of another context, with another class Error.
export const isError = (value) => value instanceof Error || types.isNativeError(value);

const CAUSES_MOST = 8;
const KINDS = { Refused, TimedOut, Later, TypeError, RangeError };

const FRAME = /^\s+at /;
const OF_RUNTIME = /[ (]node:|\(<anonymous>\)$|\(index \d+\)$/; //  As in "at new Promise (<anonymous>)"

//  Returns a stack without the frames of this package, and those of Node that have called them.
function trimStack(stack) {
    let isHidden = false;
    return stack.split("\n").filter((line) => {
        isHidden = FRAME.test(line) && (isOwnFrame(line) || (isHidden && OF_RUNTIME.test(line)));
        return !isHidden;
    }).join("\n");
}

//  Returns anything that was thrown, and its causes.
function listCauses(thrown) {
    const chain = new Set([thrown]);
    const isNew = (cause) => cause && !chain.has(cause) && chain.size <= CAUSES_MOST;
    for (let cause = thrown?.cause; isNew(cause); { cause } = cause) chain.add(cause);
    return [...chain];
}

//  Removes the frames of this package from an error and its causes, for a log. Returns the error.
export function hideOwnFrames(thrown) {
    try {
        for (const one of listCauses(thrown)) if (isError(one)) one.stack = trimStack(one.stack);
    } catch { //  It is frozen, or has no stack
    }
    return thrown;
}

//  Returns the text of anything that was thrown, with its causes. The first line has all of
//  their messages: that of fetch, for example, says only "fetch failed". Other properties may
//  hold secrets, such as the headers of a request.
export function tell(thrown) {
    try {
        const chain = listCauses(thrown);
        const [, ...why] = chain.map((one) => `: ${one?.message || one?.code || String(one)}`);
        const texts = chain.map((one) => trimStack(String(one?.stack ?? one)));
        return texts.join("\n[cause]: ").replace(/$/m, () => why.join(""));
    } catch {
        return "the function has thrown an object without a text";
    }
}

//  Returns the error with which the broker refuses the second use of the name of a step.
export const usedTwice = () =>
    new Refused("the program has used this name before: number the steps of a loop", { code: "used" });

//  begin table temporary_node: make tables
const TEMPORARY = ["held", "moved", "draining"]; //  Codes of refusals that pass
//  end table

//  Returns whether what a handler or a step has thrown rules out further attempts.
export const isFinal = (error) => error instanceof Refused && !TEMPORARY.includes(error.code);

const blamed = new WeakMap(); //  By error: the step that has failed an attempt with it

//  Returns what a step has thrown, for which findBlamed then returns the name of the step. For a
//  Later, `step` has the names of the steps to repeat.
export function blame(thrown, step) {
    if (!step) return thrown;
    const error = isError(thrown) ? thrown : new Error(tell(thrown));
    blamed.set(error, step);
    return error;
}

export const findBlamed = (error) => blamed.get(error);

const unreadable = new WeakSet();

//  Notes that an error says that the code does not fit a call, or what its task has recorded.
//  Returns the error.
export function markUnreadable(error) {
    unreadable.add(error);
    return error;
}

export const isUnreadable = (error) => unreadable.has(error);

const isPlain = (value) => ["string", "number", "bigint", "boolean"].includes(typeof value);

//  An error as another thread or process receives it, and back. Cloning alone would lose its
//  class, and fail if one of its properties cannot be cloned.
export function packError(error) {
    if (!isError(error)) return { message: tell(error), stack: tell(error) };
    const { name, message, code, causeCode, task, sent, delay } = error;
    const kind = Object.keys(KINDS).find((one) => error instanceof KINDS[one]);
    const fields = Object.entries(
        { kind, name, message, code, causeCode, task, sent, delay, step: findBlamed(error) });
    return { ...Object.fromEntries(fields.filter(([, value]) => isPlain(value))), stack: tell(error) };
}

//  An error of this package that has no frames of the program gets those of the receiver.
export function unpackError({ name, kind = name, message, stack, step, ...fields }) {
    const error = new (KINDS[kind] ?? Error)(message, fields);
    if (!OWN.includes(KINDS[kind])) Object.assign(error, fields, { stack });
    else if (stack.includes("\n    at ")) error.stack = stack;
    return blame(error, step);
}
