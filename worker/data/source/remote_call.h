//  remote_call: requests that are repeated until a server answers
//  SPDX-License-Identifier: MPL-2.0
//
//  A server that fails, stalls, closes the connection or asks for patience gets the request
//  again, after waits that grow from 0.1 to 10 seconds. Other errors are final, and so are
//  refused credentials: repeating them could lock an account.
//
//  Redirects lead only to http and https, and never from https to http. Those of web
//  servers do not leave the roots that limit the tasks of a worker. Credentials go only to
//  the host for which they are meant: a signed request is not redirected, and ~/.netrc is
//  read again for each host.
//
//  A request to Hadoop has only a path and a query as its URL. One attempt tries each name
//  node, until one accepts or finally refuses the request.
//
//      STINT_REMOTE_TRIES   most attempts without progress       (8)
//      STINT_REMOTE_STALL   longest time without a KiB a second  (30s)

#ifndef WORKER_REMOTE_CALL_H
#define WORKER_REMOTE_CALL_H

#include "worker/data/source/data_source.h"
#include "worker/data/source/remote_hadoop.h"
#include "worker/data/source/remote_link.h"
#include "worker/data/source/remote_text.h"

#define REMOTE_NOT_HADOOP                                                                  \
    "the answer is not from WebHDFS: is this the port of the name node's web server?"

typedef enum {
    REMOTE_DONE,   //  The server has accepted the request
    REMOTE_AGAIN,  //  A retry may help
    REMOTE_FINAL   //  A retry does not help; the error message is written
} remote_outcome_t;

typedef struct {
    remote_link_t *link;      //  The connections
    char *location;           //  Location for messages, without a query
    const char *hint;         //  Advice if the server refuses the credentials
    const char *secrets [2];  //  Texts that messages must not contain, or null
    remote_hadoop_t *hadoop;  //  The nodes, if the server is Hadoop; borrowed
    char *target;             //  Address to which the last request was redirected, or null
    char reason [512];        //  Why the last attempt has failed
    char code [64];           //  Code or exception that its answer names, or empty
    int tries;                //  Most attempts without progress
    int failures;             //  Failed attempts since the last progress
    bool limited;             //  Redirects lead only to the roots of data_under.h
} remote_call_t;

//  Prepares calls about a location. The hint and the secrets must exist as long as the
//  object.
void remote_call_init (remote_call_t *self, const char *location, const char *hint);
void remote_call_clear (remote_call_t *self);

//  Sends a request once, to wherever it is redirected.
remote_outcome_t remote_call_try (remote_call_t *self, const remote_request_t *request,
                                  char *fault);

//  Sends a request until a server accepts it. Returns true if the answer can be read from
//  the link. Else writes an error message; the status of the answer may explain it.
bool remote_call_send (remote_call_t *self, const remote_request_t *request, char *fault);

//  Sends a request and reads the whole answer, up to 64 MiB. Replaces the text.
bool remote_call_text (remote_call_t *self, const remote_request_t *request,
                       remote_text_t *text, char *fault);

//  Sends a PUT request once, without its body, to a name node of Hadoop, and then with it
//  to the data node to which it is redirected.
remote_outcome_t remote_call_upload (remote_call_t *self, const remote_request_t *request,
                                     char *fault);

//  Notes why there was no answer, or no complete one. Returns true if a retry does not
//  help.
bool remote_call_note (remote_call_t *self);

//  Counts a failure, and waits before the next attempt, which avoids a data node that has
//  failed. Returns false with an error message after too many failures.
bool remote_call_again (remote_call_t *self, char *fault);

//  Returns the HTTP status of the last answer, or 0.
int remote_call_status (const remote_call_t *self);

//  ---------------------------------------------------------------------------------
//  Why a server refuses a request

#define REMOTE_REASON_SIZE 256  //  Bytes of a reason, with the final null

typedef struct {
    char code [64];                  //  Code or exception that the server names, or empty
    char text [REMOTE_REASON_SIZE];  //  Message for people, or empty
} remote_reason_t;

//  Reads the body of an error answer: XML of S3, JSON of WebHDFS, or text. A page in HTML
//  has no reason. A stack trace is removed, and so are the queries of URLs, because they
//  may contain signatures.
void remote_reason_read (remote_reason_t *self, const char *text, size_t size);

//  Replaces each occurrence of a secret in a text by asterisks.
void remote_reason_hide (char *text, const char *secret);

#endif
