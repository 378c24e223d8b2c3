//  units: parses durations, sizes, rates and percentages, as common/text/stint_units.c does
//  SPDX-License-Identifier: MPL-2.0
//
//  Each function returns a number, or a bigint if a number would not be exact. It returns
//  undefined if the text is invalid, or if its value exceeds NUMBER_MAX.

const NUMBER_MAX = 2n ** 63n - 1n;
const NS_PER_MS = 1_000_000n;
const DURATION_PART = /(\d+)(?:\.(\d+))?(ms|[dhms])/g;
const DURATION = new RegExp(`^(0|(${DURATION_PART.source})+)$`);
const MILLISECONDS = { d: 86400_000n, h: 3600_000n, m: 60_000n, s: 1000n, ms: 1n };
const BYTES = { "": 1, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30, t: 2 ** 40,
    K: 2 ** 10, M: 2 ** 20, G: 2 ** 30, T: 2 ** 40 };
const PER_HOUR = { "/s": 3600, "/m": 60, "/h": 1 };

const divideUp = (number, divisor) => (number + divisor - 1n) / divisor;

function bounded(number) {
    if (number > NUMBER_MAX) return undefined;
    return number > Number.MAX_SAFE_INTEGER ? number : Number(number);
}

//  Returns the value of a whole number that is followed by one of the units.
function parse(text, units) {
    const [, digits, unit] = /^(\d+)(.*)$/.exec(text) ?? [];
    return Object.hasOwn(units, unit) ? bounded(BigInt(digits) * BigInt(units[unit])) : undefined;
}

//  Returns the milliseconds of "1h30m" or "1.5s", rounded up. Integers keep "1.1h" exact.
export function parseDuration(text) {
    if (!DURATION.test(text)) return undefined;
    let ns = 0n;
    for (const [, whole, decimals = "", unit] of text.matchAll(DURATION_PART)) {
        const scale = 10n ** BigInt(decimals.length);
        ns += divideUp(BigInt(whole + decimals) * MILLISECONDS[unit] * NS_PER_MS, scale);
    }
    return bounded(divideUp(ns, NS_PER_MS));
}

//  Returns the bytes of "4096" or "64M".
export const parseSize = (text) => parse(text, BYTES);

//  Returns the number per hour of "100/s".
export const parseRate = (text) => (text === "0" ? 0 : parse(text, PER_HOUR));

//  Returns the number of "20%" or "20".
export const parsePercent = (text) => parse(text, { "": 1, "%": 1 });

//  Returns the number of "1000".
export const parseCount = (text) => parse(text, { "": 1 });
