//  remote_link: requests to web servers, over connections that are kept
//  SPDX-License-Identifier: MPL-2.0
//
//  A link has one request at a time, and sends each exactly once: remote_call.h repeats
//  requests and follows redirects. The reader asks for the next bytes of an answer, so a
//  slow reader slows the server down instead of filling memory.
//
//  A server stalls if it sends or takes less than a KiB a second while the link waits for
//  it. libcurl's own limit also counts the time in which the reader does not read.

#ifndef WORKER_REMOTE_LINK_H
#define WORKER_REMOTE_LINK_H

#include "worker/data/source/remote_key.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define REMOTE_HEADERS 4           //  Most headers of a request
#define REMOTE_URL_MAX (16 << 10)  //  Longest URL of a redirect

typedef struct remote_link remote_link_t;

typedef struct {
    const char *method;                    //  GET, PUT, POST or DELETE
    const char *url;                       //  Complete URL, http or https
    const char *headers [REMOTE_HEADERS];  //  "Name: value", or null
    const remote_key_t *key;               //  Key that signs the request for S3, or null
    bool netrc;                            //  ~/.netrc may have a password for the host
    bool slow;                             //  The server may need ten times the usual time
    bool brief;                            //  The server has only two seconds to answer
    const char *text;                      //  Body, or null
    int file;                              //  File with the body, if `size` is not 0
    uint64_t from;                         //  First byte of the body in the file
    uint64_t size;                         //  Size of the body in the file
} remote_request_t;

typedef struct {
    int status;          //  HTTP status, or 0 if there was no answer
    char version [256];  //  ETag, or else Last-Modified, of the file
    bool strong;         //  The version is an ETag that identifies the exact bytes
    int64_t size;        //  Size of the body, or -1 if it is unknown (chunked)
    int64_t first;       //  First byte of the file in the answer to a range, or -1
    int64_t total;       //  Size of the whole file in the answer to a range, or -1
    char region [32];    //  Region of the bucket, if an S3 server names it
    bool kerberos;       //  The server asks for a Kerberos ticket
    int64_t retry_ms;    //  Wait that the server asks for, or 0
} remote_answer_t;

//  Creates a link that gives up on a server that stalls for the given time.
remote_link_t *remote_link_new (int64_t stall_ms);
void remote_link_destroy (remote_link_t **self_p);

//  Sends a request and waits for the first bytes of the answer. Returns false if there is
//  no answer: see remote_link_reason. The body of the request is borrowed until the next
//  one.
bool remote_link_send (remote_link_t *self, const remote_request_t *request);

//  Returns the answer to the last request.
const remote_answer_t *remote_link_answer (const remote_link_t *self);

//  Reads the next bytes of the answer. Returns their number, 0 at its end, or -1 if the
//  server has stalled or closed the connection.
ssize_t remote_link_read (remote_link_t *self, uint8_t *bytes, size_t room);

//  Returns the target of a redirect after the whole answer was read, or null.
const char *remote_link_target (const remote_link_t *self);

//  Returns why a request has failed, without the URL. Sets *final if a retry does not help.
const char *remote_link_reason (const remote_link_t *self, bool *final);

#endif
