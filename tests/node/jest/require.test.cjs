//  Tests the package under Jest's default loader, with real and fake timers (e2e_node.sh)
//  SPDX-License-Identifier: MPL-2.0

/* eslint-env jest */
const { executionAsyncResource } = require("node:async_hooks");
const { readFileSync, statSync } = require("node:fs");

jest.useFakeTimers(); //  Before the package is loaded
const stint = require("stint");
const { privateBroker } = require("stint/testing");
const { app, nap, order } = require("./orders.cjs");

const { Client, Failed, TimedOut, inPlace } = stint;
const TIMERS = [
    ["real timers", () => jest.useRealTimers()],
    ["modern fake timers", () => jest.useFakeTimers({ now: 0 })],
    ["legacy fake timers", () => jest.useFakeTimers({ legacyFakeTimers: true })],
];

let broker, client, place;

beforeAll(async () => {
    broker = await privateBroker("--liveness", "100");
});
beforeEach(() => {
    client = new Client();
});
afterEach(async () => {
    place?.close();
    await Promise.all([app.close(), client.close()]);
});
afterAll(() => broker.close());

describe.each(TIMERS)("with %s", (_, useTimers) => {
    beforeEach(() => void useTimers());

    test("a task is pushed, served and awaited", async () => {
        const stop = new AbortController();
        const serving = app.serve({ signal: stop.signal });
        const handle = await order.push("visa");
        expect(await handle.wait()).toStrictEqual([{ card: "visa" }]);
        expect(await handle.state()).toBe("done");
        stop.abort();
        await serving;
    });

    test("a time-out expires in real time", async () => {
        const task = await client.push("nobody", "a");
        const error = await client.wait(task, { timeout: 1 }).catch((thrown) => thrown);
        expect([error instanceof TimedOut, error instanceof Error]).toEqual([true, true]);
    });

    test("a task runs in place", async () => {
        place = inPlace();
        expect(await (await order.push("visa")).wait()).toStrictEqual([{ card: "visa" }]);
    });
});

test("the fake clock has no timer of the package, and ends no wait and no lock", async () => {
    jest.useFakeTimers();
    const [task, lock] = [await client.push("nobody", "a"), await client.lock("crane")];
    const waiting = app.handle(task).wait({ timeout: "1h" }).catch((error) => error);
    expect(jest.getTimerCount()).toBe(0);
    jest.setSystemTime(Date.now() + 86400_000);
    await jest.advanceTimersByTimeAsync(86400_000);
    jest.runAllTimers();
    await expect(client.wait(task, { timeout: 1 })).rejects.toThrow(TimedOut); //  A real tick
    await client.cancel(task);
    expect(await waiting).toBeInstanceOf(Failed);
    expect(lock.lost).toBe(false);
});

test("the timers of a function in place are those of the test", async () => {
    jest.useFakeTimers();
    place = inPlace();
    const pushing = nap.push();
    await jest.advanceTimersByTimeAsync(1000);
    expect(await (await pushing).wait()).toBe("awake");
});

//  Jest reports open handles after the last test, and e2e_node.sh fails if there is one.
test("the context of a set-up counts as closed before it is garbage collected", async () => {
    const [stop, contexts] = [new AbortController(), new stint.App("contexts")];
    const kept = (require("node:os")[Symbol("kept")] = []); //  Outlives the globals of the test
    contexts.function("idle", () => {});
    contexts.setup(() => {
        kept.push(executionAsyncResource());
        stop.abort();
    });
    await contexts.serve({ signal: stop.signal });
    expect(kept).toHaveLength(1);
});

test("an app that is loaded after resetModules runs in place", async () => {
    place = inPlace();
    jest.resetModules();
    await require("./orders.cjs").order.push("visa");
    expect(place.tasks).toMatchObject([{ function: "order", args: ["visa"] }]);
});

test("values of Node's context and of the test's are recognized", async () => {
    const task = await client.push("nobody", new Int16Array([1]).buffer);
    expect([...await client.payload(task)]).toEqual([1, 0]);
    const promise = require("node:fs/promises").stat(".");
    await expect(order.push(promise)).rejects.toThrow("a Promise, which needs an await");
    await expect(order.push(structuredClone(new Map()))).rejects.toThrow("a Map cannot pass");
    const error = await (async () => statSync("missing"))().catch((thrown) => thrown);
    await expect(order.push(error)).rejects.toThrow("an Error cannot pass");
});

test("a stack has the files and lines of the package", async () => {
    const { stack } = await client.push("nobody", 7).catch((error) => error);
    const [, file, line] = /(\/[^:]*\/bodies\.mjs):(\d+)/.exec(stack);
    expect(String(readFileSync(file)).split("\n")[line - 1]).toContain("throw new TypeError");
});
