//  Tests of stint-door: the messages of the ZeroMQ guide, and what becomes of them
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "client/door/zguide/door_body.h"
#include "client/door/zguide/door_name.h"
#include "client/door/zguide/door_request.h"
#include "client/door/zguide/door_speech.h"

static stint_bytes_t s_frames [12];
static door_speech_t s_speech;

//  Reads a message whose frames are separated by "|".

static door_kind_t
s_read (const char *text, bool pirate)
{
    size_t count = 0;
    for (const char *end = text; end; text = end + 1) {
        end = strchr (text, '|');
        size_t size = end ? (size_t) (end - text) : strlen (text);
        s_frames [count++] = (stint_bytes_t){(const uint8_t *) text, size};
        if (!end)
            break;
    }
    door_speech_read (&s_speech, s_frames, count, pirate);
    return s_speech.kind;
}

static bool
s_is (stint_bytes_t bytes, const char *text)
{
    return bytes.size == strlen (text) && memcmp (bytes.data, text, bytes.size) == 0;
}

Test (door_speech, an_mdp_client_names_a_service)
{
    cr_assert_eq (s_read ("|MDPC01|echo|hello|you", false), DOOR_REQUEST);
    cr_assert (s_speech.named && s_is (s_speech.service, "echo"));
    cr_assert_eq (s_speech.envelope, 1);
    cr_assert_eq (s_speech.body_count, 2);
    cr_assert (s_is (s_speech.body [1], "you"));
    cr_assert_eq (s_read ("|MDPC01|echo", false), DOOR_REQUEST);
    cr_assert_eq (s_speech.body_count, 0);
}

Test (door_speech, a_request_through_devices_keeps_their_addresses)
{
    cr_assert_eq (s_read ("one|two||MDPC01|echo|hello", false), DOOR_REQUEST);
    cr_assert_eq (s_speech.envelope, 3);
    cr_assert_eq (s_read ("one||17", false), DOOR_REQUEST);
    cr_assert (!s_speech.named && s_speech.envelope == 2 && s_is (s_speech.body [0], "17"));
}

Test (door_speech, a_request_of_a_lazy_pirate_is_only_a_body)
{
    cr_assert_eq (s_read ("|17", false), DOOR_REQUEST);
    cr_assert (!s_speech.named && s_speech.envelope == 1 && s_speech.body_count == 1);
    cr_assert_eq (s_read ("|READY", false), DOOR_REQUEST, "a client may send any text");
}

Test (door_speech, mdp_workers_send_commands)
{
    cr_assert_eq (s_read ("|MDPW01|\1|echo", false), DOOR_READY);
    cr_assert (s_is (s_speech.service, "echo") && s_speech.dialect == 0);
    cr_assert_eq (s_read ("|MDPW01|\3|T1||hello||you", true), DOOR_REPLY);
    cr_assert (s_is (s_speech.token, "T1") && s_speech.body_count == 3);
    cr_assert_eq (s_read ("|MDPW01|\3|T1|hello", false), DOOR_REPLY, "PHP omits a frame");
    cr_assert (s_speech.body_count == 1 && s_is (s_speech.body [0], "hello"));
    cr_assert_eq (s_read ("|MDPW01|\4", false), DOOR_HEARTBEAT);
    cr_assert_eq (s_read ("|MDPW01|\5", false), DOOR_DISCONNECT);
}

Test (door_speech, pirate_workers_have_dialects)
{
    static const struct {
        const char *text;
        door_kind_t kind;
        unsigned dialect;
    } messages [] = {
        {"\1", DOOR_READY, DOOR_PIRATE},
        {"\2", DOOR_HEARTBEAT, DOOR_PIRATE},
        {"READY", DOOR_READY, DOOR_PIRATE | DOOR_WORDS},
        {"HEARTBEAT", DOOR_HEARTBEAT, DOOR_PIRATE | DOOR_WORDS},
        {"|\1", DOOR_READY, DOOR_PIRATE | DOOR_LOCKED},
        {"|READY", DOOR_READY, DOOR_PIRATE | DOOR_WORDS | DOOR_LOCKED},
        {"T1||MDPC01", DOOR_REPLY, DOOR_PIRATE},
        {"|T1||hello", DOOR_REPLY, DOOR_PIRATE | DOOR_LOCKED},
    };
    for (size_t at = 0; at < sizeof messages / sizeof messages [0]; at++) {
        cr_assert_eq (s_read (messages [at].text, true), messages [at].kind, "%zu", at);
        cr_assert_eq (s_speech.dialect, messages [at].dialect, "%zu", at);
    }
    cr_assert (s_is (s_speech.token, "T1") && s_is (s_speech.body [0], "hello"));
}

Test (door_speech, a_message_without_meaning_has_an_explanation)
{
    static const struct {
        const char *text;
        const char *fault;
    } messages [] = {
        {"STP\1\1", "stint-broker"},         {"|MDPC02|\1|echo|x", "another version"},
        {"|MDPC01", "without a service"},    {"|MDPW01|\1", "without a service"},
        {"|MDPW01|\7", "unknown command"},   {"|MDPW01|\3", "address of its request"},
        {"hello", "without an empty frame"}, {"", "without an empty frame"},
    };
    for (size_t at = 0; at < sizeof messages / sizeof messages [0]; at++) {
        cr_assert_eq (s_read (messages [at].text, false), DOOR_NOTHING, "%zu", at);
        cr_assert (strstr (s_speech.fault, messages [at].fault), "%zu: %s", at,
                   s_speech.fault);
    }
    door_speech_read (&s_speech, NULL, 0, true);
    cr_assert_eq (s_speech.kind, DOOR_NOTHING);
}

//  Joins frames, compares the bytes, and splits them again.

static void
s_check_body (const char *text, size_t count, const char *expected)
{
    size_t size;
    stint_bytes_t frames [DOOR_BODY_MAX];
    s_read (text, false);
    uint8_t *bytes = door_body_join (s_frames, count, &size);
    cr_assert (s_is ((stint_bytes_t){bytes, size}, expected), "%.*s", (int) size, bytes);
    cr_assert_eq (door_body_split ((stint_bytes_t){bytes, size}, frames),
                  count > 0 ? count : 1);
    for (size_t at = 0; at < count; at++)
        cr_assert (frames [at].size == s_frames [at].size
                   && memcmp (frames [at].data, s_frames [at].data, frames [at].size) == 0);
    free (bytes);
}

Test (door_body, one_frame_is_the_payload_and_several_have_a_line_of_sizes)
{
    s_check_body ("hello", 1, "hello");
    s_check_body ("hello", 0, "");
    s_check_body ("hello||you", 3, "zmq-frames 5 0 3\nhelloyou");
    s_check_body ("zmq-frames 1\nx", 1, "zmq-frames 14\nzmq-frames 1\nx");
}

Test (door_body, bytes_of_another_form_are_one_frame)
{
    static const char *const texts [] = {
        "",
        "zmq-frames",
        "zmq-frames\n",
        "zmq-frames 5\nhell",
        "zmq-frames 5\nhello!",
        "zmq-frames  5\nhello",
        "zmq-frames 99999999999999999999999999\nhello",
        "zmq-frames -1 6\nhello",
    };
    stint_bytes_t frames [DOOR_BODY_MAX];
    for (size_t at = 0; at < sizeof texts / sizeof texts [0]; at++) {
        cr_assert_eq (door_body_split (stint_bytes_of (texts [at]), frames), 1, "%zu", at);
        cr_assert_eq (frames [0].size, strlen (texts [at]), "%zu", at);
    }
}

Test (door_name, a_service_is_a_group_or_gets_one_of_its_own)
{
    char group [DOOR_NAME_SIZE], other [DOOR_NAME_SIZE];
    cr_assert (door_name_group (stint_bytes_of ("echo"), group));
    cr_assert_str_eq (group, "echo");
    cr_assert (!door_name_group (stint_bytes_of ("orders/new"), group));
    cr_assert_eq (strncmp (group, "orders-new-", 11), 0, "%s", group);
    cr_assert (!door_name_group (stint_bytes_of ("orders new"), other));
    cr_assert_str_neq (group, other);
    char large [300];
    memset (large, '.', sizeof large);
    cr_assert (!door_name_group ((stint_bytes_t){(uint8_t *) large, sizeof large}, group));
    cr_assert_lt (strlen (group), DOOR_NAME_SIZE);
    cr_assert_eq (group [0], '_');
}

Test (door_request, a_mailbox_keeps_the_order_and_knows_its_size)
{
    door_mail_t *mail = door_mail_new ();
    struct pollfd item = {.fd = door_mail_fd (mail), .events = POLLIN};
    cr_assert_eq (poll (&item, 1, 0), 0);
    for (uint8_t side = 0; side < 2; side++) {
        stint_bytes_t head [] = {stint_bytes_of ("peer"), stint_bytes_of ("")};
        door_request_t *request = door_request_new (side, head, 2, NULL, 0);
        cr_assert_gt (door_mail_put (mail, &request), side * sizeof *request);
        cr_assert_null (request);
    }
    cr_assert_eq (poll (&item, 1, 0), 1);
    door_requests_t list = STAILQ_HEAD_INITIALIZER (list);
    door_mail_take (mail, &list);
    cr_assert_eq (door_mail_bytes (mail), 0);
    cr_assert_eq (poll (&item, 1, 0), 0);
    for (uint8_t side = 0; side < 2; side++) {
        stint_bytes_t head [DOOR_HEAD_MAX];
        door_request_t *request = STAILQ_FIRST (&list);
        STAILQ_REMOVE_HEAD (&list, link);
        cr_assert_eq (request->side, side);
        cr_assert_eq (door_request_head (request, head), 2);
        cr_assert (s_is (head [0], "peer") && head [1].size == 0);
        door_request_destroy (&request);
    }
    door_mail_destroy (&mail);
}
