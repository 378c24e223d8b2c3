//  Tests declared schedules, and stint-node --apply and --check
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { after, test } from "node:test";

import { App, Client } from "../../client/node/stint.mjs";
import { makeGroup, reason, release, withEachWorker, withWorker, writeApp } from "./modes.mjs";
import { endpoint, folder, scenario, startBroker, startCommand, stint, stop, until } from "./scene.mjs";

startBroker();
const client = new Client();
after(() => client.close());

//  Neither option calls a set-up or a function, or waits for a timer of the module.
const BASE = `setInterval(() => {}, 1000);
    app.setup(() => console.log("set-up"));
    const digest = app.function("digest", (days = 1) => console.log("called"));`;

//  Returns the exit status and the lines of the command for an app.
async function run(group, code, ...flags) {
    const command = startCommand([writeApp(group, BASE + code), ...flags]);
    return [await command.ended, ...command.text.trimEnd().split("\n").filter(Boolean)];
}

async function check(...command) {
    const [status, ...lines] = await run(...command, "--check");
    assert.match(lines.pop(), /^not checked: .*only their number/);
    return [status, ...lines];
}

async function listSchedules(group) {
    const rows = {};
    for await (const row of client.schedules()) if (row.group === group) rows[row.schedule] = row;
    return rows;
}

const call = (name, ...args) => JSON.stringify({ function: name, args });

test("a wrong declaration is refused at once, and names its schedule", () => {
    const app = new App("wrong", { endpoint: `ipc://${folder}/none.sock` });
    const [plain, needy] = [app.function("plain", (one = 1) => one), app.function("needy", (one) => one)];
    for (const [pattern, line, task, options] of [
        [/wrong arguments for needy/, "@daily", needy],
        [/of the group other, not of wrong/, "@daily", new App("other").named("plain")],
        [/needs a function of the app/, "@daily", "plain"],
        [/needs a function of the app/, "@daily", () => {}],
        [/needs results of others/, "@daily", needy.prepare(plain.prepare())],
        [/at most 4096/, "@daily", needy.prepare("x".repeat(4096))],
        [/its times must be/, 60, plain],
        [/the option delay/, "@daily", plain.options({ delay: "1h" })],
        [/the option unique/, "@daily", plain, { unique: "one" }],
        [/the option when/, "@daily", plain, { when: "any" }],
        [/no option "expire"/, "@daily", plain, { expire: "1h" }],
        [/missed is never/, "@daily", plain, { missed: "never" }],
        [/its zone must be/, "@daily", plain, { zone: 2 }]])
        assert.throws(() => app.schedule("one", line, task, options),
            ({ message, stack }) => pattern.test(message) && stack.includes("the schedule one: "), pattern);
    assert.throws(() => app.schedule("a b", "@daily", plain), /the schedule "a b" is invalid/);
    app.schedule("one", "@daily", plain);
    assert.throws(() => app.schedule("one", "@hourly", plain), /has a schedule one already/);
});

scenario("a closed pipe stops neither the check nor the schedules", async () => {
    for (const flags of [["--apply"], ["--check", "--apply"]]) {
        const group = makeGroup();
        const names = [`${group}-one`, `${group}-two`];
        const code = names.map((name) => `app.schedule("${name}", "@yearly", digest);`).join("");
        const command = startCommand([writeApp(group, BASE + code), ...flags]);
        command.stdout.destroy();
        assert.deepEqual([await command.ended, command.text], [0, ""]);
        assert.deepEqual(Object.keys(await listSchedules(group)).sort(), names);
    }
});

scenario("--apply makes the declared schedules equal to the code, and keeps the others", async () => {
    const [group, other] = [makeGroup(), makeGroup()];
    const names = ["same", "line", "zone", "missed", "args", "terms", "gone"];
    const declare = (name, rest = '"@yearly", digest') => `app.schedule("${name}", ${rest});`;
    await run(other, declare("foreign"), "--apply");
    await client.schedule("manual").set(group, "@yearly", call("digest"));
    assert.deepEqual(await run(group, names.map((name) => declare(name)).join(""), "--apply", "--slots", "0"),
        [0, ...names.map((name) => `schedule ${name}: added`)]);
    for (const name of ["same", "args"]) await client.schedule(name).pause();
    assert.deepEqual(await run(group, declare("same") + declare("line", '"0 0 2 1 *", digest') +
        declare("zone", '"@yearly", digest, { zone: "Europe/Berlin" }') +
        declare("missed", '"@yearly", digest, { missed: "once" }') +
        declare("args", '"@yearly", digest.prepare(7)') +
        declare("terms", '"@yearly", digest.options({ attempts: 2 })'), "--apply"),
    [0, "schedule same: unchanged, paused", "schedule line: changed", "schedule zone: changed",
        "schedule missed: changed", "schedule args: changed, paused", "schedule terms: changed",
        "schedule gone: removed"]);
    const { same, zone, gone } = await listSchedules(group);
    assert.deepEqual([same.by, same.paused, zone.zone, gone], ["stint-app", 1, "Europe/Berlin", undefined]);
    await run(group, "", "--apply");
    assert.deepEqual([Object.keys(await listSchedules(group)), Object.keys(await listSchedules(other))],
        [["manual"], ["foreign"]]);
});

scenario("--apply removes nothing after a refusal, and changes nothing after a collision", async () => {
    const [group, other] = [makeGroup(), makeGroup()];
    await run(group, 'app.schedule("kept", "@yearly", digest);', "--apply");
    await run(other, 'app.schedule("theirs", "@yearly", digest);', "--apply");
    await stint("schedule", "set", "mine", group, "@yearly", "x");
    const { by } = (await listSchedules(group)).mine;
    for (const [name, fault] of [["mine", `was made by hand (by ${by})`], ["theirs", `belongs to the group ${other}`]])
        assert.deepEqual(await run(group, `app.schedule("new", "@yearly", digest);
            app.schedule("${name}", "@yearly", digest);`, "--apply"),
        [1, `stint: the schedule ${name} ${fault}: rename the one in the code, or remove that one: ` +
            `stint schedule remove ${name}`]);
    assert.match(String(await run(group, 'app.schedule("bad", "61 * * * *", digest);', "--apply")),
        /^1,stint: the broker refuses the schedule bad: /);
    assert.match(String(await run(group, `app.schedule("new", "@yearly", digest);
        app.schedule("bad", "@daily", digest, { zone: "Mars/Base" });`, "--apply")),
    /^1,stint: the schedule bad is invalid: there is no time zone/);
    const empty = startCommand([writeApp(group, ""), "--apply"]);
    assert.equal(await empty.ended, 1);
    assert.match(empty.text, /neither functions nor schedules/);
    assert.deepEqual(Object.keys(await listSchedules(group)).sort(), ["kept", "mine"]);
});

scenario("--broker overrides the app's, and a missing broker fails", async () => {
    const settings = { endpoint: `ipc://${folder}/none.sock`, timeout: "100ms" };
    for (const flag of ["--apply", "--check"]) {
        const lost = startCommand([writeApp(makeGroup(), BASE, settings), flag]);
        assert.equal(await lost.ended, 1);
        assert.match(lost.text, /^stint: .*none.sock.*nothing was sent$/m);
        const found = startCommand([writeApp(makeGroup(), BASE, { endpoint: settings.endpoint }), flag,
            "--broker", endpoint]);
        assert.equal(await found.ended, 0, found.text);
    }
});

withEachWorker("only --apply --reload lets a worker apply, at each start", async (group, flags) => {
    const code = (more) => `export const tick = app.function("tick", () => console.log("ticked"));
        app.schedule("${group}-same", "@yearly", tick); ${more}`;
    const own = await release(group, code(""));
    await withWorker(own, flags, async () => (await own.tick.push()).wait());
    assert.deepEqual(await listSchedules(group), {});
    mkdirSync(`${folder}/${group}`);
    process.chdir(`${folder}/${group}`);
    const edit = (line) => writeApp(group, code(line && `app.schedule("${group}", "${line}", tick);`), {}, "jobs.mjs");
    const worker = startCommand([edit("@every 1s"), "--apply", "--reload", ...flags]);
    await until("the schedule runs", () => worker.text.includes("ticked"));
    edit("never");
    await until("the worker fails", () => worker.text.includes("starts again when a file changes"));
    edit("");
    await until("it serves again", () => worker.text.match(/stint: ready/g).length === 2);
    await stop(worker);
    assert.deepEqual(worker.text.match(/^schedule .*/gm),
        [`schedule ${group}-same: added`, `schedule ${group}: added`, `schedule ${group}: removed`]);
});

scenario("--check counts the uses of each name", async () => {
    const group = makeGroup();
    const code = `export const trial = app.function("trial", (user) => { if (user === "bad") throw new Refused("no"); },
        { version: 3, oldest: 1 });
        app.schedule("declared", "@yearly", trial.prepare("ann"));`;
    assert.deepEqual(await check(group, code),
        [0, "digest: unused", "trial: unused", "trial.v2: unused", "trial.v3: 1 schedule"]);
    assert.deepEqual([await listSchedules(group), (await client.status()).groups.some((one) => one.group === group)],
        [{}, false]);
    const own = await release(group, code);
    const first = own.app.named("trial");
    await withWorker(own, [], async () => {
        await (await first.push("done")).wait();
        await reason(first.push("bad"));
        await reason(own.app.handle(await client.push(group, '{"args": [], "function": "trial"}')));
    });
    await client.cancel(await client.push(group, call("lost")));
    await client.push(makeGroup(), call("lost"));
    await first.pushAll(Array.from({ length: 2500 }, () => ["ann"]));
    await own.trial.push(await first.options({ delay: "1h" }).push("x".repeat(20 << 20)));
    await run(group, 'app.schedule("obsolete", "@yearly", app.named("lost"));', "--apply");
    await client.schedule("by-hand").set(group, "@yearly", own.trial.prepare("bob"));
    assert.deepEqual(await check(group, code),
        [0, "digest: unused", "trial: 2501 tasks, 2 dead", "trial.v2: unused", "trial.v3: 1 task, 2 schedules"]);
});

scenario("--check names what the code cannot serve, and then --apply does nothing", async () => {
    const group = makeGroup();
    const code = `app.function("pair", (a, b) => {});
        app.bulk("rows", (rows) => {});
        app.schedule("next", "@yearly", app.named("future"));`;
    const many = await client.pushAll(group, Array(103).fill(call("pair.v3", 1, 2)));
    const [short, row, text, other, inputs, odd] = await client.pushAll(group, [call("pair", 1), call("rows", 1, 2),
        "text", "other", '{"function": "digest", "inputs": [[1, "args", 5]]}', call("\x1b[2J"),
        '{"function": "pair", "args": [1], "kwargs": {"b": 2}}']);
    await client.schedule("old").set(group, "@yearly", call("pair", 1));
    const expected = [/^1$/, /^digest: 1 task$/, /^pair: 2 tasks, 1 schedule$/, /^rows: 1 task$/,
        `^cannot serve tasks ${many.slice(0, 100).join(" ")} and 3 more: the code has no function pair.v3$`,
        `^cannot serve task ${short}: wrong arguments for pair: it takes 2, and gets 1`,
        `^cannot serve task ${row}: wrong arguments for rows`,
        `^cannot serve tasks ${text} ${other}: invalid payload: .* it is not JSON$`,
        `^cannot serve task ${inputs}: an entry of "inputs"`,
        `^cannot serve task ${odd}: the code has no function "\\\\u001b`,
        /^cannot serve schedule next: the code has no function future$/,
        /^cannot serve schedule old: wrong arguments for pair/];
    const lines = await check(group, code, "--apply");
    assert.equal(lines.length, expected.length, lines.join("\n"));
    for (const [at, pattern] of expected.entries()) assert.match(String(lines[at]), new RegExp(pattern));
    assert.deepEqual(Object.keys(await listSchedules(group)), ["old"]);
    const passed = await run(makeGroup(), 'app.schedule("fine", "@yearly", digest);', "--apply", "--check");
    assert.deepEqual([passed[0], passed.at(-1)], [0, "schedule fine: added"]);
    assert.deepEqual(await run(group, "", "--check", "--reload"),
        [64, "stint-node: --check runs once, so it cannot have --reload"]);
});

scenario("--check says when its access key may not see all tasks", async () => {
    const [group, keyFile] = [makeGroup(), `${folder}/own.key`];
    process.env.STINT_KEYS = `${folder}/keys`;
    await stint("-q", "key", "init", "--address", "tcp://127.0.0.1:1");
    writeFileSync(keyFile, await stint("-q", "key", "new", "own", "--scope", "own"));
    await client.push(group, call("hidden"));
    const lines = await run(group, "", "--check", "--key-file", keyFile);
    assert.deepEqual([lines[0], lines.at(-1)], [0, "not checked: the access key may not see all tasks"]);
});

scenario("a refusal takes new schedules back, and the check finds a taken name and a wrong zone", async () => {
    const group = makeGroup();
    const declare = (name, rest = '"@daily", digest') => `app.schedule("${group}-${name}", ${rest});`;
    await run(group, declare("old"), "--apply");
    const [status, line] = await run(group, declare("renamed") + declare("bad", '"61 * * * *", digest'), "--apply");
    assert.deepEqual([status, Object.keys(await listSchedules(group))], [1, [`${group}-old`]], line);
    assert.match((await check(makeGroup(), declare("old"))).join(), /^1,.*cannot serve .* belongs to the group/);
    assert.match((await run(group, declare("old", '"@daily", digest, { zone: "Europe/Berlim" }'), "--check")).join(),
        /^1,.*is invalid: .*Berlim/);
});

scenario("of two deployments at once, one fails or has its schedules", async () => {
    const group = makeGroup();
    const list = (letter) => Array.from({ length: 20 }, (_, at) => `${group}-${letter}${at}`).sort();
    const code = (letter) => list(letter).map((name) => `app.schedule("${name}", "@yearly", digest);`).join("");
    const ends = await Promise.all(["x", "y"].map((letter) => run(group, code(letter), "--apply")));
    const names = Object.keys(await listSchedules(group)).sort().join();
    assert.ok(ends.some(([status]) => status === 1) || ["x", "y"].some((one) => names === list(one).join()), names);
});

scenario("development refuses an app with another broker", async () => {
    const file = writeApp(makeGroup(), BASE, { endpoint: `ipc://${folder}/production.sock` });
    const command = startCommand([file, "--reload", "--apply", "--broker", endpoint]);
    await until("it is refused", () => command.text.includes("would not push to"));
    await stop(command);
});
