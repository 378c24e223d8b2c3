#!/usr/bin/env node
//  stint-node: runs the app of a module as a worker
//  SPDX-License-Identifier: MPL-2.0

import { main } from "./lib/worker/command.mjs";

//  Connections and timers of the app must not keep the process.
main(process.argv.slice(2)).then((status) => process.exit(status));
