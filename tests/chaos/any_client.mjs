//  A client of tests/e2e/e2e_languages.sh for Node: runs random tasks, and checks their ends.
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: any_client.mjs SEED CALLS GROUP...

import { appendFileSync, statSync } from "node:fs";
import { setTimeout as pass } from "node:timers/promises";
import process from "node:process";

const [seed, calls, ...groups] = process.argv.slice(2);

//  How often each kind of task is pushed: see any_worker.py
const KINDS = { plain: 40, slow: 5, once: 8, later: 5, busy: 1, large: 2, raise: 3, refuse: 3, number: 3 };
const FAIL = new Set(["raise", "refuse", "number"]);
const TIMEOUT = `${process.env.TEST_TIMEOUT}s`;
const TERMS = { attempts: 3, backoff: 10, backoffMax: 50, timeout: TIMEOUT };

let state = Number(seed);
let last = 0;
let checked = 0;

//  Returns a random whole number below a limit (mulberry32).
function chance(below) {
    state = (state + 0x6d2b79f5) | 0;
    let value = Math.imul(state ^ (state >>> 15), 1 | state);
    value = (value + Math.imul(value ^ (value >>> 7), 61 | value)) ^ value;
    return ((value ^ (value >>> 14)) >>> 0) % below;
}

function payload() {
    let place = chance(Object.values(KINDS).reduce((sum, part) => sum + part));
    const kind = Object.keys(KINDS).find((name) => (place -= KINDS[name]) < 0);
    const text = `${kind} ${++last} ${"x".repeat(chance([1, 10, 1000, 100000][chance(4)]))}`;
    return chance(2) ? text : Buffer.from(text);
}

//  Compares the end of a task with its payload.
function judge(body, result) {
    const [kind, number] = String(body).split(" ");
    const said = result.toString("utf8", 0, 1000);
    const told = said.includes(`${number} ${body.length}`) || (kind === "number" && said.includes("TypeError"));
    if (result.state !== (FAIL.has(kind) ? "dead" : "done") || !told)
        throw new Error(`${String(body).slice(0, 40)} is ${result.state}: ${said.slice(0, 200)}`);
    checked++;
}

async function single(client, Failed, group) {
    const body = payload();
    const task = await client.push(group, body, TERMS);
    const result = await client.wait(task, { timeout: TIMEOUT }).catch((error) => {
        if (!(error instanceof Failed)) throw error;
        return error.results[0];
    });
    judge(body, result);
}

async function several(client, Failed, group) {
    const bodies = Array.from({ length: 1 + chance(200) }, payload);
    const places = new Set();
    const take = (result) => {
        judge(bodies[result.place - 1], result);
        places.add(result.place);
    };
    try {
        for await (const result of client.map(group, bodies, { ordered: chance(2) === 0, ...TERMS })) take(result);
    } catch (error) {
        if (!(error instanceof Failed)) throw error;
        error.results.forEach(take);
    }
    if (places.size !== bodies.length) throw new Error(`${bodies.length} tasks have ${places.size} ends`);
}

//  A value that is no payload is refused at once.
async function unfit(client, Failed, group) {
    for (const value of [7, { a: 1 }, [1], new Date(), () => {}]) {
        const error = await client.push(group, value).then(() => null, (thrown) => thrown);
        if (!(error instanceof TypeError)) throw new Error(`${typeof value} was pushed: ${error}`);
    }
}

//  Counts one unit of work at the gate of kills.sh, and waits while the count is above the limit.
async function passGate() {
    const gate = process.env.KILLS_GATE;
    const size = (name) => (statSync(`${gate}/${name}`, { throwIfNoEntry: false }) || { size: Infinity }).size;
    appendFileSync(`${gate}/count`, ".");
    while (size("count") > size("limit")) await pass(10);
}

async function play() {
    const { Client, Failed } = await import(process.env.STINT_MODULE);
    const client = new Client(undefined, { timeout: TIMEOUT });
    for (let call = 0; call < Number(calls); call++) {
        await passGate();
        await [several, single, unfit, several][call % 4](client, Failed, groups[chance(groups.length)]);
    }
    await client.close();
    console.log(`checked=${checked}`);
}

play().then(() => process.exit(0), (error) => {
    console.error(error);
    process.exit(1);
});
