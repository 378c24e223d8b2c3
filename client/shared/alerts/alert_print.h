//  alert_print: writes alerts as text and as JSON
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_PRINT_H
#define CLIENT_ALERT_PRINT_H

#include "client/shared/alerts/alert_list.h"
#include "common/text/stint_json.h"

#define ALERT_PARTS_SHOWN 100  //  Most parts of a line that are written

//  Size of the lines below a sentence: commands, the last error, and three marks
#define ALERT_HELP_SIZE ((ALERT_ACTIONS + 3) * ALERT_TEXT_SIZE)

//  Returns the word before the sentence: that of the severity, "seen" or "planned".
const char *alert_label (const alert_t *self);

//  Writes the lines below the sentence of an alert: its marks, the commands that help, and
//  the last error if the sentence has no names. Returns `text`.
char *alert_help (const alert_t *self, char text [ALERT_HELP_SIZE]);

//  Writes the names and values of alert_print_json, without braces. `since` is the name of
//  since_ms: the commands of stint write durations with their unit. Without `all_parts`,
//  leaves out the parts that alerts_single returns.
void alert_print_members (stint_json_t *json, const alert_t *alert, const char *since,
                          bool all_parts);

#endif
