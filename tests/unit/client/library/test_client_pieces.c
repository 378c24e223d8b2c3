//  test_client_pieces: files become pieces, and their tasks need a worker that reads them
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_meta.h"
#include "client/library/stint_client_pieces.h"
#include "client/library/stint_client_sets.h"
#include "tests/support/broker_scene.h"
#include "tests/support/check.h"
#include "tests/support/store_fixture.h"
#include "worker/library/stint_worker_meta.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char s_folder [64];

static void
s_set_up (void)
{
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert_not_null (mkdtemp (s_folder));
}

static void
s_tear_down (void)
{
    cr_assert (store_fixture_remove (s_folder));
}

TestSuite (client_pieces, .init = s_set_up, .fini = s_tear_down);

//  Creates a file with these first bytes and this size. Returns its path, valid until the
//  next call.

static const char *
s_make (const char *name, const char *head, size_t head_size, off_t size)
{
    static char path [128];
    snprintf (path, sizeof path, "%s/%s", s_folder, name);
    FILE *file = fopen (path, "w");
    cr_assert_not_null (file);
    cr_assert_eq (fwrite (head, 1, head_size, file), head_size);
    fclose (file);
    cr_assert_eq (truncate (path, size), 0);
    return path;
}

//  Expects these pieces, as "FROM+SIZE RECORDS NAME;" for each.

static void
s_expect (uint64_t size, const char *records, const char *path, const char *expected)
{
    char text [1000] = "";
    stint_bytes_t piece;
    uint64_t count = 0;
    stint_pieces_t *pieces = stint_pieces_new (size, records);
    cr_assert (pieces);
    cr_assert_eq (stint_pieces_add (pieces, path), STINT_OK, "%s",
                  stint_pieces_error (pieces));
    for (; stint_pieces_next (pieces, &piece); count++) {
        const uint8_t *name = memrchr (piece.data, '/', piece.size);
        const uint8_t *folder = memchr (piece.data, '/', piece.size);
        size_t end = strlen (text);
        snprintf (text + end, sizeof text - end, "%.*s%.*s;", (int) (folder - piece.data),
                  (const char *) piece.data, (int) (piece.data + piece.size - name - 1),
                  (const char *) name + 1);
    }
    cr_assert_str_eq (text, expected);
    cr_assert_eq (stint_pieces_count (pieces), count);
    stint_pieces_destroy (&pieces);
}

Test (client_pieces, a_file_is_cut_without_a_tiny_piece_at_its_end)
{
    s_expect (100, "lines", s_make ("a", "", 0, 0), "");
    s_expect (100, "lines", s_make ("a", "", 0, 1), "0+1 lines a;");
    s_expect (100, "lines", s_make ("a", "", 0, 110), "0+110 lines a;");
    s_expect (100, "rows,header", s_make ("a", "", 0, 111),
              "0+100 rows,header a;100+11 rows,header a;");
    s_expect (100, "end=00", s_make ("a", "", 0, 300),
              "0+100 end=00 a;100+100 end=00 a;200+100 end=00 a;");
}

Test (client_pieces, the_files_of_a_folder_come_in_the_order_of_their_names)
{
    char inside [128];
    s_make ("b", "", 0, 1);
    s_make ("_SUCCESS", "", 0, 1);
    s_make (".hidden", "", 0, 1);
    s_make ("B", "", 0, 150);
    snprintf (inside, sizeof inside, "%s/deeper", s_folder);
    cr_assert_eq (mkdir (inside, 0700), 0);
    s_make ("deeper/a", "", 0, 1);
    snprintf (inside, sizeof inside, "%s/circle", s_folder);
    cr_assert_eq (symlink (".", inside), 0);
    s_expect (100, "lines", s_folder,
              "0+100 lines B;100+50 lines B;0+1 lines b;0+1 lines a;");
}

Test (client_pieces, a_compressed_file_is_cut_only_if_it_has_blocks)
{
    static const char xz [] = "\xfd"
                              "7zXZ\0\0\4\0\0\0\0\2";
    char blocks [14];
    memcpy (blocks, xz, 13);
    blocks [13] = (char) 0xc0;
    s_expect (100, "lines", s_make ("a", "\x1f\x8b\x08\x00", 4, 200), "0+200 lines a;");
    s_expect (100, "lines", s_make ("a", "\x1f\x8b\x08\x04\0\0\0\0\0\0\6\0BC", 14, 200),
              "0+100 lines a;100+100 lines a;");
    s_expect (100, "lines", s_make ("a", "BZh9", 4, 200), "0+100 lines a;100+100 lines a;");
    s_expect (100, "lines", s_make ("a", xz, sizeof xz, 200), "0+200 lines a;");
    s_expect (100, "lines", s_make ("a", blocks, 14, 200),
              "0+100 lines a;100+100 lines a;");
    s_expect (100, "lines", s_make ("a", "\x28\xb5\x2f\xfd", 4, 200), "0+200 lines a;");
    s_expect (100, "bytes", s_make ("a", "\x1f\x8b\x08\x00", 4, 200),
              "0+100 bytes a;100+100 bytes a;");
}

Test (client_pieces, what_cannot_be_cut_is_refused)
{
    stint_pieces_t *pieces = stint_pieces_new (1, "lines");
    cr_assert_eq (stint_pieces_add (pieces, "/none"), STINT_ERR_NOT_FOUND);
    cr_assert_eq (stint_pieces_add (pieces, "/dev/null"), STINT_ERR_INVALID);
    cr_assert_eq (stint_pieces_add (pieces, s_make ("a\nb", "", 0, 1)), STINT_ERR_INVALID);
    cr_assert_eq (stint_pieces_add (pieces, s_make ("c", "", 0, (off_t) 1 << 40)),
                  STINT_ERR_FULL);
    cr_assert (strstr (stint_pieces_error (pieces), "use larger ones, of 4M"), "%s",
               stint_pieces_error (pieces));
    cr_assert_eq (stint_pieces_count (pieces), 0);
    stint_pieces_destroy (&pieces);
    cr_assert_null (stint_pieces_new (1, "words"));
}

//  Takes the next task of a worker, and expects it to name a piece, or not.

static void
s_take (stint_worker_t *worker, bool piece)
{
    stint_attempt_t *attempt = stint_worker_next (worker, PATIENCE_MS);
    cr_assert (attempt);
    cr_assert_eq (stint_attempt_meta (attempt, "stint.piece").size, piece ? 4 : 0);
    stint_attempt_done (&attempt, (stint_bytes_t){NULL, 0});
}

static void
s_push (stint_client_t *client)
{
    uint64_t id;
    cr_assert_eq (stint_client_push (client, "g", stint_bytes_of ("x"), &id), STINT_OK,
                  "%s", stint_client_error (client));
}

//  Only the second worker offers pieces. It gets the tasks that name them, whatever other
//  terms and metadata they have.

Test (client_pieces, their_tasks_reach_only_workers_that_read_them)
{
    scene_t scene;
    uint64_t id;
    scene_begin (&scene);
    stint_client_t *client = stint_client_new (scene.endpoint);
    stint_client_set_timeout (client, PATIENCE_MS);
    stint_worker_t *reader = stint_worker_new (scene.endpoint);
    cr_assert_eq (stint_worker_set_offers (reader, "ssd pieces"), STINT_OK);
    cr_assert_eq (stint_worker_serve (reader, "g"), STINT_OK);
    stint_worker_t *other = stint_worker_new (scene.endpoint);
    cr_assert_eq (stint_worker_serve (other, "g"), STINT_OK);
    const stint_terms_t terms [] = {{.needs = "ssd"}, {.needs = "pieces"}, {.key = "k"}};
    for (size_t at = 0; at < 3; at++) {
        stint_client_set_terms (client, &terms [at]);
        stint_client_set_pieces (client, "read");
        stint_client_set_meta (client, &(stint_meta_t){"shop", "ann"}, 1);
        s_push (client);
        cr_assert_null (stint_worker_next (other, 20));
        s_take (reader, true);
        stint_client_set_pieces (client, NULL);
    }
    stint_client_set_pieces (client, "read");
    stint_batch_t *batch = stint_batch_open (client, "g", "b");
    cr_assert (batch);
    stint_worker_destroy (&reader);
    cr_assert_eq (stint_batch_then (batch, "any", "g", stint_bytes_of ("last"), &id),
                  STINT_OK);
    cr_assert_eq (stint_batch_seal (batch), STINT_OK);
    s_take (other, false);  //  The task that follows names no piece
    stint_batch_close (&batch);
    stint_worker_destroy (&other);
    stint_client_destroy (&client);
    scene_end (&scene);
}

Test (client_pieces, workers_are_told_the_version_of_a_file_with_several_pieces)
{
    char use [100];
    stint_bytes_t piece;
    stint_pieces_t *pieces = stint_pieces_new (100, "lines");
    cr_assert_eq (stint_pieces_add (pieces, s_make ("one", "", 0, 50)), STINT_OK);
    cr_assert_eq (stint_pieces_add (pieces, s_make ("two", "", 0, 200)), STINT_OK);
    cr_assert (stint_pieces_next (pieces, &piece));
    cr_assert_str_eq (stint_pieces_use (pieces), "read");
    cr_assert (stint_pieces_next (pieces, &piece));
    snprintf (use, sizeof use, "%s", stint_pieces_use (pieces));
    cr_assert_eq (strncmp (use, "read c8.", 8), 0, "%s", use);
    cr_assert (stint_pieces_next (pieces, &piece));
    cr_assert_str_eq (stint_pieces_use (pieces), use);
    stint_pieces_destroy (&pieces);
}
