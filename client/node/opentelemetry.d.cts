//  The types of require ("stint/opentelemetry")
//  SPDX-License-Identifier: MPL-2.0

//  @ts-ignore: with "module": "node16", TypeScript assumes that require cannot load an ES module
export * from "./opentelemetry.mjs";
