//  full_refusals: when each table of the broker has refused requests for lack of room
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_FULL_REFUSALS_H
#define BROKER_FULL_REFUSALS_H

#include "common/proto/stint_full.h"

typedef struct {
    int64_t first;  //  First refusal of the present report; 0: the table is not reported
    int64_t last;   //  Latest refusal
} full_refusal_t;

typedef struct {
    full_refusal_t tables [STINT_FULL_NONE];  //  By stint_full_t
    uint32_t reported;                        //  Number of tables that are reported
} full_refusals_t;

#endif
