//  Tests the handles of tasks that are named as GROUP/KEY
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import { test } from "node:test";

import { Requests } from "../../client/node/lib/wire/requests.mjs";
import { App } from "../../client/node/stint.mjs";
import { everywhere, release, withWorker } from "./modes.mjs";
import { scenario, startBroker } from "./scene.mjs";

startBroker();

const CODE = `export const count = app.function("count", async (total) => {
        const more = await current().receive("next", "add");
        return more ? current().continueAsNew(count.prepare(total + more)) : total;
    });
    export const fail = app.function("fail", () => { throw new Refused("no ink"); });`;

everywhere("the handle of a key follows a task that continues", CODE, async ({ app, count }) => {
    const handle = count.handle(`${app.group}/cart/7`);
    assert.deepEqual([handle.task, JSON.stringify(handle)], [`${app.group}/cart/7`, `"${app.group}/cart/7"`]);
    for (const ask of ["wait", "state", "cancel"])
        await assert.rejects(handle[ask](), { name: "Refused", code: "unknown" });
    const first = await count.options({ unique: "cart/7" }).push(0);
    await handle.send("add", 1);
    assert.equal(await count.handle(first.task).wait(), undefined);
    assert.notEqual(await handle.state(), "done");
    for (const more of [2, 3, 0]) await handle.send("add", more);
    assert.deepEqual([await handle.wait(), await handle.state(), await handle.cancel()], [6, "done", false]);
    const again = await count.options({ unique: "cart/7" }).push(0);
    assert.deepEqual([await handle.cancel(), await again.state()], [true, "cancelled"]);
    await assert.rejects(handle.wait(), (error) => error.name === "Failed" && !error.cause);
});

scenario("a task continues between the lookup of its key and the query", async (context) => {
    const own = await release("late", CODE);
    const first = await own.count.options({ unique: "one" }).push(0);
    const { ask } = Requests.prototype;
    context.after(() => (Requests.prototype.ask = ask));
    Requests.prototype.ask = async function askSlowly(command, fields, options) {
        const answer = await ask.call(this, command, fields, options);
        if (fields.o === "key" && answer[0].f.task === first.task) {
            await first.send("add", 1);
            await first.wait();
        }
        return answer;
    };
    await withWorker(own, [], async () => {
        assert.match(await own.app.handle("late/one").state(), /ready|running|delayed/);
    });
});

everywhere("a wait for a key outlasts the successors of its task", `
    export const loop = app.function("loop", async (left) => {
        await current().sleep("nap", "20ms");
        return left ? current().continueAsNew(loop.prepare(left - 1)) : "end";
    });`, async ({ app, loop }) => {
    await loop.options({ unique: "one" }).push(5);
    assert.equal(await app.handle(`${app.group}/one`).wait(), "end");
});

everywhere("a failure before the task of a key is the cause", CODE, async ({ app, count, fail }) => {
    await count.options({ unique: "one" }).push(await fail.push());
    await assert.rejects(app.handle(`${app.group}/one`).wait(), ({ cause }) => /no ink/.test(cause));
});

test("a key needs its group, and its handle is no argument", () => {
    const app = new App("shop");
    for (const task of ["ann", "shop/", "17", ""]) assert.throws(() => app.handle(task), /^TypeError: .*GROUP\/KEY/);
    assert.throws(() => app.handle("a b/ann"), /the group "a b" is invalid/);
    assert.throws(() => app.named("f").prepare({ deep: [app.handle("shop/ann")] }),
        /^TypeError: the handle of shop\/ann cannot be an argument of f/);
});
