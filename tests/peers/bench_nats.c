//  bench_nats: measures NATS JetStream, with its text protocol
//  SPDX-License-Identifier: MPL-2.0
//
//  Tasks are stored in a work-queue stream, in files (durable) or in memory (volatile); the
//  client counts the stream's acknowledgements. Workers share a pull consumer, request up
//  to 256 tasks at a time, and request more before they run out.
//
//  In the volatile variant a result is sent directly to the client as a plain NATS
//  message. In the durable variant a result is stored in a second stream, from which the
//  client reads it. The worker acknowledges a task only after its result was stored.
//
//  This variant is less durable than stint: JetStream 2.9 acknowledges data after writing,
//  and calls fsync only every two minutes, without a setting to change this. A crash of the
//  server loses nothing; a power failure may lose acknowledged tasks.
//
//  In a cluster each stream and consumer has three replicas. A message is acknowledged when
//  two servers have received it.

#include "tests/bench/bench_home.h"
#include "tests/bench/bench_server.h"
#include "tests/bench/bench_stream.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NATS_PAYLOAD_MAX (8u << 20)  //  Largest payload, in the server's configuration
#define NATS_BATCH 256               //  Most messages requested at a time
#define NATS_AHEAD 1024              //  Most messages that are requested or unfinished
#define NATS_SUBJECT_MAX 128
#define NATS_ANSWER_MS 500  //  Wait for an answer before a request is repeated

#define CREATE_TASKS                                                                       \
    "{\"name\":\"tasks\",\"subjects\":[\"task\"],\"retention\":\"workqueue\","             \
    "\"storage\":\"%s\",\"num_replicas\":%u}"
#define CREATE_RESULTS                                                                     \
    "{\"name\":\"results\",\"subjects\":[\"result\"],\"retention\":\"interest\","          \
    "\"storage\":\"file\",\"num_replicas\":%u}"
#define CREATE_WORKERS                                                                     \
    "{\"stream_name\":\"tasks\",\"config\":{\"durable_name\":\"workers\","                 \
    "\"ack_policy\":\"explicit\",\"max_ack_pending\":-1}}"
#define CREATE_CLIENT                                                                      \
    "{\"stream_name\":\"results\",\"config\":{\"durable_name\":\"client\","                \
    "\"ack_policy\":\"all\",\"max_ack_pending\":-1}}"

//  Subscriptions of a connection, with their ids.

typedef enum {
    FOR_STORED = 1,  //  Acknowledgements of messages stored in a stream
    FOR_INPUT = 2,   //  Tasks or results
    FOR_ANSWERS = 3  //  Answer to the first request to the JetStream API; others follow
} purpose_t;

//  A received message. The bytes of a message are valid until the next message is read.

typedef struct {
    uint32_t purpose;               //  Id of the subscription
    char reply [NATS_SUBJECT_MAX];  //  Subject for the acknowledgement; empty: none
    const uint8_t *data;            //  Contents of the message
    size_t size;                    //  Size of the contents
} message_t;

typedef struct {
    bench_stream_t stream;         //  Connection to the server
    char name [16];                //  Prefix of this connection's own subjects
    const char *from;              //  Consumer that messages are requested from; null: none
    uint32_t ahead;                //  Most messages that are requested or unfinished
    uint32_t calls;                //  Number of requests to the JetStream API
    uint32_t asked;                //  Requested messages that have not arrived
    bench_tally_t *tally;          //  Client: checks the results
    const uint8_t *payload;        //  Client: payload of a task, without its number
    char head [NATS_SUBJECT_MAX];  //  Client: bytes before the payload
    size_t size;                   //  Client: size of a task
    uint32_t window;               //  Client: most unacknowledged tasks
    uint64_t stored;               //  Client: number of tasks that the stream has
                                   //  acknowledged
    char last [NATS_SUBJECT_MAX];  //  Client: subject to acknowledge all results so far;
                                   //  empty: none
    //  Worker: subjects to acknowledge tasks whose results are being stored, in order
    char kept [NATS_AHEAD][NATS_SUBJECT_MAX];
    uint32_t first;  //  Worker: index of the oldest one
    uint32_t count;  //  Worker: number of these tasks
} link_t;

//  Parses the first line of a message: MSG subject number [reply] size. Returns the size.

static size_t
s_read_line (const char *line, size_t length, message_t *message)
{
    char text [4 * NATS_SUBJECT_MAX] = {0}, *words [5] = {text};
    size_t count = 1;
    if (length >= sizeof text)
        bench_fail ("nats sends too long a line");
    memcpy (text, line, length);
    for (char *at = text; count < 5 && (at = strchr (at, ' ')) != NULL; count++) {
        *at++ = 0;
        words [count] = at;
    }
    if (count < 4)
        bench_fail ("nats sends a line that is not understood");
    message->purpose = (uint32_t) strtoul (words [2], NULL, 10);
    snprintf (message->reply, sizeof message->reply, "%s", count == 5 ? words [3] : "");
    return strtoul (words [count - 1], NULL, 10);
}

//  Takes the next received message. Returns false if no complete message has arrived.
//  Also answers each PING of the server, and skips late answers of the JetStream API.

static bool
s_next (link_t *self, message_t *message)
{
    for (;;) {
        stint_bytes_t there = bench_stream_peek (&self->stream);
        const char *line = (const char *) there.data;
        const char *end = there.size ? memchr (line, '\n', there.size) : NULL;
        if (end == NULL)
            return false;
        size_t length = (size_t) (end - line) + 1;
        if (strncmp (line, "MSG ", 4) == 0) {
            message->size = s_read_line (line, length, message);
            if (there.size < length + message->size + 2)
                return false;
            message->data =
                bench_stream_take (&self->stream, length + message->size + 2) + length;
            if (message->purpose >= FOR_ANSWERS
                && message->purpose + 1 < FOR_ANSWERS + self->calls)
                continue;
            if (message->purpose == FOR_INPUT && message->size == 0)
                bench_fail ("nats: another server leads, and has ended a request");
            return true;
        }
        if (*line == '-')
            bench_fail ("nats says %.*s", (int) length - 2, line);
        if (strncmp (line, "PING", 4) == 0)
            bench_stream_add (&self->stream, "PONG\r\n", 6);
        bench_stream_take (&self->stream, length);
    }
}

//  Sends all queued data, and waits for the next message.

static void
s_wait (link_t *self, message_t *message)
{
    while (!s_next (self, message)) {
        bench_stream_flush (&self->stream);
        bench_stream_fill (&self->stream);
    }
}

static bool
s_has (const message_t *message, const char *word)
{
    return memmem (message->data, message->size, word, strlen (word)) != NULL;
}

//  Sends a request to the JetStream API. Returns false if the answer is late: a cluster
//  without a leader ignores requests. Each request has a subscription of its own, so that
//  s_next can skip late answers.

static bool
s_ask_api (link_t *self, const char *subject, const char *body, int wait_ms,
           message_t *answer)
{
    uint32_t id = FOR_ANSWERS + self->calls++;
    struct pollfd item = {.fd = self->stream.file, .events = POLLIN};
    bench_stream_print (&self->stream, "SUB %s.answers.%u %u\r\n", self->name, id, id);
    bench_stream_print (&self->stream, "PUB $JS.API.%s %s.answers.%u %zu\r\n%s\r\n",
                        subject, self->name, id, strlen (body), body);
    for (;;) {
        if (s_next (self, answer)) {
            if (answer->purpose != id)
                bench_fail ("nats sends what nobody has asked for");
            return true;
        }
        bench_stream_flush (&self->stream);
        if (poll (&item, 1, wait_ms) == 0)
            return false;
        bench_stream_fill (&self->stream);
    }
}

//  Calls the JetStream API, and returns the answer. Retries after errors, because the
//  stream or consumer may not exist yet. A request with a body creates something and is not
//  repeated without an answer, because the second answer could come before the new stream
//  or consumer is ready.

static message_t
s_call (link_t *self, const char *subject, const char *body)
{
    int wait_ms = *body ? BENCH_PATIENCE_MS : NATS_ANSWER_MS;
    double start = bench_seconds (CLOCK_MONOTONIC);
    message_t answer;
    for (;;) {
        bool answered = s_ask_api (self, subject, body, wait_ms, &answer);
        if (answered && !s_has (&answer, "\"error\""))
            return answer;
        if (bench_seconds (CLOCK_MONOTONIC) - start > BENCH_PATIENCE_MS / 1000.0)
            bench_fail ("nats: %s: %.*s", subject, answered ? (int) answer.size : 9,
                        answered ? (const char *) answer.data : "no answer");
        poll (NULL, 0, 5);
    }
}

//  Requests more messages when fewer than half of the permitted number are still
//  expected.

static void
s_ask (link_t *self)
{
    while (self->from && (self->asked + self->count) * 2 <= self->ahead) {
        char body [32];
        uint32_t more = self->ahead - self->asked - self->count;
        if (more > NATS_BATCH)
            more = NATS_BATCH;
        snprintf (body, sizeof body, "{\"batch\":%u}", more);
        bench_stream_print (&self->stream,
                            "PUB $JS.API.CONSUMER.MSG.NEXT.%s %s.input %zu\r\n%s\r\n",
                            self->from, self->name, strlen (body), body);
        self->asked += more;
    }
}

//  Connects to the server. If `consumer` is not null, the connection reads the messages
//  of this consumer.

static void
s_connect (link_t *self, const bench_t *bench, const char *from, uint32_t ahead)
{
    self->from = from;
    self->ahead = ahead < 4 ? 4 : ahead > NATS_AHEAD ? NATS_AHEAD : ahead;
    bench_stream_open (&self->stream, bench);
    bench_stream_print (&self->stream, "CONNECT {\"verbose\":false,\"pedantic\":false,"
                                       "\"headers\":false,\"lang\":\"c\"}\r\n");
    bench_stream_print (&self->stream, "SUB %s.stored %d\r\nSUB %s.input %d\r\n",
                        self->name, FOR_STORED, self->name, FOR_INPUT);
}

//  ---------------------------------------------------------------------------------
//  The client

static void
s_acknowledge (link_t *self, const char *subject)
{
    bench_stream_print (&self->stream, "PUB %s 4\r\n+ACK\r\n", subject);
}

static void
s_client_take (link_t *self, const message_t *message)
{
    if (message->purpose == FOR_STORED) {
        if (!s_has (message, "\"seq\""))
            bench_fail ("nats does not store a task: %.*s", (int) message->size,
                        message->data);
        self->stored++;
        return;
    }
    bench_take (self->tally, message->data, message->size);
    memcpy (self->last, message->reply, sizeof self->last);
    if (self->from)
        self->asked--;
}

//  Waits for messages, and processes all that have arrived.

static void
s_client_turn (link_t *self)
{
    message_t message;
    s_wait (self, &message);
    do
        s_client_take (self, &message);
    while (s_next (self, &message));
    if (*self->last)
        s_acknowledge (self, self->last);
    *self->last = 0;
    s_ask (self);
}

static void
s_push (void *argument, uint64_t first, uint32_t count)
{
    link_t *self = argument;
    while (self->tally->pushed + count > self->stored + self->window)
        s_client_turn (self);
    for (uint64_t task = first; task < first + count; task++) {
        bench_stream_add (&self->stream, self->head, strlen (self->head));
        bench_stream_add (&self->stream, &task, sizeof task);
        bench_stream_add (&self->stream, self->payload + sizeof task,
                          self->size - sizeof task);
        bench_stream_add (&self->stream, "\r\n", 2);
    }
    self->tally->pushed += count;
    bench_stream_flush (&self->stream);
}

static uint32_t
s_pull (void *argument)
{
    link_t *self = argument;
    uint64_t before = self->tally->taken;
    while (self->tally->taken == before)
        s_client_turn (self);
    return (uint32_t) (self->tally->taken - before);
}

//  Lets the first server lead a new stream or consumer, if there is a cluster. Messages
//  then need no detour over another server, because the client and the workers are
//  connected to the first one. The leader can only be asked to resign, and the next one is
//  chosen by the other servers, so this takes some attempts.

static void
s_place (link_t *self, const bench_t *bench, const char *kind, const char *name)
{
    char subject [NATS_SUBJECT_MAX];
    double start = bench_seconds (CLOCK_MONOTONIC);
    while (bench->nodes > 1) {
        snprintf (subject, sizeof subject, "%s.INFO.%s", kind, name);
        message_t answer = s_call (self, subject, "");
        if (s_has (&answer, "\"leader\":\"bench0\""))
            return;
        snprintf (subject, sizeof subject, "%s.LEADER.STEPDOWN.%s", kind, name);
        if (s_has (&answer, "\"leader\":"))
            s_ask_api (self, subject, "", NATS_ANSWER_MS, &answer);
        if (bench_seconds (CLOCK_MONOTONIC) - start > BENCH_PATIENCE_MS / 1000.0)
            bench_fail ("nats: the first server does not lead %s", name);
        poll (NULL, 0, 20);
    }
}

static void
s_open (const bench_t *bench, bench_tally_t *tally, bench_way_t *way)
{
    static link_t self = {.name = "client"};
    uint32_t chunk = bench_stream_chunk (bench);
    char body [256];
    self.tally = tally;
    self.size = bench->payload;
    self.payload = bench_payload (bench->payload);
    self.window = bench->window > chunk ? bench->window : chunk * 4;
    s_connect (&self, bench, bench->store ? "results.client" : NULL, bench->window);
    self.stream.tally = tally;
    snprintf (self.head, sizeof self.head, "PUB task client.stored %zu\r\n", self.size);
    s_call (&self, "INFO", "");
    snprintf (body, sizeof body, CREATE_TASKS, bench->store ? "file" : "memory",
              bench->nodes);
    s_call (&self, "STREAM.CREATE.tasks", body);
    s_place (&self, bench, "STREAM", "tasks");
    s_call (&self, "CONSUMER.DURABLE.CREATE.tasks.workers", CREATE_WORKERS);
    s_place (&self, bench, "CONSUMER", "tasks.workers");
    if (bench->store) {
        snprintf (body, sizeof body, CREATE_RESULTS, bench->nodes);
        s_call (&self, "STREAM.CREATE.results", body);
        s_place (&self, bench, "STREAM", "results");
        s_call (&self, "CONSUMER.DURABLE.CREATE.results.client", CREATE_CLIENT);
        s_place (&self, bench, "CONSUMER", "results.client");
    }
    s_ask (&self);
    *way = (bench_way_t){s_push, s_pull, &self, chunk, 0};
}

//  ---------------------------------------------------------------------------------
//  A worker

//  Called when the server has stored a result. Acknowledges the oldest task whose result
//  was not confirmed before.

static void
s_on_stored (link_t *self, const message_t *message)
{
    if (!s_has (message, "\"seq\"") || self->count == 0)
        bench_fail ("nats does not store a result: %.*s", (int) message->size,
                    message->data);
    s_acknowledge (self, self->kept [self->first]);
    self->first = (self->first + 1) % NATS_AHEAD;
    self->count--;
}

static void
s_on_task (link_t *self, const message_t *message, uint32_t index, bool durable)
{
    uint64_t answer [2];
    bench_do (message->data, message->size, index, answer);
    self->asked--;
    if (durable) {
        uint32_t place = (self->first + self->count++) % NATS_AHEAD;
        memcpy (self->kept [place], message->reply, sizeof message->reply);
        bench_stream_print (&self->stream, "PUB result %s.stored 16\r\n", self->name);
    }
    else
        bench_stream_print (&self->stream, "PUB client.input 16\r\n");
    bench_stream_add (&self->stream, answer, sizeof answer);
    bench_stream_add (&self->stream, "\r\n", 2);
    if (!durable)
        s_acknowledge (self, message->reply);
}

static void
s_work (const bench_t *bench, uint32_t index)
{
    static link_t self;
    message_t message;
    snprintf (self.name, sizeof self.name, "worker%u", index);
    s_connect (&self, bench, "tasks.workers", bench->window / bench->workers + 1);
    //  The client creates this consumer last, so all other ones are ready, too
    s_call (&self,
            bench->store ? "CONSUMER.INFO.results.client" : "CONSUMER.INFO.tasks.workers",
            "");
    for (;;) {
        s_ask (&self);
        s_wait (&self, &message);
        if (message.purpose == FOR_STORED)
            s_on_stored (&self, &message);
        else
            s_on_task (&self, &message, index, bench->store != NULL);
    }
}

//  ---------------------------------------------------------------------------------

//  Writes the part of the configuration that connects the servers of a cluster. Otherwise
//  it is empty.

static void
s_write_cluster (const bench_t *bench, const char *home)
{
    char routes [256];
    size_t size = 0;
    for (uint32_t node = 0; node < bench->nodes; node++)
        size += (size_t) snprintf (routes + size, sizeof routes - size,
                                   "%s\"nats://127.0.0.1:%u\"", node > 0 ? ", " : "",
                                   bench->link_port + node);
    if (bench->nodes == 1)
        bench_home_write (home, "cluster.conf", "\n");
    else
        bench_home_write (
            home, "cluster.conf",
            "server_name: \"bench%u\"\n"
            "cluster { name: bench, listen: \"127.0.0.1:%u\", routes: [%s] }\n",
            bench->node, bench->link_port + bench->node, routes);
}

static void
s_serve (const bench_t *bench)
{
    char home [BENCH_HOME_MAX], path [BENCH_HOME_MAX + 16];
    const char *words [] = {"nats-server", "-c", path, NULL};
    if (bench->port == 0)
        bench_fail ("nats has no unix socket: --port is needed");
    if (bench->payload > NATS_PAYLOAD_MAX)
        bench_fail ("nats is told to carry up to %u bytes", NATS_PAYLOAD_MAX);
    bench_home_make (bench, "jetstream", home);
    s_write_cluster (bench, home);
    bench_home_write (home, "nats.conf",
                      "listen: \"127.0.0.1:%u\"\n"
                      "max_payload: %u\n"
                      "max_pending: 512MB\n"
                      "log_file: \"%s/nats.log\"\n"
                      "jetstream { store_dir: \"%s\" }\n"
                      "include \"cluster.conf\"\n",
                      bench->port + bench->node, NATS_PAYLOAD_MAX, home, home);
    snprintf (path, sizeof path, "%s/nats.conf", home);
    bench_become (bench, words);
}

const bench_peer_t bench_nats = {
    .name = "nats", .serve = s_serve, .work = s_work, .open = s_open, .clusters = true};
