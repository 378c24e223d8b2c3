//  alert_list: builds the alerts of a list
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/alert_list.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "client/shared/print/pages.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_cause.h"

void
alert_set (char **member, const char *text)
{
    char *copy = stint_copy (text);
    free (*member);
    *member = copy;
}

//  The kinds of alerts.

typedef struct {
    const char *name;
    bool durable;  //  Known as soon as the broker has started
    bool lasts;    //  The sentence says how long the alert has lasted
    bool grouped;  //  The subject is a group, or GROUP/BATCH
} s_kind_t;

static const s_kind_t s_kinds [] = {
    {.name = ""},
    {.name = "dead", .durable = true, .grouped = true},
    {.name = "failing", .durable = true, .grouped = true},
    {.name = "schedule"},
    {.name = "schedule_paused", .durable = true},
    {.name = "batch_aborted", .durable = true, .grouped = true},
    {.name = "batch_open", .durable = true, .grouped = true},
    {.name = "batch_paused", .durable = true, .grouped = true},
    {.name = "disk_full"},
    {.name = "disk_stalled"},
    {.name = "memory"},
    {.name = "broker_gone", .durable = true},
    {.name = "standby", .lasts = true},
    {.name = "full", .grouped = true},
    {.name = "table_full"},
    {.name = "no_worker", .grouped = true},
    {.name = "worker_gone"},
    {.name = "needs", .grouped = true},
    {.name = "late", .grouped = true},
    {.name = "slow", .grouped = true},
    {.name = "lock"},
    {.name = "held_back"},
    {.name = "paused", .durable = true, .grouped = true},
    {.name = "draining", .durable = true, .grouped = true},
    {.name = "put_off", .grouped = true},
    {.name = "restarting", .grouped = true},
    {.name = "unanswered", .durable = true, .grouped = true},
    {.name = "denied", .grouped = true},
    {.name = "renamed", .grouped = true},
    {.name = "undecided", .grouped = true},
    {.name = "old_program", .grouped = true},
    {.name = "retention", .grouped = true},
    {.name = "unable", .lasts = true},
};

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

static void
s_free_members (alert_t *self)
{
    for (size_t at = 0; at < self->action_count; at++)
        free (self->actions [at].command);
    free (self->id);
    free (self->subject);
    free (self->group);
    free (self->worker);
    free (self->reason);
    free (self->example);
    free (self->text);
    free (self->advice);
    free (self->cause);
    free (self->seen);
    free (self->maintenance);
    free (self->note);
}

void
alert_free (alert_t *self)
{
    for (size_t at = 0; at < self->part_count; at++)
        s_free_members (&self->parts [at]);
    free (self->parts);
    s_free_members (self);
}

void
alerts_begin (alerts_t *self)
{
    for (size_t at = 0; at < self->count; at++)
        alert_free (&self->list [at]);
    self->count = self->indexed = 0;
    self->disk = self->young = self->hides = false;
    self->unread = NULL;
}

const char *
alerts_all_clear (const alerts_t *self)
{
    return self->unread
               ? "no alerts found, but the broker holds too much to check everything"
           : self->hides ? "no active alerts among the tasks that this key may see"
           : self->young ? "no active alerts so far; the broker has just started"
                         : "no active alerts";
}

void
alerts_clear (alerts_t *self)
{
    alerts_begin (self);
    free (self->list);
    free (self->marks);
    self->list = NULL;
    self->marks = NULL;
    self->mark_count = 0;
}

#define SUBJECT_SIZE 256  //  Size of a subject, with its final null
#define ID_SIZE 320       //  Size of an id without a hash, with its final null

//  Writes a subject without control characters, and the id of its alert.

static void
s_name (const char *kind, const char *subject, char clean [SUBJECT_SIZE], char id [ID_SIZE])
{
    text_first_line (stint_bytes_of (subject), SUBJECT_SIZE, clean, SUBJECT_SIZE);
    snprintf (id, ID_SIZE, "%s%s%s", kind, *clean ? ":" : "", clean);
}

void
alert_blame (alert_t *self, const char *kind, const char *subject)
{
    char clean [SUBJECT_SIZE];
    char id [ID_SIZE];
    s_name (kind, subject, clean, id);
    alert_set (&self->cause, id);
}

alert_t *
alert_add (alerts_t *self, const char *kind, int severity, const char *subject)
{
    char clean [SUBJECT_SIZE];
    char id [ID_SIZE];
    s_name (kind, subject, clean, id);
    self->list = stint_grow (self->list, self->count, sizeof *self->list);
    alert_t *alert = &self->list [self->count++];
    *alert = (alert_t){.kind = kind, .severity = severity, .action = ""};
    alert->id = stint_copy (id);
    alert->subject = stint_copy (clean);
    alert->group =
        stint_copy_part (clean, s_find_kind (kind)->grouped ? strcspn (clean, "/") : 0);
    alert->worker = stint_copy ("");
    alert->cause = stint_copy ("");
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

static uint32_t
s_hash (const char *text)
{
    uint32_t hash = 2166136261u;
    for (; *text; text++)
        hash = (hash ^ (uint8_t) *text) * 16777619u;
    return hash;
}

void
alert_tell_apart (alert_t *self, const char *text)
{
    char id [ID_SIZE + 20];
    snprintf (id, sizeof id, "%s:%08" PRIx32, self->id, s_hash (text));
    alert_set (&self->id, id);
}

char *
alert_key (const char *id, char key [ALERT_KEY_SIZE])
{
    if (snprintf (key, ALERT_KEY_SIZE, "%s", id) < ALERT_KEY_SIZE)
        return key;
    size_t size = ALERT_KEY_SIZE - 10;
    while (size > 0 && ((uint8_t) id [size] & 0xc0) == 0x80)  //  Inside a character
        size--;
    snprintf (key + size, 10, ":%08" PRIx32, s_hash (id));
    return key;
}

static bool
s_is_named (const alert_t *alert, const char *word)
{
    char key [ALERT_KEY_SIZE];
    const char *names [] = {alert->id, alert_key (alert->id, key), alert->subject,
                            alert->group, alert->worker};
    for (size_t at = 0; at < sizeof names / sizeof names [0] && *word; at++) {
        if (strcmp (names [at], word) == 0)
            return true;
    }
    return false;
}

bool
alert_concerns (const alert_t *self, const char *word)
{
    for (size_t at = 0; at < self->part_count; at++) {
        if (s_is_named (&self->parts [at], word))
            return true;
    }
    return s_is_named (self, word);
}

bool
alert_includes (const alert_t *self, const char *id)
{
    for (size_t at = 0; at < self->part_count; at++) {
        if (strcmp (self->parts [at].id, id) == 0)
            return true;
    }
    return strcmp (self->id, id) == 0;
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
    alert_set (&self->text, text);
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
    alert_set (&self->text,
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
    alert_set (&self->advice, size < (int) sizeof command ? command : "");
}

void
alert_advise_against (alert_t *self, const char *action, const char *name,
                      const char *subject)
{
    stint_words_t words = {.size = 0};
    stint_cause_advise (&words, name, subject);
    alert_advise (self, action, "%s", words.text);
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

void
alerts_prune (alerts_t *self)
{
    size_t kept = 0;
    for (size_t at = 0; at < self->count; at++) {
        if (self->list [at].severity == ALERT_NONE)
            alert_free (&self->list [at]);
        else
            self->list [kept++] = self->list [at];
    }
    self->count = kept;
    self->indexed = 0;
}

static int
s_compare_groups (const void *left, const void *right)
{
    return strcmp (((const alert_t *) left)->group, ((const alert_t *) right)->group);
}

void
alerts_index (alerts_t *self)
{
    alerts_prune (self);
    if (self->count > 1)
        qsort (self->list, self->count, sizeof *self->list, s_compare_groups);
    self->indexed = self->count;
}

alert_t *
alerts_of_group (alerts_t *self, const char *group, size_t *count)
{
    size_t first = 0;
    for (size_t end = self->indexed; first < end;) {
        size_t middle = (first + end) / 2;
        if (strcmp (self->list [middle].group, group) < 0)
            first = middle + 1;
        else
            end = middle;
    }
    *count = 0;
    while (first + *count < self->indexed
           && strcmp (self->list [first + *count].group, group) == 0)
        ++*count;
    return *count > 0 ? &self->list [first] : NULL;
}

const alert_t **
alerts_single (const alerts_t *self)
{
    size_t count = self->count;
    for (size_t at = 0; at < self->count; at++)
        count += self->list [at].part_count;
    const alert_t **list = stint_make (count + 1, sizeof (const alert_t *));
    count = 0;
    for (size_t at = 0; at < self->count; at++) {
        const alert_t *line = &self->list [at];
        if (!line->extra)
            list [count++] = line;
        for (size_t part = 0; part < line->part_count; part++) {
            if (!line->parts [part].extra)
                list [count++] = &line->parts [part];
        }
    }
    return list;
}
