//  Tests workers whose functions go on after their time limit
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after } from "node:test";

import { folder, scenario, startBroker, startNode, stop, until } from "./scene.mjs";
import { Client } from "../../client/node/stint.mjs";

startBroker();
const client = new Client();

after(() => client.close());

scenario("a function that ignores its time limit does not stop the others", async () => {
    const worker = startNode(`await serve("fetch", (url, signal) =>
        String(url) === "hangs" ? new Promise(() => setInterval(() => {}, 1000)) : url);`);
    const tasks = [await client.push("fetch", "hangs", { attempts: 1, timeLimit: 1000 }),
        ...await client.pushAll("fetch", ["b", "c"])];
    await assert.rejects(client.wait(tasks[0]), /ran for more than 1000 ms/);
    assert.equal(String(await client.wait(tasks[1])), "b");
    assert.equal(String(await client.wait(tasks[2])), "c");
    worker.kill("SIGKILL");
});

scenario("a function that blocks its thread costs its slot, not its neighbours", async () => {
    const code = `await serve("block", (payload) => {
        if (String(payload) === "hangs") {
            console.log("it hangs");
            block();
        }
        return process.pid + "";
    }, { slots: 3 });`;
    const tasks = [await client.push("block", "hangs", { attempts: 1, timeLimit: "8s" }),
        ...await client.pushAll("block", ["b", "c"], { attempts: 1 })];
    const worker = startNode(code); //  It receives the three tasks together
    const failed = assert.rejects(client.wait(tasks[0]), /ran for more than 8000 ms/);
    await until("the function blocks", () => worker.text.includes("it hangs"));
    await until("the worker returns the others",
        async () => (await client.show(tasks[2])).state === "ready");
    const second = startNode(code);
    assert.equal(String(await client.wait(tasks[1])), String(second.pid));
    assert.equal(String(await client.wait(tasks[2])), String(second.pid));
    await failed;
    await until("the worker says why", () => worker.text.includes("blocks this worker"));
    worker.kill("SIGKILL");
    await stop(second);
});

scenario("a module runs in processes, which end with their time limit", async () => {
    writeFileSync(`${folder}/slow.mjs`, `export default async (payload, signal, progress) => {
        const text = String(payload);
        if (text === "hangs") for (;;);
        if (text === "exits") process.exit(3);
        if (text === "throws") throw new RangeError("too far");
        progress(0.5, "half");
        return text + " " + payload.group + " " + payload.attempt;
    };`);
    const worker = startNode(`await serve("slow", new URL("file://" + args[0]), { slots: 2 });`,
        `${folder}/slow.mjs`);
    const hung = await client.push("slow", "hangs", { attempts: 1, timeLimit: 500 });
    const names = ["exits", "throws", "a", "b", "c"];
    const tasks = await client.pushAll("slow", names, { attempts: 1 });
    const reasons = await Promise.all([hung, ...tasks].map((task) =>
        client.wait(task).catch((error) => error.results[0]).then(String)));
    assert.deepEqual(reasons.slice(3), ["a slow 1", "b slow 1", "c slow 1"]);
    assert.match(reasons[0], /ran for more than 500 ms/);
    assert.match(reasons[1], /its process ended with exit code 3/);
    assert.match(reasons[2], /RangeError: too far/);
    await stop(worker);
});
