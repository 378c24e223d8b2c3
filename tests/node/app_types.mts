//  Uses the types of apps, for tsc --strict. A line behind @ts-expect-error must not compile.
//  SPDX-License-Identifier: MPL-2.0

import { App, current, inPlace, serve, type Handle, type State } from "../../client/node/stint.mjs";

//  Compiles only if both types are the same, so not for `any`.
type Same<One, Other> =
    (<T>() => T extends One ? 1 : 2) extends (<T>() => T extends Other ? 1 : 2) ? true : false;
const is = <Wanted,>() =>
    <T,>(value: T, ..._: Same<T, Wanted> extends true ? [] : [never]) => value;

const app = new App("shop", { endpoint: "ipc:///run/stint.sock", timeout: "5s" });
const add = app.function("add", (a: number, b: number) => a + b, { attempts: 3 });
const sum = app.function("sum", async (numbers: number[], start = 0) => numbers.length + start);
const user = app.function("user", async (id: number) => ({ id, since: new Date(), tags: ["a"] }));
const mail = app.function("mail", (letter: { to: string; copies?: number }) => {});
const image = app.function("image", () => Buffer.from("png"));
const store = app.function("store", (bytes: Buffer) => bytes.length);
const remind = app.function("remind", (when: Date) => when.getTime());
const resize = app.named<(file: string, width: number) => Promise<string>>("resize");

is<number>()(add(1, 2));
is<number>()(await (await add.push(1, 2)).wait({ timeout: "1m" }));
is<number>()(await (await sum.options({ delay: "5m", batch: "monday" }).push([1, 2])).wait());
is<{ id: number; since: string; tags: string[] }>()(await (await user.push(7)).wait());
is<Buffer>()(await (await image.push()).wait());
is<string>()(await (await resize.push("a.jpg", 100)).wait());
is<Handle<number>[]>()(await add.pushAll([[1, 2], [3, 4]]));
is<State>()(await app.handle(17).state());
is<string>()(await app.handle<string>(17).wait());
is<(number | null)[]>()(await app.results<number | null>("monday", { default: null }));
is<number>()((await current().inputs<number>())[0].value);
// @ts-expect-error: the check itself notices `any`
is<number>()(await app.handle(17).wait());

await app.named("anything").push(1, "two", { three: [add.prepare(1, 2)] });
await add.push(add.prepare(1, 2), await add.push(3, 4));
await sum.push([1, add.prepare(1, 2)], 5);
await mail.push({ to: resize.prepare("a.jpg", 1), copies: add.prepare(1, 2) });
await store.push(image.prepare());
await sum.options({ afterBatch: "monday", when: "any" }).push([]);
app.on("done", (handle, value) => console.log(handle.task, value))
    .once("dead", (handle, error) => is<State>()(error.results[0].state));
await app.serve({ slots: 4, offers: "v2" });
await serve("shop", app.handler);
is<State>()(inPlace(app).tasks[0].state);

// @ts-expect-error: an argument is missing
await add.push(1);
// @ts-expect-error: there is one too many
await add.push(1, 2, 3);
// @ts-expect-error: text is no number
await add.push(1, "2");
// @ts-expect-error: the same for many calls
await add.pushAll([[1, "2"]]);
// @ts-expect-error: the same for a function that has only a name and a type
await resize.push(100, "a.jpg");
// @ts-expect-error: the result of this call is text
await add.push(1, resize.prepare("a.jpg", 100));
// @ts-expect-error: the same for a handle
await add.push(1, await resize.push("a.jpg", 100));
// @ts-expect-error: the same inside of an array
await sum.push([resize.prepare("a.jpg", 100)]);
// @ts-expect-error: the push is not awaited
await add.push(1, add.push(1, 2));
// @ts-expect-error: a property is misspelt
await mail.push({ to: "ann", copys: 2 });
// @ts-expect-error: a Date would arrive as text
await remind.push(new Date());
// @ts-expect-error: JSON has no bytes
await store.push(Buffer.from("png"));
// @ts-expect-error: an option is misspelt
add.options({ attemps: 3 });
// @ts-expect-error: there is no such event
app.on("completed", () => {});
const sums: (number | null)[] =
    await current().children("sums", "shop", [add.prepare(1, 2)], { default: null });

const connect: () => Promise<number> = app.setup(async () => 7);
app.teardown(connect);
await app.serve({ setup: app.handler.setup, teardown: () => {} });
// @ts-expect-error: a set-up gets no arguments
app.setup((port: number) => port);

const measure = app.bulk("measure", async (texts: string[], signal) =>
    texts.map((text) => (signal.aborted ? new Error("late") : text.length)), { size: 8, attempts: 2 });
const insert = app.bulk("insert", (rows: { id: number }[]) => {}, { wait: "1s" });
is<number>()(await (await measure.options({ delay: "5m" }).push("one")).wait());
is<(number | Error)[]>()(await measure(["one", "two"]));
await insert.pushAll([[{ id: 1 }], [{ id: measure.prepare("two") }]]);
// @ts-expect-error: a task has one row
await measure.push(["one", "two"]);
// @ts-expect-error: the function returns one value for all rows
app.bulk("count", (rows: string[]) => rows.length);
