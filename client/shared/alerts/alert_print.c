//  alert_print: writes alerts as text and as JSON
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/alert_print.h"

#include <assert.h>
#include <string.h>

#include "client/shared/alerts/alert_action.h"
#include "client/shared/alerts/alert_gate.h"
#include "client/shared/alerts/alert_marks.h"
#include "client/shared/json/json.h"

const char *
alert_word (int severity)
{
    static const char *const words [] = {"stopped", "waits", "FAILS"};
    assert (severity >= ALERT_STOPPED && severity <= ALERT_FAILS);
    return words [severity];
}

const char *
alert_label (const alert_t *self)
{
    return self->maintenance ? "planned"
           : self->seen      ? "seen"
                             : alert_word (self->severity);
}

//  Adds an indented line, if there is room for all of it.

static void
s_add_line (char text [ALERT_HELP_SIZE], const char *label, const char *rest)
{
    size_t size = strlen (text);
    size_t room = ALERT_HELP_SIZE - size;
    if (snprintf (text + size, room, "         %s%s%s\n", label, *label ? ": " : "", rest)
        >= (int) room)
        text [size] = 0;
}

char *
alert_help (const alert_t *self, char text [ALERT_HELP_SIZE])
{
    char line [ALERT_TEXT_SIZE];
    const alert_mark_t *marks [] = {self->maintenance, self->seen, self->note};
    const char *worker = self->advice;
    text [0] = 0;
    if (self->action_count == 0 && *self->advice)
        s_add_line (text, "try", self->advice);
    for (size_t at = 0; at < self->action_count; at++) {
        const alert_action_t *action = &self->actions [at];
        //  Scripts find the advice behind "try:"
        bool advised = at == 0 && strcmp (action->command, self->advice) == 0;
        s_add_line (text, advised ? "try" : action->label, action->command);
        worker = alert_gate_advises_exec (action->command) ? action->command : worker;
    }
    //  An alert does not know whether its tasks call functions
    if (alert_gate_advises_exec (worker) && *alert_gate_app_worker (worker, line))
        s_add_line (text, "for functions", line);
    if (self->count > 1 && !strstr (self->text, self->example))
        s_add_line (text, "the last one", self->example);
    for (size_t at = 0; at < sizeof marks / sizeof marks [0]; at++) {
        if (marks [at])
            s_add_line (text, "", alert_mark_text (marks [at], line));
    }
    return text;
}

//  ---------------------------------------------------------------------------------
//  JSON

static void
s_print_mark (stint_json_t *json, const char *name, const alert_mark_t *mark)
{
    if (!mark) {
        stint_json_raw (json, name, "null");
        return;
    }
    stint_json_object (json, name);
    stint_json_text (json, "by", mark->by);
    stint_json_text (json, "text", mark->text);
    stint_json_signed (json, "until", mark->until);
    stint_json_object_end (json);
}

static void
s_print_actions (stint_json_t *json, const alert_t *alert)
{
    char question [ALERT_TEXT_SIZE];
    stint_json_array (json, "actions");
    for (size_t at = 0; at < alert->action_count; at++) {
        const alert_action_t *action = &alert->actions [at];
        stint_json_object (json, NULL);
        stint_json_text (json, "action", action->name);
        stint_json_text (json, "label", action->label);
        stint_json_text (json, "question", alert_question (alert, action, question));
        stint_json_text (json, "command", action->command);
        stint_json_object_end (json);
    }
    stint_json_array_end (json);
}

//  Writes all members besides the parts.

static void
s_print_own (stint_json_t *json, const alert_t *alert, const char *since)
{
    char key [ALERT_KEY_SIZE];
    stint_json_text (json, "id", alert->id);
    stint_json_text (json, "kind", alert->kind);
    stint_json_signed (json, "severity", alert->severity);
    stint_json_text (json, "subject", alert->subject);
    stint_json_text (json, "reason", alert->reason);
    stint_json_text (json, "example", alert->example);
    stint_json_number (json, "count", alert->count);
    stint_json_number (json, "task", alert->task);
    json_long (json, "number", alert->number);
    stint_json_number (json, since, alert->since_ms);
    stint_json_text (json, "text", alert->text);
    stint_json_text (json, "advice", alert->advice);
    stint_json_text (json, "action", alert->action);
    stint_json_text (json, "key", alert_key (alert->id, key));
    stint_json_text (json, "cause", alert->cause);
    stint_json_text (json, "group", alert->group);
    stint_json_text (json, "worker", alert->worker);
    stint_json_number (json, "urgency", alert->urgency);
    stint_json_number (json, "growth", alert->growth);
    stint_json_number (json, "waiters", alert->waiters);
    s_print_actions (json, alert);
    s_print_mark (json, "seen", alert->seen);
    s_print_mark (json, "maintenance", alert->maintenance);
    s_print_mark (json, "note", alert->note);
}

void
alert_print_members (stint_json_t *json, const alert_t *alert, const char *since,
                     bool all_parts)
{
    size_t count = 0;
    s_print_own (json, alert, since);
    stint_json_array (json, "parts");
    for (size_t at = 0; at < alert->part_count; at++) {
        if ((!all_parts && !alert->parts [at].extra) || ++count > ALERT_PARTS_SHOWN)
            continue;
        stint_json_object (json, NULL);
        s_print_own (json, &alert->parts [at], since);
        stint_json_array (json, "parts");
        stint_json_array_end (json);
        stint_json_number (json, "part_count", 0);
        stint_json_object_end (json);
    }
    stint_json_array_end (json);
    stint_json_number (json, "part_count", count);
}

void
alert_print_json (FILE *file, const alert_t *alert)
{
    stint_json_t json = stint_json_begin (file);
    alert_print_members (&json, alert, "since", true);
    stint_json_object_end (&json);
}
