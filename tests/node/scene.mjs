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
const BIN = process.env.STINT_BIN ?? fileURLToPath(RELEASE);

export const folder = mkdtempSync(`${tmpdir()}/stint-node-`);
export const endpoint = `ipc://${folder}/broker.sock`;
process.env.STINT_BROKER = endpoint;
delete process.env.STINT_KEY_FILE;

const programs = new Set();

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

//  Starts the broker, on the same store each time. A peer is lost after three seconds of
//  silence: on a busy machine, a thread may get no processor for one second.
export function startBroker(...options) {
    const args = ["--store", `${folder}/store`, "--listen", endpoint, "--keys", `${folder}/keys`];
    const beats = ["--heartbeat", "200ms", "--liveness", "15"];
    return start(`${BIN}/stint-broker`, ...args, ...beats, ...options);
}

//  Starts a program in Node. It has the exports of the package, and the arguments as `args`.
export function startNode(code, ...args) {
    const program = `import * as stint from "${PACKAGE}";
        const args = process.argv.slice(1);
        const { Client, Later, Refused, serve } = stint;
        const compute = (ms) => { for (const end = Date.now() + ms; Date.now() < end; ); };
        ${code}`;
    return start(process.execPath, "--input-type=module", "-e", program, "--", ...args);
}

//  Sends SIGTERM to a worker, and expects it to leave.
export async function stop(worker) {
    worker.kill();
    assert.equal(await worker.ended, 0, worker.text);
}

//  Returns what the command line prints.
export async function stint(...args) {
    const program = start(`${BIN}/stint`, ...args);
    assert.equal(await program.ended, 0, program.text);
    return program.text;
}

//  A test that fails after two minutes: other tests run beside it.
export const scenario = (name, run) => test(name, { timeout: 120_000 }, run);

//  Waits until a condition is true, for a minute at most.
export async function until(what, condition) {
    for (const end = Date.now() + 60_000; !(await condition()); await sleep(10))
        assert.ok(Date.now() < end, `not within 60 s: ${what}`);
}

export const compute = (ms) => {
    for (const end = Date.now() + ms; Date.now() < end; );
};
