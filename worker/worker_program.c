//  worker_program: the program of a worker, as the command line of stint-worker names it
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/fill.h"
#include "worker/worker_options.h"
#include <stdio.h>
#include <string.h>

//  Returns true for --coproc, which may be abbreviated to --co.

static bool
s_is_resident (const char *word)
{
    size_t size = strlen (word);
    return size >= strlen ("--co") && strncmp ("--coproc", word, size) == 0;
}

//  No command line begins with a dash, so an option after --coproc is not its value.

int
worker_program_find (int argc, char **argv)
{
    int end = 1;
    while (end < argc && strcmp (argv [end], WORKER_PROGRAM_FOLLOWS) != 0)
        end++;
    for (int at = 1; at < end && end < argc; at++) {
        if (!s_is_resident (argv [at]) || argv [at + 1][0] != '-')
            continue;
        char *word = argv [at];
        memmove (&argv [at], &argv [at + 1], (size_t) (end - 1 - at) * sizeof *argv);
        argv [end - 1] = word;
        return end + 1;
    }
    return 0;
}

//  Returns an error text if the options contradict each other, or null.

static const char *
s_find_contradiction (const worker_options_t *self, bool resident)
{
    const stint_config_t *config = self->config;
    if (resident && stint_config_given (config, "worker/results"))
        return "--results cannot be used with --coproc; let the program return a file name";
    if (resident && stint_config_given (config, "worker/data"))
        return "--data cannot be used with --coproc, because a piece is sent on standard "
               "input";
    if (!resident && stint_config_boolean (config, "worker/lines"))
        return "--lines requires --coproc";
    if (!resident && self->run.meta)
        return "--with-meta requires --coproc; other programs find metadata in $STINT_META";
    if (self->run.csv && (self->run.shell || resident))
        return "--csv is for -- PROGRAM with {1}, {2} and so on in its arguments";
    return NULL;
}

const char *
worker_program_read (worker_options_t *self, char *const *rest)
{
    const char *once = stint_config_text (self->config, "worker/exec");
    const char *resident = stint_config_text (self->config, "worker/coproc");
    bool follows = resident && strcmp (resident, WORKER_PROGRAM_FOLLOWS) == 0;
    self->run.shell = once ? once : follows ? NULL : resident;
    self->run.argv = self->run.shell ? NULL : rest;
    self->run.meta = stint_config_boolean (self->config, "worker/with-meta");
    self->run.csv = stint_config_boolean (self->config, "worker/csv");
    if (resident)
        self->run.manner =
            stint_config_boolean (self->config, "worker/lines") ? EXEC_LINES : EXEC_FRAMES;
    if (self->run.shell && *self->run.shell == '-')
        return "--exec and --coproc need a command line: --exec 'tr a-z A-Z'; for a "
               "program "
               "with its arguments: -- tr a-z A-Z, or --coproc -- PROGRAM";
    if ((once && resident) || (self->run.shell && *rest))
        return "--exec, --coproc and \"--\" are mutually exclusive";
    const char *wrong = s_find_contradiction (self, resident);
    if (wrong || self->run.shell)
        return wrong;
    if (!*rest)
        return "nothing to run; add --exec 'SHELL', -- PROGRAM or --post URL";
    if (fill_find (*rest, self->run.csv) == FILL_PAYLOAD)
        return "{} stands for an argument, never for the program itself";
    for (size_t index = 1; resident && rest [index]; index++) {
        if (fill_find (rest [index], self->run.csv) == FILL_PAYLOAD)
            return "{} cannot be used with --coproc, which sends payloads on standard "
                   "input";
    }
    return NULL;
}

//  Warns of a placeholder in the line of --exec. It remains as it is, because other
//  programs have the same ones.

static void
s_warn_line (const char *line)
{
    size_t size = 0;
    const char *place = fill_place (line, &size);
    if (place && !strstr (line, "find") && !strstr (line, "xargs")
        && !strstr (line, "parallel"))
        fprintf (
            stderr,
            "stint-worker: %.*s is not replaced in a SHELL line, which reads the payload "
            "from standard input\n"
            "       as an argument: stint-worker GROUP -- PROGRAM %.*s\n",
            (int) size, place, (int) size, place);
}

//  Warns of the first text in braces that looks like a field of a row and is none.

static void
s_warn_unknown (const worker_options_t *self)
{
    size_t size = 0;
    const char *place = NULL;
    for (char *const *word = self->run.argv; *word && !place; word++)
        place = fill_unknown (*word, self->run.csv, &size);
    if (place)
        fprintf (stderr, "stint-worker: %.*s is passed to the program as it is; %s\n",
                 (int) size, place,
                 self->run.csv ? "the fields of a row are {1} {2} and so on"
                               : "with --csv it stands for a field of the payload");
}

//  In the program text of an interpreter, {} lets clients run commands on this machine.

void
worker_program_warn (const worker_options_t *self)
{
    if (self->run.shell) {
        s_warn_line (self->run.shell);
        return;
    }
    s_warn_unknown (self);
    const char *name = fill_code (self->run.argv, self->run.csv);
    if (name)
        fprintf (stderr,
                 "stint-worker: {} is in the program text of %s, so payloads can contain "
                 "commands\n"
                 "       safe: an argument of its own, as in: sh -c 'wc \"$1\"' sh {}\n",
                 name);
}
