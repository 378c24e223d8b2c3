//  command_alerts: prints what needs a person
//  SPDX-License-Identifier: MPL-2.0

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"
#include "client/shared/alerts/alert_order.h"
#include "client/shared/alerts/alert_print.h"
#include "client/shared/alerts/alert_retention.h"

#define SHOWN_MAX 100  //  Most alerts printed, unless as JSON

typedef struct {
    int64_t late_ms;  //  --late
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_options [] = {
    OPTION_TIME ("late", 0, late_ms, INT64_MAX / 4,
                 "also alert when a group's oldest ready task has waited this long"),
    OPTIONS_END,
};

//  A colour and an exit code for each severity.

static const struct {
    const char *color;
    int code;
} s_severities [] = {[ALERT_STOPPED] = {"", COMMAND_OK},
                     [ALERT_WAITS] = {"\033[33m", COMMAND_WAITS},
                     [ALERT_FAILS] = {"\033[31m", COMMAND_FAILS}};

static void
s_print (const command_call_t *call, const alert_t *alert, const char *label)
{
    char help [ALERT_HELP_SIZE];
    bool colored = call->colored && !alert_is_quiet (alert);
    const char *color = colored ? s_severities [alert->severity].color : "";
    printf ("%s%-7s%s  %s\n%s", color, label, *color ? "\033[0m" : "", alert->text,
            alert_help (alert, help));
}

//  Prints a line, and its parts if the user has asked for this one.

static void
s_print_line (const command_call_t *call, const alert_t *line)
{
    s_print (call, line, alert_label (line));
    for (size_t at = 0; at < line->part_count && call->count > 0; at++)
        s_print (call, &line->parts [at], "      -");
}

static void
s_print_json (const alerts_t *alerts)
{
    const alert_t **list = alerts_single (alerts);
    for (size_t at = 0; list [at]; at++) {
        stint_json_t json = stint_json_begin (stdout);
        alert_print_members (&json, list [at], "since_ms", false);
        stint_json_end_line (&json);
    }
    free (list);
}

static void
s_print_text (const command_call_t *call, const alerts_t *alerts)
{
    size_t shown = alerts->count < SHOWN_MAX ? alerts->count : SHOWN_MAX;
    for (size_t at = 0; at < shown; at++)
        s_print_line (call, &alerts->list [at]);
    if (alerts->count > shown)
        printf ("and %zu more: stint alerts --json\n", alerts->count - shown);
    if (alerts->count > 0 && alerts->unread)
        printf ("not all %s were checked, because there are too many\n", alerts->unread);
    if (alerts->count > 0 || call->quiet)
        return;
    if (call->count > 0 && !alerts->unread)
        printf ("no alert concerns \"%s\"\n", call->words [0]);
    else
        puts (alerts_all_clear (alerts));
}

//  Deletes the lines that the user has not asked for. With --quiet, as for cron, these are
//  also the lines that nobody has to look at. Returns the exit code.

static int
s_select (const command_call_t *call, alerts_t *alerts)
{
    int worst = ALERT_STOPPED;
    for (size_t at = 0; at < alerts->count; at++) {
        alert_t *line = &alerts->list [at];
        bool asked = call->count == 0 || alert_concerns (line, call->words [0])
                     || strcmp (line->kind, "broker_gone") == 0;
        //  No work waits or fails for a short retention
        bool counts = !line->maintenance && strcmp (line->kind, ALERT_RETENTION) != 0;
        if (asked && counts && line->severity > worst)
            worst = line->severity;
        if (!asked || (call->quiet && !call->json && alert_is_quiet (line)))
            line->severity = ALERT_NONE;
    }
    alerts_prune (alerts);
    return s_severities [worst].code;
}

static int
s_on_alerts (command_call_t *call)
{
    const s_options_t *options = call->options;
    char broker_flags [ALERT_TEXT_SIZE];
    alerts_t alerts = {.late_ms = (uint64_t) options->late_ms};
    alerts.options = command_same_broker (broker_flags, sizeof broker_flags);
    stint_status_t status = alerts_read (&alerts, call->client);
    if (status == STINT_ERR_DENIED || status == STINT_ERR_PROTOCOL) {
        alerts_clear (&alerts);
        return command_code (call, status);
    }
    int code = s_select (call, &alerts);
    if (call->json)
        s_print_json (&alerts);
    else
        s_print_text (call, &alerts);
    alerts_clear (&alerts);
    return command_finish (code);
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_alerts_text [] =
    "Prints one line per cause, most urgent first. Replace the words in capitals\n"
    "before you run a suggested command. With NAME, lists the matching alerts\n"
    "individually. NAME is an alert id, group, worker, schedule or lock.\n\n"
    "    stint alerts --late 10m\n\n"
    "    FAILS    tasks fail or are refused: dead tasks, failing attempts, a full disk\n"
    "    waits    tasks are waiting, for example in a group without workers\n"
    "    stopped  paused on purpose\n\n"
    "Exit codes follow the Nagios convention: 0 if all is well, 1 if tasks are\n"
    "waiting, 2 if tasks are failing. For cron jobs, --quiet prints nothing unless\n"
    "there are alerts.\n";

const command_t command_alerts = {
    .name = "alerts",
    .arguments = "[NAME]",
    .words_max = 1,
    .summary = "list active alerts, with suggested commands",
    .text = s_alerts_text,
    .options = {{.rows = s_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_alerts,
};
