//  testing: starts a broker of its own for a test
//  SPDX-License-Identifier: MPL-2.0

import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

//  Only the package with the programs has this file.
const BUNDLED = fileURLToPath(new URL("programs/bin/stint-broker", import.meta.url));

//  Starts stint-broker. `ended` resolves to an error that says why it has ended or did not start.
function launch(endpoint, flags) {
    const program = existsSync(BUNDLED) ? BUNDLED : "stint-broker";
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("STINT_")));
    const child = spawn(program, ["--ephemeral", "--listen", endpoint, "--config", "/dev/null", ...flags],
        { env, stdio: ["ignore", "ignore", "pipe"] });
    let log = "";
    child.stderr.on("data", (text) => (log = (log + text).slice(-4096)));
    const ended = new Promise((resolve) => {
        child.on("error", (error) => resolve(error.code !== "ENOENT" ? error : new Error(
            "stint-broker is neither in this package nor in $PATH; " +
            "install stint's package with the programs, or add them to $PATH")));
        child.on("close", (code, signal) =>
            resolve(new Error(`${program} ended with ${signal ?? `exit code ${code}`}: ${log.trim()}`)));
    });
    return { child, ended };
}

export async function privateBroker(...flags) {
    const folder = mkdtempSync("/tmp/stint-test-"); // $TMPDIR may be too long for the path of a socket
    const endpoint = `ipc://${folder}/broker.sock`;
    const { child, ended } = launch(endpoint, flags);
    const remove = () => {
        process.off("exit", remove);
        child.kill("SIGKILL");
        rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    };
    process.on("exit", remove);
    while (!existsSync(`${folder}/broker.sock`)) {
        const error = await Promise.race([ended, sleep(2)]);
        if (error) {
            remove();
            throw error;
        }
    }
    const before = process.env.STINT_BROKER;
    process.env.STINT_BROKER = endpoint;
    const handles = [child, child.stderr];
    handles.forEach((handle) => handle.unref()); // a broker that is not closed ends with the process

    let closed;
    async function close() {
        if (before === undefined) delete process.env.STINT_BROKER;
        else process.env.STINT_BROKER = before;
        handles.forEach((handle) => handle.ref());
        remove();
        await ended;
    }
    return { endpoint, close: () => (closed ??= close()) };
}
