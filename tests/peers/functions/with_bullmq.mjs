//  The functions of the benchmark as jobs of BullMQ, its worker, and the calls of its client.
//  SPDX-License-Identifier: MPL-2.0

import { writeFileSync } from "node:fs";
import { Queue, QueueEvents, Worker } from "bullmq";

const connection = { path: process.env.BENCH_REDIS };
const functions = {
    mark: () => writeFileSync(process.env.BENCH_MARKS, "."),
    echo: (number) => number,
};

export function connect() {
    const queue = new Queue("bench", { connection });
    let events;
    return {
        push: (name, ...args) => queue.add(name, args),
        pushAll: (numbers) => queue.addBulk(numbers.map((number) => ({ name: "echo", data: [number] }))),
        results: (jobs) => Promise.all(jobs.map(async ({ id }) => (await queue.getJob(id)).returnvalue)),
        //  An earlier listener would take processor time from the worker during the backlog
        listen: () => (events = new QueueEvents("bench", { connection })).waitUntilReady(),
        wait: (job) => job.waitUntilFinished(events),
    };
}

if (process.argv[2] === "serve")
    new Worker("bench", async ({ name, data }) => functions[name](...data), { connection, concurrency: 4 });
