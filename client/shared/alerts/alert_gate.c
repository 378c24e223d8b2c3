//  alert_gate: a reason in the answer to `explain`, and the command that helps against it
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/alert_gate.h"

#include <inttypes.h>
#include <string.h>

#include "client/shared/print/answer.h"
#include "common/proto/stint_cause.h"
#include "common/proto/stint_need.h"

#define NAME_SIZE 80            //  Size of a name, with its final null
#define EXEC " --exec COMMAND"  //  End of a command that starts a worker

//  Advises a worker that offers what a task needs, or has the files of which the task reads
//  a piece.

static void
s_advise_offers (const char *needs, const char *group, char text [ALERT_TEXT_SIZE])
{
    char word [ALERT_TEXT_SIZE];
    if (stint_need_names (stint_bytes_of (needs), STINT_NEED_PIECES))
        snprintf (text, ALERT_TEXT_SIZE, "stint-worker %s --data FOLDER" EXEC, group);
    else if (snprintf (text, ALERT_TEXT_SIZE, "stint-worker %s --offers %s" EXEC, group,
                       alert_quote (needs, word))
             >= ALERT_TEXT_SIZE)
        text [0] = 0;
}

//  Writes what the advice against a gate is about: the group, a batch, a task, its step or
//  its message. Writes nothing if the broker has not named it.

static void
s_subject (stint_bytes_t gate, const char *group, char subject [ALERT_TEXT_SIZE])
{
    static const char *const of_task [] = {"put_off", "function", "steps", "waits",
                                           "renamed"};
    char name [NAME_SIZE];
    char word [ALERT_TEXT_SIZE];
    uint64_t task = answer_number (gate, FIELD_TASK);
    bool sleeps = answer_is (gate, FIELD_GATE, "sleep");
    bool names_task = false;
    for (size_t at = 0; at < sizeof of_task / sizeof of_task [0]; at++)
        names_task |= answer_is (gate, FIELD_GATE, of_task [at]);
    subject [0] = 0;
    if (sleeps || answer_is (gate, FIELD_GATE, "message")) {
        answer_text (gate, sleeps ? FIELD_STEP : FIELD_MESSAGE, name, sizeof name);
        snprintf (subject, ALERT_TEXT_SIZE, "%" PRIu64 " %s%.400s", task,
                  sleeps ? "--step " : "", alert_quote (name, word));
    }
    else if (answer_is (gate, FIELD_GATE, "children"))
        answer_text (gate, FIELD_GROUP, subject, ALERT_TEXT_SIZE);
    else if (!names_task) {
        answer_text (gate, FIELD_NAME, name, sizeof name);
        snprintf (subject, ALERT_TEXT_SIZE, "%s%s%s", group, *name ? "/" : "", name);
    }
    else if (task > 0)
        snprintf (subject, ALERT_TEXT_SIZE, "%" PRIu64, task);
}

char *
alert_gate_advice (stint_bytes_t gate, const char *group, char text [ALERT_TEXT_SIZE])
{
    char kind [NAME_SIZE];
    char needs [STINT_NEED_TEXT_MAX + 1];
    char subject [ALERT_TEXT_SIZE];
    stint_words_t words = {.size = 0};
    answer_text (gate, FIELD_GATE, kind, sizeof kind);
    text [0] = 0;
    //  Another worker would not help against an application that is down
    if (*answer_text (gate, FIELD_UNABLE, subject, sizeof subject))
        return text;
    if (*answer_text (gate, FIELD_POOL, subject, sizeof subject)) {
        if (strcmp (kind, "pool") != 0)
            snprintf (text, ALERT_TEXT_SIZE, "stint worker");  //  Lists its launches
        return text;
    }
    if (*answer_text (gate, FIELD_NEEDS, needs, sizeof needs)) {
        s_advise_offers (needs, group, text);
        return text;
    }
    s_subject (gate, group, subject);
    if (*subject)
        stint_cause_advise (&words, kind, subject);
    if (strcmp (kind, "batch_paused") == 0 && !strchr (subject, '/'))
        snprintf (text, ALERT_TEXT_SIZE, "stint batch list %s", group);
    else
        snprintf (text, ALERT_TEXT_SIZE, "%.*s", ALERT_TEXT_SIZE - 1, words.text);
    return text;
}

bool
alert_gate_advises_exec (const char *command)
{
    size_t size = strlen (command);
    return size >= strlen (EXEC) && strcmp (command + size - strlen (EXEC), EXEC) == 0
           && !strstr (command, " --data FOLDER ");
}

char *
alert_gate_app_worker (const char *command, char text [ALERT_TEXT_SIZE])
{
    const char *offers = strstr (command, " --offers ");
    int size = offers ? (int) (strlen (offers) - strlen (EXEC)) : 0;
    offers = offers ? offers : "";
    if (snprintf (text, ALERT_TEXT_SIZE,
                  "python3 -m stint MODULE%.*s    # in Node: npx stint-node FILE%.*s", size,
                  offers, size, offers)
        >= ALERT_TEXT_SIZE)
        text [0] = 0;
    return text;
}
