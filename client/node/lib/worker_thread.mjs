//  worker_thread: the connection of a worker, in a thread of its own (thread.mjs)
//  SPDX-License-Identifier: MPL-2.0
//
//  The functions of the user run in the main thread (serve.mjs), and may keep it busy for
//  hours. This thread answers the heartbeats meanwhile, ends attempts at their time limit, and
//  returns tasks to the broker that the main thread has no time for.
//
//  Each batch of tasks comes with an array that both threads share. It has a number for each
//  task, which is 0 until one of the threads claims the task: the main thread to run it, or
//  this one to return it.

import { writeSync } from "node:fs";

import { countFitting, join, packBodies, split, unpackBody } from "./bodies.mjs";
import { Refused, packError } from "./errors.mjs";
import { encodeHosts } from "./host.mjs";
import { Peer } from "./peer.mjs";
import { random } from "./producers.mjs";
import * as stp from "./protocol.mjs";

const { FAILED, LIST_MOST, RESULT } = stp;
const CHUNK = 1000; //  Results in a message
const BUSY = 1000; //  Milliseconds without an answer until the main thread counts as busy
const PROGRESS_PAUSE = 1000; //  Milliseconds between two reports on the same attempt

//  Returns whether the main thread has not begun the attempt, and now never will.
const claim = ({ claims, at }) => Atomics.compareExchange(claims, at, 0, 1) === 0;

class Link extends Peer {
    #port; //  To the main thread
    #number = random();
    #running = new Map(); //  Attempts by fence
    #revoked = new Map(); //  Tasks by fence, of attempts that were taken away and still run
    #ended = []; //  Results that are sent together
    #unsure = new Map(); //  Results that may not be durable yet, by the number of their request
    #numbers = 1;
    #credit = 0; //  The last one that the broker was told
    #unable = ""; //  Why this worker can run no task
    #called = 0; //  When the main thread was called; 0 if it has answered
    #busy = false; //  Whether it has not answered for too long
    #leaving = false;
    #spent = false; //  Whether the main thread begins no more tasks, because of renewal
    #ready = false; //  Whether the broker has accepted this worker once

    constructor(port, { endpoint, keyFile, ...settings }) {
        super(endpoint, keyFile, { warn: (warning) => port.postMessage({ warning }) });
        this.#port = port;
        Object.assign(this, settings); //  groups, slots, name, offers, idle
    }

    holdsTasks() {
        return this.#running.size + this.#ended.length + this.#unsure.size > 0;
    }

    //  How many tasks the broker may give to this worker.
    get #room() {
        if (this.#leaving) return 0;
        return this.#busy ? Math.min(this.#running.size, this.slots) : this.slots;
    }

    #allow(always = false) {
        if (this.#credit === this.#room && !always) return;
        this.#credit = this.#room;
        this.send(stp.CREDIT, { c: this.#credit, z: this.slots, m: this.#unable || undefined });
    }

    begin() {
        const results = [...this.#unsure.values()].flatMap(({ t }) => t);
        const held = [...this.#running].map(([fence, { task }]) => [task, fence]);
        for (const [fence, task] of this.#revoked) held.push([task, fence]);
        const t = [...held, ...[...results, ...this.#ended].map((item) => item.slice(0, 2))];
        this.#credit = this.#room;
        const { groups: h, name: n, slots: z, idle } = this;
        const offers = encodeHosts(this.offers);
        const fields =
            { r: 0, w: this.#number, h, c: this.#credit, z, n, o: "confirm", f: { offers, idle } };
        for (let k = 0; k === 0 || k < t.length; k += LIST_MOST) {
            const more = k + LIST_MOST < t.length ? 1 : undefined;
            const some = t.slice(k, k + LIST_MOST);
            this.send(stp.READY, { ...fields, t: some, x: more, k: k || undefined });
        }
        if (this.#unable) this.#allow(true);
        for (const r of this.#unsure.keys()) this.#transmit(r);
        for (const attempt of this.#running.values()) //  A new broker knows no progress
            [attempt.reported, attempt.fresh] = [0, Boolean(attempt.progress)];
    }

    hear(command, fields, frames) {
        if (command === stp.TASK) this.#start(fields, frames);
        if (command === stp.REVOKE || command === stp.STALE)
            this.#stop(fields.t.map(([, fence]) => fence).filter((fence) => this.#forget(fence)));
        if (command === stp.DRAIN) this.leave();
        if (command === stp.ACCEPTED) {
            this.#unsure.delete(fields.r);
            if (!this.#ready) this.#port.postMessage({ ready: this.endpoint });
            this.#ready = true;
        }
        if (command === stp.ERROR && !this.#unsure.delete(fields.r))
            this.#finish({ failed: packError(new Refused(fields.m, { code: fields.e })) });
        this.#look();
    }

    #start({ g, t }, frames) {
        const now = performance.now();
        const bodies = t.map(([, , , body]) => unpackBody(frames, body));
        const claims = new Int32Array(new SharedArrayBuffer(4 * t.length));
        t.forEach(([task, fence, , , limit], at) => {
            const until = limit ? now + limit : Infinity;
            this.#running.set(fence, { task, claims, at, limit, until, reported: 0 });
        });
        const tasks = t.map(([task, fence, attempt, , limit, meta], at) =>
            [task, fence, attempt, bodies[at].length, meta ?? {}, limit]);
        const bytes = join(bodies);
        this.#port.postMessage({ group: g, tasks, bytes, claims }, [bytes.buffer]);
        if (this.#spent) this.#giveBack();
    }

    //  Returns whether this worker had the attempt.
    #forget(fence) {
        const attempt = this.#running.get(fence);
        if (attempt) this.#revoked.set(fence, attempt.task);
        if (attempt && claim(attempt)) this.#confirm(fence); //  It does not begin any more
        return this.#running.delete(fence);
    }

    //  Tells the broker that an attempt has ended, if the broker had taken it away.
    #confirm(fence) {
        const task = this.#revoked.get(fence);
        if (this.#revoked.delete(fence)) this.send(stp.RETURN, { t: [[task, fence]] });
    }

    //  Tells the main thread that the results of these attempts are not needed any more.
    #stop(fences, reason) {
        if (fences.length) this.#port.postMessage({ stop: fences, reason });
    }

    tick() {
        const current = super.tick();
        if (!current) return current;
        const now = performance.now();
        if (this.#running.size && !this.#called) {
            this.#called = now;
            this.#port.postMessage({ call: true });
        }
        if (this.#called && now > this.#called + BUSY) {
            this.#busy = true;
            this.#giveBack();
        }
        for (const [fence, attempt] of this.#running) {
            if (now > attempt.until) this.#expire(fence, attempt);
            else if (attempt.fresh && now > attempt.reported + PROGRESS_PAUSE)
                this.#report(fence, attempt, now);
        }
        this.#allow();
        return current;
    }

    //  Returns tasks that the main thread has not begun, so that other workers run them.
    #giveBack() {
        const t = [];
        for (const [fence, attempt] of this.#running)
            if (claim(attempt)) t.push([attempt.task, fence]);
        for (const [, fence] of t) this.#running.delete(fence);
        if (t.length) this.send(stp.RETURN, { t });
    }

    //  Ends an attempt at its time limit. The function may go on, but its result is ignored.
    #expire(fence, attempt) {
        const { task, limit } = attempt;
        if (!claim(attempt)) this.#revoked.set(fence, task); //  It has begun
        const text = `it ran for more than ${limit} ms`;
        this.#running.delete(fence);
        this.#stop([fence], text);
        this.#end([[task, fence, FAILED, Buffer.from(text)]]);
        if (!this.#busy) this.#port.postMessage({ warning: `stint: task ${task} failed: ${text}` });
        else //  The main thread cannot print it
            writeSync(2, `stint: task ${task} blocks this worker although its time is over. ` +
                "Give serve a module instead of a function: it can be ended.\n");
    }

    #report(fence, attempt, now) {
        const [done, text, at] = attempt.progress;
        const age = Math.floor(now - at);
        if (!this.send(stp.PROGRESS, { t: [[attempt.task, fence, done, text, age]] })) return;
        [attempt.reported, attempt.fresh] = [now, false];
    }

    //  Takes messages of the main thread.
    take({ ended, bytes, progress, leave, spent, resize }) {
        [this.#called, this.#busy] = [0, false];
        if (resize) {
            [this.slots, this.#unable] = resize;
            this.#allow(true);
        }
        if (spent) {
            this.#spent = this.#leaving = true;
            this.#allow();
            this.#giveBack();
        }
        if (progress) {
            const attempt = this.#running.get(progress.fence);
            const report = [progress.done, progress.text, performance.now()];
            if (attempt) [attempt.progress, attempt.fresh] = [report, true];
        }
        if (ended) {
            const bodies = split(bytes, ended.map(([, , size]) => size));
            this.#end(ended.flatMap(([fence, verdict, , delay], at) => {
                const attempt = this.#running.get(fence); //  Missing if it was stopped
                this.#confirm(fence);
                this.#running.delete(fence);
                return attempt ? [[attempt.task, fence, verdict, bodies[at], delay]] : [];
            }));
        }
        if (leave) this.leave();
        else this.#allow();
        this.#look();
    }

    #end(results) {
        this.#ended.push(...results);
        while (this.#ended.length) {
            const bodies = this.#ended.map(([, , , body]) => body);
            const some = this.#ended.splice(0, countFitting(bodies, CHUNK));
            const [list, frames] = packBodies(bodies.slice(0, some.length));
            const t = some.map(([task, fence, verdict, , delay], at) =>
                [task, fence, verdict, list[at], ...(delay ? [delay] : [])]);
            const r = this.#numbers++;
            this.#unsure.set(r, { t, frames });
            this.#transmit(r);
        }
    }

    //  Sends results. The failure of an attempt whose function goes on is alone in its message.
    #transmit(r) {
        const { t, frames } = this.#unsure.get(r);
        this.send(RESULT, { r, t, o: this.#revoked.has(t[0][1]) ? "running" : undefined }, frames);
    }

    //  Takes no more tasks, and ends when those that it has are done.
    leave() {
        this.#leaving = true;
        this.#allow();
        this.#look();
    }

    #look() {
        if (this.#leaving && this.#running.size + this.#unsure.size === 0) this.#finish({});
    }

    #finish(end) {
        this.close();
        this.#port.postMessage({ end });
        this.#port.close();
    }
}

//  Begins with the connection. The port leads to serve.mjs.
export function connectWorker(port, settings) {
    const link = new Link(port, settings);
    port.on("message", (message) => link.take(message));
}
