//  requests: asks the broker, and repeats each request until it is answered
//  SPDX-License-Identifier: MPL-2.0

import { Cause } from "../causes.mjs";
import { findCause, listCapabilities, refusesSteps } from "./compat.mjs";
import { Refused, TimedOut } from "../errors.mjs";
import { advised } from "../full.mjs";
import { Peer, encode } from "./peer.mjs";
import { COLLECT, ERROR, FULL, LOCK, OUTCOME, QUERY, STEP } from "./protocol.mjs";
import { onAbort, sleep } from "../signals.mjs";
import { show } from "../text.mjs";
import { monotonic } from "../timers.mjs";

//  Requests that the broker keeps for later, and forgets with a client that was silent
const STANDING = [COLLECT, LOCK];

export class Requests extends Peer {
    #numbers = 1;
    #asked = new Map(); //  Requests without an answer, by number
    #watches = new Map(); //  Batches whose outcomes are collected, by number
    #holds = 0; //  While there are any, the program does not end
    #closed = false;
    #ticked = 0;
    #capabilities; //  Of the connected broker; undefined: not asked

    constructor(...settings) {
        super(...settings);
        this.clock.unref();
    }

    //  The broker sends heartbeats only after it has received a whole message, which takes a
    //  while when it is large. So a small one goes first; its answer does not matter.
    begin() {
        this.#capabilities = undefined;
        if (Array.from(this.#asked.values()).some(({ frames }) => frames.length > 1))
            this.send(QUERY, { r: 0, o: "ping" });
        for (const request of this.#asked.values()) this.#send(request);
        for (const watch of this.#watches.values()) watch.r = this.#numbers++;
        this.#collect();
    }

    remind() {
        if (this.#watches.size) this.#collect();
        else super.remind();
    }

    renew() {
        for (const request of this.#asked.values())
            if (STANDING.includes(request.command)) this.#send(request);
        this.#collect();
    }

    #send(request) {
        if (request.frames.length && this.write(request.frames)) request.sent++;
    }

    hear(command, fields, frames) {
        const request = this.#asked.get(fields.r);
        if (request) {
            request.resolve([command, fields, frames, request.sent]);
            return;
        }
        if (refusesSteps(fields))
            for (const one of this.#asked.values())
                if (one.command === STEP) one.resolve([command, fields, frames, one.sent]);
        if (command === OUTCOME) this.#watches.get(fields.b)?.hear(fields, frames);
        if (command === ERROR)
            for (const watch of this.#watches.values())
                if (watch.r === fields.r) watch.fail(refusal(fields));
    }

    //  After a blocked event loop, an answer may be unread. One from before the last tick is not.
    tick() {
        const [current, now] = [super.tick(), monotonic()];
        const read = current ? now : this.#ticked;
        this.#ticked = now;
        for (const request of this.#asked.values())
            if (read > request.until) request.reject(this.#late(request));
        return current;
    }

    #late({ sent: times, pending }) {
        const sent = times > 0;
        if (this.ready && sent && pending) return new TimedOut(`${pending} in time`, { sent });
        const why = this.ready ? `${this.endpoint} has not answered in time` : this.explain();
        const effect =
            sent ? "the request was sent, and may still have its effect" : "nothing was sent";
        return new TimedOut(`${show(why)}; ${effect}`, { sent });
    }

    //  Keeps the program running until the promise is settled, or `onCutOff` says that it never will be.
    async hold(promise, onCutOff) {
        if (this.#holds++ === 0) this.clock.ref();
        let holds = true;
        const release = () => {
            if (holds && --this.#holds === 0) this.clock.unref();
            holds = false;
        };
        const forget = onCutOff?.(release);
        try {
            return await promise;
        } finally {
            forget?.();
            release();
        }
    }

    //  Waits like hold, for an answer. An error is made by a timer or a thread, so its stack is
    //  replaced by one that shows the call of the user.
    async expect(answer) {
        try {
            return await this.hold(answer);
        } catch (error) {
            if (error instanceof TimedOut || error instanceof Refused)
                Error.captureStackTrace(error, this.expect);
            throw error;
        }
    }

    //  Returns the fields and frames of the answer, and whether a copy of the request is without one.
    //  Throws Refused, TimedOut when the time `until` has come, or the reason of the signal.
    //  `pending` says what has not happened if the broker waits before it answers. A `divisible`
    //  push for which the broker certainly has no room is refused with the code "full".
    async ask(command, fields, { frames = [], until = Infinity, signal, pending, divisible } = {}) {
        for (let isRepeated = false; ; ) {
            const r = this.#numbers++;
            const header = encode(command, { r, ...fields });
            const all = [header, ...frames];
            const request = { r, command, frames: all, until, pending, sent: 0 };
            const [said, answer, bodies, sent] = await this.expect(this.#answer(request, signal));
            const cause = said === FULL || said === ERROR ? findCause(answer) : undefined;
            if (divisible && sent === 1 && (said === FULL || cause === Cause.PUSH_TOO_LARGE))
                throw new Refused(answer.m, { code: "full" });
            if (said === ERROR) throw Object.assign(refusal(answer), { sent });
            isRepeated ||= sent > 1;
            if (said !== FULL) return [answer, bodies, isRepeated];
            if (monotonic() + answer.d > until)
                throw new TimedOut(advised(answer.m ?? "the broker has no room now", cause),
                    { causeCode: cause });
            await this.hold(sleep(answer.d, signal));
        }
    }

    //  Tells whether the broker has a capability. Asks once for each connection.
    async can(capability, limit) {
        const known = this.#capabilities ??
            listCapabilities((await this.ask(QUERY, { o: "ping" }, limit))[0].f);
        this.#capabilities = known;
        return known.includes(capability);
    }

    //  Calls `enter` with a function, and returns the value with which this is called. Ends like
    //  a request that was not sent. The function returns false if that has happened before.
    async wait(enter, { until = Infinity, signal }) {
        const request = { r: this.#numbers++, frames: [], until, sent: 0 };
        const answer = this.#answer(request, signal);
        if (request.resolve) enter(request.resolve);
        return this.expect(answer);
    }

    #answer(request, signal) {
        return new Promise((resolve, reject) => {
            if (this.#closed) throw new Refused("the client is closed");
            signal?.throwIfAborted();
            const { r } = request;
            const forget = onAbort(signal, () => request.reject(signal.reason));
            const settle = (how) => (value) => {
                forget();
                how(value);
                return this.#asked.delete(r);
            };
            [request.resolve, request.reject] = [settle(resolve), settle(reject)];
            this.#asked.set(r, request);
            this.#send(request);
        });
    }

    //  Collects the outcomes of a batch. The watch has `b`, the window `c`, the cursor `k` up
    //  to which the broker may forget them, hear (fields, frames) and fail (error).
    watch(watch) {
        watch.r = this.#numbers++;
        this.#watches.set(watch.b, watch);
        this.collect(watch);
    }

    unwatch({ b }) {
        this.#watches.delete(b);
    }

    collect({ r, b, c, k }) {
        this.send(COLLECT, { r, b, c, k });
    }

    #collect() {
        for (const watch of this.#watches.values()) this.collect(watch);
    }

    close() {
        this.#closed = true;
        super.close();
        const error = new Refused("the client was closed before the broker had answered");
        for (const { reject } of this.#asked.values()) reject(error);
        for (const watch of this.#watches.values()) watch.fail(error);
    }
}

function refusal(fields) {
    return new Refused(fields.m, { code: fields.e, causeCode: findCause(fields), task: fields.i });
}
