//  post_request: the headers that describe and sign a task for a web application
//  SPDX-License-Identifier: MPL-2.0
//
//  A request has two signatures, each "v1," and an HMAC-SHA256 in base64.
//
//  webhook-signature is that of Standard Webhooks 1.0.0. It covers webhook-id,
//  webhook-timestamp and the body, joined by dots. Applications recognize repetitions by
//  webhook-id, so this header has only the number of the task, and is equal in all
//  attempts.
//
//  Stint-Signature covers the values of webhook-id, webhook-timestamp, Stint-Task,
//  Stint-Attempt, Stint-Fence, Stint-Group and Stint-Meta, joined by line feeds. A line
//  feed precedes the first dot of this text, and no header can contain one. The second
//  signature therefore never passes as the first one of another request.

#ifndef WORKER_POST_REQUEST_H
#define WORKER_POST_REQUEST_H

#include "worker/exec/program.h"
#include "worker/post/post_secret.h"

#define POST_REQUEST_HEADERS 11  //  Most headers

//  Writes the headers for a task, each as "Name: value" in memory that the caller frees,
//  and a null behind the last one. All are printable ASCII. `wall_s` is the time in seconds
//  since 1970.
void post_request_headers (const program_task_t *task, const post_secret_t *secret,
                           int64_t wall_s, char *headers [POST_REQUEST_HEADERS + 1]);

#endif
