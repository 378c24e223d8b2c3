//  door_request: a request of a client, on its way between the threads of the door
//  SPDX-License-Identifier: MPL-2.0
//
//  The thread of the sockets creates requests, the threads of the groups push them as
//  tasks, and send them back with their results. A request belongs to the thread that has
//  it.

#ifndef CLIENT_DOOR_REQUEST_H
#define CLIENT_DOOR_REQUEST_H

#include "common/stint.h"

#include <sys/queue.h>

typedef enum {
    DOOR_UNANSWERED,  //  There is no result, or none yet
    DOOR_ANSWERED     //  The result is in `body`
} door_state_t;

typedef struct door_request {
    STAILQ_ENTRY (door_request) link;  //  Next request in a list
    uint8_t *body;                     //  Payload, later the result; allocated, or null
    size_t size;                       //  Bytes of `body`
    uint32_t head_size;                //  Bytes of `head`
    uint16_t lane;                     //  For the thread of the sockets: who has it
    uint8_t side;                      //  Number of the socket of the client
    uint8_t state;                     //  A door_state_t
    uint8_t head [];  //  Frames in front of the reply, each after a byte with its length
} door_request_t;

typedef STAILQ_HEAD (door_requests, door_request) door_requests_t;

#define DOOR_HEAD_MAX 16  //  Most frames in front of a reply

//  Creates a request with these frames in front of its reply: the routing id first, then
//  those of the envelope. Each has at most 255 bytes. Takes the allocated body.
door_request_t *door_request_new (uint8_t side, const stint_bytes_t *head, size_t count,
                                  uint8_t *body, size_t size);

//  Destroys the request with its body, and sets the pointer to null.
void door_request_destroy (door_request_t **self_p);

//  Destroys all requests of a list.
void door_requests_clear (door_requests_t *list);

//  Lists the frames in front of the reply, which point into the request. Returns their
//  number.
size_t door_request_head (const door_request_t *self, stint_bytes_t *head);

//  Replaces the body by a copy of these bytes.
void door_request_answer (door_request_t *self, stint_bytes_t result);

//  Returns the memory that the request takes.
size_t door_request_bytes (const door_request_t *self);

//  ---------------------------------------------------------------------------------
//  A mailbox: any thread puts requests in, and one thread takes them out.

typedef struct door_mail door_mail_t;

door_mail_t *door_mail_new (void);

//  Destroys the mailbox with its requests, and sets the pointer to null.
void door_mail_destroy (door_mail_t **self_p);

//  Returns a descriptor that is readable while the mailbox has requests, or was rung.
int door_mail_fd (const door_mail_t *self);

//  Puts a request in, and takes it from the caller. Returns the bytes of all requests that
//  the mailbox has now.
size_t door_mail_put (door_mail_t *self, door_request_t **request_p);

//  Returns the bytes of all requests in the mailbox.
size_t door_mail_bytes (door_mail_t *self);

//  Moves all requests to the end of the list.
void door_mail_take (door_mail_t *self, door_requests_t *list);

//  Wakes the thread that reads the mailbox, and tells it to stop.
void door_mail_stop (door_mail_t *self);
bool door_mail_stopped (door_mail_t *self);

#endif
