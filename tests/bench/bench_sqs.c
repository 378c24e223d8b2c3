//  bench_sqs: measures a server of SQS on 127.0.0.1, in the JSON protocol
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: bench_sqs PORT SECONDS [CONNECTIONS BATCH]
//
//  With CONNECTIONS, prints the messages sent in a second, those received and deleted in a
//  second, and the number of messages that arrived twice. Without, prints the microseconds
//  from a send to its receipt, by a long poll that waits and by a call after the send.
//
//  Each connection has one call open. Throughput is measured in cycles that fill a new
//  queue and empty it, because some servers become slow with a long queue. Each message
//  must arrive. The signature is not valid, so the server must not check it.

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/bench/bench_stream.h"

#define CONNECTIONS_MAX 256
#define BACKLOG 5000  //  Most messages in the queue
#define SAMPLES 5000  //  Most measurements of a latency
#define TEXT_MAX 32768

typedef struct {
    bench_stream_t stream;  //  Connection; opened again if the server has closed it
    bool busy;              //  A call is open
    uint32_t wanted;        //  Most messages of the open call, if it receives; else 0
} line_t;

typedef struct {
    uint16_t port;             //  Of the server
    uint32_t count;            //  Number of lines in use
    uint32_t batch;            //  Messages in a call; 1: the calls without Batch
    uint32_t sent;             //  Messages of this cycle, numbered from 0
    uint32_t promised;         //  Messages received, or wanted by open calls
    uint32_t repeated;         //  Messages that arrived again although they were hidden
    bool seen [BACKLOG + 10];  //  Each message that has been received
    line_t lines [CONNECTIONS_MAX];  //  Connections
    char queue [256];                //  URL of the queue
    char answer [TEXT_MAX];          //  Body of the last answer
    FILE *request;                   //  Writes the members of the next request
    char members [TEXT_MAX];         //  Memory of that stream
} load_t;

static double
s_now (void)
{
    return bench_seconds (CLOCK_MONOTONIC);
}

//  Sends a call with the members that have been written to self->request.

static void
s_call (load_t *self, line_t *line, const char *action)
{
    long size = ftell (self->request) + 2;
    rewind (self->request);
    if (line->stream.file == -1)
        bench_stream_connect (&line->stream, "", self->port);
    bench_stream_print (
        &line->stream,
        "POST / HTTP/1.1\r\nHost: 127.0.0.1:%u\r\n"
        "Authorization: AWS4-HMAC-SHA256 Credential=bench/20260101/us-east-1"
        "/sqs/aws4_request, SignedHeaders=host;x-amz-date, Signature=%064d\r\n"
        "X-Amz-Date: 20260101T000000Z\r\nX-Amz-Target: AmazonSQS.%s\r\n"
        "Content-Type: application/x-amz-json-1.0\r\n"
        "Content-Length: %ld\r\n\r\n{",
        self->port, 0, action, size);
    bench_stream_add (&line->stream, self->members, (size_t) size - 2);
    bench_stream_add (&line->stream, "}", 1);
    bench_stream_flush (&line->stream);
    line->busy = true;
}

static bool
s_begins (stint_bytes_t line, const char *start)
{
    return strncasecmp ((const char *) line.data, start, strlen (start)) == 0;
}

//  Appends a part of a body to self->answer, and returns the new size.

static size_t
s_keep (load_t *self, bench_stream_t *stream, size_t size, size_t more)
{
    if (more >= sizeof self->answer - size)
        bench_fail ("an answer is too long");
    memcpy (self->answer + size, bench_stream_take (stream, more), more);
    self->answer [size + more] = '\0';
    return size + more;
}

//  Waits for the answer to a line's call, and puts its body into self->answer.

static void
s_answer (load_t *self, line_t *line)
{
    bench_stream_t *stream = &line->stream;
    bool good = s_begins (bench_stream_line (stream), "HTTP/1.1 200");
    bool chunked = false, closes = false;
    size_t size = 0;
    for (stint_bytes_t header; (header = bench_stream_line (stream)).size > 0;) {
        if (s_begins (header, "Content-Length:"))
            size = strtoul (strchr ((const char *) header.data, ':') + 1, NULL, 10);
        chunked |= s_begins (header, "Transfer-Encoding: chunked");
        closes |= s_begins (header, "Connection: close");
    }
    s_keep (self, stream, 0, size);
    while (chunked) {
        size_t more = strtoul ((const char *) bench_stream_line (stream).data, NULL, 16);
        size = s_keep (self, stream, size, more);
        bench_stream_line (stream);
        chunked = more > 0;
    }
    if (!good || strstr (self->answer, "\"SenderFault\"") != NULL)
        bench_fail ("a call has failed: %s", self->answer);
    if (closes)
        bench_stream_close (stream);
    line->busy = false;
}

//  Returns the next text that is the value of a member with this quoted name, or null.

static const char *
s_find (const char *json, const char *name)
{
    const char *found = strstr (json, name);
    return found ? strchr (found + strlen (name), '"') + 1 : NULL;
}

static void
s_send (load_t *self, line_t *line)
{
    bool many = self->batch > 1;
    fprintf (self->request, "\"QueueUrl\":\"%s\"%s", self->queue,
             many ? ",\"Entries\":[" : "");
    for (uint32_t index = 0; index < self->batch; index++) {
        if (many)
            fprintf (self->request, "%s{\"Id\":\"%u\"", index ? "," : "", index);
        self->seen [self->sent] = false;
        fprintf (self->request, ",\"MessageBody\":\"%064u\"%s", self->sent++,
                 many ? "}" : "");
    }
    fputs (many ? "]" : "", self->request);
    s_call (self, line, many ? "SendMessageBatch" : "SendMessage");
}

static void
s_receive (load_t *self, line_t *line, uint32_t wanted)
{
    fprintf (self->request,
             "\"QueueUrl\":\"%s\",\"MaxNumberOfMessages\":%u,\"WaitTimeSeconds\":10",
             self->queue, wanted);
    s_call (self, line, "ReceiveMessage");
    line->wanted = wanted;
    self->promised += wanted;
}

//  Checks the messages in self->answer, and deletes those that are new.

static void
s_delete (load_t *self, line_t *line)
{
    bool many = self->batch > 1;
    uint32_t count = 0;
    const char *handle = self->answer, *body = s_find (self->answer, "\"Body\"");
    if (body == NULL)
        bench_fail ("a message is missing");
    fprintf (self->request, "\"QueueUrl\":\"%s\"%s", self->queue,
             many ? ",\"Entries\":[" : "");
    for (; body != NULL; body = s_find (body, "\"Body\"")) {
        unsigned long number = strtoul (body, NULL, 10);
        handle = s_find (handle, "\"ReceiptHandle\"");
        if (number >= self->sent || handle == NULL)
            bench_fail ("a wrong message: %s", self->answer);
        self->repeated += self->seen [number];
        if (self->seen [number])
            continue;
        self->seen [number] = true;
        if (many)
            fprintf (self->request, "%s{\"Id\":\"%u\"", count ? "," : "", count);
        fprintf (self->request, ",\"ReceiptHandle\":\"%.*s\"%s",
                 (int) strcspn (handle, "\""), handle, many ? "}" : "");
        count++;
    }
    fputs (many ? "]" : "", self->request);
    if (count > 0)
        s_call (self, line, many ? "DeleteMessageBatch" : "DeleteMessage");
    rewind (self->request);
    self->promised -= line->wanted - count;
    line->wanted = 0;
}

//  Reads the answers that arrive next. Returns false if no call is open.

static bool
s_turn (load_t *self)
{
    struct pollfd items [CONNECTIONS_MAX] = {0};
    bool open = false;
    for (uint32_t index = 0; index < self->count; index++) {
        const line_t *line = &self->lines [index];
        items [index] = (struct pollfd){line->busy ? line->stream.file : -1, POLLIN, 0};
        open |= line->busy;
    }
    if (open && poll (items, self->count, BENCH_PATIENCE_MS) < 1)
        bench_fail ("the server is silent");
    for (uint32_t index = 0; index < self->count; index++) {
        if (items [index].revents == 0)
            continue;
        s_answer (self, &self->lines [index]);
        if (self->lines [index].wanted > 0)
            s_delete (self, &self->lines [index]);
    }
    return open;
}

//  Sends messages until the queue has BACKLOG of them, or until the given time.

static void
s_fill (load_t *self, double until)
{
    self->sent = self->promised = 0;
    do {
        for (uint32_t index = 0; index < self->count; index++)
            if (!self->lines [index].busy && self->sent < BACKLOG && s_now () < until)
                s_send (self, &self->lines [index]);
    } while (s_turn (self));
}

//  Receives and deletes all messages. No call waits for a message that another one gets.

static void
s_empty (load_t *self)
{
    do {
        for (uint32_t index = 0; index < self->count; index++) {
            uint32_t left = self->sent - self->promised;
            if (!self->lines [index].busy && left > 0)
                s_receive (self, &self->lines [index],
                           left < self->batch ? left : self->batch);
        }
    } while (s_turn (self));
}

static void
s_throughput (load_t *self, double seconds)
{
    double sending = 0, receiving = 0, messages = 0;
    while (sending + receiving < seconds) {
        double start = s_now ();
        s_fill (self, start + seconds / 4);
        double middle = s_now ();
        s_empty (self);
        sending += middle - start;
        receiving += s_now () - middle;
        messages += self->sent;
    }
    printf ("%.0f %.0f %u\n", messages / sending, messages / receiving, self->repeated);
}

static int
s_compare (const void *left, const void *right)
{
    double first = *(const double *) left, second = *(const double *) right;
    return (first > second) - (first < second);
}

//  Returns the median time from the start of a send to the end of the receive, in
//  microseconds. A long poll gets 1 to 3 ms to reach its place of waiting.

static double
s_latency (load_t *self, double seconds, bool waiting)
{
    double samples [SAMPLES], until = s_now () + seconds;
    line_t *sender = &self->lines [0], *receiver = &self->lines [1];
    self->sent = 0;
    do {
        if (waiting) {
            s_receive (self, receiver, 1);
            usleep (1000 + self->sent * 997 % 2000);
        }
        double start = s_now ();
        s_send (self, sender);
        if (!waiting) {
            s_answer (self, sender);
            s_receive (self, receiver, 1);
        }
        s_answer (self, receiver);
        samples [self->sent - 1] = (s_now () - start) * 1e6;
        s_delete (self, receiver);
        if (sender->busy)
            s_answer (self, sender);
        if (receiver->busy)
            s_answer (self, receiver);
    } while (self->sent < SAMPLES && s_now () < until);
    qsort (samples, self->sent, sizeof *samples, s_compare);
    return samples [self->sent / 2];
}

static void
s_create_queue (load_t *self)
{
    fprintf (self->request, "\"QueueName\":\"bench-%d\",%s", getpid (),
             "\"Attributes\":{\"VisibilityTimeout\":\"600\"}");
    s_call (self, self->lines, "CreateQueue");
    s_answer (self, self->lines);
    const char *url = s_find (self->answer, "\"QueueUrl\"");
    if (url == NULL || sscanf (url, "%255[^\"]", self->queue) != 1)
        bench_fail ("no queue: %s", self->answer);
}

int
main (int argc, char **argv)
{
    static load_t load = {.count = 2, .batch = 1};
    if (argc == 5) {
        load.count = (uint32_t) strtoul (argv [3], NULL, 10);
        load.batch = (uint32_t) strtoul (argv [4], NULL, 10);
    }
    if ((argc != 3 && argc != 5) || load.count < 1 || load.count > CONNECTIONS_MAX
        || load.batch < 1 || load.batch > 10)
        bench_fail ("usage: bench_sqs PORT SECONDS [CONNECTIONS BATCH]");
    load.port = (uint16_t) strtoul (argv [1], NULL, 10);
    double seconds = strtod (argv [2], NULL);
    load.request = fmemopen (load.members, sizeof load.members, "w");
    for (uint32_t index = 0; index < load.count; index++)
        bench_stream_connect (&load.lines [index].stream, "", load.port);
    s_create_queue (&load);
    if (argc == 5)
        s_throughput (&load, seconds);
    else {
        printf ("%.0f ", s_latency (&load, seconds / 2, true));
        printf ("%.0f\n", s_latency (&load, seconds / 2, false));
    }
    fprintf (load.request, "\"QueueUrl\":\"%s\"", load.queue);
    s_call (&load, load.lines, "DeleteQueue");
    s_answer (&load, load.lines);
    return 0;
}
