//  chaos_outage: replaces a store by what a power failure may leave of it
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: chaos_outage LOG STORE CHANCE
//
//  LOG is the log of disk operations (chaos_disk.h) of a broker that was just killed, and
//  STORE its directory. Deletes the files in STORE and writes an image of them
//  (chaos_replica.h) at the time of the kill, with losses derived from CHANCE. Prints the
//  number of writes that were not synced.

#include "tests/chaos/chaos_replica.h"
#include "tests/chaos/crash.h"

#include <dirent.h>
#include <errno.h>

static void
s_empty (const char *directory)
{
    DIR *listed = opendir (directory);
    struct dirent *entry;
    if (!listed)
        crash_fail ("cannot read %s: %s", directory, strerror (errno));
    while ((entry = readdir (listed)) != NULL)
        if (entry->d_name [0] != '.' && unlinkat (dirfd (listed), entry->d_name, 0) != 0)
            crash_fail ("cannot delete %s: %s", entry->d_name, strerror (errno));
    closedir (listed);
}

int
main (int argc, char **argv)
{
    if (argc != 4)
        crash_fail ("usage: chaos_outage LOG STORE CHANCE");
    uint64_t chance = crash_number (argv [3]);
    chaos_replica_t *replica = chaos_replica_new (argv [1]);
    chaos_replica_go (replica, chaos_replica_operations (replica));
    s_empty (argv [2]);
    size_t unsure = chaos_replica_image (replica, argv [2], &chance);
    printf ("unsynced %zu\n", unsure);
    chaos_replica_destroy (&replica);
    return 0;
}
