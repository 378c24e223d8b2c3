//  zone: normalizes time zones and finds their rules, as client/library/stint_client_zone.c does
//  SPDX-License-Identifier: MPL-2.0

import { readFileSync } from "node:fs";

import { Refused } from "./errors.mjs";

const UTC = /^(?:UTC|GMT|Z) *$/i;
const OFFSET = /^(?:UTC|GMT|Z)? *([+-])(\d{1,2})(?::?(\d{2}))?(?::00?)*$/i;
const OFFSET_MAX = 14 * 60; //  Minutes
const NAME = /^[A-Za-z][\w/+-]{0,63}$/;
const RULE = /^([A-Za-z]{3,}|<[^>]+>)[+-]?\d([\d:]*|.*,.*)$/; //  The broker checks the details

//  Returns the POSIX rule of a zone, which is the last line of its file (RFC 9636). The broker has
//  no such files.
function findRule(name) {
    const folder = process.env.TZDIR || "/usr/share/zoneinfo";
    const unknown = (options) => new Refused(`there is no time zone ${name} in ${folder}; use a ` +
        "name such as Europe/Berlin, or an offset such as +01:00", { code: "invalid", ...options });
    if (!NAME.test(name)) throw unknown();
    let file;
    try {
        file = readFileSync(`${folder}/${name}`, "latin1");
    } catch (cause) {
        throw unknown({ cause });
    }
    const [, rule] = /^TZif.*\n([!-~]+)\n$/s.exec(file) ?? [];
    if (!rule) throw unknown();
    return rule;
}

//  Returns the fields of a request for a time zone: `zone`, and for a name also its `rule`.
//  "UTC+2" is two hours ahead of UTC, although POSIX reads it as behind.
export function readZone(zone) {
    if (!zone) return { zone };
    if (typeof zone !== "string")
        throw new TypeError(`the time zone is ${String(zone)}; it must be a string such as "CET"`);
    if (UTC.test(zone)) return { zone: "UTC" };
    const [, sign, hours, minutes = "00"] = OFFSET.exec(zone) ?? [];
    if (!sign) return RULE.test(zone) ? { zone } : { zone, rule: findRule(zone) };
    if (Number(minutes) > 59 || 60 * Number(hours) + Number(minutes) > OFFSET_MAX)
        throw new Refused(`the time zone ${zone} is not an offset from -14:00 to +14:00`,
            { code: "invalid" });
    return { zone: `${sign}${hours.padStart(2, "0")}:${minutes}` };
}
