//  reduce_failure: tells the user about failed steps of a mapreduce
//  SPDX-License-Identifier: MPL-2.0

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/reduce/reduce.h"
#include "client/cli/reduce/reduce_failure.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_piece.h"

#define NOTHING 127  //  Exit code of a shell that has not found a program
#define MISSING 66   //  Exit code of stint-data: there is no such file
#define CHANGED "has changed since it was split"         //  In an error of stint-data
#define ENDED ": the program has ended with exit code "  //  The same, of a failed program
#define INSIDE "map: this was in "  //  The same, followed by one of several pieces
#define ERROR_SHOWN 2000            //  Bytes of standard error in a message
#define OTHER_NUMBERS "\n       add up other numbers with a program: --reduce SHELL"

static bool
s_has (stint_bytes_t text, const char *part)
{
    return text.size > 0 && memmem (text.data, text.size, part, strlen (part));
}

//  Finds the piece of a map step. A task may have several small ones: it then ends its
//  errors with the one that has failed, and otherwise the first one is meant.

static void
s_find_piece (const reduce_t *self, reduce_step_t step, stint_bytes_t error,
              stint_piece_t *piece)
{
    const char *text = self->plan.pieces [step.index].text;
    const char *end = strchrnul (text, '\n');
    const char *found =
        error.size > 0 ? memmem (error.data, error.size, INSIDE, strlen (INSIDE)) : NULL;
    if (found) {
        const char *last = (const char *) error.data + error.size;
        text = found + strlen (INSIDE);
        end = memchr (text, '\n', (size_t) (last - text));
        end = end ? end : last;
    }
    const stint_bytes_t line = {(const uint8_t *) text, (size_t) (end - text)};
    if (stint_piece_read (line, piece) != NULL)
        *piece = (stint_piece_t){.size = STINT_PIECE_REST, .location = line};
    piece->version = (stint_piece_version_t){0};
}

//  Returns true if a file has other pieces, which precede or follow this one.

static bool
s_is_part (const reduce_t *self, reduce_step_t step, const stint_piece_t *piece)
{
    const reduce_piece_t *next = &self->plan.pieces [step.index + 1];
    const stint_bytes_t place = piece->location;
    return piece->from > 0
           || (step.index + 1 < self->plan.count
               && memmem (next->text, strcspn (next->text, "\n"), place.data, place.size));
}

//  Writes what a step processes, for messages: a partition, a file, or its bytes.

static const char *
s_name (const reduce_t *self, reduce_step_t step, stint_bytes_t error, char name [400])
{
    stint_piece_t piece;
    char file [300];
    if (step.kind == REDUCE_REDUCE) {
        snprintf (name, 400, "partition %" PRIu32, step.index);
        return name;
    }
    s_find_piece (self, step, error, &piece);
    text_first_line (piece.location, 250, file, sizeof file);
    if (piece.size == STINT_PIECE_REST || !s_is_part (self, step, &piece))
        snprintf (name, 400, "%s", file);
    else
        snprintf (name, 400, "bytes %" PRIu64 " to %" PRIu64 " of %s", piece.from,
                  piece.from + piece.size, file);
    return name;
}

//  Writes a word in quotes for a shell.

static void
s_quote (FILE *file, const char *word)
{
    fputc ('\'', file);
    for (; *word; word++)
        fputs (*word == '\'' ? "'\\''" : (char [2]){*word}, file);
    fputc ('\'', file);
}

//  Returns how to run the program of a step alone, or null if there is none. The caller
//  frees the text.

static char *
s_try (const reduce_t *self, reduce_step_t step, stint_bytes_t error)
{
    char *text = NULL;
    size_t size = 0;
    char line [STINT_PIECE_TEXT_SIZE];
    stint_piece_t piece;
    const reduce_options_t *options = self->options;
    if (step.kind == REDUCE_REDUCE)
        return options->reduce
                   ? strdup ("the same command without --reduce prints the lines "
                             "that the program gets")
                   : NULL;
    const char *map =
        self->plan.pieces [step.index].side == 2 ? options->map2 : options->map;
    if (!map)
        return NULL;
    s_find_piece (self, step, error, &piece);
    FILE *file = stint_open_text (&text, &size);
    fputs ("try it alone: stint-data feed ", file);
    s_quote (file, stint_piece_write (&piece, line));
    fputs (" --shell ", file);
    s_quote (file, map);
    fclose (file);
    return text;
}

//  Prints the end of a failed program's standard error, each line indented.

static void
s_print_error (stint_bytes_t error)
{
    char line [400];
    if (error.size > ERROR_SHOWN) {
        error.data += error.size - ERROR_SHOWN;
        error.size = ERROR_SHOWN;
        text_next_line (&error, line, sizeof line);
    }
    while (error.size > 0)
        fprintf (stderr, "       %s\n", text_next_line (&error, line, sizeof line));
}

//  Cuts the last lines that only repeat the exit code and the piece, and the newline at the
//  end.

static stint_bytes_t
s_shorten (stint_bytes_t error)
{
    bool repeats = true;
    while (repeats && error.size > 0) {
        while (error.size > 0 && error.data [error.size - 1] == '\n')
            error.size--;
        const uint8_t *end = error.size > 0 ? memrchr (error.data, '\n', error.size) : NULL;
        size_t before = end ? (size_t) (end - error.data) : 0;
        const stint_bytes_t last = {error.data + before, error.size - before};
        repeats = s_has (last, ENDED) || s_has (last, INSIDE);
        if (repeats)
            error.size = before;
    }
    return error;
}

//  Returns what may help if --sum finds no number. A map program gets the header itself.

static const char *
s_hint_header (const reduce_options_t *options)
{
    if (options->map)
        return "leave out a header: --records lines,header, and begin --map with: tail -n "
               "+2 |" OTHER_NUMBERS;
    if (options->records && strstr (options->records, ",header"))
        return "--sum adds up the last field; select another one with --map" OTHER_NUMBERS;
    return reduce_options_has_rows (options)
               ? "leave out a header: --records rows,header" OTHER_NUMBERS
               : "leave out a header: --records lines,header" OTHER_NUMBERS;
}

//  Returns what may help against the failure of a step, or null.

static const char *
s_hint (const reduce_t *self, reduce_kind_t kind, int code, stint_bytes_t error)
{
    if (code == NOTHING && s_has (error, "stint-data"))
        return "install stint on the machine of the worker: it needs stint-data";
    if (code == COMMAND_CONFIG && kind == REDUCE_MAP)
        return "name a folder that all workers see: --shuffle DIR\n"
               "       or start the workers with --share HOST:PORT";
    if (code == REDUCE_LATER && s_has (error, strerror (ENOSPC)))
        return "free disk space, or use another disk: --shuffle DIR for the output of the "
               "steps,\n       and TMPDIR, in the environment of the worker, for sorting";
    if (s_has (error, "does not end in a whole number") && self->options->sum)
        return s_hint_header (self->options);
    if (s_has (error, "{}") && kind == REDUCE_MAP)
        return "the program reads its piece from standard input; \"$STINT_FILE\" names the "
               "file";
    if (kind == REDUCE_MAP && code == 1 && error.size == 0)
        return "a program that finds nothing in its piece, such as grep, must end with 0, "
               "as in:\n       --map 'grep WORD || [ $? = 1 ]'";
    if (s_has (error, CHANGED) && !self->options->batch)
        return "repeat the command when the input no longer changes";
    if (kind == REDUCE_REDUCE || !s_has (error, "stint-data: map: "))
        return NULL;
    if (code == MISSING && s_has (error, strerror (EACCES)))
        return "the user of the workers must be allowed to read the input";
    if (code == MISSING && s_has (error, strerror (ENOENT)))
        return self->local ? "it was removed after this command had listed the input"
                           : "the workers must see the input under the same name as this "
                             "command";
    return NULL;
}

bool
reduce_is_older (const reduce_t *self, reduce_step_t step, int code, stint_bytes_t error)
{
    static const char refusal [] = "piece";
    return step.kind == REDUCE_MAP && code == COMMAND_USAGE
           && strpbrk (self->plan.pieces [step.index].text, "\n@")
           && memmem (error.data, error.size, refusal, sizeof refusal - 1)
           && !s_has (error, INSIDE);
}

void
reduce_fail_step (reduce_t *self, reduce_step_t step, int code, stint_bytes_t error)
{
    char name [400];
    char why [64] = "";
    char line [400] = "";
    s_name (self, step, error, name);
    char *alone = code > 0 ? s_try (self, step, error) : NULL;
    bool older = reduce_is_older (self, step, code, error);
    error = s_shorten (error);
    const char *hint = older ? "update stint on the machines of all workers"
                             : s_hint (self, step.kind, code, error);
    hint = hint ? hint : alone;
    bool single = self->call->json || !memchr (error.data, '\n', error.size);
    if (single && error.size > 0)
        text_error_line (error, 300, line, sizeof line);
    if (code > 128 && sigabbrev_np (code - 128))
        snprintf (why, sizeof why, "ended by SIG%s, ", sigabbrev_np (code - 128));
    else if (code >= 0)
        snprintf (why, sizeof why, "exit code %d, ", code);
    map_report_hide (self->report);
    self->code = command_fail (
        COMMAND_FAILED, single ? hint : NULL, "%s failed: %s (%sattempt %" PRIu32 ")%s%s",
        step.kind == REDUCE_MAP ? "map" : "reduce", name, why,
        self->trials [step.kind][step.index].tries, *line ? ": " : "", line);
    if (!single)
        s_print_error (error);
    if (!single && hint) {
        fputs ("       ", stderr);
        command_put_hint (stderr, hint);
        fputc ('\n', stderr);
    }
    free (alone);
    if (self->options->batch && s_has (error, CHANGED))
        self->code = reduce_fail_batch (self, "cannot continue with another input");
}

int
reduce_fail_batch (reduce_t *self, const char *why)
{
    char hint [320];
    const char *name = self->options->batch;
    snprintf (hint, sizeof hint,
              "start again: stint batch cancel %s/%s; stint batch drop %s/%s", self->group,
              name, self->group, name);
    self->differs = true;
    return command_fail (COMMAND_INPUT, hint, "batch %s/%s %s", self->group, name, why);
}

void
reduce_say_later (reduce_t *self, reduce_step_t step, stint_bytes_t error)
{
    char name [400];
    char line [400];
    s_name (self, step, error, name);
    text_error_line (s_shorten (error), 300, line, sizeof line);
    map_report_hide (self->report);
    command_notice (self->call, "%s: %s; trying again for a minute", name,
                    *line ? line : "exit code 75");
    self->later_said = true;
}
