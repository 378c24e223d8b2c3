//  sqs_visit: one request over HTTP, from its first line to its answer
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_SQS_VISIT_H
#define CLIENT_SQS_VISIT_H

#include "client/door/sqs/sqs_service.h"
#include "client/shared/http/http_daemon.h"

//  The state that all requests of a server share.

typedef struct {
    sqs_service_t service;               //  Keys and calls
    http_share_t shares [SQS_KEYS_MAX];  //  What each account uses of the server
    const char *unready;  //  Why /readyz fails, a line of text; null: it succeeds
    uint64_t salt;        //  Random part of the ids of requests
    uint64_t requests;    //  Number of the last request
    bool resumed;         //  A request has its answer since the daemon's last turn
} sqs_visits_t;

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
