//  record_settings: the settings of a group, as its record has them
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_RECORD_SETTINGS_H
#define BROKER_RECORD_SETTINGS_H

#include "common/proto/stint_group_settings.h"
#include "common/stint.h"

#include <stddef.h>

#define RECORD_SPAN_MAX ((uint64_t) INT64_MAX / 4)  //  Most milliseconds of any span
#define RECORD_ATTEMPTS_MAX 65000  //  Most failures of a task; counted in 16 bits

//  The settings of a group, in the order of the journal; stint_group_settings.h explains
//  each setting. Zero means that a setting has its default value or no limit.

#define RECORD_COUNT(...) +1
#define RECORD_NUMBER(name, ...) uint64_t name;
#define RECORD_SWITCH(name, ...) uint64_t name;

enum {
    RECORD_SETTINGS = STINT_GROUP_SETTINGS (RECORD_COUNT, RECORD_COUNT)
};

typedef union {
    struct {
        STINT_GROUP_SETTINGS (RECORD_NUMBER, RECORD_SWITCH)
    };
    uint64_t list [RECORD_SETTINGS];  //  All settings, in order
} record_settings_t;

//  The names of the settings, and their greatest values.

typedef struct {
    const char *name;
    uint64_t most;
} record_setting_t;

extern const record_setting_t record_setting_table [RECORD_SETTINGS];

//  Returns the index of the setting with a name, or RECORD_SETTINGS.
size_t record_setting (stint_bytes_t name);

//  record_settings_merge copies the settings of `other` that are not zero;
//  record_settings_equal compares all of them.
void record_settings_merge (record_settings_t *self, const record_settings_t *other);
bool record_settings_equal (const record_settings_t *self, const record_settings_t *other);

#endif
