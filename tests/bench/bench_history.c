//  bench_history: drives a core without sockets and disk, so that callgrind can count
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: valgrind --tool=callgrind bench_history EVENTS done|dead|refused|crowd
//
//  EVENTS is the size of the history; 0: none. Each run has the same instructions. `done`
//  and `dead` let 204,800 tasks end so, 64 in a message, and `refused` lets a full group
//  refuse as many pushes. `crowd` fills all tables of the history with the longest texts.
//  Prints the bytes that were written to the journal, and its live bytes.

#include "broker/core/core.h"
#include "broker/core/history/policy.h"

#include <stdio.h>

#define LIST 64     //  Tasks of a message
#define TURNS 3200  //  Pushes

static core_t *s_core;
static effects_t s_out;
static stint_writer_t s_message;
static int64_t s_now = INT64_C (1700000000000);
static uint64_t s_written;  //  Bytes of all blocks

static void
s_begin (stp_command_t command)
{
    stint_wire_begin (&s_message, command);
    stint_wire_number (&s_message, 'r', 1);
}

//  Passes the message to the core, in a turn of a millisecond.

static void
s_send (uint32_t session)
{
    journal_t *journal = core_journal (s_core);
    stint_bytes_t block = stint_writer_bytes (&s_message);
    stint_message_t message;
    uint64_t number;
    if (stint_wire_decode (&message, &block, 1) != STINT_WIRE_OK)
        abort ();
    s_out.count = 0;
    core_receive (s_core, ++s_now, session, &message, &s_out);
    while (core_run (s_core, s_now, &s_out))
        continue;
    core_seal (s_core, s_now);
    while (journal_take (journal, &number, &block)) {
        s_written += block.size;
        journal_durable (journal, number);
    }
}

static void
s_push (uint32_t client, uint64_t sequence, uint32_t count)
{
    static const uint8_t payload [64];
    s_begin (STP_PUSH);
    stint_wire_text (&s_message, 'g', "bread");
    stint_wire_number (&s_message, 'p', 1);
    stint_wire_number (&s_message, 's', sequence);
    size_t list = stint_wire_list (&s_message);
    for (uint32_t index = 0; index < count; index++)
        stint_wire_put (&s_message, STP_PUSH, &(stint_item_t){.body = {payload, 64}});
    stint_write_array_close (&s_message, list, count);
    s_send (client);
}

static void
s_work (uint32_t client, uint32_t verdict)
{
    uint32_t worker = core_open (s_core, s_now, NULL);
    s_begin (STP_READY);
    stint_wire_number (&s_message, 'w', 1);
    stint_wire_number (&s_message, 'c', LIST);
    stint_wire_field (&s_message, 'h');
    stint_write_array (&s_message, 1);
    stint_write_text (&s_message, "bread");
    s_send (worker);
    for (uint64_t turn = 0; turn < TURNS; turn++) {
        s_push (client, 1 + turn * LIST, LIST);
        s_begin (STP_RESULT);
        size_t list = stint_wire_list (&s_message);
        for (const reply_t *task = s_out.replies; task < s_out.replies + s_out.count;
             task++) {
            const stint_item_t item = {task->id, task->fence, .verdict = verdict,
                                       .body = stint_bytes_of ("a result")};
            if (task->command == STP_TASK)
                stint_wire_put (&s_message, STP_RESULT, &item);
        }
        stint_write_array_close (&s_message, list, LIST);
        s_send (worker);
    }
}

static void
s_set_mark (const char *kind, const char *name, const char *text)
{
    s_begin (STP_MARK);
    stint_wire_text (&s_message, 'o', *kind ? "set" : "began");
    stint_wire_text (&s_message, 'g', name);
    stint_wire_text (&s_message, 'n', name);
    stint_wire_text (&s_message, 'm', text);
    stint_wire_field (&s_message, 'f');
    stint_write_map (&s_message, 2);
    stint_write_text (&s_message, "kind");
    stint_write_text (&s_message, kind);
    stint_write_text (&s_message, "alert");
    stint_write_text (&s_message, text + GROUP_REASON_MAX - MARK_ALERT_MAX);
    s_send (core_open (s_core, s_now, NULL));
}

//  Lets 40 groups count tasks for 40 days, and adds events and marks all the time.

static void
s_crowd (void)
{
    static const char *const kinds [] = {"seen", "note", "maintenance", ""};
    char name [STINT_GROUP_MAX + 1], text [GROUP_REASON_MAX + 1];
    for (unsigned step = 0; step < 40 * 144 + 4 * MARKS_MAX; step++) {
        snprintf (name, sizeof name, "%064u", step);
        snprintf (text, sizeof text, "%0256u", step);
        if (step < 40)
            core_set_group (s_core, name, &(record_settings_t){.weight = 2});
        for (uint32_t slot = 1; slot <= s_core->groups.groups.used; slot++)
            row_group (s_core, slot)->refused += 1000000;
        s_now += step < 40 * 144 ? PERIOD_MS : 0;
        s_set_mark (kinds [step < 40 * 144 ? 2 : step % 4], name, text);
    }
}

int
main (int count, char **words)
{
    if (count != 3)
        return 64;
    state_limits_t limits = {.tasks = 300000,
                             .groups = 100,
                             .batches = 10,
                             .producers = 10,
                             .schedules = 10,
                             .locks = 10,
                             .sessions = 1000,
                             .notes = 10,
                             .pasts = 1000,
                             .events = (uint32_t) strtoul (words [1], NULL, 10),
                             .heartbeat_ms = 1000,
                             .liveness = 3,
                             .waiting_max = 1 << 30,
                             .memory_max = 1 << 30,
                             .defaults = {.max_tasks = 300000,
                                          .max_bytes = 1 << 30,
                                          .max_attempts = 5,
                                          .keep_results = 3600000,
                                          .weight = 1}};
    s_core = core_new (&limits, 1);
    core_recovered (s_core, s_now, 1);
    uint32_t client = core_open (s_core, s_now, NULL);
    if (strcmp (words [2], "refused") == 0) {
        core_set_group (s_core, "bread", &(record_settings_t){.max_tasks = 1});
        for (uint64_t turn = 0; turn <= (uint64_t) TURNS * LIST; turn++)
            s_push (client, turn > 0 ? 2 : 1, 1);
    }
    else if (strcmp (words [2], "crowd") == 0)
        s_crowd ();
    else
        s_work (client, strcmp (words [2], "dead") == 0 ? 3 : 0);
    printf ("%s: %lu bytes written, %lu live\n", words [2], s_written,
            journal_totals (core_journal (s_core)).live);
    return 0;
}
