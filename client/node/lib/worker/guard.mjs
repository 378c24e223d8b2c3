//  guard: a process that ends the programs of the handlers when their worker is killed
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker gives the tasks of a killed worker to others, so its programs must not go on. The guard
//  is a shell in a session of its own, which needs almost no memory. It reads lists of strays and
//  owners from a pipe, and starts the sweep (sweep.mjs) when the pipe is closed.

import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";

import { findFile } from "../files.mjs";
import { clearInterval, setInterval } from "../timers.mjs";
import { SWEEPER, findStrays } from "./sweep.mjs";

export const STRAYS_PAUSE = 250; //  Milliseconds between two searches for strays

//  The paths are variables, so that "pkill -f node" does not match the guard.
const SCRIPT = "trap '' HUP INT TERM; while read -r line; do noted=$line; done; " +
    `exec "$${SWEEPER}" "$STINT_SWEEP" "$1" $noted`;

//  Returns undefined in a bundle, on other systems than Linux, and if there can be no shell.
function start(mark) {
    const program = process.platform === "linux" && findFile("worker/sweep_main.mjs");
    if (!program) return undefined;
    const own = { [SWEEPER]: process.execPath, STINT_SWEEP: fileURLToPath(program) };
    const env = { ...process.env, NODE_OPTIONS: "", ...own };
    try {
        const shell = spawn("/bin/sh", ["-c", SCRIPT, "stint-guard", mark],
            { env, cwd: "/", detached: true, stdio: ["pipe", "ignore", "ignore"] });
        shell.on("error", () => {}).unref();
        shell.stdin?.on("error", () => {}).unref?.();
        return shell.pid ? shell : undefined;
    } catch {
        return undefined;
    }
}

export class Guard {
    //  The name of the variable that the guarded programs must inherit
    mark = `STINT_GUARD_${process.pid}_${Math.floor(Math.random() * 2 ** 48)}`;
    #shell;
    #ended;
    #noted = "";

    constructor() {
        this.#shell = start(this.mark);
        this.#ended = this.#shell && new Promise((resolve) => this.#shell.once("exit", resolve));
    }

    get isActive() {
        return Boolean(this.#shell);
    }

    //  Replaces the list of strays and of the owners of running attempts.
    note(noted) {
        const line = noted.join(" ");
        if (line !== this.#noted) this.#shell?.stdin.write(`${line}\n`);
        this.#noted = line;
    }

    //  Ends the guard without a sweep.
    dismiss() {
        this.#shell?.ref();
        this.#shell?.kill("SIGKILL");
        return this.#ended;
    }
}

//  Guards the strays of this process except the `spared` ones, while `isBusy` says that handlers run.
//  Handlers can block their thread, so another one calls this. It cannot write to their guard, and
//  starts its own with the first stray. Every child looks like a stray between fork and exec, so
//  that guard is told the mark, and leaves a marked child to the first one.
//  Returns the function that ends this.
export function guardStrays({ mark, spared }, isBusy) {
    const find = () => findStrays(process.pid, `${mark}=`).filter((id) => !spared.includes(id));
    let guard;
    const timer = setInterval(() => {
        const strays = isBusy() ? find() : [];
        if (strays.length) guard ??= new Guard();
        guard?.note([`${mark}=`, ...strays]);
    }, STRAYS_PAUSE);
    return () => {
        clearInterval(timer);
        guard?.dismiss();
    };
}
