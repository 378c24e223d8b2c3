//  progress: converts what a handler reports about its progress, for the broker
//  SPDX-License-Identifier: MPL-2.0

import { cut } from "../text.mjs";

const NOTE_MOST = 128; //  Bytes

//  Returns as much of a text for people as the broker takes.
export const toNote = (text) => cut(text, NOTE_MOST);

//  Returns the thousandths that are done, and the note.
export function readProgress(done, text = "") {
    if (done >= 0 && done <= 1) return { done: Math.round(1000 * done), text: toNote(text) };
    throw new RangeError(`the progress is ${done}; it must be from 0 to 1`);
}
