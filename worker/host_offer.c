//  host_offer: the name of the machine among the offers of a worker
//  SPDX-License-Identifier: MPL-2.0

#include "worker/worker_options.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

const char *
host_offer_write (char *offers, const char *own, const char *host)
{
    stint_need_t read;
    char name [256] = "";
    char both [STINT_NEED_TEXT_MAX + sizeof name + 8];
    snprintf (offers, HOST_OFFER_SIZE, "%s", own ? own : "");
    const char *fault = own ? stint_need_read (&read, stint_bytes_of (own), 0) : NULL;
    if (fault || stint_need_names (stint_bytes_of (offers), "host") || (host && !*host))
        return fault;
    if (!host)
        gethostname (name, sizeof name - 1);
    name [strcspn (name, ".")] = '\0';
    snprintf (both, sizeof both, "host=%.250s", host ? host : name);
    //  Other characters would end the word, and offer something else
    bool valid =
        !strpbrk (both, " \t") && !stint_need_read (&read, stint_bytes_of (both), 0);
    if (host && !valid)
        return "$STINT_HOST is a name of at most 64 of A-Z a-z 0-9 . _ - that begins with "
               "a letter";
    if (*offers)
        snprintf (both + strlen (both), sizeof both - strlen (both), " %s", offers);
    if (valid && !stint_need_read (&read, stint_bytes_of (both), 0))
        snprintf (offers, HOST_OFFER_SIZE, "%.*s", HOST_OFFER_SIZE - 1, both);
    return NULL;
}
