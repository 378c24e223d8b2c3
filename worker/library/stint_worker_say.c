//  stint_worker_say: messages of a worker to its broker, and news for its caller
//  SPDX-License-Identifier: MPL-2.0

#include "worker/library/stint_worker_inside.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

//  ---------------------------------------------------------------------------------
//  News for the caller

void
stint_link_tell (stint_line_t *self, bool connected, const char *cause)
{
    stint_news_t *news = &self->news;
    if (news->connected == connected && strcmp (news->cause, cause) == 0)
        return;
    news->connected = connected;
    if (connected)
        news->broker = self->endpoint;
    snprintf (news->cause, sizeof news->cause, "%s", cause);
    snprintf (news->hint, sizeof news->hint, "%s", connected ? "" : self->hint);
    news->fresh = true;
}

void
stint_link_give_up (stint_line_t *self, const char *format, ...)
{
    if (self->broken)
        return;
    self->broken = true;
    va_list arguments;
    va_start (arguments, format);
    vsnprintf (self->cause, sizeof self->cause, format, arguments);
    va_end (arguments);
    self->hint [0] = '\0';
}

void
stint_link_advise (stint_line_t *self, const char *format, ...)
{
    va_list arguments;
    va_start (arguments, format);
    vsnprintf (self->hint, sizeof self->hint, format, arguments);
    va_end (arguments);
}

//  ---------------------------------------------------------------------------------
//  Messages to the broker

static void
s_send (stint_line_t *self)
{
    stint_bytes_t header = stint_writer_bytes (&self->writer);
    self->sent = true;
    if (!stint_route_send_bytes (&self->route, header))
        stint_link_give_up (self, "the connection to the broker at %s ended",
                            self->endpoint);
    else
        stint_peer_sent (&self->peer, self->now);
}

void
stint_link_send_bare (stint_line_t *self, stp_command_t command)
{
    stint_wire_begin (&self->writer, command, 0);
    s_send (self);
}

void
stint_link_send_credit (stint_line_t *self)
{
    stint_wire_begin (&self->writer, STP_CREDIT, *self->unable ? 2 : 1);
    stint_wire_number (&self->writer, 'c', self->capacity);
    if (*self->unable)
        stint_wire_text (&self->writer, 'm', self->unable);
    s_send (self);
}

static void
s_write_refs (stint_line_t *self, stp_command_t command, const stint_refs_t *refs,
              uint32_t from, uint32_t to)
{
    size_t list = stint_wire_list (&self->writer);
    for (uint32_t index = from; index < to; index++) {
        stint_item_t item = {.id = refs->items [index].id,
                             .fence = refs->items [index].fence};
        stint_wire_put (&self->writer, command, &item);
    }
    stint_write_array_close (&self->writer, list, to - from);
}

static uint32_t
s_chunk_end (const stint_refs_t *refs, uint32_t from)
{
    return refs->count - from > STINT_LIST_MAX ? from + STINT_LIST_MAX : refs->count;
}

void
stint_link_send_return (stint_line_t *self, const stint_refs_t *refs)
{
    for (uint32_t from = 0; self->dealer && from < refs->count;) {
        uint32_t to = s_chunk_end (refs, from);
        stint_wire_begin (&self->writer, STP_RETURN, 1);
        s_write_refs (self, STP_RETURN, refs, from, to);
        s_send (self);
        from = to;
    }
}

void
stint_link_send_results (stint_line_t *self)
{
    while (self->unsent && self->dealer && !self->broken) {
        self->sent = true;
        if (!stint_outbox_send (self->unsent, &self->route)) {
            stint_link_give_up (self, "the connection to the broker at %s ended",
                                self->endpoint);
            return;
        }
        stint_peer_sent (&self->peer, self->now);
        self->unsent = self->unsent->next;
    }
}

void
stint_link_share (stint_line_t *self)
{
    if (!stint_route_agree (&self->route))
        stint_link_give_up (self, "the connection to the broker at %s ended",
                            self->endpoint);
}

void
stint_link_send_progress (stint_line_t *self)
{
    stint_word_t *word = self->words.first;
    while (word && self->dealer && !self->broken) {
        if (stint_words_write (&word, &self->writer) > 0)
            s_send (self);
    }
    self->words.fresh = false;
    self->words.at = self->now + STINT_WORDS_MS;
}

void
stint_line_usage (stint_line_t *self, stint_bytes_t fields)
{
    if (!self->dealer || !self->ready)
        return;
    stint_wire_begin (&self->writer, STP_PROGRESS, 2);
    stint_wire_field (&self->writer, 'f');
    stint_write_raw (&self->writer, fields);
    s_write_refs (self, STP_PROGRESS, NULL, 0, 0);
    s_send (self);
}

void
stint_line_written (stint_line_t *self, const stint_peek_t *peek, uint32_t number,
                    uint64_t from, stint_bytes_t bytes)
{
    stint_writer_t *out = &self->writer;
    if (!self->dealer || !self->ready)
        return;
    stint_wire_begin (out, STP_WRITTEN, 3);
    stint_wire_number (out, 'r', peek->request);
    stint_wire_field (out, 'f');
    size_t map = stint_write_map_open (out);
    stint_write_text (out, "task");
    stint_write_number (out, peek->id);
    stint_write_text (out, "attempt");
    stint_write_number (out, number);
    stint_write_text (out, "from");
    stint_write_number (out, from);
    stint_write_text (out, "bytes");
    stint_write_bytes (out, bytes);
    stint_write_map_close (out, map);
    stint_refs_t refs = {NULL, 0, 0};
    stint_refs_add (&refs, peek->id, peek->fence);
    s_write_refs (self, STP_WRITTEN, &refs, 0, 1);
    stint_refs_clear (&refs);
    s_send (self);
}

//  Writes the offers of the worker, and its idle time.

static void
s_write_own (stint_line_t *self, bool offers, bool idle)
{
    if (!offers && !idle)
        return;
    stint_wire_field (&self->writer, 'f');
    size_t map = stint_write_map_open (&self->writer);
    if (offers) {
        stint_write_text (&self->writer, "offers");
        stint_write_text (&self->writer, self->settings->offers);
    }
    if (idle) {
        stint_write_text (&self->writer, "idle");
        stint_write_number (&self->writer, (uint64_t) self->settings->idle_ms);
    }
    stint_write_map_close (&self->writer, map);
}

static void
s_write_ready (stint_line_t *self, const stint_refs_t *refs, uint32_t from, uint32_t to)
{
    const stint_link_settings_t *settings = self->settings;
    bool last = to == refs->count;
    bool offers = settings->offers && *settings->offers;
    bool idle = settings->idle_ms > 0;
    uint32_t fields = 7u + (last ? 0 : 1) + (from > 0 ? 1 : 0) + (offers || idle ? 1 : 0);
    stint_wire_begin (&self->writer, STP_READY, fields);
    stint_wire_number (&self->writer, 'r', ++self->request);
    stint_wire_number (&self->writer, 'w', settings->worker);
    stint_wire_field (&self->writer, 'h');
    stint_write_array (&self->writer, settings->group_count);
    for (uint32_t index = 0; index < settings->group_count; index++)
        stint_write_text (&self->writer, settings->groups [index]);
    stint_wire_number (&self->writer, 'c', self->capacity);
    stint_wire_text (&self->writer, 'n', self->name);
    stint_wire_text (&self->writer, 'o', "confirm");
    s_write_own (self, offers, idle);
    if (!last)
        stint_wire_number (&self->writer, 'x', 1);
    if (from > 0)
        stint_wire_number (&self->writer, 'k', from);
    s_write_refs (self, STP_READY, refs, from, to);
}

void
stint_link_send_ready (stint_line_t *self)
{
    stint_refs_t refs = {NULL, 0, 0};
    stint_held_list (self->held, &refs);
    stint_held_list (self->revoked, &refs);
    self->ready = false;
    self->ready_at = self->now;
    self->request_first = self->request + 1;
    uint32_t from = 0;
    do {
        uint32_t to = s_chunk_end (&refs, from);
        s_write_ready (self, &refs, from, to);
        s_send (self);
        from = to;
    } while (from < refs.count);
    stint_refs_clear (&refs);
    if (*self->unable && self->dealer)
        stint_link_send_credit (self);
    self->unsent = self->first;
    stint_link_send_results (self);
}
