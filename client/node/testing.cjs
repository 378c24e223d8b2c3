//  testing: the entry of require ("stint/testing")
//  SPDX-License-Identifier: MPL-2.0

module.exports =
    require("./lib/jest.cjs").loadInJest("testing.mjs") ?? require("./testing.mjs");
