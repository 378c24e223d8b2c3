//  stint_note: limits of the progress that a running task reports
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_NOTE_H
#define STINT_NOTE_H

#include "common/stint.h"

#define STINT_NOTE_DONE 1000  //  Thousandths: the task is complete
#define STINT_NOTE_MAX 128    //  Bytes of the text

//  Returns at most the first `most` bytes of a text, cut between two characters of UTF-8.
//  `most` is at least 4. The returned bytes point into `text`.

static inline stint_bytes_t
stint_note_cut_to (stint_bytes_t text, size_t most)
{
    if (text.size <= most)
        return text;
    size_t size = most;
    while (size > most - 4 && (text.data [size] & 0xc0) == 0x80)
        size--;
    if ((text.data [size] & 0xc0) == 0x80)
        size = most;  //  The text is not valid UTF-8
    return (stint_bytes_t){text.data, size};
}

//  Returns the beginning of a text that fits into a progress report.

static inline stint_bytes_t
stint_note_cut (stint_bytes_t text)
{
    return stint_note_cut_to (text, STINT_NOTE_MAX);
}

#endif
