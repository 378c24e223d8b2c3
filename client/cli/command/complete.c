//  complete: finds the words that can come next on a command line of stint
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/command/complete.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/call/command_find.h"
#include "client/cli/call/command_options.h"
#include "client/cli/top/top_table.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/pages.h"
#include "common/net/stint_probe.h"
#include "common/proto/stint_task_options.h"

#define ROWS_MAX 64        //  Most options of a command
#define TIMEOUT_MS 500     //  Default time-out for names from the broker
#define LINE_MAX_SIZE 512  //  Longest line of another program's help

//  The command line up to the word that is completed.

typedef struct {
    command_call_t *call;                   //  Has the broker to ask
    const char *word;                       //  Word to complete; may be empty
    const command_t *command;               //  Command; null: none so far
    const stint_option_t *rows [ROWS_MAX];  //  Options that are allowed here
    size_t count;                           //  Number of options
    char *const *words;                     //  Arguments of the command, without options
    int given;                              //  Number of these arguments
    bool program;                           //  The word belongs to a program to run
    bool unknown;                           //  There is no such command
} s_line_t;

static void
s_offer (const s_line_t *self, const char *word, const char *help)
{
    if (strncmp (word, self->word, strlen (self->word)) == 0)
        printf ("%s\t%s\n", word, help ? help : "");
}

//  ---------------------------------------------------------------------------------
//  Names that the broker knows

//  Returns true if a broker may answer. A user who has typed a tab does not wait for a
//  broker that is not there.

static bool
s_can_ask (command_call_t *call)
{
    if (!call->client && command_connect (call) != COMMAND_OK)
        return false;
    const char *address = call->endpoint.address;
    return strchr (address, ',') || stint_probe_connect (address) == 0;
}

//  Returns true if a name can be offered: names of workers can have any characters, and a
//  line break would begin another word.

static bool
s_is_line (const char *name)
{
    const char *at = name;
    while (*at && !iscntrl ((unsigned char) *at))
        at++;
    return *name && !*at;
}

static void
s_offer_names (const s_line_t *self, const char *command)
{
    static const struct {
        const char *command;  //  Command about such things
        const char *list;     //  Query for their list
        const char *key;      //  What their name is called there
    } lists [] = {{"batch", "batches", FIELD_NAME},
                  {"group", "groups", FIELD_GROUP},
                  {"lock", "locks", FIELD_LOCK},
                  {"schedule", "schedules", FIELD_SCHEDULE},
                  {"worker", "workers", FIELD_NAME}};
    size_t at = 0;
    const size_t count = sizeof lists / sizeof lists [0];
    while (at < count && strcmp (lists [at].command, command) != 0)
        at++;
    if (self->call->timeout_ms == 0)
        self->call->timeout_ms = TIMEOUT_MS;
    if (at == count || !s_can_ask (self->call))
        return;
    pages_t pages = {.client = self->call->client, .query = {.what = lists [at].list}};
    for (stint_bytes_t row; pages_row (&pages, &row);) {
        char name [256];
        if (s_is_line (answer_text (row, lists [at].key, name, sizeof name)))
            s_offer (self, name, "");
    }
}

static void
s_offer_commands (const s_line_t *self)
{
    for (const command_t *const *row = self->call->commands; *row; row++)
        s_offer (self, (*row)->name, (*row)->summary);
}

static void
s_offer_states (const s_line_t *self)
{
    for (int state = STINT_DELAYED; state <= STINT_BLOCKED; state++)
        s_offer (self, stint_state_name ((stint_state_t) state), "");
    const char *name = self->command ? self->command->name : "";
    if (strcmp (name, "ls") == 0 || strcmp (name, "cancel") == 0)
        s_offer (self, FIELD_RETRYING, "");
}

//  Offers each word of a text such as "auto|always".

static void
s_offer_choices (const s_line_t *self, const char *next)
{
    char choice [64];
    while (*next) {
        size_t size = strcspn (next, "|");
        snprintf (choice, sizeof choice, "%.*s", (int) size, next);
        s_offer (self, choice, "");
        next += size + (next [size] != 0);
    }
}

//  Offers the columns by which stint top can sort groups.

static void
s_offer_columns (const s_line_t *self)
{
    char name [32] = "name";
    s_offer (self, name, "");
    for (const top_column_t *column = top_groups.columns; column->head; column++) {
        size_t size = 0;
        for (; size < sizeof name - 1 && column->head [size]; size++)
            name [size] = (char) tolower ((unsigned char) column->head [size]);
        name [size] = 0;
        s_offer (self, name, "");
    }
}

//  Offers values for a name in capitals, as usage texts and options have them.

static void
s_offer_value (const s_line_t *self, const char *value, size_t size)
{
    static const char *const words [][2] = {
        {"FILE", ":files"},          {"PATH", ":files"},
        {"ARGUMENT", ":files"},      {"DIR", ":folders"},
        {"tmp|PATH", ":folders"},    {"PROGRAM", ":programs"},
        {"HOW", STINT_WHENS},        {"ROLE", "client|worker|operator|viewer"},
        {"SCOPE", "own|all"},        {"WAY", "skip|once|all"},
        {"WHAT", STINT_UNIQUE_THENS}};
    char name [32];
    snprintf (name, sizeof name, "%.*s", (int) size, value);
    for (size_t at = 0; at < sizeof words / sizeof words [0]; at++) {
        if (strcmp (name, words [at][0]) != 0)
            continue;
        if (*words [at][1] == ':')
            puts (words [at][1]);
        else
            s_offer_choices (self, words [at][1]);
    }
    if (strcmp (name, "GROUP") == 0 || strcmp (name, "GROUPS") == 0)
        s_offer_names (self, "group");
    else if (strcmp (name, "COLUMN") == 0)
        s_offer_columns (self);
    else if (strcmp (name, "STATE") == 0)
        s_offer_states (self);
    else if (strcmp (name, "COMMAND") == 0 && self->command
             && !self->command->options [0].rows)
        s_offer_commands (self);
    else if (strcmp (name, "COMMAND") == 0)
        puts (":programs");
    else if (strcmp (name, "NAME") == 0 && self->command
             && strcmp (self->command->name, "group") != 0)  //  There, a setting
        s_offer_names (self, self->command->name);
}

//  ---------------------------------------------------------------------------------
//  Arguments, by the usage text of the command

//  Returns the next word of a usage text, and moves *text behind it. Brackets only say that
//  an argument is optional. Returns no bytes at the end of the text.

static stint_bytes_t
s_next (const char **text)
{
    const char *start = *text + strspn (*text, " []");
    size_t size = strcspn (start, " []");
    *text = start + size;
    return (stint_bytes_t){(const uint8_t *) start, size};
}

//  Calls s_offer for each lower-case word of "pause|resume", and s_offer_value for names in
//  capitals. With `word`, only compares: returns true if it can stand there.

static bool
s_take_choice (const s_line_t *self, stint_bytes_t choice, const char *word)
{
    const char *next = (const char *) choice.data;
    const char *end = next + choice.size;
    bool fits = false;
    while (next < end) {
        const char *bar = memchr (next, '|', (size_t) (end - next));
        size_t size = (size_t) ((bar ? bar : end) - next);
        bool literal = islower ((unsigned char) *next) || *next == '-';
        char text [64];
        snprintf (text, sizeof text, "%.*s", (int) size, next);
        if (word)
            fits |= !literal || strcmp (text, word) == 0;
        else if (literal)
            s_offer (self, text, "");
        else
            s_offer_value (self, text, strcspn (text, ".="));
        next += size + 1;
    }
    return fits;
}

//  Offers what one alternative of a usage text has at the place of the current word, if the
//  words before it fit.

static void
s_try (const s_line_t *self, const char *usage)
{
    stint_bytes_t choice = {NULL, 0};
    for (int at = 0; at <= self->given; at++) {
        stint_bytes_t next = s_next (&usage);
        bool ends = next.size == 0 || (next.size == 1 && *next.data == '|');
        bool repeats =
            choice.size > 3 && memcmp (choice.data + choice.size - 3, "...", 3) == 0;
        if (ends && !repeats)
            return;
        if (!ends)
            choice = next;
        else
            usage = "";
        if (at == self->given)
            s_take_choice (self, choice, NULL);
        else if (!s_take_choice (self, choice, self->words [at]))
            return;
    }
}

static void
s_offer_arguments (const s_line_t *self)
{
    const char *usage = self->command->arguments;
    while (usage) {
        s_try (self, usage);
        usage = strstr (usage, " | ");
        usage = usage ? usage + 3 : NULL;
    }
}

//  ---------------------------------------------------------------------------------
//  Options

static void
s_add_options (s_line_t *self, const command_option_t *options)
{
    for (; options && options->row.flag && self->count < ROWS_MAX; options++)
        self->rows [self->count++] = &options->row;
}

static void
s_offer_options (const s_line_t *self)
{
    char flag [STINT_OPTION_NAME_MAX];
    for (size_t at = 0; at < self->count; at++) {
        snprintf (flag, sizeof flag, "--%s", self->rows [at]->flag);
        s_offer (self, flag, self->rows [at]->help);
    }
}

//  Offers the values of an option.

static void
s_offer_option_value (const s_line_t *self, const stint_option_t *option)
{
    if (option->choices)
        s_offer_choices (self, option->choices);
    else if (strcmp (option->flag, "batch") == 0)
        s_offer_names (self, "batch");
    else if (option->argument && strcmp (option->argument, "NAME") != 0)
        s_offer_value (self, option->argument, strlen (option->argument));
}

//  Returns the option that a word names, if it is one whose value follows as the next word.

static const stint_option_t *
s_open_option (const s_line_t *self, const char *word)
{
    for (size_t at = 0; at < self->count; at++) {
        const stint_option_t *row = self->rows [at];
        bool named =
            word [0] == '-' && word [1] == '-' && strcmp (word + 2, row->flag) == 0;
        bool lettered =
            word [0] == '-' && row->letter && word [1] == row->letter && !word [2];
        if ((named || lettered) && row->type != STINT_OPTION_BOOLEAN)
            return row;
    }
    return NULL;
}

//  Reads the words before the current one. Returns the option whose value is completed, or
//  null.

static const stint_option_t *
s_read (s_line_t *self, char **words, int count)
{
    const stint_option_t *open = NULL;
    int given = 0;
    bool program = false;  //  Behind "--", or behind the name of a program to run
    s_add_options (self, options_common);
    for (int at = 0; at < count; at++) {
        const char *word = words [at];
        if (strcmp (word, "=") == 0)  //  bash splits --group=mail
            continue;
        if (open && strcmp (open->flag, "broker") == 0)
            self->call->broker = word;
        if (open && strcmp (open->flag, "key-file") == 0)
            self->call->key_file = word;
        bool value = open != NULL;
        open = value || program ? NULL : s_open_option (self, word);
        program |= !value && strcmp (word, "--") == 0;
        if (value || open || (!program && word [0] == '-' && word [1]))
            continue;
        if (self->command) {
            words [given++] = words [at];
            program |= self->command->takes_program;
        }
        else if ((self->command = command_find (self->call->commands, word))) {
            for (size_t table = 0; table < COMMAND_TABLES; table++)
                s_add_options (self, self->command->options [table].rows);
        }
        else
            self->unknown = true;
    }
    self->words = words;
    self->given = given;
    self->program = program;
    return open;
}

//  ---------------------------------------------------------------------------------
//  Programs with a help text of their own

//  Reads a line such as "  -b, --broker ENDPOINT   endpoint of the broker". Offers the
//  option, or its value if it is the word before the current one.

static void
s_take_help (const s_line_t *self, const char *line, const char *before)
{
    char flag [64], value [64] = "";
    const char *start = strstr (line, "--");
    if (start != line + 6 || !isalpha ((unsigned char) start [2]))
        return;
    size_t size = strcspn (start, " \n");
    snprintf (flag, sizeof flag, "%.*s", (int) size, start);
    const char *rest = start + size;
    if (rest [0] == ' ' && isalpha ((unsigned char) rest [1]))
        snprintf (value, sizeof value, "%.*s", (int) strcspn (rest + 1, " \n"), rest + 1);
    if (*value && strcmp (before, flag) == 0)
        s_offer_value (self, value, strlen (value));
    else if (self->word [0] == '-')
        s_offer (self, flag, "");
}

//  Completes the command line of stint-data: a command from its help, and then files.

static void
s_complete_data (const s_line_t *self, int count)
{
    char line [LINE_MAX_SIZE];
    if (count > 2)
        puts (":files");
    while (count == 2 && fgets (line, sizeof line, stdin)) {
        char name [32];
        if (strncmp (line, "  ", 2) != 0 || !islower ((unsigned char) line [2]))
            continue;
        snprintf (name, sizeof name, "%.*s", (int) strcspn (line + 2, " \n"), line + 2);
        s_offer (self, name, "");
    }
}

static void
s_complete_other (const s_line_t *self, char *const *words, int count)
{
    char line [LINE_MAX_SIZE];
    const char *before = count > 2 ? words [count - 2] : "";
    bool program = false;
    for (int at = 1; at < count - 1; at++)
        program |= strcmp (words [at], "--") == 0;
    if (program)
        puts (strcmp (before, "--") == 0 ? ":programs" : ":files");
    while (!program && fgets (line, sizeof line, stdin))
        s_take_help (self, line, before);
    if (!program && strstr (words [0], "stint-worker") && self->word [0] != '-'
        && before [0] != '-')
        s_offer_names (self, "group");
}

void
complete_print (command_call_t *call, char *const *words, int count)
{
    if (count < 2)
        return;
    s_line_t line = {.call = call, .word = words [count - 1]};
    if (strcmp (line.word, "=") == 0)
        line.word = "";
    const char *slash = strrchr (words [0], '/');
    if (strcmp (slash ? slash + 1 : words [0], "stint-data") == 0) {
        s_complete_data (&line, count);
        return;
    }
    if (strcmp (slash ? slash + 1 : words [0], "stint") != 0) {
        s_complete_other (&line, words, count);
        return;
    }
    const stint_option_t *open = s_read (&line, (char **) words + 1, count - 2);
    if (open)
        s_offer_option_value (&line, open);
    else if (line.word [0] == '-' && !line.program)
        s_offer_options (&line);
    else if (line.command)
        s_offer_arguments (&line);
    else if (!line.unknown)
        s_offer_commands (&line);
}
