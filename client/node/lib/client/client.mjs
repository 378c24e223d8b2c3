//  client: pushes tasks, collects their results, and manages them
//  SPDX-License-Identifier: MPL-2.0

import { inspect } from "node:util";

import { Batch } from "./batch.mjs";
import { countFitting, toBytes, unpackBody } from "../wire/bodies.mjs";
import { Call } from "./calls.mjs";
import { Cause } from "../causes.mjs";
import { checkBehavior } from "../choices.mjs";
import { isReplaced } from "../wire/compat.mjs";
import { Failed, Refused } from "../errors.mjs";
import { findTask, hasKeys, numberTasks, showByKey, splitKey } from "./keys.mjs";
import { Locks } from "./lock.mjs";
import { Group, Schedule } from "./manage.mjs";
import { map, sweep, unpackResult } from "./map.mjs";
import { NAME, checkName, checkTask, splitBatch, toStepName } from "../names.mjs";
import {
    CLIENT, HOLD, RETRY as RETRY_OPTIONS, SELECTION, SEND, misnamed, warn, warnMisnamed,
} from "../options.mjs";
import { Producers, random } from "../wire/producers.mjs";
import {
    CANCEL, COLLECT, DROP, LIST_MOST, LOCK, QUERY, RETRY, RETRYING, STATES, USUAL,
} from "../wire/protocol.mjs";
import { Requests } from "../wire/requests.mjs";
import { onCutOff } from "../scopes.mjs";
import { readSearch, search, warnOfGaps } from "./search.mjs";
import { readStream } from "./streams.mjs";
import { copyOptions, readLimit, readTerms, toSpan, within } from "../terms.mjs";
import { toMessage } from "./values.mjs";
import { createAndSend, give, readStep, readSteps, send } from "./workflows.mjs";

const TIMEOUT = 60_000; //  Milliseconds for the answer to a request
const LETTING_GO = 5000; //  Milliseconds for the deletion of a task whose result has arrived
const SHARED_MOST = 65536; //  Tasks of which a client remembers that others may need them
const LOCK_DELAY = 10_000; //  Milliseconds for which the place of a lost holder stays taken
const NO_BATCH = "the batch of a selection is what client.batch (group, name) returns";

//  Methods for apps, which users do not see
export const [ASK, PUSH_EACH, FIND_BATCH] = [Symbol("ask"), Symbol("pushEach"), Symbol("findBatch")];
export const STREAM = Symbol("stream");

const isBatch = (value) => [undefined, null, false].includes(value) || value.number !== undefined;

//  Throws if a selection has a filter that select would ignore: it would change too many tasks.
function checkFilters(selection) {
    const harmless = [...SELECTION.slice(1), "timeout", "signal"];
    for (const [name, value] of Object.entries(selection))
        if (value !== undefined && value !== null && !harmless.includes(name))
            throw misnamed(name, SELECTION);
    if (!isBatch(selection.batch)) throw new TypeError(NO_BATCH);
}

//  Returns the fields that select tasks.
function select({ group, state, batch, ...others }) {
    warnMisnamed(others, SELECTION);
    if (!isBatch(batch)) warn(`ls ignores the batch: ${NO_BATCH}`);
    const x = state === "retrying" ? RETRYING
        : state === undefined || state === null ? undefined : STATES.indexOf(state);
    if (x < 1)
        throw new TypeError(
            `${state} is not a state; there are ${STATES.slice(1).join(", ")}, retrying`);
    return { g: group && checkName(group, "group"), x, b: batch?.number };
}

//  Released programs rely on this default, which differs from that of all other clients.
function warnOfDefault(command) {
    const [verb, more] = command === DROP
        ? ["drop", "done and cancelled tasks, with their results"] : ["retry", "cancelled tasks"];
    warn(`${verb} without the option state also selects ${more}. Add state: "${USUAL[command]}", ` +
        "as the command and Python do by default, or state: null for all of them.");
}

export class Client {
    #requests;
    #producers;
    #locks;
    #timeout;
    #mayDrop = true; //  Whether the key has the right to delete tasks, as far as it is known
    #shared = new Set(); //  Tasks whose results others may read, too

    constructor(endpoint, { keyFile, timeout = TIMEOUT, log = console, ...others } = {}) {
        warnMisnamed(others, CLIENT);
        checkBehavior();
        this.#timeout = timeout === Infinity ? timeout : toSpan(timeout, "timeout");
        this.#requests = new Requests(endpoint, keyFile, log);
        this.#producers = new Producers(this.#requests);
        const settings = { endpoint: String(this.#requests.brokers), keyFile };
        this.#locks = new Locks(settings, this.#timeout, (answer) => this.#requests.expect(answer),
            (name) => this.#query("locks", { n: name }));
    }

    //  The endpoint of the broker in use.
    get endpoint() {
        return this.#requests.endpoint;
    }

    //  Returns the fields and frames of the answer to a request of the protocol.
    #ask(command, fields, options = {}) {
        return this.#requests.ask(command, fields, readLimit(options, this.#timeout));
    }

    [ASK](command, fields) {
        return this.#ask(command, fields);
    }

    //  The same for a request about a task, which is a number or GROUP/KEY. With a number, the
    //  request is made at once, and so keeps its place among the calls.
    #askAbout(task, command, fields, options = {}) {
        const limit = readLimit(options, this.#timeout);
        const ask = (i) => this.#requests.ask(command, { ...fields, i }, limit);
        return typeof task === "string"
            ? findTask(this.#requests, task, limit).then(ask) : ask(checkTask(task));
    }

    //  ---------------------------------------------------------------------------------
    //  Tasks

    //  Returns the number of the task. Nothing can lose the task any more.
    async push(group, payload, options = {}) {
        const body = toBytes(arguments.length < 2 ? null : payload, "the payload");
        const limit = this.#limitPush(options);
        return (await this.#push(group, [body], options, limit)).tasks[0];
    }

    //  Pushes a copy of a task. The given options replace those of the task.
    async pushAgain(task, { timeout, signal, ...options } = {}) {
        const rest = within(this.#limitPush({ timeout, signal }));
        const old = await this.show(task, rest);
        const payload = await this.payload(old.task, rest);
        const isKept = old.state !== "done" || payload.length > 0 || (old.record && !old.oversize);
        if (!isKept || payload.length !== old.payload)
            throw new Refused(`task ${old.task} is done, and its payload was not kept`,
                { code: "invalid" });
        return this.push(old.group, payload, { ...copyOptions(old, options), ...rest });
    }

    //  Pushes a task for each payload, and returns their numbers. An error has the numbers of
    //  the tasks that were pushed before it as `tasks`.
    async pushAll(group, payloads, options = {}) {
        const limit = this.#limitPush(options);
        const bodies = Array.from(payloads, (one, at) => toBytes(one, `payload ${at + 1}`));
        const tasks = [];
        while (tasks.length < bodies.length) {
            const rest = bodies.slice(tasks.length, tasks.length + LIST_MOST);
            const some = rest.slice(0, countFitting(rest, LIST_MOST));
            try {
                tasks.push(...(await this.#push(group, some, options, limit)).tasks);
            } catch (error) {
                throw Object.assign(error, { tasks });
            }
        }
        return tasks;
    }

    #limitPush({ timeout, signal }) {
        return readLimit({ timeout, signal }, this.#timeout);
    }

    //  Pushes bodies that fit into one message. Returns the tasks, and whether they existed.
    async #push(group, bodies, { batch, ...options }, limit) {
        const name = checkName(group, "group");
        const terms = readTerms({ ...options, timeout: undefined, signal: undefined });
        if (hasKeys(terms)) await numberTasks(this.#requests, terms, limit);
        if (terms.after_batches) await this.#numberBatches(name, terms, within(limit));
        const own =
            typeof batch === "string" ? await this.batch(name, batch, within(limit)) : batch;
        const { i, x } = await this.#producers.push(name, bodies, terms, { b: own?.number }, limit);
        const tasks = bodies.map((_, at) => i + at);
        this.#share([...terms.after ?? [], ...own || terms.unique ? tasks : []]);
        return { tasks, existed: Boolean(x) };
    }

    //  Pushes tasks with one message, so all or none, and returns their numbers. Each is a body and
    //  its terms. If the first has a unique key that is taken, returns only the task that has it.
    async [PUSH_EACH](group, tasks, { timeout, signal, batch }) {
        const limit = readLimit({ timeout, signal }, this.#timeout);
        for (const [, terms] of tasks) {
            if (hasKeys(terms)) await numberTasks(this.#requests, terms, limit);
            if (terms.after_batches) await this.#numberBatches(group, terms, within(limit));
        }
        const own =
            typeof batch === "string" ? await this.batch(group, batch, within(limit)) : batch;
        const isKeyed = Boolean(tasks[0][1].unique);
        const { i, x } = await this.#producers.pushEach(group, tasks, { b: own?.number }, limit, isKeyed);
        return x ? [i] : tasks.map((_, at) => i + at);
    }

    //  Replaces the names of batches that a task of this group waits for by their numbers.
    async #numberBatches(group, { after_batches: batches }, options) {
        for (const [at, name] of batches.entries())
            if (typeof name === "string")
                batches[at] = (await this[FIND_BATCH](...splitBatch(group, name), options)).number;
    }

    //  Returns a batch without creating it.
    async [FIND_BATCH](group, name, options) {
        const { batches } = await this.#query("batches", { g: group, n: name }, options);
        const { batch } = batches.find((one) => one.name === name) ?? {};
        if (!batch)
            throw new Refused(`there is no batch ${group}/${name}`,
                { code: "unknown", causeCode: Cause.NO_BATCH });
        return new Batch(this, (...request) => this.#ask(...request), [group, name], batch);
    }

    #share(tasks) {
        for (const task of tasks) this.#shared.add(task);
        for (const task of this.#shared) {
            if (this.#shared.size <= SHARED_MOST) break;
            this.#shared.delete(task); //  The oldest one
        }
    }

    //  Returns the result of a task, or throws Failed. The broker then deletes the task, but
    //  not with `keep`, and not if others may need it: this client knows that it is unique, is
    //  in a batch, or has a task that runs after it. A failed task stays, to be retried.
    async wait(task, { keep = false, ...options } = {}) {
        const limit = { ...readLimit(options), pending: `task ${task} has not ended` };
        const keyed = typeof task === "string";
        let i = keyed ? await findTask(this.#requests, task, limit) : checkTask(task);
        const [g, m] = keyed ? splitKey(task) : [];
        let result;
        do {
            const [{ t }, frames] = await this.#requests.ask(COLLECT, { i, g, m }, limit);
            result = unpackResult(frames, t[0]);
            i = keyed && isReplaced(result) ? await findTask(this.#requests, task, limit)
                : result.task;
        } while (keyed && i !== result.task);
        if (result.state !== "done") throw new Failed([result]);
        if (!keep && !keyed && !this.#shared.has(task)) await this.#letGo(i, limit);
        return result;
    }

    //  An error does not concern the user, who has the result. The broker deletes the task
    //  after keep_results at the latest.
    async #letGo(i, limit) {
        if (!this.#mayDrop) return;
        const timeout = Math.min(within(limit).timeout, this.#timeout, LETTING_GO);
        await this.#ask(DROP, { i }, { timeout }).catch(({ code }) => {
            if (code === "denied") this.#mayDrop = false;
        });
    }

    //  Sends a message to a task, which keeps it until its handler receives it. Returns whether
    //  there was none with the same `unique` key before; with `create`, the number of the task.
    async send(task, name, value, { unique, create, options, timeout, signal, ...others } = {}) {
        warnMisnamed(others, SEND);
        const body = toMessage(value, `the message "${name}"`);
        const message = { name: checkName(name, "message"), body, unique };
        const limit = readLimit({ timeout, signal }, this.#timeout);
        if (create === undefined) {
            if (options) throw new TypeError("options belong to the task that `create` pushes");
            return send(this.#requests, task, message, limit);
        }
        const first = Call.toTask(create, String(task).split("/")[0], options ?? {});
        const isUnique = ([one, set]) => set !== undefined && /^unique([-_]?then)?$/i.test(one);
        if (Object.entries(first.options).some(isUnique))
            throw new TypeError("the options for `create` have neither unique nor uniqueThen");
        const push = (group, key) =>
            this.#push(group, [first.body], { ...first.options, unique: key }, limit);
        return createAndSend(this.#requests, push, task, { ...message, create: first.body }, limit);
    }

    //  Returns the steps, checkpoints and unread messages of a task, also after its success.
    async steps(task, options = {}) {
        return readSteps(this.#requests, task, readLimit(options, this.#timeout));
    }

    //  Returns the whole value of a step or a checkpoint, until its task is done.
    async step(task, step, options = {}) {
        const name = checkName(toStepName(step), "step");
        return readStep(this.#requests, task, name, readLimit(options, this.#timeout));
    }

    //  Yields the answers with the bytes after a cursor, which the caller advances.
    async * [STREAM](task, cursor, options) {
        const i = await findTask(this.#requests, task, readLimit(options));
        for (let page; (page = await readStream(this.#requests, i, cursor, readLimit(options))); )
            yield page;
    }

    //  Supplies the result of a step, and retries its task.
    async give(task, step, result, options = {}) {
        const name = checkName(toStepName(step), "step");
        const body = toMessage(result, `the result of the step "${name}"`);
        await give(this.#requests, task, name, body, readLimit(options, this.#timeout));
    }

    //  Returns the payload of a task. That of a done task without a record is empty.
    async payload(task, options) {
        const [{ t }, frames] = await this.#askAbout(task, QUERY, { o: "payload" }, options);
        return unpackResult(frames, t[0]);
    }

    //  Returns the result of a task that has ended, and leaves it at the broker.
    async result(task, options) {
        const [{ t }, frames] = await this.#askAbout(task, QUERY, { o: "result" }, options);
        return unpackResult(frames, t[0]);
    }

    //  Pushes a task for each payload, of any iterable, and yields the results: in the order of
    //  the payloads, or with { ordered: false } as the tasks end. At the end it throws Failed
    //  if tasks did not succeed.
    map(group, payloads, { ordered = true, timeout, signal, ...terms } = {}) {
        if (typeof (payloads?.[Symbol.asyncIterator] ?? payloads?.[Symbol.iterator]) !== "function")
            throw new TypeError("the payloads of a map must be iterable, such as an array");
        const settings =
            { ordered, terms: readTerms(terms), limit: readLimit({ timeout, signal }) };
        return map(this.#requests, this.#producers, checkName(group, "group"), payloads, settings);
    }

    //  These change one task, or all tasks that a selection describes, and return their number:
    //  cancel (812), or cancel ({ group: "resize", state: "ready" }).
    cancel(tasks, options) {
        return this.#change(CANCEL, tasks, options);
    }

    async retry(tasks, { from, timeout, signal, ...others } = {}) {
        warnMisnamed(others, RETRY_OPTIONS);
        const step = from === undefined ? {} : { n: checkName(toStepName(from), "step"), w: random() };
        return this.#change(RETRY, tasks, { timeout, signal }, step);
    }

    drop(tasks, options) {
        return this.#change(DROP, tasks, options);
    }

    async #change(command, tasks, options = {}, fields = {}) {
        if (typeof tasks !== "object" || tasks === null)
            return (await this.#askAbout(tasks, command, fields, options))[0].c;
        checkName(tasks.group, "group");
        checkFilters(tasks);
        const limit = readLimit(options, this.#timeout);
        const selection = select(tasks);
        if (tasks.state === undefined && USUAL[command]) warnOfDefault(command);
        if (selection.x === RETRYING) await this.#checkRetrying(limit);
        return sweep(this.#requests, command, { ...selection, ...fields }, limit);
    }

    async #checkLists(limit) {
        if (!await this.#requests.can("lists", limit))
            throw new Refused("the broker is too old to list by function or time: upgrade it",
                { code: "invalid", causeCode: Cause.UNKNOWN_OPTION });
    }

    async #checkRetrying(limit) {
        if (!await this.#requests.can("selections", limit))
            throw new Refused("the broker is too old to select retrying tasks: upgrade it",
                { code: "invalid", causeCode: Cause.UNKNOWN_OPTION });
    }

    //  ---------------------------------------------------------------------------------
    //  Questions

    async #query(o, fields, options) {
        return (await this.#ask(QUERY, { o, ...fields }, options))[0].f;
    }

    //  Yields all rows of a list, which the broker sends in pages.
    async *#list(o, fields, options) {
        if (fields.x === RETRYING) await this.#checkRetrying(readLimit(options ?? {}, this.#timeout));
        if (o === "functions" || fields.f?.function || fields.f?.since || fields.f?.until)
            await this.#checkLists(readLimit(options ?? {}, this.#timeout));
        for (let [a, last] = [0, 1]; a < last; ) {
            const page = await this.#query(o, { ...fields, a }, options);
            yield* page[o];
            [a, last] = [page.after ?? 0, page.last ?? 0];
            warnOfGaps({ unread: page.unread, incomplete: a >= last && page.incomplete });
        }
    }

    //  Returns the version of the broker and how long it has been running.
    ping(options) {
        return this.#query("ping", {}, options);
    }

    //  Returns the state of the broker and its groups.
    status(options) {
        return this.#query("status", {}, options);
    }

    //  Returns everything that is known about a task, such as its state and progress.
    show(task, options = {}) {
        if (typeof task === "string")
            return showByKey(this.#requests, task, readLimit(options, this.#timeout));
        return this.#askAbout(task, QUERY, { o: "task" }, options).then(([{ f }]) => f);
    }

    //  Returns what keeps a task, or the tasks of a group, from running.
    async explain(subject, options) {
        if (typeof subject === "string" && !subject.includes("/"))
            return this.#query("explain", { g: checkName(subject, "group") }, options);
        return this.#askAbout(subject, QUERY, { o: "explain" }, options).then(([{ f }]) => f);
    }

    //  Yields the tasks of a selection.
    ls({ function: name, since, until, meta, key, text, newest, before, ...selection } = {},
        options) {
        const ago = (span, what) => (span == null ? undefined : Math.max(1, toSpan(span, what)));
        const f = { details: 1, function: name && checkName(name, "function"),
            since: ago(since, "since"), until: ago(until, "until") };
        const searched = readSearch({ meta, key, text, newest, before });
        const fields = { ...select(selection), c: 1000, f: { ...f, ...searched } };
        return searched ? search((next) => this.#query("search", next, options), fields)
            : this.#list("tasks", fields, options);
    }

    //  Yields the functions that the tasks of a group, or of all groups, call.
    functions(group, options) {
        return this.#list("functions", { g: group && checkName(group, "group") }, options);
    }

    workers(options) {
        return this.#list("workers", {}, options);
    }

    groups(options) {
        return this.#list("groups", {}, options);
    }

    schedules(options) {
        return this.#list("schedules", {}, options);
    }

    //  ---------------------------------------------------------------------------------
    //  Batches, groups and schedules

    //  Opens a batch, which exists from then on.
    async batch(group, name, { timeout, signal, ...settings } = {}) {
        const ask = (...request) => this.#ask(...request);
        return Batch.open(this, ask, [checkName(group, "group"), checkName(name, "batch")],
            settings, { timeout, signal });
    }

    group(name) {
        return new Group((...request) => this.#ask(...request), checkName(name, "group"));
    }

    schedule(name) {
        return new Schedule((...request) => this.#ask(...request), checkName(name, "schedule"));
    }

    //  ---------------------------------------------------------------------------------
    //  Locks

    //  Holds a lock while work (token, signal) runs, and returns what that returns. Without
    //  work, returns the lock. `count` clients can hold it at once, and others wait in line:
    //  for as long as it takes, for the time `wait`, or with { wait: false } not at all.
    //
    //  No lock can guarantee that its holder is alone, because a program may be stopped while
    //  another one gets the lock. The token is higher than those of all holders before: the
    //  system that is changed should refuse a lower one than it has seen. The signal is aborted
    //  when others may have the lock. A lost holder keeps its place for `delay`. A worker that
    //  gives a payload as `attempt` has the lock no longer than that attempt.
    async lock(name, work, options = {}) {
        if (typeof work !== "function") return this.#take(name, work);
        const lock = await this.#take(name, options);
        try {
            const result = await this.#requests.hold(this.#locks.run(lock, work), onCutOff);
            lock.signal.throwIfAborted();
            return result;
        } finally {
            await lock.release();
        }
    }

    #take(name, options = {}) {
        const { count = 1, wait = true, delay = LOCK_DELAY, attempt, timeout, signal, ...others } =
            options;
        warnMisnamed(others, HOLD);
        const span = typeof wait === "boolean" ? (wait ? Infinity : this.#timeout) : wait;
        const read = (time, what) => (time === Infinity ? time : toSpan(time, what));
        const longest = read(timeout ?? span, "wait");
        const settings = {
            count,
            wait: wait !== false,
            delay: toSpan(delay, "delay"),
            timeout: typeof wait === "boolean" || wait === null
                ? longest : Math.min(longest, read(wait, "wait")),
            attempt: attempt && { task: attempt.task, fence: attempt.fence },
        };
        return this.#locks.take(checkName(name, "lock"), settings, signal);
    }

    //  Sets the value of a lock. Only its holder can do that, with its token.
    async put(name, token, value, options = {}) {
        const bytes = new Uint8Array(toBytes(value, "the value"));
        const limit = readLimit(options, this.#timeout);
        const own = this.#locks.find(checkName(name, "lock"), token);
        if (own !== undefined) await this.#locks.put(own, bytes, limit);
        else await this.#ask(LOCK, { o: "put", n: name, i: token, f: { value: bytes } }, options);
    }

    //  Returns the value of a lock, which is empty if there is none.
    async get(name, options) {
        if (typeof name === "string" && name.length <= 64 && !NAME.test(name)) {
            warn(`no lock can have the name ${JSON.stringify(name)}, so its value is empty`);
            return Buffer.alloc(0);
        }
        const fields = { n: checkName(name, "lock") };
        const { locks: [lock] } = await this.#query("locks", fields, options);
        return unpackBody([], lock?.value);
    }

    //  ---------------------------------------------------------------------------------

    //  Ends the connection. Calls without an answer are rejected, and locks are released.
    async close() {
        this.#requests.close();
        await this.#locks.close();
    }

    async [Symbol.asyncDispose ?? Symbol.for("stint.dispose")]() {
        await this.close();
    }

    [inspect.custom](depth, options) {
        const { endpoint, ready } = this.#requests;
        return `Client ${inspect({ endpoint, connected: ready }, options)}`;
    }
}
