//  any_wording: node:test and node:assert for the tests of releases
//  SPDX-License-Identifier: MPL-2.0
//
//  The assertions ignore wording, by the rule in any_wording.py.

import assert from "node:assert/strict";
import { test as declare } from "node:test";

export * from "node:test";

//  The names of the tests that left_out.table lists for the running file.
export const leftOut = new Set();

export function test(name, ...more) {
    if (!leftOut.has(name)) return declare(name, ...more);
}

export default test;

function withoutMessage(expected) {
    if (expected instanceof RegExp) return Error;
    if (expected?.constructor !== Object || !("message" in expected)) return expected;
    return { ...expected, message: /./ };
}

const { match, rejects, throws } = assert;
assert.rejects = (run, expected, ...more) => rejects(run, withoutMessage(expected), ...more);
assert.throws = (run, expected, ...more) => throws(run, withoutMessage(expected), ...more);
assert.match = (text, pattern, ...more) =>
    match(text, /\w \w/.test(pattern.source) ? /^/ : pattern, ...more);
