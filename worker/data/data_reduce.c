//  data_reduce: merges a partition from many files, and runs a program over it
//  SPDX-License-Identifier: MPL-2.0

#include "common/containers/stint_memory.h"
#include "common/os/stint_write.h"
#include "common/proto/stint_piece.h"
#include "common/text/stint_units.h"
#include "worker/data/data_command.h"
#include "worker/data/shuffle/shuffle_ahead.h"
#include "worker/data/shuffle/shuffle_fetch.h"
#include "worker/data/shuffle/shuffle_file.h"
#include "worker/data/shuffle/shuffle_join.h"
#include "worker/data/shuffle/shuffle_number.h"
#include "worker/data/shuffle/shuffle_options.h"
#include "worker/data/shuffle/shuffle_program.h"
#include "worker/data/source/data_source.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOST_SHOWN 10  //  Lost parts whose reasons are printed

static int
s_fail (const char *fault)
{
    return data_fail (data_fault_exit (fault), "reduce: %s", fault);
}

//  ---------------------------------------------------------------------------------
//  Input

//  The parts that standard input names.

typedef struct {
    shuffle_place_t *list;  //  The parts
    size_t count;           //  Their number
} s_places_t;

//  Reads the number in front of a blank, and moves the text behind it.

static bool
s_read_number (char **text, uint64_t *number)
{
    int64_t value = -1;
    char *word = strsep (text, " ");
    if (!*text || !stint_units_parse_count (word, &value) || value < 0)
        return false;
    *number = (uint64_t) value;
    return true;
}

//  Reads a line of standard input: SIDE FROM SIZE LOCATION.

static bool
s_read_place (char *line, shuffle_place_t *place)
{
    char *text = line;
    uint64_t side = 0;
    if (!s_read_number (&text, &side) || !s_read_number (&text, &place->from)
        || !s_read_number (&text, &place->size) || side < 1 || side > SHUFFLE_SIDES)
        return false;
    place->side = (size_t) side - 1;
    place->location = text;
    return !stint_piece_check_location (stint_bytes_of (text));
}

//  Reads which parts standard input names.

static int
s_read_places (s_places_t *places)
{
    char *line = NULL;
    size_t room = 0;
    int code = DATA_OK;
    while (code == DATA_OK && getline (&line, &room, stdin) > 0) {
        places->list = stint_grow (places->list, places->count, sizeof *places->list);
        shuffle_place_t *place = &places->list [places->count++];
        line [strcspn (line, "\n")] = '\0';
        bool valid = s_read_place (line, place);
        place->location = valid ? stint_copy (place->location) : NULL;
        if (!valid)
            code = data_fail (DATA_USAGE,
                              "reduce: line %zu of standard input is not SIDE FROM SIZE "
                              "LOCATION, as in: 1 0 4096 /data/x",
                              places->count);
    }
    if (code == DATA_OK && (ferror (stdin) || !feof (stdin)))
        code = data_fail (DATA_LATER, "reduce: standard input: %s", strerror (errno));
    free (line);
    return code;
}

//  Reads the next part.

static shuffle_fetched_t
s_fetch_next (const shuffle_key_t *key, const shuffle_place_t *place,
              shuffle_ahead_t *ahead, shuffle_fetch_t *fetch)
{
    const uint8_t *bytes = NULL;
    shuffle_fetched_t end;
    switch (shuffle_ahead_next (ahead, &bytes, fetch->fault)) {
        case SHUFFLE_AHEAD_READ:
            return shuffle_fetch_take (fetch, place->side, key, place->location, bytes,
                                       place->size);
        case SHUFFLE_AHEAD_LEFT:
            end = shuffle_fetch_add (fetch, place->side, key, place->location, place->from,
                                     place->size);
            if (end == SHUFFLE_LOST)
                shuffle_ahead_failed (ahead, place->location, fetch->fault);
            return end;
        case SHUFFLE_AHEAD_FAILED:
        default:
            return SHUFFLE_LOST;
    }
}

//  Reads all parts, and prints those that are lost.

static int
s_fetch (const shuffle_options_t *options, const s_places_t *places, shuffle_fetch_t *fetch)
{
    size_t lost = 0;
    size_t shown = 0;
    int code = DATA_OK;
    shuffle_ahead_t *ahead =
        shuffle_ahead_new (places->list, places->count, options->plan.memory / 8);
    for (size_t at = 0; at < places->count && code == DATA_OK; at++) {
        const shuffle_place_t *place = &places->list [at];
        shuffle_fetched_t end = s_fetch_next (&options->plan.key, place, ahead, fetch);
        if (end == SHUFFLE_FAILED)
            code = s_fail (fetch->fault);
        if (end != SHUFFLE_LOST)
            continue;
        printf ("lost %s\n", place->location);
        lost++;
        if (*fetch->fault && shown++ < LOST_SHOWN)
            data_fail (DATA_LOST, "reduce: lost: %s", fetch->fault);
    }
    shuffle_ahead_destroy (&ahead);
    return code == DATA_OK && lost > 0 ? DATA_LOST : code;
}

//  ---------------------------------------------------------------------------------
//  Output without a program

//  Collects lines, and writes them in large parts.

typedef struct {
    int file;                    //  Descriptor of the output
    size_t size;                 //  Bytes in the buffer
    int failure;                 //  errno of the first failed write, or 0
    uint8_t bytes [256 * 1024];  //  Buffer
} s_output_t;

static bool
s_flush (s_output_t *self)
{
    if (self->failure == 0)
        self->failure = stint_write (self->file, self->bytes, self->size);
    self->size = 0;
    return self->failure == 0;
}

static bool
s_write_line (void *argument, const uint8_t *line, size_t size)
{
    s_output_t *self = argument;
    if (self->size + size > sizeof self->bytes && !s_flush (self))
        return false;
    if (size > sizeof self->bytes) {
        self->failure = stint_write (self->file, line, size);
        return self->failure == 0;
    }
    memcpy (self->bytes + self->size, line, size);
    self->size += size;
    return true;
}

//  Adds a line to the sum of its key. Returns false if it has no number.

static bool
s_add_line (shuffle_total_t *total, const shuffle_key_t *key, shuffle_sum_t sum,
            const uint8_t *bytes, shuffle_line_t *line)
{
    int64_t number = 1;
    if (!key->numbered)
        shuffle_line_trim (bytes, line);
    if ((key->numbered || sum == SHUFFLE_SUM)
        && !shuffle_number_split (key, bytes, line, &number))
        return false;
    return shuffle_total_add (total, bytes, line->key, number);
}

//  Writes the merged lines, or the sums of their keys.

static int
s_write_merged (const shuffle_options_t *options, shuffle_fetch_t *fetch, int file)
{
    static s_output_t output;
    const shuffle_side_t *side = &fetch->side [0];
    shuffle_sum_t sum = options->plan.sum;
    shuffle_total_t total = {s_write_line, &output, .tab = options->plan.key.tab};
    shuffle_merge_t *merge = shuffle_merge_new (&side->key, side->parts, side->count);
    shuffle_line_t line;
    const uint8_t *bytes;
    bool done = true;
    output.file = file;
    while (done && (bytes = shuffle_merge_next (merge, &line)))
        done = sum == SHUFFLE_LINES ? s_write_line (&output, bytes, line.size + 1)
                                    : s_add_line (&total, &side->key, sum, bytes, &line);
    done = done && shuffle_total_end (&total) && s_flush (&output);
    int why = shuffle_merge_failure (merge);
    shuffle_merge_destroy (&merge);
    if (why != 0 || output.failure != 0)
        return data_fail (DATA_LATER, "reduce: %s: %s", why ? "temporary file" : "output",
                          strerror (why ? why : output.failure));
    if (total.overflow)
        return data_fail (DATA_INPUT, "reduce: a sum does not fit into 64 bits");
    return done ? DATA_OK
                : data_fail (DATA_INPUT,
                             "reduce: a line does not end in a whole number after its key");
}

//  ---------------------------------------------------------------------------------

static int
s_check (const shuffle_options_t *options, const shuffle_fetch_t *fetch)
{
    const char *program = options->program;
    if (fetch->side [1].count > 0 && (!program || !strstr (program, "{2}")))
        return data_fail (DATA_USAGE,
                          "reduce: there are two sides, so --reduce needs {1} and {2}, as "
                          "in: join {1} {2}");
    const shuffle_side_t *side = &fetch->side [0];
    if (options->plan.sum == SHUFFLE_SUM && side->count > 0 && !side->key.numbered
        && side->key.fields == 0)
        return data_fail (DATA_USAGE, "reduce: --sum needs a --key of at least one field");
    return DATA_OK;
}

//  Reduces all parts, and writes the output to `file`, or to standard output if it is -1.

static int
s_reduce (const shuffle_options_t *options, shuffle_fetch_t *fetch, int file)
{
    for (size_t side = 0; side < SHUFFLE_SIDES; side++) {
        if (!shuffle_fetch_shorten (fetch, side, options->plan.memory / 4))
            return s_fail (fetch->fault);
    }
    return options->program
               ? shuffle_join (options->program, fetch, file)
               : s_write_merged (options, fetch, file < 0 ? STDOUT_FILENO : file);
}

//  Stores the output, and prints its location and size.

static int
s_store (const char *location, int file, char *fault)
{
    struct stat about;
    if (fstat (file, &about) != 0 || !shuffle_file_store (file, location, true, fault))
        return s_fail (fault);
    printf ("%s\t%" PRIu64 "\n", location, (uint64_t) about.st_size);
    return DATA_OK;
}

static int
s_run (const shuffle_options_t *options, const s_places_t *places, shuffle_fetch_t *fetch)
{
    int file = -1;
    int code = s_fetch (options, places, fetch);
    if (code == DATA_OK)
        code = s_check (options, fetch);
    if (code == DATA_OK && options->out) {
        file = shuffle_file_new (options->out, fetch->fault);
        code = file < 0 ? s_fail (fetch->fault) : DATA_OK;
    }
    if (code == DATA_OK)
        code = s_reduce (options, fetch, file);
    if (code == DATA_OK && options->out)
        code = s_store (options->out, file, fetch->fault);
    stint_close (&file);
    return code;
}

static int
s_on_reduce (int count, char **words)
{
    char fault [DATA_FAULT_SIZE];
    shuffle_options_t options;
    shuffle_fetch_t fetch;
    int code = shuffle_options_read ("reduce", count, words, &options);
    if (code >= 0)
        return code;
    const char *wrong =
        options.out ? stint_piece_check_location (stint_bytes_of (options.out)) : NULL;
    if (wrong)
        return data_fail (DATA_USAGE, "reduce: --out \"%s\": %s", options.out, wrong);
    shuffle_program_order ();
    shuffle_fetch_init (&fetch, options.plan.memory / 2, fault);
    s_places_t places = {.count = 0};
    code = s_read_places (&places);
    if (code == DATA_OK)
        code = s_run (&options, &places, &fetch);
    shuffle_fetch_clear (&fetch);
    for (size_t at = 0; at < places.count; at++)
        free (places.list [at].location);
    free (places.list);
    if (fflush (stdout) != 0 && code == DATA_OK)
        code = data_fail (DATA_LATER, "reduce: standard output: %s", strerror (errno));
    return code;
}

const data_command_t data_reduce = {
    "reduce", "OPTION...", "merge a partition from many files and run a program on it",
    NULL, s_on_reduce};
