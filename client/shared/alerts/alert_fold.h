//  alert_fold: makes one line of the alerts that have one cause
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_FOLD_H
#define CLIENT_ALERT_FOLD_H

#include "client/shared/alerts/alert_list.h"

//  Moves an alert and its parts to the parts of a line. Its place in the list remains
//  without texts until alerts_prune.
void alert_adopt (alert_t *self, alert_t *part);

//  Returns the length of a worker's name without "/PID": that is its machine, unless the
//  user has named the worker.
size_t alert_machine (const char *worker);

//  Folds each alert whose `cause` is in the list into that line, unless it is more severe.
//  Then adds lines for causes that only several alerts together show, such as the worker
//  that many groups have lost.
void alerts_fold (alerts_t *self);

#endif
