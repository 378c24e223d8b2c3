//  record_settings: the settings of a group, as its record has them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/record_settings.h"

#include "broker/core/journal/word.h"

#include <string.h>

#define NUMBER(name, kind, least, most, largest, ...) {#name, largest},
#define SWITCH(name, ...) {#name, 1},

const record_setting_t record_setting_table [RECORD_SETTINGS] = {
    STINT_GROUP_SETTINGS (NUMBER, SWITCH)};

size_t
record_setting (stint_bytes_t name)
{
    size_t index = 0;
    while (index < RECORD_SETTINGS && !word_is (name, record_setting_table [index].name))
        index++;
    return index;
}

void
record_settings_merge (record_settings_t *self, const record_settings_t *other)
{
    for (size_t index = 0; index < RECORD_SETTINGS; index++) {
        if (other->list [index])
            self->list [index] = other->list [index];
    }
}

bool
record_settings_equal (const record_settings_t *self, const record_settings_t *other)
{
    return memcmp (self, other, sizeof *self) == 0;
}
