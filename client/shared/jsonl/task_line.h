//  task_line: a task as a line of JSON, which stint export writes and stint import reads
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_TASK_LINE_H
#define CLIENT_TASK_LINE_H

#include "client/library/stint_client_meta.h"
#include "client/library/stint_client_sets.h"
#include "client/shared/json/json_read.h"
#include "common/proto/stint_meta.h"

#include <stdio.h>

//  Writes a task as one line. `row` is the broker's description of the task (PROTOCOL.md,
//  section 8), `batch` the name of its batch, or "".
//  `waits` has what it waits for in `after`, `after_batches` and `when`; null: nothing.
//  `steps` are those of QUERY `export`, or empty.
void task_line_write (FILE *file, stint_bytes_t row, stint_bytes_t payload,
                      const char *batch, const stint_terms_t *waits, stint_bytes_t steps);

//  Writes a line that says what an export lacks. An import fails at this line.
void task_line_write_missing (FILE *file, const char *text);

//  Writes a schedule with the task that it pushes as one line: see settings_line.h. `row`
//  is the broker's answer about this schedule alone.
void task_line_write_schedule (FILE *file, stint_bytes_t row, bool paused);

//  Writes the result of a task that is done as one line.
void task_line_write_result (FILE *file, const char *group, const stint_result_t *task);

typedef struct {
    const char *group;                           //  Group of the task
    stint_bytes_t payload;                       //  Its payload
    stint_bytes_t steps;                         //  Its steps; empty: none
    const char *missing;                         //  What the export lacks here; or null
    stint_terms_t terms;                         //  Its options
    stint_meta_t meta [STINT_META_ENTRIES];      //  Its metadata, unchecked
    size_t meta_count;                           //  How many entries it has
    int64_t after [STINT_SOURCES_MAX];           //  Origins of the tasks that it waits for
    size_t after_count;                          //  How many tasks these are
    uint64_t after_batches [STINT_SOURCES_MAX];  //  Batches that it waits for, likewise
    size_t batch_count;                          //  How many
    const char *batch;                           //  Name of its batch there; or null
    const char *schedule;                        //  The line has this schedule; or null
    bool is_result;                              //  The line has a result and no task
    json_member_t settings;  //  The line has settings, and no task but that of a schedule:
                             //  see settings_line.h
    uint64_t origin;         //  Its number at the broker that it comes from; 0: unknown
    uint32_t named;          //  A bit for each option that the line has named; private
    char fault [160];        //  What is wrong with the line; "" if nothing is
    char note [96];          //  Warning about a member without its likely effect; or ""
} task_line_t;

//  Reads a line, which ends in a null. The task points into the line, which changes.
//  Returns false with a text in `fault` if the line is no task.
//  task_line_amend keeps the group and the options that the line does not name.
bool task_line_read (task_line_t *self, char *line);
bool task_line_amend (task_line_t *self, char *line);

#endif
