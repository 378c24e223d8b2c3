//  key: reads key files, which are ZPL (ZeroMQ RFC 4): see common/net/stint_key.h
//  SPDX-License-Identifier: MPL-2.0

import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";

import { Refused } from "./errors.mjs";

const SETTING = /^ +([^\s=#]+) *= *(?:"([^"]*)"|'([^']*)'|([^"'# ][^#]*?)) *(?:#.*)?$/;
const HOME = /^(~|\$HOME|\$\{HOME\})(?=\/)/;
const CURVE_KEYS = ["broker-key", "public-key", "secret-key"];
const Z85 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" +
    ".-:+=^!/*?&<>()[]{}@%$#";

//  Returns the 32 octets of a CURVE key, or undefined if the text is invalid. Z85 (ZeroMQ RFC 32)
//  has five digits for four octets.
export function decodeKey(text) {
    const digits = Array.from(text, (letter) => Z85.indexOf(letter));
    if (digits.length !== 40 || digits.includes(-1)) return undefined;
    const bytes = Buffer.alloc(32);
    for (let at = 0; at < digits.length; at += 5) {
        const number = digits.slice(at, at + 5).reduce((sum, digit) => sum * 85 + digit);
        if (number > 0xffffffff) return undefined;
        bytes.writeUInt32BE(number, (at / 5) * 4);
    }
    return bytes;
}

//  Returns the text of a file in UTF-8, or in UTF-16 as PowerShell writes it.
function readText(file) {
    const literal = typeof file !== "string" || existsSync(file);
    const bytes = readFileSync(literal ? file : file.replace(HOME, () => homedir()));
    const marked = { feff: "utf-16be", fffe: "utf-16le" }[bytes.toString("hex", 0, 2)];
    const encoding = marked ?? ["utf-16be", "utf-16le"][bytes.indexOf(0)] ?? "utf-8";
    return new TextDecoder(encoding).decode(bytes);
}

//  Returns the texts of a key file by their names. A tcp endpoint needs all three CURVE keys. Over
//  ipc the public key is enough.
export function readKey(file, endpoint = "") {
    const lines = readText(file).split(/[\r\n]/).map((line) => SETTING.exec(line)).filter(Boolean);
    const key = Object.fromEntries(lines.map(([, name, ...values]) => [name, values.join("")]));
    const needed = endpoint.startsWith("tcp:") ? CURVE_KEYS : ["public-key"];
    const missing = needed.find((name) => !(name in key));
    if (missing) throw new Refused(`${file} is not a stint key file: it has no ${missing}`);
    const bad = CURVE_KEYS.find((name) => name in key && !decodeKey(key[name]));
    if (bad) throw new Refused(`${file} is not a stint key file: its ${bad} is not a CURVE key`);
    return key;
}
