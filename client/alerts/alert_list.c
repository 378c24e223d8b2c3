//  alert_list: builds the alerts of a list
//  SPDX-License-Identifier: MPL-2.0

#include "alert_list.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "json.h"
#include "pages.h"
#include "stint_cause.h"
#include "stint_memory.h"
#include "text.h"

static void
s_replace (char **text, const char *by)
{
    free (*text);
    *text = stint_copy (by);
}

//  The kinds of alerts.

typedef struct {
    const char *name;
    bool durable;  //  Known as soon as the broker has started
    bool lasts;    //  The sentence says how long the alert has lasted
} s_kind_t;

static const s_kind_t s_kinds [] = {{.name = ""},
                                    {.name = "dead", .durable = true},
                                    {.name = "schedule"},
                                    {.name = "schedule_paused", .durable = true},
                                    {.name = "batch_aborted", .durable = true},
                                    {.name = "batch_open", .durable = true},
                                    {.name = "batch_paused", .durable = true},
                                    {.name = "disk_full"},
                                    {.name = "broker_gone", .durable = true},
                                    {.name = "standby", .lasts = true},
                                    {.name = "full"},
                                    {.name = "no_worker"},
                                    {.name = "needs"},
                                    {.name = "late"},
                                    {.name = "held_back"},
                                    {.name = "paused", .durable = true},
                                    {.name = "draining", .durable = true},
                                    {.name = "put_off"},
                                    {.name = "unanswered", .durable = true},
                                    {.name = "denied"},
                                    {.name = "renamed"},
                                    {.name = "unable", .lasts = true}};

//  Returns the kind with which an id begins, or the first one, which has no name.

static const s_kind_t *
s_find_kind (const char *id)
{
    size_t size = strcspn (id, ":");
    for (size_t at = 1; at < sizeof s_kinds / sizeof s_kinds [0]; at++) {
        if (strlen (s_kinds [at].name) == size && memcmp (s_kinds [at].name, id, size) == 0)
            return &s_kinds [at];
    }
    return &s_kinds [0];
}

const char *
alert_kind (const char *id)
{
    return s_find_kind (id)->name;
}

bool
alert_is_durable (const alert_t *self)
{
    return s_find_kind (self->kind)->durable;
}

void
alert_free (alert_t *self)
{
    free (self->id);
    free (self->subject);
    free (self->reason);
    free (self->example);
    free (self->text);
    free (self->advice);
}

void
alerts_begin (alerts_t *self)
{
    for (size_t at = 0; at < self->count; at++)
        alert_free (&self->list [at]);
    self->count = 0;
    self->disk = self->young = self->hides = false;
    self->unread = NULL;
}

const char *
alerts_all_clear (const alerts_t *self)
{
    return self->unread  ? "nothing was found, but there is too much to look at everything"
           : self->hides ? "nothing needs a person among the tasks that this key may see"
           : self->young
               ? "nothing needs a person so far; the broker has started a moment ago"
               : "nothing needs a person";
}

void
alerts_clear (alerts_t *self)
{
    alerts_begin (self);
    free (self->list);
    self->list = NULL;
}

alert_t *
alert_add (alerts_t *self, const char *kind, int severity, const char *subject)
{
    char clean [256];
    char id [320];
    self->list = stint_grow (self->list, self->count, sizeof *self->list);
    text_first_line (stint_bytes_of (subject), sizeof clean, clean, sizeof clean);
    snprintf (id, sizeof id, "%s%s%s", kind, *clean ? ":" : "", clean);
    alert_t *alert = &self->list [self->count++];
    *alert = (alert_t){.kind = kind, .severity = severity, .action = ""};
    alert->id = stint_copy (id);
    alert->subject = stint_copy (clean);
    alert->reason = stint_copy ("");
    alert->example = stint_copy ("");
    alert->text = stint_copy ("");
    alert->advice = stint_copy ("");
    return alert;
}

stint_status_t
alerts_ask (alerts_t *self, stint_client_t *client, const char *name, alert_row_fn *take)
{
    pages_t pages = {.client = client, .query = {.what = name, .limit = 1000}, .most = 10};
    for (stint_bytes_t row; pages_row (&pages, &row);)
        take (self, row);
    if (!pages.ended)
        self->unread = name;
    return pages.status;
}

//  The hash is FNV-1a with 32 bits (RFC 9923).

void
alert_tell_apart (alert_t *self, const char *text)
{
    char id [340];
    uint32_t hash = 2166136261u;
    for (; *text; text++)
        hash = (hash ^ (uint8_t) *text) * 16777619u;
    snprintf (id, sizeof id, "%s:%08" PRIx32, self->id, hash);
    s_replace (&self->id, id);
}

void
alert_name (alert_t *self, const char *id)
{
    s_replace (&self->id, id);
}

void
alert_reason (alert_t *self, const char *reason)
{
    s_replace (&self->reason, reason);
}

void
alert_show (alert_t *self, const char *example)
{
    s_replace (&self->example, example);
}

void
alert_last (alert_t *self, uint64_t since_ms)
{
    char before [TEXT_NUMBER_SIZE];
    char after [TEXT_NUMBER_SIZE];
    char text [ALERT_TEXT_SIZE];
    text_span ((int64_t) self->since_ms, before);
    const char *at = strstr (self->text, before);
    self->since_ms = since_ms;
    if (!at || !s_find_kind (self->kind)->lasts)
        return;
    snprintf (text, sizeof text, "%.*s%s%s", (int) (at - self->text), self->text,
              text_span ((int64_t) since_ms, after), at + strlen (before));
    s_replace (&self->text, text);
}

void
alert_say (alert_t *self, const char *format, ...)
{
    char raw [ALERT_TEXT_SIZE];
    char clean [ALERT_TEXT_SIZE];
    va_list arguments;
    va_start (arguments, format);
    vsnprintf (raw, sizeof raw, format, arguments);
    va_end (arguments);
    s_replace (&self->text,
               text_first_line (stint_bytes_of (raw), sizeof clean, clean, sizeof clean));
}

void
alert_advise (alert_t *self, const char *action, const char *format, ...)
{
    char command [ALERT_TEXT_SIZE];
    va_list arguments;
    va_start (arguments, format);
    int size = vsnprintf (command, sizeof command, format, arguments);
    va_end (arguments);
    self->action = action;
    s_replace (&self->advice, size < (int) sizeof command ? command : "");
}

void
alert_advise_against (alert_t *self, const char *action, const char *name,
                      const char *subject)
{
    stint_words_t words = {.size = 0};
    stint_cause_advise (&words, name, subject);
    alert_advise (self, action, "%s", words.text);
}

char *
alert_help (const alert_t *self, char text [ALERT_HELP_SIZE])
{
    bool shown = *self->example && self->count > 1;
    snprintf (text, ALERT_HELP_SIZE, "%s%s%s%s%s%s", *self->advice ? "         try: " : "",
              self->advice, *self->advice ? "\n" : "",
              shown ? "         the last one: " : "", shown ? self->example : "",
              shown ? "\n" : "");
    return text;
}

//  Returns true if a word means itself in a shell.

static bool
s_is_plain (const char *word)
{
    static const char plain [] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                 "0123456789_-./:,@%+=";
    return *word && strspn (word, plain) == strlen (word);
}

static bool
s_is_control (char letter)
{
    return (uint8_t) letter < 0x20 || letter == 0x7f;
}

char *
alert_quote (const char *word, char text [ALERT_TEXT_SIZE])
{
    bool controls = false;
    for (const char *at = word; *at; at++)
        controls |= s_is_control (*at);
    if (s_is_plain (word)) {
        snprintf (text, ALERT_TEXT_SIZE, "%s", word);
        return text;
    }
    size_t size = (size_t) snprintf (text, ALERT_TEXT_SIZE, controls ? "$'" : "'");
    for (; *word && size < ALERT_TEXT_SIZE - 8; word++) {
        const char *form = s_is_control (*word)                           ? "\\%03o"
                           : controls && (*word == '\'' || *word == '\\') ? "\\%c"
                           : *word == '\''                                ? "'\\'%c"
                                                                          : "%c";
        size += (size_t) snprintf (text + size, ALERT_TEXT_SIZE - size, form, *word);
    }
    snprintf (text + size, ALERT_TEXT_SIZE - size, "'");
    if (*word)
        *text = 0;
    return text;
}

char *
alert_tasks (uint64_t count, char text [48])
{
    char number [TEXT_NUMBER_SIZE];
    snprintf (text, 48, "%.30s task%s", text_number (count, true, number),
              count == 1 ? "" : "s");
    return text;
}

static int
s_compare (const void *left, const void *right)
{
    const alert_t *one = left;
    const alert_t *other = right;
    if (one->severity != other->severity)
        return other->severity - one->severity;
    if (one->turn != other->turn)
        return one->turn < other->turn ? -1 : 1;
    return strcmp (one->id, other->id);
}

//  Gives turns to sorted alerts. Those of one kind and severity follow each other, because
//  the ids begin with the kind.

static void
s_take_turns (alerts_t *self)
{
    uint32_t count = 0;
    for (size_t at = 0; at < self->count; at++) {
        alert_t *alert = &self->list [at];
        bool same = at > 0 && alert->severity == alert [-1].severity
                    && strcmp (alert->kind, alert [-1].kind) == 0;
        count = same ? count + 1 : 0;
        alert->turn = count / ALERT_TURN;
    }
}

void
alerts_sort (alerts_t *self)
{
    size_t kept = 0;
    for (size_t at = 0; at < self->count; at++) {
        self->list [at].turn = 0;
        if (self->list [at].severity == ALERT_NONE)
            alert_free (&self->list [at]);
        else
            self->list [kept++] = self->list [at];
    }
    self->count = kept;
    if (self->count < 2)
        return;
    qsort (self->list, self->count, sizeof *self->list, s_compare);
    s_take_turns (self);
    qsort (self->list, self->count, sizeof *self->list, s_compare);
}

const char *
alert_word (int severity)
{
    static const char *const words [] = {"stopped", "waits", "FAILS"};
    assert (severity >= ALERT_STOPPED && severity <= ALERT_FAILS);
    return words [severity];
}

void
alert_print_members (FILE *file, const alert_t *alert, const char *since)
{
    json_put_string (file, "\"id\":", alert->id);
    json_put_string (file, ",\"kind\":", alert->kind);
    fprintf (file, ",\"severity\":%d", alert->severity);
    json_put_string (file, ",\"subject\":", alert->subject);
    json_put_string (file, ",\"reason\":", alert->reason);
    json_put_string (file, ",\"example\":", alert->example);
    fprintf (file, ",\"count\":%" PRIu64 ",\"task\":%" PRIu64 ",", alert->count,
             alert->task);
    json_put_long (file, "number", alert->number);
    fprintf (file, ",\"%s\":%" PRIu64, since, alert->since_ms);
    json_put_string (file, ",\"text\":", alert->text);
    json_put_string (file, ",\"advice\":", alert->advice);
    json_put_string (file, ",\"action\":", alert->action);
}

void
alert_print_json (FILE *file, const alert_t *alert)
{
    putc ('{', file);
    alert_print_members (file, alert, "since");
    putc ('}', file);
}
