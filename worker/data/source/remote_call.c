//  remote_call: requests that are repeated until a server answers
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_call.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_units.h"
#include "worker/data/source/data_under.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TRIES 8                        //  Default of STINT_REMOTE_TRIES
#define STALL_MS 30000                 //  Default of STINT_REMOTE_STALL
#define WAIT_MS 100                    //  First wait between two attempts
#define WAIT_MAX_MS 10000              //  Longest wait between two attempts
#define LOCATION_MAX 500               //  Most bytes of a location in messages
#define REASONS_MAX 400                //  Most bytes of the reasons of all name nodes
#define REDIRECTS_MAX 10               //  Most redirects of one request
#define ERROR_MAX ((size_t) 64 << 10)  //  Most bytes that are read of an error answer
#define TEXT_MAX ((size_t) 64 << 20)   //  Most bytes of an answer that is kept in memory

void
remote_call_init (remote_call_t *self, const char *location, const char *hint)
{
    int64_t tries = TRIES;
    int64_t stall_ms = STALL_MS;
    const char *text = getenv ("STINT_REMOTE_TRIES");
    if (text && (!stint_units_parse_count (text, &tries) || tries < 1 || tries > 1000))
        tries = TRIES;
    text = getenv ("STINT_REMOTE_STALL");
    if (text
        && (!stint_units_parse_duration (text, &stall_ms) || stall_ms < 100
            || stall_ms > 86400000))
        stall_ms = STALL_MS;
    *self = (remote_call_t){.link = remote_link_new (stall_ms),
                            .location = stint_copy_part (location, LOCATION_MAX),
                            .hint = hint,
                            .tries = (int) tries};
}

void
remote_call_clear (remote_call_t *self)
{
    remote_link_destroy (&self->link);
    free (self->location);
    free (self->target);
    *self = (remote_call_t){0};
}

int
remote_call_status (const remote_call_t *self)
{
    return remote_link_answer (self->link)->status;
}

//  ---------------------------------------------------------------------------------
//  Errors

//  Reads at most `limit` bytes of an answer. Returns false if the connection broke.

static bool
s_read_text (remote_call_t *self, remote_text_t *text, size_t limit)
{
    char part [16 << 10];
    ssize_t size = 1;
    remote_text_reset (text);
    while (size > 0 && text->size <= limit) {
        size = remote_link_read (self->link, (uint8_t *) part, sizeof part);
        if (size > 0)
            remote_text_add (text, part, (size_t) size);
    }
    return size >= 0;
}

static bool
s_is_temporary (int status, const char *code)
{
    static const char *const codes [] = {"StandbyException", "RetriableException",
                                         "SafeModeException", "RequestTimeout", "SlowDown"};
    for (size_t at = 0; at < sizeof codes / sizeof *codes; at++) {
        if (strcmp (code, codes [at]) == 0)
            return true;
    }
    return status == 408 || status == 429 || status == 500 || status == 502 || status == 503
           || status == 504;
}

static bool
s_is_refused (int status, const char *code)
{
    return status == 401 || status == 403 || strcmp (code, "ExpiredToken") == 0
           || strcmp (code, "InvalidToken") == 0
           || strcmp (code, "InvalidAccessKeyId") == 0;
}

//  Reads an error answer into `reason` and `code`.

static void
s_read_reason (remote_call_t *self)
{
    remote_text_t text = {0};
    remote_reason_t said;
    s_read_text (self, &text, ERROR_MAX);
    //  The reason may have only a part of the text, and thus of a secret
    for (size_t at = 0; text.data && at < sizeof self->secrets / sizeof *self->secrets;
         at++)
        remote_reason_hide (text.data, self->secrets [at]);
    remote_reason_read (&said, remote_text (&text), text.size);
    remote_text_clear (&text);
    snprintf (self->reason, sizeof self->reason, "HTTP status %d%s%s%s%s",
              remote_call_status (self), said.code [0] ? " " : "", said.code,
              said.text [0] ? ": " : "", said.text);
    snprintf (self->code, sizeof self->code, "%s", said.code);
}

//  Writes the message for an error answer that has its own meaning in Hadoop. Returns false
//  for other answers.

static bool
s_explain_hadoop (remote_call_t *self, char *fault)
{
    int status = remote_call_status (self);
    const remote_exception_t *known = remote_hadoop_explain (self->code, self->reason);
    if (status == 401 && remote_link_answer (self->link)->kerberos)
        data_fault (fault, DATA_MISSING,
                    "%s: the server demands Kerberos, which stint does not support: set "
                    "HADOOP_TOKEN to a delegation token where the worker runs (man "
                    "stint-data)",
                    self->location);
    else if (known)
        data_fault (fault, known->code, "%s: %s (%s): %s", self->location, known->what,
                    self->reason, known->advice ? known->advice : self->hint);
    else if (status == 404 && strstr (self->location, "/webhdfs/v1/"))
        data_fault (fault, DATA_MISSING,
                    "%s: there is no such file (%s): write the path without /webhdfs/v1; "
                    "gateways with a path of their own, such as Knox, are not supported",
                    self->location, self->reason);
    else if (status == 404 && !self->code [0] && self->hadoop->count == 1)
        data_fault (fault, DATA_MISSING, "%s: " REMOTE_NOT_HADOOP " (%s)", self->location,
                    self->reason);
    else
        return false;
    return true;
}

//  Describes an error answer, and decides whether a retry may help.

static remote_outcome_t
s_judge (remote_call_t *self, char *fault)
{
    int status = remote_call_status (self);
    const remote_answer_t *answer = remote_link_answer (self->link);
    s_read_reason (self);
    if (self->hadoop && s_explain_hadoop (self, fault))
        return REMOTE_FINAL;
    if (s_is_temporary (status, self->code))
        return REMOTE_AGAIN;
    //  An unknown exception may pass, and another name node may have the right port
    if (self->hadoop && status == (self->code [0] ? 403 : 404))
        return REMOTE_AGAIN;
    if (status == 412)
        data_fault (fault, DATA_LATER, "%s: the file has changed while it was read",
                    self->location);
    else if (answer->region [0] && (status == 301 || status == 307 || status == 400))
        data_fault (fault, DATA_MISSING,
                    "%s: the bucket is in another region: set AWS_REGION=%s",
                    self->location, answer->region);
    else if (s_is_refused (status, self->code))
        data_fault (fault, DATA_MISSING, "%s: the server refuses access (%s): %s",
                    self->location, self->reason, self->hint);
    else if (status == 407)
        data_fault (fault, DATA_MISSING,
                    "%s: the proxy refuses access (%s): put its name and password into "
                    "http_proxy, as in http://NAME:PASSWORD@HOST:PORT",
                    self->location, self->reason);
    else if (status == 404)
        data_fault (fault, DATA_MISSING, "%s: there is no such file (%s)", self->location,
                    self->reason);
    else
        data_fault (fault, DATA_MISSING, "%s: the server refuses the request (%s)",
                    self->location, self->reason);
    return REMOTE_FINAL;
}

//  Waits before the next attempt, for a random part of the time: otherwise all workers
//  would come back to a busy server at the same moment.

static void
s_pause (const remote_call_t *self)
{
    int64_t most = WAIT_MS;
    for (int at = 1; at < self->failures && most < WAIT_MAX_MS; at++)
        most *= 2;
    most = most < WAIT_MAX_MS ? most : WAIT_MAX_MS;
    uint32_t chance = 0;
    if (getentropy (&chance, sizeof chance) != 0)
        chance = (uint32_t) getpid ();
    int64_t wait = most / 2 + chance % (most / 2);
    int64_t wanted = remote_link_answer (self->link)->retry_ms;
    if (wanted > wait)
        wait = wanted < WAIT_MAX_MS ? wanted : WAIT_MAX_MS;
    poll (NULL, 0, (int) wait);
}

bool
remote_call_again (remote_call_t *self, char *fault)
{
    char node [300] = "";
    if (self->hadoop && self->target) {
        const char *host = strstr (self->target, "://") + 3;
        snprintf (node, sizeof node, "data node %.*s: ", (int) strcspn (host, "/?#"), host);
        remote_hadoop_avoid (self->hadoop, self->target);
    }
    bool standby = self->hadoop && self->hadoop->count == 1
                   && strcmp (self->code, "StandbyException") == 0;
    if (++self->failures >= self->tries)
        return data_fault (
            fault, DATA_LATER, "%s: %s%s; gave up after %d attempts%s", self->location,
            node, self->reason, self->failures,
            standby ? "; name all name nodes, as in webhdfs://ONE:9870,TWO:9870/PATH" : "");
    s_pause (self);
    return true;
}

//  ---------------------------------------------------------------------------------
//  Redirects

static bool
s_is_redirect (int status)
{
    return status == 301 || status == 302 || status == 303 || status == 307
           || status == 308;
}

//  Reads the target of a redirect. Returns null, or why it is not followed.

static const char *
s_find_target (remote_call_t *self, const char *url)
{
    remote_text_t text = {0};
    s_read_text (self, &text, ERROR_MAX);
    remote_text_clear (&text);
    const char *target = remote_link_target (self->link);
    if (!target)
        return "the server redirects, but does not say where";
    if (strlen (target) > REMOTE_URL_MAX)
        return "the server redirects to a URL of more than 16 KiB";
    bool safe = strncasecmp (target, "https://", 8) == 0;
    if (!safe && strncasecmp (target, "http://", 7) != 0)
        return "the server redirects to something other than http and https";
    if (!safe && strncasecmp (url, "https://", 8) == 0)
        return "the server redirects from https to http";
    if (self->limited && !data_under_redirects (target)) {
        char shown [DATA_SHOWN_SIZE];
        snprintf (
            self->reason, sizeof self->reason,
            "the server redirects to %.300s, which is not under a --data ROOT of this "
            "worker",
            data_shown (target, shown));
        return self->reason;
    }
    free (self->target);
    self->target = stint_copy (target);
    return NULL;
}

bool
remote_call_note (remote_call_t *self)
{
    bool final;
    snprintf (self->reason, sizeof self->reason, "%s",
              remote_link_reason (self->link, &final));
    return final;
}

//  The same, with an error message if a retry does not help.

static remote_outcome_t
s_note_reason (remote_call_t *self, char *fault)
{
    if (!remote_call_note (self))
        return REMOTE_AGAIN;
    data_fault (fault, DATA_MISSING, "%s: %s", self->location, self->reason);
    return REMOTE_FINAL;
}

//  The functions that send a request once.
typedef remote_outcome_t (s_send_fn) (remote_call_t *self, const remote_request_t *request,
                                      char *fault);

//  Sends a request, and follows its redirects.

static remote_outcome_t
s_follow (remote_call_t *self, const remote_request_t *request, char *fault)
{
    remote_request_t next = *request;
    for (int hops = 0; hops <= REDIRECTS_MAX; hops++) {
        if (!remote_link_send (self->link, &next))
            return s_note_reason (self, fault);
        int status = remote_call_status (self);
        if (status < 300)
            return REMOTE_DONE;
        if (!s_is_redirect (status) || request->key || strcmp (request->method, "GET") != 0)
            return s_judge (self, fault);
        const char *wrong = s_find_target (self, next.url);
        if (wrong) {
            data_fault (fault, DATA_MISSING, "%s: %s", self->location, wrong);
            return REMOTE_FINAL;
        }
        next.url = self->target;
        next.brief = false;
    }
    data_fault (fault, DATA_MISSING, "%s: the server redirects more than %d times",
                self->location, REDIRECTS_MAX);
    return REMOTE_FINAL;
}

//  Asks a name node for a data node, and sends the body there.

static remote_outcome_t
s_upload (remote_call_t *self, const remote_request_t *request, char *fault)
{
    remote_request_t next = {.method = "PUT", .url = request->url, .netrc = request->netrc};
    if (!remote_link_send (self->link, &next))
        return s_note_reason (self, fault);
    int status = remote_call_status (self);
    if (status >= 300 && !s_is_redirect (status))
        return s_judge (self, fault);
    const char *wrong = status < 300 ? "the server does not redirect to a data node"
                                     : s_find_target (self, request->url);
    if (wrong) {
        data_fault (fault, DATA_MISSING, "%s: %s", self->location, wrong);
        return REMOTE_FINAL;
    }
    next = *request;
    next.url = self->target;
    next.brief = false;
    remote_outcome_t outcome = s_follow (self, &next, fault);
    //  The data node has lost its lease on the new file
    return strcmp (self->code, "FileNotFoundException") == 0 ? REMOTE_AGAIN : outcome;
}

//  ---------------------------------------------------------------------------------
//  Attempts

static remote_outcome_t
s_send (remote_call_t *self, s_send_fn *send, const remote_request_t *request, char *fault)
{
    free (self->target);
    self->target = NULL;
    self->code [0] = '\0';
    return send (self, request, fault);
}

//  Sends a request to the current name node. If it has no data node left, the excluded ones
//  are tried again.

static remote_outcome_t
s_send_to_name (remote_call_t *self, s_send_fn *send, const remote_request_t *request,
                char *fault)
{
    remote_hadoop_t *hadoop = self->hadoop;
    remote_text_t url = {0};
    remote_request_t next = *request;
    remote_hadoop_add_url (hadoop, request->url, &url);
    next.url = url.data;
    //  Each task starts a process, and none shall wait long for a name node without power
    next.brief =
        hadoop->count > 1 && !hadoop->found && self->failures == 0 && self->tries > 1;
    remote_outcome_t outcome = s_send (self, send, &next, fault);
    remote_text_clear (&url);
    if (self->target || hadoop->avoided.size == 0
        || strcmp (self->code, "IOException") != 0)
        return outcome;
    remote_text_reset (&hadoop->avoided);
    return s_send_to_name (self, send, request, fault);
}

//  Sends a request to one name node after the other. If all fail, `reason` has the reason
//  of each.

static remote_outcome_t
s_send_to_names (remote_call_t *self, s_send_fn *send, const remote_request_t *request,
                 char *fault)
{
    remote_hadoop_t *hadoop = self->hadoop;
    remote_text_t reasons = {0};
    for (size_t at = 0; at < hadoop->count; at++) {
        remote_outcome_t outcome = s_send_to_name (self, send, request, fault);
        if (outcome != REMOTE_AGAIN || self->target || hadoop->count == 1) {
            hadoop->found |= outcome != REMOTE_AGAIN;
            remote_text_clear (&reasons);
            return outcome;
        }
        remote_text_print (&reasons, "%s%s: %.*s", at > 0 ? "; " : "",
                           strstr (hadoop->names [hadoop->current], "://") + 3,
                           (int) (REASONS_MAX / hadoop->count), self->reason);
        hadoop->current = (hadoop->current + 1) % hadoop->count;
    }
    snprintf (self->reason, sizeof self->reason, "%s", remote_text (&reasons));
    remote_text_clear (&reasons);
    return REMOTE_AGAIN;
}

remote_outcome_t
remote_call_try (remote_call_t *self, const remote_request_t *request, char *fault)
{
    return self->hadoop ? s_send_to_names (self, s_follow, request, fault)
                        : s_send (self, s_follow, request, fault);
}

remote_outcome_t
remote_call_upload (remote_call_t *self, const remote_request_t *request, char *fault)
{
    return s_send_to_names (self, s_upload, request, fault);
}

//  ---------------------------------------------------------------------------------
//  Repeated requests

bool
remote_call_send (remote_call_t *self, const remote_request_t *request, char *fault)
{
    for (;;) {
        remote_outcome_t outcome = remote_call_try (self, request, fault);
        if (outcome != REMOTE_AGAIN)
            return outcome == REMOTE_DONE;
        if (!remote_call_again (self, fault))
            return false;
    }
}

bool
remote_call_text (remote_call_t *self, const remote_request_t *request, remote_text_t *text,
                  char *fault)
{
    for (;;) {
        if (!remote_call_send (self, request, fault))
            return false;
        if (s_read_text (self, text, TEXT_MAX))
            break;
        if (s_note_reason (self, fault) == REMOTE_FINAL || !remote_call_again (self, fault))
            return false;
    }
    self->failures = 0;
    if (text->size > TEXT_MAX)
        return data_fault (fault, DATA_MISSING, "%s: the answer is larger than 64 MiB",
                           self->location);
    return true;
}
