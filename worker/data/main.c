//  stint-data: reads, splits and shuffles files, for the tasks of a worker
//  SPDX-License-Identifier: MPL-2.0

#include "common/containers/stint_memory.h"
#include "common/os/stint_process.h"
#include "common/stint.h"
#include "worker/data/data_command.h"

#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

static const data_command_t *const s_commands [] = {
    &data_read, &data_feed,   &data_list,  &data_plan, &data_put,
    &data_map,  &data_reduce, &data_share, &data_drop, &data_execute,
};

#define COMMANDS (sizeof s_commands / sizeof *s_commands)

//  Freed memory up to this size is kept for the next file. To return it to the kernel, and
//  to get it again, would take most of the time for a small file.
#define MEMORY_KEPT (4 << 20)

static void
s_print_help (void)
{
    puts ("usage: stint-data COMMAND [ARGUMENT...]\n\n"
          "Reads, splits and shuffles files. Workers run stint-data for tasks whose\n"
          "payload refers to a piece of a file.\n\n"
          "    stint-data list --split 64M /data/access.log\n"
          "    stint-data read '0+* lines /data/access.log'\n");
    for (size_t at = 0; at < COMMANDS; at++)
        printf ("  %-8s %s\n", s_commands [at]->name, s_commands [at]->summary);
    puts ("\n\"stint-data COMMAND --help\" shows the arguments of a command.");
}

//  Hides addresses in the list of processes, which every user of the machine can read. That
//  of a worker's temporary files is a secret, and so may be the query of a signed one.

static void
s_hide_addresses (int count, char **words)
{
    for (int at = 0; at < count; at++) {
        char *address = strstr (words [at], "://");
        if (!address)
            continue;
        char *copy = stint_copy (words [at]);
        memset (address, '*', strlen (address));
        words [at] = copy;
    }
}

int
main (int argc, char **argv)
{
    stint_process_guard_fds ();
    const char *name = argc > 1 ? argv [1] : "--help";
    if (strcmp (name, "--help") == 0 || strcmp (name, "-h") == 0) {
        s_print_help ();
        return argc > 1 ? DATA_OK : DATA_USAGE;
    }
    if (strcmp (name, "--version") == 0 || strcmp (name, "-V") == 0) {
        puts ("stint-data " STINT_VERSION);
        return DATA_OK;
    }
    signal (SIGPIPE, SIG_IGN);
    mallopt (M_MMAP_THRESHOLD, MEMORY_KEPT);
    mallopt (M_TRIM_THRESHOLD, MEMORY_KEPT);
    s_hide_addresses (argc - 2, argv + 2);
    for (size_t at = 0; at < COMMANDS; at++) {
        if (strcmp (name, s_commands [at]->name) == 0)
            return s_commands [at]->run (argc - 2, argv + 2);
    }
    return data_fail (DATA_USAGE, "there is no command \"%s\"; see stint-data --help",
                      name);
}
