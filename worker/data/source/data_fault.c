//  data_fault: error messages, with their exit codes
//  SPDX-License-Identifier: MPL-2.0
//
//  The last byte of a fault holds the exit code, behind the final null of the message.

#include "common/os/stint_say.h"
#include "worker/data/source/data_source.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

int
data_fail (data_exit_t code, const char *format, ...)
{
    char *text;
    va_list arguments;
    va_start (arguments, format);
    if (vasprintf (&text, format, arguments) < 0)
        abort ();
    va_end (arguments);
    stint_say ("stint-data: %s", text);
    free (text);
    return (int) code;
}

bool
data_fault (char *fault, data_exit_t code, const char *format, ...)
{
    va_list arguments;
    va_start (arguments, format);
    vsnprintf (fault, DATA_FAULT_SIZE - 1, format, arguments);
    va_end (arguments);
    for (char *at = fault; *at; at++) {
        if ((unsigned char) *at < ' ' || *at == 127)
            *at = ' ';
    }
    fault [DATA_FAULT_SIZE - 1] = (char) code;
    return false;
}

bool
data_fault_errno (char *fault, const char *path, int why)
{
    bool later = why == EIO || why == ESTALE || why == ENOSPC || why == EDQUOT
                 || why == EMFILE || why == ENFILE || why == ETIMEDOUT;
    return data_fault (fault, later ? DATA_LATER : DATA_MISSING, "%.800s: %s", path,
                       strerror (why));
}

const char *
data_shown (const char *location, char *shown)
{
    if (strncasecmp (location, "http", 4) != 0 || !strstr (location, "://")) {
        snprintf (shown, DATA_SHOWN_SIZE, "%s", location);
        return shown;
    }
    const char *host = strstr (location, "://") + 3;
    const char *at = memrchr (host, '@', strcspn (host, "/?#"));
    const char *rest = at ? at + 1 : host;
    snprintf (shown, DATA_SHOWN_SIZE, "%.*s%.*s%s", (int) (host - location), location,
              (int) strcspn (rest, "?#"), rest, strchr (rest, '?') ? "?..." : "");
    return shown;
}

data_exit_t
data_fault_exit (const char *fault)
{
    return (data_exit_t) fault [DATA_FAULT_SIZE - 1];
}
