//  command: stint-node, which runs the app of a module as a worker, or prepares its deployment
//  SPDX-License-Identifier: MPL-2.0

import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

import { splitBrokers } from "../wire/address.mjs";
import { Refused, TimedOut } from "../errors.mjs";
import { findNear } from "../options.mjs";
import { SERVING } from "../steps/payload.mjs";
import { show, showThrown } from "../text.mjs";
import { parseCount, parseDuration, parseSize } from "../units.mjs";
import { installCapture } from "./capture.mjs";
import { DECLARED, loadApp } from "./load.mjs";
import { Renewal, takeSettings } from "./pooled.mjs";
import { Processes } from "./processes.mjs";
import { supervise } from "./reload.mjs";
import { serve, work } from "./serve.mjs";
import { readWorker } from "./settings.mjs";

const [FAILURE, USAGE] = [1, 64]; //  Exit statuses

const HELP = `usage: stint-node FILE[:NAME] [options]

Runs the functions of the App that a module exports: as NAME, as its default, or as "app".

  --slots N            tasks that run at the same time (1)
  --processes          give each slot a process, which is killed at a time limit
  --name NAME          the name in "stint worker list"
  --offers WORDS       what tasks can need, such as "gpu=2 ssd"
  --idle TIME          leave when the worker has not been needed for this long
  --renew-tasks N      end a process after so many tasks
  --renew-memory SIZE  end a process that has this resident size after a task
  --wait-grace TIME    time without a step after which a task with an open wait leaves (10s)
  --broker ENDPOINT    the broker, or all brokers of a cluster; also $STINT_BROKER
  --key-file FILE      access key for a remote broker; also $STINT_KEY_FILE
  --reload             start anew when a source file below this directory changes

These options start no worker, and ignore the others except --broker and --key-file:

  --check              fail if the code cannot serve an unfinished task or a schedule
  --apply              set the declared schedules, and remove those that were declared before;
                       with --check only if that passes; with --reload at each start of a worker`;

//  What --apply becomes for the worker that --reload starts. It is not for people.
const APPLY_FIRST = "--apply-before-serving";

//  For each flag: its option, and the parser of its value with what that accepts
const FLAGS = new Map([
    ["--slots", ["slots", parseCount, "a whole number"]],
    ["--processes", ["processes"]],
    ["--name", ["name", String]],
    ["--offers", ["offers", String]],
    ["--idle", ["idle", parseDuration, "a duration, such as 60s"]],
    ["--renew-tasks", ["renewTasks", parseCount, "a whole number"]],
    ["--renew-memory", ["renewMemory", parseSize, "a size, such as 512M"]],
    ["--wait-grace", ["waitGrace", parseDuration, "a duration, such as 500ms"]],
    ["--broker", ["endpoint", String]],
    ["--key-file", ["keyFile", String]],
    ["--reload", ["reload"]],
    ["--check", ["check"]],
    ["--apply", ["apply"]],
]);

//  Returns an option and its value, which may be the next of the words.
function readFlag(word, words) {
    const [, flag, attached] = /^([^=]*)(?:=(.*))?$/s.exec(word);
    if (!FLAGS.has(flag)) {
        const near = findNear(flag, [...FLAGS.keys()]);
        throw new Error(`there is no option ${flag}; ${near ? `did you mean ${near}?` : "try --help"}`);
    }
    const [option, parse, what] = FLAGS.get(flag);
    if (!parse && attached !== undefined) throw new Error(`${flag} takes no value`);
    if (!parse) return [option, true];
    const text = attached ?? (words[0]?.startsWith("--") ? undefined : words.shift());
    if (text === undefined) throw new Error(`${flag} needs a value`);
    const value = parse(text);
    if (value === undefined) throw new Error(`${flag} must be ${what}, not "${text}"`);
    return [option, typeof value === "bigint" ? Number(value) : value];
}

//  Returns the module, the name of its app, and the options. Throws for a wrong usage.
function readArguments([...words]) {
    const [options, targets] = [{}, []];
    while (words.length) {
        const word = words.shift();
        if (word === APPLY_FIRST) options.appliesFirst = true;
        else if (word.startsWith("-")) Object.assign(options, Object.fromEntries([readFlag(word, words)]));
        else targets.push(word);
    }
    if (targets[0] === "dev" && targets.length > 1) //  npx runs the only program of a package
        throw new Error("stint dev needs the package with the programs: see man stint-install");
    if (targets.length !== 1) throw new Error("name one module, as in stint-node jobs.mjs; try --help");
    const [, file, name] = /^(.*?)(?::([\p{ID_Continue}$]+))?$/su.exec(targets[0]);
    if (!existsSync(file)) throw new Error(`there is no file ${file}`);
    const { processes, reload, check, apply, appliesFirst, endpoint, keyFile, ...own } = options;
    if (check && reload) throw new Error("--check runs once, so it cannot have --reload");
    if (endpoint !== undefined) splitBrokers(endpoint);
    return { url: pathToFileURL(file), name, processes, reload, check, apply, appliesFirst, own,
        endpoint, keyFile: keyFile && resolve(keyFile) };
}

function readSettings({ renewTasks, renewMemory, ...others }) {
    return { worker: readWorker(others), renewal: new Renewal(console, renewTasks, renewMemory) };
}

//  Returns this file in the copy of the package that a module imports. Another copy, such as a
//  global one, would know neither the module's app nor its hooks.
function findCopy(url) {
    try {
        const manifest = createRequire(url).resolve("stint/package.json");
        const copy = new URL("lib/worker/command.mjs", pathToFileURL(manifest));
        return existsSync(copy) ? copy.href : import.meta.url;
    } catch {
        return import.meta.url;
    }
}

//  Returns a signal that is aborted when the process that has forked this one lets go (reload.mjs).
function watchParent() {
    const leaving = new AbortController();
    if (process.connected) process.once("disconnect", () => leaving.abort());
    else if (process.send) leaving.abort();
    return leaving.signal;
}

//  Does what --check and --apply ask for, and returns whether that has succeeded. A plain worker
//  does not load their modules.
async function deploy({ url, name, check, apply, appliesFirst, endpoint, keyFile }) {
    //  The work goes on when the reader of the output has left, as head does
    process.stdout.on("error", (error) => {
        if (error.code !== "EPIPE") throw error;
    });
    const handler = await loadApp(url, name);
    const { Client } = await import("../client/client.mjs");
    let client;
    try {
        const { settings, ...app } = handler[DECLARED]();
        if (appliesFirst && endpoint && (settings.keyFile || (settings.endpoint || endpoint) !== endpoint))
            throw new Refused("the app has an endpoint or a key file of its own, so its functions " +
                `would not push to ${endpoint}: leave both out, and set STINT_BROKER and ` +
                "STINT_KEY_FILE where it is deployed");
        client = new Client(endpoint ?? settings.endpoint,
            { keyFile: keyFile ?? settings.keyFile, timeout: settings.timeout, log: settings.log });
        if (check && !await (await import("./check.mjs")).checkGroup(client, app)) return false;
        if (apply || appliesFirst) await (await import("./apply.mjs")).applySchedules(client, app, apply);
        return true;
    } catch (error) {
        if (!(error instanceof Refused || error instanceof TimedOut)) throw error;
        console.error(`stint: ${show(error.message)}`);
        return false;
    } finally {
        await client?.close();
    }
}

//  Awaits what precedes a worker. An import may never end, so the signal ends the process.
async function prepare(work, signal) {
    const quit = () => process.exit();
    signal.addEventListener("abort", quit);
    return work().finally(() => signal.removeEventListener("abort", quit));
}

async function runHere({ url, name, own, endpoint, keyFile }, signal) {
    const handler = await prepare(() => loadApp(url, name), signal);
    const { group, ...app } = handler[SERVING]();
    await serve(group, handler, { ...app, ...own, signal,
        endpoint: endpoint ?? app.endpoint, keyFile: keyFile ?? app.keyFile });
}

async function runProcesses({ url, name, own, endpoint, keyFile }, signal) {
    const [{ worker, renewal }, log] = [readSettings(own), console];
    const settings = { ...worker, endpoint, keyFile };
    await work(new Processes(url, settings, { app: { name }, renewal, log }), worker, { signal, log });
}

//  Returns the exit status. The variables direct the pushes of the handlers to the same broker.
async function run(command) {
    if (command.endpoint) process.env.STINT_BROKER = command.endpoint;
    if (command.keyFile) process.env.STINT_KEY_FILE = command.keyFile;
    if (command.check || command.apply) return await deploy(command) ? 0 : FAILURE;
    const signal = watchParent();
    if (signal.aborted) return 0;
    if (!command.processes) installCapture();
    if (command.appliesFirst && !await prepare(() => deploy(command), signal)) return FAILURE;
    await (command.processes ? runProcesses : runHere)(command, signal);
    return 0;
}

//  Returns the exit status.
export async function main(args) {
    if (args.includes("--help") || args.includes("-h")) {
        console.log(HELP);
        return 0;
    }
    let command;
    try {
        command = readArguments(args);
        const copy = findCopy(command.url);
        if (copy !== import.meta.url) return import(copy).then((own) => own.main(args));
        if (!command.reload) Object.assign(command.own, takeSettings());
        if (command.reload || !(command.check || command.apply)) readSettings(command.own);
    } catch ({ message }) {
        console.error(`stint-node: ${show(message)}`);
        return USAGE;
    }
    try {
        if (!command.reload) return await run(command);
        const program = fileURLToPath(new URL("../../stint-node.mjs", import.meta.url));
        await supervise(program, args.filter((word) => word !== "--reload")
            .map((word) => (word === "--apply" ? APPLY_FIRST : word)));
        return 0;
    } catch (error) {
        if (error instanceof SyntaxError) throw error; //  Only Node can print its line
        const isPlain = error instanceof Refused;
        console.error("stint-node:", isPlain ? show(error.message) : showThrown(error));
        return FAILURE;
    }
}
