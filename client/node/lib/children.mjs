//  children: runs a task for each payload of a step, while the task of the step holds no worker
//  SPDX-License-Identifier: MPL-2.0
//
//  The children are a batch, which the broker creates for the step: see PROTOCOL.md.

import { createHash } from "node:crypto";

import { countFitting, toBytes } from "./bodies.mjs";
import { Later, Refused } from "./errors.mjs";
import { sweep } from "./map.mjs";
import { checkName } from "./names.mjs";
import { BATCH, RETRY } from "./protocol.mjs";
import { readTerms } from "./terms.mjs";

const CHUNK = 1000; //  Tasks in a push
const PUSHING = 5000; //  Milliseconds for a push. Another attempt can go on when there is room

const CRC_POLYNOMIAL = 0xedb88320; //  Of CRC-32, with the lowest bit first
const CRC_TABLE = Int32Array.from({ length: 256 }, (_, octet) => {
    let crc = octet;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? CRC_POLYNOMIAL : 0);
    return crc;
});

//  Works like zlib.crc32, which Node 18 lacks.
function crc32(bytes, before) {
    let crc = ~before;
    for (let at = 0; at < bytes.length; at++)
        crc = (crc >>> 8) ^ CRC_TABLE[(crc ^ bytes[at]) & 0xff];
    return ~crc >>> 0;
}

export class Children {
    #recorder;
    #bodies;
    #terms;
    #batch; //  Its number
    #count; //  Its tasks

    constructor(recorder, group, payloads, terms) {
        this.#recorder = recorder;
        this.group = checkName(group, "group");
        this.#bodies = Array.from(payloads, (one, at) => toBytes(one, `payload ${at + 1}`));
        this.#terms = readTerms(terms);
    }

    //  A checksum of the payloads and their order.
    get sum() {
        return this.#bodies.reduce(
            (sum, body) => crc32(body, crc32(Buffer.from(`${body.length} `), sum)), 0);
    }

    //  The checksum with which an earlier version of this package may have begun the push.
    get legacySum() {
        const hash = createHash("sha256");
        for (const body of this.#bodies) hash.update(`${body.length} `).update(body);
        return hash.digest().readUInt32BE();
    }

    //  Returns the results as texts, and `other` instead of those of failed children. Throws what
    //  ends the attempt. `answer` is that to the operation `children` of the step with this name.
    async run(name, answer, join, other) {
        const results = this.#recorder.requests ? await this.#gather(answer, join)
            : this.#recorder.children(name, this.group, this.#bodies, this.#terms);
        if (!results) throw new Later("it waits for its children");
        const bad = results.filter((result) => result.state !== "done");
        if (bad.length && other === undefined)
            throw new Refused(`${bad.length} of ${results.length} children failed; ` +
                `task ${bad[0].task}: ${bad[0]}\nstint retry of this task retries them`);
        return results.map((result) => (result.state === "done" ? String(result) : other));
    }

    //  Returns how the children have ended, or undefined if the task has to wait for them.
    async #gather({ state, body }, join) {
        await this.#push(String(body));
        if (state === "ready")
            await sweep(this.#recorder.requests, RETRY, { g: this.group, b: this.#batch }, {});
        if ((await join()).state === "delayed") return undefined;
        const results = await this.#recorder.results(this.#batch);
        if (results.length < this.#count) throw new Later("children were retried or deleted");
        return results;
    }

    //  Pushes what earlier attempts have not pushed.
    async #push(name) {
        const { requests, producers } = this.#recorder;
        const names = { g: this.group, n: name };
        const [{ b, c, v, x: sealed }] = await requests.ask(BATCH, names);
        [this.#batch, this.#count] = [b, sealed ? c : this.#bodies.length];
        if (sealed) return;
        for (let k = c; k < this.#count; ) {
            const rest = this.#bodies.slice(k, k + CHUNK);
            const some = rest.slice(0, countFitting(rest, v || CHUNK));
            const limit = { until: performance.now() + PUSHING };
            await producers.push(this.group, some, this.#terms, { b, k }, limit);
            k += some.length;
        }
        await requests.ask(BATCH, { ...names, o: "seal" });
    }
}
