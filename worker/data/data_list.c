//  data_list: lists the pieces of files
//  SPDX-License-Identifier: MPL-2.0

#include "common/config/stint_arguments.h"
#include "common/os/stint_say.h"
#include "common/proto/stint_piece.h"
#include "worker/data/data_command.h"
#include "worker/data/pieces/data_format.h"
#include "worker/data/source/data_under.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PIECES_MAX 4000000          //  Limit of pieces: as many tasks as a broker holds
#define HOSTS_SIZE ((size_t) 4096)  //  Bytes of the hosts of a piece
#define SLACK 10  //  The last piece may be longer by a tenth, so that no tiny one follows

//  Clients that can read versions ask for them with a variable, and not with an option,
//  which an older stint-data at a worker would refuse.
#define VERSIONS "STINT_PIECE_VERSIONS"

static const stint_option_t s_options [] = {
    {.path = "split",
     .type = STINT_OPTION_SIZE,
     .initial = "64M",
     .minimum = 1,
     .flag = "split",
     .argument = "SIZE",
     .help = "piece size, in bytes of the stored file"},
    {.path = "records",
     .type = STINT_OPTION_TEXT,
     .initial = "lines",
     .flag = "records",
     .argument = "WORD",
     .help = "lines, rows (of CSV), end=HEX (records end in these bytes) or bytes; with "
             "\",header\", each piece begins with the first record of its file"},
};

typedef struct {
    stint_piece_t piece;           //  `records` of all pieces, and the current one
    uint64_t split;                //  Size of a piece
    uint64_t pieces;               //  Number of pieces so far
    uint64_t files;                //  Number of files of the current location
    const char *named;             //  The current location, as an absolute path or a URL
    data_under_t under;            //  Where the files must lie
    data_exit_t code;              //  Exit code of the first error, or DATA_OK
    char fault [DATA_FAULT_SIZE];  //  Its message
} s_list_t;

//  Checks that a location is under one of the roots. Returns false after an error.

static bool
s_check (s_list_t *self, const char *location)
{
    int file;
    self->code = data_under_check (&self->under, location, &file, self->fault);
    if (file >= 0 && self->code == DATA_OK)
        close (file);
    return self->code == DATA_OK;
}

//  Decides whether a file can be split, and sets its version, which all of its pieces name.
//  Returns false after an error, also if the file has no records.

static bool
s_look (s_list_t *self, const char *location, bool *can)
{
    const data_format_t *format = NULL;
    const char *versions = getenv (VERSIONS);
    bool bytes = self->piece.records == STINT_PIECE_BYTES;
    data_input_t *input = data_input_new (location, self->fault, &self->code);
    if (!input)
        return false;
    *can = true;
    if (!bytes && data_format_find (input, &format) && format)
        *can = data_format_check_content (input, format) && format->splits
               && format->splits (input);
    self->piece.version = *can && versions && *versions
                              ? data_source_version (input->source)
                              : (stint_piece_version_t){0};
    self->code = input->code;
    data_input_destroy (&input);
    return self->code == DATA_OK;
}

static void
s_print_pieces (s_list_t *self, const char *location, uint64_t size, const char *hosts)
{
    char text [STINT_PIECE_TEXT_SIZE];
    char picked [HOSTS_SIZE];
    stint_piece_t *piece = &self->piece;
    piece->location = (stint_bytes_t){(const uint8_t *) location, strlen (location)};
    for (piece->from = 0; piece->from < size; piece->from += piece->size) {
        uint64_t left = size - piece->from;
        bool last = left <= self->split || left - self->split <= self->split / SLACK;
        piece->size = last ? left : self->split;
        data_source_hosts (hosts, piece->from, piece->size, picked, sizeof picked);
        printf ("%s%s%s\n", stint_piece_write (piece, text), *picked ? "\t" : "", picked);
    }
}

static void
s_on_found (void *argument, const char *location, uint64_t size, const char *hosts)
{
    s_list_t *self = argument;
    uint64_t split = self->split;
    bool can = false;
    char shown [DATA_SHOWN_SIZE];
    if (self->code != DATA_OK || !s_check (self, location))
        return;
    self->files++;
    //  In a folder, a file of one piece is not opened: there may be very many
    bool alone = *location == '/' && strcmp (location, self->named) == 0;
    if ((size > split || alone) && !s_look (self, location, &can))
        return;
    if (size <= split)
        self->piece.version = (stint_piece_version_t){0};
    self->split = can ? split : size;
    self->pieces += size > 0 ? (size - 1) / self->split + 1 : 0;
    if (self->pieces > PIECES_MAX) {
        self->code = DATA_USAGE;
        data_fault (self->fault, DATA_USAGE,
                    "list: %s: there are more than %d pieces; choose a larger --split, "
                    "or join small files",
                    data_shown (location, shown), PIECES_MAX);
    }
    else
        s_print_pieces (self, location, size, hosts);
    self->split = split;
}

//  Writes the absolute form of a path, or copies a URL. Returns its size, which is larger
//  than a location may have if it does not fit, or 0 if the current folder is unknown.

static size_t
s_make_absolute (const char *word, char location [STINT_PIECE_LOCATION_MAX + 2])
{
    size_t room = STINT_PIECE_LOCATION_MAX + 2;
    if (!*word || *word == '/' || strstr (word, "://"))
        return (size_t) snprintf (location, room, "%s", word);
    if (!getcwd (location, STINT_PIECE_LOCATION_MAX))
        return 0;
    while (strncmp (word, "./", 2) == 0)
        word += 2 + strspn (word + 2, "/");
    size_t size = strlen (location);
    if (!*word || strcmp (word, ".") == 0)
        return size;
    return size
           + (size_t) snprintf (location + size, room - size, "%s%s", size > 1 ? "/" : "",
                                word);
}

//  Lists a location. Returns false after an error.

static bool
s_list (s_list_t *self, const char *word)
{
    char location [STINT_PIECE_LOCATION_MAX + 2];
    char shown [DATA_SHOWN_SIZE];
    size_t size = s_make_absolute (word, location);
    const char *wrong =
        stint_piece_check_location ((stint_bytes_t){(const uint8_t *) location, size});
    if (wrong)
        return data_fault (self->fault, DATA_USAGE, "list: \"%s\": %s",
                           stint_option_shown (word, strlen (word), shown), wrong);
    if (!s_check (self, location))
        return false;
    self->files = 0;
    self->named = location;
    if (!data_source_list (location, s_on_found, self, self->fault))
        return false;
    if (self->files == 0 && self->code == DATA_OK)
        stint_say ("stint-data: warning: %s: there are no files",
                   data_shown (location, shown));
    return self->code == DATA_OK;
}

//  Reads the options, and moves the locations to the beginning of the words. Returns their
//  number, or -1 after an error message.

static int
s_read_options (s_list_t *self, int count, char **words)
{
    const stint_option_t *const options [] = {&s_options [0], &s_options [1]};
    stint_arguments_t arguments = {
        .argv = words, .argc = count, .options = options, .count = 2};
    stint_argument_t found;
    int64_t size = 0;
    int locations = 0;
    while ((found = stint_arguments_next (&arguments)) != STINT_ARGUMENT_END) {
        const char *text = arguments.text;
        const char *wrong = found == STINT_ARGUMENT_WRONG ? text : NULL;
        char problem [STINT_OPTION_PROBLEM_MAX];
        if (found == STINT_ARGUMENT_WORD)
            words [locations++] = (char *) text;
        else if (!wrong && arguments.option == &s_options [0]) {
            wrong =
                stint_option_read (&s_options [0], text, &size, problem) ? NULL : problem;
            self->split = (uint64_t) size;
        }
        else if (!wrong && text
                 && !stint_piece_read_records (
                     (stint_bytes_t){(const uint8_t *) text, strlen (text)}, &self->piece))
            wrong =
                "--records must be lines, rows, bytes or end=HEX, with or without ,header";
        if (wrong) {
            data_fail (DATA_USAGE, "list: %s", wrong);
            return -1;
        }
    }
    while (arguments.at < count)
        words [locations++] = words [arguments.at++];
    return locations;
}

static int
s_on_list (int count, char **words)
{
    char *roots [DATA_UNDER_MAX];
    int taken;
    s_list_t self = {.split = (uint64_t) 64 << 20, .piece = {.end = "\n", .end_size = 1}};
    if (data_help (&data_list, count, words)) {
        putchar ('\n');
        for (size_t at = 0; at < 2; at++)
            stint_option_print_help (&s_options [at], s_options [at].initial, stdout);
        return DATA_OK;
    }
    const char *wrong = data_under_read (&self.under, roots, count, words, &taken);
    if (wrong)
        return data_fail (DATA_USAGE, "list: %s", wrong);
    words += taken;
    int locations = s_read_options (&self, count - taken, words);
    if (locations < 0)
        return DATA_USAGE;
    if (locations == 0)
        return data_fail (DATA_USAGE, "list: name a file, a folder or a URL");
    for (int at = 0; at < locations; at++) {
        if (!s_list (&self, words [at])) {
            fflush (stdout);
            return data_fail (data_fault_exit (self.fault), "%s", self.fault);
        }
    }
    if ((fflush (stdout) != 0 || ferror (stdout)) && errno != EPIPE)
        return data_fail (DATA_LATER, "standard output: %s", strerror (errno));
    return DATA_OK;
}

const data_command_t data_list = {
    "list", "[--under ROOT]... [--split SIZE] [--records WORD] LOCATION...",
    "list the pieces of files", "--split 64M /data/log", s_on_list};
