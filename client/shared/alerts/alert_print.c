//  alert_print: writes alerts as text and as JSON
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/alert_print.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "client/shared/alerts/alert_action.h"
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
    text [0] = 0;
    if (self->action_count == 0 && *self->advice)
        s_add_line (text, "try", self->advice);
    for (size_t at = 0; at < self->action_count; at++) {
        const alert_action_t *action = &self->actions [at];
        //  Scripts find the advice behind "try:"
        bool advised = at == 0 && strcmp (action->command, self->advice) == 0;
        s_add_line (text, advised ? "try" : action->label, action->command);
    }
    if (*self->example && self->count > 1)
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
s_print_mark (FILE *file, const char *name, const alert_mark_t *mark)
{
    fprintf (file, ",\"%s\":%s", name, mark ? "" : "null");
    if (!mark)
        return;
    json_put_string (file, "{\"by\":", mark->by);
    json_put_string (file, ",\"text\":", mark->text);
    fprintf (file, ",\"until\":%" PRId64 "}", mark->until);
}

static void
s_print_actions (FILE *file, const alert_t *alert)
{
    char question [ALERT_TEXT_SIZE];
    fputs (",\"actions\":[", file);
    for (size_t at = 0; at < alert->action_count; at++) {
        const alert_action_t *action = &alert->actions [at];
        json_put_string (file, at > 0 ? ",{\"action\":" : "{\"action\":", action->name);
        json_put_string (file, ",\"label\":", action->label);
        json_put_string (file, ",\"question\":", alert_question (alert, action, question));
        json_put_string (file, ",\"command\":", action->command);
        putc ('}', file);
    }
    putc (']', file);
}

//  Writes all members besides the parts.

static void
s_print_own (FILE *file, const alert_t *alert, const char *since)
{
    char key [ALERT_KEY_SIZE];
    json_put_string (file, "\"id\":", alert->id);
    json_put_string (file, ",\"kind\":", alert->kind);
    fprintf (file, ",\"severity\":%d", alert->severity);
    json_put_string (file, ",\"subject\":", alert->subject);
    json_put_string (file, ",\"reason\":", alert->reason);
    json_put_string (file, ",\"example\":", alert->example);
    fprintf (file, ",\"count\":%" PRIu64 ",\"task\":%" PRIu64 ",", alert->count,
             alert->task);
    json_put_long (file, "number", alert->number);
    fprintf (file, ",\"%s\":%" PRIu64, since, alert->since_ms);
    json_put_string (file, ",\"text\":", alert->text);
    json_put_string (file, ",\"advice\":", alert->advice);
    json_put_string (file, ",\"action\":", alert->action);
    json_put_string (file, ",\"key\":", alert_key (alert->id, key));
    json_put_string (file, ",\"cause\":", alert->cause);
    json_put_string (file, ",\"group\":", alert->group);
    json_put_string (file, ",\"worker\":", alert->worker);
    fprintf (file, ",\"urgency\":%" PRIu32 ",\"growth\":%" PRIu64 ",\"waiters\":%" PRIu64,
             alert->urgency, alert->growth, alert->waiters);
    s_print_actions (file, alert);
    s_print_mark (file, "seen", alert->seen);
    s_print_mark (file, "maintenance", alert->maintenance);
    s_print_mark (file, "note", alert->note);
}

void
alert_print_members (FILE *file, const alert_t *alert, const char *since, bool all_parts)
{
    size_t count = 0;
    s_print_own (file, alert, since);
    fputs (",\"parts\":[", file);
    for (size_t at = 0; at < alert->part_count; at++) {
        if ((!all_parts && !alert->parts [at].extra) || ++count > ALERT_PARTS_SHOWN)
            continue;
        fputs (count > 1 ? ",{" : "{", file);
        s_print_own (file, &alert->parts [at], since);
        fputs (",\"parts\":[],\"part_count\":0}", file);
    }
    fprintf (file, "],\"part_count\":%zu", count);
}

void
alert_print_json (FILE *file, const alert_t *alert)
{
    putc ('{', file);
    alert_print_members (file, alert, "since", true);
    putc ('}', file);
}
