//  Tests that the programs of a handler end when its process or its worker is killed
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { after } from "node:test";

import { findSession, toOwner } from "../../client/node/lib/worker/sweep.mjs";
import { Client } from "../../client/node/stint.mjs";
import { folder, scenario, startBroker, startNode, stop, until } from "./scene.mjs";

startBroker();
const client = new Client(undefined, { timeout: Infinity, log: null });
after(() => client.close());

//  The handler starts a child without the worker's variables, a plain child, and a daemon in a
//  session of its own. It prints their pids, and blocks its thread.
//  Each program ends by itself with the folder of this test.
writeFileSync(`${folder}/programs.mjs`, `import { execSync, spawn } from "node:child_process";
    import { writeSync } from "node:fs";
    const LOOP = "while [ -d ${folder} ]; do sleep 2; done";
    const start = (env) => spawn("/bin/sh", ["-c", LOOP], { env, stdio: "ignore" });
    const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    export default (payload) => {
        const children = [start({ PATH: process.env.PATH }), start(process.env)];
        const daemon = execSync("setsid sh -c '" + LOOP + "' > /dev/null 2>&1 & echo $!");
        children.forEach((child) => child.unref());
        const pids = [process.pid, ...children.map(({ pid }) => pid), Number(daemon)].join(" ");
        if (String(payload) === "returns") return pids;
        writeSync(1, "pids " + pids + "\\n");
        block();
    };`);

const MODULE = `new URL("file://${folder}/programs.mjs")`;
const FUNCTION = `(await import(${MODULE})).default`;

function read(name) {
    try {
        return readFileSync(`/proc/${name}`, "latin1");
    } catch {
        return "";
    }
}

const isAlive = (pid) => /\) [^ZX] /.test(read(`${pid}/stat`));

const findGuards = ({ pid }) => readdirSync(`/proc/${pid}/task`)
    .flatMap((thread) => read(`${pid}/task/${thread}/children`).split(" ").filter(Boolean))
    .filter((child) => read(`${child}/cmdline`).includes("stint-guard"));

const countRead = (pid) => Number(/rchar: (\d+)/.exec(read(`${pid}/io`))?.[1]);

//  The bytes that a shell reads while it starts. A guard that has read more has got lists.
const shell = spawn("/bin/sh", ["-c", "echo; read line"]);
await once(shell.stdout, "data");
const AT_START = countRead(shell.pid);
shell.stdin.end();

//  The first list has only the owner of the handler's programs, and the second one a stray.
function hasNoted(worker, [handler]) {
    const sizes = findGuards(worker).map((pid) => Math.max(countRead(pid) - AT_START, 0));
    return sizes.reduce((sum, size) => sum + size, 0) > `${toOwner(findSession(handler), 1)}\n`.length;
}

async function begin(group, handler) {
    const worker = startNode(`await serve("${group}", ${handler});`);
    const task = await client.push(group, "blocks", { attempts: 1 });
    await until("the programs run", () => /pids .*\n/.test(worker.text));
    return { worker, task, pids: /pids (.*)/.exec(worker.text)[1].split(" ").map(Number) };
}

for (const [group, handler] of [["function", FUNCTION], ["module", MODULE]]) {
    scenario(`the programs of a ${group} end with its killed worker`, async () => {
        const { worker, task, pids } = await begin(group, handler);
        await until("the guard knows the child without variables", () => hasNoted(worker, pids));
        worker.kill("SIGKILL");
        await until("all have ended", () => !pids.some(isAlive));
        await client.cancel(task);
    });

    scenario(`the programs of a ${group} outlive an orderly exit`, async () => {
        const worker = startNode(`await serve("${group}s", ${handler});`);
        const pids = String(await client.wait(await client.push(`${group}s`, "returns"))).split(" ");
        const guards = findGuards(worker);
        await stop(worker);
        await until("the guard is gone", () => !guards.some(isAlive));
        assert.deepEqual(pids.map(isAlive), [false, true, true, true]);
    });
}

//  Between fork and exec, every child lacks the mark. This one prolongs that moment until the file
//  "go" exists, and then becomes a daemon of the application.
const OWNERS = new URL("../../client/node/lib/worker/owners.mjs", import.meta.url);
writeFileSync(`${folder}/slow_start.mjs`, `import { spawn } from "node:child_process";
    import { NOBODY, own } from "${OWNERS}";
    const WAIT = "while [ -d ${folder} ] && [ ! -e go ]; do sleep 0.1; done";
    const DAEMON = "setsid sh -c ': > started; while [ -d ${folder} ]; do sleep 2; done'";
    export default () => {
        const isMark = ([name]) => name.startsWith("STINT_GUARD_" + process.pid);
        const mark = Object.entries(process.env).find(isMark).join("=") + own(NOBODY);
        const line = WAIT + "; exec env " + mark + " " + DAEMON;
        const options = { cwd: "${folder}", env: { PATH: process.env.PATH }, stdio: "ignore" };
        console.log("pids " + process.pid + " " + spawn("/bin/sh", ["-c", line], options).pid);
        return new Promise(() => {});
    };`);

scenario("a daemon that the guard has seen while it started outlives the worker", async () => {
    const handler = `(await import("file://${folder}/slow_start.mjs")).default`;
    const { worker, task, pids } = await begin("starting", handler);
    await until("the guard knows the child without variables", () => hasNoted(worker, pids));
    const guards = findGuards(worker);
    worker.kill("SIGSTOP");
    writeFileSync(`${folder}/go`, "");
    await until("the daemon runs", () => existsSync(`${folder}/started`));
    worker.kill("SIGKILL");
    await until("the guards have ended", () => !guards.some(isAlive));
    assert.deepEqual(pids.map(isAlive), [false, true]);
    await client.cancel(task);
});

scenario("the programs of a killed process end before its attempt fails", async () => {
    const { worker, task, pids } = await begin("killed", MODULE);
    await until("the guard knows the child without variables", () => hasNoted(worker, pids));
    process.kill(pids[0], "SIGKILL");
    await assert.rejects(client.wait(task), /its process ended with SIGKILL/);
    assert.deepEqual(pids.filter(isAlive), []);
    await stop(worker);
});
