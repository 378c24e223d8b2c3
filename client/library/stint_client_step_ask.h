//  stint_client_step_ask: a request about a step, for the files of the library
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_CLIENT_STEP_ASK_H
#define STINT_CLIENT_STEP_ASK_H

#include "client/library/stint_client_step.h"

//  Texts that are null and numbers that are 0 are not sent.

typedef struct {
    const char *operation;         //  What the broker has to do
    const stint_bytes_t *payload;  //  A result or value; null: none
    const stint_wait_t *wait;      //  What the step waits for; null: it does not wait
    const char *rule;              //  Rule of the time zone in `wait`
    const char *unique;            //  Unique key of a message
    const char *group;             //  Group of children, or of the task with the key `task`
    const char *task;              //  Unique key of the task that gets a message
    uint32_t sum;                  //  Checksum of the payloads of children

    //  Set by stint_step_look_up
    stint_state_t state;  //  State in the answer
    stint_bytes_t body;   //  Its body, valid until the next call of the client
} stint_step_request_t;

//  Asks for a recorded value. Sets *value, and step->recorded if there is one. Returns
//  STINT_ERR_PENDING when the step waits.
stint_status_t stint_step_look_up (stint_client_t *self, stint_step_t *step,
                                   stint_step_request_t *request, stint_bytes_t *value);

#endif
