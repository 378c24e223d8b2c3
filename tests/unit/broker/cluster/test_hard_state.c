//  test_hard_state: the file with a broker's vote and its place in the cluster
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/hard_state_file.h"
#include "tests/support/check.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char s_folder [64];         //  Directory of the store
static char s_path [128];          //  The file
static hard_state_t s_hard_state;  //  What is in it
static former_t s_left;            //  Cluster that the store has left

static void
s_begin (void)
{
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_folder));
    snprintf (s_path, sizeof s_path, "%s/stint.cluster", s_folder);
    s_hard_state =
        (hard_state_t){3, 4, 500, 6, 70, 8, 9, {.count = 0}, "tcp://a:5571", {8, 75}};
    s_left = (former_t){.cluster = 0};
    members_put (&s_hard_state.members, 4, "tcp://a:5571", true);
    members_put (&s_hard_state.members, 5, "tcp://b:5571", false);
}

static void
s_end (void)
{
    hard_state_remove (s_folder);
    cr_expect_eq (rmdir (s_folder), 0);
}

TestSuite (hard_state, .init = s_begin, .fini = s_end);

Test (hard_state, comes_back_as_it_was_written)
{
    bool restart;
    char error [256];
    hard_state_t hard_state;
    cr_assert_eq (
        hard_state_read (s_folder, &hard_state, NULL, &restart, error, sizeof error), 0);
    cr_assert_eq (hard_state_write (s_folder, &s_hard_state, &s_left, true), 0);
    cr_assert_eq (
        hard_state_read (s_folder, &hard_state, NULL, &restart, error, sizeof error), 1);
    cr_assert (restart);
    cr_assert_eq (hard_state.cluster, 3);
    cr_assert_eq (hard_state.id, 4);
    cr_assert_eq (hard_state.current_term, 500);
    cr_assert_eq (hard_state.voted_for, 6);
    cr_assert_eq (hard_state.last_included, 70);
    cr_assert_eq (hard_state.last_included_term, 8);
    cr_assert_eq (hard_state.members_block, 9);
    cr_assert (hard_state.lost.term == 8 && hard_state.lost.index == 75);
    cr_assert_eq (hard_state.members.count, 2);
    cr_assert_str_eq (members_find (&hard_state.members, 5)->address, "tcp://b:5571");
    cr_assert_eq (hard_state_remove (s_folder), 0);
    cr_assert_eq (
        hard_state_read (s_folder, &hard_state, NULL, &restart, error, sizeof error), 0);
}

//  Written before members had further properties
Test (hard_state, file_of_an_earlier_version_is_read)
{
    static const uint8_t bytes [] = {
        0x93, 0x01, 0xce, 0x00, 0x01, 0x6a, 0x81, 0x9a, 0x03, 0x04, 0xcd, 0x01, 0xf4,
        0x06, 0x46, 0x08, 0x09, 0xc2, 0x96, 0x04, 0xac, 0x74, 0x63, 0x70, 0x3a, 0x2f,
        0x2f, 0x61, 0x3a, 0x37, 0x31, 0x31, 0x38, 0xc3, 0x05, 0xac, 0x74, 0x63, 0x70,
        0x3a, 0x2f, 0x2f, 0x62, 0x3a, 0x37, 0x31, 0x31, 0x38, 0xc2, 0xac, 0x74, 0x63,
        0x70, 0x3a, 0x2f, 0x2f, 0x61, 0x3a, 0x37, 0x31, 0x31, 0x38};
    bool restart;
    char error [256];
    hard_state_t hard_state;
    int file = open (s_path, O_WRONLY | O_CREAT, 0600);
    cr_assert_eq (write (file, bytes, sizeof bytes), (ssize_t) sizeof bytes);
    close (file);
    cr_assert_eq (
        hard_state_read (s_folder, &hard_state, NULL, &restart, error, sizeof error), 1);
    cr_assert_eq (hard_state.current_term, 500);
    cr_assert_str_eq (hard_state.address, "tcp://a:7118");
    cr_assert_str_eq (members_find (&hard_state.members, 5)->address, "tcp://b:7118");
    cr_assert_not (hard_state.members.bootstrapped);
}

Test (hard_state, damaged_file_is_refused_whatever_byte_has_changed)
{
    bool restart;
    char error [256] = "";
    hard_state_t hard_state;
    uint8_t bytes [512], byte;
    cr_assert_eq (hard_state_write (s_folder, &s_hard_state, &s_left, false), 0);
    int file = open (s_path, O_RDWR);
    ssize_t size = read (file, bytes, sizeof bytes);
    for (ssize_t at = 0; at < size; at++) {
        byte = bytes [at] ^ 4;
        cr_assert_eq (pwrite (file, &byte, 1, at), 1);
        cr_assert_eq (
            hard_state_read (s_folder, &hard_state, NULL, &restart, error, sizeof error),
            -1, "byte %zd", at);
        //  The number of the cluster comes early, and is still known after later damage
        cr_assert (at <= 12 || hard_state.cluster == 3, "byte %zd", at);
        cr_assert_eq (pwrite (file, &bytes [at], 1, at), 1);
    }
    close (file);
    cr_assert_not_null (strstr (error, "damaged"));
}

Test (hard_state, single_broker_leaves_the_cluster_only_when_told_to)
{
    char error [512];
    store_options_t options = {.directory = s_folder};
    cr_assert (hard_state_leave (&options, false, error, sizeof error));
    cr_assert_eq (hard_state_write (s_folder, &s_hard_state, &s_left, false), 0);
    cr_assert_not (hard_state_leave (&options, false, error, sizeof error));
    cr_assert_not_null (strstr (error, "--leave-cluster"));
    cr_assert (hard_state_leave (&options, true, error, sizeof error));
    cr_assert_eq (options.epoch, 500);
}

Test (hard_state, store_remembers_the_cluster_that_it_has_left)
{
    bool restart;
    char error [256];
    former_t left;
    hard_state_t hard_state;
    s_left = (former_t){.cluster = 3, .runs = {{500, 70}}};
    cr_assert_eq (hard_state_write (s_folder, &s_hard_state, &s_left, false), 0);
    cr_assert_eq (hard_state_remove (s_folder), 0);
    cr_assert_eq (
        hard_state_read (s_folder, &hard_state, &left, &restart, error, sizeof error), 1);
    cr_assert_eq (hard_state.cluster, 0);
    cr_assert (hard_state.id != 0 && hard_state.id != 4,
               "the former number is still a member");
    cr_assert_eq (left.runs [0].number, 70);
    s_left.cluster = 0;
    cr_assert_eq (hard_state_write (s_folder, &s_hard_state, &s_left, false), 0);
}

Test (hard_state, next_one_is_written_over_the_last_but_one)
{
    bool restart;
    char error [256];
    hard_state_t hard_state;
    for (s_hard_state.current_term = 1; s_hard_state.current_term < 5;
         s_hard_state.current_term++) {
        cr_assert_eq (hard_state_write (s_folder, &s_hard_state, &s_left, false), 0);
        cr_assert_eq (
            hard_state_read (s_folder, &hard_state, NULL, &restart, error, sizeof error),
            1);
        cr_assert_eq (hard_state.current_term, s_hard_state.current_term);
    }
    //  A full disk has no space for another file
    struct stat known [2];
    char fresh [160];
    snprintf (fresh, sizeof fresh, "%s.new", s_path);
    cr_assert (stat (s_path, &known [0]) == 0 && stat (fresh, &known [1]) == 0);
    cr_assert_eq (hard_state_write (s_folder, &s_hard_state, &s_left, false), 0);
    ino_t spare = known [1].st_ino;
    cr_assert (stat (s_path, &known [1]) == 0 && known [1].st_ino == spare);
}
