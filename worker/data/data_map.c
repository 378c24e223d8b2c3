//  data_map: runs a program over a piece, and stores its output in sorted partitions
//  SPDX-License-Identifier: MPL-2.0

#include "common/containers/stint_memory.h"
#include "common/os/stint_children.h"
#include "common/os/stint_require.h"
#include "common/os/stint_write.h"
#include "worker/data/data_command.h"
#include "worker/data/pieces/data_records.h"
#include "worker/data/shuffle/shuffle_file.h"
#include "worker/data/shuffle/shuffle_options.h"
#include "worker/data/shuffle/shuffle_program.h"
#include "worker/data/shuffle/shuffle_records.h"
#include "worker/data/shuffle/shuffle_rows.h"
#include "worker/data/source/data_source.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LOCATION_SIZE (STINT_PIECE_LOCATION_MAX + 257)  //  Prefix, "/", name and a null

//  A thread that writes the records to the program, while the main thread reads the output.

typedef struct {
    stint_piece_t piece;           //  Piece whose records are written
    int file;                      //  Standard input of the program
    data_exit_t code;              //  How this has ended
    char fault [DATA_FAULT_SIZE];  //  Error message
} s_records_t;

static void *
s_write_records (void *argument)
{
    s_records_t *self = argument;
    self->code = data_records_write (&self->piece, self->file, self->fault);
    close (self->file);
    return NULL;
}

static int
s_fail (const char *fault)
{
    return data_fail (data_fault_exit (fault), "map: %s", fault);
}

//  Reads the output of the program up to its end, or until the feed has stopped.

static void
s_read_output (int output, shuffle_feed_t *feed)
{
    ssize_t size = 1;
    while (size != 0 && !feed->stopped) {
        size_t room;
        uint8_t *to = shuffle_feed_room (feed, &room);
        size = read (output, to, room);
        stint_require (size >= 0 || errno == EINTR, "read");
        if (size <= 0)
            continue;
        shuffle_feed_added (feed, (size_t) size);
        shuffle_pipe_pause (output, (size_t) size);
    }
}

//  Passes the output of the map program to the feed.

static int
s_run_program (const char *shell, s_records_t *records, shuffle_feed_t *feed)
{
    int output;
    pid_t process = 0;
    pthread_t thread;
    int why = shuffle_program_pipe (shell, &records->file, &output, &process);
    if (why != 0)
        return data_fail (DATA_LATER, "map: cannot start a program: %s", strerror (why));
    why = pthread_create (&thread, NULL, s_write_records, records);
    if (why != 0) {
        kill (process, SIGKILL);
        return data_fail (DATA_LATER, "map: cannot start a thread: %s", strerror (why));
    }
    s_read_output (output, feed);
    close (output);
    if (feed->stopped)  //  The program may not write any more, and would read on
        kill (process, SIGKILL);
    int code = stint_children_wait (process);
    pthread_join (thread, NULL);
    if (records->code != DATA_OK)
        return data_fail (records->code, "map: %s", records->fault);
    if (code != DATA_OK && !feed->stopped)
        data_fail (DATA_OK, "map: the program has ended with exit code %d", code);
    return feed->stopped ? DATA_OK : code;
}

//  Passes the output of the map program to the sorter.

static int
s_map_program (const char *shell, s_records_t *records, shuffle_sorter_t *sorter,
               char *fault)
{
    shuffle_feed_t feed = {.take = shuffle_sorter_add, .argument = sorter};
    uint64_t before = shuffle_sorter_count (sorter);
    int code = s_run_program (shell, records, &feed);
    if (shuffle_feed_end (&feed) || code != DATA_OK)
        return code;
    if (!feed.too_long)
        return s_fail (fault);
    return data_fail (DATA_INPUT,
                      "map: line %" PRIu64 " of the program's output is longer than 64 MiB",
                      shuffle_sorter_count (sorter) - before + 1);
}

//  Passes the records themselves to the sorter of `rows`.

static int
s_map_records (s_records_t *records, shuffle_rows_t rows)
{
    char what [DATA_FAULT_SIZE / 2];
    shuffle_feed_t feed = {.take = shuffle_rows_add, .argument = &rows};
    shuffle_records_t lines = {.piece = rows.piece,
                               .feed = &feed,
                               .head = &rows.head,
                               .folds = shuffle_rows_may_fold (&rows)};
    rows.doubtful = &lines.doubtful;
    records->code =
        data_records_copy_table (rows.piece, (char) rows.plan->key.tab, &rows.head,
                                 shuffle_records_take, &lines, records->fault);
    shuffle_records_end (&lines);
    //  After an error, the last line is incomplete
    feed.stopped |= lines.fault || records->code != DATA_OK;
    bool done = shuffle_feed_end (&feed);
    snprintf (what, sizeof what, ": %s", lines.fault ? lines.fault : "");
    if (lines.fault)
        shuffle_rows_fail (&rows, what);
    else if (feed.too_long)
        shuffle_rows_fail (&rows, shuffle_records_is_open (&lines)
                                      ? " has a quote that is not closed within 64 MiB"
                                      : " is longer than 64 MiB");
    shuffle_rows_clear (&rows);
    if (records->code != DATA_OK && !lines.fault)
        return data_fail (records->code, "map: %s", records->fault);
    return done ? DATA_OK : s_fail (rows.fault);
}

//  Returns the length of the first of several pieces, each of which is a line.

static size_t
s_first (const char *pieces)
{
    return strcspn (pieces, "\n");
}

static const char *
s_read_piece (const char *pieces, stint_piece_t *piece)
{
    return stint_piece_read ((stint_bytes_t){(const uint8_t *) pieces, s_first (pieces)},
                             piece);
}

//  Maps the pieces one after the other. The program runs for each of them.

static int
s_map_all (const shuffle_options_t *options, shuffle_sorter_t *sorter, FILE *notes,
           char *fault)
{
    bool several = strchr (options->piece, '\n') != NULL;
    int code = DATA_OK;
    for (const char *at = options->piece; code == DATA_OK && *at;) {
        s_records_t records = {.code = DATA_OK};
        size_t size = s_first (at);
        s_read_piece (at, &records.piece);
        data_variables_set (&records.piece);
        shuffle_rows_t rows = {&records.piece, &options->plan, sorter, fault,
                               .notes = notes};
        code = options->program ? s_map_program (options->program, &records, sorter, fault)
                                : s_map_records (&records, rows);
        if (code != DATA_OK && several)
            data_fail (DATA_OK, "map: this was in %.*s", (int) size, at);
        at += size + (at [size] == '\n');
    }
    data_variables_clear ();
    return code;
}

//  Returns an exit code, after an error message, if one of the pieces is not valid.

static int
s_check_pieces (const char *pieces)
{
    stint_piece_t piece;
    for (const char *at = pieces; at; at = strchr (at, '\n')) {
        at += at > pieces;
        const char *wrong = s_read_piece (at, &piece);
        if (wrong)
            return data_fail (DATA_USAGE, "map: \"%.*s\" is not a piece: %s",
                              (int) s_first (at), at, wrong);
    }
    return DATA_OK;
}

//  Writes the partitions to their location, and prints it with their sizes.

static int
s_store (const shuffle_options_t *options, shuffle_sorter_t *sorter, char *fault)
{
    char location [LOCATION_SIZE];
    const char *store = options->store;
    uint64_t *sizes = stint_make (options->plan.partitions, sizeof *sizes);
    snprintf (location, sizeof location, "%s%s%s", store,
              store [strlen (store) - 1] == '/' ? "" : "/", options->name);
    int file = shuffle_file_new (location, fault);
    bool done = file >= 0 && shuffle_sorter_write (sorter, file, sizes)
                && shuffle_file_store (file, location, false, fault);
    if (done) {
        fputs (location, stdout);
        for (uint32_t at = 0; at < options->plan.partitions; at++)
            printf ("%c%" PRIu64, at == 0 ? '\t' : ' ', sizes [at]);
        putchar ('\n');
    }
    free (sizes);
    stint_close (&file);
    if (done && fflush (stdout) != 0)
        return data_fail (DATA_LATER, "map: standard output: %s", strerror (errno));
    return done ? DATA_OK : s_fail (fault);
}

//  Maps and stores the pieces. Notes are printed only after a success, so that they do not
//  hide an error.

static int
s_run (shuffle_options_t *options)
{
    char fault [DATA_FAULT_SIZE];
    char *text = NULL;
    size_t size = 0;
    stint_piece_t piece;
    FILE *notes = stint_open_text (&text, &size);
    s_read_piece (options->piece, &piece);
    options->plan.skips = !options->program && piece.end_size == 1 && piece.end [0] == '\n';
    shuffle_program_order ();
    shuffle_sorter_t *sorter = shuffle_sorter_new (&options->plan, fault);
    int code = s_map_all (options, sorter, notes, fault);
    if (code == DATA_OK)
        code = s_store (options, sorter, fault);
    shuffle_sorter_destroy (&sorter);
    fclose (notes);
    if (code == DATA_OK)
        fputs (text, stderr);
    free (text);
    return code;
}

static int
s_on_map (int count, char **words)
{
    shuffle_options_t options;
    int code = shuffle_options_read ("map", count, words, &options);
    if (code >= 0)
        return code;
    if (!options.piece || !options.store || !options.name)
        return data_fail (DATA_USAGE, "map: --piece, --store and --name are necessary");
    if (strchr (options.name, '/'))
        return data_fail (DATA_USAGE, "map: --name \"%s\" has a \"/\"", options.name);
    code = s_check_pieces (options.piece);
    if (code != DATA_OK)
        return code;
    const char *wrong = stint_piece_check_location (stint_bytes_of (options.store));
    if (wrong)
        return data_fail (DATA_USAGE, "map: --store \"%s\": %s", options.store, wrong);
    return s_run (&options);
}

const data_command_t data_map = {"map", "OPTION...",
                                 "store the output of a program in sorted partitions", NULL,
                                 s_on_map};
