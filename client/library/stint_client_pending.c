//  stint_client_pending: the calls that do not block, from their start to their answer
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_pending.h"

#include <unistd.h>

#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/text/stint_text.h"

//  A producer that is idle for this long is replaced, long before the broker forgets it.
#define PRODUCER_MS (STINT_PRODUCER_MS / 2)

struct stint_call {
    TAILQ_ENTRY (stint_call) link;  //  Open calls, or ended ones
    LIST_ENTRY (stint_call) chain;  //  Open calls in the same bucket
    stint_client_t *client;         //  The client
    stint_packet_t *packet;         //  The request; after the end, the answer or null
    stp_command_t command;          //  Command of the request
    uint64_t request;               //  Number of the request
    uint64_t stamp;                 //  See s_stamp; 0: not sent
    uint32_t sends;                 //  How often the request was sent
    uint32_t count;                 //  Tasks of a push
    stint_producer_t producer;      //  Producer of a push
    int64_t begun_at;               //  When the call was started
    int64_t deadline;               //  When the call ends without an answer
    stint_status_t status;          //  After the end: how the call has ended
    char *error;                    //  After a failure: its sentence
    char *hint;                     //  After a failure: its remedy
    bool ended;                     //  The call waits for stint_client_process
    stint_answer_fn *done;          //  The caller's function; may be null
    void *argument;                 //  Its argument
};

stint_calls_t *
stint_calls_of (stint_client_t *client)
{
    if (client->calls)
        return client->calls;
    stint_calls_t *self = stint_make (1, sizeof *self);
    TAILQ_INIT (&self->open);
    TAILQ_INIT (&self->ended);
    self->deadline = INT64_MAX;
    self->watch.epoll = -1;
    client->calls = self;
    return self;
}

//  ---------------------------------------------------------------------------------
//  The end of a call

//  Removes a call from the open ones. The producer of a push is used again only if
//  `reusable` says that the broker and the client agree on its next sequence number.

static void
s_close (stint_call_t *self, bool reusable)
{
    stint_calls_t *calls = self->client->calls;
    if (calls->cursor == self)
        calls->cursor = TAILQ_NEXT (self, link);
    TAILQ_REMOVE (&calls->open, self, link);
    LIST_REMOVE (self, chain);
    stint_dealer_release (&self->client->dealer, &self->packet);
    if (!self->producer.number)
        return;
    calls->busy_count--;
    self->producer.used_at = stint_clock_coarse_ms ();
    if (reusable)
        calls->idle [calls->idle_count++] = self->producer;
}

//  Ends an open call. A failure gets the client's current error text.

static void
s_end (stint_call_t *self, stint_status_t status, bool reusable)
{
    stint_client_t *client = self->client;
    s_close (self, reusable);
    self->status = status;
    self->ended = true;
    if (status != STINT_OK) {
        self->error = stint_copy (client->error);
        self->hint = stint_copy (client->hint);
    }
    TAILQ_INSERT_TAIL (&client->calls->ended, self, link);
}

static void
s_free (stint_call_t *self)
{
    stint_dealer_release (&self->client->dealer, &self->packet);
    free (self->error);
    free (self->hint);
    free (self);
}

//  Tells the broker that nobody waits for the answer to a COLLECT any more. The broker has
//  room for a limited number of such waits.

static void
s_withdraw (const stint_call_t *self)
{
    if (self->command != STP_COLLECT || self->sends == 0)
        return;
    stint_writer_t out = {NULL, 0, 0};
    stint_wire_begin (&out, STP_COLLECT);
    stint_wire_number (&out, 'r', self->request);
    stint_wire_text (&out, 'o', "forget");
    stint_dealer_send_bytes (&self->client->dealer, stint_writer_bytes (&out));
    stint_writer_clear (&out);
}

void
stint_calls_forget (stint_call_t **self_p)
{
    stint_call_t *self = *self_p;
    if (!self)
        return;
    if (self->ended)
        TAILQ_REMOVE (&self->client->calls->ended, self, link);
    else {
        s_withdraw (self);
        s_close (self, self->sends == 0);
    }
    s_free (self);
    *self_p = NULL;
}

//  Ends a call whose deadline has passed.

static void
s_end_late (stint_call_t *self)
{
    stint_client_t *client = self->client;
    bool sent = self->sends > 0;
    bool waits = self->command == STP_COLLECT || self->command == STP_LOCK;
    stint_status_t status;
    client->hint [0] = '\0';
    client->begun_at = self->begun_at;
    if (waits && sent && stint_dealer_well (&client->dealer))
        status = stint_client_fail (client, STINT_ERR_PENDING, "%s",
                                    self->command == STP_LOCK
                                        ? "others hold the lock"
                                        : stint_strerror (STINT_ERR_PENDING));
    else {
        client->dealer.alive = sent && self->command != STP_COLLECT;
        status = stint_client_late (client, sent);
    }
    s_withdraw (self);
    s_end (self, status, !sent);
}

void
stint_calls_expire (stint_calls_t *self, int64_t now)
{
    if (now < self->deadline)
        return;
    self->deadline = INT64_MAX;
    for (stint_call_t *call = TAILQ_FIRST (&self->open), *next; call; call = next) {
        next = TAILQ_NEXT (call, link);
        if (now >= call->deadline)
            s_end_late (call);
        else
            self->deadline = stint_clock_earlier (self->deadline, call->deadline);
    }
}

void
stint_calls_end_all (stint_calls_t *self, stint_status_t status)
{
    while (!TAILQ_EMPTY (&self->open))
        s_end (TAILQ_FIRST (&self->open), status, false);
}

void
stint_calls_deliver (stint_client_t *client)
{
    stint_call_list_t *ended = &client->calls->ended;
    uint64_t last = client->requests;
    stint_call_t *call;
    while ((call = TAILQ_FIRST (ended)) && call->request <= last) {
        TAILQ_REMOVE (ended, call, link);
        assert (TAILQ_FIRST (ended) != call);
        stint_answer_t answer = {call->status, call->packet ? &call->packet->message : NULL,
                                 call->error ? call->error : "",
                                 call->hint ? call->hint : ""};
        client->error [0] = client->hint [0] = '\0';
        strncat (client->error, answer.error, sizeof client->error - 1);
        strncat (client->hint, answer.hint, sizeof client->hint - 1);
        client->failure = call->status;
        client->cause = call->status != STINT_OK && answer.message
                            ? stint_client_cause_of (answer.message)
                            : STINT_ERROR_NONE;
        if (call->done)
            call->done (&answer, call->argument);
        s_free (call);
    }
}

void
stint_calls_drop (stint_client_t *client)
{
    stint_calls_t *self = client->calls;
    if (!self)
        return;
    stint_calls_end_all (self, STINT_OK);
    for (stint_call_t *call = TAILQ_FIRST (&self->ended), *next; call; call = next) {
        next = TAILQ_NEXT (call, link);
        s_free (call);
    }
    if (self->watch.epoll >= 0)
        close (self->watch.epoll);
    free (self);
    client->calls = NULL;
}

void
stint_calls_stop (stint_client_t *client)
{
    if (!client->calls)
        return;
    stint_calls_end_all (client->calls, stint_client_fail (client, STINT_ERR_CLOSED,
                                                           "the client is destroyed"));
    stint_calls_deliver (client);
    stint_calls_drop (client);
}

//  ---------------------------------------------------------------------------------
//  Answers

static stint_status_t
s_status (const stint_call_t *self, const stint_message_t *message)
{
    stint_client_t *client = self->client;
    if (message->command != STP_ERROR && message->command != STP_FULL)
        return STINT_OK;
    client->hint [0] = '\0';
    //  The broker has forgotten the producer, so it may have accepted an earlier copy
    if (self->producer.sequence > 1 && self->sends > 1
        && stint_text_is (message->error, "unknown"))
        return stint_client_fail (client, STINT_ERR_TIMEOUT, "%s",
                                  stint_strerror (STINT_ERR_TIMEOUT));
    return stint_client_refuse (client, message);
}

//  Returns true if the broker has refused a push that was sent once, only because it has
//  forgotten the producer, or was restored from a backup.

static bool
s_needs_producer (const stint_call_t *self, const stint_message_t *message)
{
    return self->producer.sequence > 1 && self->sends == 1
           && (stint_text_is (message->error, "unknown")
               || stint_text_is (message->error, "sequence"));
}

bool
stint_calls_refuse_lease (stint_client_t *client)
{
    stint_call_t *call = TAILQ_FIRST (&client->calls->open);
    while (call && (call->command != STP_LEASE || call->sends == 0))
        call = TAILQ_NEXT (call, link);
    if (!call)
        return false;
    client->hint [0] = '\0';
    s_end (call,
           stint_client_fail (client, STINT_ERR_PROTOCOL,
                              "the broker is too old for timed leases; upgrade it first"),
           false);
    return true;
}

bool
stint_calls_hear (stint_client_t *client, stint_packet_t *packet)
{
    const stint_message_t *message = &packet->message;
    stint_calls_t *calls = client->calls;
    stint_call_t *self =
        LIST_FIRST (&calls->buckets [message->request % STINT_CALLS_BUCKETS]);
    while (self && self->request != message->request)
        self = LIST_NEXT (self, chain);
    if (!self)
        return false;
    if (s_needs_producer (self, message)) {
        calls->busy_count--;
        calls->cursor = TAILQ_FIRST (&calls->open);
        self->producer = (stint_producer_t){.number = 0};
        self->stamp = self->sends = 0;
        calls->idle_count = 0;
        return false;
    }
    stint_status_t status = s_status (self, message);
    if (status == STINT_OK)
        self->producer.sequence += self->count;
    s_end (self, status, status == STINT_OK || self->sends == 1);
    self->packet = packet;
    return true;
}

//  ---------------------------------------------------------------------------------
//  Sending

static void
s_put_wide (uint8_t *at, uint64_t number)
{
    for (int index = 0; index < 8; index++)
        at [index] = (uint8_t) (number >> (56 - 8 * index));
}

//  Gives a push a producer. Returns false if too many pushes are unanswered.

static bool
s_number (stint_calls_t *calls, stint_call_t *push)
{
    if (calls->busy_count == STINT_CALLS_PRODUCERS_MAX)
        return false;
    calls->busy_count++;
    if (calls->idle_count > 0)
        push->producer = calls->idle [--calls->idle_count];
    if (!push->producer.number
        || stint_clock_coarse_ms () - push->producer.used_at > PRODUCER_MS)
        push->producer = (stint_producer_t){stint_dealer_random (), 1, 0};
    uint8_t *header = zmq_msg_data (&push->packet->frames [0]);
    s_put_wide (header + STINT_CALLS_PRODUCER_AT, push->producer.number);
    s_put_wide (header + STINT_CALLS_SEQUENCE_AT, push->producer.sequence);
    return true;
}

//  Returns the counter of the dealer after whose change a call is sent again.

static uint64_t
s_stamp (const stint_call_t *self)
{
    const stint_dealer_t *dealer = &self->client->dealer;
    return self->command == STP_PUSH ? dealer->session : dealer->greeting;
}

void
stint_calls_send (stint_client_t *client)
{
    stint_calls_t *self = client->calls;
    if (self->greeting != client->dealer.greeting)
        self->cursor = TAILQ_FIRST (&self->open);
    self->greeting = client->dealer.greeting;
    for (; self->cursor && client->dealer.up;
         self->cursor = TAILQ_NEXT (self->cursor, link)) {
        stint_call_t *call = self->cursor;
        uint64_t stamp = s_stamp (call);
        if (call->stamp == stamp)
            continue;
        if (call->command == STP_PUSH && !call->producer.number && !s_number (self, call))
            return;
        if (!stint_dealer_send (&client->dealer, call->packet))
            return;
        call->stamp = stamp;
        call->sends++;
    }
}

stint_call_t *
stint_calls_add (stint_client_t *client, stint_packet_t *packet, uint32_t count,
                 int64_t deadline, stint_answer_fn *done, void *argument)
{
    stint_calls_t *calls = stint_calls_of (client);
    stint_call_t *self = stint_make (1, sizeof *self);
    *self = (stint_call_t){.client = client,
                           .packet = packet,
                           .command = client->out.data [STINT_CALLS_COMMAND_AT],
                           .request = client->requests,
                           .count = count,
                           .begun_at = client->begun_at,
                           .deadline = deadline,
                           .done = done,
                           .argument = argument};
    stint_packet_head (packet, stint_writer_bytes (&client->out), (stint_bytes_t){NULL, 0});
    TAILQ_INSERT_TAIL (&calls->open, self, link);
    LIST_INSERT_HEAD (&calls->buckets [self->request % STINT_CALLS_BUCKETS], self, chain);
    if (!calls->cursor)
        calls->cursor = self;
    calls->deadline = stint_clock_earlier (calls->deadline, deadline);
    client->request = 0;
    if (client->refused != STINT_OK)
        s_end (self, client->refused, false);
    client->refused = STINT_OK;
    return self;
}
