//  import_places: where the tasks of an imported file are now
//  SPDX-License-Identifier: MPL-2.0
//
//  Lines with tasks that wait for others name these by the numbers that they had at their
//  old broker. An import therefore remembers where each task has gone. Consecutive tasks
//  that have gone to consecutive places share an entry, so a file of one group needs little
//  memory, whatever its length.

#ifndef CLIENT_IMPORT_PLACES_H
#define CLIENT_IMPORT_PLACES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//  Consecutive tasks.

typedef struct {
    uint64_t origin;  //  Number of the first one in the file
    uint64_t place;   //  Its place in the batch of its group, or its number without a batch
    uint32_t group;   //  Index of the group
    uint32_t count;   //  How many tasks
} import_run_t;

typedef struct {
    import_run_t *runs;  //  All runs; their origins ascend within each row
    size_t count;        //  How many
    size_t *rows;        //  Index of the first run of each row
    size_t row_count;    //  How many rows
} import_places_t;

//  Remembers a task by its number in the file.
void import_places_add (import_places_t *self, uint64_t origin, uint32_t group,
                        uint64_t place);

//  Finds a task. Returns false if no line before had this number; the last one counts.
bool import_places_find (const import_places_t *self, uint64_t origin, uint32_t *group,
                         uint64_t *place);

//  Frees the memory.
void import_places_clear (import_places_t *self);

#endif
