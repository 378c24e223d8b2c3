//  stopped: describes a paused or draining group, or a paused batch
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/stopped.h"

#include <stdio.h>

#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_cause.h"

char *
stopped_text (stint_bytes_t group, char *text)
{
    bool paused = answer_number (group, FIELD_PAUSED) > 0;
    bool draining = answer_number (group, FIELD_DRAINING) > 0;
    char value [280];
    char by [80];
    char reason [280];
    text [0] = 0;
    if (!paused && !draining)
        return text;
    answer_text (group, FIELD_PAUSED_BY, value, sizeof value);
    text_first_line (stint_bytes_of (value), 64, by, sizeof by);
    answer_text (group, FIELD_PAUSED_REASON, value, sizeof value);
    text_first_line (stint_bytes_of (value), 256, reason, sizeof reason);
    stint_words_t words = {.size = 0};
    stint_words_add (&words, paused ? "paused" : "");
    stint_words_add (&words, paused && draining ? ", " : "");
    stint_words_add (&words, draining ? "draining" : "");
    stint_cause_stopped (&words, by, 0, reason);
    snprintf (text, STOPPED_SIZE, "%s", words.text);
    return text;
}
