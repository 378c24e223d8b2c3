//  stint_note: limits of the progress that a running task reports
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_NOTE_H
#define STINT_NOTE_H

#include "common/text/stint_text.h"

#define STINT_NOTE_DONE 1000  //  Thousandths: the task is complete
#define STINT_NOTE_MAX 128    //  Bytes of the text

//  Returns the beginning of a text that fits into a progress report.

static inline stint_bytes_t
stint_note_cut (stint_bytes_t text)
{
    return stint_text_head (text, STINT_NOTE_MAX);
}

#endif
