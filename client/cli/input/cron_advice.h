//  cron_advice: finds lines of schedules that run at other times than most people expect
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker accepts each line that some day runs, as cron does, because scripts and
//  stores have such lines.

#ifndef CLIENT_CRON_ADVICE_H
#define CLIENT_CRON_ADVICE_H

#include <stdbool.h>
#include <stddef.h>

#define CRON_ADVICE_SIZE 240  //  Size of a text, with its null

typedef struct {
    char what [CRON_ADVICE_SIZE];     //  When the line runs; "": as expected
    char instead [CRON_ADVICE_SIZE];  //  Line that was probably meant; "": there is none
    bool refused;                     //  The line is not valid
} cron_advice_t;

//  Reads the line of a schedule, and describes the first of its fields that may surprise.
void cron_advice_read (cron_advice_t *self, const char *line);

//  Returns true if a line names hours, so that it depends on the time zone.
bool cron_advice_needs_zone (const char *line);

#endif
