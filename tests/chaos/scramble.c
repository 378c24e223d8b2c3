//  scramble: makes the texts of a broker unreadable, to find clients that depend on them
//  SPDX-License-Identifier: MPL-2.0
//
//  The Makefile links scrambled-broker with this file, and with the linker's option --wrap
//  for its three functions. They replace the texts of refusals, also where `status` reports
//  them, and the reasons for which the broker has cancelled tasks.

#include "common/proto/stint_full.h"
#include "common/proto/stint_wire.h"

#define SCRAMBLED "scrambled"

void real_text (stint_writer_t *out, char letter,
                const char *value) __asm__("__real_stint_wire_text");
void real_put (stint_writer_t *out, stp_command_t command,
               const stint_item_t *item) __asm__("__real_stint_wire_put");

void scramble_text (stint_writer_t *out, char letter,
                    const char *value) __asm__("__wrap_stint_wire_text");
void scramble_put (stint_writer_t *out, stp_command_t command,
                   const stint_item_t *item) __asm__("__wrap_stint_wire_put");
const char *scramble_full (stint_full_t table) __asm__("__wrap_stint_full_text");

void
scramble_text (stint_writer_t *out, char letter, const char *value)
{
    real_text (out, letter, letter == 'm' ? SCRAMBLED : value);
}

void
scramble_put (stint_writer_t *out, stp_command_t command, const stint_item_t *item)
{
    stint_item_t told = *item;
    if (command == STP_OUTCOME && item->verdict == STINT_CANCELLED && item->body.size > 0)
        told.body = stint_bytes_of (SCRAMBLED);
    real_put (out, command, &told);
}

const char *
scramble_full (stint_full_t table)
{
    (void) table;
    return SCRAMBLED;
}
