//  The functions of the benchmark as an app of stint, its worker, and the calls of its client.
//  SPDX-License-Identifier: MPL-2.0

import { writeFileSync } from "node:fs";
import { App } from "stint";

const app = new App(process.env.BENCH_GROUP);
const functions = {
    mark: app.function("mark", () => writeFileSync(process.env.BENCH_MARKS, ".")),
    echo: app.function("echo", (number) => number),
};

export const connect = () => ({
    push: (name, ...args) => functions[name].push(...args),
    pushAll: (numbers) => functions.echo.pushAll(numbers.map((number) => [number])),
    results: (handles) => Promise.all(handles.map((handle) => handle.wait())),
    listen() {},
    wait: (handle) => handle.wait(),
});

if (process.argv[2] === "serve") app.serve({ slots: 4 });
