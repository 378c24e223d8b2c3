//  stint_log: one logfmt line on stderr for each event
//  SPDX-License-Identifier: MPL-2.0
//
//  This file has the only global variables outside of main programs: the level, the kind of
//  stderr, and counts of repeated and lost lines. The variables of the log are global, like
//  stderr itself, so that functions that log need no extra parameter. The variables are
//  atomic, because the threads of libstint and of the store also log. The log uses no lock,
//  because a thread that is suspended while it logs must not block other threads.

#include "common/os/stint_log.h"

#include "common/os/stint_say.h"
#include "common/text/stint_text.h"
#include "common/text/stint_units.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define FOLDS 64           //  Events with a rate limit; further ones have none
#define TAIL_MAX 96        //  Room in each line for repeated=, lost=, cut= and the newline
#define FIELD_NAME_MAX 64  //  Bytes of the name of a field, as written

//  The rate limit of one event. Rate limits are never freed, because event names are
//  literals in the source, so their number is small.

typedef struct {
    _Atomic (const char *) event;  //  Name of the event; null for a free entry
    _Atomic int64_t since;         //  Start of the current window
    _Atomic uint64_t count;        //  Occurrences in this window
    _Atomic uint64_t repeats;      //  Lines that were not written and not reported yet
    _Atomic int level;             //  Level of the last line that was not written
} fold_t;

static _Atomic int s_level = STINT_LOG_INFO;  //  Level above which events are dropped
static atomic_bool s_journal;                 //  Stderr is the systemd journal
static _Atomic uint64_t s_lost;               //  Lines that could not be written
static fold_t s_folds [FOLDS];

//  A log line that is being built.

typedef struct {
    char text [STINT_LOG_LINE_MAX];  //  Text so far, without a final null
    size_t used;                     //  Size of the text
    bool cut;                        //  Fields were left out
} line_t;

//  The value of a field that is being escaped.

typedef struct {
    char text [STINT_LOG_VALUE_MAX];  //  Escaped text, without its quotes
    size_t used;                      //  Size of the text
    bool quoted;                      //  The text needs quotes
} value_t;

static const char *const s_levels [] = {"error", "warning", "info", "debug"};

//  -------------------------------------------------------------------------------------
//  Values

//  Adds the next character of the data to the value. Returns the size of this character in
//  the data, or 0 if the value is full.
static size_t
s_value_add (value_t *self, const uint8_t *data, size_t size)
{
    char escape [STINT_SAY_ESCAPE_SIZE];
    size_t taken = stint_say_escape ((stint_bytes_t){data, size}, escape);
    if (*data == '"' || *data == '\\')
        snprintf (escape, sizeof escape, "\\%c", *data);

    bool plain = !*escape;
    size_t length = plain ? taken : strlen (escape);
    if (self->used + length > sizeof self->text - 3)
        return 0;

    memcpy (self->text + self->used, plain ? (const char *) data : escape, length);
    self->used += length;
    self->quoted = self->quoted || !plain || *data == ' ' || *data == '=';
    return taken;
}

//  Escapes the bytes of a value, and cuts the value at its largest size. A dash without
//  quotes stands for a null pointer.
static void
s_value_set (value_t *self, stint_bytes_t bytes)
{
    self->quoted =
        bytes.data && (bytes.size == 0 || (bytes.size == 1 && bytes.data [0] == '-'));
    self->used = 0;
    if (!bytes.data)
        bytes = stint_bytes_of ("-");
    while (bytes.size > 0) {
        size_t taken = s_value_add (self, bytes.data, bytes.size);
        if (taken == 0) {
            memcpy (self->text + self->used, "...", 3);
            self->used += 3;
            return;
        }
        bytes = stint_text_skip (bytes, taken);
    }
}

//  -------------------------------------------------------------------------------------
//  Lines

//  Appends text that needs no escaping. The caller has checked that the text fits into the
//  line.
static void
s_line_add (line_t *self, const char *text, size_t size)
{
    assert (self->used + size <= sizeof self->text);
    memcpy (self->text + self->used, text, size);
    self->used += size;
}

static void
s_line_add_text (line_t *self, const char *text)
{
    s_line_add (self, text, strlen (text));
}

static void
s_line_add_number (line_t *self, const char *name, uint64_t number)
{
    char text [48];
    snprintf (text, sizeof text, " %s=%" PRIu64, name, number);
    s_line_add_text (self, text);
}

//  Begins a log line with the time, or with the priority for the systemd journal, then the
//  level and the event.
static void
s_line_start (line_t *self, int64_t now, stint_log_level_t level, const char *event)
{
    static const char *const priorities [] = {"<3>", "<4>", "<6>", "<7>"};
    char stamp [48] = "";
    if (!atomic_load (&s_journal)) {
        time_t seconds = (time_t) (now / 1000);
        struct tm day;
        size_t used = 0;
        if (gmtime_r (&seconds, &day))
            used = strftime (stamp, sizeof stamp, "%Y-%m-%dT%H:%M:%S", &day);
        snprintf (stamp + used, sizeof stamp - used, ".%03uZ ", (unsigned) (now % 1000));
    }
    self->used = 0;
    self->cut = false;
    s_line_add_text (self, stamp [0] ? stamp : priorities [level]);
    s_line_add_text (self, s_levels [level]);
    s_line_add_text (self, " ");
    s_line_add (self, event, strnlen (event, FIELD_NAME_MAX));
}

//  Copies the name of a field, with "_" in place of characters that would break the line.
static size_t
s_name (char *text, const char *name)
{
    size_t used = 0;
    for (; used < FIELD_NAME_MAX && name [used]; used++) {
        char letter = name [used];
        bool fits = (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z')
                    || (letter >= '0' && letter <= '9') || letter == '.' || letter == '-';
        text [used] = fits ? letter : '_';
    }
    return used;
}

//  Writes the value of a field, without its quotes.
static void
s_field_value (value_t *value, const stint_field_t *field)
{
    char text [STINT_UNITS_SIZE + 1] = "-";
    int64_t ms = field->duration_ms;
    bool negative = ms < 0;
    switch (field->type) {
        case STINT_FIELD_BYTES:
            s_value_set (value, field->bytes);
            return;
        case STINT_FIELD_NUMBER:
            snprintf (text, sizeof text, "%" PRIu64, field->number);
            break;
        case STINT_FIELD_DURATION:
            ms += ms == INT64_MIN;  //  INT64_MIN has no positive counterpart
            stint_units_format_duration (negative ? -ms : ms, text + negative);
            break;
        case STINT_FIELD_END:
            assert (false);  //  The caller stops at the end of the list
    }
    s_value_set (value, stint_bytes_of (text));
}

//  Adds a field to the log line, or records that the field did not fit.
static void
s_line_add_field (line_t *self, const stint_field_t *field)
{
    char name [FIELD_NAME_MAX];
    size_t name_size = s_name (name, field->name);
    value_t value;
    value.used = 0;
    s_field_value (&value, field);

    size_t wanted = 1 + name_size + 1 + value.used + 2;
    if (self->used + wanted > sizeof self->text - TAIL_MAX) {
        self->cut = true;
        return;
    }
    s_line_add_text (self, " ");
    s_line_add (self, name, name_size);
    s_line_add_text (self, value.quoted ? "=\"" : "=");
    s_line_add (self, value.text, value.used);
    s_line_add_text (self, value.quoted ? "\"" : "");
}

//  Writes a line with one call. Preserves errno.
static void
s_write (int64_t now, stint_log_level_t level, const char *event,
         const stint_field_t *fields, uint64_t repeats)
{
    line_t line;
    s_line_start (&line, now, level, event);
    for (; fields->type != STINT_FIELD_END; fields++)
        s_line_add_field (&line, fields);
    uint64_t lost = atomic_exchange (&s_lost, 0);
    if (repeats)
        s_line_add_number (&line, "repeated", repeats);
    if (lost)
        s_line_add_number (&line, "lost", lost);
    if (line.cut)
        s_line_add_text (&line, " cut=yes");
    s_line_add_text (&line, "\n");

    int error = errno;
    ssize_t written;
    do
        written = write (STDERR_FILENO, line.text, line.used);
    while (written == -1 && errno == EINTR);
    if (written != (ssize_t) line.used)
        atomic_fetch_add (&s_lost, lost + 1);
    errno = error;
}

//  -------------------------------------------------------------------------------------
//  Repeats

//  Returns the rate limit of an event, and creates it for a new event. Returns null if the
//  table of rate limits is full; the event then has no limit.
static fold_t *
s_fold (const char *event)
{
    uint32_t hash = 2166136261u;  //  FNV-1a
    for (const char *letter = event; *letter; letter++)
        hash = (hash ^ (uint8_t) *letter) * 16777619u;

    for (uint32_t probe = 0; probe < FOLDS; probe++) {
        fold_t *fold = &s_folds [(hash + probe) % FOLDS];
        const char *there = NULL;
        if (atomic_compare_exchange_strong (&fold->event, &there, event)
            || strcmp (there, event) == 0)
            return fold;
    }
    return NULL;
}

static bool
s_window_is_over (int64_t since, int64_t now)
{
    return now < since || now - since >= STINT_LOG_WINDOW_MS;
}

//  Returns true if the event may be written now, and sets the number of lines suppressed
//  before.
static bool
s_fold_admits (fold_t *self, int64_t now, stint_log_level_t level, uint64_t *repeats)
{
    int64_t since = atomic_load (&self->since);
    if (s_window_is_over (since, now)
        && atomic_compare_exchange_strong (&self->since, &since, now)) {
        atomic_store (&self->count, 1);
        *repeats = atomic_exchange (&self->repeats, 0);
        return true;
    }
    if (atomic_fetch_add (&self->count, 1) < STINT_LOG_BURST)
        return true;

    atomic_store (&self->level, (int) level);
    atomic_fetch_add (&self->repeats, 1);
    return false;
}

void
stint_log_repeats_at (int64_t now, bool all)
{
    for (size_t at = 0; at < FOLDS; at++) {
        fold_t *fold = &s_folds [at];
        const char *event = atomic_load (&fold->event);
        if (!event || (!all && !s_window_is_over (atomic_load (&fold->since), now)))
            continue;

        uint64_t repeats = atomic_exchange (&fold->repeats, 0);
        if (repeats)
            s_write (now, (stint_log_level_t) atomic_load (&fold->level), event,
                     &(stint_field_t){.type = STINT_FIELD_END}, repeats);
    }
}

//  -------------------------------------------------------------------------------------
//  Calls

void
stint_log_fields_at (int64_t now, stint_log_level_t level, const char *event,
                     const stint_field_t *fields)
{
    assert (event && fields && level >= STINT_LOG_ERROR && level <= STINT_LOG_DEBUG);
    int most = atomic_load (&s_level);
    if ((int) level > most)
        return;

    uint64_t repeats = 0;
    fold_t *fold = most == STINT_LOG_DEBUG ? NULL : s_fold (event);
    if (fold && !s_fold_admits (fold, now, level, &repeats))
        return;

    s_write (now, level, event, fields, repeats);
    stint_log_repeats_at (now, false);
}

//  Returns the current time. Only this function of the log reads the clock.
static int64_t
s_now (void)
{
    struct timespec now;
    clock_gettime (CLOCK_REALTIME, &now);
    return (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void
stint_log_fields (stint_log_level_t level, const char *event, const stint_field_t *fields)
{
    if ((int) level <= atomic_load (&s_level))
        stint_log_fields_at (s_now (), level, event, fields);
}

void
stint_log_repeats (bool all)
{
    stint_log_repeats_at (s_now (), all);
}

void
stint_log_fatal_fields (int code, const char *event, const stint_field_t *fields)
{
    stint_log_repeats (true);

    //  Not rate-limited: the reason for the exit must always be written
    s_write (s_now (), STINT_LOG_ERROR, event, fields, 0);
    _exit (code);
}

//  Returns true if stderr is the stream that systemd connected to the journal.
//  $JOURNAL_STREAM must name the same file as stderr, because programs inherit this
//  variable even if their stderr is a file.
static bool
s_stderr_is_journal (void)
{
    const char *stream = getenv ("JOURNAL_STREAM");
    struct stat status;
    if (!stream || fstat (STDERR_FILENO, &status) != 0)
        return false;

    char expected [64];
    snprintf (expected, sizeof expected, "%ju:%ju", (uintmax_t) status.st_dev,
              (uintmax_t) status.st_ino);
    return strcmp (stream, expected) == 0;
}

void
stint_log_start (stint_log_level_t level)
{
    atomic_store (&s_journal, s_stderr_is_journal ());
    stint_log_set_level (level);
}

void
stint_log_set_level (stint_log_level_t level)
{
    assert (level >= STINT_LOG_ERROR && level <= STINT_LOG_DEBUG);
    atomic_store (&s_level, (int) level);
}

stint_log_level_t
stint_log_level (const char *name)
{
    int level = STINT_LOG_ERROR;
    while (strcmp (s_levels [level], name) != 0) {
        level++;
        assert (level <= STINT_LOG_DEBUG);
    }
    return (stint_log_level_t) level;
}

stint_field_t
stint_field_text (const char *name, const char *text)
{
    stint_bytes_t bytes = {(const uint8_t *) text, text ? strlen (text) : 0};
    return (stint_field_t){.name = name, .type = STINT_FIELD_BYTES, .bytes = bytes};
}

stint_field_t
stint_field_bytes (const char *name, stint_bytes_t bytes)
{
    if (!bytes.data)
        bytes = stint_bytes_of ("");
    return (stint_field_t){.name = name, .type = STINT_FIELD_BYTES, .bytes = bytes};
}

stint_field_t
stint_field_number (const char *name, uint64_t number)
{
    return (stint_field_t){.name = name, .type = STINT_FIELD_NUMBER, .number = number};
}

stint_field_t
stint_field_duration (const char *name, int64_t ms)
{
    return (stint_field_t){.name = name, .type = STINT_FIELD_DURATION, .duration_ms = ms};
}

stint_field_t
stint_field_end (void)
{
    return (stint_field_t){.type = STINT_FIELD_END};
}
