//  text: cuts text between characters, and keeps control characters as text in messages and logs
//  SPDX-License-Identifier: MPL-2.0

import { inspect } from "node:util";

//  Characters that affect a terminal or the order of text, as in common/os/stint_say.c
const HIDDEN = /[\p{Cc}\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/gu;
const NAMED = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

function escape(letter) {
    const digits = letter.charCodeAt(0).toString(16);
    return NAMED[letter] ?? (digits.length > 2 ? `\\u${digits}` : `\\x${digits.padStart(2, "0")}`);
}

//  Returns a text with escape sequences for invisible characters, except for the kept ones.
export const show = (text, kept = "") =>
    String(text).replace(HIDDEN, (letter) => (kept.includes(letter) ? letter : escape(letter)));

//  Returns what was thrown as an argument for a log: itself, or its text if that needs escapes.
export function showThrown(thrown) {
    try {
        const text = typeof thrown === "string" ? thrown : inspect(thrown);
        const shown = show(text, "\n\t");
        return shown === text ? thrown : shown;
    } catch {
        return "an object without a text";
    }
}

//  Returns the beginning of a text, with at most this length and no half of a surrogate pair.
export const head = (text, most) => text.slice(0, most).replace(/[\ud800-\udbff]$/, "");

//  Returns the beginning of a text as a buffer, with at most so many bytes of whole characters.
export function cut(text, most) {
    const bytes = Buffer.from(text);
    if (bytes.length <= most) return bytes;
    let end = most;
    while ((bytes[end] & 0xc0) === 0x80) end--;
    return bytes.subarray(0, end);
}
