//  Compiles only if TypeScript finds the types of the package in a CommonJS project
//  SPDX-License-Identifier: MPL-2.0

import { App, type Task } from "stint";
import { instrument } from "stint/opentelemetry";
import { privateBroker } from "stint/testing";

const add = new App("sums").function("add", (a: number, b: number) => a + b);

export const task: Promise<Task> = add.push(1, 2).then((handle) => handle.task);
export const endpoint: Promise<string> = privateBroker().then((broker) => broker.endpoint);
export const undo: () => void = instrument();

//  @ts-expect-error: a string is no number
add.push("1", 2);
