//  opentelemetry: the entry of require ("stint/opentelemetry")
//  SPDX-License-Identifier: MPL-2.0

module.exports =
    require("./lib/jest.cjs").loadInJest("opentelemetry.mjs") ?? require("./opentelemetry.mjs");
