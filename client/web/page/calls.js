//  calls: writes the payload of a function call as the call itself: welcome(2)
//  SPDX-License-Identifier: MPL-2.0

//  The payload may be cut off anywhere, and its numbers may be too large for JavaScript. So it is
//  read as tokens, which are shown as they were written.
const TOKEN = /"(?:[^"\\]|\\.)*"?|[[\]{}]|[^\s"[\]{},:]+/g;
const TOKENS_MAX = 400;
const CALL_MAX = 300; //  Characters
const CALL_FIELDS = ["function", "args", "kwargs", "inputs"];

function parsed(text) {
    try {
        return JSON.parse(text);
    } catch {
        return undefined;
    }
}

//  A string with its characters instead of escapes such as \u00e4
const unescaped = (token) => (token[0] === '"' && JSON.stringify(parsed(token))) || token;

//  Takes the members of an array or object from `tokens`, up to its end: [[name, value]...].
//  A value is a text, or has `open` and `members`.
function takeMembers(tokens, open) {
    const members = [];
    while (tokens.length > 0 && !"]}".includes(tokens[0])) {
        const name = open === "{" ? tokens.shift() : members.length;
        const first = tokens.shift();
        if (first === undefined) break;
        members.push([parsed(name), "[{".includes(first)
            ? { open: first, members: takeMembers(tokens, first) } : unescaped(first)]);
    }
    members.whole = tokens.shift() !== undefined;
    return members;
}

//  `inputs` names the tasks whose results replace values, by the paths of these values.
function valueText(value, path, inputs) {
    const input = inputs.get(path.join("\n"));
    if (input) return input > 0 ? `<result of task ${input}>` : "<result of an earlier task>";
    if (!value.members) return value;
    const { open, members } = value;
    const texts = members.map(([name, member]) => (open === "{" ? `${JSON.stringify(name)}: ` : "")
        + valueText(member, [...path, name], inputs));
    return open + texts.join(", ") + (!members.whole ? "" : open === "{" ? "}" : "]");
}

//  Returns the call in a payload, or undefined if it is none. `cut`: the end is missing.
export function callText(payload, cut) {
    if (!/^\s*\{/.test(payload) || (!cut && !parsed(payload))) return undefined;
    const members = takeMembers(payload.match(TOKEN).slice(1, TOKENS_MAX), "{");
    const fields = new Map(members);
    const name = /^"([\w.-]{1,64})"$/.exec(fields.get("function"))?.[1];
    if (!name || members.some(([field, value]) => !CALL_FIELDS.includes(field)
        || (field !== "function" && !value.members))) return undefined;
    const inputs = new Map([parsed(payload)?.inputs ?? []].flat()
        .filter((input) => Array.isArray(input) && input.every((one) => typeof one !== "object"))
        .map(([task, ...path]) => [path.join("\n"), Number(task)]));
    const texts = ["args", "kwargs"].flatMap((field) => (fields.get(field)?.members ?? []).map(
        ([key, value]) => (field === "args" ? "" : `${key}=`)
            + valueText(value, [field, key], inputs)));
    const call = [...`${name}(${texts.join(", ")}`];
    const whole = members.whole && call.length <= CALL_MAX;
    return call.slice(0, CALL_MAX).join("") + (whole ? ")" : "\u2026");
}
