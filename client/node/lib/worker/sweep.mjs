//  sweep: finds the programs that the handlers of a killed process have started, and kills them
//  SPDX-License-Identifier: MPL-2.0
//
//  Linux forgets who has started a process when its parent ends. So these programs are found, each
//  with its descendants and its session:
//
//  - Those with a *mark* in their environment, if they have lost their parent. This spares a process
//    that got the variable in another way, such as a job that sbatch has submitted.
//  - *Strays*: children that were started with an environment of their own, and therefore have to
//    be noted while their parent lives.
//
//  The value of a mark is "PROCESS:", followed by an *owner* unless a set-up has started the program
//  (owners.mjs). A program that has left the session of its handler is spared if its owner is no
//  running attempt.

import { readFileSync, readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

export const SWEEPER = "STINT_SWEEPER"; //  A variable of guards, which no sweep kills

const PAUSE = 20; //  Milliseconds between two searches
const ROUNDS_MOST = 100; //  A process that waits for a disk may outlast SIGKILL

//  Returns the text of a file in /proc, or nothing: a process may be gone.
export function readProc(name) {
    try {
        return readFileSync(`/proc/${name}`, "latin1");
    } catch {
        return "";
    }
}

//  `id` has the time of the start, which tells a process from a later one with its pid.
function describe(pid) {
    const stat = readProc(`${pid}/stat`);
    const [state, parent, , session, ...rest] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return { pid, parent, session, id: `${pid}.${rest[15]}`, lives: /^[^ZX]/.test(state) };
}

export const isAlive = (pid) => describe(pid).lives;

export const findSession = (pid) => describe(pid).session ?? "";

//  Returns the owner for an attempt with this number, in a process of this session.
export const toOwner = (session, number) => `${session}/${number}`;

//  A mark is "NAME=" for all processes, or "NAME=PROCESS:". Returns the whole variable.
const findMark = (pid, mark) =>
    readProc(`${pid}/environ`).split("\0").find((pair) => pair.startsWith(mark));

const hasMark = (pid, mark) => findMark(pid, mark) !== undefined;

function isSpared({ pid, session }, mark, known) {
    const [, owner, home] = /:((\d+)\/\d+)$/.exec(findMark(pid, mark) ?? "") ?? [];
    return Boolean(owner) && session !== home && !known.has(owner);
}

//  Returns the ids of the children of a process's main thread that lack a mark.
export function findStrays(pid, mark) {
    const children = readProc(`${pid}/task/${pid}/children`).split(" ").filter(Boolean);
    const isStray = (child) => !hasMark(child, mark) && !hasMark(child, `${SWEEPER}=`);
    return children.filter(isStray).map((child) => describe(child).id);
}

//  An orphan becomes the child of an ancestor of this process.
function findLeft(mark, known) {
    const all = readdirSync("/proc").filter((name) => /^\d+$/.test(name)).map(describe);
    const above = new Set([String(process.pid)]);
    for (const pid of above) above.add(all.find((one) => one.pid === pid)?.parent ?? "1");
    const others = all.filter((one) => one.lives && !above.has(one.pid) && !isSpared(one, mark, known));
    const left = new Set(others.filter(({ id, pid, parent }) =>
        known.has(id) || (above.has(parent) && hasMark(pid, mark))));
    for (const { pid } of left)
        for (const one of others) if (one.parent === pid || one.session === pid) left.add(one);
    //  Parents come first, because a script would go on after the end of its command
    const parents = new Map([...left].map(({ pid, parent }) => [pid, parent]));
    const depth = (pid) => (parents.has(pid) ? 1 + depth(parents.get(pid)) : 0);
    return [...left].filter(({ pid }) => !hasMark(pid, `${SWEEPER}=`))
        .sort((one, other) => depth(one.pid) - depth(other.pid));
}

function kill({ pid }) {
    try {
        return process.kill(Number(pid), "SIGKILL");
    } catch {
        return false; //  It has ended, or belongs to another user
    }
}

//  Returns when the processes have ended. The first signals are sent before it yields. `noted` has
//  the ids of strays, the owners of running attempts, and perhaps the mark of another guard.
export async function sweep(mark, noted) {
    if (!readProc("self/stat")) return;
    const other = noted.find((one) => one.endsWith("="));
    const known = new Set(noted.filter((id) => !other || !hasMark(id.split(".")[0], other)));
    for (let round = 0; round < ROUNDS_MOST; round++) {
        const left = findLeft(mark, known);
        for (const { id } of left) known.add(id);
        //  A program has no environment for a moment while it starts, so one search is not enough
        if (left.filter(kill).length === 0 && round > 0) return;
        await sleep(PAUSE);
    }
}
