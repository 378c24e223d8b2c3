//  stint_log: one logfmt line on stderr for each event
//  SPDX-License-Identifier: MPL-2.0
//
//      stint_log (STINT_LOG_INFO, "task.dead", stint_field_text ("group", group),
//                 stint_field_number ("id", id));
//
//      2026-11-22T20:55:01.123Z info task.dead group=resize id=812
//
//  The name of an event is a literal: two lower-case words joined by a dot. Text from
//  outside goes into a field, where it is quoted and escaped; control characters, line
//  breaks and invalid UTF-8 are never written as they came. If stderr is the systemd
//  journal, a priority replaces the time: "<6>info task.dead ...".
//
//  Any thread may log. A log line has at most STINT_LOG_LINE_MAX bytes, is built on the
//  stack, and is written by one call. A value that is too long is cut and ends in "...";
//  fields that do not fit are left out, and the line ends in cut=yes. Lines that could not
//  be written are counted, and the next written line ends in lost=N. A program must ignore
//  SIGPIPE before it logs.
//
//  An event that occurs more than STINT_LOG_BURST times in STINT_LOG_WINDOW_MS is counted
//  instead of written; its next line after the window says repeated=N. At level debug every
//  event is written.

#ifndef STINT_LOG_H
#define STINT_LOG_H

#include "common/stint.h"

#define STINT_LOG_LINE_MAX 4096    //  PIPE_BUF: lines of several processes never mix
#define STINT_LOG_VALUE_MAX 1024   //  Bytes of one value, as written
#define STINT_LOG_BURST 20         //  Lines of one event that are written in a window
#define STINT_LOG_WINDOW_MS 10000  //  Length of a window

//  The importance of an event. Events that are less important than the configured level are
//  dropped.

typedef enum {
    STINT_LOG_ERROR,    //  Something does not work and needs attention
    STINT_LOG_WARNING,  //  Something unusual was handled
    STINT_LOG_INFO,     //  Events for operators: starts, stops, dead tasks
    STINT_LOG_DEBUG     //  Events for developers
} stint_log_level_t;

typedef enum {
    STINT_FIELD_END,      //  Ends a list of fields
    STINT_FIELD_BYTES,    //  bytes
    STINT_FIELD_NUMBER,   //  number
    STINT_FIELD_DURATION  //  duration_ms
} stint_field_type_t;

//  One field of a log line, written as name=value. The stint_field functions create fields,
//  whose texts are borrowed until the line was logged.

typedef struct {
    const char *name;         //  Lower-case words joined by "_"
    stint_field_type_t type;  //  Tells which of the values is used
    stint_bytes_t bytes;      //  Text, without a final null
    uint64_t number;          //  Count, size or id
    int64_t duration_ms;      //  Duration, which may be negative
} stint_field_t;

//  Sets the level; the default is info. Detects whether stderr is the systemd journal.
//  Call stint_log_start once, at the start of a program, before other threads exist.
void stint_log_start (stint_log_level_t level);

//  Changes the level after the start, for example when the configuration is reloaded. From
//  any thread.
void stint_log_set_level (stint_log_level_t level);

//  Returns the level with a name: "error", "warning", "info" or "debug". Asserts that the
//  name is the name of a level.
stint_log_level_t stint_log_level (const char *name);

//  Writes one event with any number of fields, or none. The name of the event must be a
//  string literal.
#define stint_log(level, ...) STINT_LOG_SPLIT (level, __VA_ARGS__, stint_field_end ())
#define STINT_LOG_SPLIT(level, event, ...)                                                 \
    stint_log_fields ((level), "" event, (const stint_field_t []){__VA_ARGS__})

//  Writes one event at level error and all pending repeat counts, and ends the process with
//  the exit code. Exit handlers do not run, because other threads may still be working.
#define stint_log_fatal(code, ...) STINT_LOG_END (code, __VA_ARGS__, stint_field_end ())
#define STINT_LOG_END(code, event, ...)                                                    \
    stint_log_fatal_fields ((code), "" event, (const stint_field_t []){__VA_ARGS__})

//  A text; a null pointer is written as "-".
stint_field_t stint_field_text (const char *name, const char *text);

//  A text with its length; bytes that are not valid text are escaped.
stint_field_t stint_field_bytes (const char *name, stint_bytes_t bytes);

//  A number: an id, a count, a size in bytes.
stint_field_t stint_field_number (const char *name, uint64_t number);

//  A duration in milliseconds, written as "1m30s"; a negative duration has a minus sign.
stint_field_t stint_field_duration (const char *name, int64_t ms);

//  Ends a list of fields.
stint_field_t stint_field_end (void);

//  Writes how often each event was suppressed by its rate limit, if the window of the limit
//  is over, or in any case if `all` is set. Call this function before the program ends, and
//  when the program may not log for a long time. Each logged line also writes the counts of
//  windows that are over.
void stint_log_repeats (bool all);

//  The macros that log events call these functions. The list of fields must end with
//  stint_field_end ().
void stint_log_fields (stint_log_level_t level, const char *event,
                       const stint_field_t *fields);
_Noreturn void stint_log_fatal_fields (int code, const char *event,
                                       const stint_field_t *fields);

//  Work like stint_log_fields and stint_log_repeats, but take the time as an argument, in
//  milliseconds since 1970, for tests and the simulator.
void stint_log_fields_at (int64_t now, stint_log_level_t level, const char *event,
                          const stint_field_t *fields);
void stint_log_repeats_at (int64_t now, bool all);

#endif
