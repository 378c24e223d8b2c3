//  sqs_visit: one request over HTTP, from its first line to its answer
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_SQS_VISIT_H
#define CLIENT_SQS_VISIT_H

#include <microhttpd.h>

#include "client/door/sqs/sqs_service.h"
#include "client/shared/http/tcp_peer.h"

#define SQS_BUFFERED_MAX ((size_t) 256 << 20)  //  Most bytes of all large requests

//  A connection.

typedef struct sqs_line {
    TAILQ_ENTRY (sqs_line) link;  //  Connections without an accepted request
    int fd;                       //  Its socket
    tcp_peer_t peer;              //  Address of the client
    int64_t deadline;             //  End of the time for an accepted request; 0: it had one
    bool trusted;                 //  The client may use a door without keys
} sqs_line_t;

//  The state that all requests of a server share.

typedef struct {
    sqs_service_t service;              //  Keys and calls
    TAILQ_HEAD (, sqs_line) strangers;  //  Connections with a deadline, oldest first
    size_t buffered;                    //  Bytes of large requests without an answer
    uint64_t salt;                      //  Random part of the ids of requests
    uint64_t requests;                  //  Number of the last request
    bool resumed;                       //  A request has its answer since the last MHD_run
    bool stopped;                       //  The service was stopped
} sqs_visits_t;

//  Takes the deadline from a connection, if it has one.
void sqs_line_settle (sqs_line_t *self, sqs_visits_t *visits);

//  The functions that libmicrohttpd calls for a request: with its target, with its head and
//  the parts of its body, and at its end. `argument` is an sqs_visits_t.
void *sqs_visit_on_target (void *argument, const char *target,
                           struct MHD_Connection *connection);
enum MHD_Result sqs_visit_on_request (void *argument, struct MHD_Connection *connection,
                                      const char *path, const char *method,
                                      const char *version, const char *part, size_t *size,
                                      void **visit_p);
void sqs_visit_on_end (void *argument, struct MHD_Connection *connection, void **visit_p,
                       enum MHD_RequestTerminationCode code);

#endif
