//  reload: runs a worker, and starts it anew whenever a source file changes
//  SPDX-License-Identifier: MPL-2.0
//
//  The worker drains when its channel to this process is closed. A signal would count as its second
//  one after Ctrl-C, which reaches both processes.

import { fork } from "node:child_process";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { show } from "../text.mjs";

const POLL = 300; //  Milliseconds between two looks at the files
const SOURCE = /^[^.].*\.([cm]?[jt]s|[jt]sx)$/;

//  Returns the version of each source file below a folder, by its path.
function scan(folder, versions = new Map()) {
    try {
        const entries = readdirSync(folder, { withFileTypes: true });
        if (folder !== "." && entries.some(({ name }) => name === "pyvenv.cfg")) return versions;
        for (const entry of entries) {
            const path = join(folder, entry.name);
            if (entry.isDirectory()) {
                if (!entry.name.startsWith(".") && entry.name !== "node_modules") scan(path, versions);
            } else if (SOURCE.test(entry.name)) {
                const file = statSync(path, { throwIfNoEntry: false });
                versions.set(path, `${file?.mtimeMs} ${file?.size}`);
            }
        }
    } catch {
        //  The folder is gone, or cannot be read
    }
    return versions;
}

//  Returns the path of a file that is new, changed or gone, or undefined.
function findChange(before) {
    const now = scan(".");
    return [...now.keys(), ...before.keys()].find((path) => now.get(path) !== before.get(path));
}

class Supervisor {
    #worker;
    #leaving = false;

    #drain() {
        if (this.#worker.connected) this.#worker.disconnect();
    }

    onSignal(signal) {
        if (this.#leaving) { //  The listener is gone, so the signal now ends this process
            this.#worker.kill("SIGKILL");
            process.removeAllListeners(signal).kill(process.pid, signal);
        }
        this.#leaving = true;
        this.#drain();
    }

    //  Runs one worker. Returns whether another one follows.
    async run(program, args) {
        const versions = scan(".");
        let status, change;
        this.#worker = fork(program, args);
        const ended = new Promise((resolve) => this.#worker.once("exit", (code, signal) => {
            resolve((status = code ?? signal));
            if (status !== 0 && !change && !this.#leaving)
                console.error("stint: the worker has failed, and starts again when a file changes");
        }));
        while (!this.#leaving && status !== 0 && !(change = findChange(versions))) await sleep(POLL);
        if (change) console.error(`stint: ${show(change)} has changed, so the worker starts anew`);
        this.#drain();
        await ended;
        return Boolean(change) && !this.#leaving;
    }
}

//  Returns after a signal, or when a worker has left by itself without an error.
export async function supervise(program, args) {
    const supervisor = new Supervisor();
    for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => supervisor.onSignal(signal));
    while (await supervisor.run(program, args));
}
