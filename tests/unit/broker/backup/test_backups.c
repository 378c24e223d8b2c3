//  test_backups: clients copy a store while its broker trims the journal
//  SPDX-License-Identifier: MPL-2.0

#include "broker/backup/backups.h"

#include "broker/core/journal/journal_size.h"
#include "common/proto/stint_backup.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#define PAPER ((size_t) 700 << 10)  //  Bytes of a large record

static journal_t *s_journal;
static store_t *s_store;
static backups_t *s_backups;
static stint_writer_t s_answer;
static uint8_t *s_copies [64];  //  Blocks, which the engine borrows
static size_t s_count;

static void
s_begin (void)
{
    char error [64];
    static const store_options_t options = {.size_max = 1 << 30};
    s_journal = journal_new (UINT64_MAX);
    s_store = store_memory.open (&options, error, sizeof error);
    s_backups = backups_new (&store_memory, s_store, s_journal);
}

static void
s_end (void)
{
    backups_destroy (&s_backups);
    store_memory.close (&s_store);
    journal_destroy (&s_journal);
    stint_writer_clear (&s_answer);
    while (s_count > 0)
        free (s_copies [--s_count]);
}

TestSuite (backups, .init = s_begin, .fini = s_end);

//  Writes a block with a record of `size` bytes, which is live for `live` bytes.

static journal_place_t
s_write (size_t size, uint32_t live)
{
    uint64_t number;
    stint_bytes_t block;
    stint_writer_t *out = journal_begin (s_journal, size);
    journal_place_t place = {journal_open (s_journal), (uint32_t) out->size, live};
    memset (out->data + out->size, 'x', size);
    out->size += size;
    journal_end (s_journal);
    if (live)
        journal_hold (s_journal, place);
    journal_seal (s_journal);
    cr_assert (journal_take (s_journal, &number, &block));
    uint8_t *copy = s_copies [s_count++] = malloc (block.size);
    memcpy (copy, block.data, block.size);
    store_memory.append (s_store, number, (stint_bytes_t){copy, block.size});
    journal_durable (s_journal, number);
    return place;
}

static const char *
s_ask (const char *what, int64_t now, uint64_t number, uint64_t after, uint64_t offset)
{
    stint_message_t message = {.operation = stint_bytes_of (what), .worker = number};
    message.after = after;
    message.cursor = offset;
    s_answer.size = 0;
    return backups_answer (s_backups, now, &message, &s_answer);
}

static uint64_t
s_number (const char *name, stint_bytes_t *bytes)
{
    stint_reader_t reader = stint_reader_of (stint_writer_bytes (&s_answer));
    for (uint32_t pairs = stint_read_map (&reader); pairs > 0; pairs--) {
        stint_bytes_t key = stint_read_bytes (&reader);
        bool found = key.size == strlen (name) && memcmp (key.data, name, key.size) == 0;
        if (found && bytes) {
            *bytes = stint_read_bytes (&reader);
            return 0;
        }
        if (found)
            return stint_read_number (&reader);
        stint_read_skip (&reader);
    }
    cr_assert_fail ("no %s in the answer", name);
    return 0;
}

//  Reads a whole backup and checks it as a client does. Returns the number of answers.

static int
s_read_all (uint64_t number, uint64_t first, uint64_t last)
{
    int answers = 0;
    stint_backup_t check;
    uint8_t head [STINT_BACKUP_PART];
    uint64_t after = first - 1, offset = 0;
    stint_backup_start (&check);
    stint_backup_write_head (&(stint_backup_head_t){.first = first, .last = last}, head);
    stint_backup_take (&check, (stint_bytes_t){head, sizeof head});
    while (stint_backup_wants (&check) != STINT_BACKUP_END) {
        stint_bytes_t bytes;
        const char *fault = s_ask ("read", 0, number, after, offset);
        cr_assert (!fault, "%s", fault);
        s_number ("bytes", &bytes);
        cr_assert (bytes.size > 0 && bytes.size <= BACKUPS_PIECE);
        cr_assert (stint_backup_take (&check, bytes), "%s", check.fault);
        after = s_number ("after", NULL);
        offset = s_number ("offset", NULL);
        answers++;
    }
    stint_backup_stop (&check);
    cr_assert_eq (after, last);
    return answers;
}

Test (backups, a_backup_has_the_blocks_that_were_durable_when_it_began)
{
    s_write (100, 100);
    s_write (PAPER, PAPER);
    s_write (50, 50);
    cr_assert_null (s_ask ("begin", 0, 5, 0, 0));
    s_write (100, 100);
    cr_assert_eq (s_number ("first", NULL), 1);
    cr_assert_eq (s_number ("last", NULL), 3);
    cr_assert_eq (s_read_all (5, 1, 3), 2);
}

Test (backups, a_store_without_blocks_gives_an_empty_backup)
{
    cr_assert_null (s_ask ("begin", 0, 5, 0, 0));
    cr_assert_eq (s_number ("first", NULL), 1);
    cr_assert_eq (s_number ("last", NULL), 0);
}

Test (backups, an_answer_that_got_lost_is_sent_again)
{
    s_write (PAPER, PAPER);
    s_write (PAPER, PAPER);
    s_ask ("begin", 0, 5, 0, 0);
    stint_bytes_t one, other;
    cr_assert_null (s_ask ("read", 0, 5, 0, BACKUPS_PIECE));
    s_number ("bytes", &one);
    uint8_t *copy = malloc (one.size);
    memcpy (copy, one.data, one.size);
    cr_assert_null (s_ask ("read", 0, 5, 0, BACKUPS_PIECE));
    s_number ("bytes", &other);
    cr_assert_eq (one.size, other.size);
    cr_assert_eq (memcmp (copy, other.data, one.size), 0);
    free (copy);
}

Test (backups, blocks_stay_until_they_were_read)
{
    for (int count = 0; count < 4; count++)
        s_write (100, 100);
    s_ask ("begin", 0, 5, 0, 0);
    cr_assert_eq (backups_trim (s_backups, 0, 3, false), 0);
    s_ask ("read", 0, 5, 2, 0);
    cr_assert_eq (backups_trim (s_backups, 0, 0, false), 2);
    cr_assert_eq (backups_trim (s_backups, 0, 0, false), 0);
    s_ask ("end", 0, 5, 0, 0);
    cr_assert_eq (backups_trim (s_backups, 0, 0, false), 3);
}

Test (backups, without_a_backup_nothing_is_kept)
{
    s_write (100, 100);
    s_write (100, 100);
    cr_assert_eq (backups_trim (s_backups, 0, 0, false), 0);
    cr_assert_eq (backups_trim (s_backups, 0, 1, false), 1);
    cr_assert_eq (backups_trim (s_backups, 0, 0, false), 0);
}

Test (backups, a_client_that_is_silent_for_too_long_keeps_nothing)
{
    s_write (100, 100);
    s_write (100, 100);
    s_ask ("begin", 0, 5, 0, 0);
    cr_assert_eq (backups_trim (s_backups, BACKUPS_MS - 1, 1, false), 0);
    cr_assert_eq (backups_trim (s_backups, BACKUPS_MS, 0, false), 1);
    const char *fault = s_ask ("read", BACKUPS_MS, 5, 0, 0);
    cr_assert (fault && strstr (fault, "begin again"), "%s", fault);
}

//  The disk has room for tasks first: the backup ends, and says why.

Test (backups, a_full_disk_ends_the_backup)
{
    s_write (100, 100);
    s_write (100, 100);
    s_ask ("begin", 0, 5, 0, 0);
    cr_assert_eq (backups_trim (s_backups, 1, 1, true), 1);
    const char *fault = s_ask ("read", 1, 5, 0, 0);
    cr_assert (fault && strstr (fault, "disk"), "%s", fault);
}

Test (backups, requests_that_make_no_sense_are_refused)
{
    s_write (100, 100);
    cr_assert (s_ask ("begin", 0, 0, 0, 0));
    cr_assert (s_ask ("read", 0, 9, 0, 0));
    s_ask ("begin", 0, 5, 0, 0);
    cr_assert (s_ask ("steal", 0, 5, 0, 0));
    cr_assert (s_ask ("read", 0, 5, 2, 0));
    cr_assert (s_ask ("read", 0, 5, 0, 100000));
    cr_assert (s_ask ("read", 0, 5, UINT64_MAX, 0));
}

Test (backups, only_so_many_run_at_once)
{
    s_write (100, 100);
    for (uint64_t number = 1; number <= BACKUPS_MAX; number++)
        cr_assert_null (s_ask ("begin", 0, number, 0, 0));
    cr_assert (s_ask ("begin", 0, 99, 0, 0));
    cr_assert_null (s_ask ("begin", BACKUPS_MS, 99, 0, 0));
}
