//  told_message: writes the changes of alerts as a message for people and programs
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/told_message.h"

#include <assert.h>
#include <stdlib.h>

#include "client/shared/alerts/alert_order.h"
#include "client/shared/alerts/alert_print.h"
#include "common/text/stint_json.h"

#define ENTRY_SIZE                                                                         \
    (ALERT_HELP_SIZE + ALERT_TEXT_SIZE + 40)  //  Size of the lines about one alert
#define MORE_SIZE 40                          //  Size of the line "and 12 more"

//  Returns true if a row goes behind another one: ended alerts are the last.

static bool
s_follows (const told_row_t *row, const told_row_t *other)
{
    bool ended = row->event == TOLD_ENDED;
    return ended != (other->event == TOLD_ENDED)
               ? ended
               : alert_compare (&row->alert, &other->alert) > 0;
}

//  Inserts a row into the sorted list of the message, which has only the first TOLD_LISTED.

static void
s_insert (told_message_t *self, const told_row_t *row)
{
    size_t at = self->count < TOLD_LISTED ? self->count : TOLD_LISTED;
    self->count++;
    for (; at > 0 && s_follows (self->rows [at - 1], row); at--) {
        if (at < TOLD_LISTED)
            self->rows [at] = self->rows [at - 1];
    }
    if (at < TOLD_LISTED)
        self->rows [at] = row;
}

static void
s_write_details (told_message_t *self)
{
    char help [ALERT_HELP_SIZE];
    size_t size = 0;
    size_t most = self->count < TOLD_LISTED ? self->count : TOLD_LISTED;
    size_t at = 0;
    for (; at < most && size + ENTRY_SIZE + MORE_SIZE < TOLD_DETAILS_SIZE; at++) {
        const alert_t *alert = &self->rows [at]->alert;
        bool ended = self->rows [at]->event == TOLD_ENDED;
        size += (size_t) snprintf (self->details + size, ENTRY_SIZE, "%-7s  %s\n%s",
                                   ended ? "ended" : alert_word (alert->severity),
                                   alert->text, ended ? "" : alert_help (alert, help));
    }
    if (at < self->count)
        snprintf (self->details + size, MORE_SIZE, "and %zu more\n", self->count - at);
}

void
told_message_init (told_message_t *self, const told_t *told)
{
    *self = (told_message_t){.details = calloc (1, TOLD_DETAILS_SIZE)};
    assert (self->details);
    for (size_t at = 0; at < told->count; at++) {
        const told_row_t *row = &told->rows [at];
        if (row->event == TOLD_NOTHING)
            continue;
        s_insert (self, row);
        if (row->event != TOLD_ENDED && row->alert.severity > self->severity)
            self->severity = row->alert.severity;
    }
    if (self->count == 0)
        return;
    const told_row_t *first = self->rows [0];
    int size = snprintf (self->text, sizeof self->text - MORE_SIZE, "%s%s",
                         first->event == TOLD_ENDED   ? "ended: "
                         : first->event == TOLD_STILL ? "still: "
                                                      : "",
                         first->alert.text);
    if (self->count > 1)
        snprintf (self->text + size, MORE_SIZE, "; and %zu more", self->count - 1);
    s_write_details (self);
}

void
told_message_clear (told_message_t *self)
{
    free (self->details);
    self->details = NULL;
}

void
told_message_print_json (const told_message_t *self, FILE *file, const char *broker)
{
    stint_json_t json = stint_json_begin (file);
    stint_json_text (&json, "text", self->text);
    stint_json_text (&json, "details", self->details);
    stint_json_text (&json, "broker", broker);
    stint_json_signed (&json, "severity", self->severity);
    stint_json_number (&json, "count", self->count);
    stint_json_array (&json, "alerts");
    for (size_t at = 0; at < self->count && at < TOLD_LISTED; at++) {
        stint_json_object (&json, NULL);
        stint_json_text (&json, "event", told_event_name (self->rows [at]->event));
        alert_print_members (&json, &self->rows [at]->alert, "since_ms", true);
        stint_json_object_end (&json);
    }
    stint_json_array_end (&json);
    stint_json_end_line (&json);
}
