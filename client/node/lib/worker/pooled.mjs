//  pooled: the settings that a pool gives to its worker (common/net/stint_pooled.h), and renewal
//  SPDX-License-Identifier: MPL-2.0

import { parseCount, parseDuration, parseSize } from "../units.mjs";

const MIB = 2 ** 20;

//  For each option of serve: its variable, the parser, and what the parser accepts
const VARIABLES = {
    name: ["STINT_POOL_WORKER", String],
    offers: ["STINT_POOL_OFFERS", String],
    idle: ["STINT_POOL_IDLE", parseDuration, "a duration, such as 60s"],
    slots: ["STINT_POOL_SLOTS", parseCount, "a whole number"],
    renewTasks: ["STINT_POOL_RENEW_TASKS", parseCount, "a whole number"],
    renewMemory: ["STINT_POOL_RENEW_MEMORY", parseSize, "a size, such as 512M"],
};

//  Returns the pool's options, or undefined. Removes them so that no other worker inherits them.
export function takeSettings() {
    if (!process.env[VARIABLES.name[0]]) return undefined;
    const settings = {};
    for (const [name, [variable, parse, what]] of Object.entries(VARIABLES)) {
        const text = process.env[variable];
        delete process.env[variable];
        if (!text) continue;
        const value = parse(text);
        if (value === undefined) throw new TypeError(`$${variable} must be ${what}, not "${text}"`);
        settings[name] = typeof value === "bigint" ? Number(value) : value;
    }
    return settings;
}

//  The limits at which a process that runs handlers is replaced; 0 is no limit.
export class Renewal {
    #log; //  Until it has got the warning

    constructor(log, tasks = 0, memory = 0) {
        const size = typeof memory === "string" ? Number(parseSize(memory)) : memory;
        if (!Number.isInteger(tasks) || tasks < 0)
            throw new RangeError(`renewTasks is ${tasks}; it must be a whole number, 0 for never`);
        if (typeof size !== "number" || !(size === 0 || size >= MIB))
            throw new RangeError(`renewMemory is ${memory}; it must be a size of at least 1M, ` +
                'in bytes or as "512M"');
        [this.tasks, this.size, this.#log] = [tasks, size, log];
    }

    //  Returns whether a process with this resident size after so many tasks is at the limit.
    isTooLarge(size, tasks) {
        if (!this.size || size < this.size) return false;
        if (tasks === 1) {
            this.#log?.warn(`stint: a process has ${Math.floor(size / MIB)}M after its first ` +
                `task, and is renewed at ${Math.floor(this.size / MIB)}M: raise the limit, or ` +
                "each task may need a new process");
            this.#log = undefined;
        }
        return true;
    }
}
