//  Tests the client: pushes, results, maps and their errors
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import { once } from "node:events";
import { Socket, connect, createServer } from "node:net";
import { after } from "node:test";
import { inspect } from "node:util";

import { block, endpoint, scenario, startBroker, startNode, stint, stop, timesOut, until,
    withImpatientBroker } from "./scene.mjs";
import { Requests } from "../../client/node/lib/wire/requests.mjs";
import { Client, Failed, Refused, TimedOut } from "../../client/node/stint.mjs";

startBroker();
const worker = startNode(`await serve("upper", (payload) => {
    if (String(payload) === "bad") throw new Refused("no such word");
    return String(payload).toUpperCase();
}, { slots: 100 });`);
const client = new Client();

after(() => client.close());

async function collect(results) {
    const texts = [];
    for await (const result of results) texts.push(String(result));
    return texts;
}

scenario("wait returns the result and lets the task go", async () => {
    const task = await client.push("upper", "one");
    const result = await client.wait(task);
    assert.equal(String(result), "ONE");
    assert.deepEqual([result.task, result.state, result.attempts], [task, "done", 1]);
    await assert.rejects(client.wait(task), { name: "Refused", code: "unknown" });
});

scenario("a task stays when it is to be kept, or when another one runs after it", async () => {
    const kept = await client.push("upper", "kept");
    await client.wait(kept, { keep: true });
    assert.equal(String(await client.result(kept)), "KEPT");
    const first = await client.push("upper", "first");
    const second = await client.push("later", "second", { after: first });
    await client.wait(first);
    assert.equal(String(await client.result(first)), "FIRST");
    assert.equal((await client.show(second)).state, "ready");
    const unique = await client.push("upper", "u", { unique: "u", uniqueFor: "1h" });
    assert.equal(await client.push("upper", "u", { unique: "u" }), unique);
    assert.equal(String(await client.wait(unique)), "U");
    assert.equal(String(await client.wait(unique)), "U");
});

scenario("new tasks belong to the trace of the environment", async () => {
    const traceparent = `00-${"4b".repeat(16)}-${"07".repeat(8)}-01`;
    const own = { traceparent: `00-${"5c".repeat(16)}-${"07".repeat(8)}-00` };
    const full = Object.fromEntries(Array.from({ length: 15 }, (_, at) => [`n${at}`, "x"]));
    const pushed = async (variables, meta) => {
        Object.assign(process.env, { TRACESTATE: "vendor=1" }, variables);
        try {
            return (await client.show(await client.push("idle", "x", { meta }))).meta ?? {};
        } finally {
            delete process.env.TRACEPARENT;
            delete process.env.TRACESTATE;
        }
    };
    const valid = { TRACEPARENT: traceparent };
    assert.deepEqual(await pushed(valid), { traceparent, tracestate: "vendor=1" });
    assert.deepEqual(await pushed(valid, own), own);
    assert.deepEqual(await pushed(valid, full), { ...full, traceparent });
    assert.deepEqual(await pushed({ ...valid, TRACESTATE: "a".repeat(1000) }), { traceparent });
    for (const wrong of ["", "x", traceparent.toUpperCase(), `${traceparent}-x`,
        traceparent.replaceAll("07", "00"), `ff${traceparent.slice(2)}`, `${traceparent}\n`])
        assert.deepEqual(await pushed({ TRACEPARENT: wrong }), {}, wrong);
});

scenario("a failed task throws Failed, and can be retried", async () => {
    const task = await client.push("upper", "bad");
    const error = await client.wait(task).catch((reason) => reason);
    assert.ok(error instanceof Failed, inspect(error));
    assert.equal(String(error.results[0]), "no such word");
    assert.equal(await client.retry(task), 1);
    await assert.rejects(client.wait(task), Failed);
    assert.equal(await client.drop(task), 1);
});

scenario("an unfit payload is refused, and the next push goes on", async () => {
    const circle = {};
    circle.circle = circle;
    for (const payload of [7, undefined, new Date(), circle])
        await assert.rejects(client.push("unfit", payload), TypeError);
    await assert.rejects(client.push("unfit", Buffer.alloc((64 << 20) + 1)), RangeError);
    await assert.rejects(client.push("unfit", "x", { priority: 99 }), Refused);
    await assert.rejects(client.push("unfit", "x", { prority: 9 }), /Did you mean "priority"/);
    await assert.rejects(client.push(undefined, "x"), TypeError);
    await assert.rejects(client.wait(undefined), TypeError);
    await assert.rejects(collect(client.map("unfit", ["a", 7])), /payload 2 of the map/);
    assert.equal((await client.show(await client.push("unfit", "x"))).payload, 1);
    assert.equal((await stint("--json", "ls", "unfit")).trim().split("\n").length, 1);
});

scenario("pushes of any size are split", async () => {
    const large = Array.from({ length: 40 }, () => Buffer.alloc(1 << 20, "a"));
    const small = Array.from({ length: 5000 }, (_, at) => String(at));
    const tasks = await client.pushAll("many", [...large, ...small], { timeout: "1h" });
    assert.equal(new Set(tasks).size, 5040);
    assert.equal((await client.show(tasks[40])).payload, 1);
    assert.equal(await client.cancel({ group: "many" }), 5040);
    assert.equal(await client.drop({ group: "many", state: "cancelled" }), 5040);
});

scenario("a map yields all results in order, and names the tasks that failed", async () => {
    const words = Array.from({ length: 3000 }, (_, at) => `word ${at}`);
    const right = words.map((word) => word.toUpperCase());
    assert.deepEqual(await collect(client.map("upper", words)), right);
    const any = await collect(client.map("upper", new Set(words), { ordered: false }));
    assert.deepEqual(any.sort(), right.sort());
    const error = await collect(client.map("upper", ["a", "bad", "b"])).catch((reason) => reason);
    assert.deepEqual(error.results.map(({ place }) => place), [2]);
});

scenario("a map reads large payloads only as fast as the broker accepts them", async () => {
    await client.group("narrow").set({ maxTasks: 2 });
    let read = 0;
    function* payloads() {
        while (read++ < 200) yield Buffer.alloc(1 << 20);
    }
    const waiting = collect(client.map("narrow", payloads()));
    await until("a task is there", async () => (await stint("ls", "narrow")).includes("narrow"));
    assert.ok(read < 30, `${read} payloads were read`);
    const sizes = startNode(`await serve("narrow", (payload) => String(payload.length));`);
    assert.deepEqual(await waiting, Array(200).fill(String(1 << 20)));
    await stop(sizes);
});

scenario("a map that is left early leaves no tasks", async () => {
    for await (const result of client.map("upper", Array(500).fill("a"))) {
        assert.equal(String(result), "A");
        break;
    }
    await client.group("nobody").set({ attempts: 3 }); //  ls fails for an unknown group
    const controller = new AbortController();
    const waiting = collect(client.map("nobody", ["a"], { signal: controller.signal }));
    await until("the task is there", async () => (await stint("ls", "nobody")).includes("nobody"));
    controller.abort(new Error("enough"));
    await assert.rejects(waiting, /enough/);
    await assert.rejects(collect(client.map("nobody", ["a"], { timeout: 200 })), TimedOut);
    assert.match(await stint("ls", "nobody"), /no such tasks/);
});

scenario("results arrive after a blocked event loop", () => withImpatientBroker(async () => {
    const task = await client.push("upper", "after a while", { delay: 300 });
    const waiting = client.wait(task);
    const mapping = collect(client.map("upper", ["a", "b"], { delay: 300 }));
    await client.ping();
    block(2000);
    assert.equal(String(await waiting), "AFTER A WHILE");
    assert.deepEqual(await mapping, ["A", "B"]);
}));

//  Makes a call with a new client that has this time-out.
async function callAt(address, timeout, call) {
    const own = new Client(address, { timeout, log: null });
    try {
        return await call(own, { timeout });
    } finally {
        await own.close();
    }
}

scenario("all calls end in time, and say whether they were sent", async () => {
    const away = new Client(`${endpoint}.away`, { timeout: 300, log: null });
    for (const call of [(own) => own.push("a", "b"), (own) => own.ping(),
        (own, limit) => own.wait(1, limit), (own, limit) => own.lock("a", async () => {}, limit),
        (own) => own.lock("a", { wait: false })]) {
        const error = await timesOut(/no broker answers at ipc:.*ENOENT.*nothing was sent/,
            (timeout) => callAt(`${endpoint}.away`, timeout, call));
        assert.ok(error instanceof TimedOut && error.sent === false, inspect(error));
    }
    const findUser = async () => {
        await away.ping();
    };
    await assert.rejects(findUser, ({ stack }) => stack.includes("async findUser"));
    //  The shared client has been idle since the restart, so it may be reconnecting just now
    const near = new Client();
    const task = await near.push("nobody", "x");
    await assert.rejects(near.wait(task, { timeout: 200 }),
        { name: "TimedOut", sent: true, message: `task ${task} has not ended in time` });
    const busy = { name: "TimedOut", message: "the lock busy has not become free in time" };
    await near.lock("busy", () =>
        assert.rejects(near.lock("busy", async () => {}, { timeout: 200 }), busy));
    const aborted = near.wait(task, { signal: AbortSignal.abort() });
    await assert.rejects(aborted, { name: "AbortError" });
    await near.close();
    const push = away.push("a", "b", { timeout: "1h" });
    const waiting = assert.rejects(push, /client (is|was) closed/);
    await away.close();
    await waiting;
    await assert.rejects(away.ping(), /client is closed/);
});

scenario("a push ends in time behind others that have more of it", async () => {
    const away = new Client(`${endpoint}.away`, { timeout: "1h", log: null });
    const others = Array.from({ length: 100 }, () => away.push("a", "b"));
    const ends = Promise.allSettled(others);
    await assert.rejects(away.push("a", "b", { timeout: 300 }), TimedOut);
    await away.close();
    assert.ok((await ends).every(({ reason }) => reason instanceof Refused));
});

scenario("an unused client does not pause when the broker answers its heartbeat with BYE", async (t) => {
    await client.ping();
    const unused = new Requests();
    t.after(() => unused.close());
    clearInterval(unused.clock); //  Without it, a pause never ends
    const { mock: begin } = t.mock.method(unused, "begin");
    for (const count of [1, 2, 3]) {
        await until(`the client has connection ${count}`, () => begin.callCount() === count);
        assert.doesNotMatch(unused.explain(), /stopping/);
        unused.remind();
    }
});

scenario("an unused client stays closed when the BYE for its heartbeat arrives later", async (t) => {
    await client.ping();
    const path = endpoint.slice("ipc://".length);
    //  The broker would drop its answer if it saw the end of the connection
    const relay = createServer({ allowHalfOpen: true }, (near) => {
        const far = connect(path);
        near.on("error", () => {}).pipe(far, { end: false }).pipe(near);
        t.after(() => [near, far].forEach((socket) => socket.destroy()));
    });
    t.after(() => relay.close());
    await once(relay.listen(`${path}.relay`), "listening");
    const unused = new Requests(`${endpoint}.relay`);
    clearInterval(unused.clock);
    await until("the client is connected", () => unused.ready);
    unused.remind();
    t.mock.method(Socket.prototype, "setTimeout", () => {}); //  A closed client waits only a second
    unused.close();
    await until("the broker has answered", () => unused.known > 0);
    assert.equal(unused.ready, false);
    unused.close();
});

scenario("a server that is no broker is named", async () => {
    const server = createServer((socket) =>
        socket.on("error", () => {}).end("HTTP/1.1 400 Bad Request\r\n".repeat(9)));
    await once(server.listen(0, "127.0.0.1"), "listening");
    await timesOut(/this is not a broker/, (timeout) =>
        callAt(`tcp://127.0.0.1:${server.address().port}`, timeout, (own) => own.ping()));
    server.close();
});

scenario("two programs with the same random numbers push two tasks", async () => {
    const push = `Math.random = () => 0.5;
        console.log(await new Client().push("seeded", args[0]));`;
    const programs = ["monday", "tuesday"].map((day) => startNode(push, day));
    for (const program of programs) assert.equal(await program.ended, 0, program.text);
    assert.notEqual(programs[0].text, programs[1].text);
});

scenario("a worker leaves after SIGTERM", async () => {
    await stop(worker);
});
