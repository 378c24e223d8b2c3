//  Tests how long a peer waits for a silent broker, on a clock that the test moves
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import net from "node:net";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";

let now = 1000; //  Milliseconds
process.uptime = () => now / 1000;
const { Peer, encode } = await import("../../client/node/lib/wire/peer.mjs");
const { HEARTBEAT } = await import("../../client/node/lib/wire/protocol.mjs");
const { COMMAND, greet, head, ready } = await import("../../client/node/lib/wire/zmtp.mjs");

const frame = (flags, body) => Buffer.concat([head(flags, body.length), body]);

//  Returns a peer with tasks on TCP, and its socket. Its broker has a heartbeat of 2 s, and gives
//  it up after 6 s.
function connectWorker(t) {
    const socket = Object.assign(new net.Socket(), { write: () => true });
    t.mock.method(net, "connect", () => socket);
    const peer = new Peer("tcp://127.0.0.1:1", "", null);
    t.after(() => peer.close());
    clearInterval(peer.clock);
    Object.assign(peer, { begin() {}, holdsTasks: () => true });
    now += 1;
    socket.emit("data", Buffer.concat([greet("NULL"), frame(COMMAND, ready())]));
    socket.emit("data", frame(0, encode(HEARTBEAT, { u: 2000, y: 3 })));
    return { peer, socket };
}

test("only a time-out lengthens the wait for a silent broker", async (t) => {
    const waits = []; //  Seconds for which each connection has lasted
    t.mock.method(net, "connect", () => {
        const began = now;
        const socket = Object.assign(new PassThrough(), { write: () => true, unref: () => socket });
        socket.on("close", () => waits.push(Math.round((now - began) / 1000)));
        return waits.length < 4 ? socket.destroy() : socket;
    });
    const peer = new Peer("ipc:///nonesuch/a,ipc:///nonesuch/b", "", null);
    clearInterval(peer.clock);
    for (; waits.length < 8 && now < 60_000; now += 50) {
        peer.tick();
        await setImmediate();
    }
    assert.deepEqual(waits, [0, 0, 0, 0, 1, 1, 2, 2]);
});

for (const [step, expected] of [[100, 4100], [600, 4800], [900, 5400]])
    test(`a worker that runs every ${step} ms replaces a silent connection in time`, (t) => {
        const { peer, socket } = connectWorker(t);
        let silence = 0;
        for (; !socket.destroyed && silence < 60_000; silence += step) {
            now += step;
            peer.tick();
        }
        assert.equal(silence, expected);
    });

test("a worker that was suspended reads its messages before it gives a connection up", (t) => {
    const { peer, socket } = connectWorker(t);
    now += 10_000;
    peer.tick();
    socket.emit("data", frame(0, encode(HEARTBEAT, {})));
    now += 100;
    peer.tick();
    assert.equal(socket.destroyed, false);
});

test("a worker answers a message at once, unless it has just sent something", (t) => {
    const { peer, socket } = connectWorker(t);
    const remind = t.mock.method(peer, "remind");
    const answers = [1500, 400, 400].map((pause) => {
        now += pause;
        socket.emit("data", frame(0, encode(HEARTBEAT, {})));
        return remind.mock.callCount();
    });
    assert.deepEqual(answers, [1, 1, 2]);
});
