//  fuzz_key: key files with any contents
//  SPDX-License-Identifier: MPL-2.0
//
//  An invalid key file must be refused with a message of one line. A valid key file must
//  have the same contents after it was written and read again, and must give exactly the
//  rights that it lists.

#include "broker/core/state/right.h"
#include "common/net/stint_key.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

//  Reads bytes as a key file that exists only in memory.

static bool
s_load (stint_key_t *key, const void *text, size_t size)
{
    char name [64], error [512] = "";
    int file = memfd_create ("fuzz_key", MFD_CLOEXEC);
    must (file >= 0 && fchmod (file, 0600) == 0, "no file in memory");
    must (write (file, text, size) == (ssize_t) size, "cannot write it");
    snprintf (name, sizeof name, "/proc/self/fd/%d", file);
    stint_status_t status = stint_key_load (key, name, error, sizeof error);
    close (file);
    for (const char *at = error; *at; at++)
        must ((unsigned char) *at >= 0x20, "an error with a control character");
    must ((status == STINT_OK) == (*error == 0), "status %d, and it says: %s", status,
          error);
    return status == STINT_OK;
}

//  Checks that a key gives rights to the groups in its list, and not to another group.

static void
s_use (const char *groups)
{
    right_t right = {.name = "fuzz"};
    memcpy (right.groups [RIGHT_PUSH], groups, strlen (groups));
    size_t start = strspn (groups, ", \t"), size = strcspn (groups + start, ", \t");
    stint_bytes_t first = {(const uint8_t *) groups + start, size};
    must (size == 0 || right_has (&right, RIGHT_PUSH, first), "%s: not its first", groups);
    bool all = strchr (groups, '*') != NULL;
    must (all || !right_has (&right, RIGHT_PUSH, stint_bytes_of ("no/name")), "%s", groups);
}

//  Returns true if two keys are equal in all members.

static bool
s_same (const stint_key_t *key, const stint_key_t *other)
{
    return strcmp (key->name, other->name) == 0 && key->role == other->role
           && strcmp (key->broker, other->broker) == 0
           && strcmp (key->listen, other->listen) == 0
           && strcmp (key->broker_key, other->broker_key) == 0
           && strcmp (key->public_key, other->public_key) == 0
           && strcmp (key->secret_key, other->secret_key) == 0
           && strcmp (key->former_key, other->former_key) == 0
           && strcmp (key->push, other->push) == 0 && strcmp (key->serve, other->serve) == 0
           && strcmp (key->manage, other->manage) == 0 && key->own == other->own
           && key->max_tasks == other->max_tasks && key->max_bytes == other->max_bytes
           && key->max_connections == other->max_connections;
}

int
fuzz_key (const uint8_t *data, size_t size)
{
    stint_key_t key, again;
    if (!s_load (&key, data, size))
        return 0;
    s_use (key.push);
    s_use (key.serve);
    s_use (key.manage);
    char *text = NULL;
    FILE *stream = open_memstream (&text, &size);
    must (stream, "no memory");
    stint_key_write (&key, stream);
    fclose (stream);
    must (s_load (&again, text, size), "what was written is refused: %s", text);
    must (s_same (&key, &again), "it came back otherwise: %s", text);
    free (text);
    return 0;
}
