//  orphans: tells when ended processes pile up in a container
//  SPDX-License-Identifier: MPL-2.0
//
//  The first process of a container gets the processes whose parents have ended, and has to
//  collect them when they end, too. Node cannot do that. An init process such as tini can.

import { clearInterval, setInterval } from "../timers.mjs";
import { readProc } from "./sweep.mjs";

const LOOK = 10_000; //  Milliseconds between two looks
const MANY = 10;

const hasEnded = (pid) => / Z \d+ [^)]*$/.test(readProc(`${pid}/stat`));

//  Warns once when there are many. Returns a timer.
export function watchOrphans(log) {
    const clock = setInterval(() => {
        const { length } = readProc("self/task/1/children").split(" ").filter(hasEnded);
        if (length < MANY) return;
        clearInterval(clock);
        log?.warn(`stint: ${length} ended processes remain, because Node runs as process 1: start ` +
            "the container with an init process, as in docker run --init");
    }, LOOK);
    return clock.unref();
}
