//  known_batch: finds a batch at the broker by its name on the command line
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/known_batch.h"

#include <stdio.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"

int
batch_name_read (const char *word, batch_name_t *name)
{
    const char *slash = strchr (word, '/');
    const char *tail = slash ? slash + 1 : word;
    size_t size = slash ? (size_t) (slash - word) : 0;
    if (size < sizeof name->group && strlen (tail) < sizeof name->name && *tail
        && word != slash) {
        snprintf (name->group, sizeof name->group, "%.*s", (int) size, word);
        snprintf (name->name, sizeof name->name, "%s", tail);
        return COMMAND_OK;
    }
    char shown [80];
    return command_fail (COMMAND_USAGE, "as in: photos or resize/photos",
                         "\"%s\" is not the name of a batch",
                         text_first_line (stint_bytes_of (word), 40, shown, sizeof shown));
}

//  Prints that two groups have a batch with this name.

static int
s_fail_many (const char *name, stint_bytes_t one, stint_bytes_t other)
{
    char first [80];
    char second [80];
    char hint [BATCH_WORD_SIZE + 16];
    answer_text (one, FIELD_GROUP, first, sizeof first);
    answer_text (other, FIELD_GROUP, second, sizeof second);
    snprintf (hint, sizeof hint, "as in: %s/%s", first, name);
    return command_fail (COMMAND_INPUT, hint,
                         "groups \"%s\" and \"%s\" both have a batch \"%s\": which one?",
                         first, second, name);
}

int
known_batch_find (command_call_t *call, const char *word, stint_bytes_t *batch)
{
    batch_name_t name = {.group = ""};
    stint_bytes_t map;
    int code = batch_name_read (word, &name);
    stint_query_t query = {.what = "batches", .name = name.name};
    if (code != COMMAND_OK)
        return code;
    if (*name.group)
        query.group = name.group;
    code = command_query (call, &query, &map);
    if (code != COMMAND_OK)
        return code;

    uint32_t count = answer_count (map, FIELD_BATCHES);
    stint_bytes_t batches = answer_elements (map, FIELD_BATCHES);
    if (count == 0)
        return command_fail (COMMAND_INPUT, "all batches: stint batch",
                             "there is no batch \"%s\"%s%s%s", name.name,
                             *name.group ? " in group \"" : "", name.group,
                             *name.group ? "\"" : "");
    *batch = answer_take (&batches);
    return count == 1 ? COMMAND_OK
                      : s_fail_many (name.name, *batch, answer_take (&batches));
}

int
known_batch_id (command_call_t *call, const char *group, const char *name, uint64_t *number)
{
    char word [BATCH_WORD_SIZE];
    stint_bytes_t batch = {NULL, 0};
    snprintf (word, sizeof word, "%s%s%s", group ? group : "", group ? "/" : "", name);
    int code = known_batch_find (call, word, &batch);
    if (code == COMMAND_OK)
        *number = answer_number (batch, FIELD_BATCH);
    return code;
}

int
known_batch_number (command_call_t *call, uint64_t number, stint_bytes_t *batch)
{
    stint_bytes_t map;
    stint_query_t query = {.what = "batches", .batch = number};
    int code = command_query (call, &query, &map);
    if (code != COMMAND_OK)
        return code;
    *batch = answer_first (map, FIELD_BATCHES);
    return batch->size > 0 ? COMMAND_OK : COMMAND_INPUT;
}

bool
known_batch_ask (stint_client_t *client, uint64_t number, stint_bytes_t *batch)
{
    stint_bytes_t map;
    stint_query_t query = {.what = "batches", .batch = number};
    if (stint_client_query (client, &query, &map) != STINT_OK)
        return false;
    *batch = answer_first (map, FIELD_BATCHES);
    return batch->size > 0;
}

char *
known_batch_word (stint_bytes_t batch, char word [BATCH_WORD_SIZE])
{
    batch_name_t name;
    answer_text (batch, FIELD_GROUP, name.group, sizeof name.group);
    answer_text (batch, FIELD_NAME, name.name, sizeof name.name);
    snprintf (word, BATCH_WORD_SIZE, "%s/%s", name.group, name.name);
    return word;
}

uint64_t
known_batch_failed (stint_bytes_t batch)
{
    return answer_number (batch, FIELD_DEAD) + answer_number (batch, FIELD_CANCELLED);
}

uint64_t
known_batch_ended (stint_bytes_t batch)
{
    return answer_number (batch, FIELD_DONE) + known_batch_failed (batch);
}
