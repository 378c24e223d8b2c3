//  test_backup: the file of a backup is recognized, and no damage to it goes unnoticed
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/journal_form.h"
#include "common/proto/stint_backup.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define SIZES                                                                              \
    {                                                                                      \
        300, 64, 70000                                                                     \
    }  //  Bytes of the blocks in the test file
#define BLOCKS 3

static uint8_t s_file [80000];
static size_t s_size;
static stint_backup_t s_check;

static void
s_put (const void *bytes, size_t size)
{
    memcpy (s_file + s_size, bytes, size);
    cr_assert (stint_backup_take (&s_check, (stint_bytes_t){s_file + s_size, size}), "%s",
               s_check.fault);
    s_size += size;
}

//  Writes a file with the blocks 7 to 9.

static void
s_write (void)
{
    static const size_t sizes [] = SIZES;
    static uint8_t block [80000];
    uint8_t part [STINT_BACKUP_PART];
    stint_backup_head_t head = {
        .first = 7, .last = 9, .at = 1790000000000, .version = "0.1.0"};
    s_size = 0;
    stint_backup_start (&s_check);
    stint_backup_write_head (&head, part);
    s_put (part, sizeof part);
    for (size_t index = 0; index < BLOCKS; index++) {
        journal_header_t header = {.number = 7 + index, .epoch = 2, .newer = index == 1};
        memset (block, (int) ('a' + index), sizeof block);
        journal_stamp (block, sizes [index], &header, true);
        cr_assert_eq (stint_backup_wants (&s_check), STINT_BACKUP_PART);
        s_put (block, sizes [index]);
    }
    cr_assert_eq (stint_backup_wants (&s_check), STINT_BACKUP_END);
    stint_backup_write_end (&s_check, part);
    s_put (part, STINT_BACKUP_END);
    cr_assert (s_check.complete);
    stint_backup_stop (&s_check);
}

TestSuite (backup, .init = s_write);

//  Returns true when the file counts as complete, read in pieces of this size.

static bool
s_is_good (const uint8_t *file, size_t size, size_t piece)
{
    stint_backup_start (&s_check);
    for (size_t at = 0; at < size; at += piece)
        stint_backup_take (
            &s_check, (stint_bytes_t){file + at, size - at < piece ? size - at : piece});
    stint_backup_stop (&s_check);
    return s_check.complete && !s_check.fault [0];
}

Test (backup, pieces_of_any_size_are_accepted)
{
    static const size_t pieces [] = {1, 7, 63, 64, 65, 4096, sizeof s_file};
    for (size_t index = 0; index < sizeof pieces / sizeof pieces [0]; index++) {
        cr_assert (s_is_good (s_file, s_size, pieces [index]), "%s", s_check.fault);
        cr_assert_eq (s_check.blocks, BLOCKS);
        cr_assert_eq (s_check.head.at, 1790000000000);
        cr_assert_str_eq (s_check.head.version, "0.1.0");
    }
}

Test (backup, a_changed_bit_is_noticed_wherever_it_is)
{
    for (size_t at = 0; at < s_size; at += at < 600 || at > s_size - 100 ? 1 : 97) {
        s_file [at] ^= (uint8_t) (1u << at % 8);
        cr_assert (!s_is_good (s_file, s_size, sizeof s_file), "byte %zu", at);
        s_file [at] ^= (uint8_t) (1u << at % 8);
    }
}

Test (backup, a_cut_file_is_never_complete)
{
    for (size_t size = 0; size < s_size; size += size < 600 || size > s_size - 100 ? 1 : 97)
        cr_assert (!s_is_good (s_file, size, sizeof s_file), "%zu bytes", size);
}

Test (backup, bytes_after_the_end_are_no_part_of_it)
{
    cr_assert (!s_is_good (s_file, s_size + 1, sizeof s_file));
    cr_assert_str_eq (s_check.fault, "it has trailing data");
}

Test (backup, a_newer_format_is_named)
{
    s_file [7] = '2';
    cr_assert (!s_is_good (s_file, s_size, sizeof s_file));
    cr_assert (strstr (s_check.fault, "newer version"), "%s", s_check.fault);
}

//  Old files must stay readable: these are the bytes of the head and the end of a file
//  without blocks.

Test (backup, the_format_is_the_one_it_always_was)
{
    static const char golden [] =
        "5354494e54424b3103000000000000000200000000000000e803000000000000"
        "302e312e30000000000000000000000000000000000000007b7d1209f01b5c95"
        "5354494e54454e4440000000000000006d2060b07d11464f";
    char octets [2 * (STINT_BACKUP_PART + STINT_BACKUP_END) + 1];
    uint8_t file [STINT_BACKUP_PART + STINT_BACKUP_END];
    stint_backup_head_t head = {.first = 3, .last = 2, .at = 1000, .version = "0.1.0"};
    stint_backup_write_head (&head, file);
    stint_backup_start (&s_check);
    cr_assert (stint_backup_take (&s_check, (stint_bytes_t){file, STINT_BACKUP_PART}));
    cr_assert_eq (stint_backup_wants (&s_check), STINT_BACKUP_END);
    stint_backup_write_end (&s_check, file + STINT_BACKUP_PART);
    stint_backup_stop (&s_check);
    cr_assert (s_is_good (file, sizeof file, 5), "%s", s_check.fault);
    for (size_t at = 0; at < sizeof file; at++)
        snprintf (octets + 2 * at, 3, "%02x", file [at]);
    cr_assert_str_eq (octets, golden);
}
