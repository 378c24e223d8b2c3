//  The client's part of one measurement of tests/bench/bench_functions.py, as in client.py.
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: client.mjs LIBRARY BACKLOG

import assert from "node:assert/strict";
import { once } from "node:events";
import { performance } from "node:perf_hooks";

const PUSHES = 200; //  that are timed
const WAITS = 5, WAITS_MS = 300; //  Push and wait is timed at least so often, and so long
const PIECE = 1000; //  Tasks in one call

const range = (first, count) => Array.from({ length: count }, (_, at) => first + at);
const medianSeconds = (times) => times.sort((a, b) => a - b)[times.length >> 1] / 1000;

async function inPieces(items, call) {
    const answers = [];
    for (let first = 0; first < items.length; first += PIECE)
        answers.push(...(await call(items.slice(first, first + PIECE))));
    return answers;
}

//  Pushes echo(0), echo(1) and so on. Returns their handles, and the seconds of one push.
async function fill(queue, backlog) {
    let handles = [];
    const times = [];
    await queue.push("mark");
    for (const number of range(0, PUSHES)) {
        const began = performance.now();
        handles.push(await queue.push("echo", number));
        times.push(performance.now() - began);
    }
    for (const count of [Math.floor(backlog / 10), backlog]) {
        handles = handles.concat(await inPieces(range(handles.length, count), queue.pushAll));
        await queue.push("mark");
    }
    return [handles, medianSeconds(times)];
}

async function pushAndWait(queue) {
    const times = [];
    await queue.listen();
    for (const end = performance.now() + WAITS_MS; times.length < WAITS || performance.now() < end;) {
        const began = performance.now();
        assert.equal(await queue.wait(await queue.push("echo", times.length)), times.length);
        times.push(performance.now() - began);
    }
    return medianSeconds(times);
}

async function main(library, backlog) {
    const queue = (await import(`./with_${library}.mjs`)).connect();
    const [handles, push] = await fill(queue, backlog);
    console.log(JSON.stringify({ push }));
    await once(process.stdin, "data");
    const results = await inPieces(handles, queue.results);
    assert.deepEqual(results, range(0, PUSHES + Math.floor(backlog / 10) + backlog));
    console.log(JSON.stringify({ wait: await pushAndWait(queue) }));
    process.exit(0);
}

main(process.argv[2], Number(process.argv[3]));
