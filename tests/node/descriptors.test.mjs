//  Tests a client in a process that runs out of file descriptors
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";

import { scenario, startBroker, startNode } from "./scene.mjs";

startBroker();

scenario("calls end without free descriptors, and the client recovers", async () => {
    const program = startNode(`const { closeSync, openSync } = await import("node:fs");
        const { execFileSync } = await import("node:child_process");
        execFileSync("prlimit", ["--nofile=128", "--pid=" + process.pid]);
        for (const free of [0, 1, 2]) {
            const files = [];
            try {
                for (;;) files.push(openSync("/dev/null"));
            } catch {
                files.splice(0, free).forEach((file) => closeSync(file));
            }
            const client = new Client();
            await Promise.allSettled([client.push("few", "x", { timeout: 100 }),
                client.lock("few", { timeout: 100 })]);
            files.forEach((file) => closeSync(file));
            await client.push("few", "x", { timeout: Infinity });
            await client.close();
        }`);
    assert.equal(await program.ended, 0, program.text);
});
