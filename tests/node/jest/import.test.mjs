//  Tests the package in Jest's mode for ES modules (e2e_node.sh)
//  SPDX-License-Identifier: MPL-2.0

import { createRequire } from "node:module";

import { expect, jest, test } from "@jest/globals";
import * as stint from "stint";
import { instrument } from "stint/opentelemetry";

import orders from "./orders.cjs";

const require = createRequire(import.meta.url);

test("import and require return one copy of the package", async () => {
    expect({ ...stint }).toStrictEqual(require("stint"));
    expect(instrument).toBe(require("stint/opentelemetry").instrument);
    jest.useFakeTimers();
    const place = stint.inPlace();
    expect(await (await orders.order.push("visa")).wait()).toStrictEqual([{ card: "visa" }]);
    place.close();
});
