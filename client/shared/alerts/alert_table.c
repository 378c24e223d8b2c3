//  alert_table: reports the tables of the broker that refuse requests for lack of room
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/alert_table.h"

#include <string.h>

#include "client/shared/print/answer.h"
#include "common/proto/stint_full.h"

#define NAME_SIZE 80      //  Size of a name or a setting, with its final null
#define REFUSAL_SIZE 256  //  Size of the text of a refusal, with its final null

//  Makes the table of tasks the cause of the alerts of groups whose tasks it has refused.

static void
s_blame (alerts_t *self, const char *name, const char *setting)
{
    for (size_t at = 0; at < self->count; at++) {
        alert_t *alert = &self->list [at];
        if (strcmp (alert->kind, "full") == 0 && strcmp (alert->reason, setting) == 0)
            alert_blame (alert, "table_full", name);
    }
}

//  Adds which group has reserved the most keys, if the broker says it.

static void
s_add_top_group (stint_words_t *out, stint_bytes_t table)
{
    char group [NAME_SIZE];
    if (!*answer_text (table, FIELD_TOP_GROUP, group, sizeof group))
        return;
    stint_words_add (out, "; group \"");
    stint_words_add (out, group);
    stint_words_add (out, "\" has reserved the most, ");
    stint_words_count (out, answer_number (table, FIELD_TOP_KEYS), "key");
}

//  The command never names the group, because scripts may run the advice of an alert, and
//  a person has to choose what is deleted. A newer broker may report an unknown table.

void
alert_table (alerts_t *self, stint_bytes_t table)
{
    char name [NAME_SIZE];
    char setting [NAME_SIZE];
    char refusal [REFUSAL_SIZE];
    answer_text (table, FIELD_TABLE, name, sizeof name);
    answer_text (table, FIELD_SETTING, setting, sizeof setting);
    answer_text (table, FIELD_REFUSAL, refusal, sizeof refusal);
    stint_full_t known = stint_full_named (name);
    if (known == STINT_FULL_TASKS || known == STINT_FULL_MEMORY)
        s_blame (self, name, setting);
    alert_t *alert = alert_add (self, "table_full", ALERT_WAITS, name);
    alert->waiters = 1;  //  At least the client that was refused
    alert->since_ms = answer_number (table, FIELD_FULL_FOR);
    alert_set (&alert->reason, setting);
    stint_words_t words = {.size = 0};
    s_add_top_group (&words, table);
    stint_words_add (&words, " (to make room, ");
    if (known != STINT_FULL_NONE) {
        stint_words_add (&words, stint_full_row (known)->remedy);
        stint_words_add (&words, "; or ");
        alert_advise (alert, "", "%s", stint_full_row (known)->command);
    }
    stint_full_advise_raise (&words, setting);
    alert_say (alert, "%s%s)", refusal, words.text);
}
