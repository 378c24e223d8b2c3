//  scene: a broker of its own for each test file, and programs that use it
//  SPDX-License-Identifier: MPL-2.0
//
//    STINT_BIN    directory of the programs   (.build/release)

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

export const PACKAGE = new URL("../../client/node/stint.mjs", import.meta.url).href;
const RELEASE = new URL("../../.build/release", import.meta.url);
export const BIN = process.env.STINT_BIN ?? fileURLToPath(RELEASE);
const TIMEOUT = 1000 * (process.env.TEST_TIMEOUT ?? 180); //  After which a wait has hung

export const folder = mkdtempSync(`${tmpdir()}/stint-node-`);
export const endpoint = `ipc://${folder}/broker.sock`;
process.env.STINT_BROKER = endpoint;
delete process.env.STINT_KEY_FILE;

const programs = new Set();
let broker;

//  Starts a program that is killed with the test at the latest, even if the test is killed.
function start(...command) {
    const args = ["--pdeathsig", "KILL", ...command];
    const program = spawn("setpriv", args, { stdio: ["ignore", "pipe", "pipe"] });
    programs.add(program);
    program.text = "";
    for (const stream of [program.stdout, program.stderr])
        stream.on("data", (chunk) => (program.text += chunk));
    program.ended = once(program, "close").then(([code]) => {
        programs.delete(program);
        return code;
    });
    return program;
}

const killAll = () => {
    for (const program of programs) program.kill("SIGKILL");
};

after(killAll); //  A failed test leaves programs, and this one would wait for them
process.on("exit", () => {
    killAll();
    rmSync(folder, { recursive: true, force: true });
});

//  Starts the broker, on the same store each time. By default, a silent peer is lost after 30 s.
export function startBroker({ liveness = 100 } = {}) {
    const args = ["--store", `${folder}/store`, "--listen", endpoint, "--keys", `${folder}/keys`];
    broker = start(`${BIN}/stint-broker`, ...args, "--heartbeat", "300ms", "--liveness", liveness);
}

export const signalBroker = (signal) => broker.kill(signal);

export async function killBroker(signal = "SIGKILL") {
    broker.kill(signal);
    await broker.ended;
}

//  Kills the broker, and runs a function with one that loses a silent peer after 0.9 s.
export async function withImpatientBroker(run) {
    await killBroker();
    startBroker({ liveness: 3 });
    await run();
    await killBroker("SIGTERM");
    startBroker();
}

//  Blocks the event loop.
export const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

//  Starts a program in Node. It has the exports of the package, and the arguments as `args`.
export function startNode(code, ...args) {
    const program = `import * as stint from "${PACKAGE}";
        const args = process.argv.slice(1);
        const { Client, Later, Refused, serve } = stint;
        const block = ${block};
        ${code}`;
    return start(process.execPath, "--input-type=module", "-e", program, "--", ...args);
}

//  Starts stint-node. The variables are NAME=VALUE.
export const startCommand = (args, variables = []) => start("env", ...variables, process.execPath,
    fileURLToPath(new URL("stint-node.mjs", PACKAGE)), ...args);

//  Sends SIGTERM to a worker, and expects it to leave.
export async function stop(worker) {
    worker.kill();
    assert.equal(await worker.ended, 0, worker.text);
}

//  Returns what the command line prints.
export async function stint(...args) {
    const program = start(`${BIN}/stint`, "--timeout", `${TIMEOUT}ms`, ...args);
    assert.equal(await program.ended, 0, program.text);
    return program.text;
}

//  A test with a limit for hangs. A wait in it fails earlier, with a better message.
export const scenario = (name, run) => test(name, { timeout: 2 * TIMEOUT }, run);

//  Waits until a condition is true.
export async function until(what, condition) {
    for (const end = performance.now() + TIMEOUT; !(await condition()); await sleep(10))
        assert.ok(performance.now() < end, `not within ${TIMEOUT} ms: ${what}`);
}

//  Expects call (timeout) to time out with a reason that matches, and returns the error. The
//  reason says how far the call has come, so a slow machine gets a longer time-out.
export async function timesOut(pattern, call) {
    for (let timeout = 200; ; timeout *= 2) {
        const error = await call(timeout).then(assert.fail, (reason) => reason);
        assert.ok(error.name === "TimedOut" && timeout < TIMEOUT, error);
        if (pattern.test(error.message)) return error;
    }
}
