//  jest: loads the modules of this package under Jest, whose `require` cannot load ES modules
//  SPDX-License-Identifier: MPL-2.0
//
//  Each module becomes a function in the context of the test, so it shares the test's classes,
//  environment and console. Only the lines with `import` and `export` change, and all lines keep
//  their numbers. This is no general loader: the modules of the package have no cycles, no default
//  exports and no top-level await, and export only functions, classes and constants.
//
//  The modules are kept on the global object, so a test file has one copy of the package, also
//  after jest.resetModules. An app of a second copy would ignore inPlace, and push to a broker.

/* global globalThis */
"use strict";

const IMPORT = /^import (?:\* as )?([^;]+?) from (".+");/gm;
const FORWARD = /^export (\{[^}]+\}) from (".+");/gm;
const EXPORT = /^export ((?:async )?function\*?|class|const) (\w+|\[[^\]]+\]|\{[^}]+\})/gm;

//  Returns jest.requireActual, which ignores the mocks of a test, or undefined outside Jest.
function findRequire() {
    try {
        return require("@jest/globals").jest.requireActual;
    } catch { //  Jest provides this module, and it is missing or throws elsewhere
        return undefined;
    }
}

const requireActual = findRequire();

//  Returns the source of a function that runs a module, and returns its exports.
function translate(source) {
    const names = [];
    const declare = (line, kind, pattern) => {
        names.push(...pattern.match(/\w+/g));
        return `${kind} ${pattern}`;
    };
    const body = source
        .replace(FORWARD, "export const $1 = __import($2);")
        .replace(EXPORT, declare)
        .replace(IMPORT, (line, pattern, from) =>
            `const ${pattern.replaceAll(" as ", ": ")} = __import(${from});`)
        .replaceAll("import.meta", "__meta");
    return `(function (__import, __meta) { "use strict"; ${body}\nreturn { ${names} }; })`;
}

//  Returns the exports of the module with this absolute path.
function load(file) {
    const modules = (globalThis[Symbol.for(__filename)] ??= new Map());
    if (modules.has(file)) return modules.get(file);
    const { readFileSync } = requireActual("node:fs");
    const { resolve } = requireActual("node:path");
    const { href: url } = requireActual("node:url").pathToFileURL(file);
    const run = globalThis.eval(`${translate(readFileSync(file, "utf8"))}\n//# sourceURL=${url}`);
    const find = (name) => (name[0] === "." ? load(resolve(file, "..", name)) : requireActual(name));
    return modules.set(file, run(find, { url })).get(file);
}

//  Returns the exports of a module of the package, or undefined outside Jest.
exports.loadInJest = (file) =>
    requireActual && { ...load(requireActual("node:path").resolve(__dirname, "..", file)) };
