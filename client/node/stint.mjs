//  stint: pushes tasks to a broker, collects their results, and runs functions for tasks
//  SPDX-License-Identifier: MPL-2.0
//
//      import { Client, serve } from "stint";
//      const client = new Client();              // of $STINT_BROKER, or of your own broker
//      const task = await client.push("resize", "photo.jpg"); // durable when it returns
//      console.log(String(await client.wait(task)));          // its result, or Failed
//      await serve("resize", (payload, signal) => ..., { slots: 4 });
//
//  App pushes and serves functions by name, and inPlace runs them in tests. README.md has an
//  introduction, and stint.d.mts describes everything.

import * as own from "./lib/exports.mjs";

//  Under Jest, `import` must return the same copy of the package as `require` (lib/jest.cjs).
export const {
    App, Cause, Client, Failed, Later, Payload, Refused, TimedOut, aroundAttempt, aroundPush,
    current, inPlace, serve,
} = import.meta.jest?.requireActual("./stint.cjs") ?? own;
