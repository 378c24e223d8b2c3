//  Tests functions by name, with a broker and in place
//  SPDX-License-Identifier: MPL-2.0
//
//  tests/python/test_app.py has the calls between the languages, and bad payloads for both.

import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { after } from "node:test";

import {
    PACKAGE, folder, killBroker, scenario, startBroker, startNode, stop, timesOut, until,
} from "./scene.mjs";
import * as shop from "./shop.mjs";
import { App, Client, Later, Payload, current, inPlace } from "../../client/node/stint.mjs";

const { add, app, echo, fail, total } = shop;
const SHOP = new URL("./shop.mjs", import.meta.url);

startBroker();
let worker = startNode(`await (await import("${SHOP}")).app.serve({ slots: 2 });`);
const client = new Client();

after(async () => {
    await app.close();
    await client.close();
});

const value = async (pushed) => (await pushed).wait();
const range = (length) => Array.from({ length }, (_, at) => at);

async function reason(pushed, state = "dead") {
    const handle = await pushed;
    const { results: [end] } = await handle.wait().then(assert.fail, (error) => error);
    assert.deepEqual([end.state, await handle.state()], [state, state]);
    return String(end);
}

//  A test without a broker. It gets what inPlace returns.
const alone = (name, run) => scenario(`in place: ${name}`, async () => {
    const place = inPlace(app);
    try {
        await run(place);
    } finally {
        place.close();
    }
});

//  A test that holds with a broker and in place.
function anywhere(name, run) {
    scenario(name, run);
    alone(name, run);
}

anywhere("a handle reads the whole value of a step until the task is done", async () => {
    const handle = await shop.letter.push(5000);
    await until("the task waits", async () => await handle.state() === "delayed");
    assert.deepEqual(await handle.step("the draft"), { text: "é".repeat(5000) });
    await assert.rejects(handle.step("boss"), { causeCode: "no_step" });
    await handle.send("approval", "yes");
    await handle.wait();
    await assert.rejects(handle.step("the draft"), { causeCode: "no_step", message: /is done/ });
});

anywhere("a handle reads what a task emits, and resumes behind a chunk", async () => {
    const handle = await shop.spell.push("two chairs");
    const read = async (after) => {
        const chunks = [];
        for await (const chunk of handle.stream({ after })) chunks.push(chunk);
        return chunks;
    };
    const chunks = await read();
    assert.deepEqual(chunks.map(({ value, step, attempt, first }) => [value, step, attempt, first]),
        [["two", "words", 1, true], ["chairs", "words", 1, false], [1, undefined, 1, true],
            [2, undefined, 2, true]]);
    assert.deepEqual(await read(chunks[0].id), chunks.slice(1));
    await assert.rejects(read("7"), /after is the id of a chunk/);
});

scenario("a reader of a silent stream ends at once when it is closed or aborted", async () => {
    const handle = await shop.spell.options({ delay: "1h" }).push("later");
    const [closed, stop] = [handle.stream(), new AbortController()];
    const waits = [closed.next(), handle.stream({ signal: stop.signal }).next()];
    await handle.state(); //  Follows their requests on the same connection
    assert.deepEqual(await Promise.all([closed.return(), waits[0]]),
        Array(2).fill({ value: undefined, done: true }));
    stop.abort(new Error("the visitor has left"));
    await assert.rejects(waits[1], /the visitor has left/);
    await handle.cancel();
});

anywhere("arguments and results pass through JSON", async () => {
    const values = [null, true, -1.5, "7", "", "é\n\udcff", { a: [] }, "x".repeat(70_000)];
    assert.deepEqual(await value(echo.push(...values, new Date(0), undefined)),
        [...values, "1970-01-01T00:00:00.000Z"]);
    assert.equal(await value(total.push([1, 2], undefined)), 3);
    assert.equal((await value(shop.image.push())).toString("latin1"), "\x89PNG");
    assert.match(await reason(shop.unfit.push()), /^unfit has run, but .* a Set cannot pass/);
});

anywhere("options are defaults of a function, or for one push", async () => {
    assert.match(await reason(app.named("fail").push("no ink")), /no ink in attempt 2/);
    assert.match(await reason(fail.options({ max_attempts: 3 }).push("no ink")), /in attempt 3/);
    const later = add.options({ delay: "1h" });
    const handle = await later.push(1, 2);
    assert.deepEqual([await handle.state(), await handle.cancel()], ["delayed", true]);
    const now = await later.options({ delay: undefined }).push(1, 2);
    assert.notEqual(await now.state(), "delayed");
});

anywhere("a handle is a number, and its task stays", async () => {
    const handle = app.handle(await value(shop.delegate.push(1, 2)));
    assert.deepEqual([await handle.wait(), await handle.wait(), await handle.state(),
        await handle.cancel()], [3, 3, "done", false]);
    for (const ask of ["wait", "state", "cancel"])
        await assert.rejects(app.handle(987654321)[ask](), { name: "Refused", code: "unknown" });
});

anywhere("a flow gives each call the results of those before", async () => {
    const [shared, pushed] = [add.prepare(1, 2), await add.push(10, 20)];
    const tree = echo.push(total.prepare([shared, shared, 4], pushed), { deep: [shared] });
    assert.deepEqual(await value(tree), [40, { deep: [3] }]);
    const chain = range(30).reduce((before) => add.prepare(before, 1), 0);
    const handles = await add.pushAll([[chain, 1], [pushed, 1]]);
    assert.deepEqual(await Promise.all(handles.map(value)), [31, 31]);
    assert.equal(await value(total.push(range(256).map((at) => add.prepare(at, 0)))), 32640);
    const slow = await echo.push(add.options({ delay: "1h" }).prepare(1, 2));
    assert.equal(await app.handle(slow.task - 1).state(), "delayed");
});

anywhere("a failure cancels the rest of a flow", async () => {
    const handle = await add.push(add.prepare(1, 1), add.prepare(fail.prepare("no ink"), 1));
    await reason(handle, "cancelled");
    assert.match(await handle.wait().catch(({ cause }) => cause.message),
        new RegExp(`^task ${handle.task - 2} is dead.*no ink`));
    const dead = await fail.push("no ink");
    assert.equal(await reason(add.options({ when: "any" }).push(dead, 1)),
        `add needs the result of task ${dead.task}, which is dead`);
});

anywhere("inputs are the results of the tasks and batches before", async () => {
    await add.options({ batch: "before" }).pushAll([[1, 1], [2, 2]]);
    const tasks = [(await add.push(1, 2)).task, (await fail.push("no ink")).task].reverse();
    const options = { after: tasks, afterBatch: "before", when: "any" };
    const handle = await shop.inputs.options(options).push();
    const flow = await echo.push(shop.inputs.options({ afterBatch: "shop/before" }).prepare());
    assert.equal(await handle.state(), "blocked");
    await app.seal("before");
    assert.deepEqual(await handle.wait(), [["done", 3], ["dead", null], ["done", 2], ["done", 4]]);
    assert.deepEqual(await flow.wait(), [[["done", 2], ["done", 4]]]);
    await assert.rejects(echo.options({ afterBatch: "bfore" }).push(), /no batch shop\/bfore/);
});

anywhere("a batch has the values of its tasks", async () => {
    const monday = add.options({ batch: "monday" });
    await monday.pushAll(range(1100).map((at) => [at, 0]));
    await monday.push(add.prepare(1, 2), 3);
    await fail.options({ batch: "monday" }).push("no ink");
    await assert.rejects(app.results("monday", { timeout: "100ms" }), { name: "TimedOut" });
    await app.seal("monday");
    assert.deepEqual(await app.results("monday", { default: null }), [...range(1100), 3, 6, null]);
    await assert.rejects(app.results("monday"), { name: "Failed", message: /no ink/ });
    await assert.rejects(monday.push(1, 2), { code: "sealed" });
    await assert.rejects(app.results("mondy"), /no batch shop\/mondy/);
    await app.seal("empty");
    assert.deepEqual(await app.results("empty"), []);
});

scenario("in place: a function continues as a new task with its unread messages", async () => {
    const [own, totals] = [new App("sums"), []];
    const sum = own.function("sum", async (before) => {
        if (before === 0) await current().receive("start", "start");
        totals.push(before + await current().receive("one", "add"));
        if (totals.length < 2) await current().continueAsNew(sum.prepare(totals[0]));
    });
    const place = inPlace(own);
    try {
        const handle = await sum.push(0);
        for (const sent of [["add", 1], ["add", 2], ["start"]]) await handle.send(...sent);
    } finally {
        place.close();
    }
    assert.deepEqual(totals, [1, 3]);
});

anywhere("steps, waits and children work", async () => {
    assert.deepEqual(await value(shop.order.push()), [1, "visa"]);
    assert.deepEqual(await value(shop.squares.push(4)), [0, 1, 4, 9]);
    assert.equal(await value(shop.approve.push("10ms")), "late");
    const handle = await shop.approve.push(null);
    await assert.rejects(handle.wait({ timeout: "100ms" }), { name: "TimedOut" });
    await handle.send("approval", { by: "ann" });
    assert.deepEqual(await handle.wait(), { by: "ann" });
});

alone("an unknown name is final", async () => {
    assert.match(await reason(app.named("ad").push(1, 2)),
        /^the worker has no function ad; it has: add, /);
});

scenario("a caller hears that the workers lack its function", async () => {
    const warnings = [];
    const other = new App("shop", { log: { warn: (text) => warnings.push(text) } });
    const call = await other.named("ad").push(1, 2);
    const named = /waits for a worker that has the function ad;/;
    for (const handle of [call, await other.named("add").push(call, 1)])
        await timesOut(named, (timeout) => handle.wait({ timeout: 12 * timeout }));
    assert.equal(warnings.filter((text) => named.test(text)).length, 1);
    assert.ok(await call.cancel());
    await other.close();
});

scenario("a caller hears that its group has no worker", async () => {
    const warnings = [];
    const other = new App("shpo", { log: { warn: (text) => warnings.push(text) } });
    const call = await other.named("add").push(1, 2);
    const absent = /group "shpo" waits: no worker serves the group/;
    for (const handle of [call, await other.named("add").push(call, 1)])
        await timesOut(absent, (timeout) => handle.wait({ timeout: 12 * timeout }));
    assert.equal(warnings.filter((text) => absent.test(text)).length, 1);
    assert.ok(await call.cancel());
    await assert.rejects(call.wait(), { message: /^task \d+ is cancelled: \S/ });
    await other.close();
});

//  Starts a worker of a new app, with this choice for the functions that it lacks.
const startPicky = (group, choice, serving = "await app.serve();") => startNode(`
    process.env.STINT_UNKNOWN_FUNCTION = "${choice}";
    const app = new (await import("${PACKAGE}")).App("${group}");
    app.function("old", () => 1);
    ${serving}`);

scenario("a task that waits for its function names the setting", async () => {
    const [other, picky] = [new App("picky"), startPicky("picky", "wait")];
    const { task } = await other.named("new").push();
    const named = /^the worker has no function new; .*STINT_UNKNOWN_FUNCTION=fail.* has: old$/;
    await until("it is deferred", async () => named.test(await client.result(task)));
    assert.equal(await client.cancel(task), 1);
    await Promise.all([other.close(), stop(picky)]);
});

scenario("with a setting, an unknown function is dead until it is retried", async () => {
    const module = `${folder}/strict.mjs`;
    writeFileSync(module, `import { App } from "${PACKAGE}";
        export default new App("strict").handler;`);
    const other = new App("strict");
    for (const serving of [undefined, `await serve("strict", new URL("file://${module}"));`]) {
        const old = startPicky("strict", "fail", serving);
        const call = await other.named("new").push();
        assert.match(await reason(call),
            new RegExp(`no function new; after its upgrade, retry: stint retry ${call.task}\n`));
        assert.equal((await client.show(call.task)).attempts, 1);
        await stop(old);
        const next = startPicky("strict", "", 'app.function("new", () => 2); await app.serve();');
        assert.equal(await client.retry(call.task), 1);
        assert.equal(await call.wait(), 2);
        await stop(next);
    }
    await other.close();
});

scenario("a worker does not start with a wrong choice for unknown functions", async () => {
    const wrong = startPicky("wrong", "die");
    assert.equal(await wrong.ended, 1);
    assert.match(wrong.text, /\$STINT_UNKNOWN_FUNCTION must be wait or fail, not "die"/);
});

anywhere("missing arguments are final", async () => {
    const other = new App("shop");
    assert.match(await reason(other.named("add").push(1)), /^wrong arguments for add: it takes 2/);
    await other.close();
});

anywhere("listeners hear the ends", async () => {
    const [other, heard] = [new App("shop"), []];
    for (const event of ["done", "dead", "cancelled", "unknown"])
        other.on(event, (handle, told) => heard.push(`${event} ${told.name ?? told}`));
    await other.named("add").push(fail.prepare("no ink"), add.prepare(1, 2));
    await other.named("add").pushAll([[2, 2]]);
    other.watch((await add.push(2, 3)).task, 987654321);
    await until("all have ended", () => heard.length >= 6);
    assert.deepEqual(heard.sort(),
        ["cancelled Failed", "dead Failed", "done 3", "done 4", "done 5", "unknown Refused"]);
    const [[ended], pushed] = await Promise.all([once(other, "done"), other.named("echo").push()]);
    assert.equal(ended.task, pushed.task);
    await other.close();
});

scenario("a program goes on until it has heard the ends of more tasks than it watches at once",
    async () => {
        const program = startNode(`const app = new stint.App("shop");
            let sum = 0;
            app.on("done", (handle, value) => (sum += value));
            process.on("exit", () => console.log(sum));
            await app.named("add").pushAll(Array(4500).fill([1, 1]));`);
        assert.deepEqual([await program.ended, program.text], [0, "9000\n"]);
    });

scenario("a deleted result is not left out silently", async () => {
    const [first] = await add.options({ batch: "gap" }).pushAll([[1, 2], [3, 4]]);
    await app.seal("gap");
    assert.deepEqual(await app.results("gap"), [3, 7]);
    await client.drop(first.task);
    await assert.rejects(app.results("gap"), /1 of the 2 results of the batch shop\/gap were/);
});

scenario("each task of a flow has its options, and the trace", async () => {
    const traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    process.env.TRACEPARENT = traceparent;
    const { task } = await echo.push(echo.options({ meta: { for: "ann" }, delay: "1h" }).prepare());
    delete process.env.TRACEPARENT;
    assert.deepEqual([(await client.show(task - 1)).meta, (await client.show(task)).meta],
        [{ for: "ann", traceparent }, { traceparent }]);
});

scenario("a refused flow leaves no task", async () => {
    const before = (await echo.push()).task;
    await assert.rejects(echo.options({ priority: 77 }).push(echo.prepare()), { code: "invalid" });
    assert.equal((await echo.push()).task, before + 1);
});

scenario("the broker is killed between pushes, waits and events", async () => {
    const [other, heard, handles] = [new App("shop", { log: null }), [], []];
    other.on("done", ({ task }) => heard.push(task));
    const plus = other.named("add").options({ batch: "crash" });
    let done = false;
    const pushing = (async () => {
        while (!done)
            handles.push(await plus.push(plus.prepare(handles.length, 1), plus.prepare(0, 0)));
        await other.seal("crash");
    })();
    await until("the batch exists", () => handles.length);
    const [results, batch] = [app.results("crash"), await client.batch("shop", "crash")];
    for (let kills = 0; kills < 2; kills++) {
        const count = handles.length;
        await until("more flows are pushed", () => handles.length > count + 20);
        await killBroker();
        if (kills === 0) await assert.rejects(batch.wait({ timeout: 100 }), { name: "TimedOut" });
        startBroker();
    }
    done = true;
    await pushing;
    assert.deepEqual(await results, handles.flatMap((_, at) => [at + 1, 0, at + 1]));
    await until("all ends are heard", () => heard.length >= 3 * handles.length);
    assert.deepEqual(heard.sort(),
        handles.flatMap(({ task }) => [task - 2, task - 1, task]).sort());
    await other.close();
});

scenario("the functions of an app run in processes", async () => {
    await stop(worker);
    //  This worker cannot kill its process, which may thus take more than a second to react
    worker = startNode(`const { ChildProcess } = await import("node:child_process");
        const { kill } = ChildProcess.prototype;
        ChildProcess.prototype.kill = function (signal) {
            return !this.connected && kill.call(this, signal);
        };
        process.kill = () => false;
        await serve("shop", new URL("${SHOP}"));`);
    const flow = echo.push(add.prepare(1, 2), shop.order.prepare());
    assert.deepEqual(await value(flow), [3, [1, "visa"]]);
    const handle = await shop.hang.push();
    await until("it runs", async () => (await client.show(handle.task)).note === "hanging");
    await handle.cancel();
    await until("it is stopped", () => worker.text.includes(`task ${handle.task} is stopped`));
    await stop(worker);
});

scenario("a payload of a test has inputs", async () => {
    const inputs = await new Payload(null, { inputs: ["[1]", "text"] }).inputs();
    assert.deepEqual(inputs.map((one) => [one.state, one.value]),
        [["done", [1]], ["done", "text"]]);
});

alone("a task has run when push returns", async (place) => {
    await shop.delegate.push(1, 2);
    assert.deepEqual(place.tasks, [
        { task: 1, group: "shop", state: "done", function: "delegate", args: [1, 2] },
        { task: 2, group: "shop", state: "done", function: "add", args: [1, 2] }]);
    const handles = await Promise.all(range(20).map((at) => total.push([add.prepare(at, 0)])));
    assert.deepEqual(await Promise.all(handles.map(value)), range(20));
});

alone("time passes only while the test waits", async () => {
    const push = (delay) => add.options({ delay }).push(1, 2);
    const [week, day, hour] = [await push("7d"), await push("1d"), await push("1h")];
    assert.deepEqual([await day.state(), await day.wait(), await hour.state(), await week.state()],
        ["delayed", 3, "done", "delayed"]);
    const own = new App("own");
    const again = own.function("again", () => again.push(), { delay: "1m" });
    assert.equal(await own.handle(await value(again.push())).state(), "delayed");
    const busy = own.function("busy", () => Promise.reject(new Later("busy", { delay: "30s" })));
    await assert.rejects(value(busy.push()), /nothing in place can change that/);
});

alone("functions can wait for their own pushes, and be cancelled", async (place) => {
    const outer = new App("own").function("outer", (at) => value(add.push(at, 0)));
    const handles = await outer.pushAll(range(500).map((at) => [at]));
    assert.deepEqual(await Promise.all(handles.map(value)), range(500));
    const hanging = shop.hang.push();
    await until("it runs", () => place.tasks.at(-1).state === "running");
    await app.handle(place.tasks.length).cancel();
    await reason(hanging, "cancelled");
});

alone("a given app stands in for a function", async () => {
    const standIn = new App("shop");
    standIn.function("add", () => "made up");
    const place = inPlace(standIn);
    assert.deepEqual(await value(echo.push(add.prepare(1, 2))), ["made up"]);
    place.close();
    assert.equal(await value(add.push(1, 2)), 3);
});

alone("a wrong call pushes nothing", async (place) => {
    const [ring, own] = [[], new App("own")];
    ring.push(ring);
    const chain = range(4096).reduce((before) => add.prepare(before, 1), 0);
    const lost = [NaN, 1n, () => {}, Buffer.from("a"), new Map(), new Error(), Promise.resolve()];
    for (const [message, wrong] of [
        [/add: it takes 2, and gets 1; a parameter is optional if/, () => add.push(1)],
        ...lost.map((one) => [/echo are not JSON: .* cannot pass/, () => echo.push({ one })]),
        [/echo are not JSON: .*circular/, () => echo.push(ring)],
        [/an array for each call/, () => add.pushAll([[1, 2], "12"])],
        [/Did you mean "attempts"/, () => add.options({ attemps: 3 })],
        [/Did you mean "delay"/, () => app.function("new", () => {}, { countdown: "1s" })],
        [/Did you mean "endpoint"/, () => new App("shop", { endpont: "ipc:///a" })],
        [/new needs a function/, () => app.function("new")],
        [/it must be a name/, () => app.function(() => {})],
        [/has a function add already/, () => app.function("add", () => {})],
        [/number of a task/, () => app.handle("17")],
        [/only the name of far/, () => app.named("far")()],
        [/needs results of others/, () => chain.payload],
        [/is not an event/, () => app.on("completed", () => {})],
        [/takes the apps/, () => inPlace(add)],
        [/has no function: import/, () => own.serve()],
        [/at most 67108864 are possible/, () => echo.push("x".repeat(64 << 20))],
        [/does not fit into one push/, () => echo.push(chain)],
        [/does not fit into one push/,
            () => echo.push(range(250).map(() => echo.prepare("x".repeat(4000))))],
        [/waits for 257 tasks/, () => echo.push(range(257).map(() => echo.prepare()))],
        [/a flow has one group/, () => echo.push(own.named("far").prepare())],
        [/is unique/, () => echo.options({ unique: "a" }).push(echo.prepare())],
        [/a batch of its own/, () => echo.push(echo.options({ batch: "a" }).prepare())],
        [/runs as a task/, current],
    ])
        await assert.rejects(async () => wrong(), { message });
    assert.deepEqual(place.tasks, []);
});
