//  Tests clients, workers and locks while the broker is away
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { after } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { inspect } from "node:util";

import { block, endpoint, folder, killBroker, scenario, startBroker, startNode, stint, stop, until
    } from "./scene.mjs";
import { Client } from "../../client/node/stint.mjs";

startBroker();
const client = new Client();
const other = new Client();

after(async () => {
    await client.close();
    await other.close();
});

scenario("a map that begins while the broker is away gets all results", async () => {
    const worker = startNode(`await serve("upper", (word) => String(word).toUpperCase());`);
    await client.ping();
    await killBroker();
    const texts = [];
    const mapping = (async () => {
        for await (const result of client.map("upper", ["a", "b", "c"])) {
            texts.push(String(result));
            if (texts.length === 1) await killBroker().then(() => startBroker());
        }
    })();
    startBroker();
    await mapping;
    assert.deepEqual(texts, ["A", "B", "C"]);
    await stop(worker);
});

scenario("a restarted broker is told the progress of a task, with its age", async () => {
    const worker = startNode(`await serve("aged", async (payload, signal, progress) => {
            progress(0.25);
            await new Promise((done) => signal.addEventListener("abort", done));
        });`);
    const task = await client.push("aged", "x");
    await until("the report is old", async () => (await client.show(task)).noted >= 3000);
    await killBroker();
    startBroker();
    await until("it is known again", async () => (await client.show(task)).progress === 250);
    assert.ok((await client.show(task)).noted >= 2900);
    await client.cancel(task);
    await stop(worker);
});

scenario("a map can be left while the broker is away", async () => {
    await client.group("none").set({ attempts: 3 }); //  ls fails for an unknown group
    const leave = new AbortController();
    const mapping = assert.rejects(async () => {
        const { signal } = leave;
        for await (const result of client.map("none", ["a"], { signal })) assert.fail(result);
    }, /enough/);
    await until("the task is there", async () => (await stint("ls", "none")).includes("none"));
    await killBroker();
    await until("the client knows", () => inspect(client).includes("connected: false"));
    leave.abort(new Error("enough"));
    await Promise.race([mapping, turn().then(() => assert.fail("the map waits for its clean-up"))]);
    startBroker();
    await client.ping();
});

const isHeld = () => assert.rejects(other.lock("crane", async () => {}, { wait: false }),
    { name: "Refused", code: "held" });

scenario("a lock outlives a blocked event loop", async () => {
    const proxy = startNode(`import { appendFileSync } from "node:fs";
        import { connect, createServer } from "node:net";
        createServer((near) => {
            near.on("data", () => appendFileSync("${folder}/sent", "x")).on("error", () => {});
            near.pipe(connect("${folder}/broker.sock").on("error", () => {})).pipe(near);
        }).listen("${folder}/proxy.sock", () => console.log("ready"));`);
    await until("the proxy listens", () => proxy.text);
    const holder = new Client(`ipc://${folder}/proxy.sock`);
    const sent = () => statSync(`${folder}/sent`).size;
    await holder.lock("crane", async (token, signal) => {
        for (const heartbeats = sent() + 10; sent() < heartbeats; ) block(50);
        await isHeld();
        assert.equal(signal.aborted, false);
    }, { delay: 100 });
    await holder.close();
    proxy.kill();
});

scenario("a lock outlives a restart of the broker", async () => {
    const result = await client.lock("crane", async (token) => {
        await killBroker();
        startBroker(); //  It waits for the holder
        await assert.rejects(other.lock("crane", { wait: "1s" }), { name: "TimedOut" });
        await client.put("crane", token, "up");
        await isHeld();
        return String(await other.get("crane"));
    });
    assert.equal(result, "up");
    await (await other.lock("crane")).release();
});

scenario("a client that no longer waits for a lock does not get it", async () => {
    const lock = await client.lock("crane");
    const stop = new AbortController();
    const waiting = assert.rejects(other.lock("crane", { signal: stop.signal }), /enough/);
    await until("it waits", async () => (await stint("lock", "show", "crane")).includes("waits"));
    stop.abort(new Error("enough"));
    await waiting;
    await lock.release();
    await client.lock("crane", async () => {}, { wait: "1h" });
});

scenario("a lock inside itself is refused, unless its end is possible", async () => {
    const own = { name: "Refused", code: "held",
        message: 'this program holds the lock "crane" already, and would wait for itself' };
    const order = [];
    let later;
    await client.lock("crane", async () => {
        await client.lock("dock", () =>
            assert.rejects(Promise.all([client.lock("crane", () => {})]), own));
        await assert.rejects(client.lock("crane", { wait: "50ms" }), { name: "TimedOut" });
        later = client.lock("crane", async () => order.push("started inside"));
        await until("it waits", async () => (await stint("lock", "show", "crane")).includes("waits"));
        order.push("inside");
    });
    await later;
    assert.deepEqual(order, ["inside", "started inside"]);
    const seats = { count: 2 };
    await client.lock("seats", () => client.lock("seats", async () => {}, seats), seats);
});

scenario("a semaphore inside itself waits while another client has a place", async () => {
    const seats = { count: 2 };
    const guest = await other.lock("seats", seats);
    const third = () => assert.rejects(client.lock("seats", () => {}, seats), { code: "held" });
    await Promise.all([
        client.lock("seats", () => client.lock("seats", third, seats), seats),
        until("it waits", async () => (await stint("lock", "show", "seats")).includes("waits"))
            .then(() => guest.release()),
    ]);
});

scenario("a program is told that it waits for a lock of its own", async () => {
    const program = startNode(`const client = new Client();
        const lock = await client.lock("door");
        const second = client.lock("door");
        process.on("warning", ({ message }) => {
            console.log(message);
            lock.release();
        });
        await (await second).release();
        await client.close();`);
    assert.equal(await program.ended, 0, program.text);
    assert.match(program.text, /waits for the lock "door", which it holds already/);
});

scenario("a program under stint lock does not wait for its lock", async () => {
    const lock = await other.lock("crane");
    const program = startNode(`process.env.STINT_LOCKS = "dock crane";
        process.env.STINT_TOKENS = "5 ${lock.token}";
        await new Client().lock("crane", async () => {}).catch(({ message }) => console.log(message));
        process.exit();`);
    await program.ended;
    await lock.release();
    assert.match(program.text, /runs under the lock "crane" already, and would wait for itself/);
});

scenario("closing a client releases its locks", async () => {
    const third = new Client();
    await third.lock("door", { delay: "1h" });
    await third.close();
    await client.lock("door", async () => {});
});

scenario("a lock is lost when the broker is away for too long", async () => {
    await killBroker();
    startBroker({ liveness: 10 });
    const lock = await client.lock("crane", { delay: 100 });
    await killBroker();
    await until("the lock is lost", () => lock.signal.aborted);
    assert.equal(lock.lost, true);
    startBroker();
    await lock.release();
    await other.lock("crane", async (token) => assert.ok(token > lock.token));
});

scenario("a program ends by itself when nothing waits", async () => {
    const program = startNode(`const client = new Client();
        await client.lock("short", async () => {});
        console.log(await client.push("end", "x"));`);
    assert.equal(await program.ended, 0);
    const waiting = startNode(
        `await new Client("${endpoint}.away", { timeout: 300 }).push("a", "b");`);
    assert.equal(await waiting.ended, 1);
    assert.match(waiting.text, /TimedOut: no broker answers/);
});
