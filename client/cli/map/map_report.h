//  map_report: prints the progress and the failures of a map to standard error
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_MAP_REPORT_H
#define CLIENT_MAP_REPORT_H

#include "client/cli/map/reorder.h"
#include "client/shared/print/progress.h"

#define MAP_REPORT_MAX 100  //  Limit of listed failures; further ones are only counted

typedef struct map_report map_report_t;

//  Creates a report that begins at the time `now`. Shows progress only if `progress` is
//  true and standard error is a terminal. Borrows the name. Aborts when memory runs out.
map_report_t *map_report_new (const char *name, bool progress, int64_t now);

//  Destroys the report and sets the caller's pointer to null.
void map_report_destroy (map_report_t **self_p);

//  Returns true if progress is shown.
bool map_report_progress (const map_report_t *self);

//  Removes the progress display, before other text is written to the terminal. Does
//  nothing if `self` is null.
void map_report_hide (map_report_t *self);

//  Updates the progress display if an update is due.
void map_report_draw (map_report_t *self, const progress_counts_t *counts, int64_t now);

//  Records a failed task. Copies the task.
void map_report_failure (map_report_t *self, const reorder_task_t *task);

//  Lists failed tasks by their places in the input, because their broker is temporary.
void map_report_use_places (map_report_t *self);

//  Draws the final progress, which remains visible, and lists the failed tasks.
void map_report_end (map_report_t *self, const progress_counts_t *counts, int64_t now);

#endif
