//  stint_client_error: the status, the message and the hint of a failed call
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_CLIENT_ERROR_H
#define STINT_CLIENT_ERROR_H

#include "client/library/stint_client.h"
#include "common/proto/stint_wire.h"

//  Sets the error text for a timeout. Returns STINT_ERR_TIMEOUT if the request was `sent`
//  and the broker was heard, otherwise STINT_ERR_UNREACHABLE.
stint_status_t stint_client_late (stint_client_t *self, bool sent);

//  Sets the error text and returns the status. If the key does not have a right and there
//  is no hint yet, the hint becomes the command that shows the rights of the key.
//  stint_client_bad_name does it for an invalid name of a group or a batch.
stint_status_t stint_client_fail (stint_client_t *self, stint_status_t status,
                                  const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
stint_status_t stint_client_bad_name (stint_client_t *self, const char *name);

//  Set the error text for a payload over the limit, or from a FULL or ERROR of the broker.
stint_status_t stint_client_too_large (stint_client_t *self, size_t size);
stint_status_t stint_client_refuse (stint_client_t *self, const stint_message_t *message);

//  Sets the error text for pushes that still wait for room, and returns STINT_ERR_FULL.
stint_status_t stint_client_fail_full (stint_client_t *self);

//  Returns the cause of a FULL or ERROR.
stint_error_cause_t stint_client_cause_of (const stint_message_t *message);

//  Returns STINT_OK while the current call can still succeed, or else the reason why it
//  cannot, with an error text.
stint_status_t stint_client_hopeless (stint_client_t *self);

#endif
