//  given: detects whether standard input is meant for this program
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/input/given.h"

#include <dirent.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATIENCE_MS 1000  //  Longest wait for a pipe that the parent process also holds

//  Returns true if this descriptor of the parent process refers to the file `wanted`. Sets
//  *known to false if the parent process may not be examined.

static bool
s_parent_has (const char *descriptor, const struct stat *wanted, bool *known)
{
    char path [300];
    struct stat there;
    snprintf (path, sizeof path, "/proc/%d/fd/%s", (int) getppid (), descriptor);
    *known = stat (path, &there) == 0;
    return *known && there.st_dev == wanted->st_dev && there.st_ino == wanted->st_ino;
}

//  Returns true if the parent process has also opened this pipe. That is so for a program
//  that runs stint and writes to its input, while a shell that runs "a | b" closes the pipe
//  itself.

static bool
s_parent_holds (const struct stat *wanted)
{
    char path [64];
    bool known;
    bool holds = false;
    snprintf (path, sizeof path, "/proc/%d/fd", (int) getppid ());
    DIR *folder = opendir (path);
    if (!folder)
        return true;
    for (const struct dirent *entry; !holds && (entry = readdir (folder));)
        holds = entry->d_name [0] != '.' && s_parent_has (entry->d_name, wanted, &known);
    closedir (folder);
    return holds;
}

given_t
given_input (void)
{
    struct stat input;
    struct pollfd item = {.fd = STDIN_FILENO, .events = POLLIN};
    if (fstat (STDIN_FILENO, &input) != 0
        || !(S_ISFIFO (input.st_mode) || S_ISREG (input.st_mode)))
        return GIVEN_NOTHING;
    bool known;
    if (s_parent_has ("0", &input, &known) || !known) {
        int size = 0;
        return ioctl (STDIN_FILENO, FIONREAD, &size) == 0 && size > 0 ? GIVEN_DOUBTFUL
                                                                      : GIVEN_NOTHING;
    }
    while (poll (&item, 1, PATIENCE_MS) == 0) {
        if (s_parent_holds (&input))
            return GIVEN_NOTHING;
    }
    return GIVEN_INPUT;
}
