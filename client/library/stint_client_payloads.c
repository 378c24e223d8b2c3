//  stint_client_payloads: reads the payloads of all tasks of a group
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker sends as many payloads as fit into a message. The client keeps the message
//  until another call replaces it by its own answer, and then requests the rest again.

#include "client/library/stint_client_payloads.h"

#include "client/library/stint_client_self.h"

static stint_status_t
s_ask (stint_client_t *self, stint_payloads_t *payloads)
{
    int64_t deadline = stint_client_request (self, STP_QUERY);
    payloads->request = self->request;
    stint_client_text (self, 'o', "payloads");
    stint_client_text (self, 'g', payloads->group);
    stint_client_value (self, 'x', payloads->state);
    stint_client_value (self, 'a', payloads->after);
    return stint_client_ask (self, STP_OUTCOME, deadline);
}

stint_status_t
stint_client_next_payload (stint_client_t *self, stint_payloads_t *payloads,
                           stint_result_t *result)
{
    *result = (stint_result_t){.id = 0};
    while (result->id == 0 && !payloads->last) {
        stint_item_t item;
        bool there = self->answer && payloads->request > 0
                     && self->answer->message.request == payloads->request;
        if (!there || !stint_wire_next (&self->answer->message, &item)) {
            stint_status_t status = s_ask (self, payloads);
            if (status != STINT_OK)
                return status;
            if (!stint_wire_next (&self->answer->message, &item))
                return stint_client_fail (self, STINT_ERR_PROTOCOL,
                                          "the broker at %s sent invalid payloads",
                                          self->dealer.endpoint);
        }
        payloads->after = item.id;
        payloads->last = item.verdict == 0 && item.number == 0;
        if (item.verdict > 0)
            *result = (stint_result_t){item.id, item.number, item.attempts,
                                       (stint_state_t) item.verdict, item.body};
    }
    return STINT_OK;
}
