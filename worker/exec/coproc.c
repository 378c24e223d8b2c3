//  coproc: encodes tasks for a resident program, and parses its answers; pure
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/coproc.h"
#include "common/text/stint_text.h"
#include "common/text/stint_units.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SIZE_LARGEST 999999999999999999  //  Size of a result

static const struct {
    const char *word;   //  First word of an answer
    verdict_t verdict;  //  Meaning of the word
} s_words [] = {{"done", VERDICT_DONE},
                {"retry", VERDICT_RETRY},
                {"later", VERDICT_LATER},
                {"refuse", VERDICT_REFUSED}};

#define WORDS (sizeof s_words / sizeof s_words [0])

size_t
coproc_ask (const program_task_t *task, char text [COPROC_ASK_MAX])
{
    return (size_t) snprintf (
        text, COPROC_ASK_MAX, "%zu %" PRIu64 " %" PRIu32 " %" PRIu64 " %s\n",
        task->payload.size, task->id, task->attempt, task->fence, task->group);
}

static size_t
s_count_line_ends (stint_bytes_t bytes)
{
    size_t count = 0;
    while (count < bytes.size && bytes.data [count] == '\n')
        count++;
    return count;
}

bool
coproc_may_ignore (bool lines, stint_bytes_t bytes)
{
    return bytes.size == 0 || (!lines && s_count_line_ends (bytes) == bytes.size);
}

//  Returns true if a line, or the beginning of a line, can be an answer.

static bool
s_begins_well (stint_bytes_t line)
{
    for (size_t index = 0; index < WORDS; index++) {
        size_t size = strlen (s_words [index].word);
        if (memcmp (line.data, s_words [index].word, size < line.size ? size : line.size)
            == 0)
            return true;
    }
    return false;
}

//  Removes the first word of a line, and the blank after it. Returns the meaning of this
//  word, or 0 if the word is unknown.

static verdict_t
s_take_word (stint_bytes_t *line)
{
    for (size_t index = 0; index < WORDS; index++) {
        size_t size = strlen (s_words [index].word);
        if (line->size < size || memcmp (line->data, s_words [index].word, size) != 0
            || (line->size > size && line->data [size] != ' '))
            continue;
        *line = stint_text_skip (*line, size + (line->size > size));
        return s_words [index].verdict;
    }
    return 0;
}

//  Removes a duration from the beginning of a text, if there is one, and returns it.

static int64_t
s_take_delay (stint_bytes_t *text)
{
    char word [STINT_UNITS_SIZE] = "";
    size_t size = 0;
    while (size < text->size && text->data [size] != ' ')
        size++;
    int64_t delay_ms = 0;
    if (size >= sizeof word)
        return 0;
    memcpy (word, text->data, size);
    if (!stint_units_parse_duration (word, &delay_ms) || delay_ms == 0)
        return 0;
    *text = stint_text_skip (*text, size + (size < text->size));
    return delay_ms;
}

//  Parses the first line of an answer. Returns false if this line is invalid.

static bool
s_read_head (stint_bytes_t bytes, stint_bytes_t line, coproc_answer_t *answer)
{
    size_t behind = (size_t) (line.data - bytes.data) + line.size + 1;
    verdict_t verdict = s_take_word (&line);
    if (verdict == VERDICT_LATER)
        answer->delay_ms = s_take_delay (&line);
    answer->at = (size_t) (line.data - bytes.data);
    answer->size = line.size;
    if (verdict == VERDICT_DONE) {
        uint64_t size;
        answer->at = behind;
        if (!stint_text_number (line, SIZE_LARGEST, &size))
            return false;
        answer->size = size;
    }
    answer->verdict = verdict;
    return verdict != 0;
}

static coproc_state_t
s_wrong (coproc_answer_t *answer, size_t at, size_t size)
{
    *answer = (coproc_answer_t){.at = at, .size = size};
    return COPROC_WRONG;
}

//  Checks whether the answer is complete, and whether only empty lines, which are ignored,
//  follow it.

static coproc_state_t
s_end (bool lines, stint_bytes_t bytes, coproc_answer_t *answer)
{
    if (bytes.size - answer->at < answer->size)
        return COPROC_PART;
    size_t end = answer->at + answer->size;
    if (lines)
        end++;
    stint_bytes_t rest = stint_text_skip (bytes, end);
    return coproc_may_ignore (lines, rest) ? COPROC_WHOLE
                                           : s_wrong (answer, end, rest.size);
}

static coproc_state_t
s_read_line (stint_bytes_t bytes, size_t seen, coproc_answer_t *answer)
{
    const uint8_t *end = memchr (bytes.data + seen, '\n', bytes.size - seen);
    if (!end)
        return COPROC_PART;
    *answer =
        (coproc_answer_t){.verdict = VERDICT_DONE, .size = (size_t) (end - bytes.data)};
    return s_end (true, bytes, answer);
}

coproc_state_t
coproc_read (bool lines, stint_bytes_t bytes, size_t seen, coproc_answer_t *answer)
{
    if (bytes.size == seen)
        return COPROC_PART;
    if (lines)
        return s_read_line (bytes, seen, answer);
    if (!answer->verdict) {
        size_t begin = s_count_line_ends (bytes);
        if (begin == bytes.size)
            return COPROC_PART;
        stint_bytes_t line = stint_text_skip (bytes, begin);
        const uint8_t *end = memchr (line.data, '\n', line.size);
        if (!end && line.size <= VERDICT_TEXT_MAX && s_begins_well (line))
            return COPROC_PART;
        line.size = end ? (size_t) (end - line.data) : line.size;
        if (!end || !s_read_head (bytes, line, answer))
            return s_wrong (answer, begin, line.size);
    }
    return s_end (false, bytes, answer);
}
