//  worker_roots: reads --data, which says what files the tasks of a worker may name
//  SPDX-License-Identifier: MPL-2.0

#include "common/containers/stint_memory.h"
#include "common/proto/stint_need.h"
#include "worker/exec/pieces.h"
#include "worker/reader.h"
#include "worker/worker_options.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool
s_fail (const char *root, const char *why)
{
    fprintf (stderr, "stint-worker: --data \"%s\": %s\n", root, why);
    return false;
}

//  Checks the beginning of a URL. Secrets do not belong there, because the command line of
//  a process is public.

static bool
s_check_url (const char *root, const char *host)
{
    size_t size = strcspn (host, "/");
    if (memchr (host, '@', size))
        return s_fail (root, "leave out the user name; the worker takes its credentials "
                             "from its environment: man stint-worker");
    if (size == 0 || strpbrk (root, "?#\\ "))
        return s_fail (root, "as in: --data https://example.org/logs");
    return true;
}

//  Copies a root. A path becomes absolute, because programs may run in another directory.

static bool
s_take (const char *root, bool launched, char **taken)
{
    const char *mark = strstr (root, "://");
    if (mark && strncmp (root, "file://", 7) != 0) {
        *taken = s_check_url (root, mark + 3) ? stint_copy (root) : NULL;
        return *taken != NULL;
    }
    const char *path = mark ? mark + 3 : root;
    if (launched && *path != '/')
        return s_fail (root, "with --launch, the path must be absolute");
    char *here = *path == '/' ? stint_copy ("") : getcwd (NULL, 0);
    if (!here)
        return s_fail (root, "the working directory is unavailable; give an absolute path");
    *taken = stint_format ("%s%s%s", here, *path == '/' ? "" : "/", path);
    free (here);
    return launched || access (*taken, R_OK) == 0 || s_fail (root, strerrordesc_np (errno));
}

bool
worker_roots_read (const stint_config_t *config, bool launched, program_limits_t *limits)
{
    size_t count = stint_config_list_size (config, "worker/data");
    if (count == 0)
        return true;
    if (count > PIECES_ROOTS_MAX)
        return s_fail (stint_config_list_at (config, "worker/data", PIECES_ROOTS_MAX),
                       "there are more than 64 of them; name a common folder");
    char **roots = stint_make (count + 1, sizeof *roots);
    limits->roots = roots;
    for (size_t at = 0; at < count; at++) {
        if (!s_take (stint_config_list_at (config, "worker/data", at), launched,
                     &roots [at]))
            return false;
    }
    limits->reader = launched ? stint_copy (READER) : reader_find ();
    if (limits->reader)
        return true;
    fputs ("stint-worker: --data needs the program " READER
           ", which is neither beside this one nor in $PATH\n",
           stderr);
    return false;
}

const char *
worker_roots_offer (const char *offers, char *text)
{
    stint_need_t read;
    const char *before = offers ? offers : "";
    const char *wrong = stint_need_read (&read, stint_bytes_of (before), 0);
    if (wrong)
        return wrong;
    snprintf (text, STINT_NEED_TEXT_MAX + 1, "%s", before);
    if (stint_need_names (stint_bytes_of (before), STINT_NEED_PIECES))
        return NULL;  //  The user offers it already
    if (strlen (before) + sizeof " " STINT_NEED_PIECES > STINT_NEED_TEXT_MAX + 1)
        return "--data adds the word \"" STINT_NEED_PIECES
               "\" to --offers, which has no room for it";
    snprintf (text, STINT_NEED_TEXT_MAX + 1, "%s%s" STINT_NEED_PIECES, before,
              *before ? " " : "");
    return stint_need_read (&read, stint_bytes_of (text), 0)
               ? "--data adds the word \"" STINT_NEED_PIECES
                 "\" to --offers, which allows no further word with this name"
               : NULL;
}

void
worker_roots_free (program_limits_t *limits)
{
    for (char *const *root = limits->roots; root && *root; root++)
        free (*root);
    free ((void *) limits->roots);
    free ((char *) limits->reader);
    limits->roots = NULL;
    limits->reader = NULL;
}
