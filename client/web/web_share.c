//  web_share: questions to the broker that several visitors have in common
//  SPDX-License-Identifier: MPL-2.0

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/web/web_reply.h"
#include "client/web/web_views.h"
#include "client/web/web_visit.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_log.h"

//  Answers are used again for FRESH_MS. For a view that is a lot of work, that is longer,
//  so that the broker works for 1/FRESH_SHARE of the time on it; but not much longer, since
//  an answer is also late after a pause of the broker. Errors are not used again.
#define FRESH_MS 900
#define FRESH_LONGEST_MS 3000
#define FRESH_SHARE 100

static web_share_t *
s_find (web_server_t *server, const web_want_t *want)
{
    web_share_t *self;
    LIST_FOREACH (self, &server->shares, link)
    {
        if (web_want_same (&self->want, want))
            return self;
    }
    self = stint_make (1, sizeof *self);
    self->want = *want;
    LIST_INIT (&self->visits);
    LIST_INSERT_HEAD (&server->shares, self, link);
    return self;
}

static void
s_destroy (web_share_t *self)
{
    assert (LIST_EMPTY (&self->visits));
    LIST_REMOVE (self, link);
    if (self->response)
        MHD_destroy_response (self->response);
    free (self);
}

//  Sends a question or an action to the keeper. What asks a worker has a keeper of its own,
//  because a worker may take long to answer. So may a search.

static void
s_ask (web_server_t *server, web_share_t *self, const web_action_t *action)
{
    bool peeks = self->want.view == WEB_VIEW_OUTPUT || self->want.view == WEB_VIEW_ERRORS
                 || self->want.view == WEB_VIEW_SEARCH;
    web_ask_t *ask = web_ask_new (action ? WEB_ASK_ACTION : WEB_ASK_VIEW);
    ask->want = self->want;
    if (action)
        ask->action = *action;
    self->asked = true;
    server->waiting++;
    web_mail_put (peeks ? server->settings.peeker : server->settings.keeper, &ask);
}

enum MHD_Result
web_share_visit (web_visit_t *visit, const web_action_t *action)
{
    web_server_t *server = visit->server;
    if (action)  //  No two actions are the same
        visit->want.number = ++server->actions;
    web_share_t *self = s_find (server, &visit->want);
    if (self->response && !self->asked && server->now < self->until)
        return MHD_queue_response (visit->connection, self->status, self->response);
    if (!self->asked && server->waiting >= WEB_WAITING) {
        if (!self->response)
            s_destroy (self);
        return web_reply_fail (visit->connection, WEB_STATUS_GONE,
                               "too many concurrent queries", "try again in a moment");
    }
    if (!self->asked) {
        memcpy (self->who, visit->who, sizeof self->who);
        memcpy (self->from, visit->from, sizeof self->from);
        s_ask (server, self, action);
    }
    LIST_INSERT_HEAD (&self->visits, visit, link);
    visit->linked = visit->suspended = true;
    MHD_suspend_connection (visit->connection);
    return MHD_YES;
}

//  Logs an action that was carried out, or refused, with the members that it has. A value
//  may be a secret, and is left out.

static void
s_log (const web_share_t *self, const web_ask_t *ask)
{
    const web_action_t *action = &ask->action;
    const struct {
        const char *name;
        const char *text;
    } texts [] = {{"who", self->who},
                  {"from", self->from},
                  {"do", web_action_word (action->what)},
                  {"group", action->group},
                  {"schedule", action->schedule},
                  {"lock", action->lock},
                  {"setting", action->setting.name ? action->setting.name : ""},
                  {"to", action->to},
                  {"kind", action->kind},
                  {"alert", action->alert},
                  {"name", action->name},
                  {"from_step", action->from},
                  {"step", action->step},
                  {"message", action->message},
                  {"reason", action->reason},
                  {"why", action->why}};
    const struct {
        const char *name;
        uint64_t number;
    } numbers [] = {{"task", action->task},     {"batch", action->batch},
                    {"worker", action->worker}, {"token", action->token},
                    {"begin", action->begin},   {"until", action->until}};
    stint_field_t
        fields [sizeof texts / sizeof texts [0] + sizeof numbers / sizeof numbers [0] + 3];
    size_t count = 0;
    for (size_t at = 0; at < sizeof texts / sizeof texts [0]; at++) {
        if (*texts [at].text)
            fields [count++] = stint_field_text (texts [at].name, texts [at].text);
    }
    for (size_t at = 0; at < sizeof numbers / sizeof numbers [0]; at++) {
        if (numbers [at].number > 0)
            fields [count++] = stint_field_number (numbers [at].name, numbers [at].number);
    }
    fields [count++] = stint_field_number ("changed", ask->changed);
    fields [count++] = stint_field_number ("status", ask->status);
    fields [count] = stint_field_end ();
    stint_log_fields (STINT_LOG_INFO, "web.action", fields);
}

//  Creates the response. The broker has written only the end of the answer about a group.

static struct MHD_Response *
s_respond (web_server_t *server, web_ask_t *ask)
{
    char *text = ask->body;
    size_t size = ask->size;
    ask->body = NULL;
    if (ask->kind != WEB_ASK_VIEW || ask->want.view != WEB_VIEW_GROUP
        || ask->status != WEB_STATUS_OK)
        return web_reply_json (text, size);
    char *whole;
    size_t whole_size;
    FILE *file = stint_open_text (&whole, &whole_size);
    stint_bytes_t end = {(const uint8_t *) text, size};
    if (!web_board_print_group (server->settings.board, &ask->want, end, file)) {
        ask->status = WEB_STATUS_NONE;
        api_print_error (file, "this group is new; its figures come in a moment", NULL);
    }
    fclose (file);
    free (text);
    return web_reply_json (whole, whole_size);
}

//  Returns for how long an answer may be used again.

static int64_t
s_fresh (const web_ask_t *ask)
{
    int64_t fresh = ask->took_ms * FRESH_SHARE;
    return ask->status != WEB_STATUS_OK ? 0
           : fresh < FRESH_MS           ? FRESH_MS
           : fresh > FRESH_LONGEST_MS   ? FRESH_LONGEST_MS
                                        : fresh;
}

static void
s_answer (web_share_t *self)
{
    web_visit_t *visit;
    while ((visit = LIST_FIRST (&self->visits))) {
        LIST_REMOVE (visit, link);
        visit->linked = visit->suspended = false;
        MHD_queue_response (visit->connection, self->status, self->response);
        MHD_resume_connection (visit->connection);
    }
}

void
web_share_take (web_server_t *server, web_ask_t *ask)
{
    web_share_t *self = s_find (server, &ask->want);
    assert (self->asked);
    server->waiting--;
    if (ask->kind == WEB_ASK_ACTION)
        s_log (self, ask);
    if (self->response)
        MHD_destroy_response (self->response);
    self->response = s_respond (server, ask);
    self->status = ask->status;
    self->asked = false;
    self->until = server->now + s_fresh (ask);
    s_answer (self);
    if (ask->kind != WEB_ASK_ACTION)
        return;
    s_destroy (self);
    LIST_FOREACH (self, &server->shares, link)
    {
        self->until = 0;  //  The action may have changed everything
    }
}

void
web_share_clean (web_server_t *server, bool all)
{
    web_share_t *self = LIST_FIRST (&server->shares);
    while (self) {
        web_share_t *next = LIST_NEXT (self, link);
        if (all && !LIST_EMPTY (&self->visits)) {
            if (self->response)
                MHD_destroy_response (self->response);
            //  The keeper may still carry out an action
            bool acts = self->want.view == WEB_VIEW_DO;
            self->response = web_reply_error ("stint-web is stopping",
                                              acts ? "the outcome is unknown" : NULL);
            self->status = acts ? WEB_STATUS_LATE : WEB_STATUS_GONE;
            s_answer (self);
        }
        if (all || (!self->asked && server->now >= self->until))
            s_destroy (self);
        self = next;
    }
}
