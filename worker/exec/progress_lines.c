//  progress_lines: parses the lines in which a program reports its progress
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/progress_lines.h"
#include "common/proto/stint_wire.h"
#include "common/text/stint_text.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define READ_SIZE 4096  //  Size of a read
#define READS_A_TURN 16
#define EXIT_MAX 255  //  Highest exit code of a program

static bool
s_is_digit (char letter)
{
    return letter >= '0' && letter <= '9';
}

static const char *
s_skip_blanks (const char *at)
{
    return at + strspn (at, " \t");
}

//  Reads "40", "40.5" or "40.5 %" as thousandths, and ignores further decimals. Returns the
//  text behind the number, or null if the number is invalid.

static const char *
s_read_percent (const char *at, uint32_t *thousandths)
{
    uint32_t whole = 0;
    if (!s_is_digit (*at))
        return NULL;
    for (; s_is_digit (*at) && whole <= 100; at++)
        whole = whole * 10 + (uint32_t) (*at - '0');
    *thousandths = whole * 10;
    if (*at == '.' && s_is_digit (at [1])) {
        *thousandths += (uint32_t) (at [1] - '0');
        at += 1 + strspn (at + 1, "0123456789");
    }
    if (*s_skip_blanks (at) == '%')
        at = s_skip_blanks (at) + 1;
    bool ends = *at == 0 || *at == ' ' || *at == '\t';
    return ends && *thousandths <= STINT_NOTE_DONE ? at : NULL;
}

//  Parses a progress line. Returns the text of the progress line, or null if the line is
//  invalid.

static const char *
s_read_line (const char *line, uint32_t *thousandths)
{
    static const char word [] = "progress";
    const char *at = line + sizeof word - 1;
    if (strncmp (line, word, sizeof word - 1) != 0 || s_skip_blanks (at) == at)
        return NULL;
    at = s_read_percent (s_skip_blanks (at), thousandths);
    return at ? s_skip_blanks (at) : NULL;
}

//  Returns the exit code in a line such as "exit 3", or 0.

static uint64_t
s_read_exit (const char *line)
{
    static const char word [] = "exit ";
    uint64_t code = 0;
    bool valid =
        strncmp (line, word, sizeof word - 1) == 0
        && stint_text_number (stint_bytes_of (line + sizeof word - 1), EXIT_MAX, &code);
    return valid ? code : 0;
}

static void
s_copy (char *to, const char *from, size_t size)
{
    memcpy (to, from, size);
    to [size] = 0;
}

//  Parses "CODE NAME" of a failed step. Returns false if the text is something else.

static bool
s_read_step (progress_lines_t *self, const char *text)
{
    uint64_t code = 0;
    stint_bytes_t digits = {(const uint8_t *) text, strcspn (text, " ")};
    const char *name = s_skip_blanks (text + digits.size);
    if (!stint_text_number (digits, EXIT_MAX, &code)
        || (code > 0 && !stint_wire_name_valid (stint_bytes_of (name))))
        return false;
    self->has_steps = true;
    self->step_exit = (int) code;
    s_copy (self->step, name, strnlen (name, STINT_GROUP_MAX));
    self->said [0] = 0;
    return true;
}

//  Parses a line about a failed step. Returns false for any other line. The step that has
//  ended the program remains the reason.

static bool
s_read_failure (progress_lines_t *self)
{
    const size_t word = sizeof "step";
    if (strncmp (self->line, "step ", word) == 0)
        return self->exit > 0 || s_read_step (self, self->line + word);
    if (strncmp (self->line, "said ", word) != 0)
        return false;
    size_t size = strlen (self->said);
    for (const char *at = self->line + word;
         *at && !self->exit && size < STINT_STEP_TEXT_MAX; at++)
        self->said [size++] = (char) (*at == STINT_STEP_NEWLINE ? '\n' : *at);
    self->said [size] = 0;
    return true;
}

static void
s_end_line (progress_lines_t *self)
{
    if (self->size > 0 && self->line [self->size - 1] == '\r')
        self->size--;
    self->line [self->size] = 0;
    self->size = 0;
    if (!*s_skip_blanks (self->line) || s_read_failure (self))
        return;
    if (strcmp (self->line, "unstarted") == 0) {
        self->unstarted = true;
        return;
    }
    if (strcmp (self->line, "forked") == 0) {
        self->forked = true;
        return;
    }
    if (strcmp (self->line, STINT_STEP_HANDOVER) == 0) {
        self->handed_over = true;
        return;
    }
    if (strcmp (self->line, "stream") == 0) {
        self->streams = true;
        return;
    }
    uint64_t code = s_read_exit (self->line);
    if (code > 0) {
        self->exit = self->exit ? self->exit : code;
        return;
    }
    uint32_t thousandths = 0;
    const char *text = s_read_line (self->line, &thousandths);
    if (text) {
        self->fresh = true;
        self->done = thousandths;
        s_copy (self->text, text, stint_note_cut (stint_bytes_of (text)).size);
    }
    else if (!self->faulty) {
        self->faulty = true;
        s_copy (self->fault, self->line, strnlen (self->line, sizeof self->fault - 1));
    }
}

void
progress_lines_take (progress_lines_t *self, stint_bytes_t bytes)
{
    while (bytes.size > 0) {
        const uint8_t *end = memchr (bytes.data, '\n', bytes.size);
        size_t size = end ? (size_t) (end - bytes.data) : bytes.size;
        size_t room = PROGRESS_LINE_SIZE - 1 - self->size;
        size_t taken = size < room ? size : room;
        memcpy (self->line + self->size, bytes.data, taken);
        self->size += taken;
        if (!end)
            return;
        s_end_line (self);
        bytes = stint_text_skip (bytes, size + 1);
    }
}

bool
progress_lines_read (progress_lines_t *self, int descriptor)
{
    uint8_t bytes [READ_SIZE];
    for (int reads = 0; reads < READS_A_TURN; reads++) {
        ssize_t size = read (descriptor, bytes, sizeof bytes);
        if (size < 0)
            return errno == EAGAIN || errno == EINTR;
        if (size == 0)
            return false;
        progress_lines_take (self, (stint_bytes_t){bytes, (size_t) size});
    }
    return true;
}
