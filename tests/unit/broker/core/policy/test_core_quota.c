//  test_core_quota: everything that an access key stores counts against its limits
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/step_scene.h"

#include <criterion/criterion.h>
#include <string.h>

#define LIMIT 4000  //  max_bytes of the key

static step_scene_t s_scene;
static right_t s_right = {.name = "ann", .groups = {"*", "*", "*"}, .max_bytes = LIMIT};
static uint64_t s_sequence = 1;  //  Of the key's next push

static void
s_connect (void)
{
    rig_t *rig = s_scene.rig;
    s_scene.client = core_open (rig->core, rig->now, &s_right);
    rig->peers [s_scene.client]++;
    rig_turn (rig);
    rig_deaf (rig);
}

//  Task 1 runs and has no owner. The client has the key.

static void
s_begin (void)
{
    step_scene_begin (&s_scene);
    s_connect ();
}

static void
s_end (void)
{
    step_scene_end (&s_scene);
}

TestSuite (core_quota, .init = s_begin, .fini = s_end);

static const char *
s_text (size_t size)
{
    static char text [LIMIT + 2];
    memset (text, 'x', size);
    text [size] = 0;
    return text;
}

//  Returns the error code of the client's next answer, or else the name of its command.

static const char *
s_answer (void)
{
    const rig_said_t *said = rig_hear (s_scene.rig, s_scene.client, 0);
    cr_assert (said);
    return said->reply.command == STP_ERROR
               ? said->body
               : stint_wire_name ((stp_command_t) said->reply.command);
}

static const char *
s_push (const char *group, size_t size)
{
    rig_t *rig = s_scene.rig;
    rig_begin (rig, STP_PUSH);
    rig_number (rig, 'r', 5);
    rig_text (rig, 'g', group);
    rig_number (rig, 'p', 4711);
    rig_number (rig, 's', s_sequence);
    rig_list (rig);
    rig_item (rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of (s_text (size))});
    rig_send (rig, s_scene.client);
    rig_turn (rig);
    const char *answer = s_answer ();
    s_sequence += strcmp (answer, "ACCEPTED") == 0;
    return answer;
}

//  Sends an operation of STEP: as a client, or as the program of task 1.

static const char *
s_store (const char *what, uint64_t task, const char *name, size_t size)
{
    bool person = strcmp (what, "send") == 0 || strcmp (what, "give") == 0;
    step_scene_say (&s_scene, (step_scene_ask_t){.what = what,
                                                 .task = task,
                                                 .name = name,
                                                 .value = s_text (size),
                                                 .use = 1,
                                                 .fence = person ? 0 : s_scene.fence});
    return s_answer ();
}

#define EXPECT(call, text)                                                                 \
    do {                                                                                   \
        const char *heard = call;                                                          \
        cr_assert_str_eq (heard, text);                                                    \
    } while (0)

Test (core_quota, one_task_holds_no_more_than_max_bytes_of_the_sender)
{
    EXPECT (s_store ("send", 1, "m", LIMIT + 1), "invalid");
    EXPECT (s_store ("send", 1, "m", 1000), "ACCEPTED");
    EXPECT (s_store ("write", 1, "place", 2000), "ACCEPTED");
    EXPECT (s_store ("write", 1, "place", 2500), "ACCEPTED");
    EXPECT (s_store ("write", 1, "other", 1000), "invalid");
    EXPECT (s_store ("end", 1, "step", 1000), "invalid");
    EXPECT (s_store ("send", 1, "m", 1000), "invalid");
    EXPECT (s_store ("end", 1, "step", 100), "ACCEPTED");
}

Test (core_quota, messages_and_given_results_wait_for_room_of_the_key)
{
    EXPECT (s_push ("cheese", 2500), "ACCEPTED");
    EXPECT (s_store ("send", 2, "m", 2000), "FULL");
    EXPECT (s_store ("give", 2, "step", 2000), "FULL");
    EXPECT (s_store ("give", 2, "step", LIMIT + 1), "invalid");
    EXPECT (s_store ("send", 2, "m", 1000), "ACCEPTED");
}

Test (core_quota, a_key_without_room_can_still_wake_a_waiting_task)
{
    EXPECT (s_push ("bread", LIMIT - 10), "ACCEPTED");
    uint32_t worker = rig_worker (s_scene.rig, 8, 1);
    uint64_t fence = rig_given (s_scene.rig, worker, 2);
    step_scene_say (&s_scene, (step_scene_ask_t){.what = "wait",
                                                 .task = 2,
                                                 .name = "ask",
                                                 .field = "message",
                                                 .text = "go",
                                                 .use = 1,
                                                 .fence = fence});
    step_scene_told (&s_scene, STINT_DELAYED, NULL);
    rig_result (s_scene.rig, worker, 2, fence, 2, "", 0);
    rig_deaf (s_scene.rig);
    EXPECT (s_store ("send", 2, "other", 100), "FULL");
    EXPECT (s_store ("send", 2, "go", 2000), "FULL");
    EXPECT (s_store ("send", 2, "go", 100), "ACCEPTED");
    EXPECT (s_store ("send", 2, "go", 100), "FULL");
}
