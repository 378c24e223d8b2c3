//  values: what steps, checkpoints and messages contain: JSON, or bytes after a mark
//  SPDX-License-Identifier: MPL-2.0

import { toBytes } from "./bodies.mjs";
import { Refused } from "./errors.mjs";

const MARK = Buffer.from([0xff, 0x62]); //  Neither JSON nor text begins with it

//  Returns a value as it is recorded. Throws Refused if that is impossible: another attempt would
//  repeat the effect, and fail in the same way.
export function toRecord(value, what) {
    try {
        const isBytes = ArrayBuffer.isView(value);
        const body = isBytes ? Buffer.concat([MARK, toBytes(value)]) : JSON.stringify(value);
        return toBytes(body ?? null, what);
    } catch (error) {
        throw new Refused(`${what} cannot be recorded: ${error.message}`, { cause: error });
    }
}

//  Returns a recorded value, or undefined if it is empty. People and shell programs record text.
export function fromRecord(body) {
    if (body.length === 0) return undefined;
    if (body[0] === MARK[0] && body[1] === MARK[1]) return body.subarray(MARK.length);
    let text;
    try {
        text = new TextDecoder("utf-8", { fatal: true }).decode(body);
        return JSON.parse(text);
    } catch {
        return text ?? body;
    }
}

//  Returns a message. Text gets no quotes if it needs none, so that a script can compare it.
export function toMessage(value, what) {
    const plain = typeof value === "string" && toBytes(value, what);
    return plain && fromRecord(plain) === value ? plain : toRecord(value, what);
}
