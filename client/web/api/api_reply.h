//  api_reply: the answers to a request, whole or as a stream
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_API_REPLY_H
#define CLIENT_API_REPLY_H

#include "client/web/api/api_visit.h"
#include "common/text/stint_json.h"

//  A body that is being written with the functions of stdio.

typedef struct {
    FILE *file;   //  Takes the text
    char *text;   //  The text, after the file was closed
    size_t size;  //  Its size
} api_text_t;

//  Opens the text, and returns its file.
FILE *api_text_open (api_text_t *self);

//  Create a response: from a text, which is closed and taken; or from a copy of bytes.
struct MHD_Response *api_response (api_text_t *text, const char *type);
struct MHD_Response *api_response_bytes (stint_bytes_t bytes);

//  Creates the response of an error. `advice` may be null.
struct MHD_Response *api_response_error (const char *error, const char *advice);

//  Writes the members of an error, with the cause if the broker has refused the request.
void api_put_error (const api_visit_t *self, stint_json_t *json, const char *error,
                    const char *advice);

//  Adds a header with a number.
void api_add_number (struct MHD_Response *response, const char *name, uint64_t number);

//  Answers a request, and takes the response. The broker denies a revoked key like a key
//  without the right, so status 403 for a token waits until the key was tested again; the
//  request then gets 401, or that response by api_reply_denial.
void api_reply (api_visit_t *self, unsigned status, struct MHD_Response *response);
void api_reply_denial (api_visit_t *self);

//  Returns true for a status that invites a repetition. api_reply replaces it by 409 if the
//  request is `partial`.
bool api_is_transient (unsigned status);

//  Lets a suspended connection go on.
void api_visit_resume (api_visit_t *self);

//  Returns true for a route that pushes tasks, and so has the header API_REPEAT.
bool api_is_push (const api_route_t *route);

//  Answers with 204 and no body; api_reply_accepted does so for an answer of the broker.
void api_reply_nothing (api_visit_t *self);
api_next_fn api_reply_accepted;

//  Answer with an error: an own one, or the failure of a call.
void api_fail (api_visit_t *self, unsigned status, const char *error, const char *advice);
api_failed_fn api_fail_answer;

//  Return the HTTP status and the advice for the failure of a call.
unsigned api_status_of (const stint_answer_t *answer);
const char *api_advice_of (const api_visit_t *self, const stint_answer_t *answer);

#define API_BEAT_MS 15000  //  A silent stream of events gets a comment after this time

//  In api_result.c: writes the end of a task as a line of JSON, or as the event "end".
void api_print_outcome (FILE *file, const stint_item_t *outcome, bool event);

//  An answer that is sent in parts. It is the first member of the state of its call.

typedef struct {
    api_text_t part;    //  The part that is being written, or being sent
    size_t sent;        //  Bytes of the part that were sent
    api_step_fn *more;  //  Makes the next part; null: this is the last one
    bool events;        //  The stream has events (text/event-stream), not lines of JSON
    bool ready;         //  The part is whole
    bool broken;        //  The connection is to end without the end of the stream
} api_stream_t;

//  Begins the next part of the stream, and returns its file.
FILE *api_stream_open (api_visit_t *self);

//  Sends the part, after the headers if it is the first one. `more` runs when the peer has
//  taken the part, so a slow peer needs no memory.
void api_stream_send (api_visit_t *self, api_step_fn *more);

//  Answers the failure of a call as an error, or ends a stream that has begun: with the
//  event "error", or with a line that has the error and then an unfinished connection.
api_failed_fn api_stream_fail;

#endif
