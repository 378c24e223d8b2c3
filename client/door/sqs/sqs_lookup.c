//  sqs_lookup: reads the queue of a call from the broker, and writes its record
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_lookup.h"

#include <stdlib.h>

#include "client/shared/print/answer.h"
#include "common/containers/stint_index.h"
#include "common/os/stint_clock.h"

static sqs_known_t *
s_known (const sqs_call_t *call)
{
    stint_bytes_t name = stint_bytes_of (call->queue.name);
    return &call->account->known [stint_index_text (name.data, name.size, 0) % SQS_KNOWN];
}

//  Describes the queue, once both queries are answered.

static void
s_conclude (sqs_call_t *call)
{
    sqs_found_t *found = &call->found;
    if (--found->open > 0 || call->fault.error)
        return;
    const json_t *deleted = json_object_get (found->record, "deleted");
    call->queue.exists =
        found->grouped
        && (!deleted || (uint64_t) json_integer_value (deleted) != found->counts.pushed);
    const char *own = json_string_value (json_object_get (found->record, "name"));
    if (own && found->flags & SQS_LOOKUP_GROUP)
        snprintf (call->queue.name, sizeof call->queue.name, "%s", own);
    else if (own && !deleted && strcmp (own, call->queue.name) != 0) {
        sqs_fail (
            &call->fault, SQS_NO_QUEUE,
            "The specified queue does not exist: its group belongs to the queue \"%s\".",
            own);
        return;
    }
    if (!found->record || deleted) {
        json_decref (found->record);
        found->record = sqs_queue_record (call->queue.name, 0);
    }
    sqs_queue_read (&call->queue, found->record);
    found->asked.queue = call->queue;
    *s_known (call) = found->asked;
    if (!call->queue.exists && !(found->flags & SQS_LOOKUP_MAYBE))
        sqs_fail (&call->fault, SQS_NO_QUEUE,
                  "The specified queue does not exist: \"%s\". CreateQueue creates it.",
                  call->queue.name);
}

static void
s_on_group (sqs_call_t *call, const sqs_heard_t *heard)
{
    stint_bytes_t group =
        answer_find (heard->fields, FIELD_GROUPS, FIELD_GROUP, call->queue.group);
    if (heard->status != STINT_ERR_NOT_FOUND)
        sqs_heard_well (heard, &call->fault);
    call->found.grouped = group.size > 0;
    call->found.counts = (sqs_counts_t){.visible = answer_number (group, FIELD_READY)
                                                   + answer_number (group, FIELD_BLOCKED),
                                        .hidden = answer_number (group, FIELD_RUNNING),
                                        .delayed = answer_number (group, FIELD_DELAYED),
                                        .pushed = answer_number (group, FIELD_PUSHED)};
    s_conclude (call);
}

static void
s_on_record (sqs_call_t *call, const sqs_heard_t *heard)
{
    stint_bytes_t packed =
        answer_value (answer_first (heard->fields, FIELD_LOCKS), FIELD_VALUE);
    stint_reader_t reader = stint_reader_of (packed);
    stint_bytes_t value = packed.size > 0 ? stint_read_bytes (&reader) : packed;
    if (heard->status != STINT_ERR_NOT_FOUND)
        sqs_heard_well (heard, &call->fault);
    json_decref (call->found.record);
    call->found.record = value.size > 0 ? sqs_queue_parse (call->queue.name, value) : NULL;
    call->found.foreign = value.size > 0 && !call->found.record;
    s_conclude (call);
}

void
sqs_lookup (sqs_call_t *call, unsigned flags)
{
    const sqs_service_t *service = call->service;
    const sqs_known_t *known = s_known (call);
    const char *name = call->queue.name;
    const char *group = sqs_queue_group (name, call->queue.group);
    int64_t now = stint_clock_coarse_ms ();
    if (!service->settings.lists (service->settings.groups, group)) {
        sqs_fail (&call->fault, SQS_DENIED,
                  "The option --groups of this door does not allow the queue \"%s\".",
                  name);
        return;
    }
    call->found.cached =
        !(flags & SQS_LOOKUP_FRESH) && known->queue.exists
        && known->changes == service->changes && strcmp (known->queue.name, name) == 0
        && (flags & SQS_LOOKUP_OLD || now < known->asked_at + SQS_KNOWN_MS);
    if (call->found.cached) {
        call->queue = known->queue;
        return;
    }
    call->found.flags = flags;
    call->found.open = 2;
    call->found.asked = (sqs_known_t){.asked_at = now, .changes = service->changes};
    sqs_call_query (call, &(stint_query_t){.what = "groups", .group = group}, s_on_group,
                    0);
    sqs_call_query (call, &(stint_query_t){.what = "locks", .name = group}, s_on_record, 0);
}

static void
s_restart (sqs_call_t *call)
{
    if (call->clear)
        call->clear (call->state);
    free (call->state);
    call->state = NULL;
    call->clear = NULL;
    sqs_lookup (call, SQS_LOOKUP_FRESH);
    call->next = call->first;
}

void
sqs_lookup_again (sqs_call_t *call)
{
    call->fault.error = SQS_FINE;
    call->next = s_restart;
}

//  ---------------------------------------------------------------------------------
//  The lock

static stint_client_t *
s_request (sqs_call_t *call, const char *operation)
{
    stint_client_t *client = sqs_call_request (call, STP_LOCK);
    stint_client_text (client, 'o', operation);
    stint_client_name (client, 'n', call->queue.group);
    stint_client_value (client, 'w', call->found.owner);
    stint_client_value (client, 'i', call->found.token);
    return client;
}

//  The call does not wait for the release, because the lock also ends with the connection.

static void
s_release (sqs_call_t *call)
{
    call->service->changes++;
    stint_calls_ask (s_request (call, "release"), stint_clock_ms () + STINT_TIMEOUT_MS,
                     NULL, NULL);
    sqs_call_proxy (call);
}

static void
s_on_lock (sqs_call_t *call, const sqs_heard_t *heard)
{
    if (heard->status == STINT_ERR_PENDING)
        sqs_fail (
            &call->fault, SQS_UNAVAILABLE,
            "Another program holds the lock \"%s\", which keeps the attributes of the "
            "queue; stint lock list shows it.",
            call->queue.name);
    else if (sqs_heard_well (heard, &call->fault))
        call->found.token = heard->message->id;
}

void
sqs_lookup_lock (sqs_call_t *call)
{
    call->found.owner = stint_dealer_random ();
    stint_client_entries (s_request (call, "take"), &(stint_entry_t){true, "by", "sqs", 0},
                          1);
    sqs_call_ask (call, s_on_lock, 0);
    call->last = s_release;
}

bool
sqs_lookup_fits (sqs_call_t *call, const json_t *record)
{
    size_t size = json_dumpb (record, NULL, 0, JSON_COMPACT);
    if (call->found.foreign)
        return sqs_fail (
            &call->fault, SQS_BAD_VALUE,
            "The lock \"%s\" has a value of another program, so it cannot keep "
            "the attributes of the queue. Give the queue another name.",
            call->queue.name);
    return size <= STINT_LOCK_VALUE_MAX
           || sqs_fail (&call->fault, SQS_OVER_LIMIT,
                        "The attributes and tags of a queue have at most %d bytes as JSON, "
                        "and these would have %zu.",
                        STINT_LOCK_VALUE_MAX, size);
}

void
sqs_lookup_store (sqs_call_t *call, const json_t *record)
{
    char text [STINT_LOCK_VALUE_MAX];
    if (!sqs_lookup_fits (call, record))
        return;
    size_t size = record ? json_dumpb (record, text, sizeof text, JSON_COMPACT) : 0;
    stint_writer_t *out = stint_client_field (s_request (call, "put"), 'f');
    size_t map = stint_write_map_open (out);
    stint_write_text (out, "value");
    stint_write_bytes (out, (stint_bytes_t){(const uint8_t *) text, size});
    stint_write_map_close (out, map);
    sqs_call_ask (call, NULL, 0);
}
