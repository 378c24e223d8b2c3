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

export { App } from "./lib/app.mjs";
export { Client } from "./lib/client.mjs";
export { current } from "./lib/dispatch.mjs";
export { Failed, Later, Refused, TimedOut } from "./lib/errors.mjs";
export { aroundAttempt, aroundPush } from "./lib/hooks.mjs";
export { inPlace } from "./lib/in_place.mjs";
export { Payload } from "./lib/payload.mjs";
export { serve } from "./lib/worker/serve.mjs";
