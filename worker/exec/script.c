//  script: why a script that exists cannot be started
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/script.h"
#include "common/os/stint_write.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

//  Reads the beginning of a file as a text. Returns false if there is none.

static bool
s_read (const char *path, const char *directory, char *text, size_t size)
{
    int folder = directory ? open (directory, O_PATH | O_CLOEXEC) : AT_FDCWD;
    int file = openat (folder, path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t length = file >= 0 ? read (file, text, size - 1) : 0;
    text [length > 0 ? length : 0] = 0;
    stint_close (&file);
    stint_close (&folder);
    return length > 0;
}

bool
script_is_faulty (const char *path, const char *directory, bool shell,
                  char text [SCRIPT_FAULT_MAX])
{
    char line [SCRIPT_FAULT_MAX];
    if (!strchr (path, '/') || !s_read (path, directory, line, sizeof line))
        return false;
    if (strncmp (line, "#!", 2) != 0) {
        snprintf (text, SCRIPT_FAULT_MAX, "it has no first line such as #!/bin/sh");
        return !shell && line [0] != 0x7f;  //  0x7f begins a program in machine code
    }
    line [strcspn (line, "\n")] = 0;
    if (strchr (line, '\r')) {
        snprintf (
            text, SCRIPT_FAULT_MAX,
            "its lines end as on Windows (CR LF); sed -i 's/\\r$//' FILE corrects them");
        return true;
    }
    char *name = line + 2 + strspn (line + 2, " \t");
    name [strcspn (name, " \t")] = 0;
    snprintf (text, SCRIPT_FAULT_MAX, "its first line names %.150s, which does not exist",
              name);
    return access (name, F_OK) != 0;
}
