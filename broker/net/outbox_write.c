//  outbox_write: writes replies that have a message of their own
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/outbox_write.h"

#include "common/net/stint_shm.h"

//  Writes the heartbeat interval, how many heartbeats a peer may miss before it counts as
//  lost, from which size on payloads can be in shared memory, and that peers of this
//  machine can have a direct connection.

static void
s_write_pace (stint_writer_t *out, const reply_t *reply, uint32_t liveness)
{
    stint_wire_number (out, 'u', reply->delay_ms);
    stint_wire_number (out, 'y', liveness);
    stint_wire_number (out, 'l', STINT_SHM_FROM);
    stint_wire_number (out, 'x', 1);
}

//  Writes an ACCEPTED, for a push, a batch, a READY, or any other command.

static void
s_write_accepted (stint_writer_t *out, const reply_t *reply, uint32_t liveness)
{
    uint32_t fields = reply->batch       ? 5u + (reply->number > 0) + (reply->state > 0)
                      : reply->state     ? 4
                      : reply->id        ? 3
                      : !reply->durable  ? 5
                      : reply->count > 0 ? 2
                                         : 1;
    stint_wire_begin (out, STP_ACCEPTED, fields);
    stint_wire_number (out, 'r', reply->request);
    if (reply->batch) {
        if (reply->number > 0)
            stint_wire_number (out, 'j', reply->number);
        if (reply->state)
            stint_wire_number (out, 'x', 1);
        stint_wire_number (out, 'b', reply->batch);
        stint_wire_number (out, 'c', reply->count);
        stint_wire_number (out, 'k', reply->cursor);
        stint_wire_number (out, 'v', reply->id);
    }
    else if (reply->id || reply->state) {
        stint_wire_number (out, 'i', reply->id);
        stint_wire_number (out, 'c', reply->count);
        if (reply->state)
            stint_wire_number (out, 'x', reply->state != EFFECTS_ALL);
    }
    else if (!reply->durable)
        s_write_pace (out, reply, liveness);
    else if (reply->count > 0)
        stint_wire_number (out, 'c', reply->count);
}

static void
s_write_refusal (stint_writer_t *out, const reply_t *reply)
{
    stint_wire_begin (out, (stp_command_t) reply->command, reply->id ? 5 : 4);
    stint_wire_number (out, 'r', reply->request);
    if (reply->id)
        stint_wire_number (out, 'i', reply->id);
    stint_wire_text (out, 'm', reply->text);
    if (reply->command == STP_FULL) {
        stint_wire_text (out, 'e', "full");
        stint_wire_number (out, 'd', reply->delay_ms);
    }
    else {
        stint_wire_text (out, 'e', reply->code);
        stint_wire_number (out, 's', reply->sequence);
    }
}

static void
s_write_state (stint_writer_t *out, const reply_t *reply)
{
    stint_wire_begin (out, STP_STATE, 2);
    stint_wire_number (out, 'r', reply->request);
    stint_wire_field (out, 'f');
    stint_write_raw (out, reply->fields);
}

static void
s_write_beat (stint_writer_t *out, const reply_t *reply, uint32_t liveness)
{
    stint_wire_begin (out, STP_HEARTBEAT, reply->state ? 6 : 2);
    stint_wire_number (out, 'z', reply->count);
    stint_wire_number (out, 'c', reply->slots);
    if (reply->state)
        s_write_pace (out, reply, liveness);
}

static void
s_write_peek (stint_writer_t *out, const reply_t *reply)
{
    stint_item_t item = {.id = reply->id, .fence = reply->fence};
    stint_wire_begin (out, STP_PEEK, 4);
    stint_wire_number (out, 'r', reply->request);
    stint_wire_number (out, 'x', reply->state);
    stint_wire_number (out, 'a', reply->count);
    size_t list = stint_wire_list (out);
    stint_wire_put (out, STP_PEEK, &item);
    stint_write_array_close (out, list, 1);
}

void
outbox_write (stint_writer_t *out, const reply_t *reply, uint32_t liveness)
{
    if (reply->command == STP_ACCEPTED)
        s_write_accepted (out, reply, liveness);
    else if (reply->command == STP_STATE)
        s_write_state (out, reply);
    else if (reply->command == STP_HEARTBEAT)
        s_write_beat (out, reply, liveness);
    else if (reply->command == STP_PEEK)
        s_write_peek (out, reply);
    else if (reply->command == STP_BYE || reply->command == STP_DRAIN)
        stint_wire_begin (out, (stp_command_t) reply->command, 0);
    else
        s_write_refusal (out, reply);
}
