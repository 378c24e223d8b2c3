//  testing: starts a broker of its own for a test
//  SPDX-License-Identifier: MPL-2.0

import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";

import { sleep } from "./lib/signals.mjs";

//  Only the package with the programs has this file.
const BUNDLED = fileURLToPath(new URL("programs/bin/stint-broker", import.meta.url));

//  Takes a folder and a command. When this process dies, the shell's standard input ends; the shell
//  then removes the folder and kills the command.
const GUARD = `folder=$1; shift; exec 3<&0
{ read -r _ <&3; rm -rf "$folder"; kill -9 -$$; } > /dev/null 2>&1 &
exec "$@" 3<&-`;

function findBroker() {
    const installed = (process.env.PATH ?? "").split(":").map((folder) => resolve(folder, "stint-broker"));
    const program = [BUNDLED, ...installed].find((file) => existsSync(file));
    if (program) return program;
    throw new Error("stint-broker is neither in this package nor in $PATH; " +
        "install stint's package with the programs, or add them to $PATH");
}

//  Says why the broker did not start. The shell's "not found" may refer to the C library.
function explain(program, code, signal, log) {
    if (code === 126 || code === 127)
        return `${program} cannot run on this machine (${log}); it needs Linux with glibc 2.34 or ` +
            "later, the processor that it was built for, and the permission to execute it";
    return `${program} ended with ${signal ?? `exit code ${code}`}: ${log}`;
}

//  Starts the broker. `ended` resolves to an error that says why it has ended.
function launch(program, folder, flags) {
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("STINT_")));
    const child = spawn("/bin/sh", ["-c", GUARD, "sh", folder, program, ...flags],
        { env, detached: true, stdio: ["pipe", "ignore", "pipe"] });
    let log = "";
    child.stderr.on("data", (text) => (log = (log + text).slice(-4096)));
    const ended = new Promise((settle) => {
        child.on("error", settle);
        child.on("close", (code, signal) => settle(new Error(explain(program, code, signal, log.trim()))));
    });
    return { child, ended };
}

//  Sets variables of the environment, or unsets them for undefined. Returns their previous values.
function setVariables(values) {
    const before = {};
    for (const [name, value] of Object.entries(values)) {
        before[name] = process.env[name];
        if (value === undefined) delete process.env[name];
        else process.env[name] = value;
    }
    return before;
}

export async function privateBroker(...flags) {
    const program = findBroker();
    const folder = mkdtempSync("/tmp/stint-test-"); // $TMPDIR may be too long for the path of a socket
    const endpoint = `ipc://${folder}/broker.sock`;
    writeFileSync(`${folder}/broker.conf`, "");
    const { child, ended } = launch(program, folder,
        ["--ephemeral", "--listen", endpoint, "--config", `${folder}/broker.conf`, ...flags]);
    const remove = () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    while (!existsSync(`${folder}/broker.sock`)) {
        const error = await Promise.race([ended, sleep(2)]);
        if (error) {
            remove();
            throw error;
        }
    }
    const before = setVariables({ STINT_BROKER: endpoint, STINT_KEY_FILE: undefined });
    const handles = [child, child.stdin, child.stderr];
    handles.forEach((handle) => handle.unref()); // a broker that is not closed ends with the process

    let closed;
    async function close() {
        setVariables(before);
        handles.forEach((handle) => handle.ref());
        child.kill("SIGKILL");
        await ended;
        remove();
    }
    return { endpoint, close: () => (closed ??= close()) };
}
