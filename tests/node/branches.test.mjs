//  Tests the rules of steps: with a function, with a module in processes, and in place
//  SPDX-License-Identifier: MPL-2.0

/* global Response */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { after } from "node:test";
import { setTimeout as nap } from "node:timers/promises";
import { format } from "node:util";

import { folder, scenario, startBroker, startNode, stint, stop, until } from "./scene.mjs";
import { createApp, effects } from "./branches.mjs";
import { scopes } from "../../client/node/lib/scopes.mjs";
import { App, Client, Payload, current, inPlace } from "../../client/node/stint.mjs";

const MODULE = new URL("./branches.mjs", import.meta.url);

startBroker();
process.chdir(folder);
startNode(`await Promise.all([(await import("${MODULE}")).createApp("function").serve(),
    serve("processes", new URL("${MODULE}"))]);`);
const apps = ["function", "processes", "in-place"].map(createApp);
const client = new Client();
let files = 0;

after(() => Promise.all([client, ...apps].map((one) => one.close())));

//  A test for each way to run a function. It gets the function that pushes a program.
function anywhere(name, run) {
    const push = async (app, program, argument) => {
        const file = `effects-${++files}`;
        const handle = await app.named(program).push(file, argument);
        const left = () => until("it has left", async () => await handle.state() === "delayed");
        return Object.assign(handle, { left, effects: () => effects(file).join(" "),
            isInPlace: app.group === "in-place", child: () => app.handle(handle.task + 1) });
    };
    for (const app of apps)
        scenario(`${app.group}: ${name}`, async () => {
            const place = app.group === "in-place" ? inPlace(app) : undefined;
            await run((...call) => push(app, ...call)).finally(place?.close);
        });
}

anywhere("a wait holds up only its own branch", async (push) => {
    const task = await push("asks");
    await task.left();
    assert.equal(task.effects(), "ask");
    await task.send("ok", "yes");
    assert.equal(await task.wait(), "yes");
});

anywhere("the first wait wins a race in all attempts", async (push) => {
    for (const kind of ["race", "any"]) {
        const task = await push("races", kind);
        await task.left();
        for (const message of ["no", "yes", "go"]) await task.send(message, message);
        assert.equal(await task.wait(), "no");
    }
});

anywhere("Later discards the failure that is its cause, and no other", async (push) => {
    for (const how of ["plain", "any", "nested"]) {
        const task = await push("defers", how);
        assert.equal(await task.wait(), "paid");
        assert.equal(task.effects(), "coupon card mail crash crash card card");
    }
});

anywhere("an at-most-once step may have waits that are over at once", async (push) => {
    const tasks = [await push("waitsInOnce", "ok"), await push("waitsInOnce", "missing")];
    for (const task of tasks) for (const message of ["ok", "go"]) await task.send(message, "yes");
    assert.deepEqual(await tasks[0].wait(), [null, [], "yes"]);
    await assert.rejects(tasks[1].wait(), /cannot wait: move "boss"/);
});

anywhere("the first step wins a race in all attempts", async (push) => {
    const task = await push("order");
    await task.wait();
    assert.equal(task.effects(), "fast crash fast crash");
});

anywhere("the loser of a race takes no message from a newer wait", async (push) => {
    const task = await push("reminds");
    await task.send("tick", "tick");
    await until("it has reminded", task.effects);
    await task.left();
    await task.send("ok", "ok");
    assert.equal(await task.wait(), 1);
});

anywhere("a wait that has lost before it was opened takes no message either", async (push) => {
    const task = await push("rounds");
    await task.send("a", "a");
    await task.send("go", "go");
    //  The task is still delayed for a moment after this message
    await until("the race is over", () => task.effects().includes("raced"));
    await task.left();
    await task.send("b", "b");
    assert.equal(await task.wait(), "b");
});

scenario("the grace ends before the time limit", () =>
    Promise.all(apps.slice(0, 2).map(async (app) => {
        //  A quarter of the limit is left for the suspension, so a slow machine gets a longer one
        for (let seconds = 4; ; seconds *= 2) {
            const limits = { timeLimit: `${seconds}s`, attempts: 1 };
            const task = await app.named("lingers").options(limits).push("");
            await until("it has left", async () => ["delayed", "dead"].includes(await task.state()));
            if (await task.state() === "delayed") return;
            await assert.rejects(task.wait(), /ran for more than/);
            assert.ok(seconds < 64, "it has not left in time");
        }
    })));

anywhere("the loser of a race does not suspend the work after it", async (push) => {
    assert.equal(await (await push("staleLoser")).wait(), "shipped");
});

anywhere("a step with an inner wait leaves its worker", async (push) => {
    const task = await push("nested");
    await task.left();
    await task.send("ok", 7);
    assert.equal(await task.wait(), 7);
});

anywhere("all attempts catch the last failure of a step", async (push) => {
    const task = await push("catches");
    assert.deepEqual(await task.wait(), ["Declined", "no money", { code: 402 }]);
    assert.equal(task.effects(), "card card card invoice crash crash");
});

anywhere("inner steps keep their outcomes from try to try", async (push) => {
    const task = await push("retriesOuter");
    await task.left();
    await task.send("ok", "c");
    assert.deepEqual(await task.wait(), [1, "b", "c"]);
    assert.equal(task.effects().split(" ").sort().join(""), "abbb");
});

anywhere("a time limit stops a step, a late result counts, and Refused is final", async (push) => {
    const task = await push("limits");
    assert.deepEqual(await task.wait(), ["TimedOut", "late", true]);
    assert.equal(task.effects(), "hang hang refuse");
});

anywhere("a failed attempt names its step, and open waits do not hold it", async (push) => {
    for (const [options, tries, attempts] of [[{}, "taxi taxi", 2], [{ attempts: 1 }, "taxi", 1]]) {
        const task = await push("fails", options);
        const { results: [end] } = await task.wait().catch((error) => error);
        assert.match(String(end), /^step taxi: \w+.*: no money/);
        assert.deepEqual([task.effects(), end.attempts], [tries, attempts]);
    }
    await assert.rejects((await push("swallows")).wait(), /dead: step taxi: /);
});

anywhere("only an at-most-once step fails a task after its return", async (push) => {
    assert.equal(await (await push("loses", {})).wait(), "fast");
    await assert.rejects((await push("loses", { atMostOnce: true })).wait(), /step slow: nobody/);
    await assert.rejects((await push("hidesDoubt")).wait(), /step pay: nobody knows/);
});

anywhere("first consumes only the message of its winner", async (push) => {
    const task = await push("first");
    for (const message of ["no", "yes", "go"]) await task.send(message, `${message}\n!`);
    assert.deepEqual(await task.wait(),
        [{ name: "no", value: "no\n!" }, { name: "yes", value: "yes\n!" }, { name: "soon" }]);
});

anywhere("first takes steps and children, and stops the losers", async (push) => {
    for (const won of [{ name: "step", value: "work" }, { name: "children", value: ["[1,1]"] },
        { name: "late" }]) {
        const task = await push("firstOfWork", won.name);
        if (task.isInPlace) await task.wait().catch(() => {}); //  Lets the time pass
        await until("the race is over", () => task.effects().includes("crash crash"));
        if (won.name === "late") await assert.rejects(task.child().wait(), /cancelled/);
        await task.send("ok", "kept");
        assert.deepEqual(await task.wait(), [won, "kept"]);
        assert.equal(task.effects(), `${won.name === "step" ? "stopped " : ""}crash crash`);
    }
});

anywhere("waits take dates and zones", async (push) => {
    assert.equal(await (await push("dates")).wait(), "late");
});

anywhere("children take calls, and keep bytes", async (push) => {
    assert.deepEqual(await (await push("children")).wait(), [[1, 1], ["a", "a"], "ff6289c3a9ff"]);
});

scenario("a wait that ends beside a running step continues there", async () => {
    const worker = startNode(`await serve("beside", async (task) => {
        const waits = [task.receive("one", "ok"), task.sleep("two", "50ms")];
        task.receive("three", "never");
        await task.step("long", () => Promise.all([console.log("runs"), ...waits]));
        return String(task.attempt);
    });`);
    const task = await client.push("beside", "");
    await until("the step runs", () => worker.text.includes("runs"));
    await client.send(task, "ok", "");
    assert.equal(String(await client.wait(task)), "1");
    await stop(worker);
});

scenario("a name that two branches use runs only once", async () => {
    const worker = startNode(`await serve("same", async (task) => {
        await task.step("a", () => {});
        await Promise.all([1, 2].map((at) => task.step("b", () => console.log("runs", at))));
    });`);
    await assert.rejects(client.wait(await client.push("same", "")), /has used this name/);
    await stop(worker);
    assert.doesNotMatch(worker.text, /runs 2/);
});

scenario("a person can choose the winner of first", async () => {
    const worker = startNode(`await serve("choose", async (task) =>
        (await task.first("boss", { yes: { message: "approve" } })).name);`);
    const task = await client.push("choose", "");
    await until("it waits", async () => (await client.show(task)).state === "delayed");
    await stint("retry", String(task), "--step", "boss=approve");
    await assert.rejects(client.wait(task), /step boss: .*"approve" is none of yes/);
    await stint("retry", String(task), "--step", "boss=yes");
    assert.equal(String(await client.wait(task)), "yes");
    await stop(worker);
});

//  Returns whether a handler counts as having no other branch when it leaves. It gets a function
//  that waits, and one for endless work outside steps.
async function isAlone(handler) {
    const [app, place] = [new App("alone"), inPlace()];
    let alone;
    const work = () => once(current().signal, "abort");
    await app.function("run", () => {
        const [{ branches }, task] = [scopes.getStore(), current()];
        let count = 0;
        task.signal.addEventListener("abort", () => (alone = branches.isAlone));
        return handler(() => task.receive(`wait${count++}`, "never"), work, task);
    }).push().finally(place.close);
    return alone;
}

scenario("a handler gets no grace if it awaits only waits", async () => {
    const ready = Promise.resolve();
    const inner = async (wait) => wait();
    for (const handler of [
        (wait) => wait(),
        (wait) => wait().then(String).finally(String),
        async (wait) => String(await inner(() => inner(wait))),
        async (wait, _, task) => [await 7, await task.step("a", String), await wait()],
        async (wait) => [await ready, await nap(1), await wait()],
        async (wait) => [await Promise.all([nap(1), nap(2)]), await wait()],
        async (wait, _, task) => await Promise.all([task.sleep("a", 0), wait(), wait()]),
        (wait) => Promise.race([wait(), wait()]),
        (wait, _, task) => task.step("a", String).then(wait),
        async (wait) => [await readFile(MODULE), wait()][1],
        async (wait) => [await Promise.all([nap(1).then(String), inner(nap)]), await wait()],
        (wait, _, task) => task.step("outer", async () => await wait()),
        async (wait, _, task) => await task.first("a", { b: { step: wait }, c: { message: "c" } }),
    ]) assert.ok(await isAlone(handler), String(handler));
});

scenario("a handler with another branch gets the grace", async () => {
    const shared = new Promise(() => {});
    const later = () => new Promise(() => Promise.resolve().then(String));
    const branch = async (work) => String(await work());
    for (const handler of [
        (wait, work) => Promise.all([wait(), branch(work)]),
        (wait, work) => Promise.all([work().then(String), wait()]),
        (wait) => Promise.all([later(), wait()]),
        async (wait, work) => [(async () => work())().then(String), await wait()],
        async (wait, work) => [work(), await wait()],
        (wait) => Promise.all([7, later(), wait()]),
        async (wait, work) => [branch(work), await wait()],
        async (wait, work) => [branch(work).catch(String), await wait()],
        async (wait) => [shared.then(String), await wait()],
        async (wait) => [branch(later), await wait()],
        async (wait) => [branch(later).catch(String), await wait()],
        async (wait) => [wait(), await later()],
        async (wait) => [wait().then(String), await later()],
    ]) assert.ok(!await isAlone(handler), String(handler));
});

anywhere("a step may return what cannot be recorded, and its use names the step", async (push) => {
    const unused = await push("fetches", "count");
    assert.deepEqual(await unused.wait(), [3, { count: 3, mean: null, response: {} }]);
    assert.equal(unused.effects(), "hook crash crash");
    const used = await push("fetches", "status");
    await assert.rejects(used.wait(),
        /uses "status", but the result of the step "hook" lacks it, because a Response cannot be/);
    assert.equal(used.effects(), "hook crash crash");
});

scenario("the use of an object that was not recorded is refused", async () => {
    const error = Object.assign(new Error("a"), { code: 7 });
    for (const [value, name] of [[new Map([[1, 2]]), "size"], [new Set([1]), "has"], [/a/, "test"],
        [error, "message"], [[1].values(), "next"], [new URLSearchParams("a=1"), "get"],
        [Promise.resolve(), "catch"], [new ArrayBuffer(1), "byteLength"]]) {
        const task = new Payload();
        await task.checkpoint("b", { in: value });
        const plain = JSON.parse(JSON.stringify(value));
        for (const [what, { in: got }] of [['checkpoint "b"', await task.checkpoint("b")],
            ['message "c"', await task.receive("c", "c", { default: { in: value } })]]) {
            const refused = { name: "Refused", message: RegExp(`${what} lacks it.*: record what`) };
            assert.throws(() => got[name], refused);
            assert.throws(() => [...got], refused);
            assert.equal(got.other, undefined);
            assert.equal(await got, got);
            for (const copy of [got, { ...got }, structuredClone(got), JSON.parse(JSON.stringify(got))])
                assert.deepEqual(copy, plain);
            assert.match(format("%s %o %j", `${got}`, got, got), /^\[not recorded: /);
        }
    }
    error.self = error;
    await assert.rejects(new Payload().step("a", () => error), { message: /circular/ });
});

scenario("the attempt that has run a step can use what was not recorded, with a warning", async () => {
    const task = new Payload();
    const settle = () => Promise.allSettled([new Map([[1, 2]]), Promise.reject(new Error("no"))]);
    const warned = once(process, "warning");
    const [{ value }, { reason }] = await task.step("outer", () => task.step("inner", settle));
    assert.deepEqual([reason.message, value.get(1), [...value]], ["no", 2, [[1, 2]]]);
    assert.match((await warned)[0].message, /"message", which .* "inner" lacks in later attempts/);
    assert.equal(await (await task.step("hook", () => new Response("ok"))).text(), "ok");
});

scenario("a value that JSON changes is recorded with a warning", async () => {
    const step = (value) => new Payload().step("a", () => value);
    const task = await client.push("nobody", "");
    for (const value of [Buffer.from("a"), NaN, new Date(NaN), String]) {
        const warned = once(process, "warning");
        assert.deepEqual(await step({ in: value }), JSON.parse(JSON.stringify({ in: value })));
        assert.match((await warned)[0].message, /^the result of the step "a" loses content: /);
    }
    const warned = once(process, "warning");
    await client.send(task, "a", { in: new Map(), count: 3 });
    assert.match((await warned)[0].message, /^the message "a" loses content: a Map/);
    assert.match(await stint("show", String(task)), /\{"in":\{\},"count":3\}/);
    assert.deepEqual(await step([new Date(0), undefined, { a: undefined }, new URL("a:b")]),
        ["1970-01-01T00:00:00.000Z", null, {}, "a:b"]);
    assert.deepEqual(await step(new Uint8Array([7]).buffer), Buffer.from([7]));
    const texts = ["\ufffd", "\ufeff\u{1f4a9}", Buffer.from([0xff])];
    assert.deepEqual(await new Payload().children("a", "a", texts), texts);
});

scenario("wrong options say what to do", async () => {
    for (const [pattern, method, ...rest] of [
        [/0 attempts; use a number/, "step", String, { attempts: 0 }],
        [/also needs attempts/, "step", String, { backoff: "1s" }],
        [/cannot have attempts/, "step", String, { attempts: 2, atMostOnce: true }],
        [/mean "attempts"/, "step", String, { retries: 2 }],
        [/timeLimit: soon is not a duration/, "step", String, { timeLimit: "soon" }],
        [/Date is invalid/, "sleep", new Date(NaN)],
        [/write new Date/, "sleep", { at: "2030-01-01" }],
        [/must be a cron expression/, "sleep", {}],
        [/1 to 16 cases/, "first", {}],
        [/"yes" must be one of/, "first", { yes: "approve" }],
        [/"yes" must be { step/, "first", { yes: { step: Promise.resolve() } }],
        [/"yes" must be one of/, "first", { yes: { message: "a", delay: "1s" } }],
        [/of the group function, not of b/, "children", "b", [apps[0].named("bytes").prepare()]],
    ]) await assert.rejects(new Payload()[method]("a", ...rest), pattern);
    const task = new Payload();
    await assert.rejects(task.step("a", () => task.sleep("b", "1s"), { atMostOnce: true }),
        /cannot wait: move "b"/);
});

scenario("a test can give a failure and a winner", async () => {
    const steps = { card: new RangeError("no"), boss: { name: "yes", value: 7 } };
    const task = new Payload("", { steps });
    const cases = { yes: { message: "a" }, late: { delay: "2d" }, soon: { delay: "1d" } };
    await assert.rejects(task.step("card", assert.fail, { attempts: 1 }), RangeError);
    assert.deepEqual(await task.first("boss", cases), steps.boss);
    assert.equal((await task.first("other", cases)).name, "soon");
});

scenario("the winner of a native race goes on beside its loser", async () => {
    const worker = startNode(`await serve("winner", async (task) => {
        await Promise.race([task.children("kids", "nobody", ["x"]), task.sleep("pause", 1)]);
        await new Promise((resolve) => setTimeout(resolve, 700));
        return "on";
    });`);
    assert.equal(String(await client.wait(await client.push("winner", "x"))), "on");
    await stop(worker);
});

scenario("a wait does not hang in a runtime that lacks hooks or scopes", async () => {
    const start = (group, code) => startNode(`${code}; await import("${MODULE}");
        await serve("${group}", (task) => task.sleep("day", "1d"));`);
    const workers = [
        start("hooks", `(await import("node:v8")).default.promiseHooks = undefined`),
        start("scopes", `(await import("node:async_hooks")).AsyncLocalStorage.prototype.getStore =
            () => undefined`)];
    const task = await client.push("hooks", "");
    await assert.rejects(client.wait(await client.push("scopes", "", { attempts: 1 })),
        /this runtime loses an AsyncLocalStorage/);
    await until("it has left", async () => (await client.show(task)).state === "delayed");
    await Promise.all(workers.map(stop));
});

scenario("the locks of a handler end when it leaves its worker", async () => {
    const worker = startNode(`await import("${MODULE}");
    const client = new Client();
    await serve("locks", async (task) => {
        await client.lock("object");
        client.lock("taken", () => console.log("never"));
        await client.lock("callback", () => task.sleep("day", "1d"));
    });`);
    await client.lock("taken", async () => {
        const task = await client.push("locks", "");
        await until("it has left", async () => (await client.show(task)).state === "delayed");
    });
    for (const name of ["object", "callback"]) await client.lock(name, () => {}, { wait: false });
    await client.lock("taken", () => {});
    await stop(worker);
    assert.doesNotMatch(worker.text, /never/);
});
