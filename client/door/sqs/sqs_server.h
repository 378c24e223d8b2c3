//  sqs_server: answers clients of Amazon SQS, in the loop of stint-door
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_SQS_SERVER_H
#define CLIENT_SQS_SERVER_H

#include "client/door/sqs/sqs_service.h"

typedef struct sqs_server sqs_server_t;

//  Listens, and reads the keys. Borrows the texts of the settings. Returns null after an
//  error message, and then sets *code to the exit code.
sqs_server_t *sqs_server_new (const sqs_settings_t *settings, int *code);

//  Begins a graceful shutdown, and tells whether it is complete; see http_daemon_drain.
void sqs_server_drain (sqs_server_t *self);
bool sqs_server_is_drained (const sqs_server_t *self);

//  Gives held messages back to the broker, answers open calls with an error, and sets the
//  pointer to null. Does nothing if the pointer is null.
void sqs_server_destroy (sqs_server_t **self_p);

//  Return the URL at which the server listens, and the socket.
const char *sqs_server_url (const sqs_server_t *self);
int sqs_server_listener (const sqs_server_t *self);

//  Returns a descriptor that is readable when sqs_server_turn has work.
int sqs_server_fd (const sqs_server_t *self);

//  Does all that is due, without waiting. Returns the latest time of the next turn.
int64_t sqs_server_turn (sqs_server_t *self);

#endif
