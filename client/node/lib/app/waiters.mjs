//  waiters: tells callers of an app when their tasks wait for a worker, a function or a paused group
//  SPDX-License-Identifier: MPL-2.0
//
//  Such a task waits for a person without a limit, and so would a caller with a misspelt name.

import { TimedOut } from "../errors.mjs";
import { explainReason } from "../worker/code_errors.mjs";
import { show } from "../text.mjs";
import { idle } from "../timers.mjs";

const POLL = 2000; //  Milliseconds
const POLLS_MOST = 8; //  Waits that the broker is asked about at a time
const STOPS = ["paused", "no_worker"]; //  Gates that hold up a whole group; the first one is reported

export class Waiters {
    #client;
    #log;
    #waits = new Set(); //  The one that was polled longest ago is the first
    #reported = new Set(); //  Functions, and gates of groups
    #polling = false;

    constructor(client, log = console) {
        [this.#client, this.#log] = [client, log];
    }

    //  Awaits the answer about a task or a group, and adds what holds it up to its TimedOut.
    async add(subject, answer) {
        const wait = { subject };
        this.#waits.add(wait);
        if (!this.#polling) this.#poll();
        try {
            return await answer;
        } catch (error) {
            if (!(error instanceof TimedOut && wait.reason)) throw error;
            throw new TimedOut(`${error.message}: ${wait.reason}`, { sent: error.sent });
        } finally {
            this.#waits.delete(wait);
        }
    }

    async #poll() {
        while ((this.#polling = this.#waits.size > 0)) {
            const before = [...this.#waits];
            await idle(POLL);
            const due = before.filter((wait) => this.#waits.has(wait)).slice(0, POLLS_MOST);
            await Promise.allSettled(due.map((wait) => this.#examine(wait)));
        }
    }

    //  A blocked task gets the reason of its group.
    async #examine(wait) {
        this.#waits.delete(wait);
        this.#waits.add(wait);
        const explain = (subject) => this.#client.explain(subject, { timeout: POLL });
        const answer = await explain(wait.subject);
        const { gates, group } = answer.state === "blocked" ? await explain(answer.group) : answer;
        const found = gates.find(({ gate }) => gate === "function");
        //  The worker may have the function, and wait for a fix
        const last = found?.task &&
            await this.#client.result(found.task, { timeout: POLL }).catch(() => "");
        const [stop] = STOPS.flatMap((name) => gates.filter(({ gate }) => gate === name));
        wait.reason = found ? explainReason(String(last)) ?? found.text
            : stop && `group "${group}" waits: ${stop.text}`;
        const topic = found ? found.function : `${group}/${stop?.gate}`;
        if (!wait.reason || this.#reported.has(topic)) return;
        this.#reported.add(topic);
        this.#log?.warn(`stint: ${show(wait.reason)}`);
    }
}
