//  Tests the hooks around pushes and attempts
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { after } from "node:test";

import {
    App, Client, Refused, aroundAttempt, aroundPush, current, inPlace,
} from "../../client/node/stint.mjs";
import { PACKAGE, folder, scenario, startBroker, startNode, stop, until } from "./scene.mjs";

startBroker();
const client = new Client(undefined, { timeout: Infinity, log: null });
after(() => client.close());

//  The hook writes what it sees into a file for each task. The payload chooses the behaviour.
writeFileSync(`${folder}/hooked.mjs`, `
    import { AsyncLocalStorage } from "node:async_hooks";
    import { appendFileSync } from "node:fs";
    import { Refused, aroundAttempt } from "${PACKAGE}";
    const mark = new AsyncLocalStorage();
    aroundAttempt(async (payload, next) => {
        const text = String(payload);
        if (text === "before" && payload.attempt === 1) throw new Error("no connection");
        const note = (seen) => appendFileSync("${folder}/seen-" + payload.task, seen + " ");
        if (text === "skip") return note("nothing");
        await mark.run("marked " + payload.attempt, next).then(() => note("done"), (error) => {
            note(error.name); //  It tries to suppress the error
            if (text === "final") throw new Refused("never again");
        });
        if (text === "after") throw new Error("no commit");
    });
    export default async (payload) => {
        if (/fail|final/.test(payload)) throw new RangeError("lost");
        if (String(payload) === "wait") await payload.receive("ask", "go");
        return String(payload) === "object" ? {} : mark.getStore();
    };`);

//  Returns the state of a task, the first line of its result, and what the hook has seen.
async function findOutcome(task) {
    const result = await client.wait(task).catch(({ results }) => results[0]);
    const seen = String(readFileSync(`${folder}/seen-${task}`)).trim();
    return [result.state, String(result).split("\n")[0], seen];
}

const MODULE = `new URL("file://${folder}/hooked.mjs")`;

for (const [group, handler] of [["function", "hooked.default"], ["module", MODULE]])
    scenario(`hooks run once around each attempt of a ${group}`, async () => {
        const worker = startNode(`const hooked = await import(${MODULE});
            await serve("${group}", ${handler});`);
        for (const [payload, ...expected] of [
            ["good", "done", "marked 1", "done"],
            ["before", "done", "marked 2", "done"],
            ["after", "dead", "Error: no commit", "done done"],
            ["fail", "dead", "RangeError: lost", "RangeError RangeError"],
            ["final", "dead", "never again", "RangeError"],
            ["skip", "dead", "Error: a hook has returned without next ()", "nothing nothing"],
        ]) {
            const task = await client.push(group, payload, { attempts: 2, backoff: "1ms" });
            assert.deepEqual(await findOutcome(task), expected);
        }
        const wrong = await client.push(group, "object", { attempts: 1 });
        assert.equal((await findOutcome(wrong))[2], "TypeError");
        const task = await client.push(group, "wait");
        await until("the attempt has ended", () => existsSync(`${folder}/seen-${task}`));
        await client.send(task, "go");
        assert.equal((await findOutcome(task))[2], "Later done");
        await stop(worker);
    });

scenario("a module warns if only its worker has hooks", async () => {
    writeFileSync(`${folder}/bare.mjs`, "export default () => null;");
    const worker = startNode(`stint.aroundAttempt((payload, next) => next());
        await serve("bare", new URL("file://${folder}/bare.mjs"));`);
    await until("it warns", () => worker.text.includes("add them in that module"));
    await stop(worker);
});

//  Runs a function with a hook that labels tasks, and gives it the pushes that have succeeded.
async function withLabels(run) {
    const seen = [];
    const remove = aroundPush(async (push, next) => {
        Object.assign(push.meta, { tenant: "ann", origin: "hook" });
        await next();
        seen.push([push.group, push.count, push.tasks]);
    });
    await run(seen).finally(remove);
}

scenario("hooks run around each way to push", () => withLabels(async (seen) => {
    const check = async (tasks, origin = "hook") => {
        assert.deepEqual(seen.splice(0), [["a", tasks.length, tasks]]);
        for (const task of tasks)
            assert.deepEqual({ ...(await client.show(task)).meta }, { tenant: "ann", origin });
    };
    await check([await client.push("a", "x", { meta: { origin: "caller" } })], "caller");
    await check(await client.pushAll("a", ["x", "y"]));
    await check([await (await client.batch("a", "b")).push("x")]);
    await check([await client.send("a/key", "go", null, { create: "x" })]);
    const app = new App("a", { timeout: Infinity });
    const add = app.named("add");
    await check([(await add.push(1, 2)).task]);
    await check((await add.pushAll([[1, 2], [3, 4]])).map(({ task }) => task));
    const { task } = await add.push(add.prepare(1, 2), 3);
    await check([task - 1, task]);
    await app.close();
}));

scenario("hooks run around the pushes of maps and children", () => withLabels(async (seen) => {
    const worker = startNode(`const seen = [];
        stint.aroundPush((push, next) => {
            push.meta.tenant = "bob";
            seen.push(push.count);
            return next();
        });
        await serve(["parent", "child"], async (task) => (task.group === "child" ? task.meta.tenant
            : JSON.stringify([await task.children("all", "child", ["x", "y"]), seen])));`);
    const results = [];
    for await (const result of client.map("child", ["x", "y", "z"])) results.push(String(result));
    assert.deepEqual(results, ["ann", "ann", "ann"]);
    assert.equal(seen.flatMap(([, , tasks]) => tasks).length, 3);
    assert.equal(String(await client.wait(await client.push("parent"))), '[["bob","bob"],[2]]');
    await stop(worker);
}));

scenario("an error before next prevents the push", async () => {
    for (const [hook, expected] of [
        [() => assert.fail("no tenant"), /no tenant/],
        [function lazy() {}, /the hook lazy has returned without next/],
        [(push, next) => Object.assign(push.meta, { size: 7 }) && next(), /values are texts/],
    ]) {
        const remove = aroundPush(hook);
        await assert.rejects(client.push("never").finally(remove), expected);
    }
    assert.ok(!(await client.status()).groups.some(({ group }) => group === "never"));
    assert.throws(() => aroundPush("label"), /a hook is a function/);
});

scenario("an error after a push is printed, and the caller gets its one task", async () => {
    const program = startNode(`const client = new Client();
        stint.aroundPush(async function twice(push, next) {
            await next();
            await next();
        });
        console.log("task", await client.push("once"));
        await client.close();`);
    assert.equal(await program.ended, 0, program.text);
    assert.match(program.text, /the hook twice has failed after its push: .*call next \(\) once/);
    const tasks = [];
    for await (const { task } of client.ls({ group: "once" })) tasks.push(`task ${task}`);
    assert.deepEqual(program.text.match(/^task \d+/gm), tasks);
});

scenario("a hook cannot hide a refused push", async () => {
    for (const hook of [(push, next) => next().catch(() => {}), (push, next) => void next()]) {
        const remove = aroundPush(hook);
        await assert.rejects(client.push("a", "x", { after: 987654321 }).finally(remove), Refused);
    }
});

scenario("in place, hooks nest in their order, and label tasks and children", async () => {
    const [app, place, order] = [new App("shop"), inPlace(), []];
    const make = (name) => async (payload, next) => {
        if (payload.task === 2) order.push(name);
        await next();
        if (payload.task === 2) order.push(name);
    };
    const outer = make("outer");
    const removers = [outer, make("inner"), outer].map(aroundAttempt);
    const child = app.function("child", () => current().meta.tenant);
    const parent = app.function("parent", async () =>
        [child(), ...await current().children("all", "shop", [child.prepare(), child.prepare()])]);
    await withLabels(async (seen) => {
        assert.deepEqual(await (await parent.push()).wait(), ["ann", "ann", "ann"]);
        assert.deepEqual(seen, [["shop", 1, [1]], ["shop", 2, [2, 3]]]);
    });
    assert.deepEqual(order, ["outer", "inner", "inner", "outer"]);
    for (const remove of [...removers, place.close]) remove();
});
