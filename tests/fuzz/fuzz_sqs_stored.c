//  fuzz_sqs_stored: what any client can store in the broker, and the door reads for SQS
//  SPDX-License-Identifier: MPL-2.0
//
//  An input is a task: lines NAME=TEXT with its metadata, a line without an equals sign,
//  and its payload. The whole input is also the record of a queue.

#include <stdlib.h>

#include "common/proto/stint_meta.h"
#include "common/text/stint_text.h"
#include "tests/fuzz/draw_sqs.h"
#include "tests/fuzz/fuzz.h"

//  Removes the lines with metadata from an input, and writes their map.

static void
s_read_meta (stint_bytes_t *input, stint_writer_t *meta)
{
    const uint8_t *end;
    stint_write_map (meta, 0);
    while (input->size > 0 && (end = memchr (input->data, '\n', input->size))) {
        stint_bytes_t line = {input->data, (size_t) (end - input->data)};
        const uint8_t *equals = memchr (line.data, '=', line.size);
        *input = stint_text_skip (*input, line.size + 1);
        if (!equals || *meta->data == 0x8f)
            return;
        size_t size = (size_t) (equals - line.data);
        stint_write_string (meta, (stint_bytes_t){line.data, size});
        stint_write_string (meta, stint_text_skip (line, size + 1));
        ++*meta->data;
    }
}

int
fuzz_sqs_stored (const uint8_t *data, size_t size)
{
    sqs_message_t message;
    stint_writer_t meta = {NULL, 0, 0};
    uint8_t *copy = fuzz_copy (data, size);
    stint_bytes_t input = {copy, size};
    json_t *record = sqs_queue_parse ("q.fifo", input);
    if (record)
        draw_sqs_record (record, "q.fifo");
    json_decref (record);
    s_read_meta (&input, &meta);
    if (!stint_meta_check (stint_writer_bytes (&meta))) {
        sqs_message_unpack (&message, input, stint_writer_bytes (&meta));
        sqs_message_number (&message, SQS_NOTE_SENT, 0);
        draw_sqs_message (&message);
        sqs_message_clear (&message);
    }
    stint_writer_clear (&meta);
    free (copy);
    return 0;
}
