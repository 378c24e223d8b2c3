//  fuzz_backup: files for stint-broker --restore, and lines for stint import
//  SPDX-License-Identifier: MPL-2.0
//
//  A damaged backup must never count as complete, however it is read. Each payload must
//  survive a line of JSON, and any other line must give a task or one line of text that
//  says what is wrong.

#include "broker/core/journal/journal_form.h"
#include "client/shared/json/json.h"
#include "client/shared/jsonl/task_line.h"
#include "common/proto/stint_backup.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#define PAYLOAD_MAX 400  //  Most bytes of a block's records

//  Reads a file in pieces of this size. Returns true when it is complete.

static bool
s_read (stint_bytes_t file, size_t piece, stint_backup_t *check)
{
    stint_backup_start (check);
    for (size_t at = 0; at < file.size; at += piece) {
        size_t left = file.size - at;
        stint_backup_take (check,
                           (stint_bytes_t){file.data + at, left < piece ? left : piece});
    }
    stint_backup_stop (check);
    return check->complete && !check->fault [0];
}

//  Writes a backup whose blocks have the bytes of the input.

static stint_bytes_t
s_write (fuzz_input_t *input, uint8_t *file, stint_backup_t *check)
{
    uint64_t count = fuzz_byte (input) % 4;
    size_t size = STINT_BACKUP_PART;
    stint_backup_head_t head = {.first = 1 + fuzz_byte (input)};
    head.last = head.first + count - 1;
    stint_backup_write_head (&head, file);
    stint_backup_start (check);
    stint_backup_take (check, (stint_bytes_t){file, size});
    for (uint64_t index = 0; index < count; index++) {
        journal_header_t header = {.number = head.first + index, .newer = index % 2};
        stint_bytes_t records = fuzz_bytes (input, fuzz_byte (input));
        if (records.size > 0)
            memcpy (file + size + STINT_BACKUP_PART, records.data, records.size);
        size_t whole = STINT_BACKUP_PART + records.size;
        journal_stamp (file + size, whole, &header, true);
        must (stint_backup_take (check, (stint_bytes_t){file + size, whole}), "%s",
              check->fault);
        size += whole;
    }
    stint_backup_write_end (check, file + size);
    stint_backup_stop (check);
    return (stint_bytes_t){file, size + STINT_BACKUP_END};
}

static void
s_try_file (const uint8_t *data, size_t size)
{
    stint_backup_t one, other;
    uint8_t file [4 * (STINT_BACKUP_PART + PAYLOAD_MAX) + STINT_BACKUP_END];
    fuzz_input_t input = {data, data + size};
    size_t piece = 1u + fuzz_byte (&input);
    must (s_read ((stint_bytes_t){data, size}, piece, &one)
              == s_read ((stint_bytes_t){data, size}, size + 1, &other),
          "the pieces matter: %s, %s", one.fault, other.fault);
    stint_bytes_t written = s_write (&input, file, &one);
    must (s_read (written, piece, &one), "what was written is refused: %s", one.fault);
    size_t at = (size_t) (fuzz_byte (&input) << 8 | fuzz_byte (&input)) % written.size;
    uint8_t change = fuzz_byte (&input);
    file [at] ^= change;
    must (change == 0 || !s_read (written, piece, &one), "byte %zu does not matter", at);
    file [at] ^= change;
    written.size = at;
    must (!s_read (written, piece, &one), "%zu bytes are enough", at);
}

static void
s_try_line (const uint8_t *data, size_t size)
{
    task_line_t task;
    char *line = malloc (size + 1);
    must (line, "no memory");
    if (size > 0)
        memcpy (line, data, size);
    line [size] = 0;
    bool good = task_line_read (&task, line);
    must (good == !task.fault [0], "%d, and it says: %s", good, task.fault);
    for (const char *at = task.fault; *at; at++)
        must ((unsigned char) *at >= 0x20, "an error with a control character");
    free (line);
}

static void
s_try_payload (stint_bytes_t payload)
{
    task_line_t task;
    char *line = NULL;
    size_t size;
    FILE *stream = open_memstream (&line, &size);
    must (stream, "no memory");
    fputs ("{\"group\":\"g\",", stream);
    json_body (&(stint_json_t){.file = stream}, "payload", payload);
    fputs ("}\n", stream);
    fclose (stream);
    must (task_line_read (&task, line), "a payload is refused: %s", task.fault);
    must (task.payload.size == payload.size
              && (payload.size == 0
                  || memcmp (task.payload.data, payload.data, payload.size) == 0),
          "a payload has changed: %s", line);
    free (line);
}

int
fuzz_backup (const uint8_t *data, size_t size)
{
    s_try_file (data, size);
    s_try_line (data, size);
    s_try_payload ((stint_bytes_t){data, size});
    return 0;
}
