//  query_all: repeats a query until the broker has sent a whole list
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/query_all.h"

#include "client/shared/print/answer.h"
#include "common/text/stint_text.h"

//  Returns true for an entry that query_all writes after all other entries: the list, and
//  `after` and `last`, which tell which part of the list was already read.

static bool
s_is_passed_over (stint_bytes_t name, const char *list)
{
    return stint_text_is (name, FIELD_AFTER) || stint_text_is (name, FIELD_LAST)
           || stint_text_is (name, list);
}

//  Copies the entries of an answer, except for the list, `after` and `last`.

static void
s_copy_entries (stint_bytes_t map, const char *list, stint_writer_t *writer)
{
    stint_reader_t reader = stint_reader_of (map);
    uint32_t pairs = stint_read_map (&reader);
    for (uint32_t pair = 0; pair < pairs && !reader.bad; pair++) {
        stint_bytes_t name = stint_read_bytes (&reader);
        stint_bytes_t value = stint_read_skip (&reader);
        if (reader.bad || s_is_passed_over (name, list))
            continue;

        stint_write_string (writer, name);
        stint_write_raw (writer, value);
    }
}

int
query_all (command_call_t *call, const stint_query_t *query, const char *list,
           stint_writer_t *writer, stint_bytes_t *map)
{
    stint_query_t next = *query;
    uint64_t last = 0;
    uint32_t count = 0;
    size_t where = 0;  //  Position of the list; 0 before the first answer
    bool more = true;
    writer->size = 0;
    size_t start = stint_write_map_open (writer);
    while (more) {
        stint_bytes_t answer;
        int code = command_query (call, &next, &answer);
        if (code != COMMAND_OK)
            return code;
        if (where == 0) {

            s_copy_entries (answer, list, writer);
            stint_write_text (writer, list);
            where = stint_write_array_open (writer);
        }
        count += answer_count (answer, list);
        stint_write_raw (writer, answer_elements (answer, list));
        uint64_t after = answer_number (answer, FIELD_AFTER);
        last = answer_number (answer, FIELD_LAST);
        more = after > next.after && after < last;
        next.after = after;
    }
    stint_write_array_close (writer, where, count);
    stint_write_text (writer, "after");
    stint_write_number (writer, next.after);
    stint_write_text (writer, "last");
    stint_write_number (writer, last);
    stint_write_map_close (writer, start);
    *map = stint_writer_bytes (writer);
    return COMMAND_OK;
}
