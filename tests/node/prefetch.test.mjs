//  Tests workers that hold more tasks than they run
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, test } from "node:test";

import { Prefetch } from "../../client/node/lib/worker/prefetch.mjs";
import { Results } from "../../client/node/lib/worker/shared.mjs";
import { Client } from "../../client/node/stint.mjs";
import { folder, scenario, startBroker, startNode, stint, stop, until } from "./scene.mjs";

startBroker();
const client = new Client(undefined, { timeout: Infinity, log: null });
process.chdir(folder);
after(() => client.close());

writeFileSync("quick.mjs", `import { existsSync } from "node:fs";
    export default (payload) => {
        if (String(payload).startsWith("until"))
            while (!existsSync(String(payload)))
                Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
        return String(process.pid);
    };`);

const MODULE = `new URL("file://${folder}/quick.mjs")`;
const FUNCTION = `(await import(${MODULE})).default`;

const startWorker = (group, handler, options) =>
    startNode(`await serve("${group}", ${handler}, { name: "${group}", ...${options} });`);
const waitAll = (tasks) => Promise.all(tasks.map((task) => client.wait(task).then(Number)));
const findState = async (task) => (await client.show(task)).state;

//  Runs short tasks until the worker holds at least so many.
const warmUp = (group, least) => until("the worker prefetches", async () => {
    await waitAll(await client.pushAll(group, Array(20).fill("x")));
    const rows = (await stint("--json", "worker", "list")).trim().split("\n").map(JSON.parse);
    return rows.find(({ name }) => name === group).capacity >= least;
});

test("the number of waiting tasks follows their duration, their size and the distance", () => {
    for (const [isShared, known, slots, expected] of [
        [true, {}, 4, 0], [true, { duration: 0.5 }, 2, 128], [true, { duration: 0.5 }, 8, 256],
        [false, { duration: 0.5 }, 8, 512], [true, { duration: 49 }, 4, 4],
        [true, { duration: 50 }, 4, 0], [true, { duration: 10, trip: 20 }, 4, 17],
        [true, { duration: 500, trip: 90 }, 4, 0], [true, { duration: 0.5, size: 4 << 20 }, 4, 4],
        [true, { duration: 0.5, stalled: true }, 4, 0]])
        assert.equal(Object.assign(new Prefetch(isShared), known).count(slots), expected);
});

test("results pass through the ring unchanged, and a full ring refuses them", () => {
    const writer = new Results();
    const reader = new Results(writer.memory);
    for (let round = 0, fence = 2 ** 40; round < 20; round++) {
        const [written, read] = [[], []];
        for (let body; writer.write(++fence, (body = Buffer.alloc((fence * 37) % 4097, fence))); )
            written.push([fence, body]);
        reader.read((...result) => read.push(result));
        assert.ok(written.length > 10);
        assert.deepEqual(read, written);
    }
});

for (const slots of [1, 4])
    scenario(`neither results nor tasks wait behind a blocked thread: ${slots} slots`, async () => {
        const group = `blocked${slots}`;
        const worker = startWorker(group, FUNCTION, `{ slots: ${slots} }`);
        await warmUp(group, 10);
        const tasks = await client.pushAll(group, ["a", "b", `until-${group}`, ..."cdefg"],
            { attempts: 1 });
        await waitAll(tasks.slice(0, 2));
        const behind = tasks.slice(3);
        await until("the others are back", async () =>
            (await Promise.all(behind.map(findState))).every((state) => state === "ready"));
        const second = startNode(`await serve("${group}", ${FUNCTION});`);
        assert.deepEqual(await waitAll(behind), behind.map(() => second.pid));
        await stop(second);
        writeFileSync(`until-${group}`, "");
        assert.deepEqual(await waitAll([tasks[2]]), [worker.pid]);
        await warmUp(group, 10);
        await stop(worker);
    });

scenario("a time limit does not run while a task waits in the worker", async () => {
    const worker = startNode(`let began;
        await serve("limit", async (payload, signal) => {
            if (String(payload) === "x") return "0";
            if (String(payload) === "hangs") {
                await new Promise((done) => signal.addEventListener("abort", done));
                console.log("after", Math.ceil(performance.now() - began), "ms");
            } else await new Promise((done) => setTimeout(done, 500));
            began = performance.now();
        }, { name: "limit" });`);
    await warmUp("limit", 10);
    await client.group("limit").pause();
    await client.push("limit", "long");
    await client.push("limit", "hangs", { attempts: 1, timeLimit: "300ms" });
    await client.group("limit").resume();
    await until("it is stopped", () => /after \d+ ms/.test(worker.text));
    assert.ok(/after (\d+) ms/.exec(worker.text)[1] >= 300, worker.text);
    await stop(worker);
});

scenario("renewal counts exactly, although tasks are prefetched", async () => {
    const tasks = await client.pushAll("renew", Array(700).fill("x"), { attempts: 1 });
    const first = startWorker("renew", FUNCTION, "{ slots: 4, renewTasks: 500 }");
    assert.equal(await first.ended, 0, first.text);
    const second = startWorker("renew", MODULE, "{ renewTasks: 100 }");
    const counts = new Map();
    for (const pid of await waitAll(tasks)) counts.set(pid, (counts.get(pid) ?? 0) + 1);
    assert.deepEqual([counts.get(first.pid), [...counts.values()].sort()], [500, [100, 100, 500]]);
    await stop(second);
});
