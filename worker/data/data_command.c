//  data_command: what the commands of stint-data share
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/data_command.h"

#include <stdio.h>
#include <string.h>

bool
data_help (const data_command_t *command, int count, char **words)
{
    if (count != 1 || (strcmp (words [0], "--help") != 0 && strcmp (words [0], "-h") != 0))
        return false;
    printf ("usage: stint-data %s %s\n\n  %s; see man stint-data\n", command->name,
            command->arguments, command->summary);
    printf ("\n    stint-data %s %s\n", command->name, command->example);
    return true;
}
