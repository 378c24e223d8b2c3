//  import_sets: the batches that stint import pushes to
//  SPDX-License-Identifier: MPL-2.0
//
//  The tasks of each group become a batch, all with the name of the import. Tasks of a
//  batch whose settings are in the file become a batch with its own name.

#ifndef CLIENT_IMPORT_SETS_H
#define CLIENT_IMPORT_SETS_H

#include "client/cli/call/command_call.h"
#include "client/cli/export/import_places.h"
#include "client/cli/map/map_resume.h"
#include "client/shared/jsonl/settings_line.h"
#include "client/shared/jsonl/task_line.h"
#include "common/proto/stint_pack.h"
#include "common/proto/stint_stp.h"

#define IMPORT_SINGLE UINT32_MAX  //  Stands for the batch of a task that belongs to none
#define IMPORT_LINES 65536        //  Number of the last pushes whose lines are remembered

typedef struct {
    char group [STINT_GROUP_MAX + 1];
    char name [STINT_GROUP_MAX + 1];
    uint64_t origin;       //  Number of the batch in the file; 0: it is only the import's
    bool open;             //  It takes further tasks after the import
    uint64_t batch;        //  Its number at the broker; 0 until it was opened
    uint64_t place;        //  Lines of the batch so far
    uint64_t near_place;   //  Place of the task that was found last
    uint64_t near_task;    //  Number of that task
    map_resume_t *resume;  //  Tasks that the batch had when the import began
} import_set_t;

typedef struct import_unique import_unique_t;

typedef struct {
    command_call_t *call;
    const char *batch_name;    //  --batch; null if not given
    const char *file;          //  Name of the input, for people
    uint64_t line;             //  Number of the present line
    uint64_t *lines;           //  Lines of the last pushes, by place modulo IMPORT_LINES
    uint64_t refused;          //  First line that was refused; 0: none, or unknown
    task_line_t task;          //  Task in that line
    stint_writer_t body;       //  Its payload and its steps, if it has any
    settings_line_t settings;  //  Settings in that line
    char name [STINT_GROUP_MAX + 1];  //  Name of the import's own batches
    import_set_t *sets;               //  Batches so far
    size_t count;                     //  How many
    size_t present;                   //  The open batch, or the last one
    stint_batch_t *batch;             //  The open batch; null: none
    uint64_t sure;                    //  Up to this place, its tasks are durable
    uint64_t single;                  //  Task that was pushed last without a batch
    import_unique_t *unique;          //  Tasks with unique keys that wait; or null
    import_places_t places;           //  Where the tasks of earlier lines are
    uint64_t pushed;                  //  Tasks that were pushed
    uint64_t known;                   //  Tasks that were there before
    uint64_t taken;                   //  Lines whose unique key was taken
    uint64_t schedules;               //  Schedules that were created
    uint64_t results;                 //  Results that were left out
    bool has_meta;                    //  The client has the metadata of a line
    bool batch_reported;              //  The user was told that a line's batch is not used
    bool full_reported;               //  The user was told that the import waits for room
} import_t;

//  A call of the library.
typedef stint_status_t (import_step_fn) (import_t *self);

//  Repeats a step while the broker is away or full. Returns COMMAND_OK, COMMAND_OPEN with
//  the status of a step that has failed, or another exit code.
int import_try (import_t *self, import_step_fn *step, stint_status_t *status);

//  Like import_try, but prints why the step has failed, and returns its exit code.
int import_do (import_t *self, import_step_fn *step);

//  A step: makes all pushed tasks of the open batch durable.
stint_status_t import_flush (import_t *self);

//  Opens the batch for the present task. Returns an exit code.
int import_enter (import_t *self);

//  Applies the settings in the present line to its group, or to its batch, which is created
//  if necessary. Returns an exit code.
int import_settings (import_t *self);

//  Finds the number of a task by its place in a batch. Sets *task to 0 if it was deleted.
//  Returns an exit code.
int import_find (import_t *self, import_set_t *set, uint64_t place, uint64_t *task);

//  Returns the number of a batch by its number in the file, or 0 if no line has it.
uint64_t import_find_batch (const import_t *self, uint64_t origin);

//  Seals the batches, except those that shall take further tasks. The broker may then
//  delete them when their tasks have ended. Returns an exit code.
int import_seal_all (import_t *self);

//  Frees the memory.
void import_clear (import_t *self);

#endif
