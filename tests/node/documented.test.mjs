//  Tests that everything public has a type and an example
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";

import * as stint from "../../client/node/stint.mjs";

const types = String(readFileSync(new URL("../../client/node/stint.d.mts", import.meta.url)));

const client = types.slice(types.indexOf("export class Client"), types.indexOf("LockOptions ext"));

//  Returns the comment before each declaration that matches.
const describe = (declaration, text = types) =>
    Array.from(text.matchAll(new RegExp(`/\\*\\*((?:(?!\\*/)[^])*)\\*/\\s+${declaration}`, "g")),
        ([, comment]) => comment);

for (const name of Object.keys(stint))
    test(`${name} is described`, () =>
        assert.equal(describe(`export (class|const|function) ${name}\\b`).length, 1));

for (const name of Object.getOwnPropertyNames(stint.Client.prototype))
    if (!["constructor", "endpoint", "close"].includes(name))
        test(`Client.${name} has an example`, () => {
            const comments = describe(`${name}(<T>)?\\(`, client);
            assert.ok(comments.length > 0, "it has no comment");
            for (const comment of comments) assert.match(comment, /@example/);
        });

test("a client shows neither its key nor its inner parts", () => {
    assert.deepEqual(Object.keys(new stint.Client("ipc:///nowhere/socket", { log: null })), []);
});
