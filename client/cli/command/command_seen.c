//  command_seen: the commands seen, note and maintenance, which leave marks for colleagues
//  SPDX-License-Identifier: MPL-2.0

#include <stdio.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_list.h"
#include "client/cli/call/command_options.h"
#include "client/cli/input/typed.h"
#include "client/library/stint_client_marks.h"
#include "client/shared/alerts/alert_marks.h"
#include "common/containers/stint_memory.h"

#define CHOICES 10                 //  Most alerts that an error lists
#define NOTE_MS (30 * 86400000LL)  //  Default duration of a note
#define MAINTENANCE_MS 3600000     //  Default duration of maintenance

typedef struct {
    const char *until;  //  --until
    bool remove;        //  --remove
    const char *from;   //  --from
} s_options_t;

#define OPTIONS_TYPE s_options_t

#define OPTION_UNTIL(usual)                                                                \
    OPTION_TEXT ("until", 0, until, "TIME",                                                \
                 "end time, such as 9:00, 2h or '2027-01-31 9:00' (default " usual ")")
#define OPTION_REMOVE                                                                      \
    OPTION_SWITCH ("remove", 0, remove, "remove the acknowledgement, note or silence")

static const command_option_t s_seen_options [] = {
    OPTION_UNTIL ("4h"),
    OPTION_REMOVE,
    OPTIONS_END,
};

static const command_option_t s_note_options [] = {
    OPTION_UNTIL ("30d"),
    OPTION_REMOVE,
    OPTIONS_END,
};

static const command_option_t s_maintenance_options [] = {
    OPTION_TEXT ("from", 0, from, "TIME",
                 "start time, in the same formats as --until (default: now)"),
    OPTION_UNTIL ("1h"),
    OPTION_REMOVE,
    OPTIONS_END,
};

//  Sets or removes a mark, or lists those of its kind. The list has the marks of the
//  broker.

typedef int (s_mark_fn) (command_call_t *call, alerts_t *alerts);

//  ---------------------------------------------------------------------------------
//  Functions for all of seen, note and maintenance

static void
s_print_json (const alert_mark_t *mark)
{
    stint_json_t json = stint_json_begin (stdout);
    stint_json_text (&json, "kind", mark->kind);
    stint_json_text (&json, "alert", mark->alert);
    stint_json_text (&json, "group", mark->group);
    stint_json_text (&json, "by", mark->by);
    stint_json_text (&json, "text", mark->text);
    stint_json_signed (&json, "from", mark->from);
    stint_json_signed (&json, "until", mark->until);
    stint_json_end_line (&json);
}

//  Lists the marks that have the name of the command as their kind: those of a group, or
//  all.

static int
s_list (command_call_t *call, const alerts_t *alerts, const char *group)
{
    char moment [32];
    size_t count = 0;
    table_t *table = table_new ("ABOUT BY FROM UNTIL TEXT");
    for (size_t at = 0; at < alerts->mark_count; at++) {
        const alert_mark_t *mark = &alerts->marks [at];
        if (strcmp (mark->kind, call->command->name) != 0
            || (group && strcmp (mark->group, group) != 0))
            continue;
        count++;
        if (call->json) {
            s_print_json (mark);
            continue;
        }
        table_add (table, *mark->alert   ? mark->alert
                          : *mark->group ? mark->group
                                         : "(broker)");
        table_add (table, *mark->by ? mark->by : "-");
        table_add (table, alert_moment (mark->from, moment));
        table_add (table, alert_moment (mark->until, moment));
        table_add (table, *mark->text ? mark->text : "-");
    }
    if (count == 0)
        command_notice (call, "there is no such mark");
    list_end (call, &table);
    return command_finish (COMMAND_OK);
}

//  Reads a moment of the command line, if there is one. Returns false after an error
//  message.

static bool
s_read_moment (const char *option, const char *text, int64_t after, int64_t *at)
{
    if (text && !typed_moment (text, after, at))
        command_fail (COMMAND_USAGE, "as in 9:00, 2h or '2027-01-31 9:00'",
                      "%s: \"%s\" is not a time of day, date or duration", option, text);
    else if (text && *at <= after && strcmp (option, "--until") == 0)
        command_fail (COMMAND_USAGE, NULL, "--until: \"%s\" is not after the beginning",
                      text);
    else
        return true;
    return false;
}

//  Completes a mark with its author and its times, and sets it; or removes it.

static int
s_change (command_call_t *call, const alerts_t *alerts, stint_mark_t *mark,
          int64_t usual_ms, const char *about)
{
    const s_options_t *options = call->options;
    char from [32];
    char until [32];
    int64_t now = alerts_now (alerts), begins = now;
    mark->kind = call->command->name;
    if (options->remove) {
        stint_status_t status = stint_client_mark_remove (call->client, mark);
        if (status != STINT_ERR_NOT_FOUND)
            return command_code (call, status);
        return command_fail (COMMAND_INPUT, NULL, "%s: there is no such mark for %s",
                             mark->kind, about);
    }
    if (!command_user (&mark->by) || !s_read_moment ("--from", options->from, now, &begins))
        return COMMAND_USAGE;
    mark->from = options->from ? begins : 0;
    if (__builtin_add_overflow (begins, usual_ms, &mark->until))
        mark->until = INT64_MAX;
    if (!s_read_moment ("--until", options->until, begins, &mark->until))
        return COMMAND_USAGE;
    int code = command_code (call, stint_client_mark_set (call->client, mark));
    if (code == COMMAND_OK)
        command_notice (call, "%s: %s%s%s, until %s", mark->kind, about,
                        mark->from ? ", from " : "",
                        mark->from ? alert_moment (mark->from, from) : "",
                        alert_moment (mark->until, until));
    return code;
}

static int
s_with_marks (command_call_t *call, s_mark_fn *run)
{
    const s_options_t *options = call->options;
    alerts_t alerts = {.late_ms = 0};
    const command_mistake_t mistakes [] = {
        {options->remove && (options->from || options->until), "--remove takes no times",
         NULL},
        {call->count == 0 && (options->remove || options->from || options->until),
         "these options require a name", NULL}};
    int code = command_check (call, mistakes, sizeof mistakes / sizeof mistakes [0]);
    if (code == COMMAND_OK)
        code = command_code (call, alerts_read_marks (&alerts, call->client));
    if (code == COMMAND_OK && !alerts.marked)
        code =
            command_fail (COMMAND_INPUT, NULL, "%s: " ALERT_UNMARKED, call->command->name);
    if (code == COMMAND_OK)
        code = call->count == 0 ? s_list (call, &alerts, NULL) : run (call, &alerts);
    alerts_clear (&alerts);
    return code;
}

//  ---------------------------------------------------------------------------------
//  seen

//  Returns the line or the part with this id or key, or null.

static const alert_t *
s_find_id (const alerts_t *alerts, const char *word)
{
    char key [ALERT_KEY_SIZE];
    for (size_t at = 0; at < alerts->count; at++) {
        const alert_t *line = &alerts->list [at];
        for (size_t part = 0; part <= line->part_count; part++) {
            const alert_t *alert = part == 0 ? line : &line->parts [part - 1];
            if (strcmp (alert->id, word) == 0
                || strcmp (alert_key (alert->id, key), word) == 0)
                return alert;
        }
    }
    return NULL;
}

//  Returns the alert that a word names, or null after an error message.

static const alert_t *
s_find (const alerts_t *alerts, const char *word)
{
    char id [ALERT_TEXT_SIZE];
    size_t count = 0;
    const alert_t *found = s_find_id (alerts, word);
    if (found)
        return found;
    for (size_t at = 0; at < alerts->count; at++) {
        if (alert_concerns (&alerts->list [at], word) && count++ == 0)
            found = &alerts->list [at];
    }
    if (count == 1)
        return found;
    if (count == 0) {
        command_fail (COMMAND_INPUT, "list them: stint alerts", "no alert concerns \"%s\"",
                      word);
        return NULL;
    }
    char *hints = NULL;
    size_t size;
    FILE *file = stint_open_text (&hints, &size);
    for (size_t at = 0, shown = 0; at < alerts->count && shown < CHOICES; at++) {
        const alert_t *line = &alerts->list [at];
        if (alert_concerns (line, word))
            fprintf (file, "%s%s  (%s)", shown++ > 0 ? "\n       " : "",
                     alert_quote (line->id, id), line->text);
    }
    fclose (file);
    command_fail (COMMAND_INPUT, hints, "%zu alerts concern \"%s\"; name one of them",
                  count, word);
    free (hints);
    return NULL;
}

static int
s_see (command_call_t *call, alerts_t *alerts)
{
    const s_options_t *options = call->options;
    char key [ALERT_KEY_SIZE];
    const char *word = call->words [0];
    const alert_mark_t *old = alerts_find_mark (alerts, "seen", word);
    if (options->remove && old)
        return command_code (call, alert_mark_remove (call->client, old));
    alerts->late_ms = strcmp (alert_kind (word), "late") == 0;
    int code = command_code (call, alerts_read (alerts, call->client));
    if (code != COMMAND_OK)
        return code;
    const alert_t *alert = s_find (alerts, word);
    if (!alert)
        return COMMAND_INPUT;
    if (options->remove && alert->seen)
        return command_code (call, alert_mark_remove (call->client, alert->seen));
    stint_mark_t mark = {.alert = alert_key (alert->id, key),
                         .group = *alert->group ? alert->group : NULL,
                         .text = call->count > 1 ? call->words [1] : NULL};
    return s_change (call, alerts, &mark, ALERT_SEEN_MS, alert->text);
}

static int
s_on_seen (command_call_t *call)
{
    return s_with_marks (call, s_see);
}

//  ---------------------------------------------------------------------------------
//  note and maintenance

static int
s_note (command_call_t *call, alerts_t *alerts)
{
    const s_options_t *options = call->options;
    stint_mark_t mark = {.group = call->words [0],
                         .text = call->count > 1 ? call->words [1] : NULL};
    if (mark.text || options->remove)
        return s_change (call, alerts, &mark, NOTE_MS, mark.group);
    if (options->until)
        return command_fail (COMMAND_USAGE, "as in: stint note GROUP TEXT --until 7d",
                             "note: --until needs a text");
    return s_list (call, alerts, mark.group);
}

static int
s_on_note (command_call_t *call)
{
    return s_with_marks (call, s_note);
}

static int
s_announce (command_call_t *call, alerts_t *alerts)
{
    char worker [ALERT_TEXT_SIZE];
    const char *what = call->words [0];
    bool of_group = strcmp (what, "group") == 0, of_worker = strcmp (what, "worker") == 0;
    int words = of_group || of_worker ? 2 : 1;
    if ((words == 1 && strcmp (what, "broker") != 0) || call->count < words
        || call->count > words + 1 || !*call->words [words - 1])
        return command_fail (COMMAND_USAGE,
                             "as in: stint maintenance group mail 'new server'",
                             "maintenance: name group GROUP, worker NAME or broker, and "
                             "then at most one text");
    const char *name = call->words [words - 1];
    snprintf (worker, sizeof worker, ALERT_WORKER "%s", name);
    stint_mark_t mark = {.alert = of_worker ? worker : NULL,
                         .group = of_group ? name : NULL,
                         .text = call->count > words ? call->words [words] : NULL};
    return s_change (call, alerts, &mark, MAINTENANCE_MS, name);
}

static int
s_on_maintenance (command_call_t *call)
{
    return s_with_marks (call, s_announce);
}

//  ---------------------------------------------------------------------------------
//  The commands

static const char s_seen_text [] =
    "NAME is an alert id, or the group, worker, schedule or lock in the alert. An\n"
    "acknowledged alert is listed last, with your name, and stint notify stops\n"
    "repeating it. Without arguments, lists the acknowledgements.\n\n"
    "    stint seen app-7 'rebooting' --until 9:00\n";

const command_t command_seen = {
    .name = "seen",
    .arguments = "[NAME [TEXT]]",
    .summary = "acknowledge an alert",
    .text = s_seen_text,
    .words_max = 2,
    .options = {{.rows = s_seen_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_seen,
};

static const char s_note_text [] =
    "The note appears with each alert for the group, and replaces any earlier note.\n"
    "Without TEXT, lists the notes.\n\n"
    "    stint note mail 'ask Bob before you delete tasks'\n";

const command_t command_note = {
    .name = "note",
    .arguments = "[GROUP [TEXT]]",
    .summary = "leave a note on a group",
    .text = s_note_text,
    .words_max = 2,
    .options = {{.rows = s_note_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_note,
};

static const char s_maintenance_text [] =
    "Silences the expected alerts: waiting tasks for a group, a missing worker or\n"
    "machine, or an unreachable broker. Dead tasks and problems that began earlier\n"
    "are still reported. Nothing is paused. Without arguments, lists the\n"
    "maintenance windows.\n\n"
    "    stint maintenance worker app-7 'new kernel' --from 22:00 --until 23:30\n";

const command_t command_maintenance = {
    .name = "maintenance",
    .arguments = "[group GROUP | worker NAME | broker] [TEXT]",
    .summary = "silence alerts during planned maintenance",
    .text = s_maintenance_text,
    .words_max = 3,
    .options = {{.rows = s_maintenance_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_maintenance,
};
