//  test_replica: messages, members, terms and progress of a cluster's replicas
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/replica_log.h"
#include "broker/cluster/raft/replica_message.h"
#include "broker/cluster/raft/replica_progress.h"
#include "broker/core/journal/record.h"
#include "common/containers/stint_index.h"

#include <criterion/criterion.h>
#include <string.h>

static members_t
s_members (uint32_t count)
{
    members_t members = {.count = 0};
    for (uint32_t index = 0; index < count; index++) {
        char address [] = "tcp://a:5571";
        address [6] = (char) (address [6] + (char) index);
        cr_assert (members_put (&members, index + 1, address, true));
    }
    return members;
}

//  ---------------------------------------------------------------------------------
//  Messages

static const replica_message_t s_install = {
    .command = REPLICA_INSTALL_SNAPSHOT,
    .cluster = 300,
    .from = 1,
    .to = 2,
    .address = "tcp://a:1",
    .term = 4,
    .last_included_index = 7,
    .last_included_term = 3,
    .configuration_index = 5,
};

Test (replica, message_has_the_bytes_of_version_1)
{
    static const uint8_t bytes [] = {
        0xdc, 0,    16,  1,   5,   0xcd, 1,   44,  1,   2,   0xa9, 't',  'c',  'p', ':',
        '/',  '/',  'a', ':', '1', 4,    7,   3,   0,   0,   0xc2, 0xc2, 0xc2, 5,   0x93,
        1,    0xac, 't', 'c', 'p', ':',  '/', '/', 'a', ':', '5',  '5',  '7',  '1', 0xc3};
    replica_message_t message = s_install;
    message.members = s_members (1);
    stint_writer_t out = {NULL, 0, 0};
    replica_message_write (&message, &out);
    cr_assert_eq (out.size, sizeof bytes);
    cr_assert_eq (memcmp (out.data, bytes, sizeof bytes), 0);

    replica_message_t read;
    char address [MEMBERS_ADDRESS];
    cr_assert (replica_message_read (&read, stint_writer_bytes (&out), address));
    cr_assert_eq (read.cluster, 300);
    cr_assert_eq (read.configuration_index, 5);
    cr_assert_str_eq (read.address, "tcp://a:1");
    cr_assert_str_eq (members_find (&read.members, 1)->address, "tcp://a:5571");
    stint_writer_clear (&out);
}

//  Versions without the time read the element before it, which must be there.

Test (replica, heartbeat_has_the_time_of_the_leader)
{
    replica_message_t message = s_install;
    message.command = REPLICA_APPEND_ENTRIES;
    message.time = 1700000000000;
    stint_writer_t out = {NULL, 0, 0};
    replica_message_write (&message, &out);
    cr_assert_eq (out.data [2], 18);
    cr_assert_eq (out.data [out.size - 11], 0xc4);
    replica_message_t read;
    char address [MEMBERS_ADDRESS];
    cr_assert (replica_message_read (&read, stint_writer_bytes (&out), address));
    cr_assert_eq (read.time, 1700000000000);
    stint_writer_clear (&out);
}

Test (replica, message_that_is_cut_short_or_changed_does_no_harm)
{
    replica_message_t message = s_install;
    message.members = s_members (MEMBERS_MAX);
    stint_writer_t out = {NULL, 0, 0};
    replica_message_write (&message, &out);
    char address [MEMBERS_ADDRESS];
    replica_message_t read;
    for (size_t size = 0; size < out.size; size++)
        cr_assert_not (
            replica_message_read (&read, (stint_bytes_t){out.data, size}, address));
    uint64_t chance = 1;
    cr_assert (out.size > 0);
    for (uint32_t round = 0; round < 20000 && out.size > 0; round++) {
        chance = stint_index_mix (chance + round);
        size_t at = (size_t) (chance % out.size);
        uint8_t before = out.data [at];
        out.data [at] = (uint8_t) (chance >> 32);
        if (replica_message_read (&read, stint_writer_bytes (&out), address))
            cr_assert (read.from > 0 && read.members.count <= MEMBERS_MAX);
        out.data [at] = before;
    }
    stint_writer_clear (&out);
}

Test (replica, refusal_that_libraft_would_abort_on_is_malformed)
{
    replica_message_t message = s_install;
    message.command = REPLICA_APPEND_ENTRIES_RESULT;
    message.rejected = 7;
    stint_writer_t out = {NULL, 0, 0};
    replica_message_write (&message, &out);
    replica_message_t read;
    char address [MEMBERS_ADDRESS];
    cr_assert_not (replica_message_read (&read, stint_writer_bytes (&out), address));
    stint_writer_clear (&out);
}

//  ---------------------------------------------------------------------------------
//  Members

Test (replica, member_with_an_empty_disk_is_replaced_in_three_steps)
{
    members_t members = s_members (3);
    members_bootstrap (&members, NULL, 0);
    members_running_t running [] = {{1, "tcp://a:5571", true, 0},
                                    {2, "tcp://b:5571", true, 0},
                                    {9, "tcp://c:5571", false, 0}};
    cr_assert (members_next (&members, running, 3));
    cr_assert_null (members_find (&members, 3));
    cr_assert_eq (members_voters (&members), 2);
    cr_assert (members_next (&members, running, 3));
    cr_assert_not (members_find (&members, 9)->votes);
    cr_assert_not (members_next (&members, running, 3),
                   "it votes before it has the blocks");
    running [2].current = true;
    cr_assert (members_next (&members, running, 3));
    cr_assert_eq (members_voters (&members), 3);
    cr_assert_str_eq (members_find (&members, 9)->address, "tcp://c:5571");
    cr_assert_not (members_next (&members, running, 3));
}

Test (replica, members_have_different_addresses_and_a_limit)
{
    members_t members = s_members (MEMBERS_MAX);
    cr_assert_not (members_put (&members, 99, "tcp://z:5571", true));
    members_remove (&members, 1);
    cr_assert_not (members_put (&members, 99, "tcp://b:5571", true));
    cr_assert_not (members_put (&members, 99, "", true));
    cr_assert (members_put (&members, 99, "tcp://z:5571", true));
}

Test (replica, member_at_another_address_is_noted_there_and_keeps_its_vote)
{
    members_t members = s_members (3);
    members_bootstrap (&members, NULL, 0);
    members_running_t running [] = {{1, "tcp://a:5571", true, 0},
                                    {2, "tcp://b:5571", true, 0},
                                    {2, "tcp://c:5571", true, 0}};
    cr_assert_not (members_next (&members, running, 3), "it still runs at the former one");
    running [1] = (members_running_t){3, "tcp://b:5571", true, 0};
    cr_assert (members_next (&members, running, 3));
    cr_assert_str_eq (members_find (&members, 2)->address, "tcp://c:5571");
    cr_assert_str_eq (members_find (&members, 3)->address, "tcp://b:5571");
    cr_assert_eq (members_voters (&members), 3);
    cr_assert_not (members_next (&members, running, 3));
    running [0].address = "tcp://x:5571";
    cr_assert (members_next (&members, running, 3));
    cr_assert_str_eq (members_find (&members, 1)->address, "tcp://x:5571");
    cr_assert_not (members_join (&members, 2, "tcp://y:5571", 0), "it would lose its vote");
}

Test (replica, removed_broker_does_not_come_back_by_itself)
{
    members_t members = s_members (3);
    const char *const list [] = {"tcp://a:5571", "tcp://b:5571", "tcp://c:5571",
                                 "tcp://d:5571"};
    members_bootstrap (&members, list, 4);
    members_dismiss (&members, "tcp://c:5571");
    members_running_t running [] = {{3, "tcp://c:5571", true, 0},
                                    {8, "tcp://c:5571", true, 0}};
    cr_assert_null (members_find (&members, 3));
    cr_assert_not (members_next (&members, running, 2), "its address is still expected");
    cr_assert (members_put (&members, 8, "tcp://c:5571", false));
    cr_assert_not (members_next (&members, running, 1),
                   "the removed store takes the place of the new one");
    //  The broker of the list that has not come yet may still join, and be ruled out
    running [0] = (members_running_t){9, "tcp://d:5571", false, 0};
    members_t other = members;
    cr_assert (members_next (&members, running, 1));
    members_dismiss (&other, "tcp://d:5571");
    cr_assert_not (members_next (&other, running, 1));
}

Test (replica, broker_is_removed_only_if_the_others_have_a_majority)
{
    members_t members = s_members (3);
    cr_assert (members_can_spare (&members, 3, 7));
    cr_assert (members_can_spare (&members, 3, 3), "it does not run itself");
    cr_assert_not (members_can_spare (&members, 2, 3), "one of two would run");
    members = s_members (1);
    cr_assert_not (members_can_spare (&members, 1, 1), "none would be left");
}

Test (replica, members_are_as_old_as_the_oldest_and_become_no_older)
{
    const char *const list [] = {"tcp://a:5571", "tcp://b:5571", "tcp://c:5571"};
    const char *oldest = NULL;
    members_t members = s_members (2);
    members_bootstrap (&members, list, 3);
    cr_assert_eq (members_records (&members, &oldest), RECORD_FIRST);
    members_running_t running [] = {{1, "tcp://a:5571", true, 90},
                                    {2, "tcp://b:5571", true, 80},
                                    {3, "tcp://c:5571", false, 79}};
    cr_assert (members_next (&members, running, 1));
    cr_assert_eq (members_records (&members, &oldest), RECORD_FIRST, "b has said nothing");
    cr_assert_str_eq (oldest, "tcp://b:5571");
    cr_assert (members_next (&members, running, 2));
    cr_assert_eq (members_records (&members, &oldest), 80);
    cr_assert_not (members_next (&members, running, 3), "c is older than all members");
    running [2].records = 80;
    cr_assert (members_next (&members, running, 3));
    cr_assert_eq (members_records (&members, &oldest), 80, "c has said so");
    running [1].records = 0;
    cr_assert_not (members_next (&members, running, 2),
                   "b was replaced by an older version");
}

Test (replica, new_cluster_is_formed_once_and_for_all)
{
    const char *const list [] = {"tcp://a:5571", "tcp://b:5571", "tcp://c:5571"};
    members_t members = s_members (1);
    cr_assert_not (members_formed (&members, 3));
    members_bootstrap (&members, list, 3);
    members_running_t running [] = {{2, "tcp://b:5571", true, 0}};
    cr_assert (members_next (&members, running, 1));
    cr_assert_not (members_formed (&members, 3));
    cr_assert (members_next (&members, running, 1));
    cr_assert (members_formed (&members, 3));
    members_dismiss (&members, "tcp://b:5571");
    cr_assert (members_formed (&members, 3), "a cluster that has shrunk goes on");
}

Test (replica, members_come_back_with_all_their_properties)
{
    const char *const list [] = {"tcp://d:5571", "tcp://e:5571"};
    members_t members = s_members (3), read;
    members_bootstrap (&members, list, 2);
    for (uint64_t id = 100; id < 100 + 2 * MEMBERS_REMOVED; id++) {
        cr_assert (members_put (&members, id, "tcp://z:5571", false));
        members_dismiss (&members, "tcp://z:5571");
    }
    stint_writer_t out = {NULL, 0, 0}, rest = {NULL, 0, 0};
    members_write (&members, &out);
    members_write_rest (&members, &rest);
    stint_reader_t reader = stint_reader_of (stint_writer_bytes (&out));
    cr_assert (members_read (&read, &reader));
    reader = stint_reader_of (stint_writer_bytes (&rest));
    cr_assert (members_read_rest (&read, stint_read_bytes (&reader)));
    cr_assert_eq (read.count, 3);
    cr_assert (read.bootstrapped && read.formed);
    cr_assert_eq (read.expected_count, 2);
    cr_assert_eq (memcmp (read.removed, members.removed, sizeof read.removed), 0);
    cr_assert (members_dismissed (&read, 99 + 2 * MEMBERS_REMOVED));
    cr_assert (members_expects (&read, "tcp://e:5571"));
    cr_assert_not (members_dismissed (&read, 1));
    stint_writer_clear (&out);
    stint_writer_clear (&rest);
}

//  ---------------------------------------------------------------------------------
//  Terms

Test (replica, log_knows_the_term_of_each_block_it_has)
{
    replica_log_t log;
    replica_log_init (&log, 10, 2);
    members_t members = s_members (1);
    for (uint64_t number = 11; number <= 40; number++)
        replica_log_add (&log, number / 10 + 1, number == 25 ? &members : NULL);
    cr_assert_eq (replica_log_term (&log, 10), 2);
    cr_assert_eq (replica_log_term (&log, 29), 3);
    cr_assert_eq (replica_log_term (&log, 30), 4);
    cr_assert_eq (replica_log_term (&log, 41), 0);
    cr_assert_null (replica_log_trim (&log, 20));
    cr_assert_eq (replica_log_term (&log, 19), 0);
    cr_assert_eq (replica_log_term (&log, 20), 3);
    cr_assert_eq (replica_log_trim (&log, 29)->number, 25);
    cr_assert_eq (replica_log_term (&log, 30), 4);
    replica_log_cut (&log, 33);
    cr_assert_eq (log.last, 33);
    cr_assert_eq (replica_log_term (&log, 34), 0);
    replica_log_add (&log, 9, NULL);
    cr_assert_eq (replica_log_term (&log, 34), 9);
    replica_log_clear (&log);
}

//  ---------------------------------------------------------------------------------
//  Streams

Test (replica, stream_sends_each_block_once_and_again_after_silence)
{
    replica_progress_t progress = {.member = 1, .probes = true};
    replica_progress_want (&progress, 1, 0, 100, 0);
    for (uint64_t piece = 0; piece < PROGRESS_INFLIGHT; piece++) {
        cr_assert_eq (replica_progress_next (&progress, 0), piece * 10 + 1);
        replica_progress_sent (&progress, piece * 10 + 10, 0);
    }
    cr_assert_eq (replica_progress_next (&progress, 0), 0,
                  "more pieces than may be on their way");
    replica_progress_want (&progress, 1, 0, 100, 50);
    cr_assert_eq (replica_progress_next (&progress, 50), 0,
                  "libraft's repetition is sent again");
    replica_progress_answered (&progress, 25, 60);
    cr_assert_eq (progress.inflight, PROGRESS_INFLIGHT - 2);
    cr_assert_eq (replica_progress_next (&progress, 60), 41);
    cr_assert_eq (replica_progress_next (&progress, 60 + PROGRESS_RESEND_MS), 26);
}

Test (replica, stream_of_a_member_that_refused_begins_where_libraft_says)
{
    replica_progress_t progress = {.member = 1, .probes = true};
    replica_progress_want (&progress, 1, 50, 100, 0);
    replica_progress_sent (&progress, 60, 0);
    progress.probes = true;
    cr_assert_eq (replica_progress_next (&progress, 10000), 0);
    replica_progress_want (&progress, 1, 20, 100, 10000);
    cr_assert_eq (replica_progress_next (&progress, 10000), 21);
}
