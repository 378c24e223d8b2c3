//  reduce_task: the tasks of a mapreduce, and their answers
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/reduce/reduce_task.h"

#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "common/containers/stint_memory.h"
#include "common/text/stint_note.h"
#include "common/text/stint_text.h"

#define WORDS_MAX 40  //  More words than a command of stint-data has

//  The scripts. The arguments are, in this order: $0 the step and the checksum, $1 the
//  place for files or "", $2 the folder of the run, and then the arguments of stint-data.

#define SCRIPT_BEGIN                                                                       \
    "printf '%s\\t%s\\t%s\\n' \"$0\" \"$STINT_SHARE_DIR\" \"$STINT_SHARE_URL\"\n"

static const char s_map_script [] =
    SCRIPT_BEGIN "place=${1:-$STINT_SHARE_DIR}/$2\n"
                 "[ -n \"$1$STINT_SHARE_DIR\" ] || {\n"
                 "    echo 'there is no place for the output of --map' >&2\n"
                 "    exit 78\n"
                 "}\n"
                 "[ ! -e \"$STINT_SHARE_DIR/.full\" ] || [ -n \"$1\" ] || {\n"
                 "    echo 'the disk space of --share is used up' >&2\n"
                 "    exit 75\n"
                 "}\n"
                 "shift 2\n"
                 "export " STINT_NOTE_HEADERS "=1\n"
                 "exec stint-data map --store \"$place\" \"$@\"\n";

//  A worker that does not answer soon is gone, and its files are made again.

#define SCRIPT_REDUCE                                                                      \
    SCRIPT_BEGIN "[ -n \"$1\" ] || {\n"                                                    \
                 "    export STINT_REMOTE_TRIES=2\n"                                       \
                 "    export STINT_REMOTE_STALL=\"${STINT_REMOTE_STALL:-10s}\"\n"          \
                 "}\n"

static const char s_reduce_script [] = SCRIPT_REDUCE "shift 2\n"
                                                     "exec stint-data reduce \"$@\"\n";

//  $3 is the name of a file for the output.

static const char s_file_script [] =
    SCRIPT_REDUCE "place=${1:-$STINT_SHARE_DIR}/$2/$3\n"
                  "shift 3\n"
                  "exec stint-data reduce --out \"$place\" \"$@\"\n";

//  $3 is the place of --out, where reduce_claim.c has stored the name of the run.

static const char s_named_script [] = SCRIPT_REDUCE
    "run=$(stint-data read \"0+* bytes $3/.stint-run\")\n"
    "[ $? != 75 ] || exit 75\n"
    "[ \"$run\" = \"$2\" ] || {\n"
    "    echo \"$3 is not the place of this run: all workers must see it,\" \\\n"
    "        'and no other run may use it' >&2\n"
    "    exit 78\n"
    "}\n"
    "shift 3\n"
    "exec stint-data reduce \"$@\"\n";

//  ---------------------------------------------------------------------------------
//  Tasks

stint_bytes_t
reduce_task_command (const char *const *words, size_t count, stint_bytes_t input)
{
    char *bytes = NULL;
    size_t size = 0;
    FILE *stream = stint_open_text (&bytes, &size);
    fprintf (stream, "%zu%c", count, 0);
    for (size_t at = 0; at < count; at++)
        fwrite (words [at], 1, strlen (words [at]) + 1, stream);
    if (input.size > 0)
        fwrite (input.data, 1, input.size, stream);
    fclose (stream);
    return (stint_bytes_t){(uint8_t *) bytes, size};
}

//  The words of a command, and memory for those that are numbers or names.

typedef struct {
    const char *words [WORDS_MAX];  //  The words
    size_t count;                   //  Number of words
    char texts [6][160];            //  Memory for written words
    size_t used;                    //  Number of `texts` in use
} s_words_t;

static void
s_add (s_words_t *self, const char *word)
{
    assert (self->count < WORDS_MAX);
    self->words [self->count++] = word;
}

//  Adds an option with its value, unless the value is null.

static void
s_add_option (s_words_t *self, const char *name, const char *value)
{
    if (!value)
        return;
    s_add (self, name);
    s_add (self, value);
}

static void
s_add_number (s_words_t *self, const char *name, uint64_t value)
{
    char *text = self->texts [self->used++];
    snprintf (text, sizeof self->texts [0], "%" PRIu64, value);
    s_add_option (self, name, text);
}

//  Begins the command with the words for both kinds of steps. `third` is the argument $3 of
//  the script, or null.

static void
s_begin (s_words_t *self, const reduce_terms_t *terms, reduce_step_t step,
         const char *script, const char *third)
{
    char *tag = self->texts [self->used++];
    snprintf (tag, sizeof self->texts [0], "%s %" PRIu32 " %08" PRIx32 "%s",
              step.kind == REDUCE_MAP ? "map" : "reduce", step.index, terms->sum,
              script == s_file_script ? " file" : "");
    const char *words [] = {
        "sh", "-c", script, tag, terms->shuffle ? terms->shuffle : "", terms->run};
    for (size_t at = 0; at < sizeof words / sizeof *words; at++)
        s_add (self, words [at]);
    if (third)
        s_add (self, third);
    if (terms->options->key >= 0)
        s_add_number (self, "--key", (uint64_t) terms->options->key);
    s_add_option (self, "--tab", terms->tab);
    if (terms->options->memory > 0)
        s_add_number (self, "--memory", (uint64_t) terms->options->memory);
    if (terms->options->count || terms->options->sum)
        s_add (self, terms->options->count ? "--count" : "--sum");
}

//  Copies pieces without the versions of their files: see stint_piece.h. The caller frees
//  the text.

static char *
s_copy_plain (const char *pieces)
{
    char *text = stint_copy (pieces);
    for (char *at = text; at; at = strchr (at, '\n')) {
        at += *at == '\n';
        char *end = at + strcspn (at, " ");
        char *version = memchr (at, '@', (size_t) (end - at));
        if (version)
            memmove (version, end, strlen (end) + 1);
    }
    return text;
}

static stint_bytes_t
s_write_map (const reduce_terms_t *terms, const reduce_piece_t *piece, reduce_step_t step,
             uint64_t number)
{
    s_words_t words = {.count = 0};
    s_begin (&words, terms, step, s_map_script, NULL);
    char *name = words.texts [words.used++];
    snprintf (name, sizeof words.texts [0], "m%" PRIu32 ".%" PRIu64, step.index, number);
    char *plain = terms->plain ? s_copy_plain (piece->text) : NULL;
    s_add_option (&words, "--piece", plain ? plain : piece->text);
    s_add_number (&words, "--partitions", terms->partitions);
    s_add_option (&words, "--name", name);
    s_add_option (&words, "--map",
                  piece->side == 2 ? terms->options->map2 : terms->options->map);
    s_add_option (&words, "--combine", terms->options->combine);
    stint_bytes_t payload =
        reduce_task_command (words.words, words.count, (stint_bytes_t){NULL, 0});
    free (plain);
    return payload;
}

static stint_bytes_t
s_write_reduce (const reduce_terms_t *terms, const reduce_work_t *work, reduce_step_t step,
                uint64_t number)
{
    s_words_t words = {.count = 0};
    char out [PATH_MAX + 64];
    char name [64];
    snprintf (name, sizeof name, "r%" PRIu32 ".%" PRIu64, step.index, number);
    if (terms->named)
        s_begin (&words, terms, step, s_named_script, terms->out);
    else if (terms->filed && !terms->out)
        s_begin (&words, terms, step, s_file_script, name);
    else
        s_begin (&words, terms, step, s_reduce_script, NULL);
    s_add_option (&words, "--reduce", terms->options->reduce);
    if (terms->named)
        snprintf (name, sizeof name, "part-%05" PRIu32, step.index);
    snprintf (out, sizeof out, "%s/%s", terms->out ? terms->out : "", name);
    s_add_option (&words, "--out", terms->out ? out : NULL);
    char *lines = NULL;
    size_t size = 0;
    FILE *stream = stint_open_text (&lines, &size);
    reduce_work_write (work, step.index, stream);
    fclose (stream);
    stint_bytes_t payload = reduce_task_command (words.words, words.count,
                                                 (stint_bytes_t){(uint8_t *) lines, size});
    free (lines);
    return payload;
}

stint_bytes_t
reduce_task_write (const reduce_terms_t *terms, const reduce_plan_t *plan,
                   const reduce_work_t *work, reduce_step_t step, uint64_t number)
{
    return step.kind == REDUCE_MAP
               ? s_write_map (terms, &plan->pieces [step.index], step, number)
               : s_write_reduce (terms, work, step, number);
}

//  Adds a text and its final null to a checksum (FNV-1a, http://www.isthe.com/chongo).

static void
s_sum (uint32_t *sum, const char *text)
{
    for (const char *at = text ? text : "-"; at; at = *at ? at + 1 : NULL)
        *sum = (*sum ^ (uint8_t) *at) * 16777619U;
}

uint32_t
reduce_task_sum (const reduce_plan_t *plan, const reduce_terms_t *terms)
{
    const reduce_options_t *options = terms->options;
    uint32_t sum = 2166136261U;
    char numbers [96];
    for (size_t at = 0; at < plan->count; at++) {
        char *text = s_copy_plain (plan->pieces [at].text);
        s_sum (&sum, text);
        free (text);
        s_sum (&sum, plan->pieces [at].side == 2 ? "2" : "1");
    }
    snprintf (numbers, sizeof numbers, "%d %d %" PRId64 " %" PRId64, options->count,
              options->sum, options->key, options->partitions);
    if (terms->changes)
        snprintf (numbers + strlen (numbers), 24, " %" PRIx64, terms->changes);
    const char *texts [] = {options->map,
                            options->map2,
                            options->reduce,
                            options->combine,
                            terms->tab,
                            numbers,
                            terms->named ? terms->out : NULL};
    for (size_t at = 0; at < sizeof texts / sizeof *texts; at++)
        s_sum (&sum, texts [at]);
    return sum;
}

//  ---------------------------------------------------------------------------------
//  Answers

//  Reads the first line. Sets the members for it, and removes it from the output.

static void
s_read_tag (reduce_answer_t *self)
{
    char tag [64];
    const uint8_t *end = memchr (self->output.data, '\n', self->output.size);
    const uint8_t *first =
        end ? memchr (self->output.data, '\t', (size_t) (end - self->output.data)) : NULL;
    const uint8_t *second =
        first ? memchr (first + 1, '\t', (size_t) (end - first) - 1) : NULL;
    if (!second)
        return;
    snprintf (tag, sizeof tag, "%.*s", (int) (first - self->output.data),
              (const char *) self->output.data);
    char *number = strchr (tag, ' ');
    char *sum = number ? strchr (number + 1, ' ') : NULL;
    if (!sum)
        return;
    self->step.kind = strncmp (tag, "map ", 4) == 0 ? REDUCE_MAP : REDUCE_REDUCE;
    self->step.index = (uint32_t) strtoul (number + 1, NULL, 10);
    self->sum = (uint32_t) strtoul (sum + 1, &sum, 16);
    self->filed = strcmp (sum, " file") == 0;
    self->folder = (stint_bytes_t){first + 1, (size_t) (second - first) - 1};
    self->url = (stint_bytes_t){second + 1, (size_t) (end - second) - 1};
    self->tagged = true;
    size_t line = (size_t) (end + 1 - self->output.data);
    self->output = stint_text_skip (self->output, line);
}

//  Collects the frames of one kind behind each other.

static stint_bytes_t
s_collect (reduce_answer_t *self, stint_bytes_t result, frames_status_t kind)
{
    frames_t frames = {.at = 0};
    frames_status_t status = FRAMES_OUTPUT;
    size_t from = self->bytes.size;
    while (status == FRAMES_OUTPUT || status == FRAMES_ERROR) {
        stint_bytes_t part = {NULL, 0};
        size_t before = frames.at;
        status = frames_next (&frames, result, &part, &self->code);
        if (status == kind)
            stint_write_raw (&self->bytes, part);
        result = stint_text_skip (result, frames.at - before);
    }
    self->whole = status == FRAMES_EXIT;
    return (stint_bytes_t){self->bytes.data + from, self->bytes.size - from};
}

void
reduce_answer_read (reduce_answer_t *self, stint_bytes_t result)
{
    stint_writer_t bytes = self->bytes;
    bytes.size = 0;
    stint_writer_reserve (&bytes, result.size + 1);
    *self = (reduce_answer_t){.bytes = bytes};
    self->output = s_collect (self, result, FRAMES_OUTPUT);
    self->error = s_collect (self, result, FRAMES_ERROR);
    s_read_tag (self);
}

stint_bytes_t
reduce_answer_place (const reduce_answer_t *self)
{
    stint_bytes_t rest = self->output;
    stint_bytes_t url = {NULL, 0};
    size_t folder = self->folder.size;
    if (folder > 0 && rest.size > folder && rest.data [folder] == '/'
        && memcmp (rest.data, self->folder.data, folder) == 0) {
        url = self->url;
        rest = stint_text_skip (rest, folder);
    }
    uint8_t *text = stint_resize (NULL, url.size + rest.size + 1);
    if (url.size > 0)
        memcpy (text, url.data, url.size);
    if (rest.size > 0)
        memcpy (text + url.size, rest.data, rest.size);
    return (stint_bytes_t){text, url.size + rest.size};
}

void
reduce_answer_clear (reduce_answer_t *self)
{
    stint_writer_clear (&self->bytes);
    *self = (reduce_answer_t){.code = 0};
}
