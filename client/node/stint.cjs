//  stint: the entry of require ("stint")
//  SPDX-License-Identifier: MPL-2.0

module.exports =
    require("./lib/jest.cjs").loadInJest("stint.mjs") ?? require("./stint.mjs");
