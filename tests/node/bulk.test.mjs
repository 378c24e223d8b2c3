//  Tests how bulk functions are declared, and run in place. tests/python/test_bulk.py has workers.
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import test from "node:test";

import { App, Refused, inPlace } from "../../client/node/stint.mjs";

const double = (numbers) => numbers.map((number) => (number ? 2 * number : new Refused("zero")));

test("a test in place calls a bulk function with one row", async () => {
    const app = new App("sums");
    const twice = app.bulk("double", double, { size: 5, attempts: 2 });
    assert.deepEqual(twice([1, 2]), [2, 4]);
    const place = inPlace(app);
    try {
        assert.equal(await (await twice.push(twice.prepare(2))).wait(), 8);
        await assert.rejects((await twice.push(0)).wait(), /dead: zero/);
    } finally {
        place.close();
    }
});

test("mistakes with a bulk function are refused", () => {
    const app = new App("sums");
    for (const size of [0, 4097, 1.5])
        assert.throws(() => app.bulk("double", double, { size }), /from 1 to 4096/);
    assert.throws(() => app.bulk("double", double, { wait: "11s" }), /at most 10s/);
    assert.throws(() => app.bulk("double", { size: 5 }), /needs a function/);
    const twice = app.bulk("double", double);
    for (const args of [[], [1, 2]]) assert.throws(() => twice.prepare(...args), /has one row/);
});
