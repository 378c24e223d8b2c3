//  stint_launch: the states of a pool's launches, and the report that tells them the broker
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_launch.h"

#include "common/text/stint_text.h"

#define NUMBERS(X)                                                                         \
    X (serial) X (slots) X (max) X (room) X (failures) X (remote) X (stopping)
#define TOTALS(X) X (launched) X (failed)

#define WRITE(name)                                                                        \
    stint_write_text (out, #name);                                                         \
    stint_write_number (out, report->name);

#define READ(name) valid &= s_read_number (map, #name, &report->name);
#define NAME(state, name, ...) #name,

static void
s_write_deaths (const stint_launch_report_t *report, stint_writer_t *out)
{
    uint32_t count = 0;
    while (count < STINT_DEATHS_MAX && *report->deaths [count].name)
        count++;
    WRITE (died)
    stint_write_text (out, "deaths");
    stint_write_array (out, count);
    for (uint32_t at = 0; at < count; at++) {
        stint_write_array (out, 3);
        stint_write_text (out, report->deaths [at].name);
        stint_write_number (out, report->deaths [at].exit.signal);
        stint_write_number (out, report->deaths [at].exit.code);
    }
}

void
stint_launch_write (const stint_launch_report_t *report, stint_writer_t *out)
{
    size_t map = stint_write_map_open (out);
    NUMBERS (WRITE)
    stint_write_text (out, "states");
    stint_write_bytes (out, (stint_bytes_t){report->states, report->places});
    if (report->launched > 0) {
        TOTALS (WRITE)
    }
    if (report->died > 0)
        s_write_deaths (report, out);
    stint_write_map_close (out, map);
}

static bool
s_read_number (stint_bytes_t map, const char *name, uint64_t *number)
{
    stint_reader_t reader = stint_reader_of (map);
    *number = stint_read_find (&reader, name) ? stint_read_number (&reader) : 0;
    return !reader.bad;
}

static bool
s_read_death (stint_bytes_t row, stint_launch_death_t *death)
{
    stint_reader_t reader = stint_reader_of (row);
    if (stint_read_array (&reader) < 3)
        return false;
    stint_bytes_t name = stint_read_bytes (&reader);
    uint64_t signal = stint_read_number (&reader);
    uint64_t code = stint_read_number (&reader);
    if (reader.bad || name.size == 0 || name.size > STINT_GROUP_MAX || signal > UINT8_MAX
        || code > UINT8_MAX)
        return false;
    memcpy (death->name, name.data, name.size);
    death->exit = (stint_launch_exit_t){(uint8_t) signal, (uint8_t) code};
    return true;
}

static bool
s_read_deaths (stint_launch_report_t *report, stint_bytes_t map)
{
    stint_reader_t reader = stint_reader_of (map);
    if (!stint_read_find (&reader, "deaths"))
        return true;
    uint32_t count = stint_read_array (&reader);
    bool valid = !reader.bad;
    for (uint32_t at = 0; valid && at < count && at < STINT_DEATHS_MAX; at++)
        valid = s_read_death (stint_read_skip (&reader), &report->deaths [at]);
    READ (died)
    return valid;
}

bool
stint_launch_read (stint_launch_report_t *report, stint_bytes_t map)
{
    stint_reader_t reader = stint_reader_of (map);
    if (!stint_read_find (&reader, "states"))
        return false;
    stint_bytes_t states = stint_read_bytes (&reader);
    bool valid = !reader.bad && states.size <= STINT_PLACES_MAX;
    *report = (stint_launch_report_t){.places = states.size};
    for (size_t at = 0; valid && at < states.size; at++) {
        report->states [at] = states.data [at];
        valid = states.data [at] < STINT_LAUNCH_STATE_COUNT;
    }
    NUMBERS (READ)
    TOTALS (READ)
    return valid && s_read_deaths (report, map) && report->slots >= 1
           && report->slots <= STINT_CAPACITY_MAX && report->room <= report->max
           && report->max <= STINT_PLACES_MAX;
}

const char *
stint_launch_name (stint_launch_state_t state)
{
    static const char *const names [] = {STINT_LAUNCH_STATES (NAME)};
    return names [state];
}

void
stint_launch_add_exit (stint_words_t *words, stint_launch_exit_t exit)
{
    stint_words_add (words, exit.signal ? "signal " : "exit ");
    stint_words_number (words, exit.signal ? exit.signal : exit.code);
}

uint32_t
stint_launch_place (const char *pool, stint_bytes_t worker)
{
    uint64_t number;
    size_t size = strlen (pool);
    bool own = worker.size > size + 1 && memcmp (worker.data, pool, size) == 0
               && worker.data [size] == '/' && worker.data [size + 1] != '0'
               && stint_text_number (stint_text_skip (worker, size + 1), STINT_PLACES_MAX,
                                     &number);
    return own ? (uint32_t) number : 0;
}
