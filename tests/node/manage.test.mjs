//  Tests batches, groups, schedules and questions
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import { after } from "node:test";

import { scenario, startBroker, startNode, stop, timesOut, until } from "./scene.mjs";
import { Client } from "../../client/node/stint.mjs";

startBroker();
const client = new Client();

after(async () => {
    await client.close();
});

async function collect(rows) {
    const all = [];
    for await (const row of rows) all.push(row);
    return all;
}

scenario("a done task is listed and pushed again from its record", async () => {
    const worker = startNode('await serve("greet", (call) => call);');
    const call = '{"function":"greet","args":["ann"]}';
    const task = await client.push("greet", call,
        { timeLimit: "30s", attempts: 2, meta: { customer: "42" } });
    await client.wait(task, { keep: true });
    const rows = await collect(client.ls({ group: "greet", function: "greet", since: "1h" }));
    assert.deepEqual(rows.map(({ title, run }) => [title, run.end]), [['greet("ann")', "done"]]);
    assert.deepEqual(await collect(client.ls({ group: "greet", until: "1h" })), []);
    assert.equal((await collect(client.functions("greet")))[0].done, 1);
    const copy = await client.pushAgain(task, { attempts: 3 });
    assert.equal(String(await client.wait(copy, { keep: true })), call);
    const { time_limit: limit, max_attempts: attempts, meta } = await client.show(copy);
    assert.deepEqual([limit, attempts, meta], [30000, 3, { customer: "42" }]);
    await client.group("greet").set({ records: false });
    const secret = await client.push("greet", "password");
    await client.wait(secret, { keep: true });
    await assert.rejects(client.pushAgain(secret), /its payload was not kept/);
    await stop(worker);
});

scenario("a batch is pushed, sealed, repaired and read as one", async () => {
    const worker = startNode(`await serve("resize", (name) => {
        if (String(name) === "bad") throw new Refused("no image");
        return name + " is small";
    }, { slots: 5 });`);
    const album = await client.batch("resize", "album", { labels: "for ann", keep: true });
    await album.pause({ reason: "disks" });
    await album.push("a");
    await album.pushAll(["b", "bad"]);
    await client.push("resize", "c", { batch: "album" });
    assert.equal((await album.show()).pushed, 4);
    const summary = client.push("sum", "all", { afterBatch: album, when: "any" });
    await timesOut(/0 of 4 tasks are done/, (timeout) => album.wait({ timeout }));
    await album.resume();
    await album.seal();
    const { done, dead, labels } = await album.wait({ timeout: "1h" });
    assert.deepEqual([done, dead, labels], [3, 1, "for ann"]);
    await until("the next task is ready", async () =>
        (await client.show(await summary)).state === "ready");
    const results = await collect(album.results());
    assert.deepEqual(results.map(String),
        ["a is small", "b is small", "no image", "c is small"]);
    await assert.rejects(album.push("d"), { code: "sealed" });
    assert.equal(await album.retry(), 1);
    await album.wait({ timeout: "1h" });
    assert.equal(await album.drop(), 4);
    await stop(worker);
});

scenario("a wait for a batch that was replaced says so", async () => {
    const batch = await client.batch("removed", "b");
    const refusal = { code: "unknown", message: "batch removed/b was removed or replaced" };
    await batch.seal();
    await client.group("removed").remove();
    await client.batch("removed", "b");
    await assert.rejects(batch.wait(), refusal);
});

scenario("large results of a batch all arrive", async () => {
    const worker = startNode(`await serve("fill", (size) => "x".repeat(Number(String(size))));`);
    const sizes = [1, 600_000, 2, 600_001];
    const batch = await client.batch("fill", "large", { keep: true });
    await batch.pushAll(sizes.map(String));
    await batch.seal();
    await batch.wait({ timeout: "1h" });
    assert.deepEqual((await collect(batch.results())).map((one) => String(one).length), sizes);
    await stop(worker);
});

scenario("a group has limits, and says why its tasks do not run", async () => {
    const group = client.group("mail");
    await group.set({ rate: "10/s", attempts: 3, timeLimit: "1m" });
    await group.pause({ reason: "new server" });
    const task = await client.push("mail", "x");
    const [row] = (await collect(client.groups())).filter((one) => one.group === "mail");
    assert.deepEqual([row.rate, row.max_attempts, row.time_limit], [36_000, 3, 60_000]);
    assert.match((await client.explain(task)).gates[0].text, /new server/);
    await group.resume();
    assert.doesNotMatch((await client.explain("mail")).gates[0].text, /new server/);
    await group.drain();
    await assert.rejects(client.push("mail", "x"), { name: "Refused", code: "draining" });
    assert.deepEqual((await collect(client.ls({ group: "mail" }))).map((one) => one.task), [task]);
    await client.cancel({ group: "mail", state: "ready" });
    await client.drop({ group: "mail" });
    await group.remove();
    await assert.rejects(group.set({ rate: "fast" }), /rate: fast is not a rate/);
});

scenario("a schedule pushes tasks, in any time zone", async () => {
    const pulse = client.schedule("pulse");
    await pulse.set("health", "@every 1s", "beat", { missed: "once", priority: 9 });
    await until("a task is pushed", async () =>
        (await collect(client.ls())).some(({ group }) => group === "health"));
    await client.schedule("nightly").set("health", "30 2 * * *", "", { zone: "Europe/Berlin" });
    await pulse.pause();
    const rows = await collect(client.schedules());
    const byName = Object.fromEntries(rows.map((row) => [row.schedule, row]));
    assert.equal(byName.pulse.paused, 1);
    assert.match(byName.nightly.rule, /^CET-1CEST/);
    await pulse.remove();
    await assert.rejects(pulse.set("health", "61 * * * *"), /minute/);
    await assert.rejects(pulse.set("health", "* * * * *", "x".repeat(5000)), RangeError);
    await assert.rejects(pulse.set("health", "* * * * *", "", { zone: "Europe/Brlin" }),
        /no time zone/);
});

scenario("lists of any length are complete", async () => {
    const tasks = await client.pushAll("long", Array(2500).fill("x"));
    const rows = await collect(client.ls({ group: "long", state: "ready" }));
    assert.deepEqual(rows.map(({ task }) => task), tasks);
    assert.equal((await client.status()).tasks >= 2500, true);
    assert.equal((await collect(client.ls({ state: "ready" }))).length >= 2500, true);
    assert.throws(() => client.ls({ state: "read" }), /read is not a state/);
});
